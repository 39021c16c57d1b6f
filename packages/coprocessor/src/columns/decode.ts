/**
 * Decodes stored values straight into a vector. A decoder handles the common encodings of its type and never fails or
 * warns. For anything else it returns false, and `decodeDatum` decides what the bytes mean.
 */
import { decodedBytesLength } from '@tessera/codec';
import { copyRange } from '@tessera/datum/byte-sink';
import { ByteSource, i32beAt, i32leAt, orderedF64At, SIGN_BIT } from '@tessera/datum/byte-source';
import type { EvalContext } from '@tessera/datum/context';
import { DatumFlag } from '@tessera/datum/datum';
import { Decimal, groupAt, storedBytes, WORD_BASE, WORD_DIGITS } from '@tessera/datum/decimal';
import { power } from '@tessera/datum/digits';
import { SECONDS_MAX } from '@tessera/datum/duration';
import { EnumValue } from '@tessera/datum/enum';
import { ColumnType, type FieldType } from '@tessera/datum/field-type';
import { FSP_MAX } from '@tessera/datum/fsp';
import { EXACT_LIMIT } from '@tessera/datum/int';
import { jsonEnd } from '@tessera/datum/json';
import { datumFlagOf, highHalfOf, isIntSize, lowHalfOf } from '@tessera/datum/row-v2';
import { slab } from '@tessera/datum/slab';
import { Time, timeTypeOf } from '@tessera/datum/time';
import { localSecondsOf } from '@tessera/datum/time-check';
import { TimeZone } from '@tessera/datum/time-zone';
import { DATE_UNIT, kindBitsOf, packTime, unpackTime } from './packed-time.ts';
import { layoutOf, setScaled, ZERO_LAYOUT } from './scaled-decimal.ts';
import { TYPED, type Vector } from './vector.ts';
import { decodeWide } from './wide-decimal.ts';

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

/**
 * Decodes the values of `rows[from, to)` in rows of format 2, whose offsets are in `out.starts` and `out.ends`. Returns
 * the index of the first value that it declines. Common types have such a loop, because it saves a call for each row.
 */
export type RunDecoder = (
  out: Vector,
  sources: readonly Uint8Array[],
  rows: Int32Array,
  from: number,
  to: number,
) => number;

/** The halves of the integer that {@link readInteger} read last. */
const halves = new Int32Array(2);
const LOW = 0;
const HIGH = 1;

