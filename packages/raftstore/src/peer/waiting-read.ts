/** A read that waits for its ReadIndex round, or for previously committed entries to be applied. */
import type { LockInfo } from '@tessera/proto/kvrpcpb';
import type { ReadWait, RegionError, RegionRefusal, RegionSnapshot } from '@tessera/storage';
import { raftstoreIsBusy } from '../common/errors.ts';
import type { PendingRead } from './peer-reads.ts';

export class WaitingRead implements ReadWait, PendingRead {
  readonly kind = 'wait';
  askedMs = 0;
  readonly check: Uint8Array | undefined;
  readonly #again: () => RegionSnapshot | RegionRefusal;
  #callback: ((grant: RegionSnapshot | RegionRefusal) => void) | undefined;
  #early: RegionError | undefined;

  constructor(again: () => RegionSnapshot | RegionRefusal, check: Uint8Array | undefined) {
    this.#again = again;
    this.check = check;
  }

  onReady(callback: (grant: RegionSnapshot | RegionRefusal) => void): void {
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

export function refusedByLock(locked: LockInfo): RegionRefusal {
  return { kind: 'refused', error: { message: 'key is locked by an in-memory lock on the leader' }, locked };
}
