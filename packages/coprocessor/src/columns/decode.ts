/**
 * Decodes stored values straight into a vector. A decoder handles the common encodings of its type and never fails or
 * warns. For anything else it returns false, and `decodeDatum` decides what the bytes mean.
 */
import { decodedBytesLength } from '@tessera/codec';
import { i32beAt, orderedF64At, SIGN_BIT } from '@tessera/datum/byte-source';
import { secondsOf } from '@tessera/datum/calendar';
import { type EvalContext, SqlMode } from '@tessera/datum/context';
import { DatumFlag } from '@tessera/datum/datum';
import { power } from '@tessera/datum/digits';
import { SECONDS_MAX } from '@tessera/datum/duration';
import { EnumValue } from '@tessera/datum/enum';
import { ColumnType, type FieldType } from '@tessera/datum/field-type';
import { FSP_MAX } from '@tessera/datum/fsp';
import { jsonEnd } from '@tessera/datum/json';
import { datumFlagOf, highHalfOf, isIntSize, lowHalfOf } from '@tessera/datum/row-v2';
import { Time, timeTypeOf } from '@tessera/datum/time';
import { isOnCalendar } from '@tessera/datum/time-check';
import { TimeZone } from '@tessera/datum/time-zone';
import { DATE_UNIT, kindBitsOf, packTime, unpackTime } from './packed-time.ts';
import { DecimalDecoder } from './stored-decimal.ts';
import { TYPED, type Vector } from './vector.ts';

/** Takes the place of a datum flag for a value in a row of format 2, which has none. */
export const IN_ROW = -1;

/** `bytes[start, end)` is a value without its flag. */
export type Decoder = (
  out: Vector,
  row: number,
  flag: number,
  bytes: Uint8Array,
  start: number,
  end: number,
) => boolean;

/** The halves of the integer that {@link readInteger} read last. */
const halves = new Int32Array(2);
const LOW = 0;
const HIGH = 1;

// HOT
function readInteger(flag: number, bytes: Uint8Array, start: number, end: number, isSigned: boolean): boolean {
  if (flag !== IN_ROW) return readDatum(flag, bytes, start, end);
  if (!isIntSize(end - start)) return false;
  halves[LOW] = lowHalfOf(bytes, start, end, isSigned);
  halves[HIGH] = highHalfOf(bytes, start, end, isSigned);
  return true;
}

function readDatum(flag: number, bytes: Uint8Array, start: number, end: number): boolean {
  if (flag === DatumFlag.varInt || flag === DatumFlag.varUint) return readVarint(flag, bytes, start, end);
  if (end - start < 8) return false;
  halves[LOW] = i32beAt(bytes, start + 4);
  halves[HIGH] = i32beAt(bytes, start) ^ (flag === DatumFlag.uint ? 0 : SIGN_BIT);
  return true;
}

function readVarint(flag: number, bytes: Uint8Array, start: number, end: number): boolean {
  let low = 0;
  let high = 0;
  for (let at = start, shift = 0; at < end && shift < 64; at++, shift += 7) {
    const byte = bytes[at] as number;
    if (shift < 32) low |= (byte & 0x7f) << shift;
    if (shift === 28) high = (byte & 0x7f) >> 4;
    else if (shift > 32) high |= (byte & 0x7f) << (shift - 32);
    if (byte >= 0x80) continue;
    const sign = -(low & 1);
    halves[LOW] = flag === DatumFlag.varUint ? low : ((low >>> 1) | (high << 31)) ^ sign;
    halves[HIGH] = flag === DatumFlag.varUint ? high : (high >>> 1) ^ sign;
    return true;
  }
  return false;
}

const isUnsignedFlag = (flag: number): boolean =>
  flag === IN_ROW || flag === DatumFlag.uint || flag === DatumFlag.varUint;

function intDecoder(isSigned: boolean): Decoder {
  return (out, row, flag, bytes, start, end) =>
    (isUnsignedFlag(flag) || flag === DatumFlag.int || flag === DatumFlag.varInt) &&
    readInteger(flag, bytes, start, end, isSigned) &&
    out.setHalves(row, halves[HIGH] as number, halves[LOW] as number);
}

function realDecoder(isFloat: boolean): Decoder {
  return (out, row, flag, bytes, start, end) => {
    if ((flag !== IN_ROW && flag !== DatumFlag.float) || end - start < 8) return false;
    const value = orderedF64At(bytes, start);
    return !Number.isNaN(value) && out.setNumber(row, isFloat ? Math.fround(value) : value);
  };
}

function decimalDecoder(): Decoder {
  const decoder = new DecimalDecoder();
  return (out, row, flag, bytes, start, end) =>
    (flag === IN_ROW || flag === DatumFlag.decimal) && decoder.decode(out, row, bytes, start, end);
}

const GROUP = 8;

export const decodeString: Decoder = (out, row, flag, bytes, start, end) =>
  flag === IN_ROW ? out.setBytes(row, bytes, start, end) : decodeStringDatum(out, row, flag, bytes, start, end);

const decodeStringDatum: Decoder = (out, row, flag, bytes, start, end) => {
  if (flag === DatumFlag.compactBytes) {
    if (!readVarint(DatumFlag.varInt, bytes, start, end) || halves[HIGH] !== 0) return false;
    let at = start;
    while ((bytes[at++] as number) >= 0x80);
    return at + (halves[LOW] as number) === end && out.setBytes(row, bytes, at, end);
  }
  if (flag !== DatumFlag.bytes || end === start || (end - start) % (GROUP + 1) !== 0) return false;
  const length = decodedBytesLength(bytes, start, end);
  if (length < 0 || bytes[end - 1] === 0xff) return false;
  if (length <= GROUP) return out.setBytes(row, bytes, start, start + length);
  const at = out.slab.allocate(length + 3);
  const target = out.slab.bytes;
  // This copies half a group at a time, and so some of the padding. A marker follows each group.
  for (let i = 0; i < length; i += 4) {
    const to = at + i;
    const from = start + i + (i >> 3);
    target[to] = bytes[from] as number;
    target[to + 1] = bytes[from + 1] as number;
    target[to + 2] = bytes[from + 2] as number;
    target[to + 3] = bytes[from + 3] as number;
  }
  return out.setBytes(row, target, at, at + length);
};