// HOT
function readInteger(flag: number, bytes: Uint8Array, start: number, end: number, isSigned: boolean): boolean {
  if (flag === IN_ROW) {
    if (!isIntSize(end - start)) return false;
    halves[LOW] = lowHalfOf(bytes, start, end, isSigned);
    halves[HIGH] = highHalfOf(bytes, start, end, isSigned);
    return true;
  }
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

const DECIMAL = new Decimal();

const decodeDecimal: Decoder = (out, row, flag, bytes, start, end) => {
  if (flag !== IN_ROW && flag !== DatumFlag.decimal) return false;
  if (end - start > 2 && decodeWide(out, row, bytes, start, end)) return true;
  try {
    return out.setDecimal(row, Decimal.read(new ByteSource(bytes, start, end), DECIMAL));
  } catch {
    return false;
  }
};

/** The values of a column have one precision and scale. If those give at most three groups, this scales them directly. */
const decodeDecimals: RunDecoder = (out, sources, rows, from, to) => {
  const { starts, ends } = out;
  const sample = sources[rows[from] as number] as Uint8Array;
  const sampleStart = starts[rows[from] as number] as number;
  const precision = sample[sampleStart] ?? 0;
  const scale = sample[sampleStart + 1] ?? 0;
  const intDigits = Math.max(0, precision - scale);
  const isShort = intDigits > 0 && intDigits <= 2 * WORD_DIGITS && scale <= WORD_DIGITS;
  const topDigits = intDigits % WORD_DIGITS || WORD_DIGITS;
  const topSize = storedBytes(topDigits);
  const topLimit = power(topDigits);
  const hasMiddle = intDigits > WORD_DIGITS;
  const fractionSize = storedBytes(scale);
  const size = isShort ? 2 + storedBytes(intDigits) + fractionSize : -1;
  const unit = isShort ? power(scale) : 1;
  for (let n = from; n < to; n++) {
    const row = rows[n] as number;
    const bytes = sources[row] as Uint8Array;
    const start = starts[row] as number;
    const end = ends[row] as number;
    if (end - start === size && bytes[start] === precision && bytes[start + 1] === scale) {
      const sign = ((bytes[start + 2] as number) >> 7) - 1;
      const top = groupAt(bytes, start + 2, topSize, sign ^ SIGN_BIT);
      const middle = hasMiddle ? i32beAt(bytes, start + 2 + topSize) ^ sign : 0;
      const fraction = scale === 0 ? 0 : groupAt(bytes, end - fractionSize, fractionSize, sign);
      if ((top | middle | fraction) < 0 || top >= topLimit || middle >= WORD_BASE || fraction >= unit) return n;
      const scaled = (hasMiddle ? top * WORD_BASE + middle : top) * unit + fraction;
      if (scaled < EXACT_LIMIT && (sign === 0 || scaled > 0)) {
        const digits = top !== 0 ? intDigits : middle !== 0 ? WORD_DIGITS : 0;
        setScaled(out, row, scaled * (sign | 1), digits + scale === 0 ? ZERO_LAYOUT : layoutOf(scale, scale, digits));
        continue;
      }
    }
    if (!decodeDecimal(out, row, IN_ROW, bytes, start, end)) return n;
  }
  return to;
};

const GROUP = 8;

export const decodeString: Decoder = (out, row, flag, bytes, start, end) => {
  if (flag === IN_ROW) return out.setBytes(row, bytes, start, end);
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
  const at = slab.allocate(length);
  const target = slab.bytes;
  for (let i = 0, from = start; i < length; i += GROUP, from += GROUP + 1)
    copyRange(bytes, from, from + Math.min(GROUP, length - i), target, at + i);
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

/** Follows `unpackTime`. The zero time depends on the SQL mode, so `decodeDatum` decides. */
function timeDecoder(type: FieldType, zone: TimeZone): Decoder {
  const kindBits = kindBitsOfType(type);
  const isTimestamp = type.type === ColumnType.Timestamp;
  return (out, row, flag, bytes, start, end) => {
    if (!isUnsignedFlag(flag) || !readInteger(flag, bytes, start, end, false)) return false;
    if (!setTime(out, row, halves[HIGH] as number, halves[LOW] as number, kindBits)) return false;
    return !isTimestamp || toLocalTime(out, row, zone);
  };
}

function setTime(out: Vector, row: number, high: number, low: number, kindBits: number): boolean {
  const months = high >>> 14;
  const year = (months / 13) | 0;
  const micro = low & 0xff_ffff;
  if (high === 0 || year > 9999 || micro > 999_999) return false;
  const date = (year << 9) | ((months - 13 * year) << 5) | ((high >>> 9) & 31);
  out.states[row] = TYPED;
  out.numbers[row] = date * DATE_UNIT + (((high & 0x1ff) << 8) | (low >>> 24));
  out.extras[row] = (micro << 4) | kindBits;
  return true;
}

/** Converts a timestamp from UTC, unless it is invalid or close to the limits of the type. */
function toLocalTime(out: Vector, row: number, zone: TimeZone): boolean {
  const time = unpackTime(out, row, TIME);
  const unix = localSecondsOf(time) ?? 0;
  if (unix < DAY_SECONDS || unix > TIMESTAMP_MAX) return false;
  if (zone === TimeZone.utc) return true;
  const offset = zone.offsetAt(unix);
  if (offset !== 0) packTime(out, row, Time.ofSeconds(time.type, time.fsp, unix + offset, time.micro));
  return zone.offsetAt(unix + offset - DAY_SECONDS) === offset;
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

export function decoderOf(type: FieldType, { config }: EvalContext): Decoder {
  const hasFsp = type.decimal >= -1 && type.decimal <= FSP_MAX;
  switch (type.evalType) {
    case 'Int':
      return datumFlagOf(type) === DatumFlag.int ? SIGNED : UNSIGNED;
    case 'Real':
      return realDecoder(type.type === ColumnType.Float);
    case 'Decimal':
      return decodeDecimal;
    case 'Bytes':
      return type.type === ColumnType.Null ? declines : decodeString;
    case 'Json':
      return decodeJson;
    case 'DateTime':
      return hasFsp ? timeDecoder(type, config.timeZone) : declines;
    case 'Duration':
      return hasFsp ? durationDecoder(Math.max(0, type.decimal)) : declines;
    case 'Enum':
      return enumDecoder(type);
    default:
      return declines;
  }
}

const intRuns =
  (isSigned: boolean): RunDecoder =>
  (out, sources, rows, from, to) => {
    for (let n = from; n < to; n++) {
      const row = rows[n] as number;
      const bytes = sources[row] as Uint8Array;
      const start = out.starts[row] as number;
      const end = out.ends[row] as number;
      if (!isIntSize(end - start)) return n;
      out.setHalves(row, highHalfOf(bytes, start, end, isSigned), lowHalfOf(bytes, start, end, isSigned));
    }
    return to;
  };

/** Only timestamps have a zone. */
const timeRuns =
  (kindBits: number, zone: TimeZone | undefined): RunDecoder =>
  (out, sources, rows, from, to) => {
    for (let n = from; n < to; n++) {
      const row = rows[n] as number;
      const bytes = sources[row] as Uint8Array;
      const start = out.starts[row] as number;
      const end = out.ends[row] as number;
      if (end - start !== 8 || !setTime(out, row, i32leAt(bytes, start + 4), i32leAt(bytes, start), kindBits)) return n;
      if (zone !== undefined && !toLocalTime(out, row, zone)) return n;
    }
    return to;
  };

const decodeStrings: RunDecoder = (out, sources, rows, from, to) => {
  for (let n = from; n < to; n++) {
    const row = rows[n] as number;
    const bytes = sources[row] as Uint8Array;
    const start = out.starts[row] as number;
    const end = out.ends[row] as number;
    out.setBytes(row, bytes, start, end);
  }
  return to;
};

const anyRuns =
  (decoder: Decoder): RunDecoder =>
  (out, sources, rows, from, to) => {
    for (let n = from; n < to; n++) {
      const row = rows[n] as number;
      const bytes = sources[row] as Uint8Array;
      const start = out.starts[row] as number;
      const end = out.ends[row] as number;
      if (!decoder(out, row, IN_ROW, bytes, start, end)) return n;
    }
    return to;
  };

/** `decoder` is the result of {@link decoderOf} for the type. */
export function runDecoderOf(type: FieldType, decoder: Decoder, { config }: EvalContext): RunDecoder {
  if (decoder === decodeDecimal) return decodeDecimals;
  if (decoder === decodeString) return decodeStrings;
  if (decoder === SIGNED || decoder === UNSIGNED) return intRuns(decoder === SIGNED);
  if (decoder === declines || type.evalType !== 'DateTime') return anyRuns(decoder);
  return timeRuns(kindBitsOfType(type), type.type === ColumnType.Timestamp ? config.timeZone : undefined);
}
