// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/**
 * The entries of the key-value API as JSON Lines (docs/reference/import-formats.md):
 *
 *   {"key":["sessions",7],"value":{"credit":{"$bigint":"5"}},"expiresAt":"2030-01-31T12:00:00.000Z"}
 */
import { describeError, findRoundedNumber, UsageError } from '@tessera/base';
import { fromReadableJson, isTime, type KeyPart, toReadableJson } from '@tessera/kv-format';
import { shown } from './records.ts';

export interface FileEntry {
  readonly key: readonly KeyPart[];
  readonly value: unknown;
  /** Calendar time in Unix milliseconds. */
  readonly expiresAtMs: number | undefined;
}

export function formatEntry({ key, value, expiresAtMs }: FileEntry): string {
  // A TTL can be so long that no date has its end.
  const expiresAt = expiresAtMs === undefined ? undefined : (new Date(expiresAtMs).toJSON() ?? expiresAtMs);
  return `${JSON.stringify({ key: toReadableJson(key), value: toReadableJson(value), expiresAt })}\n`;
}

/** `json` is a valid JSON object. The parts of the key are checked when it is encoded. */
export function parseEntry(json: string, allowsRounding: boolean): FileEntry {
  const rounded = allowsRounding ? undefined : findRoundedNumber(json);
  if (rounded !== undefined) {
    throw new UsageError(
      `the number ${shown(rounded)} would be rounded. Write it as a string or as {"$bigint":"..."}, or use --allow-rounding`,
    );
  }
  const { key, value, expiresAt = null, ...others } = JSON.parse(json) as Readonly<Record<string, unknown>>;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    throw new UsageError(`unknown field ${shown(unknown)}: an entry has key, value and expiresAt`);
  if (!Array.isArray(key) || key.length === 0) throw new UsageError('the key must be an array such as ["users", 7]');
  if (value === undefined) throw new UsageError('the entry has no value');
  const isFarAway = typeof expiresAt === 'number' && expiresAt > 0 && new Date(expiresAt).toJSON() === null;
  if (expiresAt !== null && !isFarAway && !isTime(expiresAt)) {
    throw new UsageError(
      `expiresAt must be a time with a zone, such as "2030-01-31T12:00:00Z", not ${shown(String(expiresAt))}`,
    );
  }
  const expiresAtMs = isTime(expiresAt) ? Date.parse(expiresAt) : ((expiresAt as number | null) ?? undefined);
  return { key: fromReadableJson(key) as KeyPart[], value: fromReadableJson(value), expiresAtMs };
}

/** Parses `--prefix`: a JSON array of key parts, or one string part as it is. */
export function parsePrefix(text: string): KeyPart[] {
  if (!text.trimStart().startsWith('[')) return [text];
  try {
    return fromReadableJson(JSON.parse(text)) as KeyPart[];
  } catch (error) {
    throw new UsageError(
      `--prefix must be a JSON array such as '["users", 7]', not ${shown(text)}: ${describeError(error)}`,
    );
  }
}
