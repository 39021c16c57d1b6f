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
import { addScaled, multiplyScaled } from '../columns/scaled-decimal.ts';
import {
  bound,
  define,
  type FunctionDefinition,
  type FunctionTable,
  type Kernel,
  withKernel,
} from '../expression/function.ts';

function expressionOf(a: number | Decimal, operator: string, b: number | Decimal): string {
  const text = (value: number | Decimal): string =>
    typeof value === 'number' ? plainTextOfReal(value) : shownText(value);
  return `(${text(a)} ${operator} ${text(b)})`;
}

type RealOperator = '+' | '-' | '*' | '/';

const calculate = (a: number, operator: RealOperator, b: number): number =>
  operator === '+' ? a + b : operator === '-' ? a - b : operator === '*' ? a * b : a / b;

const realKernel = (operator: RealOperator) => (): Kernel => (out, row, a, i, b, j) => {
  const result = calculate(a.numbers[i] as number, operator, b.numbers[j] as number);
  return Number.isFinite(result) && out.setNumber(row, result);
};

function finiteReal(operator: RealOperator, type: string): FunctionDefinition {
  const definition = define(['Real', 'Real'], 'Real', (_, a, b) => {
    const result = calculate(a, operator, b);
    if (!Number.isFinite(result)) throw overflow(type, expressionOf(a, operator, b));
    return result;
  });
  return withKernel(definition, realKernel(operator));
}

function divide(context: EvalContext, a: Decimal, b: Decimal): Decimal | null {
  const quotient = divideDecimals(a, b, context.config.divPrecisionIncrement);
  if (quotient !== undefined) return settled(quotient, context, () => overflow('DECIMAL', expressionOf(a, '/', b)));
  context.dividedByZero();
  return null;
}

export const arithmeticFunctions: FunctionTable = {
  PlusReal: finiteReal('+', 'DOUBLE'),
  MinusReal: finiteReal('-', 'DOUBLE'),
  MultiplyReal: finiteReal('*', 'REAL'),
  DivideReal: withKernel(
    define(['Real', 'Real'], 'Real', (context, a, b) => {
      if (b === 0) {
        context.dividedByZero();
        return null;
      }
      const result = a / b;
      if (Number.isFinite(result)) return result;
      context.overflowed(overflow('DOUBLE', `${plainTextOfReal(a)} / ${plainTextOfReal(b)}`));
      return null;
    }),
    realKernel('/'),
  ),
  ModReal: define(['Real', 'Real'], 'Real', (_, a, b) => (b === 0 ? null : a % b)),

  PlusDecimal: withKernel(
    define(['Decimal', 'Decimal'], 'Decimal', (_, a, b) => exactly(addDecimals(a, b))),
    () => ({ loop: (out, a, b, rows, from) => addScaled(out, a, b, rows, from, 1) }),
  ),
  MinusDecimal: withKernel(
    define(['Decimal', 'Decimal'], 'Decimal', (_, a, b) => exactly(subtractDecimals(a, b))),
    () => ({ loop: (out, a, b, rows, from) => addScaled(out, a, b, rows, from, -1) }),
  ),
  MultiplyDecimal: withKernel(
    define(['Decimal', 'Decimal'], 'Decimal', (_, a, b) => {
      const product = multiplyDecimals(a, b);
      return product.loss === 'truncated' ? product.value : exactly(product);
    }),
    () => ({ loop: multiplyScaled }),
  ),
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
