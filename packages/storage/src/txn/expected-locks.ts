/**
 * The TTLs that heartbeats have announced for primary locks whose prewrite is still in flight, as on a slow link. Without
 * them, a client that meets a secondary lock would roll the transaction back. Losing one costs at most a retry.
 */
import { BoundedMap, latin1 } from '@tessera/base';
import { laterTs } from '@tessera/codec';

const TRANSACTIONS_MAX = 1024; // DRAWN: 1

export class ExpectedLocks {
  readonly #ttlsMs = new BoundedMap<string, number>(TRANSACTIONS_MAX);
  /** The latest start timestamp among them. */
  #latestTs = 0n;

  announce(startTs: bigint, primary: Uint8Array, ttlMs: number): void {
    this.#ttlsMs.set(idOf(startTs, primary), Math.max(ttlMs, this.ttlMsOf(startTs, primary)));
    this.#latestTs = laterTs(this.#latestTs, startTs);
  }

  /** HOT: returns 0 if none was announced. */
  ttlMsOf(startTs: bigint, primary: Uint8Array): number {
    return startTs > this.#latestTs ? 0 : (this.#ttlsMs.get(idOf(startTs, primary)) ?? 0);
  }
}

function idOf(startTs: bigint, primary: Uint8Array): string {
  return `${startTs}/${latin1(primary)}`;
}
