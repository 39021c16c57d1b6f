/**
 * The text and JSON forms of column values, which convert back without loss. Bytes are hexadecimal, a datetime is in
 * ISO 8601, and in JSON a bigint is a string, because many parsers would round it.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a column value here, not the clock
import { findRoundedNumber, fitsDouble, fromHex, isDate, toHex, UsageError } from '@tessera/base';
import type { Columns } from '@tessera/tables';
import { fieldText, hasRepeatedName, isJsonObject, parseKeepingNumbers, REPEATED_NAME } from './exact-json.ts';
import { shown, shownNames } from './records.ts';

type PlainRow = Readonly<Record<string, unknown>>;
/** `isRounded` means that the value has lost digits. */
type Warn = (problem: string, isRounded?: boolean) => void;

const TOO_PRECISE = 'a fraction of a millisecond would be truncated. Remove it';

/** A spreadsheet may add decimal places. Three zeros are rejected, because 1.000 may mean a thousand. */
const INTEGER = /^([+-]?\d+)(?:\.00?)?$/;
/** What a nullable column reads as null, unless it holds text. */
export const NULL_TEXT = /^(?:|null|\\N)$/i;
const REAL = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;
const DATETIME =
  /^(\d{4})[-/](\d\d)[-/](\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d)(?:\.(\d+))?)? ?(Z|UTC|[+-]\d\d(?::?\d\d|:\d\d:\d\d)?)?)?$/i;
/** A time of MySQL or PostgreSQL, or an interval of PostgreSQL without months, such as `-1 days +02:00:00.5`. */
export const CLOCK_DURATION = /^(?=.)(?:([+-]?\d+) days?(?: |$))?(?:([+-]?)(\d+):([0-5]\d):([0-5]\d)(?:[.,](\d+))?)?$/;
/** True and false as databases write them, and as spreadsheets do in their languages. No word is in both lists. */
const BOOLEANS = new Map([
  ...'TRUE T YES 1 WAHR VRAI VERDADERO VERDADEIRO VERO WAAR SANT SAND SANN TOSI PRAWDA PRAVDA IGAZ DOĞRU ИСТИНА'
    .split(' ')
    .map((word) => [word, true] as const),
  ...'FALSE F NO 0 FALSCH FAUX FALSO ONWAAR FALSKT FALSK USANN EPÄTOSI FAŁSZ NEPRAVDA HAMIS YANLIŞ ЛОЖЬ'
    .split(' ')
    .map((word) => [word, false] as const),
]);

interface Parser {
  readonly example: string;
  /** Returns undefined if the text is invalid. The table validates the range of the value. */
  parse(text: string, warn: Warn): unknown;
}

const INT: Parser = {
  example: '1234',
  parse: (text) => (INTEGER.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : undefined),
};

const PARSERS: Readonly<Record<string, Parser>> = {
  int: INT,
  duration: { example: '1500 (milliseconds) or 01:30:00', parse: parseDuration },
  bigint: { example: '1234', parse: (text) => (INTEGER.test(text) ? BigInt(text.replace(INTEGER, '$1')) : undefined) },
  real: { example: '1234.5', parse: parseReal },
  decimal: { example: '1234.5', parse: parseDecimal },
  bytes: { example: '00FF (hexadecimal)', parse: (text) => fromHex(text.replace(/^(?:\\x|0x)|^X'(.*)'$/i, '$1')) },
  boolean: { example: 'true or false', parse: (text) => BOOLEANS.get(text.toUpperCase()) },
  date: {
    example: '2024-12-31',
    parse: (text) => /^(\d{4})[-/](\d\d)[-/](\d\d)(?:[T ]00:00(?::00)?)?$/.exec(text)?.slice(1).join('-'),
  },
  datetime: { example: '2024-12-31T23:59:00Z', parse: parseDatetime },
  json: { example: '{"a":1} or "text", with its quotes', parse: parseJson },
};

/** The type without its parameters, collation and `?`. */
export function baseType(type: string): string {
  return /^[a-z]*/.exec(type)?.[0] ?? type;
}

