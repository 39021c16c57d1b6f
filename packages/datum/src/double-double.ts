/**
 * Numbers of about 106 bits as the sum of two doubles (T. J. Dekker, "A floating-point technique for extending the available
 * precision", 1971). Operations change a pair in place, and take other pairs, because V8 boxes a double that is an argument.
 */
const SPLITTER = 2 ** 27 + 1;

// HOT
export class Pair {
  /** A field that starts as a double holds its values without boxes. */
  high: number = Number.NaN;
  /** At most half a unit in the last place of `high`. */
  low: number = Number.NaN;

  constructor(high = Number.NaN, low = Number.NaN) {
    this.high = high;
    this.low = low;
  }

  set(high: number, low = 0): this {
    this.high = high;
    this.low = low;
    return this;
  }

  /** Sets the exact sum. Requires |a| >= |b|. */
  #setSum(a: number, b: number): this {
    this.high = a + b;
    this.low = b - (this.high - a);
    return this;
  }

  /** `factor` is a power of two or its negation. */
  setScaled({ high, low }: Pair, factor = 1): this {
    return this.set(factor * high, factor * low);
  }

  /** Adds `sign * other`. */
  add(other: Pair, sign: 1 | -1 = 1): this {
    const { high, low } = this;
    const otherHigh = sign * other.high;
    const otherLow = sign * other.low;
    const highs = high + otherHigh;
    const lows = low + otherLow;
    const highError = high - (highs - (highs - high)) + (otherHigh - (highs - high));
    const lowError = low - (lows - (lows - low)) + (otherLow - (lows - low));
    this.#setSum(highs, highError + lows);
    return this.#setSum(this.high, this.low + lowError);
  }

  multiply({ high: b, low: bRest }: Pair): this {
    const { high: a, low: aRest } = this;
    const aHigh = SPLITTER * a - (SPLITTER * a - a);
    const bHigh = SPLITTER * b - (SPLITTER * b - b);
    const aLow = a - aHigh;
    const bLow = b - bHigh;
    const error = aHigh * bHigh - a * b + aHigh * bLow + aLow * bHigh + aLow * bLow;
    return this.#setSum(a * b, error + (a * bRest + aRest * b));
  }

  divide(other: Pair): this {
    const first = this.high / other.high;
    this.add(PRODUCT.setScaled(other).multiply(FACTOR.set(first)), -1);
    return this.#setSum(first, this.high / other.high);
  }
}

const [PRODUCT, FACTOR] = [new Pair(), new Pair()];
