/** The in-memory part of the log that Raft reads. It holds the entries that have not been compacted. */
import { assert, must } from '@tessera/base';
import { type ConfState, type Entry, MemoryStorage, Snapshot, SnapshotMetadata } from '@tessera/raft';
import type { StoredSnapshot } from './journal-format.ts';

/** A snapshot and the durable entries after it. */
export interface SnapshotWithTail {
  readonly snapshot: Omit<StoredSnapshot, 'hardState'>;
  readonly tail: readonly Entry[];
}

export class LogStorage extends MemoryStorage {
  /** Returns a snapshot of the current state. */
  current: () => SnapshotWithTail | undefined = () => undefined;

  /** Returns a snapshot for a member whose log ends before the first entry of this log. */
  override snapshot(_to: number): Snapshot | undefined {
    const now = this.current()?.snapshot;
    if (now === undefined) return undefined;
    const snapshot = headOf(now);
    snapshot.data = now.content;
    return snapshot;
  }

  /** `content` is the state after entry `index`. */
  snapshotAt(index: number, confState: ConfState, content: Uint8Array): SnapshotWithTail {
    const last = this.lastIndex();
    const tail = index < last ? this.entries(index + 1, last + 1, Number.POSITIVE_INFINITY) : [];
    assert(typeof tail !== 'string', 'entries that are not applied are in memory');
    const term = must(this.term(index), 'the term of the last applied entry is known');
    return { snapshot: { index, term, confState, content }, tail };
  }
}

/** Returns a Raft snapshot with metadata only, for a state that is already loaded. */
export function headOf({ index, term, confState }: Omit<StoredSnapshot, 'hardState' | 'content'>): Snapshot {
  const head = new Snapshot();
  head.metadata = new SnapshotMetadata();
  head.metadata.index = index;
  head.metadata.term = term;
  head.metadata.confState = confState;
  return head;
}
