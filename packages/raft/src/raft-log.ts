/**
 * The core's view of the log: the entries in the storage, overlaid with the unstable tail.
 *
 *   firstIndex - 1 <= applied <= applying <= committed <= lastIndex
 *
 * Entries up to `committed` are known to be on a quorum, those up to `applying` were passed to the state machine, and
 * those up to `applied` were reported as applied. HOT.
 */
import { assert, must } from '@tessera/base';
import type { RaftStorage, Unavailable } from './storage.ts';
import { type Entry, EntryType, type Snapshot, type StorageApply, snapshotIndex } from './types.ts';
import { limit, sizeBytes, Unstable } from './unstable.ts';

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

export class RaftLog {
  readonly #storage: RaftStorage;
  readonly #self: number;
  readonly unstable: Unstable;
  committed: number;
  #applying: number;
  applied: number;
  readonly #maxApplyingBytes: number;
  #applyingBytes = 0;
  /** `maxApplyingBytes` is reached. No more entries are returned until some have been applied. */
  #applyingPaused = false;
  /** Committed entries are being read from disk. Cleared by `onFetched`. */
  #fetching = false;

  constructor(storage: RaftStorage, self: number, maxApplyingBytes: number) {
    this.#storage = storage;
    this.#self = self;
    this.#maxApplyingBytes = maxApplyingBytes;
    const compacted = storage.firstIndex() - 1;
    this.unstable = new Unstable(storage.lastIndex() + 1);
    this.committed = compacted;
    this.#applying = compacted;
    this.applied = compacted;
  }

  get firstIndex(): number {
    return this.unstable.firstIndex ?? this.#storage.firstIndex();
  }

  get lastIndex(): number {
    return this.unstable.lastIndex ?? this.#storage.lastIndex();
  }

  get lastTerm(): number {
    return must(this.term(this.lastIndex), 'the term of the last entry is unknown');
  }

  /** The last index that the storage is known to hold. */
  get stableIndex(): number {
    return this.unstable.offset - 1;
  }

  /** Returns the term for indexes from firstIndex - 1 to lastIndex, and undefined otherwise. */
  term(index: number): number | undefined {
    const term = this.unstable.term(index);
    if (term !== undefined) return term;
    if (index < this.firstIndex - 1 || index > this.lastIndex) return undefined;
    return this.#storage.term(index);
  }

  matches(index: number, term: number): boolean {
    return this.term(index) === term;
  }