const decodeJson: Decoder = (out, row, flag, bytes, start, end) => {
  if ((flag !== IN_ROW && flag !== DatumFlag.json) || start === end) return false;
  const type = bytes[start] as number;
  const payloadEnd = jsonEnd(type, bytes, start + 1, end);
  out.extras[row] = type;
  return payloadEnd >= 0 && out.setBytes(row, bytes, start + 1, payloadEnd);
};

const TIME = new Time('date', 0);
const DAY_SECONDS = 86_400;
const TIMESTAMP_MAX = 2 ** 31 - 1;

const kindBitsOfType = (type: FieldType): number => kindBitsOf(new Time(timeTypeOf(type), Math.max(0, type.decimal)));

/** Follows `unpackTime`. If the SQL mode forbids the zero time, `decodeDatum` decides. */
function timeDecoder(type: FieldType, context: EvalContext): Decoder {
  const zone = context.config.timeZone;
  const allowsZero = !context.hasMode(SqlMode.noZeroDate | SqlMode.noZeroInDate);
  const kindBits = kindBitsOfType(type);
  const isTimestamp = type.type === ColumnType.Timestamp;
  return (out, row, flag, bytes, start, end) => {
    if (!isUnsignedFlag(flag) || !readInteger(flag, bytes, start, end, false)) return false;
    const high = halves[HIGH] as number;
    if (!setTime(out, row, high, halves[LOW] as number, kindBits)) return false;
    return high === 0 ? allowsZero && halves[LOW] === 0 : !isTimestamp || toLocalTime(out, row, zone);
  };
}

function setTime(out: Vector, row: number, high: number, low: number, kindBits: number): boolean {
  const months = high >>> 14;
  const year = (months / 13) | 0;
  const micro = low & 0xff_ffff;
  if (year > 9999 || micro > 999_999) return false;
  const date = (year << 9) | ((months - 13 * year) << 5) | ((high >>> 9) & 31);
  out.states[row] = TYPED;
  out.numbers[row] = date * DATE_UNIT + (((high & 0x1ff) << 8) | (low >>> 24));
  out.extras[row] = (micro << 4) | kindBits;
  return true;
}

/** Converts a timestamp from UTC, unless it is invalid or out of range. */
function toLocalTime(out: Vector, row: number, zone: TimeZone): boolean {
  const time = unpackTime(out, row, TIME);
  if (!isOnCalendar(time)) return false;
  if (zone === TimeZone.utc && time.year >= 1970 && time.year < 2038) return true;
  const unix = secondsOf(time, time);
  if (unix < 0 || unix > TIMESTAMP_MAX) return false;
  const offset = zone.offsetAt(unix);
  if (offset !== 0) packTime(out, row, time.setSeconds(unix + offset, time.micro));
  return zone.offsetAt(unix + offset - DAY_SECONDS) === offset || (zone.toUnix(unix + offset) ?? -1) >= 0;
}

/** A duration that its type would round is left to `decodeDatum`. */
function durationDecoder(fsp: number): Decoder {
  const step = power(9 - fsp);
  return (out, row, flag, bytes, start, end) => {
    if (flag !== IN_ROW && flag !== DatumFlag.duration && flag !== DatumFlag.varInt) return false;
    if (!readInteger(flag, bytes, start, end, true)) return false;
    const nanos = (halves[HIGH] as number) * 2 ** 32 + ((halves[LOW] as number) >>> 0);
    if (Math.abs(nanos) > SECONDS_MAX * 1e9 || Math.trunc(nanos / step) * step !== nanos) return false;
    out.setNumber(row, nanos);
    out.extras[row] = fsp;
    return true;
  };
}

function enumDecoder({ elements }: FieldType): Decoder {
  const values: EnumValue[] = [];
  return (out, row, flag, bytes, start, end) => {
    if (!isUnsignedFlag(flag) || !readInteger(flag, bytes, start, end, false)) return false;
    const number = halves[LOW] as number;
    if (halves[HIGH] !== 0 || number < 0 || number > elements.length) return false;
    return (
      out.setNumber(row, number) && out.setObject(row, (values[number] ??= new EnumValue(BigInt(number), elements)))
    );
  };
}

const declines: Decoder = () => false;
const SIGNED = intDecoder(true);
const UNSIGNED = intDecoder(false);

export function decoderOf(type: FieldType, context: EvalContext): Decoder {
  const hasFsp = type.decimal >= -1 && type.decimal <= FSP_MAX;
  switch (type.evalType) {
    case 'Int':
      return datumFlagOf(type) === DatumFlag.int ? SIGNED : UNSIGNED;
    case 'Real':
      return realDecoder(type.type === ColumnType.Float);
    case 'Decimal':
      return decimalDecoder();
    case 'Bytes':
      return type.type === ColumnType.Null ? declines : decodeString;
    case 'Json':
      return decodeJson;
    case 'DateTime':
      return hasFsp ? timeDecoder(type, context) : declines;
    case 'Duration':
      return hasFsp ? durationDecoder(Math.max(0, type.decimal)) : declines;
    case 'Enum':
      return enumDecoder(type);
    default:
      return declines;
  }
}
