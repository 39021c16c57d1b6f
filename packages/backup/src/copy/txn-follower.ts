/**
 * Applies the transactional changes of the source in batches. A batch takes the target from the source's state at one
 * resolved timestamp to its state at a later one, in one transaction for each keyspace:
 *
 *   1. Read the change feed up to a resolved timestamp, the end of the batch.
 *   2. Compare each dirty range (a gap in the feed, or a checksum mismatch) with the source at that timestamp.
 *   3. Confirm that the source is still on the same timeline, save the end as `pendingTs`, and commit.
 *
 * The transaction is pipelined, so a batch of any size needs bounded memory. After a crash, the target is at
 * `appliedTs` or at `pendingTs`. The next batch starts at the former and ends at or after the latter, which gives the
 * same result in both cases.
 *
 * A range deletion destroys versions, so neither a scan of the feed nor a snapshot before it is complete. A batch is
 * therefore extended until it ends after every deletion that the history records list once all reads are done.
 */

import { assert, type KeyRange, overlapOf, unionOf } from '@tessera/base';
import type { DeleteChange, PutChange } from '@tessera/client';
import { keyLayoutOf, replicationOf } from '@tessera/client/extension';
import type { ChangeReader, PipelinedTransaction } from '@tessera/client/replication';
import { keyspaceIdAt, laterTs } from '@tessera/codec';
import { recordId, supersededAt } from '@tessera/history';
import { SafePoint } from '../common/safe-point.ts';
import { scanBoundsOf } from '../restore/check-empty.ts';
import type { CopyContext } from './copy-context.ts';
import { differences, scanPages } from './scan-pages.ts';
import { recordOfMarker, type SourceTimeline } from './source-timeline.ts';

/** The memory of a change in addition to its key and value. */
const CHANGE_BYTES = 200;
/** A response may have 256 MiB, and a value 8 MiB. */
const READ_KEYS = 16;

interface DirtyRange extends KeyRange {
  /** The range is compared in every batch, up to the first one that ends at or after this timestamp. */
  readonly untilTs: bigint;
}

export class TxnFollower implements Disposable {
  readonly #context: CopyContext;
  readonly #timeline: SourceTimeline;
  #feed: ChangeReader | undefined;
  /** The timestamp after which the next batch starts. */
  #fromTs: bigint;
  #resolvedTs: bigint;
  /** The changes that have been read from the feed and not written, in order for each key. */
  #waiting: (PutChange | DeleteChange)[] = [];
  #waitingBytes = 0;
  #dirty: DirtyRange[] = [];
  /** The transactions of the open batch, by keyspace. */
  readonly #batch = new Map<number | undefined, PipelinedTransaction>();

  constructor(context: CopyContext, timeline: SourceTimeline, fromTs: bigint) {
    this.#context = context;
    this.#timeline = timeline;
    this.#fromTs = fromTs;
    this.#resolvedTs = fromTs;
  }

  /** Makes the next batch compare these ranges with the source. */
  markDirty(ranges: readonly KeyRange[], untilTs = 0n): void {
    for (const { startKey, endKey } of ranges) this.#dirty.push({ startKey, endKey, untilTs });
  }

