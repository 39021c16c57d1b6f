/**
 * What one holder keeps in PD to stop garbage collection (GC): a service safe point, GC barriers, or both.
 *
 * Updates and the release run one at a time, because a renewal that overtook the release would restore the hold for a
 * whole TTL. Whatever cannot be removed expires with its TTL. The holder decides when to renew.
 */
import { ignoreFault, SerialQueue, utf8 } from '@tessera/base';
import { type KeyspaceScopeInit, PD } from '@tessera/proto/pdpb';
import { ifUnimplemented } from './errors.ts';
import type { PdCallOptions } from './options.ts';
import type { PdClient } from './pd-client.ts';

export class GcHold {
  readonly #pd: PdClient;
  #name: string | (() => string);
  readonly #options: PdCallOptions | undefined;
  readonly #updates = new SerialQueue();
  /** Removes each part that may have been set, even by a call that has failed. Barriers are listed by keyspace ID. */
  readonly #removals = new Map<number | 'service' | undefined, () => Promise<unknown>>();

  /** A function supplies the ID when it is first needed. */
  constructor(pd: PdClient, id: string | (() => string), options?: PdCallOptions) {
    this.#pd = pd;
    this.#name = id;
    this.#options = options;
  }

  get #id(): string {
    if (typeof this.#name !== 'string') this.#name = this.#name();
    return this.#name;
  }

  /** Runs `work`, which sets or removes parts of the hold, after the earlier updates. */
  update<T>(work: () => Promise<T>): Promise<T> {
    return this.#updates.run(work);
  }

  /** Returns the lowest safe point of all services. If that is above `ts`, PD has ignored the request. */
  async setServiceSafePoint(ts: bigint, ttlSeconds: bigint): Promise<bigint> {
    const set = (ttl: bigint, at: bigint) => this.#pd.updateServiceGcSafePoint(utf8(this.#id), ttl, at, this.#options);
    this.#removals.set('service', () => set(0n, 0n));
    return (await set(ttlSeconds, ts)).minSafePoint;
  }

  /** Holds the safe point of a keyspace, or of the cluster. Returns PD's limit for a client's hold in seconds, or 0. */
  async setBarrier(keyspaceScope: KeyspaceScopeInit | undefined, ts: bigint, ttlSeconds: bigint): Promise<number> {
    const barrier = { keyspaceScope, barrierId: this.#id };
    const { keyspace } = keyspaceScope ?? {};
    const keyspaceId = keyspace?.kind === 'keyspaceId' ? keyspace.value : undefined;
    this.#removals.set(keyspaceId, () => this.#pd.call(PD.DeleteGCBarrier, barrier, this.#options));
    const request = { ...barrier, barrierTs: ts, ttlSeconds };
    return (await this.#pd.call(PD.SetGCBarrier, request, this.#options)).maxWaitSeconds;
  }

  /**
   * Keeps the versions from `ts` on in the cluster, and with `hasKeyspaces` also in all present and future keyspaces. A TTL
   * of zero removes such a hold, whichever process has set it. Rejects with kind 'refused' if a keyspace has passed `ts`.
   */
  async setEverywhere(ts: bigint, ttlSeconds: bigint, hasKeyspaces: boolean): Promise<void> {
    if (ttlSeconds === 0n) await this.setServiceSafePoint(0n, 0n).catch(ignoreFault);
    else await this.setServiceSafePoint(ts - 1n, ttlSeconds);
    if (!hasKeyspaces) return;
    const barrierId = this.#id;
    if (ttlSeconds === 0n) await this.#pd.call(PD.DeleteGlobalGCBarrier, { barrierId }).catch(ifUnimplemented);
    else await this.#pd.call(PD.SetGlobalGCBarrier, { barrierId, barrierTs: ts, ttlSeconds }).catch(ifUnimplemented);
  }

  /** Removes the service safe point and the barriers of keyspaces. It tries all, and rejects with the first failure. */
  async remove(): Promise<void> {
    const removals = [...this.#removals.values()];
    this.#removals.clear();
    for (const result of await Promise.allSettled(removals.map((remove) => remove()))) {
      if (result.status === 'rejected') throw result.reason;
    }
  }
}

/** Returns the hold of a log backup task, which commands and stores share. Its ID is the one that TiKV uses. */
export function logTaskHold(pd: PdClient, task: string): GcHold {
  return new GcHold(pd, `backup-stream-${task}`);
}
