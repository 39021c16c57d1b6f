/** Finds the keys that belong to one application (`application-keys.ts` in codec). */
import { type KeyRange, prefixRange, unionOf } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { definitionsPrefix, entriesPrefix, TABLE_BLOCK_IDS, tableBlockOf, tablePrefix } from '@tessera/codec';
import { readBlock, storedTables } from '@tessera/tables/catalog';

/**
 * Returns the store keys of the application's entries and definitions, and of the tables that it has now or had at `ts`.
 * They exclude the counter of its table IDs, so that no ID is used twice.
 */
export async function rangesOfApp(client: Client, app: string, ts: bigint): Promise<KeyRange[]> {
  const [now, then] = await Promise.all([client.snapshot(), client.snapshot(ts)]);
  const tablesAt = (snapshot: typeof now) => storedTables({ snapshot: async () => snapshot }, {}, `${app}/`);
  const [block, ...tables] = await Promise.all([readBlock(now, app), tablesAt(now), tablesAt(then)]);
  const stored = (key: Uint8Array): Uint8Array => keyLayoutOf(client).withPrefix(key, false);
  const ofTables = (from: number, to: number): KeyRange => ({
    startKey: stored(tablePrefix(from)),
    endKey: stored(tablePrefix(to)),
  });
  const first = tableBlockOf(app);
  return unionOf([
    // As in `Layout.range`: a longer name can begin with the same bytes, and continues with 0xff.
    { startKey: stored(entriesPrefix(app)), endKey: stored(Uint8Array.of(...entriesPrefix(app), 0xff)) },
    prefixRange(stored(definitionsPrefix(app))),
    ...(block.namespace === app ? [ofTables(first + 1, first + TABLE_BLOCK_IDS)] : []),
    ...tables.flat().map(({ id }) => ofTables(id, id + 1)),
  ]);
}
