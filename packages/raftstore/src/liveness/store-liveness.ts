/**
 * Tracks which other stores are alive. Each store sends a liveness heartbeat every few ticks, so idle regions need
 * no heartbeats of their own.
 *
 * A store is unreachable (`silent`) when it has sent nothing for an election timeout. The timeout is counted in local
 * ticks, so that a store that was paused does not consider all other stores down. Any message resets it, so an
 * unreachable store cannot have renewed a lease through this store.
 */
export interface LivenessEvents {
  /** Called when the store has sent nothing for an election timeout. */
  silent(storeId: number): void;
  /** Called when an unreachable store sends a message again. */
  back(storeId: number): void;
  /** Called when the store has restarted. Its peers have lost their roles and leases. */
  restarted(storeId: number): void;
}

interface Known {
  silentTicks: number;
  /** Whether the store has been reported as unreachable. */
  silent: boolean;
  lastContactMs: number;
  /** The id of the store's current run, or 0 if it is not known yet. */
  incarnation: number;
}

export class StoreLiveness {
  readonly #known = new Map<number, Known>();
  readonly #silentAfterTicks: (storeId: number) => number;
  readonly #events: LivenessEvents;

  /** `silentAfterTicks` returns the longer of that store's and this store's election timeouts. */
  constructor(silentAfterTicks: (storeId: number) => number, events: LivenessEvents) {
    this.#silentAfterTicks = silentAfterTicks;
    this.#events = events;
  }

  isAlive(storeId: number): boolean {
    return this.#known.get(storeId)?.silent !== true;
  }

  /** The monotonic time of the last message from the store, or 0 if there was none. */
  lastContactMs(storeId: number): number {
    return this.#known.get(storeId)?.lastContactMs ?? 0;
  }

  // HOT: every message passes here.
  recordContact(storeId: number, nowMs: number): void {
    const known = this.#of(storeId);
    known.lastContactMs = nowMs;
    if (known.silentTicks === 0) return;
    known.silentTicks = 0;
    if (!known.silent) return;
    known.silent = false;
    this.#events.back(storeId);
  }

  /** Records the incarnation from a liveness heartbeat, and reports a restart if it has changed. */
  named(storeId: number, incarnation: number): void {
    const known = this.#of(storeId);
    const before = known.incarnation;
    known.incarnation = incarnation;
    if (before !== 0 && before !== incarnation) this.#events.restarted(storeId);
  }

  /** Counts one tick for `stores`, the stores that share regions with this one. */
  tick(stores: Iterable<number>): void {
    for (const storeId of stores) {
      const known = this.#of(storeId);
      // The timeout may have changed since the last tick.
      if (++known.silentTicks < this.#silentAfterTicks(storeId) || known.silent) continue;
      known.silent = true;
      this.#events.silent(storeId);
    }
  }

  #of(storeId: number): Known {
    let known = this.#known.get(storeId);
    if (known === undefined) {
      known = { silentTicks: 0, silent: false, lastContactMs: 0, incarnation: 0 };
      this.#known.set(storeId, known);
    }
    return known;
  }
}
