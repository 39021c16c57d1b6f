/** The operators +, -, *, /, DIV and % for doubles and decimals. */
import type { EvalContext } from '@tessera/datum/context';
import type { Decimal } from '@tessera/datum/decimal';
import {
  addDecimals,
  divideDecimals,
  multiplyDecimals,
  remainderOfDecimals,
  subtractDecimals,
} from '@tessera/datum/decimal-arithmetic';
import { intOfDecimal, shownText, unsignedOfDecimal } from '@tessera/datum/decimal-conversion';
import { overflow } from '@tessera/datum/eval-error';
import { exactly, settled } from '@tessera/datum/lossy';
import { plainTextOfReal } from '@tessera/datum/real';
import { bound, define, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';

function expressionOf(a: number | Decimal, operator: string, b: number | Decimal): string {
  const text = (value: number | Decimal): string =>
    typeof value === 'number' ? plainTextOfReal(value) : shownText(value);
  return `(${text(a)} ${operator} ${text(b)})`;
}

function finiteReal(operator: string, type: string, run: (a: number, b: number) => number): FunctionDefinition {
  return define(['Real', 'Real'], 'Real', (_, a, b) => {
    const result = run(a, b);
    if (!Number.isFinite(result)) throw overflow(type, expressionOf(a, operator, b));
    return result;
  });
}

function divide(context: EvalContext, a: Decimal, b: Decimal): Decimal | null {
  const quotient = divideDecimals(a, b, context.config.divPrecisionIncrement);
  if (quotient !== undefined) return settled(quotient, context, () => overflow('DECIMAL', expressionOf(a, '/', b)));
  context.dividedByZero();
  return null;
}

export const arithmeticFunctions: FunctionTable = {
  PlusReal: finiteReal('+', 'DOUBLE', (a, b) => a + b),
  MinusReal: finiteReal('-', 'DOUBLE', (a, b) => a - b),
  MultiplyReal: finiteReal('*', 'REAL', (a, b) => a * b),
  DivideReal: define(['Real', 'Real'], 'Real', (context, a, b) => {
    if (b === 0) {
      context.dividedByZero();
      return null;
    }
    const result = a / b;
    if (Number.isFinite(result)) return result;
    context.overflowed(overflow('DOUBLE', `${plainTextOfReal(a)} / ${plainTextOfReal(b)}`));
    return null;
  }),
  ModReal: define(['Real', 'Real'], 'Real', (_, a, b) => (b === 0 ? null : a % b)),

  PlusDecimal: define(['Decimal', 'Decimal'], 'Decimal', (_, a, b) => exactly(addDecimals(a, b))),
  MinusDecimal: define(['Decimal', 'Decimal'], 'Decimal', (_, a, b) => exactly(subtractDecimals(a, b))),
  MultiplyDecimal: define(['Decimal', 'Decimal'], 'Decimal', (_, a, b) => {
    const product = multiplyDecimals(a, b);
    return product.loss === 'truncated' ? product.value : exactly(product);
  }),
  DivideDecimal: define(['Decimal', 'Decimal'], 'Decimal', divide),
  ModDecimal: define(['Decimal', 'Decimal'], 'Decimal', (context, a, b) => {
    const remainder = remainderOfDecimals(a, b);
    if (remainder !== undefined) return settled(remainder, context, () => overflow('DECIMAL', expressionOf(a, '%', b)));
    context.dividedByZero();
    return null;
  }),
  IntDivideDecimal: bound(['Decimal', 'Decimal'], 'Int', ({ args }) => {
    const isUnsigned = args.some((type) => type.isUnsigned);
    return (context, a, b) => {
      const quotient = divide(context, a, b);
      if (quotient === null) return null;
      const whole = isUnsigned ? unsignedOfDecimal(quotient) : intOfDecimal(quotient);
      if (whole.loss !== 'overflow') return BigInt.asIntN(64, whole.value);
      // A negative quotient above -1 truncates to 0.
      if (isUnsigned && intOfDecimal(quotient).value === 0n) return 0n;
      throw overflow(isUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT', expressionOf(a, '/', b));
    };
  }),
};
