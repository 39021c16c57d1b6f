/** Converts a single config value from TOML, JSON or a command line, and formats it for output. */

import { isPlain } from '../realms.ts';
import { formatDurationMs, formatExactSize, parseDurationMs, parseSize } from '../units.ts';
import type { ConfigItem, ConfigKind } from './item.ts';

/** What a value of each kind must be, for messages. */
export const EXPECTED: Readonly<Record<ConfigKind, string>> = {
  text: 'a string',
  flag: 'true or false',
  integer: 'a whole number',
  float: 'a number',
  duration: 'a duration such as "10s"',
  size: 'a size such as "64MiB"',
  list: 'a list of strings',
  map: 'a table of strings',
};

/** Tables of TOML and JSON are plain objects; dates of TOML are not. */
export function isTable(value: unknown): value is Readonly<Record<string, unknown>> {
  return isPlain(value);
}

const isText = (value: unknown): value is string => typeof value === 'string';
const isNatural = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

export interface Conversion {
  /** A number is a duration in milliseconds. */
  readonly bareDurations: boolean;
  /** The total memory to which a percentage refers. */
  readonly memoryBytes: number | undefined;
}

/** Undefined when `value` does not fit the kind of the item. */
export function convert(
  item: ConfigItem<unknown>,
  value: unknown,
  { bareDurations, memoryBytes }: Conversion,
): unknown {
  switch (item.kind) {
    case 'text':
      return isText(value) ? spelled(item, value) : undefined;
    case 'flag':
      return typeof value === 'boolean' ? value : { true: true, false: false }[spelled(item, String(value))];
    case 'integer': {
      const number = isText(value) && /^-?\d{1,20}$/.test(value) ? saturated(Number(value)) : value;
      return Number.isSafeInteger(number) ? number : undefined;
    }
    case 'float': {
      const number = isText(value) && value !== '' ? Number(value) : value;
      return Number.isFinite(number) ? saturated(Number(number)) : undefined;
    }
    case 'duration':
      if (isText(value)) return value === '0' ? 0 : durationOf(value);
      return bareDurations && isNatural(value) ? value : undefined;
    case 'size':
      if (isText(value)) return sizeOf(value) ?? (item.ofMemory === true ? shareOf(memoryBytes, value) : undefined);
      return isNatural(value) ? value : undefined;
    case 'list':
      if (isText(value)) return value.split(',').flatMap((part) => part.trim() || []);
      return Array.isArray(value) && value.every(isText) ? value : undefined;
    case 'map':
      return isTable(value) && Object.values(value).every(isText) ? { ...value } : undefined;
  }
}

/** TiKV's files use the largest 64-bit integers and infinity for "no limit". The largest safe integer has the same effect. */
export function saturated(value: number): number {
  return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, value));
}

/** TiKV reads the number before a unit as a float, so ".5GB" and "1e3ms" are valid. */
const NUMBER = String.raw`\+?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d{1,2})?`;
const SIZE = new RegExp(String.raw`^(${NUMBER})\s*([a-zA-Z]*)$`);
const DURATION_PART = new RegExp(String.raw`\s*(${NUMBER})\s*([nuµμm]s|[dhms])`, 'gy');

function sizeOf(text: string): number | undefined {
  const [, number, unit] = SIZE.exec(text.trim()) ?? [];
  const unitBytes = unit === undefined ? undefined : parseSize(`1${unit}`);
  return unitBytes === undefined ? undefined : saturated(Math.round(Number(number) * unitBytes));
}

/** PD reads durations as Go does, with units in any order and down to nanoseconds. The result has whole microseconds. */
function durationOf(text: string): number | undefined {
  let totalMs = 0;
  const rest = text.replace(DURATION_PART, (_, number: string, unit: string) => {
    totalMs += Number(number) * (parseDurationMs(`1${unit}`) ?? (unit === 'ns' ? 1e-6 : 1e-3));
    return '';
  });
  return rest === text || rest.trim() !== '' ? undefined : saturated(Math.round(totalMs * 1000)) / 1000;
}

function spelled({ spellings }: ConfigItem<unknown>, value: string): string {
  if (spellings === undefined) return value;
  const lower = value.toLowerCase();
  return spellings[lower] ?? lower;
}

function shareOf(memoryBytes: number | undefined, text: string): number | undefined {
  const percent = Number(/^\s*(\d+(?:\.\d+)?)\s*%\s*$/.exec(text)?.[1]);
  if (memoryBytes === undefined || !(percent <= 100)) return undefined;
  return Math.floor((memoryBytes * percent) / 100);
}

/** Returns the constraint that `value` violates, or undefined. The value must already have the right kind. */
export function outOfBounds(item: ConfigItem<unknown>, value: unknown): string | undefined {
  if (item.oneOf !== undefined && !item.oneOf.includes(String(value))) return `one of ${item.oneOf.join(', ')}`;
  if (typeof value !== 'number' || (value === 0 && item.orZero === true)) return undefined;
  if (item.min !== undefined && !(value >= item.min)) return `at least ${withUnit(item, item.min)}`;
  if (item.max !== undefined && value > item.max) return `at most ${withUnit(item, item.max)}`;
  return undefined;
}

/** Formats a value as in config files and the HTTP API. */
export function shown(item: ConfigItem<unknown>, value: unknown): unknown {
  return item.bare === true ? value : withUnit(item, value);
}

function withUnit({ kind }: ConfigItem<unknown>, value: unknown): unknown {
  if (kind === 'duration') return formatDurationMs(value as number);
  return kind === 'size' ? formatExactSize(value as number) : value;
}

/** A value as TOML text. */
export function tomlText(item: ConfigItem<unknown>, value: unknown): string {
  if (item.kind !== 'map') return JSON.stringify(shown(item, value));
  const pairs = Object.entries(value as Record<string, string>).map(
    ([name, text]) => `${JSON.stringify(name)} = ${JSON.stringify(text)}`,
  );
  return pairs.length === 0 ? '{}' : `{ ${pairs.join(', ')} }`;
}
