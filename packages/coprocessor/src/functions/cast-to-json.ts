/** Casts of all types to JSON. */

import { realOfDecimal } from '@tessera/datum/decimal-conversion';
import { ColumnType, type FieldType, TypeFlag } from '@tessera/datum/field-type';
import { Json } from '@tessera/datum/json';
import {
  jsonOfBoolean,
  jsonOfBytes,
  jsonOfDuration,
  jsonOfInt,
  jsonOfReal,
  jsonOfTime,
} from '@tessera/datum/json-build';
import { parseJsonText } from '@tessera/datum/json-parse';
import { Span } from '@tessera/datum/span';
import { bound, define, type FunctionTable } from '../expression/function.ts';

const RESULT = new Json();

export const castToJsonFunctions: FunctionTable = {
  CastIntAsJson: bound(['Int'], 'Json', ({ args: [type] }) => {
    if (type?.isBoolean === true) return (_, value) => jsonOfBoolean(value !== 0);
    return (_, value) => jsonOfInt(value, type?.isUnsigned, RESULT);
  }),
  CastRealAsJson: define(['Real'], 'Json', (_, value) => jsonOfReal(value, RESULT)),
  CastDecimalAsJson: define(['Decimal'], 'Json', (_, value) => jsonOfReal(realOfDecimal(value), RESULT)),
  CastTimeAsJson: define(['DateTime'], 'Json', (_, value) => jsonOfTime(value, RESULT)),
  CastDurationAsJson: define(['Duration'], 'Json', (_, value) => jsonOfDuration(value, RESULT)),
  CastJsonAsJson: define(['Json'], 'Json', (_, value) => value),
  CastStringAsJson: bound(['Bytes'], 'Json', ({ args, returns }) => {
    const type = args[0] as FieldType;
    if (type.isBinaryString) {
      return ({ budget }, value) => {
        if (type.type !== ColumnType.String || type.length <= 0) return jsonOfBytes(value, type.type, RESULT);
        // A BINARY(n) value is padded to the length of its column.
        budget.allocateValue(type.length);
        const padded = new Uint8Array(type.length);
        padded.set(value.view().subarray(0, type.length));
        return jsonOfBytes(new Span(padded), type.type);
      };
    }
    if ((returns.flag & TypeFlag.parseToJson) !== 0) return ({ budget }, value) => parseJsonText(value, budget);
    return (_, value) => jsonOfBytes(value, undefined, RESULT);
  }),
};