  /** Applies one batch that ends at or after `minTs`, and returns its end. */
  async applyBatch(minTs: bigint): Promise<bigint> {
    const { lease } = this.#context;
    const knownDeletions = new Set<string>();
    let endTs = laterTs(this.#fromTs, laterTs(minTs, BigInt(lease.record.pendingTs)) - 1n);
    for (let isComplete = false; !isComplete;) {
      endTs = await this.#readPast(endTs);
      await this.#write(endTs);
      isComplete = await this.#followsDeletions(endTs, knownDeletions);
      if (!isComplete || this.#dirty.length === 0) continue;
      await this.#copyDirtyRanges(endTs);
      isComplete = await this.#followsDeletions(endTs, knownDeletions);
    }
    const hasChanges = this.#batch.size > 0;
    const marker = recordOfMarker(await this.#timeline.confirm(hasChanges));
    if (hasChanges) await lease.update({ pendingTs: `${endTs}`, ...marker });
    for (const txn of this.#batch.values()) await txn.commit();
    this.#batch.clear();
    assert(endTs >= BigInt(lease.record.appliedTs), 'the applied timestamp of a copy must not go back');
    this.#fromTs = endTs;
    lease.note({ appliedTs: `${endTs}`, ...marker });
    return endTs;
  }

  /** Reads the feed until its resolved timestamp is after `ts` and after every change that was written early. */
  async #readPast(ts: bigint): Promise<bigint> {
    const { source, lease } = this.#context;
    this.#feed ??= (await replicationOf(source.client)).changes('txn', this.#fromTs, lease.signal);
    let neededTs = ts + 1n;
    do {
      if (this.#resolvedTs < neededTs) await this.#timeline.whileUnchanged(this.#feed.wait());
      const { changes, resolvedTs } = this.#feed.take();
      const gaps: KeyRange[] = [];
      for (const change of changes) {
        if (change.kind === 'gap') gaps.push({ startKey: change.start, endKey: change.end });
        else {
          this.#waiting.push(change);
          this.#waitingBytes += sizeOf(change);
        }
      }
      // An import chooses its commit timestamp before it ingests, so a later timestamp than the gap sees its keys.
      if (gaps.length > 0) this.markDirty(unionOf(gaps), await source.client.pd.getTimestamp());
      this.#resolvedTs = resolvedTs;
      if (this.#waitingBytes <= this.#context.bufferBytes) continue;
      // Changes that do not fit in memory go to the open batch, which must then include them.
      for (const { commitTs } of this.#waiting) neededTs = laterTs(neededTs, commitTs);
      await this.#write(neededTs);
    } while (this.#resolvedTs < neededTs);
    return this.#resolvedTs;
  }

  /** Moves the waiting changes up to `ts` into the batch. */
  async #write(ts: bigint): Promise<void> {
    const { lease, scope } = this.#context;
    const changes = this.#waiting;
    this.#waiting = changes.filter(({ commitTs }) => commitTs > ts);
    for (const change of changes) {
      if (change.commitTs > ts) continue;
      assert(change.commitTs > this.#fromTs, 'a change must not precede the resolved timestamp of an earlier batch');
      const id = scope.api === 'V2' ? keyspaceIdAt(change.key, 0) : -1;
      const keyspaceId = id < 0 ? undefined : id;
      const txn = this.#batch.get(keyspaceId) ?? (await this.#begin(keyspaceId));
      txn.write(
        keyLayoutOf(lease.clientOf(keyspaceId)).withoutPrefix(change.key),
        change.kind === 'put' ? change.value : undefined,
      );
      this.#waitingBytes -= sizeOf(change);
      if (txn.isFull) await txn.flush();
    }
  }

  async #begin(keyspaceId: number | undefined): Promise<PipelinedTransaction> {
    const { lease, scope } = this.#context;
    if (!scope.transactional.some(({ keyspace }) => keyspace?.id === keyspaceId)) await scope.copyKeyspaces();
    const txn = await (await replicationOf(lease.clientOf(keyspaceId))).begin(
      this.#context.bufferBytes / 8,
      lease.signal,
    );
    this.#batch.set(keyspaceId, txn);
    return txn;
  }

  /** Whether a range deletion may have taken effect after the last batch. */
  async isBeforeDeletion(): Promise<boolean> {
    return (
      this.#context.scope.transactional.length > 0 &&
      (await this.#timeline.history.deletions.since(this.#fromTs)).length > 0
    );
  }

  /** Marks the ranges of new deletions as dirty. Returns false if one of them may have taken effect after `ts`. */
  async #followsDeletions(ts: bigint, known: Set<string>): Promise<boolean> {
    const all = await this.#timeline.history.deletions.since(this.#fromTs);
    const superseded = supersededAt(all);
    const deletions = all.filter((one) => !superseded.has(one));
    if (deletions.some(({ endTs }) => endTs > ts)) return false;
    const found = deletions.filter((one) => !known.has(recordId(one)));
    for (const one of found) known.add(recordId(one));
    this.markDirty(found);
    return true;
  }

  async #copyDirtyRanges(ts: bigint): Promise<void> {
    const { scope } = this.#context;
    await scope.copyKeyspaces();
    for (const range of unionOf(this.#dirty)) {
      for (const set of scope.transactional) {
        const part = overlapOf(set, range);
        if (part !== undefined) await this.#copyRange(set.keyspace?.id, part, ts);
      }
    }
    this.#dirty = this.#dirty.filter(({ untilTs }) => untilTs > ts);
  }

  /** Adds the writes that give the range the contents that it has in the source at `ts`. */
  async #copyRange(keyspaceId: number | undefined, range: KeyRange, ts: bigint): Promise<void> {
    const { lease } = this.#context;
    const { signal } = lease;
    const [from, to] = [this.#context.sourceClientOf(keyspaceId), lease.clientOf(keyspaceId)];
    const txn = this.#batch.get(keyspaceId) ?? (await this.#begin(keyspaceId));
    const [wanted, present] = [await from.snapshot(ts), await to.snapshot(txn.readTs)];
    const bounds = scanBoundsOf(from, range, false);
    await using _ = await SafePoint.hold(to, txn.readTs, { id: 'copy-target', superseded: signal });
    // The comparison does not see what the batch has already written.
    for await (const keys of txn.writtenKeys(bounds, READ_KEYS)) {
      const values = await wanted.batchGet(keys, { signal });
      for (const [i, key] of keys.entries()) txn.write(key, values[i]);
      if (txn.isFull) await txn.flush();
    }
    const pagesOf = (snapshot: typeof wanted) => scanPages((options) => snapshot.scan(options), bounds, signal);
    for await (const writes of differences(pagesOf(wanted), pagesOf(present))) {
      for (const { key, value } of writes) txn.write(key, value);
      if (txn.isFull) await txn.flush();
    }
  }

  [Symbol.dispose](): void {
    this.#feed?.close();
    for (const txn of this.#batch.values()) txn.abandon();
  }
}

function sizeOf(change: PutChange | DeleteChange): number {
  return change.key.length + (change.kind === 'put' ? change.value.length : 0) + CHANGE_BYTES;
}
