/** A read that waits for its ReadIndex round, or for previously committed entries to be applied. */
import type { LockInfo } from '@tessera/proto/kvrpcpb';
import type { ReadIndexRequestInit } from '@tessera/proto/raft_cmdpb';
import type { ReadWait, RegionError, RegionRejection, RegionSnapshot } from '@tessera/storage';
import { raftstoreIsBusy } from '../common/errors.ts';
import type { PendingRead } from './peer-reads.ts';

export class WaitingRead implements ReadWait, PendingRead {
  readonly kind = 'wait';
  requestedMs = 0;
  readonly check: ReadIndexRequestInit | undefined;
  readonly #again: () => RegionSnapshot | RegionRejection;
  #callback: ((grant: RegionSnapshot | RegionRejection) => void) | undefined;
  #early: RegionError | undefined;

  constructor(again: () => RegionSnapshot | RegionRejection, check: ReadIndexRequestInit | undefined) {
    this.#again = again;
    this.check = check;
  }

  onReady(callback: (grant: RegionSnapshot | RegionRejection) => void): void {
    this.#callback = callback;
    if (this.#early !== undefined) this.grant(this.#early);
  }

  grant(error: RegionError | undefined): void {
    const callback = this.#callback;
    // A grant can precede `onReady` only if the peer was destroyed.
    if (callback === undefined) this.#early = error ?? raftstoreIsBusy();
    else callback(error === undefined ? this.#again() : { kind: 'refused', error });
  }

  locked(lock: LockInfo): void {
    this.#callback?.(refusedByLock(lock));
  }
}

export function refusedByLock(locked: LockInfo): RegionRejection {
  return { kind: 'refused', error: { message: 'key is locked by an in-memory lock on the leader' }, locked };
}
