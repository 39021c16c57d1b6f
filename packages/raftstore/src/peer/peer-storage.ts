/**
 * Raft's view of one region's log: the entries in the shared raft log that follow the truncation point.
 *
 * Invariant: truncatedIndex <= applied, and the entries [truncatedIndex + 1, lastIndex] are in the raft log. The raft
 * log keeps older entries until the engine has persisted their effects.
 */

import { assert, copyBytes, must } from '@tessera/base';
import { type MemoryShare, Reservation, type Tasks } from '@tessera/env';
import { Writer } from '@tessera/proto';
import {
  type ConfState,
  Entry,
  EntryType,
  type HardState,
  type RaftStorage,
  type Snapshot,
  type StorageAppend,
  type Unavailable,
} from '@tessera/raft';
import type { LogEntry, RaftLog } from '@tessera/raft-log';
import { type ApplyState, encodeHardState, repairHardState } from '../region/local-state.ts';
import { AwaitedSplit } from './awaited-split.ts';

/** A read can race with compaction or truncation a few times. More failures than this indicate a bug. */
const LOAD_RETRIES = 10;

/** A read covers the gaps between its entries, and the entries are then copied into a message or a batch. */
const LOAD_COPIES = 2;

/** Callbacks from a storage to its owner. */
export interface StorageOwner {
  /** Called when entries have been read from disk and raft can request them again. */
  fetched(reader: number): void;
  failed(error: unknown): void;
  /** The share from which reads reserve their entries. */
  readonly memory: MemoryShare;
  readonly tasks: Tasks;
  /** Whether the entries for a reader would only wait in the transport. */
  isCongested(reader: number): boolean;
  snapshot(to: number): Snapshot | undefined;
}

export class PeerStorage implements RaftStorage {
  readonly regionId: number;
  /** Messages that arrived before the split that creates this region was applied. */
  readonly awaited = new AwaitedSplit();
  readonly #log: RaftLog;
  readonly #owner: StorageOwner;
  readonly #confState: ConfState;
  #hardState: HardState;
  #truncatedIndex: number;
  #truncatedTerm: number;
  /** Entries read from disk, by reader. They are kept for one iteration of the ready loop. */
  readonly #loaded = new Map<number, readonly Entry[]>();
  readonly #loading = new Set<number>();
  /** Readers whose last read failed or was postponed, and is retried on the next tick. */
  readonly #retry = new Set<number>();
  /** The number of consecutive failed reads. */
  #failures = 0;

  constructor(log: RaftLog, regionId: number, apply: ApplyState, confState: ConfState, owner: StorageOwner) {
    this.regionId = regionId;
    this.#log = log;
    this.#owner = owner;
    this.#confState = confState;
    this.#truncatedIndex = apply.truncatedIndex;
    this.#truncatedTerm = apply.truncatedTerm;
    this.#hardState = repairHardState(log.state(regionId), apply);
    this.#dropForeign(apply);
  }

  /** Discards a log that ends before the engine's state or contradicts it. Such a log predates a snapshot. */
  #dropForeign(apply: ApplyState): void {
    const last = this.#log.lastIndex(this.regionId);
    if (last === undefined) return;
    const at = this.#log.term(this.regionId, apply.truncatedIndex);
    const contradicts = at !== undefined && at !== apply.truncatedTerm;
    const first = must(this.#log.firstIndex(this.regionId), 'a log with a last entry has a first');
    if (last >= apply.truncatedIndex && !contradicts) {
      assert(first <= apply.truncatedIndex + 1, 'the raft log starts after the truncated index: entries were lost');
      return;
    }
    this.#log.compact(this.regionId, last + 1);
    this.#log.putState(this.regionId, encodeHardState(this.#hardState, apply.truncatedIndex));
  }

  initialState(): { hardState: HardState; confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#confState };
  }

  firstIndex(): number {
    return this.#truncatedIndex + 1;
  }

