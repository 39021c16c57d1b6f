/**
 * The operators +, -, *, DIV and % for 64-bit integers. A result is exact, or the operator fails. The result is
 * unsigned if either operand is. As in TiKV, each operator names a different type in its overflow error.
 */
import { overflow } from '@tessera/datum/eval-error';
import { EXACT_LIMIT } from '../columns/scaled-decimal.ts';
import {
  bound,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
  type Kernel,
  withKernel,
} from '../expression/function.ts';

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

/** Computes in doubles while they are exact. A negative number next to an unsigned one takes the general path. */
function kernelOf(symbol: string, signs: Signs): Kernel {
  const least = signs[0] || signs[1] ? 0 : 1 - EXACT_LIMIT;
  return (out, row, a, i, b, j) => {
    const x = a.numbers[i] as number;
    const y = b.numbers[j] as number;
    if (x < least || y < least || x >= EXACT_LIMIT || y >= EXACT_LIMIT) return false;
    let result: number;
    if (symbol === '+') result = x + y;
    else if (symbol === '-') result = x - y;
    else if (symbol === '*') result = x * y;
    else if (y === 0) return out.setNull(row);
    else result = symbol === '/' ? Math.trunc(x / y) : x - Math.trunc(x / y) * y;
    // The addition turns -0 into 0.
    return result >= least && result < EXACT_LIMIT && out.setNumber(row, result + 0);
  };
}

/** Without `signs`, the types of the arguments determine them. */
function operation(operator: Operator | '%', signs?: Signs): FunctionDefinition {
  return withKernel(
    bound(['Int', 'Int'], 'Int', (call) =>
      operator === '%' ? remainder(signs ?? signsOf(call)) : calculate(operator, signs ?? signsOf(call)),
    ),
    (call) => kernelOf(operator === '%' ? operator : operator.symbol, signs ?? signsOf(call)),
  );
}

export const intArithmeticFunctions: FunctionTable = {
  PlusInt: operation(PLUS),
  PlusIntSignedSigned: operation(PLUS, [false, false]),
  PlusIntSignedUnsigned: operation(PLUS, [false, true]),
  PlusIntUnsignedSigned: operation(PLUS, [true, false]),
  PlusIntUnsignedUnsigned: operation(PLUS, [true, true]),
  MinusInt: operation(MINUS),
  MultiplyInt: operation(MULTIPLY),
  MultiplyIntUnsigned: operation(MULTIPLY, [true, true]),
  IntDivideInt: operation(DIVIDE),
  ModInt: operation('%'),
  ModIntSignedSigned: operation('%', [false, false]),
  ModIntSignedUnsigned: operation('%', [false, true]),
  ModIntUnsignedSigned: operation('%', [true, false]),
  ModIntUnsignedUnsigned: operation('%', [true, true]),
};
