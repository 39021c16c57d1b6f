/**
 * The operators +, -, *, DIV and % for 64-bit integers. A result is exact, or the operator fails. The result is
 * unsigned if either operand is. As in TiKV, each operator names a different type in its overflow error.
 */
import { overflow } from '@tessera/datum/eval-error';
import { bound, type FunctionCall, type FunctionTable } from '../expression/function.ts';

const I64_MIN = -(2n ** 63n);
const I64_MAX = 2n ** 63n - 1n;
const U64_MAX = 2n ** 64n - 1n;

/** Whether each operand is unsigned. */
type Signs = readonly [a: boolean, b: boolean];

interface Operator {
  readonly symbol: string;
  readonly run: (a: bigint, b: bigint) => bigint | null;
  /** Returns the name of the result type in an error message. */
  readonly typeName: (signs: Signs) => string;
  /** Whether an error message shows the signed operand first. */
  readonly swaps?: boolean;
  /** Whether an error message shows unsigned operands as unsigned. */
  readonly showsUnsigned?: boolean;
  /** Whether a negative number times an unsigned 0 also counts as an overflow. */
  readonly rejectsNegative?: boolean;
}

const isBigint = (signs: Signs): string => (signs[0] || signs[1] ? 'BIGINT UNSIGNED' : 'BIGINT');

const PLUS: Operator = { symbol: '+', run: (a, b) => a + b, typeName: isBigint, swaps: true };
const MINUS: Operator = {
  symbol: '-',
  run: (a, b) => a - b,
  typeName: ([a, b]) => (a && b ? 'BIGINT UNSIGNED' : 'BIGINT'),
};
const MULTIPLY: Operator = {
  symbol: '*',
  run: (a, b) => a * b,
  typeName: isBigint,
  swaps: true,
  rejectsNegative: true,
};
const DIVIDE: Operator = {
  symbol: '/',
  run: (a, b) => (b === 0n ? null : a / b),
  typeName: () => 'UNSIGNED BIGINT',
  showsUnsigned: true,
};

function widened(value: bigint, isUnsigned: boolean): bigint {
  return isUnsigned ? BigInt.asUintN(64, value) : value;
}

function calculate(operator: Operator, signs: Signs): (context: unknown, a: bigint, b: bigint) => bigint | null {
  const [aUnsigned, bUnsigned] = signs;
  const isUnsigned = aUnsigned || bUnsigned;
  const [min, max] = isUnsigned ? [0n, U64_MAX] : [I64_MIN, I64_MAX];
  const isMixed = aUnsigned !== bUnsigned;
  return (_, a, b) => {
    const [x, y] = [widened(a, aUnsigned), widened(b, bUnsigned)];
    const result = operator.run(x, y);
    if (result === null) return null;
    const isRefused = operator.rejectsNegative === true && isMixed && (x < 0n || y < 0n);
    if (result >= min && result <= max && !isRefused) return BigInt.asIntN(64, result);
    const shown = operator.showsUnsigned === true ? [x, y] : [a, b];
    if (operator.swaps === true && aUnsigned && !bUnsigned) shown.reverse();
    throw overflow(operator.typeName(signs), `(${shown[0]} ${operator.symbol} ${shown[1]})`);
  };
}

function remainder([aUnsigned, bUnsigned]: Signs): (context: unknown, a: bigint, b: bigint) => bigint | null {
  return (_, a, b) => (b === 0n ? null : BigInt.asIntN(64, widened(a, aUnsigned) % widened(b, bUnsigned)));
}

const signsOf = ({ args }: FunctionCall): Signs => [args[0]?.isUnsigned === true, args[1]?.isUnsigned === true];
const ints = ['Int', 'Int'] as const;

export const intArithmeticFunctions: FunctionTable = {
  PlusInt: bound(ints, 'Int', (call) => calculate(PLUS, signsOf(call))),
  PlusIntSignedSigned: bound(ints, 'Int', () => calculate(PLUS, [false, false])),
  PlusIntSignedUnsigned: bound(ints, 'Int', () => calculate(PLUS, [false, true])),
  PlusIntUnsignedSigned: bound(ints, 'Int', () => calculate(PLUS, [true, false])),
  PlusIntUnsignedUnsigned: bound(ints, 'Int', () => calculate(PLUS, [true, true])),
  MinusInt: bound(ints, 'Int', (call) => calculate(MINUS, signsOf(call))),
  MultiplyInt: bound(ints, 'Int', (call) => calculate(MULTIPLY, signsOf(call))),
  MultiplyIntUnsigned: bound(ints, 'Int', () => calculate(MULTIPLY, [true, true])),
  IntDivideInt: bound(ints, 'Int', (call) => calculate(DIVIDE, signsOf(call))),
  ModInt: bound(ints, 'Int', (call) => remainder(signsOf(call))),
  ModIntSignedSigned: bound(ints, 'Int', () => remainder([false, false])),
  ModIntSignedUnsigned: bound(ints, 'Int', () => remainder([false, true])),
  ModIntUnsignedSigned: bound(ints, 'Int', () => remainder([true, false])),
  ModIntUnsignedUnsigned: bound(ints, 'Int', () => remainder([true, true])),
};
