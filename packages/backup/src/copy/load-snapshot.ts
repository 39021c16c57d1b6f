/** Copies a snapshot of the transactional keys by SST ingestion. The next batch is read while one is being loaded. */

import { compareBytes, fromHex, mapAhead, must, overlapOf, successor, toHex } from '@tessera/base';
import type { KvPair } from '@tessera/client';
import { keyLayoutOf, replicationOf } from '@tessera/client/extension';
import { NEARBY_MS } from '../common/bulk-cluster.ts';
import type { Progress } from '../format/files.ts';
import { PairLoader } from '../load/load-pairs.ts';
import { scanBoundsOf } from '../restore/check-empty.ts';
import type { CopyContext } from './copy-context.ts';

/** Each pair costs a few hundred bytes as objects. */
const BATCH_PAIRS = 100_000;
/** The number of batches in memory. Loading one takes five round trips, so more of them overlap for a distant target. */
const BATCHES = { nearby: 2, distant: 4 };
/** These batches have 96 MiB, which is below the size at which stores split a region. */
const REGION_BATCHES = 6;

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
  const parts = await source.partsOf(scope.transactional);
  const concurrency = (await lease.cluster.roundTripMs()) > NEARBY_MS ? BATCHES.distant : BATCHES.nearby;
  let bytes = 0;
  for (const set of scope.transactional) {
    const range = overlapOf(set, rest);
    if (range === undefined) continue;
    const client = context.sourceClientOf(set.keyspace?.id);
    const snapshot = await client.snapshot(ts);
    const pages = (await replicationOf(client)).pages(
      snapshot,
      scanBoundsOf(client, range, false),
      Math.ceil(context.bufferBytes / 4),
      signal,
    );
    const loader = new PairLoader(lease.clientOf(set.keyspace?.id), { signal });
    const save = async (lastKey: Uint8Array, sizeBytes: number): Promise<void> => {
      const nextKey = successor(keyLayoutOf(client).withPrefix(lastKey, false));
      await lease.update({ nextKey: toHex(nextKey), error: undefined });
      bytes += sizeBytes;
      const done = parts.filter(({ endKey }) => endKey.length > 0 && compareBytes(endKey, nextKey) <= 0).length;
      report({ done, total: parts.length, bytes });
    };
    // A split makes all batches in flight upload their files again. So a full region is split here, when they have ended.
    const loads: Promise<void>[] = [];
    let splitting = Promise.resolve();
    const load = async ({ pairs, sizeBytes }: Batch) => {
      if (loads.length === REGION_BATCHES)
        splitting = Promise.all(loads.splice(0)).then(() => loader.split(must(pairs[0], 'a batch is not empty').key));
      // The target has no other writers, so the load needs no range fence.
      loads.push(splitting.then(async () => loader.loadAt(pairs, await lease.cluster.client.pd.getTimestamp())));
      await loads.at(-1);
      return { lastKey: must(pairs.at(-1), 'a batch is not empty').key, sizeBytes };
    };
    // Batches are reported in key order, and their position is saved while later ones are loaded.
    let saving = Promise.resolve();
    try {
      for await (const { lastKey, sizeBytes } of mapAhead(
        batchesOf(pages, context.bufferBytes / 2),
        concurrency,
        load,
      )) {
        await saving;
        saving = save(lastKey, sizeBytes);
        // A failure is thrown after the next batch.
        saving.catch(() => {});
      }
      await saving;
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

async function* batchesOf(pages: AsyncIterable<readonly KvPair[]>, bytesMax: number): AsyncGenerator<Batch> {
  let pairs: KvPair[] = [];
  let sizeBytes = 0;
  for await (const page of pages) {
    for (const pair of page) {
      pairs.push(pair);
      sizeBytes += pair.key.length + pair.value.length;
      if (sizeBytes < bytesMax && pairs.length < BATCH_PAIRS) continue;
      yield { pairs, sizeBytes };
      [pairs, sizeBytes] = [[], 0];
    }
  }
  if (pairs.length > 0) yield { pairs, sizeBytes };
}