  lastIndex(): number {
    return Math.max(this.#log.lastIndex(this.regionId) ?? 0, this.#truncatedIndex);
  }

  term(index: number): number | undefined {
    if (index === this.#truncatedIndex) return this.#truncatedTerm;
    return index < this.#truncatedIndex ? undefined : this.#log.term(this.regionId, index);
  }

  entries(low: number, high: number, maxBytes: number, reader: number): readonly Entry[] | Unavailable {
    if (low <= this.#truncatedIndex) return 'compacted';
    const cached = this.#log.entries(this.regionId, low, high, maxBytes);
    if (cached !== undefined) return cached.map(decodeEntry);
    const loaded = this.#loaded.get(reader);
    this.#loaded.delete(reader);
    const first = loaded?.[0];
    if (loaded !== undefined && first?.index === low && this.#isCurrent(loaded)) return loaded.slice(0, high - low);
    this.#load(low, high, maxBytes, reader);
    return 'fetching';
  }

  /** Whether none of the entries has been overwritten since it was read. */
  #isCurrent(entries: readonly Entry[]): boolean {
    const last = entries.at(-1) as Entry;
    return this.term(last.index) === last.term;
  }

  #load(low: number, high: number, maxBytes: number, reader: number): void {
    if (this.#loading.has(reader)) return;
    this.#loading.add(reader);
    const { memory, tasks } = this.#owner;
    const reservation = new Reservation(memory);
    const ended = (): void => {
      this.#loading.delete(reader);
      reservation.release();
    };
    const loaded = (entries: readonly LogEntry[]): void => {
      const decoded = entries.map(decodeEntry);
      this.#loading.delete(reader);
      this.#failures = 0;
      this.#loaded.set(reader, decoded);
      this.#owner.fetched(reader);
      // The iteration that takes the entries is scheduled by now. It records them in the share of its next step.
      tasks.defer(() => {
        if (this.#loaded.get(reader) === decoded) this.#loaded.delete(reader);
        reservation.release();
      });
    };
    const failed = (error: unknown): void => {
      ended();
      // The entries were compacted or overwritten meanwhile. An immediate retry could spin, so wait for the next
      // tick. Any other error is a disk failure.
      const gone = (error as { code?: string }).code === 'KV:RaftLog:Invalid';
      if (gone && ++this.#failures <= LOAD_RETRIES) this.#retry.add(reader);
      else this.#owner.failed(error);
    };
    const read = (): void => {
      if (!this.#owner.isCongested(reader)) {
        this.#log.load(this.regionId, low, high, maxBytes).then(loaded, failed);
        return;
      }
      ended();
      this.#retry.add(reader);
    };
    const bytes = LOAD_COPIES * this.#log.loadBytes(this.regionId, low, high, maxBytes);
    if (reservation.tryResize(bytes)) read();
    else reservation.wait(bytes, read);
  }

  tick(): void {
    if (this.#retry.size === 0) return;
    const readers = [...this.#retry];
    this.#retry.clear();
    for (const reader of readers) this.#owner.fetched(reader);
  }

  snapshot(to: number): Snapshot | undefined {
    return this.#owner.snapshot(to);
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  /** Adds raft's entries and hard state to the raft log's next batch. Returns true if anything was added. */
  append({ entries, hardState }: StorageAppend): boolean {
    if (entries.length > 0) this.#log.append(this.regionId, entries.map(encodeEntry));
    if (hardState !== undefined) {
      this.#hardState = hardState;
      this.#log.putState(this.regionId, encodeHardState(hardState, this.lastIndex()));
    }
    return entries.length > 0 || hardState !== undefined;
  }

  /** Marks the entries up to `index` as compacted. `dropCompacted` frees them. */
  truncate(index: number, term: number): void {
    this.#truncatedIndex = index;
    this.#truncatedTerm = term;
  }

  /** Call this only when the engine has persisted everything up to `index`. */
  dropCompacted(index: number): void {
    assert(index <= this.#truncatedIndex, 'only truncated entries are dropped from the raft log');
    this.#log.compact(this.regionId, index + 1);
  }

  /** Restarts the log after a snapshot that the engine has persisted. */
  reset(index: number, term: number): void {
    const last = this.#log.lastIndex(this.regionId);
    if (last !== undefined) this.#log.compact(this.regionId, last + 1);
    this.#loaded.clear();
    this.truncate(index, term);
  }
}

/** Smaller entries are encoded into shared memory. A larger entry keeps its own buffer. */
const WHOLE_BYTES = 4096; // DRAWN: 64
/** The tag of Entry.data. */
const DATA_TAG = 34;
const headWriter = new Writer(64);

// HOT: an entry's data is copied only into the log's batch.
function encodeEntry(entry: Entry): LogEntry {
  const { index, term, data } = entry;
  const isPlain = entry.entryType === EntryType.EntryNormal && entry.context.length === 0 && !entry.syncLog;
  if (!isPlain || data.length < WHOLE_BYTES) return { index, term, data: Entry.encode(entry), head: undefined };
  headWriter.position = 0;
  Entry.write({ term, index }, headWriter);
  headWriter.tag(DATA_TAG);
  headWriter.unsigned(data.length);
  // A view into a message with many entries would keep the whole message in memory.
  const owned = data.length * 2 < data.buffer.byteLength ? copyBytes(data) : data;
  return { index, term, head: headWriter.finish(), data: owned };
}

function decodeEntry({ index, term, head, data }: LogEntry): Entry {
  if (head === undefined) return Entry.decode(data);
  const entry = new Entry();
  entry.term = term;
  entry.index = index;
  entry.data = data;
  return entry;
}
