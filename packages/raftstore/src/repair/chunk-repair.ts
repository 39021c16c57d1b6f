/**
 * Replaces one chunk of a replica's data with another replica's copy, while both continue to apply entries.
 *
 *   applied index here:   A -------------------- S ----------------- B
 *                         request; start to      the source reads    one batch: delete the range, write the chunk,
 *                         record applied writes  its chunk           and repeat the recorded writes after S
 *
 * The source waits until it has reached A, and this replica waits until it has reached S. The batch therefore yields
 * exactly the state at B, so the data is never ahead of or behind the applied index. A crash keeps or loses the batch
 * as a whole, together with the engine's record of the lost range. Anything that changes the region's data other than
 * through recorded writes (a split, merge, snapshot or ingestion) cancels the attempt.
 */
import { copyBytes, fromLatin1, type KeySpan, latin1 } from '@tessera/base';
import { BATCH_DELETE_RANGE, BATCH_PUT, BatchCursor, spansWithin, type WriteBatch } from '@tessera/engine';
import { sleep } from '@tessera/env';
import { type FetchRangeResponse, FetchRangeResponse_Outcome as Outcome } from '@tessera/proto/tesserapb';
import { listenTo, stopListening } from '../apply/listeners.ts';
import type { ChangeListener, Transport } from '../common/ports.ts';
import type { Peer } from '../peer/peer.ts';
import { version } from '../region/region.ts';
import type { FamilyGroup } from './damaged-ranges.ts';
import { isAtRest, POLL_MS, type RepairingStore } from './range-source.ts';

/** An attempt is abandoned if this replica does not reach the source's applied index in time. */
const CATCH_UP_MS = 5000;
/** An attempt is abandoned if the region receives more writes than this meanwhile. */
const RECORDED_BYTES_MAX = 64 * 1024 * 1024; // DRAWN: 2048

export type ChunkResult =
  | { readonly kind: 'repaired'; readonly end: string; readonly bytes: number }
  /** The source has no intact copy of any part of the range. */
  | { readonly kind: 'no-copy' }
  /** The source has a copy, but can send it only in a raft snapshot. */
  | { readonly kind: 'needs-snapshot' }
  | { readonly kind: 'retry' };

export class ChunkRepair implements ChangeListener {
  /** Whether the source is quarantined too. Undefined until it has responded. */
  sourceIsQuarantined: boolean | undefined;
  readonly #store: RepairingStore;
  readonly #peer: Peer;
  readonly #group: FamilyGroup;
  readonly #recorded: { readonly index: number; readonly operations: Uint8Array }[] = [];
  #recordedBytes = 0;

  constructor(store: RepairingStore, peer: Peer, group: FamilyGroup) {
    this.#store = store;
    this.#peer = peer;
    this.#group = group;
  }

  applied(index: number, operations: Uint8Array): void {
    this.#recordedBytes += operations.length;
    if (this.#recordedBytes <= RECORDED_BYTES_MAX) this.#recorded.push({ index, operations: copyBytes(operations) });
  }

  /** Repairs the first part of `span` that the source has intact. Rejects if the source cannot be reached. */
  async run(transport: Transport, storeId: number, span: KeySpan<string>): Promise<ChunkResult> {
    const [store, peer] = [this.#store, this.#peer];
    if (!isAtRest(store, peer)) return { kind: 'retry' };
    const { region, applied: minAppliedIndex } = peer;
    const { ingestions } = peer.stats;
    const isUnchanged = (): boolean =>
      isAtRest(store, peer) &&
      peer.region === region &&
      peer.stats.ingestions === ingestions &&
      this.#recordedBytes <= RECORDED_BYTES_MAX;
    listenTo(peer, this);
    try {
      const chunk = await transport.fetchRange?.(storeId, {
        regionId: region.id,
        regionVersion: version(region),
        minAppliedIndex,
        start: fromLatin1(span.start),
        end: fromLatin1(span.end),
        locks: this.#group.isLocks,
      });
      this.sourceIsQuarantined = chunk?.quarantined ?? false;
      if (chunk === undefined || chunk.outcome === Outcome.TooLarge) return { kind: 'needs-snapshot' };
      if (chunk.outcome === Outcome.NoCopy) return { kind: 'no-copy' };
      if (!this.#isValid(chunk, span, minAppliedIndex)) return { kind: 'retry' };
      for (let ms = 0; isUnchanged() && ms < CATCH_UP_MS; ms += POLL_MS) {
        const hasMemory = store.engine.signals().immutableMemtables < store.config.memtablesMax;
        if (peer.applied >= chunk.appliedIndex && hasMemory) return this.#install(chunk);
        await sleep(store.env.clock, POLL_MS);
      }
      return { kind: 'retry' };
    } finally {
      stopListening(peer, this);
    }
  }

  #isValid(chunk: FetchRangeResponse, span: KeySpan<string>, minAppliedIndex: number): boolean {
    const [start, end] = [latin1(chunk.start), latin1(chunk.end)];
    const families: readonly number[] = this.#group.families;
    return (
      chunk.outcome === Outcome.Chunk &&
      chunk.appliedIndex >= minAppliedIndex &&
      span.start <= start &&
      start < end &&
      end <= span.end &&
      chunk.rows.every(({ cf, key }) => families.includes(cf) && start <= latin1(key) && latin1(key) < end)
    );
  }

  #install(chunk: FetchRangeResponse): ChunkResult {
    const { applyContext } = this.#store;
    const { batch } = applyContext;
    const span = { start: latin1(chunk.start), end: latin1(chunk.end) };
    for (const cf of this.#group.families) {
      batch.deleteRange(cf, chunk.start, chunk.end);
      for (const row of chunk.rows) if (row.cf === cf) batch.put(cf, row.key, row.value);
    }
    const bytes = batch.sizeBytes;
    for (const { index, operations } of this.#recorded) {
      if (index > chunk.appliedIndex) this.#repeat(operations, span, batch);
    }
    this.#store.guard(() => applyContext.write());
    return { kind: 'repaired', end: span.end, bytes };
  }

  /** Adds the operations that affect the chunk to `batch`. */
  #repeat(operations: Uint8Array, span: KeySpan<string>, batch: WriteBatch): void {
    for (const cursor = new BatchCursor(operations); cursor.next();) {
      const { cf, kind } = cursor;
      if (!this.#group.families.includes(cf)) continue;
      const key = operations.subarray(cursor.keyStart, cursor.keyEnd);
      const value = operations.subarray(cursor.valueStart, cursor.valueEnd);
      const start = latin1(key);
      const [part] = spansWithin([{ start, end: kind === BATCH_DELETE_RANGE ? latin1(value) : `${start}\0` }], span);
      if (part === undefined) continue;
      if (kind === BATCH_DELETE_RANGE) batch.deleteRange(cf, fromLatin1(part.start), fromLatin1(part.end));
      else if (kind === BATCH_PUT) batch.put(cf, key, value);
      else batch.delete(cf, key);
    }
  }
}
