/**
 * The way of a write into memory: it takes its sequences, goes to the log when it must, and to the newest memtable. Also what a start finds in
 * the log, and deletions that compaction filters ask for.
 */
import { BATCH_DELETE_RANGE, BatchCursor, type WriteBatch } from '../../write-batch.ts';
import type { Flusher } from '../compaction/flusher.ts';
import type { Memtable } from '../memtable/memtable.ts';
import type { LiveView } from '../read/live-view.ts';
import type { SnapshotList } from '../read/snapshot-list.ts';
import type { TombstoneScanner } from '../read/tombstone-scanner.ts';
import { OlderKeyLookup } from './older-key-lookup.ts';
import type { LoggedBatch, WriteAheadLog } from './write-ahead-log.ts';

export interface WritePathParts {
  readonly view: LiveView;
  readonly flusher: Flusher;
  readonly snapshots: SnapshotList;
  readonly scanner: TombstoneScanner;
  readonly log: WriteAheadLog;
  /** Whether the log holds every write, or only what filters delete. */
  readonly logsAll: boolean;
}

/** Keys that a reader passes in less than a millisecond. */
const KEYS_MIN = 1000;
/** With more memtables that wait for their flush, memory is what matters. */
const WAITING_MAX = 2;

// HOT
export class WritePath {
  /** Of the last write. */
  sequence: number;
  readonly #parts: WritePathParts;
  readonly #olderKeys: OlderKeyLookup;
  /** The last deletion that a filter asked for and that still may be in the newest memtable; 0: none is. */
  #filteredSequence = 0;

  constructor(sequence: number, parts: WritePathParts) {
    this.sequence = sequence;
    this.#parts = parts;
    this.#olderKeys = new OlderKeyLookup(parts.view, parts.flusher);
  }

  write(batch: WriteBatch): number {
    return this.#write(batch, this.#parts.logsAll);
  }

  /** What a compaction filter deletes: nobody writes it again after a crash, so it is logged in any case. */
  applyFiltered(batch: WriteBatch): void {
    this.#filteredSequence = this.#write(batch, true);
  }

  /** Moves what filters have deleted to tables: compactions free its space there, and the next full memtable may be far. */
  flushFiltered(): void {
    const { view, flusher } = this.#parts;
    const filtered = this.#filteredSequence;
    const { firstSequence, lastSequence } = view.memtables[0] as Memtable;
    this.#filteredSequence = 0;
    if (filtered === 0 || filtered < firstSequence || filtered > lastSequence) return;
    view.rotate();
    flusher.inBackground();
  }

  /** What a start found in the log, in order. */
  replay(batches: readonly LoggedBatch[]): void {
    const { snapshots, logsAll } = this.#parts;
    for (const { firstSequence, encoded, operations } of batches) {
      // Of writes that are not in the log the sequences are free again: their owner repeats them.
      const first = logsAll ? firstSequence : this.sequence + 1;
      this.#memtableFor(encoded.length, operations).apply(encoded, first, snapshots.newestSequence);
      this.sequence = Math.max(this.sequence, first + operations - 1);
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
   * Range deletions of many keys in the newest memtable go to the next one: readers leap over a memtable whose keys are all older than the deletion. The
   * full one waits for the next flush, which writes nothing of what is deleted.
   */
  #setApart(encoded: Uint8Array): void {
    const { view, flusher } = this.#parts;
    const newest = view.memtables[0] as Memtable;
    const waiting = view.memtables.length - 1;
    if (waiting > WAITING_MAX || !deletesMany(encoded, newest)) return;
    view.rotate();
    if (waiting > 0 || view.isShort(newest)) flusher.inBackground();
  }

  /** The memtable that takes a batch of this size. */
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
