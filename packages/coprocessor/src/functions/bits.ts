/** Bitwise operators, unary minus and NOT. */
import type { Decimal } from '@tessera/datum/decimal';
import { overflow } from '@tessera/datum/eval-error';
import { bound, define, type FunctionDefinition, type FunctionTable, withKernel } from '../expression/function.ts';

const I64_MIN = -(2n ** 63n);

/** Kernels apply a bitwise operator to the two halves separately. */
function bitwise(run: <T extends bigint | number>(a: T, b: T) => bigint | number): FunctionDefinition {
  return withKernel(
    define(['Int', 'Int'], 'Int', (_, a, b) => run(a, b) as bigint),
    () => (out, row, a, i, b, j) =>
      out.setHalves(row, run(a.high(i), b.high(j)) as number, run(a.low(i), b.low(j)) as number),
  );
}

const not = (definition: FunctionDefinition): FunctionDefinition =>
  withKernel(definition, () => (out, row, a, i) => out.setTruth(row, a.numbers[i] === 0));

export const bitFunctions: FunctionTable = {
  BitAndSig: bitwise((a, b) => a & b),
  BitOrSig: bitwise((a, b) => a | b),
  BitXorSig: bitwise((a, b) => a ^ b),
  BitNegSig: define(['Int'], 'Int', (_, value) => ~value),
  BitCount: define(['Int'], 'Int', (_, value) => {
    let count = 0n;
    for (let rest = BigInt.asUintN(64, value); rest > 0n; rest >>= 1n) count += rest & 1n;
    return count;
  }),
  LeftShift: define(['Int', 'Int'], 'Int', (_, value, count) => {
    return count < 0n || count >= 64n ? 0n : BigInt.asIntN(64, value << count);
  }),
  RightShift: define(['Int', 'Int'], 'Int', (_, value, count) => {
    return count < 0n || count >= 64n ? 0n : BigInt.asIntN(64, BigInt.asUintN(64, value) >> count);
  }),

  UnaryMinusInt: bound(['Int'], 'Int', ({ args }) => {
    const isUnsigned = args[0]?.isUnsigned === true;
    return (_, value) => {
      const negated = isUnsigned ? -BigInt.asUintN(64, value) : -value;
      if (negated < I64_MIN || negated === -I64_MIN) throw overflow('BIGINT', isUnsigned ? `${negated}` : `-${value}`);
      return negated;
    };
  }),
  UnaryMinusReal: define(['Real'], 'Real', (_, value) => -value),
  UnaryMinusDecimal: define(['Decimal'], 'Decimal', (_, value: Decimal) => value.negated),
  UnaryNotInt: not(define(['Int'], 'Int', (_, value) => (value === 0n ? 1n : 0n))),
  UnaryNotReal: not(define(['Real'], 'Int', (_, value) => (value === 0 ? 1n : 0n))),
  UnaryNotDecimal: not(define(['Decimal'], 'Int', (_, value) => (value.isZero ? 1n : 0n))),
};
