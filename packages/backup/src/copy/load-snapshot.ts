/** Copies a snapshot of the transactional keys by SST ingestion. The next batch is read while one is being loaded. */

import { compareBytes, fromHex, type KeyRange, must, overlapOf, successor, toHex } from '@tessera/base';
import type { KvPair } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import type { Progress } from '../format/files.ts';
import { PairLoader } from '../load/load-pairs.ts';
import { scanBoundsOf } from '../restore/check-empty.ts';
import type { CopyContext } from './copy-context.ts';
import { scanPages } from './scan-pages.ts';

/** Each pair costs a few hundred bytes as objects. */
const BATCH_PAIRS = 100_000;

/** Continues at the record's `nextKey`. Loading a key again is harmless. Progress counts the regions of the source. */
export async function loadSnapshot(
  context: CopyContext,
  ts: bigint,
  report: (progress: Progress) => void,
): Promise<void> {
  const { source, lease, scope } = context;
  const { signal } = lease;
  const rest = {
    startKey: must(fromHex(lease.record.nextKey ?? ''), 'the position is hex'),
    endKey: new Uint8Array(0),
  };
  const parts: KeyRange[] = [];
  for (const set of scope.transactional) for (const part of await source.partsOf(set, false)) parts.push(part);
  let bytes = 0;
  for (const set of scope.transactional) {
    const range = overlapOf(set, rest);
    if (range === undefined) continue;
    const client = context.sourceClientOf(set.keyspace?.id);
    const snapshot = await client.snapshot(ts);
    const pages = scanPages((options) => snapshot.scan(options), scanBoundsOf(client, range, false), signal);
    const loader = new PairLoader(lease.clientOf(set.keyspace?.id), { signal });
    const load = async ({ pairs, sizeBytes }: Batch): Promise<void> => {
      await loader.load(pairs);
      const last = must(pairs.at(-1), 'a batch is not empty');
      const nextKey = successor(keyLayoutOf(client).withPrefix(last.key, false));
      await lease.update({ nextKey: toHex(nextKey), error: undefined });
      bytes += sizeBytes;
      const done = parts.filter(({ endKey }) => endKey.length > 0 && compareBytes(endKey, nextKey) <= 0).length;
      report({ done, total: parts.length, bytes });
    };
    // Two batches are in memory at a time.
    const read = (): Promise<Batch> => readBatch(pages, context.bufferBytes / 2);
    try {
      for (let batch = await read(); batch.pairs.length > 0; ) [batch] = await Promise.all([read(), load(batch)]);
    } finally {
      loader.close();
    }
  }
  report({ done: parts.length, total: parts.length, bytes });
}

interface Batch {
  readonly pairs: readonly KvPair[];
  readonly sizeBytes: number;
}

async function readBatch(pages: AsyncIterator<KvPair[], void>, bytesMax: number): Promise<Batch> {
  const pairs: KvPair[] = [];
  let sizeBytes = 0;
  while (sizeBytes < bytesMax && pairs.length < BATCH_PAIRS) {
    const { value: page } = await pages.next();
    if (page === undefined) break;
    for (const pair of page) {
      pairs.push(pair);
      sizeBytes += pair.key.length + pair.value.length;
    }
  }
  return { pairs, sizeBytes };
}
