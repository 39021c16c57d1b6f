/** Bitwise operators and unary minus. */
import { overflow } from '@tessera/datum/eval-error';
import {
  asUnsigned,
  bigOf,
  bigOfHalves,
  I64_MAX,
  I64_MIN,
  type Int,
  intOf,
  lowBits,
  multiplyInts,
  subtractInts,
} from '@tessera/datum/int';
import { bound, define, type FunctionTable } from '../expression/function.ts';

const HALF = 2 ** 32;
const INTS = ['Int', 'Int'] as const;
const POWERS = Float64Array.from({ length: 64 }, (_, bits) => 2 ** bits);

/** Bitwise operators treat the two signed halves of an integer separately. */
const high = (value: Int): number => (typeof value === 'number' ? Math.floor(value / HALF) : lowBits(value >> 32n, 32));
const low = (value: Int): number => lowBits(value, 32);
const joined = (upper: number, lower: number): Int =>
  Math.abs(upper) < 2 ** 20 ? upper * HALF + (lower >>> 0) : bigOfHalves(upper, lower);

function countBits(half: number): number {
  let count = 0;
  for (let rest = half; rest !== 0; rest &= rest - 1) count++;
  return count;
}

export const bitFunctions: FunctionTable = {
  BitAndSig: define(INTS, 'Int', (_, a, b) => joined(high(a) & high(b), low(a) & low(b))),
  BitOrSig: define(INTS, 'Int', (_, a, b) => joined(high(a) | high(b), low(a) | low(b))),
  BitXorSig: define(INTS, 'Int', (_, a, b) => joined(high(a) ^ high(b), low(a) ^ low(b))),
  BitNegSig: define(['Int'], 'Int', (_, value) => subtractInts(-1, value)),
  BitCount: define(['Int'], 'Int', (_, value) => countBits(high(value)) + countBits(low(value))),
  LeftShift: define(INTS, 'Int', (_, value, count) => {
    return count < 0 || count >= 64 ? 0 : multiplyInts(value, POWERS[Number(count)] as number);
  }),
  RightShift: define(INTS, 'Int', (_, value, count) => {
    if (count < 0 || count >= 64) return 0;
    const bits = asUnsigned(value);
    return typeof bits === 'number'
      ? Math.floor(bits / (POWERS[Number(count)] as number))
      : intOf(bits >> bigOf(count));
  }),

  UnaryMinusInt: bound(['Int'], 'Int', ({ args }) => {
    const isUnsigned = args[0]?.isUnsigned === true;
    return (_, value) => {
      const negated = subtractInts(0, isUnsigned ? asUnsigned(value) : value);
      if (typeof negated === 'bigint' && (negated < I64_MIN || negated > I64_MAX))
        throw overflow('BIGINT', isUnsigned ? `${negated}` : `-${value}`);
      return negated;
    };
  }),
  UnaryMinusReal: define(['Real'], 'Real', (_, value) => -value),
  UnaryMinusDecimal: define(['Decimal'], 'Decimal', (_, value) => {
    if (!value.isZero) value.isNegative = !value.isNegative;
    return value;
  }),
};
