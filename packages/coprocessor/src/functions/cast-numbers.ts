/** Casts between integers, doubles, decimals and strings. */

import { utf8 } from '@tessera/base';
import type { EvalContext } from '@tessera/datum/context';
import { Decimal } from '@tessera/datum/decimal';
import { decimalOfInt, decimalOfReal, realOfDecimal } from '@tessera/datum/decimal-conversion';
import { QueryError } from '@tessera/datum/eval-error';
import { ColumnType } from '@tessera/datum/field-type';
import { plainTextOfFloat, plainTextOfReal } from '@tessera/datum/real';
import * as tipb from '@tessera/proto/tipb';
import { EXACT_LIMIT, fitScaled, layoutOfInt, scaleOf, TENS } from '../columns/scaled-decimal.ts';
import { fitDecimal, fitReal, fitText } from '../data/fit-type.ts';
import { decimalOfText, realOfText } from '../data/text-to-number.ts';
import { intOfReal, roundedInt, roundedUnsigned, unsignedOfReal } from '../data/to-int.ts';
import { bound, type FunctionCall, type FunctionTable, type Kernel, withKernels } from '../expression/function.ts';
import { intOfDigits, intOfLiteral, isBinaryLiteral } from './cast-text-to-int.ts';

const signed = (value: bigint): bigint => BigInt.asIntN(64, value);
const unsigned = (value: bigint): bigint => BigInt.asUintN(64, value);

/** In a UNION, a cast to an unsigned type converts negative numbers to 0. */
function zeroesNegative({ returns, metadata }: FunctionCall): boolean {
  return returns.isUnsigned && tipb.InUnionMetadata.decode(metadata).inUnion;
}

/** Formats a value and fits it to the length of the result type. */
function asText<T>(
  { returns }: FunctionCall,
  write: (value: T) => string,
): (context: EvalContext, value: T) => Uint8Array {
  return (context, value) => fitText(utf8(write(value)), returns, context);
}

function bitsAsText({ returns: { length } }: FunctionCall): (context: EvalContext, value: bigint) => Uint8Array {
  return (_, value) => {
    if (length <= 0 || length > 8) throw new QueryError(`Unsupported ret_field_type.Flen ${length}`);
    const bytes = new Uint8Array(8);
    new DataView(bytes.buffer).setBigInt64(0, value);
    return bytes.subarray(8 - length);
  };
}

