/**
 * The operators +, -, *, DIV and % for 64-bit integers. A result is exact, or the operator fails. The result is
 * unsigned if either operand is. As in TiKV, each operator names a different type in its overflow error.
 */
import { type EvaluationError, overflow } from '@tessera/datum/eval-error';
import {
  addInts,
  asUnsigned,
  divideInts,
  I64_MAX,
  I64_MIN,
  type Int,
  multiplyInts,
  remainderOfInts,
  subtractInts,
  U64_MAX,
} from '@tessera/datum/int';
import { bound, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';

/** Whether each operand is unsigned. */
type Signs = readonly [a: boolean, b: boolean];
type Operator = '+' | '-' | '*' | '/' | '%';

/** `a` and `b` are the signed bits of the operands. */
function tooLarge(a: Int, operator: Operator, b: Int, [aUnsigned, bUnsigned]: Signs): EvaluationError {
  if (operator === '/')
    return overflow('UNSIGNED BIGINT', `(${aUnsigned ? asUnsigned(a) : a} / ${bUnsigned ? asUnsigned(b) : b})`);
  if (operator === '-') return overflow(aUnsigned && bUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT', `(${a} - ${b})`);
  // The signed operand is shown first.
  const shown = aUnsigned && !bUnsigned ? `(${b} ${operator} ${a})` : `(${a} ${operator} ${b})`;
  return overflow(aUnsigned || bUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT', shown);
}

function calculate(a: Int, operator: Operator, b: Int): Int {
  if (operator === '+') return addInts(a, b);
  if (operator === '-') return subtractInts(a, b);
  return operator === '*' ? multiplyInts(a, b) : operator === '/' ? divideInts(a, b) : remainderOfInts(a, b);
}

/** Without `fixedSigns`, the types of the arguments determine them. */
function operation(operator: Operator, fixedSigns?: Signs): FunctionDefinition {
  return bound(['Int', 'Int'], 'Int', ({ args }) => {
    const signs = fixedSigns ?? [args[0]?.isUnsigned === true, args[1]?.isUnsigned === true];
    const [aUnsigned, bUnsigned] = signs;
    const isUnsigned = aUnsigned || bUnsigned;
    return (_, a, b) => {
      if (b === 0 && (operator === '/' || operator === '%')) return null;
      const x = aUnsigned ? asUnsigned(a) : a;
      const y = bUnsigned ? asUnsigned(b) : b;
      const result = calculate(x, operator, y);
      // Even a negative number times an unsigned 0 counts as an overflow.
      const isNegative = isUnsigned && operator !== '%' && (operator === '*' ? x < 0 || y < 0 : result < 0);
      if (isNegative || (typeof result === 'bigint' && (result < I64_MIN || result > (isUnsigned ? U64_MAX : I64_MAX))))
        throw tooLarge(a, operator, b, signs);
      return result;
    };
  });
}

export const intArithmeticFunctions: FunctionTable = {
  PlusInt: operation('+'),
  PlusIntSignedSigned: operation('+', [false, false]),
  PlusIntSignedUnsigned: operation('+', [false, true]),
  PlusIntUnsignedSigned: operation('+', [true, false]),
  PlusIntUnsignedUnsigned: operation('+', [true, true]),
  MinusInt: operation('-'),
  MultiplyInt: operation('*'),
  MultiplyIntUnsigned: operation('*', [true, true]),
  IntDivideInt: operation('/'),
  ModInt: operation('%'),
  ModIntSignedSigned: operation('%', [false, false]),
  ModIntSignedUnsigned: operation('%', [false, true]),
  ModIntUnsignedSigned: operation('%', [true, false]),
  ModIntUnsignedUnsigned: operation('%', [true, true]),
};
