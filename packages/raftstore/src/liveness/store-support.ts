/**
 * Support between stores, after CockroachDB's store liveness. Every liveness heartbeat requests support from its
 * receiver, and reports the support that the sender gives in return.
 *
 * A store gives support in *epochs*. An epoch belongs to one run of the supported store, and ends only when that run
 * has sent nothing for an election timeout, counted in the supporter's ticks. No message can end it early, so a delayed
 * or duplicated liveness heartbeat is harmless. The supported store knows the send time of a request that arrived
 * during the epoch, and therefore a time on its own clock before which the epoch cannot end.
 */
import { LEASE_SHARE_MAX } from '../common/remote-stores.ts';
import type { Support } from '../peer/store-lease.ts';
import type { SupportFields } from './lease-message.ts';

export interface SupportOptions {
  /** The id of this run of the store. */
  readonly incarnation: number;
  readonly config: { readonly electionTicks: number; readonly tickMs: number; readonly leaseMs: number };
  /** Returns the number of ticks without a message after which support ends. It is at least `electionTicks`. */
  silentAfterTicks(storeId: number): number;
  /** Called when this store has ended an epoch. Its peers are no longer bound to that store's leaders. */
  withdrawn(storeId: number): void;
  /** Called when that store supports this one in a new epoch. Its peers must be fortified again. */
  renewed(storeId: number): void;
}

interface Given {
  readonly epoch: number;
  /** The supported run, and the send time of its latest request. */
  readonly run: number;
  requestMs: number;
  silentTicks: number;
  /**
   * Set when a liveness heartbeat came from another run, or without a request. Messages then no longer extend the
   * epoch.
   */
  isExpiring: boolean;
}

interface Received {
  epoch: number;
  untilMs: number;
  requestMs: number;
}

export class StoreSupport {
  readonly #options: SupportOptions;
  readonly #given = new Map<number, Given>();
  readonly #received = new Map<number, Received>();
  /** Starts at a random number, so that a restarted store does not repeat an epoch. */
  #lastEpoch: number;

  constructor(options: SupportOptions) {
    this.#options = options;
    this.#lastEpoch = options.incarnation;
  }

  /** The epoch in which this store supports `storeId`, or 0 if it does not or is about to stop. */
  epochFor(storeId: number): number {
    const given = this.#given.get(storeId);
    return given === undefined || given.isExpiring ? 0 : given.epoch;
  }

  /** The support from `storeId`. Undefined until it has given some. */
  from(storeId: number): Support | undefined {
    return this.#received.get(storeId);
  }

  // HOT: every message passes here.
  recordContact(storeId: number): void {
    const given = this.#given.get(storeId);
    if (given !== undefined && !given.isExpiring) given.silentTicks = 0;
  }

  tick(): void {
    for (const [storeId, given] of this.#given) {
      if (++given.silentTicks < this.#options.silentAfterTicks(storeId)) continue;
      this.#given.delete(storeId);
      this.#options.withdrawn(storeId);
    }
  }

  fieldsFor(storeId: number, nowMs: number): SupportFields {
    const given = this.#given.get(storeId);
    const { electionTicks, tickMs } = this.#options.config;
    return {
      sentMs: nowMs,
      epoch: given?.epoch ?? 0,
      supportedRun: given?.run ?? 0,
      supportedMs: given?.requestMs ?? 0,
      // The first tick may follow the request immediately.
      durationMs: (electionTicks - 1) * tickMs,
    };
  }

  /**
   * Handles a liveness heartbeat from run `run` of the store. `fields` is undefined if that run has no store leases.
   */
  onLivenessHeartbeat(storeId: number, run: number, fields: SupportFields | undefined, nowMs: number): void {
    this.#onRequest(storeId, run, fields?.sentMs);
    if (fields !== undefined) this.#onSupport(storeId, fields, nowMs);
  }

  #onRequest(storeId: number, run: number, requestMs: number | undefined): void {
    const given = this.#given.get(storeId);
    if (given === undefined) {
      if (requestMs === undefined) return;
      this.#given.set(storeId, { epoch: ++this.#lastEpoch, run, requestMs, silentTicks: 0, isExpiring: false });
    } else if (given.run !== run || requestMs === undefined) given.isExpiring = true;
    else if (!given.isExpiring) {
      given.requestMs = Math.max(given.requestMs, requestMs);
      given.silentTicks = 0;
    }
  }

  #onSupport(storeId: number, { epoch, supportedRun, supportedMs, durationMs }: SupportFields, nowMs: number): void {
    if (epoch === 0 || supportedRun !== this.#options.incarnation || supportedMs > nowMs) return;
    let received = this.#received.get(storeId);
    if (received === undefined) {
      received = { epoch: 0, untilMs: 0, requestMs: supportedMs };
      this.#received.set(storeId, received);
    }
    if (supportedMs < received.requestMs) return;
    const isNew = received.epoch !== epoch;
    received.epoch = epoch;
    received.requestMs = supportedMs;
    received.untilMs = supportedMs + Math.min(this.#options.config.leaseMs, durationMs * LEASE_SHARE_MAX);
    if (isNew) this.#options.renewed(storeId);
  }
}
