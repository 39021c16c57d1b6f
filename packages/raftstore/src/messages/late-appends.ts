/**
 * Appends to one store that nobody waits for (`spare-replicas.ts`). They leave before any other message to that store, so the order
 * of messages stays; else when they are many, or with the next tick. Appends to one peer that follow each other become one.
 */
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import type { Message } from '@tessera/raft';

/** A replica takes them in one turn, in which the other regions of its store wait. Twice as many would save a thirtieth more. */
const ENTRIES_MAX = 16;
const BYTES_MAX = 256 * 1024;

// HOT
export class LateAppends {
  readonly messages: RaftMessage[] = [];
  #entries = 0;
  #bytes = 0;

  get isFull(): boolean {
    return this.#entries >= ENTRIES_MAX || this.#bytes >= BYTES_MAX;
  }

  /** `append` is the message in `envelope`. */
  add(envelope: RaftMessage, append: Message): void {
    this.#entries += append.entries.length;
    for (const { data } of append.entries) this.#bytes += data.length;
    const last = this.messages.findLast(
      ({ regionId, toPeer }) => regionId === envelope.regionId && toPeer?.id === append.to,
    );
    const before = last?.regionEpoch === envelope.regionEpoch ? last?.message : undefined;
    if (before?.term === append.term && before.index + before.entries.length === append.index) {
      before.entries = [...before.entries, ...append.entries];
      before.commit = append.commit;
    } else this.messages.push(envelope);
  }
}
