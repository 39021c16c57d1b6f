/** Reads a whole range of a store's engine, for the checks that compare or decode its data. */
import { successor } from '@tessera/base';
import { type ColumnFamily, type EngineSnapshot, type KvEngine, runRead } from '@tessera/engine';

/**
 * Calls `visit` once for each row of the range, in key order. The bytes are borrowed for that call.
 *
 * The read resumes at the row that has missed the cache. A drawn configuration can miss at every value, and the snapshot keeps
 * a copy of all that it returns, so a restart of the range would take quadratic time and memory.
 */
export async function visitRows(
  engine: KvEngine,
  snapshot: EngineSnapshot,
  cf: ColumnFamily,
  range: { readonly lower: Uint8Array; readonly upper: Uint8Array },
  visit: (key: Uint8Array, value: Uint8Array) => void,
): Promise<void> {
  let from = range.lower;
  await runRead(engine, snapshot, () => {
    using iterator = snapshot.iterator(cf, range);
    for (iterator.seek(from); iterator.valid; iterator.next()) {
      const key = iterator.key();
      visit(key, iterator.value());
      from = successor(key);
    }
  });
}
