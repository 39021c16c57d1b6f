/**
 * Tracks long-lived calls from other stores: raft messages, snapshots and deadlock detection. A stopping store does not
 * wait for them to end. It keeps them open until its client calls have completed, because an in-flight write needs raft
 * acknowledgements.
 */
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import { type ServerCall, Status } from '@tessera/grpc';

export class PeerStreams {
  readonly #ends = new Map<ServerCall, () => void>();

  get count(): number {
    return this.#ends.size;
  }

  /** `end` closes the call at shutdown. By default it reports that the store is stopping. */
  add(call: ServerCall, end = (): void => call.finish(Status.UNAVAILABLE, STORE_IS_STOPPING.text)): void {
    this.#ends.set(call, end);
  }

  delete(call: ServerCall): void {
    this.#ends.delete(call);
  }

  /** Closes all streams. The other stores reconnect when this store is back. */
  stop(): void {
    const ends = [...this.#ends.values()];
    this.#ends.clear();
    for (const end of ends) end();
  }
}
