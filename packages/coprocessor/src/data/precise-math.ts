/**
 * Exponential, logarithmic and trigonometric functions that round to the nearest double. JavaScript's built-in
 * functions are off by one unit in the last place for a few percent of arguments. TiKV uses glibc's functions, which
 * almost never are, so the results would differ.
 *
 * Each function uses double-double arithmetic. An inverse function corrects the result of the built-in function. The pairs
 * that hold intermediate results are reused, so each function has its own.
 */
import { Pair } from '@tessera/datum/double-double';

const ONE = new Pair(1, 0);
const LN_2 = new Pair(Math.LN2, 2.3190468138462996e-17);
const HALF_PI = new Pair(Math.PI / 2, 6.123233995736766e-17);
/** An operand that is used at once. */
const TERM = new Pair();

/** 1 / 0!, 1 / 1!, 1 / 2!, ... */
const INVERSE_FACTORIALS: Pair[] = [ONE];
for (let n = 1; n < 32; n++)
  INVERSE_FACTORIALS.push(new Pair().setScaled(INVERSE_FACTORIALS[n - 1] as Pair).divide(TERM.set(n)));

/** Returns every `step`th inverse factorial from `first` on. With a step of 2, the signs alternate. */
function coefficients(first: number, step: number): Pair[] {
  return INVERSE_FACTORIALS.filter((_, n) => n >= first && (n - first) % step === 0)
    .map((term, i) => new Pair().setScaled(term, step === 2 && i % 2 === 1 ? -1 : 1))
    .slice(0, 14);
}

const EXP_SERIES = coefficients(1, 1);
const SINE_SERIES = coefficients(1, 2);
const COSINE_SERIES = coefficients(0, 2);
/** Later terms are small enough to be summed in plain doubles. */
const PAIRED_TERMS = 6;
const SERIES = new Pair();

function series(terms: readonly Pair[], x: Pair): Pair {
  let i = terms.length - 1;
  let rest = 0;
  for (; i >= PAIRED_TERMS; i--) rest = rest * x.high + (terms[i] as Pair).high;
  for (SERIES.set(rest); i >= 0; i--) SERIES.multiply(x).add(terms[i] as Pair);
  return SERIES;
}

const SQUARINGS = 4;

/** Changes x to e^x - 1, for |x| < 1. It evaluates the series for x / 16 and squares the result four times. */
function smallExpMinusOne(x: Pair): Pair {
  x.multiply(series(EXP_SERIES, x.setScaled(x, 2 ** -SQUARINGS)));
  for (let i = 0; i < SQUARINGS; i++) {
    TERM.setScaled(x).multiply(x);
    x.setScaled(x, 2).add(TERM);
  }
  return x;
}

/** The operator `**` takes as long as a series. */
const TWOS = Float64Array.from({ length: 1081 }, (_, i) => 2 ** (i - 540));
const powerOfTwo = (exponent: number): number => TWOS[exponent + 540] as number;

const [POWER, LOG] = [new Pair(), new Pair()];

export function exp(x: number): number {
  if (!(Math.abs(x) < 746)) return Math.exp(x);
  const twos = Math.round(x / LN_2.high);
  const { high } = smallExpMinusOne(POWER.set(x).add(TERM.set(twos).multiply(LN_2), -1)).add(ONE);
  // Scale in two steps, because 2^1024 and 2^-1075 are not representable.
  const half = Math.trunc(twos / 2);
  return high * powerOfTwo(half) * powerOfTwo(twos - half);
}

function logOf(x: number): Pair {
  // Write x as fraction * 2^twos, so that the logarithm of the fraction is below 1/2.
  const twos = Math.round(Math.log2(x));
  const half = Math.trunc(twos / 2);
  const fraction = x / powerOfTwo(half) / powerOfTwo(twos - half);
  const guess = Math.log(fraction);
  // fraction * e^-guess - 1 is the error of the guess, up to a second-order term.
  smallExpMinusOne(POWER.set(-guess)).multiply(TERM.set(fraction));
  LOG.set(fraction).add(ONE, -1).add(POWER).add(TERM.set(guess));
  return LOG.add(TERM.set(twos).multiply(LN_2));
}

