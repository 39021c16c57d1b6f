/**
 * One end of a session's exchange about the leases on table definitions (`client/src/common/schema-leases.ts`). Either end
 * can request that the other one revokes them. The owner relays a handle's request to all other handles:
 *
 *   migrating handle --revoke--> owner --revoke--> every other handle
 *   migrating handle <-revoked-- owner <-revoked--
 *
 * A handle that attaches later has no lease, because it revoked its own when it lost its previous owner. A paused handle
 * does not respond, so the migration then waits until the leases have expired.
 */
import type { Socket } from '@tessera/env';
import { type Revocation, send } from './protocol.ts';

/** A paused process must not make requests accumulate. A running one has one for each migrating handle. */
const PENDING_MAX = 64;

export class LeaseRevocations {
  readonly #session: Socket;
  readonly #revoke: () => Promise<boolean>;
  readonly #pending = new Map<number, (isComplete: boolean) => void>();
  #lastId = 0;
  #isClosed = false;

  /** `revoke` serves the requests of the other end. It must not reject. */
  constructor(session: Socket, revoke: () => Promise<boolean>) {
    this.#session = session;
    this.#revoke = revoke;
  }

  /** Resolves with true when the other end has revoked all its leases, and its commits in flight have ended. */
  request(): Promise<boolean> {
    if (this.#isClosed || this.#pending.size >= PENDING_MAX) return Promise.resolve(false);
    const id = ++this.#lastId;
    send(this.#session, { kind: 'revoke', id });
    return new Promise((resolve) => this.#pending.set(id, resolve));
  }

  receive(message: Revocation): void {
    const { id } = message;
    if (message.kind === 'revoked') {
      this.#pending.get(id)?.(message.isComplete === true);
      this.#pending.delete(id);
      return;
    }
    void this.#revoke().then((isComplete) => {
      if (!this.#isClosed) send(this.#session, { kind: 'revoked', id, isComplete });
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const resolve of this.#pending.values()) resolve(false);
    this.#pending.clear();
  }
}