  /** Returns whether a log that ends with this entry is at least as up to date as ours. */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    const ourTerm = this.lastTerm;
    return lastTerm > ourTerm || (lastTerm === ourTerm && lastIndex >= this.lastIndex);
  }

  /**
   * Appends a leader's entries after (prevIndex, prevTerm). Returns the last index that now matches the leader's log,
   * or -1 if our log has no matching entry at `prevIndex`.
   */
  tryAppend(prevIndex: number, prevTerm: number, entries: readonly Entry[], leaderCommit: number): number {
    if (!this.matches(prevIndex, prevTerm)) return -1;
    const last = prevIndex + entries.length;
    // Keep the entries that already match, so that a stale message cannot truncate newer entries.
    let fresh = 0;
    while (fresh < entries.length && this.matches(prevIndex + 1 + fresh, (entries[fresh] as Entry).term)) fresh++;
    if (fresh < entries.length) {
      assert(prevIndex + 1 + fresh > this.committed, 'a leader contradicts a committed entry');
      this.unstable.truncateAndAppend(entries, fresh);
    }
    this.commitTo(Math.min(leaderCommit, last));
    return last;
  }

  /** Appends a leader's own entries, which continue the log. */
  append(entries: readonly Entry[]): void {
    this.unstable.truncateAndAppend(entries, 0);
  }

  /**
   * Where a log whose entry at `index` has a term of at most `term` may still match ours: the last index <= `index`
   * whose term is <= `term`, or unknown. Skips whole terms instead of probing entry by entry.
   */
  lastPossibleMatch(index: number, term: number): number {
    let at = index;
    while (at > 0) {
      const ours = this.term(at);
      if (ours === undefined || ours <= term) break;
      at--;
    }
    return at;
  }

  commitTo(index: number): void {
    if (index <= this.committed) return;
    assert(index <= this.lastIndex, 'commit index beyond the end of the log: entries were lost');
    this.committed = index;
  }

  /** Commits up to `index` if the entry there is of `term`. False when nothing changed. */
  tryCommit(index: number, term: number): boolean {
    if (index <= this.committed || !this.matches(index, term)) return false;
    this.commitTo(index);
    return true;
  }

  restore(snapshot: Snapshot): void {
    this.committed = snapshotIndex(snapshot);
    this.unstable.restore(snapshot);
  }

  /**
   * Returns the entries [low, high), with low >= 1, limited to `maxBytes` but at least one. For `reader`, see
   * `RaftStorage.entries`.
   */
  slice(low: number, high: number, maxBytes: number, reader: number): readonly Entry[] | Unavailable {
    if (low >= high) return NO_ENTRIES;
    if (low < this.firstIndex) return 'compacted';
    assert(high <= this.lastIndex + 1, 'slice beyond the end of the log');
    const offset = this.unstable.offset;
    if (low >= offset) return this.unstable.slice(low, high, maxBytes);
    const cut = Math.min(high, offset);
    const stable = this.#storage.entries(low, cut, maxBytes, reader);
    if (typeof stable === 'string' || cut === high || stable.length < cut - low) return stable;
    // The range spans the storage and the unstable tail. Take only as much of the tail as the limit allows.
    const joined = stable.concat(this.unstable.slice(offset, high, Number.POSITIVE_INFINITY));
    const end = limit(joined, 0, joined.length, maxBytes);
    return end === joined.length ? joined : joined.slice(0, end);
  }

  /** The last committed index that can be passed to the state machine now. */
  #appliableIndex(allowUnstable: boolean): number {
    return allowUnstable ? this.committed : Math.min(this.committed, this.stableIndex);
  }

  hasCommitted(allowUnstable: boolean): boolean {
    // A pending snapshot must be applied first.
    if (this.#applyingPaused || this.#fetching || this.unstable.snapshot !== undefined) return false;
    return this.#applying < this.#appliableIndex(allowUnstable);
  }

  /** Returns the next committed entries to apply. */
  takeCommitted(allowUnstable: boolean): StorageApply | undefined {
    if (!this.hasCommitted(allowUnstable)) return undefined;
    const end = this.#appliableIndex(allowUnstable);
    const maxBytes = this.#maxApplyingBytes - this.#applyingBytes;
    const entries = this.slice(this.#applying + 1, end + 1, maxBytes, this.#self);
    assert(entries !== 'compacted', 'the log was compacted beyond the applied index');
    if (entries === 'fetching') {
      this.#fetching = true;
      return undefined;
    }
    const bytes = sizeBytes(entries);
    let payloadBytes = 0;
    for (const entry of entries) payloadBytes += entry.data.length;
    const lastIndex = this.#applying + entries.length;
    assert(
      entries.at(-1)?.index === lastIndex && lastIndex <= this.committed,
      'only committed entries are applied, without gaps',
    );
    this.#applying = lastIndex;
    this.#applyingBytes += bytes;
    // If the slice was cut short, the next entry does not fit until some entries have been applied.
    this.#applyingPaused = this.#applyingBytes >= this.#maxApplyingBytes || lastIndex < end;
    return { entries, lastIndex, sizeBytes: bytes, payloadBytes };
  }

  /** Discards the pending apply work, which a snapshot has superseded. */
  dropApplying(): void {
    this.#applyingBytes = 0;
    this.#applyingPaused = false;
    this.#fetching = false;
  }

  onFetched(): void {
    this.#fetching = false;
  }

  appliedTo(index: number, bytes: number): void {
    assert(index >= this.applied && index <= this.committed, 'applied index out of order');
    this.applied = index;
    this.#applying = Math.max(this.#applying, index);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes);
    this.#applyingPaused = this.#applyingBytes >= this.#maxApplyingBytes;
  }

  /**
   * Returns whether a committed configuration change may be waiting to be applied. Entries that would have to be
   * fetched from disk are assumed to contain one. Reads the unapplied entries in pages of `pageBytes`.
   */
  mayHoldConfChange(pageBytes: number): boolean {
    let low = Math.max(this.applied + 1, this.unstable.firstIndex ?? 0);
    while (low <= this.committed) {
      const page = this.slice(low, this.committed + 1, pageBytes, this.#self);
      if (typeof page === 'string') return true;
      for (const entry of page) if (entry.entryType !== EntryType.EntryNormal) return true;
      low += page.length;
    }
    return false;
  }
}
