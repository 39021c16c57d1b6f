/**
 * The minimum resolved timestamp of the cluster. Reads at or below it see all committed data. Stores report theirs
 * every second, and the minimum is persisted whenever it advances, so that it never regresses after a restart.
 */
import type { Clock } from '@tessera/env';
import * as metapb from '@tessera/proto/metapb';
import type { Keys } from '../state/keys.ts';
import { type PdStorage, readHex } from '../state/pd-storage.ts';
import type { RegionTree } from './region-tree.ts';
import type { StoreInfo, Stores } from './stores.ts';

/** The value that PD reports for a store that does not count towards the minimum. */
const NONE = 2n ** 64n - 1n;
/** Maximum time after startup to wait for all region leaders to report. */
const LEADERS_LATE_MS = 300_000;

export class MinResolvedTs {
  readonly #storage: PdStorage;
  readonly #key: string;
  readonly #stores: Stores;
  readonly #tree: RegionTree;
  readonly #clock: Clock;
  readonly #startedMs: number;
  #saved: bigint;
  #saving = false;

  constructor(storage: PdStorage, keys: Keys, clock: Clock, stores: Stores, tree: RegionTree) {
    this.#storage = storage;
    this.#key = keys.minResolvedTs;
    this.#stores = stores;
    this.#tree = tree;
    this.#clock = clock;
    this.#startedMs = clock.monotonicMs();
    this.#saved = readHex(storage.get(this.#key));
  }

  /** The cluster's minimum, or 0n before the first report. */
  get cluster(): bigint {
    return this.#saved;
  }

  /**
   * Returns the store's last reported value, or 0n if it has not reported. A store without leaders reports no progress
   * and would hold the minimum back forever, so it is excluded. TiFlash and tombstone stores are excluded too.
   */
  of(store: StoreInfo | undefined): bigint {
    if (store === undefined || store.meta.state === metapb.StoreState.Tombstone) return NONE;
    if (store.meta.labels.some(({ key, value }) => key === 'engine' && value.startsWith('tiflash'))) return NONE;
    return this.#tree.byStore.loadOf(store.meta.id).leaders === 0 ? NONE : store.minResolvedTs;
  }

  /** Persists the minimum if it has advanced. */
  save(): void {
    if (this.#saving || !this.#knowsLeaders()) return;
    let current = NONE;
    for (const store of this.#stores.all()) {
      const ts = this.of(store);
      if (ts < current) current = ts;
    }
    if (current === NONE || current <= this.#saved) return;
    this.#saving = true;
    this.#storage.writeThen([{ key: this.#key, value: current.toString(16) }], (written) => {
      this.#saving = false;
      if (written) this.#saved = current;
    });
  }

  /**
   * After PD starts, a store whose regions have not reported yet appears to have no leaders and would be wrongly
   * excluded.
   */
  #knowsLeaders(): boolean {
    if (this.#clock.monotonicMs() - this.#startedMs >= LEADERS_LATE_MS) return true;
    const known = this.#stores.all().reduce((sum, { meta }) => sum + this.#tree.byStore.loadOf(meta.id).leaders, 0);
    return known >= this.#tree.size;
  }
}