export function jsonRow(row: PlainRow, columns: Columns): PlainRow {
  return Object.fromEntries(
    Object.keys(columns).flatMap((name) => (Object.hasOwn(row, name) ? [[name, jsonValue(row[name])]] : [])),
  );
}

export function jsonValue(value: unknown): unknown {
  if (value instanceof Uint8Array) return toHex(value);
  if (isDate(value)) return value.toISOString();
  return typeof value === 'bigint' ? String(value) : value;
}

/** Returns undefined for null. */
export function formatField(value: unknown, type: string): string | undefined {
  if (value === null && type !== 'json') return undefined;
  return baseType(type) === 'json' ? JSON.stringify(value) : String(jsonValue(value));
}

/** Converts the text of a field, which is undefined if it is null or empty. Throws UsageError. */
export function parseValue(column: string, type: string, given: string | undefined, warn: Warn): unknown {
  const base = baseType(type);
  const isNullable = type.endsWith('?');
  if (base === 'text') return given ?? (isNullable ? null : '');
  const text = given?.trim() ?? '';
  if (base === 'bytes' && text === '' && (given !== undefined || !isNullable)) return new Uint8Array(0);
  if (isNullable && NULL_TEXT.test(text)) return null;
  const { example, parse } = PARSERS[base] as Parser;
  const value = parse(text, (problem, isRounded) => warn(`column ${shown(column)}: ${problem}`, isRounded));
  if (value !== undefined) return value;
  if (text !== '') throw new UsageError(`column ${shown(column)} has ${shown(text)}, ${invalidValue(type, text)}`);
  throw new UsageError(`column ${shown(column)} is empty, but is not nullable. Write it like ${example}`);
}

/** The end of the message for a text that is not a value of `type`. */
export function invalidValue(type: string, text: string): string {
  const base = baseType(type);
  const unit =
    base === 'datetime' && /^\d{9,}(\.\d+)?$/.test(text) ? ', or give the unit of a timestamp with --unix-time' : '';
  return `which is not a valid ${base}. Write it like ${(PARSERS[base] as Parser).example}${unit}`;
}

/** Applies an exponent without rounding. */
function parseDecimal(text: string): string | undefined {
  const [, sign, whole = '', fraction = '', exponent = '0'] =
    /^([+-]?)(\d*)\.?(\d*)(?:e([+-]?\d\d?))?$/i.exec(text) ?? [];
  if (whole + fraction === '') return undefined;
  const point = whole.length + Number(exponent);
  const digits = ('0'.repeat(Math.max(0, -point)) + whole + fraction).padEnd(point, '0');
  const [before, after] = [digits.slice(0, Math.max(0, point)), digits.slice(Math.max(0, point))];
  // Without an exponent, trailing zeros stay, so that a column with two decimal places rejects the ambiguous 1.000.
  const kept = /e/i.test(text) ? after.replace(/0+$/, '') : after;
  return `${sign === '-' ? '-' : ''}${before || '0'}${kept && `.${kept}`}`;
}

function parseDatetime(text: string, warn: Warn): Date | undefined {
  const [, year, month, day, time = '00:00', second = '00', fraction = '', zone] = DATETIME.exec(text) ?? [];
  const local = `${year}-${month}-${day}T${time}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}Z`;
  const date = new Date(local);
  // The Date constructor turns February 30 into a day of March.
  if (Number.isNaN(date.getTime()) || date.toISOString() !== local) return undefined;
  if (zone === undefined) warn('a time without a time zone is read as UTC');
  if (/[1-9]/.test(fraction.slice(3))) warn(TOO_PRECISE, true);
  const [, sign = '+', hours = '0', minutes = '0', seconds = '0'] =
    /^([+-])(\d\d):?(\d\d)?:?(\d\d)?$/.exec(zone ?? '') ?? [];
  if (Number(hours) > 15 || Number(minutes) > 59) return undefined;
  return new Date(date.getTime() - signedMs(sign, hours, minutes, seconds));
}

