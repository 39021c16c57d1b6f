/**
 * The write path assigns sequence numbers to a batch, logs it if necessary, and applies it to the active memtable. It
 * also replays the log at startup and applies the deletions issued by compaction filters.
 */
import { BATCH_DELETE_RANGE, BatchCursor, type WriteBatch } from '../../write-batch.ts';
import type { Flusher } from '../compaction/flusher.ts';
import type { LoggedBatch, WriteAheadLog } from '../log/write-ahead-log.ts';
import type { Memtable } from '../memtable/memtable.ts';
import type { LiveView } from '../read/live-view.ts';
import type { SnapshotList } from '../read/snapshot-list.ts';
import type { TombstoneScanner } from '../read/tombstone-scanner.ts';
import { OlderKeyLookup } from './older-key-lookup.ts';

export interface WritePathParts {
  readonly view: LiveView;
  readonly flusher: Flusher;
  readonly snapshots: SnapshotList;
  readonly scanner: TombstoneScanner;
  readonly log: WriteAheadLog;
}

/** A reader skips this many keys in less than a millisecond. */
const KEYS_MIN = 1000; // DRAWN: 4, 32
/** If more memtables than this are waiting to be flushed, saving memory takes priority. */
const WAITING_MAX = 2;

// HOT
export class WritePath {
  /** The sequence number of the last write. */
  sequence: number;
  readonly #parts: WritePathParts;
  readonly #olderKeys: OlderKeyLookup;
  /** The sequence number of the last filter deletion, or 0. */
  #filteredSequence = 0;
  #writtenBytes = 0;

  constructor(sequence: number, parts: WritePathParts) {
    this.sequence = sequence;
    this.#parts = parts;
    this.#olderKeys = new OlderKeyLookup(parts.view, parts.flusher);
  }

  /** The total size of the owner's batches. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  get filteredSequence(): number {
    return this.#filteredSequence;
  }

  write(batch: WriteBatch): number {
    this.#writtenBytes += batch.sizeBytes;
    return this.#write(batch, false);
  }

  /**
   * Applies a compaction filter's deletions. They are logged, because nothing would repeat them after a crash.
   */
  applyFiltered(batch: WriteBatch): void {
    this.#filteredSequence = this.#write(batch, true);
  }

  /**
   * Flushes pending filter deletions, so that compactions can reclaim their space without waiting for a full memtable.
   */
  flushFiltered(): void {
    const { view, flusher } = this.#parts;
    const filtered = this.#filteredSequence;
    const { empty, firstSequence, lastSequence } = view.memtables[0] as Memtable;
    if (empty || filtered < firstSequence || filtered > lastSequence) return;
    view.rotate();
    flusher.inBackground();
  }

  /** Applies the batches that were recovered from the log, in order. */
  replay(batches: readonly LoggedBatch[]): void {
    const { snapshots } = this.#parts;
    for (const { encoded, operations } of batches) {
      // The owner will replay unlogged writes, so the original sequence numbers need not be preserved.

      this.#memtableFor(encoded.length, operations).apply(encoded, this.sequence + 1, snapshots.newestSequence);
      this.sequence += operations;
    }
  }

  #write(batch: WriteBatch, isLogged: boolean): number {
    if (batch.count === 0) return this.sequence;
    const { log, snapshots, scanner } = this.#parts;
    const encoded = batch.encoded();
    if (batch.hasRangeDeletions) this.#setApart(encoded);
    const memtable = this.#memtableFor(batch.sizeBytes, batch.count);
    if (isLogged) log.append(memtable.logNumber, this.sequence + 1, encoded);
    memtable.apply(encoded, this.sequence + 1, snapshots.newestSequence, this.#olderKeys);
    this.sequence += batch.count;
    scanner.written(memtable);
    return this.sequence;
  }

  /**
   * Rotates the memtable before a range deletion that covers many of its keys. Readers can then skip the old memtable,
   * because all of its keys are older than the deletion, and its flush omits the deleted keys.
   */
  #setApart(encoded: Uint8Array): void {
    const { view, flusher } = this.#parts;
    const newest = view.memtables[0] as Memtable;
    const waiting = view.memtables.length - 1;
    if (waiting > WAITING_MAX || !deletesMany(encoded, newest)) return;
    view.rotate();
    if (waiting > 0 || view.isShort(newest)) flusher.inBackground();
  }

  /** Returns a memtable with space for a batch of this size. */
  #memtableFor(encodedBytes: number, operations: number): Memtable {
    const { view, flusher } = this.#parts;
    if (view.isFullFor(encodedBytes, operations)) {
      view.rotateFor(encodedBytes, operations);
      flusher.inBackground();
    }
    return view.memtables[0] as Memtable;
  }
}

function deletesMany(encoded: Uint8Array, memtable: Memtable): boolean {
  const cursor = new BatchCursor(encoded);
  while (cursor.next()) {
    const { cf, kind, bytes, keyStart, keyEnd, valueStart, valueEnd } = cursor;
    if (kind !== BATCH_DELETE_RANGE || (memtable.entries[cf] as number) < KEYS_MIN) continue;
    const [start, end] = [bytes.subarray(keyStart, keyEnd), bytes.subarray(valueStart, valueEnd)];
    if (memtable.stats(cf, start, end).keys >= KEYS_MIN) return true;
  }
  return false;
}
