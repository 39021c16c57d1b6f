/** The operators +, -, *, /, DIV and % for doubles and decimals. */
import type { EvalContext } from '@tessera/datum/context';
import { type Decimal, DecimalResult } from '@tessera/datum/decimal';
import {
  addDecimals,
  divideDecimals,
  multiplyDecimals,
  remainderOfDecimals,
  subtractDecimals,
} from '@tessera/datum/decimal-arithmetic';
import { intOfDecimal, shownText } from '@tessera/datum/decimal-conversion';
import { type EvaluationError, overflow } from '@tessera/datum/eval-error';
import { exactly, settled } from '@tessera/datum/lossy';
import { plainTextOfReal } from '@tessera/datum/real';
import { addScaled, multiplyScaled, subtractScaled } from '../columns/scaled-decimal.ts';
import { bound, define, type FunctionTable } from '../expression/function.ts';

const REALS = ['Real', 'Real'] as const;
const DECIMALS = ['Decimal', 'Decimal'] as const;
const RESULT = new DecimalResult();

function tooLarge(type: string, a: number | Decimal, operator: string, b: number | Decimal): EvaluationError {
  const [x, y] = [a, b].map((value) => (typeof value === 'number' ? plainTextOfReal(value) : shownText(value)));
  return overflow(type, `(${x} ${operator} ${y})`);
}

function finite(result: number, a: number, operator: string, b: number): number {
  if (!Number.isFinite(result)) throw tooLarge(operator === '*' ? 'REAL' : 'DOUBLE', a, operator, b);
  return result;
}

/** Handles the result of a division, which is undefined if the divisor is 0. */
function divided(
  result: DecimalResult | undefined,
  context: EvalContext,
  a: Decimal,
  operator: string,
  b: Decimal,
): Decimal | null {
  if (result === undefined) context.dividedByZero();
  else if (result.loss === 'overflow') context.overflowed(tooLarge('DECIMAL', a, operator, b));
  else return settled(result, context);
  return result?.value ?? null;
}

const divide = (context: EvalContext, a: Decimal, b: Decimal): Decimal | null =>
  divided(divideDecimals(a, b, context.config.divPrecisionIncrement, RESULT), context, a, '/', b);

export const arithmeticFunctions: FunctionTable = {
  PlusReal: define(REALS, 'Real', (_, a, b) => finite(a + b, a, '+', b)),
  MinusReal: define(REALS, 'Real', (_, a, b) => finite(a - b, a, '-', b)),
  MultiplyReal: define(REALS, 'Real', (_, a, b) => finite(a * b, a, '*', b)),
  DivideReal: define(REALS, 'Real', (context, a, b) => {
    if (Number.isFinite(a / b)) return a / b;
    if (b === 0) context.dividedByZero();
    else context.overflowed(overflow('DOUBLE', `${plainTextOfReal(a)} / ${plainTextOfReal(b)}`));
    return null;
  }),
  ModReal: define(REALS, 'Real', (_, a, b) => (b === 0 ? null : a % b)),

  PlusDecimal: { ...define(DECIMALS, 'Decimal', (_, a, b) => exactly(addDecimals(a, b, RESULT))), scaled: addScaled },
  MinusDecimal: {
    ...define(DECIMALS, 'Decimal', (_, a, b) => exactly(subtractDecimals(a, b, RESULT))),
    scaled: subtractScaled,
  },
  MultiplyDecimal: {
    ...define(DECIMALS, 'Decimal', (_, a, b) =>
      multiplyDecimals(a, b, RESULT).loss === 'truncated' ? RESULT.value : exactly(RESULT),
    ),
    scaled: multiplyScaled,
  },
  DivideDecimal: define(DECIMALS, 'Decimal', divide),
  ModDecimal: define(DECIMALS, 'Decimal', (context, a, b) =>
    divided(remainderOfDecimals(a, b, RESULT), context, a, '%', b),
  ),
  IntDivideDecimal: bound(DECIMALS, 'Int', ({ args }) => {
    const isUnsigned = args.some((type) => type.isUnsigned);
    return (context, a, b) => {
      const quotient = divide(context, a, b);
      if (quotient === null) return null;
      const whole = intOfDecimal(quotient, isUnsigned);
      if (whole.loss !== 'overflow') return whole.value;
      // A negative quotient above -1 truncates to 0.
      if (isUnsigned && intOfDecimal(quotient).value === 0) return 0;
      throw tooLarge(isUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT', a, '/', b);
    };
  }),
};
