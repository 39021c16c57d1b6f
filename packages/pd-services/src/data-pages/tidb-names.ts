/**
 * Reads the names of TiDB's tables, partitions and indexes, so that the console can show them instead of IDs.
 *
 * TiDB keeps its catalog as JSON in hashes under the key prefix `m` (`pkg/meta` and `pkg/structure` of TiDB):
 *
 *   hash "DBs"      field "DB:ID"      a database
 *   hash "DB:ID"    field "Table:ID"   a table of that database
 */

import { concatBytes, prefixEnd, successor, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { inspectorOf } from '@tessera/client/extension';
import type { Inspector } from '@tessera/client/inspector';
import { encodeBytes } from '@tessera/codec';
import type { TableName } from '@tessera/dashboard/api';
import { parseStored } from '@tessera/pd/service-host';

/** Limits the work of one request, because the definition of a table takes several kilobytes. */
const ENTRIES_MAX = 10_000;
const PAGE_ENTRIES = 200;
/** The type of a hash's entries, as a 64-bit integer. */
const HASH_DATA = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 'h'.charCodeAt(0));

/** Every value may be missing, because the keys could belong to another application. */
type Name = { readonly O?: unknown } | null | undefined;
interface Entry {
  readonly id?: unknown;
  readonly db_name?: Name;
  readonly name?: Name;
  readonly idx_name?: Name;
  readonly index_info?: unknown;
  readonly partition?: { readonly definitions?: unknown } | null;
}

/** Returns an empty list in a cluster without TiDB. A table that DDL is changing at this time may be missing. */
export async function tidbNames(client: Client): Promise<TableName[]> {
  const inspector = await inspectorOf(client);
  const names: TableName[] = [];
  let entries = 0;
  for await (const database of hashValues(inspector, 'DBs', 'DB:')) {
    for await (const table of hashValues(inspector, `DB:${database.id}`, 'Table:')) {
      const name = `${database.db_name?.O}.${table.name?.O}`;
      const indexes = Object.fromEntries(entriesOf(table.index_info).map(({ id, idx_name }) => [id, `${idx_name?.O}`]));
      names.push({ id: table.id, name, indexes });
      for (const part of entriesOf(table.partition?.definitions)) {
        names.push({ id: part.id, name: `${name}/${part.name?.O}`, indexes });
      }
      if (++entries >= ENTRIES_MAX) return names;
    }
    if (++entries >= ENTRIES_MAX) break;
  }
  return names;
}

function entriesOf(list: unknown): (Entry & { readonly id: number })[] {
  return Array.isArray(list) ? list.filter((entry) => typeof entry?.id === 'number') : [];
}

/** Yields the values of the fields that begin with `fieldPrefix`, which must be shorter than eight bytes. */
async function* hashValues(
  inspector: Inspector,
  hash: string,
  fieldPrefix: string,
): AsyncIterable<Entry & { readonly id: number }> {
  let start = concatBytes(utf8('m'), encodeBytes(utf8(hash)), HASH_DATA, utf8(fieldPrefix));
  const end = prefixEnd(start);
  for (;;) {
    const page = await inspector.scan({ start, end }, PAGE_ENTRIES);
    // The value of a locked key is empty, and is skipped.
    yield* entriesOf(page.map(({ value }) => parseStored(value)));
    const last = page[PAGE_ENTRIES - 1];
    if (last === undefined) return;
    start = successor(last.key);
  }
}
