/**
 * Exponential, logarithmic and trigonometric functions that round to the nearest double. JavaScript's built-in
 * functions are off by one unit in the last place for a few percent of arguments. TiKV uses glibc's functions, which
 * almost never are, so the results would differ.
 *
 * Each function uses double-double arithmetic with about 106 bits (T. J. Dekker, "A floating-point technique for
 * extending the available precision", 1971). An inverse function corrects the result of the built-in function.
 */

/** A number as the sum of two doubles. `low` is at most half a unit in the last place of `high`. */
type Pair = readonly [high: number, low: number];

const SPLITTER = 2 ** 27 + 1;

/** Requires |a| >= |b|. */
function quickSum(a: number, b: number): Pair {
  const sum = a + b;
  return [sum, b - (sum - a)];
}

function sumOf(a: number, b: number): Pair {
  const sum = a + b;
  const part = sum - a;
  return [sum, a - (sum - part) + (b - part)];
}

function productOf(a: number, b: number): Pair {
  const product = a * b;
  const aHigh = SPLITTER * a - (SPLITTER * a - a);
  const bHigh = SPLITTER * b - (SPLITTER * b - b);
  const aLow = a - aHigh;
  const bLow = b - bHigh;
  return [product, aHigh * bHigh - product + aHigh * bLow + aLow * bHigh + aLow * bLow];
}

function add(a: Pair, b: Pair): Pair {
  const high = sumOf(a[0], b[0]);
  const low = sumOf(a[1], b[1]);
  const sum = quickSum(high[0], high[1] + low[0]);
  return quickSum(sum[0], sum[1] + low[1]);
}

function subtract(a: Pair, b: Pair): Pair {
  return add(a, [-b[0], -b[1]]);
}

function multiply(a: Pair, b: Pair): Pair {
  const product = productOf(a[0], b[0]);
  return quickSum(product[0], product[1] + (a[0] * b[1] + a[1] * b[0]));
}

function divide(a: Pair, b: Pair): Pair {
  const first = a[0] / b[0];
  const rest = subtract(a, multiply(b, [first, 0]));
  return quickSum(first, rest[0] / b[0]);
}

const ONE: Pair = [1, 0];
const LN_2: Pair = [Math.LN2, 2.3190468138462996e-17];
const HALF_PI: Pair = [Math.PI / 2, 6.123233995736766e-17];

/** 1 / 0!, 1 / 1!, 1 / 2!, ... */
const INVERSE_FACTORIALS: Pair[] = [ONE];
for (let n = 1; n < 32; n++) INVERSE_FACTORIALS.push(divide(INVERSE_FACTORIALS[n - 1] as Pair, [n, 0]));

/** Returns every `step`th inverse factorial from `first` on. With a step of 2, the signs alternate. */
function coefficients(first: number, step: number): Pair[] {
  return INVERSE_FACTORIALS.filter((_, n) => n >= first && (n - first) % step === 0)
    .map(([high, low], i): Pair => (step === 2 && i % 2 === 1 ? [-high, -low] : [high, low]))
    .slice(0, 14);
}

const EXP_SERIES = coefficients(1, 1);
const SINE_SERIES = coefficients(1, 2);
const COSINE_SERIES = coefficients(0, 2);
/** Later terms are small enough to be summed in plain doubles. */
const PAIRED_TERMS = 6;

function series(terms: readonly Pair[], x: Pair): Pair {
  let i = terms.length - 1;
  let rest = 0;
  for (; i >= PAIRED_TERMS; i--) rest = rest * x[0] + (terms[i] as Pair)[0];
  let result: Pair = [rest, 0];
  for (; i >= 0; i--) result = add(multiply(result, x), terms[i] as Pair);
  return result;
}

const SQUARINGS = 4;

/** Returns e^x - 1 for |x| < 1. It evaluates the series for x / 16 and squares the result four times. */
function smallExpMinusOne(x: Pair): Pair {
  const part: Pair = [x[0] / 2 ** SQUARINGS, x[1] / 2 ** SQUARINGS];
  let result = multiply(part, series(EXP_SERIES, part));
  for (let i = 0; i < SQUARINGS; i++) result = add([2 * result[0], 2 * result[1]], multiply(result, result));
  return result;
}

export function exp(x: number): number {
  if (!(Math.abs(x) < 746)) return Math.exp(x);
  const twos = Math.round(x / LN_2[0]);
  const power = add(ONE, smallExpMinusOne(subtract([x, 0], multiply([twos, 0], LN_2))));
  // Scale in two steps, because 2^1024 and 2^-1075 are not representable.
  const half = Math.trunc(twos / 2);
  return power[0] * 2 ** half * 2 ** (twos - half);
}

function logOf(x: number): Pair {
  // Write x as fraction * 2^twos, so that the logarithm of the fraction is below 1/2.
  const twos = Math.round(Math.log2(x));
  const half = Math.trunc(twos / 2);
  const fraction = x / 2 ** half / 2 ** (twos - half);
  const guess = Math.log(fraction);
  // fraction * e^-guess - 1 is the error of the guess, up to a second-order term.
  const missing = add(sumOf(fraction, -1), multiply([fraction, 0], smallExpMinusOne([-guess, 0])));
  return add(add([guess, 0], missing), multiply([twos, 0], LN_2));
}