const casts: FunctionTable = {
  CastIntAsInt: bound(['Int'], 'Int', (call) => {
    const isZeroed = zeroesNegative(call) && call.args[0]?.isUnsigned === false;
    return (_, value) => (isZeroed && value < 0n ? 0n : value);
  }),
  CastRealAsInt: bound(['Real'], 'Int', (call) => {
    const isZeroed = zeroesNegative(call);
    if (!call.returns.isUnsigned) return (context, value) => intOfReal(value, context);
    return (context, value) => (isZeroed && value < 0 ? 0n : signed(unsignedOfReal(value, context)));
  }),
  CastDecimalAsInt: bound(['Decimal'], 'Int', (call) => {
    const isZeroed = zeroesNegative(call);
    if (!call.returns.isUnsigned) return (context, value) => roundedInt(value, context);
    return (context, value) => (isZeroed && value.isNegative ? 0n : signed(roundedUnsigned(value, context)));
  }),
  CastStringAsInt: bound(['Bytes'], 'Int', (call) => {
    if (isBinaryLiteral(call)) return (context, value) => signed(intOfLiteral(value, context));
    const isZeroed = zeroesNegative(call);
    const { isUnsigned } = call.returns;
    return (context, value) => intOfDigits(value, { isUnsigned, isZeroed }, context);
  }),

  CastIntAsReal: bound(['Int'], 'Real', (call) => {
    const isZeroed = zeroesNegative(call);
    if (call.args[0]?.isUnsigned === true) return (_, value) => Number(unsigned(value));
    if (!call.returns.isUnsigned) return (_, value) => Number(value);
    return (_, value) => (isZeroed && value < 0n ? 0 : Number(unsigned(value)));
  }),
  CastRealAsReal: bound(['Real'], 'Real', (call) => {
    const isZeroed = zeroesNegative(call);
    return (_, value) => (isZeroed && value < 0 ? 0 : value);
  }),
  CastDecimalAsReal: bound(['Decimal'], 'Real', (call) => {
    const isZeroed = zeroesNegative(call);
    return (_, value) => (isZeroed && value.isNegative ? 0 : realOfDecimal(value));
  }),
  CastStringAsReal: bound(['Bytes'], 'Real', (call) => {
    const { returns } = call;
    if (isBinaryLiteral(call)) {
      return (context, value) => {
        const literal = intOfLiteral(value, context);
        return fitReal(Number(returns.isUnsigned ? literal : signed(literal)), returns, context);
      };
    }
    const isZeroed = zeroesNegative(call);
    return (context, value) => {
      // An empty string causes a warning only if the result is unsigned.
      const found = value.length === 0 && !returns.isUnsigned ? 0 : realOfText(value, context);
      return fitReal(isZeroed && found < 0 ? 0 : found, returns, context);
    };
  }),

  CastIntAsString: bound(['Int'], 'Bytes', (call) => {
    const { type, isUnsigned } = call.args[0] as FunctionCall['returns'];
    if (type === ColumnType.Year) return asText(call, (value: bigint) => (value === 0n ? '0000' : String(value)));
    if (type === ColumnType.Bit) return bitsAsText(call);
    return asText(call, (value: bigint) => String(isUnsigned ? unsigned(value) : value));
  }),
  CastRealAsString: bound(['Real'], 'Bytes', (call) => {
    return asText(call, call.args[0]?.type === ColumnType.Float ? plainTextOfFloat : plainTextOfReal);
  }),
  CastDecimalAsString: bound(['Decimal'], 'Bytes', (call) => asText(call, String)),
  CastStringAsString: bound(
    ['Bytes'],
    'Bytes',
    ({ returns }) =>
      (context, value) =>
        fitText(value, returns, context),
  ),

  CastIntAsDecimal: bound(['Int'], 'Decimal', (call) => {
    const { returns, args } = call;
    const isZeroed = zeroesNegative(call);
    const isUnsigned = returns.isUnsigned || args[0]?.isUnsigned === true;
    return (context, value) => {
      const isKept = !isZeroed || args[0]?.isUnsigned === true || value >= 0n;
      return fitDecimal(isKept ? decimalOfInt(isUnsigned ? unsigned(value) : value) : Decimal.zero, returns, context);
    };
  }),
  CastRealAsDecimal: bound(['Real'], 'Decimal', (call) => {
    // In a UNION, negative doubles become 0 even if the result type is signed.
    const isZeroed = tipb.InUnionMetadata.decode(call.metadata).inUnion;
    return (context, value) => {
      return fitDecimal(isZeroed && value < 0 ? Decimal.zero : decimalOfReal(value), call.returns, context);
    };
  }),
  CastDecimalAsDecimal: bound(['Decimal'], 'Decimal', (call) => {
    const isZeroed = zeroesNegative(call);
    return (context, value) => fitDecimal(isZeroed && value.isNegative ? Decimal.zero : value, call.returns, context);
  }),
  CastStringAsDecimal: bound(['Bytes'], 'Decimal', (call) => {
    const isZeroed = zeroesNegative(call);
    return (context, value) => {
      const decimal = decimalOfText(value, context);
      return fitDecimal(isZeroed && decimal.isNegative ? Decimal.zero : decimal, call.returns, context);
    };
  }),
};

/** Restricts a kernel to the numbers whose sign needs no special treatment. */
function ofPlainSign({ args, returns }: FunctionCall, kernel: Kernel): Kernel {
  if (!returns.isUnsigned && args[0]?.isUnsigned !== true) return kernel;
  return (out, row, a, i, b, j, all) => (a.numbers[i] as number) >= 0 && kernel(out, row, a, i, b, j, all);
}

const isExact = (value: number): boolean => Math.abs(value) < EXACT_LIMIT;

export const numberCastFunctions: FunctionTable = withKernels(casts, {
  CastIntAsInt: (call) => ofPlainSign(call, (out, row, a, i) => out.copy(row, a, i)),
  CastRealAsReal: (call) => ofPlainSign(call, (out, row, a, i) => out.copy(row, a, i)),
  CastIntAsReal: (call) =>
    ofPlainSign(
      call,
      (out, row, a, i) => isExact(a.numbers[i] as number) && out.setNumber(row, a.numbers[i] as number),
    ),
  // Both operands are exact, so the quotient is the nearest double.
  CastDecimalAsReal: (call) =>
    ofPlainSign(call, (out, row, a, i) =>
      out.setNumber(row, (a.numbers[i] as number) / (TENS[scaleOf(a.extras[i] as number)] as number)),
    ),
  CastIntAsDecimal: (call) =>
    ofPlainSign(call, (out, row, a, i) => {
      const value = a.numbers[i] as number;
      return isExact(value) && fitScaled(out, row, value, layoutOfInt(value), call.returns);
    }),
  CastDecimalAsDecimal: (call) =>
    ofPlainSign(call, (out, row, a, i) =>
      fitScaled(out, row, a.numbers[i] as number, a.extras[i] as number, call.returns),
    ),
});
