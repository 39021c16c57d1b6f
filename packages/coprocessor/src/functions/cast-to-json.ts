/** Casts of all types to JSON. */

import { fromUtf8 } from '@tessera/base';
import type { Budget } from '@tessera/datum/budget';
import { realOfDecimal } from '@tessera/datum/decimal-conversion';
import { ColumnType, type FieldType, TypeFlag } from '@tessera/datum/field-type';
import {
  jsonOfBoolean,
  jsonOfDuration,
  jsonOfInt,
  jsonOfOpaque,
  jsonOfReal,
  jsonOfTextBytes,
  jsonOfTime,
  jsonOfUint,
} from '@tessera/datum/json-build';
import { parseJsonText } from '@tessera/datum/json-text';
import { bound, define, type FunctionTable } from '../expression/function.ts';

/** The collations that compare bytes. */
const BINARY: ReadonlySet<number> = new Set([-63, 63, 47]);

/** Pads a BINARY(n) value to the length of its column. */
function padded(bytes: Uint8Array, { type, length }: FieldType, budget: Budget): Uint8Array {
  if (type !== ColumnType.String || length <= 0) return bytes;
  budget.allocateValue(length);
  const whole = new Uint8Array(length);
  whole.set(bytes.subarray(0, length));
  return whole;
}

export const castToJsonFunctions: FunctionTable = {
  CastIntAsJson: bound(['Int'], 'Json', ({ args: [type] }) => {
    if (type?.isBoolean === true) return (_, value) => jsonOfBoolean(value !== 0n);
    return type?.isUnsigned === true ? (_, value) => jsonOfUint(value) : (_, value) => jsonOfInt(value);
  }),
  CastRealAsJson: define(['Real'], 'Json', (_, value) => jsonOfReal(value)),
  CastDecimalAsJson: define(['Decimal'], 'Json', (_, value) => jsonOfReal(realOfDecimal(value))),
  CastTimeAsJson: define(['DateTime'], 'Json', (_, value) => jsonOfTime(value)),
  CastDurationAsJson: define(['Duration'], 'Json', (_, value) => jsonOfDuration(value)),
  CastJsonAsJson: define(['Json'], 'Json', (_, value) => value),
  CastStringAsJson: bound(['Bytes'], 'Json', ({ args, returns }) => {
    const type = args[0] as FieldType;
    if (type.isString && BINARY.has(type.collate))
      return ({ budget }, value) => jsonOfOpaque(type.type, padded(value, type, budget));
    if ((returns.flag & TypeFlag.parseToJson) !== 0)
      return ({ budget }, value) => parseJsonText(fromUtf8(value), budget);
    return (_, value) => jsonOfTextBytes(value);
  }),
};