export function log(x: number): number {
  return x > 0 && x < Number.POSITIVE_INFINITY ? logOf(x).high : Math.log(x);
}

export function log2(x: number): number {
  return x > 0 && x < Number.POSITIVE_INFINITY ? logOf(x).divide(LN_2).high : Math.log2(x);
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

/** The angle that remains after {@link reduce}. */
const REST = new Pair();

/** Reduces x by the nearest multiple of pi / 2, and returns the number of those quarter turns modulo 4. */
function reduce(x: number): number {
  const quarters = Math.round(x / HALF_PI.high);
  REST.set(x);
  if (quarters === 0) return 0;
  // Near a multiple of pi / 2, the remainder has too few significant digits.
  const isExact =
    Math.abs(x) < 2 ** 29 &&
    Math.abs(REST.add(TERM.set(quarters).multiply(HALF_PI), -1).high) > Math.max(1024, Math.abs(x)) * 2 ** -30;
  return isExact ? quarters & 3 : reduceInBits(x);
}

function reduceInBits(x: number): number {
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
  REST.set(high * 2 ** -REST_BITS, low * 2 ** -REST_BITS);
  return Number(BigInt.asUintN(2, quarters));
}

const [SINE, COSINE] = [new Pair(), new Pair()];

/** Sets `out` to the sine of the reduced angle plus some quarter turns. */
function sine(quarters: number, out: Pair): Pair {
  const isOdd = (quarters & 1) === 1;
  const sum = series(isOdd ? COSINE_SERIES : SINE_SERIES, out.setScaled(REST).multiply(REST));
  return out.setScaled(isOdd ? sum : out.setScaled(REST).multiply(sum), (quarters & 2) === 0 ? 1 : -1);
}

/** Sets {@link SINE} and {@link COSINE}, and returns the former. */
function sineAndCosine(x: number): Pair {
  const quarters = reduce(x);
  sine(quarters + 1, COSINE);
  return sine(quarters, SINE);
}

/** Below this magnitude, the sine, the tangent and their inverses equal their argument. */
const TINY = 2 ** -30;

export function sin(x: number): number {
  return Number.isFinite(x) && Math.abs(x) > TINY ? sine(reduce(x), SINE).high : Math.sin(x);
}

export function cos(x: number): number {
  return Number.isFinite(x) ? sine(reduce(x) + 1, COSINE).high : Math.cos(x);
}

export function tan(x: number): number {
  return Number.isFinite(x) && Math.abs(x) > TINY ? sineAndCosine(x).divide(COSINE).high : Math.tan(x);
}

/** Returns the angle of the point (x, y). */
export function atan2(y: number, x: number): number {
  const guess = Math.atan2(y, x);
  const ratio = Math.abs(y / x);
  if (!(ratio > 2 ** -500 && ratio < 2 ** 500)) return guess;
  // Scale the coordinates so that no product overflows.
  const unit = 2 ** -Math.floor(Math.log2(Math.max(Math.abs(x), Math.abs(y))));
  const length = y * unit * sineAndCosine(guess).high + x * unit * COSINE.high;
  // This is the tangent of the angle between the guess and the point.
  const missing = COSINE.multiply(TERM.set(y * unit)).add(SINE.multiply(TERM.set(x * unit)), -1).high / length;
  return guess + missing;
}

export function atan(x: number): number {
  return atan2(x, 1);
}

export function asin(x: number): number {
  const guess = Math.asin(x);
  if (!(Math.abs(x) > TINY && Math.abs(x) < 1)) return guess;
  return guess - sineAndCosine(guess).add(TERM.set(x), -1).high / COSINE.high;
}

export function acos(x: number): number {
  const guess = Math.acos(x);
  if (!(Math.abs(x) > TINY && Math.abs(x) < 1)) return guess;
  const { high } = sineAndCosine(guess);
  return guess + COSINE.add(TERM.set(x), -1).high / high;
}