function signedMs(sign: string, hours: string, minutes: string, seconds: string): number {
  return Number(`${sign}1000`) * (3600 * Number(hours) + 60 * Number(minutes) + Number(seconds));
}

function parseDuration(text: string, warn: Warn): unknown {
  const match = CLOCK_DURATION.exec(text);
  if (match === null) return INT.parse(text, warn);
  const [, days = '0', sign = '', hours = '0', minutes = '0', seconds = '0', fraction = ''] = match;
  if (/[1-9]/.test(fraction.slice(3))) warn(TOO_PRECISE, true);
  const fractionMs = Number(sign + fraction.padEnd(3, '0').slice(0, 3));
  return Number(days) * 86_400_000 + signedMs(sign, hours, minutes, seconds) + fractionMs;
}

function parseJson(text: string, warn: Warn): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (hasRepeatedName(text, value)) throw new UsageError(`in ${shown(text)}, ${REPEATED_NAME}`);
  const rounded = findRoundedNumber(text);
  if (rounded !== undefined) warn(`the number ${shown(rounded)} would be rounded. Write it as a string`, true);
  return value;
}

function parseReal(text: string, warn: Warn): number | undefined {
  if (!REAL.test(text)) return undefined;
  if (!fitsDouble(text)) warn(`the number ${shown(text)} would be rounded. Store it in a decimal column`, true);
  return Number(text);
}

/** The fractional digits of each unit down to a nanosecond. */
const UNIT_DIGITS = { seconds: 9, milliseconds: 6, microseconds: 3, nanoseconds: 0 } as const;
export type TimeUnit = keyof typeof UNIT_DIGITS;
export const TIME_UNITS = Object.keys(UNIT_DIGITS);

/** Converts a Unix timestamp to ISO 8601. Returns undefined if the text is not one. */
export function isoOfUnixTime(text: string, unit: TimeUnit): string | undefined {
  const [, whole, fraction = ''] = /^(-?\d{1,21})(?:\.(\d+))?$/.exec(text.trim()) ?? [];
  if (whole === undefined || fraction.length > UNIT_DIGITS[unit]) return undefined;
  const nanos = BigInt(whole + fraction.padEnd(UNIT_DIGITS[unit], '0'));
  // The years 1 to 9999. A timestamp in a smaller unit than the stated one is far beyond them.
  const isInRange = nanos >= -62_135_596_800n * 10n ** 9n && nanos < 253_402_300_800n * 10n ** 9n;
  return isInRange ? new Temporal.Instant(nanos).toString() : undefined;
}

/** Parses the JSON of `--where`, whose values are written as in an exported file. */
export function parseCondition(text: string, columns: Columns): PlainRow {
  const convert = (condition: unknown): PlainRow => {
    if (!isJsonObject(condition))
      throw new UsageError(`--where expects a JSON object such as {"id":1}, got ${shown(text)}`);
    const entries = Object.entries(condition).map(([name, wanted]) => {
      if (name === 'not') return [name, convert(wanted)];
      if (name === 'and' || name === 'or') return [name, [wanted].flat().map(convert)];
      if (!Object.hasOwn(columns, name)) {
        throw new UsageError(
          `--where: there is no column ${shown(name)}. The table has ${shownNames(Object.keys(columns))}`,
        );
      }
      const value = (given: unknown): unknown => {
        if (Array.isArray(given)) return given.map(value);
        if (isJsonObject(given))
          return Object.fromEntries(Object.entries(given).map(([operator, one]) => [operator, value(one)]));
        return given === null ? null : parseValue(name, columns[name] as string, fieldText(given), () => {});
      };
      return [name, value(wanted)];
    });
    return Object.fromEntries(entries);
  };
  try {
    return convert(parseKeepingNumbers(text, () => true));
  } catch (error) {
    throw error instanceof SyntaxError ? new UsageError(`--where is not valid JSON: ${error.message}`) : error;
  }
}
