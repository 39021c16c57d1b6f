/** Casts between integers, doubles, decimals and strings. */

import type { ByteSink } from '@tessera/datum/byte-sink';
import { Decimal, DecimalResult } from '@tessera/datum/decimal';
import { decimalOfInt, decimalOfReal, realOfDecimal } from '@tessera/datum/decimal-conversion';
import { QueryError } from '@tessera/datum/eval-error';
import { ColumnType, type FieldType } from '@tessera/datum/field-type';
import { asUnsigned, type Int } from '@tessera/datum/int';
import { plainTextOfFloat, plainTextOfReal } from '@tessera/datum/real';
import * as tipb from '@tessera/proto/tipb';
import { fitDecimal, fitReal, fitText, fitWritten } from '../data/fit-type.ts';
import { decimalOfText, realOfText } from '../data/text-to-number.ts';
import { intOfReal, roundedInt, unsignedOfReal } from '../data/to-int.ts';
import { bound, type FunctionCall, type FunctionTable } from '../expression/function.ts';
import { intOfDigits, intOfLiteral, isBinaryLiteral } from './cast-text-to-int.ts';

const CONVERTED = new DecimalResult();

/** In a UNION, a cast to an unsigned type converts negative numbers to 0. */
function zeroesNegative({ returns, metadata }: FunctionCall): boolean {
  return returns.isUnsigned && tipb.InUnionMetadata.decode(metadata).inUnion;
}

function writeInt(value: Int, out: ByteSink): ByteSink {
  if (typeof value === 'bigint') return out.text(String(value));
  return (value < 0 ? out.text('-') : out).digits(Math.abs(value));
}

function bitsAsText(value: Int, { length }: FieldType): Uint8Array {
  if (length <= 0 || length > 8) throw new QueryError(`Unsupported ret_field_type.Flen ${length}`);
  return new Uint8Array(BigInt64Array.of(BigInt(value)).buffer, 0, length).reverse();
}

export const numberCastFunctions: FunctionTable = {
  CastIntAsInt: bound(['Int'], 'Int', (call) => {
    const isZeroed = zeroesNegative(call) && call.args[0]?.isUnsigned === false;
    return (_, value) => (isZeroed && value < 0 ? 0 : value);
  }),
  CastRealAsInt: bound(['Real'], 'Int', (call) => {
    const isZeroed = zeroesNegative(call);
    if (!call.returns.isUnsigned) return (context, value) => intOfReal(value, context);
    return (context, value) => (isZeroed && value < 0 ? 0 : unsignedOfReal(value, context));
  }),
  CastDecimalAsInt: bound(['Decimal'], 'Int', (call) => {
    const isZeroed = zeroesNegative(call);
    const { isUnsigned } = call.returns;
    return (context, value) => (isZeroed && value.isNegative ? 0 : roundedInt(value, isUnsigned, context));
  }),
  CastStringAsInt: bound(['Bytes'], 'Int', (call) => {
    if (isBinaryLiteral(call)) return (context, value) => intOfLiteral(value, context);
    const wanted = { isUnsigned: call.returns.isUnsigned, isZeroed: zeroesNegative(call) };
    return (context, value) => intOfDigits(value, wanted, context);
  }),

  CastIntAsReal: bound(['Int'], 'Real', (call) => {
    const isZeroed = zeroesNegative(call) && call.args[0]?.isUnsigned === false;
    const isUnsigned = call.returns.isUnsigned || call.args[0]?.isUnsigned === true;
    return (_, value) => (isZeroed && value < 0 ? 0 : Number(isUnsigned ? asUnsigned(value) : value));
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
        return fitReal(Number(returns.isUnsigned ? literal : BigInt.asIntN(64, literal)), returns, context);
      };
    }
    const isZeroed = zeroesNegative(call);
    return (context, value) => {
      // An empty string causes a warning only if the result is unsigned.
      const found = value.length === 0 && !returns.isUnsigned ? 0 : realOfText(value, context);
      return fitReal(isZeroed && found < 0 ? 0 : found, returns, context);
    };
  }),

  CastIntAsString: bound(['Int'], 'Bytes', ({ args, returns }) => {
    const { type, isUnsigned } = args[0] as FieldType;
    if (type === ColumnType.Bit) return (_, value) => bitsAsText(value, returns);
    const isYear = type === ColumnType.Year;
    return (context, value) => {
      const out = context.newValue();
      if (isYear && value === 0) return fitWritten(out.text('0000'), returns, context);
      return fitWritten(writeInt(isUnsigned && !isYear ? asUnsigned(value) : value, out), returns, context);
    };
  }),
  CastRealAsString: bound(['Real'], 'Bytes', ({ args, returns }) => {
    const formatReal = args[0]?.type === ColumnType.Float ? plainTextOfFloat : plainTextOfReal;
    return (context, value) => fitWritten(context.newValue().text(formatReal(value)), returns, context);
  }),
  CastDecimalAsString: bound(['Decimal'], 'Bytes', ({ returns }) => {
    return (context, value) => fitWritten(value.writeText(context.newValue()), returns, context);
  }),
  CastStringAsString: bound(['Bytes'], 'Bytes', ({ returns }) => {
    return (context, value) => fitText(value, returns, context);
  }),

  CastIntAsDecimal: bound(['Int'], 'Decimal', (call) => {
    const { returns, args } = call;
    const isZeroed = zeroesNegative(call) && args[0]?.isUnsigned === false;
    const isUnsigned = returns.isUnsigned || args[0]?.isUnsigned === true;
    return (context, value) => {
      if (isZeroed && value < 0) return fitDecimal(Decimal.zero, returns, context);
      return fitDecimal(decimalOfInt(isUnsigned ? asUnsigned(value) : value, CONVERTED.value), returns, context);
    };
  }),
  CastRealAsDecimal: bound(['Real'], 'Decimal', (call) => {
    // In a UNION, negative doubles become 0 even if the result type is signed.
    const isZeroed = tipb.InUnionMetadata.decode(call.metadata).inUnion;
    return (context, value) => {
      return fitDecimal(isZeroed && value < 0 ? Decimal.zero : decimalOfReal(value, CONVERTED), call.returns, context);
    };
  }),
  CastDecimalAsDecimal: bound(['Decimal'], 'Decimal', (call) => {
    const isZeroed = zeroesNegative(call);
    return (context, value) => fitDecimal(isZeroed && value.isNegative ? Decimal.zero : value, call.returns, context);
  }),
  CastStringAsDecimal: bound(['Bytes'], 'Decimal', (call) => {
    const isZeroed = zeroesNegative(call);
    return (context, value) => {
      const decimal = decimalOfText(value, context, CONVERTED);
      return fitDecimal(isZeroed && decimal.isNegative ? Decimal.zero : decimal, call.returns, context);
    };
  }),
};
