/** Finds out how old the contents of a range are, so that its deletion concerns only the readers that lose something. */
import { copyBytes } from '@tessera/base';
import { earlierTs, timestampOfKey } from '@tessera/codec';
import { CF, type DataRange, type EngineSnapshot, type KvEngine, runRead } from '@tessera/engine';
import type { Tasks } from '@tessera/env';
import { mvcc } from '@tessera/storage';

/** The survey yields after each page, which takes about a millisecond. */
const PAGE_RECORDS = 4096; // DRAWN: 16
/** This is about the number of keys in a region. The age of a larger range counts as unknown. */
const PAGES_MAX = 256;

/**
 * Returns a timestamp of at most `bound` up to which the range has no commit record, or 0 if that is not known. It stops
 * at the first record that GC has passed, because every reader needs that one.
 */
export async function emptyUntil(
  { engine, tasks }: { readonly engine: KvEngine; readonly tasks: Tasks },
  snapshot: EngineSnapshot,
  { lower, upper }: DataRange,
  bound: bigint,
  isCollected: (ts: bigint) => boolean,
): Promise<bigint> {
  let emptyTs = bound;
  let next: Uint8Array | undefined = lower;
  for (let page = 0; next !== undefined; page++) {
    if (page === PAGES_MAX || isCollected(emptyTs)) return 0n;
    if (page > 0) await tasks.long.yield();
    const from: Uint8Array = next;
    next = await runRead(engine, snapshot, () => {
      using records = mvcc.txnIterator(snapshot, CF.write, { lower: from, upper });
      records.seekToFirst();
      for (let count = 0; records.valid; records.next()) {
        if (count++ === PAGE_RECORDS) return copyBytes(records.key());
        emptyTs = earlierTs(emptyTs, timestampOfKey(records.key()) - 1n);
      }
      return undefined;
    });
  }
  return emptyTs < 0n ? 0n : emptyTs;
}