export function log(x: number): number {
  return x > 0 && x < Number.POSITIVE_INFINITY ? logOf(x)[0] : Math.log(x);
}

export function log2(x: number): number {
  return x > 0 && x < Number.POSITIVE_INFINITY ? divide(logOf(x), LN_2)[0] : Math.log2(x);
}

const HALF_PI_BITS = 1280;
let halfPi: bigint | undefined;

/** Returns pi / 2 * 2^1280, computed with Machin's formula: pi / 4 = 4 atan(1/5) - atan(1/239). */
function halfPiInBits(): bigint {
  const one = 1n << BigInt(HALF_PI_BITS + 64);
  const arcOfInverse = (n: bigint): bigint => {
    let sum = 0n;
    for (let term = one / n, k = 1n; term !== 0n; term = -term / (n * n), k += 2n) sum += term / k;
    return sum;
  };
  halfPi ??= (2n * (4n * arcOfInverse(5n) - arcOfInverse(239n))) >> 64n;
  return halfPi;
}

const REST_BITS = 256;

interface Reduced {
  readonly rest: Pair;
  /** The number of quarter turns, modulo 4. */
  readonly quarters: number;
}

/** Reduces x by the nearest multiple of pi / 2. */
function reduced(x: number): Reduced {
  const quarters = Math.round(x / HALF_PI[0]);
  if (quarters === 0) return { rest: [x, 0], quarters };
  if (Math.abs(x) < 1000) {
    const rest = subtract([x, 0], multiply([quarters, 0], HALF_PI));
    // Near a multiple of pi / 2, the remainder has too few significant digits.
    if (Math.abs(rest[0]) > 2 ** -20) return { rest, quarters: quarters & 3 };
  }
  return reducedInBits(x);
}

function reducedInBits(x: number): Reduced {
  // x is an integer multiple of 2^-53.
  const exponent = Math.max(0, Math.floor(Math.log2(Math.abs(x))) - 51);
  const bits = BigInt(REST_BITS + exponent);
  const quarter = halfPiInBits() >> (BigInt(HALF_PI_BITS) - bits);
  const scaled = BigInt((x / 2 ** exponent) * 2 ** 53) << (bits + BigInt(exponent) - 53n);
  const doubled = 2n * scaled + quarter;
  const quarters = doubled / (2n * quarter) - (doubled < 0n ? 1n : 0n);
  const rest = (scaled - quarters * quarter) >> BigInt(exponent);
  const high = Number(rest);
  const low = Number(rest - BigInt(high));
  return { rest: [high * 2 ** -REST_BITS, low * 2 ** -REST_BITS], quarters: Number(BigInt.asUintN(2, quarters)) };
}

/** Returns the sine of the angle plus `further` quarter turns. */
function sine({ rest, quarters }: Reduced, further: 0 | 1): Pair {
  const quadrant = (quarters + further) & 3;
  const square = multiply(rest, rest);
  const [high, low] = quadrant % 2 === 0 ? multiply(rest, series(SINE_SERIES, square)) : series(COSINE_SERIES, square);
  return quadrant < 2 ? [high, low] : [-high, -low];
}

function sineAndCosine(x: number): readonly [sine: Pair, cosine: Pair] {
  const angle = reduced(x);
  return [sine(angle, 0), sine(angle, 1)];
}

/** Below this magnitude, the sine, the tangent and their inverses equal their argument. */
const TINY = 2 ** -30;

export function sin(x: number): number {
  return Number.isFinite(x) && Math.abs(x) > TINY ? sine(reduced(x), 0)[0] : Math.sin(x);
}

export function cos(x: number): number {
  return Number.isFinite(x) ? sine(reduced(x), 1)[0] : Math.cos(x);
}

export function tan(x: number): number {
  return Number.isFinite(x) && Math.abs(x) > TINY ? divide(...sineAndCosine(x))[0] : Math.tan(x);
}

/** Returns the angle of the point (x, y). */
export function atan2(y: number, x: number): number {
  const guess = Math.atan2(y, x);
  const ratio = Math.abs(y / x);
  if (!(ratio > 2 ** -500 && ratio < 2 ** 500)) return guess;
  // Scale the coordinates so that no product overflows.
  const unit = 2 ** -Math.floor(Math.log2(Math.max(Math.abs(x), Math.abs(y))));
  const [a, b]: readonly [Pair, Pair] = [
    [x * unit, 0],
    [y * unit, 0],
  ];
  const [up, right] = sineAndCosine(guess);
  // This is the tangent of the angle between the guess and the point.
  const missing = subtract(multiply(b, right), multiply(a, up))[0] / (a[0] * right[0] + b[0] * up[0]);
  return guess + missing;
}

export function atan(x: number): number {
  return atan2(x, 1);
}

export function asin(x: number): number {
  const guess = Math.asin(x);
  if (!(Math.abs(x) > TINY && Math.abs(x) < 1)) return guess;
  const [up, right] = sineAndCosine(guess);
  return guess + subtract([x, 0], up)[0] / right[0];
}

export function acos(x: number): number {
  const guess = Math.acos(x);
  if (!(Math.abs(x) > TINY && Math.abs(x) < 1)) return guess;
  const [up, right] = sineAndCosine(guess);
  return guess + subtract(right, [x, 0])[0] / up[0];
}
