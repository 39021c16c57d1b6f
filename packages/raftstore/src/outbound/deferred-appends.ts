/**
 * Deferred appends to one store that no commit depends on (`spare-replicas.ts`). They are sent before any other message
 * of their regions to that store, which preserves message order. Otherwise they are sent when the buffer is full or on
 * the next tick. Consecutive appends to one peer are coalesced.
 */
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import type { Message } from '@tessera/raft';

/**
 * A replica handles the batch in one iteration, which delays its store's other regions. Doubling the limit would save
 * only another thirtieth.
 */
const ENTRIES_MAX = 16; // DRAWN: 2
const BYTES_MAX = 256 * 1024; // DRAWN: 256

// HOT
export class DeferredAppends {
  readonly messages: RaftMessage[] = [];
  #entries = 0;
  #bytes = 0;

  get isFull(): boolean {
    return this.#entries >= ENTRIES_MAX || this.#bytes >= BYTES_MAX;
  }

  has(regionId: number): boolean {
    for (const message of this.messages) if (message.regionId === regionId) return true;
    return false;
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
