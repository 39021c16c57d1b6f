/**
 * Advances the GC safe points and sets barriers, through the old and the new API of any member. A safe point never goes
 * back, and never passes a barrier that was acknowledged. The timestamps are so small that stores collect nothing.
 */
import { type Prng, utf8 } from '@tessera/base';
import { laterTs } from '@tessera/codec';
import { PD, type RequestHeaderInit, type ResponseHeader } from '@tessera/proto/pdpb';
import type { MemberClients } from './member-clients.ts';

/** Longer than any error of a member's clock. */
const TTL_SECONDS = 1_000_000_000n;
const BARRIERS_MAX = 3;

interface Barrier {
  readonly id: string;
  readonly ts: bigint;
  readonly api: 'service' | 'barrier' | 'global';
}

function isOk<R extends { readonly header: ResponseHeader | undefined }>(response: R | undefined): response is R {
  return response !== undefined && response.header?.error === undefined;
}

export class SafePoints {
  flaw: string | undefined;
  readonly #clients: MemberClients;
  readonly #header: RequestHeaderInit;
  /** The highest safe points that any member has returned. */
  readonly #highest = { txn: 0n, gc: 0n };
  /** The barriers that PD may have. */
  readonly #possible = new Set<Barrier>();
  /** The acknowledged barriers whose deletion has not been requested. */
  readonly #held = new Set<Barrier>();
  #count = 0;

  constructor(clients: MemberClients, header: RequestHeaderInit) {
    this.#clients = clients;
    this.#header = header;
  }

  async act(prng: Prng, member: number): Promise<boolean> {
    const near = (ts: bigint): bigint => laterTs(1n, ts + BigInt(prng.int(-5, 20)));
    const ts = near(this.#highest.txn);
    const isServed = await prng.pick([
      () => this.read(member),
      () => this.#advanceTxn(member, ts),
      () => this.#advanceGc(member, near(this.#highest.gc)),
      () => this.#advanceBoth(member, ts),
      () => this.#changeBarrier(prng, member, ts),
      () => this.#changeBarrier(prng, member, ts),
    ])();
    this.#checkBarriers();
    return isServed;
  }

  async read(member: number): Promise<boolean> {
    const floor = { ...this.#highest };
    const response = await this.#clients.ask(member, PD.GetGCState, { header: this.#header });
    if (!isOk(response) || response.gcState === undefined) return false;
    const { txnSafePoint, gcSafePoint } = response.gcState;
    this.#record('txn', txnSafePoint, floor.txn);
    this.#record('gc', gcSafePoint, floor.gc);
    this.#checkBarriers();
    return true;
  }

  /** `floor` is the highest value that was known before the request. */
  #record(kind: 'txn' | 'gc', ts: bigint, floor: bigint): void {
    if (ts < floor) this.flaw ??= `the ${kind} safe point went back from ${floor} to ${ts}`;
    this.#highest[kind] = laterTs(this.#highest[kind], ts);
    // The GC safe point never exceeds the txn safe point.
    this.#highest.txn = laterTs(this.#highest.txn, ts);
  }

  #checkBarriers(): void {
    const { txn } = this.#highest;
    for (const { id, ts } of this.#held) if (txn > ts) this.flaw ??= `the safe point ${txn} is past ${id} at ${ts}`;
  }

  async #advanceTxn(member: number, target: bigint): Promise<boolean> {
    const floor = this.#highest.txn;
    const response = await this.#clients.ask(member, PD.AdvanceTxnSafePoint, { header: this.#header, target });
    if (isOk(response)) this.#record('txn', response.newTxnSafePoint, floor);
    return response !== undefined;
  }

  async #advanceGc(member: number, target: bigint): Promise<boolean> {
    const floor = this.#highest.gc;
    const response = await this.#clients.ask(member, PD.AdvanceGCSafePoint, { header: this.#header, target });
    if (isOk(response)) this.#record('gc', response.newGcSafePoint, floor);
    return response !== undefined;
  }

  async #advanceBoth(member: number, safePoint: bigint): Promise<boolean> {
    const floor = this.#highest.gc;
    const response = await this.#clients.ask(member, PD.UpdateGCSafePoint, { header: this.#header, safePoint });
    if (isOk(response)) this.#record('gc', response.newSafePoint, floor);
    return response !== undefined;
  }

  #changeBarrier(prng: Prng, member: number, ts: bigint): Promise<boolean> {
    if (this.#possible.size > prng.int(0, BARRIERS_MAX)) return this.#delete(member, prng.pick([...this.#possible]));
    const api = prng.pick(['service', 'barrier', 'global'] as const);
    return this.#set(member, { id: `${api}-${++this.#count}`, ts, api });
  }

  async #set(member: number, barrier: Barrier): Promise<boolean> {
    const { id, ts, api } = barrier;
    const header = this.#header;
    let isHeld: boolean;
    if (api === 'service') {
      const request = { header, serviceId: utf8(id), ttl: TTL_SECONDS, safePoint: ts };
      const response = await this.#clients.ask(member, PD.UpdateServiceGCSafePoint, request);
      isHeld = isOk(response) && response.minSafePoint <= ts;
    } else {
      const request = { header, barrierId: id, barrierTs: ts, ttlSeconds: TTL_SECONDS };
      isHeld = isOk(
        await (api === 'global'
          ? this.#clients.ask(member, PD.SetGlobalGCBarrier, request)
          : this.#clients.ask(member, PD.SetGCBarrier, request)),
      );
    }
    this.#possible.add(barrier);
    if (isHeld) this.#held.add(barrier);
    return isHeld;
  }

  async #delete(member: number, barrier: Barrier): Promise<boolean> {
    const { id, api } = barrier;
    const header = this.#header;
    this.#held.delete(barrier);
    const response = await {
      service: () => this.#clients.ask(member, PD.UpdateServiceGCSafePoint, { header, serviceId: utf8(id), ttl: 0n }),
      barrier: () => this.#clients.ask(member, PD.DeleteGCBarrier, { header, barrierId: id }),
      global: () => this.#clients.ask(member, PD.DeleteGlobalGCBarrier, { header, barrierId: id }),
    }[api]();
    if (isOk(response)) this.#possible.delete(barrier);
    return response !== undefined;
  }
}
