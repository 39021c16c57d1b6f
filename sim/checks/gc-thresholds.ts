/**
 * Checks that a store's GC threshold covers the history that it may lack: what it has collected itself, also before a
 * restart, and what a leader had collected when it proposed an entry that the store has applied or has got in a snapshot.
 * A lower threshold shows in a read only if that is old, meets a collected version and precedes the store's next poll of PD.
 */
import type { Clock } from '@tessera/env';
import type { RaftStore } from '@tessera/raftstore';
import { TxnStorage } from '@tessera/storage';
import type { PlannedRun } from '../runner/planned-run.ts';
import { CheckFailure } from './check-failure.ts';
import type { StoreView } from './checkers.ts';

/** The entries of a region from `index` on were proposed after their leader had begun to collect up to `safePoint`. */
interface Claim {
  readonly term: number;
  readonly index: number;
  readonly safePoint: bigint;
}

/** Stores learn of a safe point within some hundred milliseconds of each other. */
const CHECK_MS = 20;

export class GcThresholds implements Disposable {
  readonly #run: PlannedRun;
  readonly #stores: ReadonlyMap<number, StoreView>;
  #isChecking = false;
  readonly #openGc = TxnStorage.prototype.openGc;
  /** The storage of each process, and the safe point up to which that process collects. */
  readonly #processes = new WeakMap<Clock, { readonly storage: TxnStorage; safePoint: bigint }>();
  /** The highest such safe point of each machine. */
  readonly #collected = new Map<number, bigint>();
  /** The claim of each region whose first entry is not applied yet, so that another term may replace it. */
  readonly #pending = new Map<number, Claim>();
  readonly #claims = new Map<number, Claim[]>();

  /** Observes the stores that start from now on. */
  constructor(run: PlannedRun, stores: ReadonlyMap<number, StoreView>) {
    this.#run = run;
    this.#stores = stores;
    const [openGc, processes] = [this.#openGc, this.#processes];
    const begin = (): void => {
      if (!this.#isChecking) this.#checkAll();
      this.#isChecking = true;
    };
    TxnStorage.prototype.openGc = function (options) {
      const process = { storage: this, safePoint: 0n };
      processes.set(options.clock, process);
      return openGc.call(this, {
        ...options,
        learned(safePoints) {
          process.safePoint = safePoints.safePoint;
          options.learned(safePoints);
          begin();
        },
      });
    };
  }

  [Symbol.dispose](): void {
    TxnStorage.prototype.openGc = this.#openGc;
  }

  #checkAll(): void {
    for (const store of this.#stores.values()) this.#check(store);
    this.#run.scheduler.after(CHECK_MS, () => this.#checkAll());
  }

  #check({ id, up, store }: StoreView): void {
    const process = up && store !== undefined ? this.#processes.get(store.env.clock) : undefined;
    if (store === undefined || process === undefined) return;
    if (process.safePoint > (this.#collected.get(id) ?? 0n)) this.#collected.set(id, process.safePoint);
    const threshold = process.storage.gcThreshold.safePoints.safePoint;
    const require = (safePoint: bigint, collector: string): void => {
      if (threshold >= safePoint) return;
      this.#run.fail(
        new CheckFailure('gc threshold', `store ${id} has ${threshold}, but ${collector} up to ${safePoint}`),
      );
    };
    require(this.#collected.get(id) ?? 0n, 'has collected');
    for (const { region, applied, initialized } of store.peers.values()) {
      const claim = initialized ? this.#claims.get(region.id)?.findLast(({ index }) => index <= applied) : undefined;
      if (claim === undefined) continue;
      require(claim.safePoint, `the leader of region ${region.id} has collected`);
    }
    this.#noteClaims(store, process.safePoint);
  }

  #noteClaims(store: RaftStore, safePoint: bigint): void {
    for (const { region, isLeader, term, applied, lastIndex } of store.peers.values()) {
      if (!isLeader) continue;
      const claims = this.#claims.getOrInsert(region.id, []);
      const pending = this.#pending.get(region.id);
      if (pending?.term === term) {
        if (applied < pending.index) continue;
        claims.push(pending);
        this.#pending.delete(region.id);
      }
      if (safePoint > (claims.at(-1)?.safePoint ?? 0n))
        this.#pending.set(region.id, { term, index: lastIndex + 1, safePoint });
    }
  }
}
