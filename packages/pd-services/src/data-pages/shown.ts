/** Converts the keys and values of applications to and from the console's notation. */
import { types } from 'node:util';
import { startsWith } from '@tessera/base';
import type { Client } from '@tessera/client';
import { sharedServicesOf } from '@tessera/client/extension';
import { KV_PREFIX } from '@tessera/codec';
import type { Shown, ShownRecord } from '@tessera/dashboard/api';
import { formatLiteral, LiteralError } from '@tessera/dashboard/literal';
import { decodeValue, expiryOf, UnreadableEntryError } from '@tessera/kv-format';
import { HttpError } from '@tessera/pd/service-host';

/** Maximum number of characters of a value in a list. */
const LISTED_LENGTH_MAX = 200;

export function shown(value: unknown, isWhole: boolean): Shown {
  if (isWhole) return { text: formatLiteral(value, '') };
  const text = formatLiteral(beginningOf(value));
  if (text.length <= LISTED_LENGTH_MAX) return { text };
  return { text: text.slice(0, LISTED_LENGTH_MAX).replace(/\p{Surrogate}$/u, ''), isCut: true };
}

/** Drops parts of a value that a list cannot show, because formatting megabytes would block the event loop. */
function beginningOf(value: unknown): unknown {
  if (typeof value === 'string' || types.isUint8Array(value)) return value.slice(0, LISTED_LENGTH_MAX);
  if (Array.isArray(value)) return value.slice(0, LISTED_LENGTH_MAX).map(beginningOf);
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const members = Object.entries(value).slice(0, LISTED_LENGTH_MAX);
  return Object.fromEntries(members.map(([name, item]) => [name, beginningOf(item)]));
}

/** Decodes a record of the key-value API as `open` does. Returns undefined if `open` cannot read it. */
export function shownRecord(
  client: Client,
  key: Uint8Array,
  record: Uint8Array,
  isWhole: boolean,
): ShownRecord | undefined {
  if (!startsWith(key, KV_PREFIX)) return undefined;
  try {
    const value = shown(decodeValue(key, record), isWhole);
    const steadyMs = expiryOf(record);
    return steadyMs === undefined
      ? value
      : { ...value, expiresMs: sharedServicesOf(client).clock.toCalendarMs(steadyMs) };
  } catch (error) {
    if (error instanceof UnreadableEntryError) return undefined;
    throw error;
  }
}

/** Runs a parser of the notation, and reports its failure as an invalid request. */
export function parsed<T>(what: string, parse: (text: string) => T, text: string): T {
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof LiteralError) throw new HttpError(400, `invalid ${what}: ${error.message}`);
    throw error;
  }
}
