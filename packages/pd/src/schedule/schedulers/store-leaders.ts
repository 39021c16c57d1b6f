/** Moves all leaders off some stores (evict-leader) or to them (grant-leader): before maintenance, or for a test. */

import { plural } from '@tessera/base';
import { Priority } from '../operator.ts';
import {
  freeRegions,
  leaderCandidates,
  leastLeaders,
  type Run,
  type Scheduler,
  type SchedulerConfig,
  SchedulerError,
  transferLeader,
} from './scheduler.ts';

export const EVICT_LEADER = 'evict-leader-scheduler';
export const GRANT_LEADER = 'grant-leader-scheduler';
/** Transfers per run and store. The batch is small so that the clients' region caches can keep up. */
const DEFAULT_BATCH = 3;
const MAX_BATCH = 10;

class StoreLeaders {
  readonly kind = 'leader';
  readonly name: string;
  readonly stores = new Set<number>();

  constructor(name: string) {
    this.name = name;
  }

  /** TiKV PD lists the key ranges that the scheduler covers on each store. Here it always covers all keys. */
  get shown(): SchedulerConfig {
    const { stores: _, ...settings } = this.config;
    const everything = [{ 'start-key': '', 'end-key': '' }];
    return { 'store-id-ranges': Object.fromEntries([...this.stores].map((id) => [id, everything])), ...settings };
  }

  get config(): SchedulerConfig {
    return { stores: [...this.stores].sort((a, b) => a - b) };
  }

  configure({ stores }: SchedulerConfig): void {
    if (!Array.isArray(stores) || stores.length === 0 || !stores.every((id) => Number.isSafeInteger(id) && id > 0)) {
      throw new SchedulerError(`${this.name} requires a store ID`);
    }
    this.stores.clear();
    for (const id of stores as number[]) this.stores.add(id);
  }
}

export class EvictLeader extends StoreLeaders implements Scheduler {
  #batch = DEFAULT_BATCH;

  constructor() {
    super(EVICT_LEADER);
  }

  override get config(): SchedulerConfig {
    return { ...super.config, batch: this.#batch };
  }

  override configure(changes: SchedulerConfig): void {
    const { batch = this.#batch } = changes;
    if (typeof batch !== 'number' || !Number.isInteger(batch) || batch < 1 || batch > MAX_BATCH) {
      throw new SchedulerError(`batch is invalid, it should be in [1, ${MAX_BATCH}]`);
    }
    super.configure(changes);
    this.#batch = batch;
  }

  get evicts(): ReadonlySet<number> {
    return this.stores;
  }

  run(run: Run): string {
    const whys: string[] = [];
    for (const storeId of this.stores) {
      const left = run.view.tree.byStore.loadOf(storeId).leaders;
      const why = left === 0 ? '' : evictLeaders(run, storeId, 'evict-leader', this.#batch);
      whys.push(
        left === 0 ? `store ${storeId} has no leaders` : `store ${storeId}: ${plural(left, 'leader')} left${why}`,
      );
    }
    return whys.join('; ');
  }
}

/** Starts up to `batch` transfers. Returns '' on success, and otherwise the obstacle, prefixed with a comma. */
export function evictLeaders(run: Run, storeId: number, desc: string, batch: number): string {
  let why = ', none of the sampled leaders can move now';
  let started = 0;
  for (const region of freeRegions(run, storeId, 'leader')) {
    const target = leastLeaders(run.view, leaderCandidates(run.view, region));
    if (target === undefined) continue;
    const about = { priority: Priority.urgent, reason: `${desc}-scheduler evicts leaders from store ${storeId}` };
    const refused = run.add(transferLeader(desc, region, target, about), region);
    if (refused !== undefined) return `, ${refused}`;
    why = '';
    if (++started === batch) break;
  }
  return why;
}

export class GrantLeader extends StoreLeaders implements Scheduler {
  constructor() {
    super(GRANT_LEADER);
  }

  run(run: Run): string {
    const whys: string[] = [];
    for (const storeId of this.stores) whys.push(`store ${storeId}: ${grant(run, storeId)}`);
    return whys.join('; ');
  }
}

function grant(run: Run, storeId: number): string {
  const { view } = run;
  if (view.tree.byStore.regionsOf(storeId, 'follower').length === 0) return 'it already leads all of its regions';
  for (const region of freeRegions(run, storeId, 'follower')) {
    const target = leaderCandidates(view, region).find(({ id }) => id === storeId);
    if (target === undefined) continue;
    const about = { priority: Priority.high, reason: `${GRANT_LEADER} moves leaders to store ${storeId}` };
    const refused = run.add(transferLeader('grant-leader', region, target, about), region);
    return refused ?? 'transferring leaders to it';
  }
  return 'none of the sampled regions can move now';
}
