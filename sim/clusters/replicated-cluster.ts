/** The setup and the measurements that the scripted availability tests share. All times are virtual. */
import { CalmCluster, type CalmOptions } from './calm-cluster.ts';

interface RegionJson {
  readonly id: number;
  readonly leader: { readonly store_id: number };
  readonly peers: readonly { readonly store_id: number; readonly role_name: string }[];
}

export const STORES = [1, 2, 3];
export const except = (storeId: number): number[] => STORES.filter((id) => id !== storeId);
export const regionOf = (cluster: CalmCluster): Promise<RegionJson> => cluster.http<RegionJson>('/region/key/k');

/** The machine of the leader. Stores start one after the other, so their ids ascend with their machines. */
export async function leaderOf(cluster: CalmCluster): Promise<number> {
  const { leader, peers } = await regionOf(cluster);
  return peers.filter((peer) => peer.store_id <= leader.store_id).length;
}

/** One region with three voters, whose leader the client has cached. */
export async function replicatedCluster(options: Partial<CalmOptions> = {}): Promise<CalmCluster> {
  const cluster = await CalmCluster.start({
    seed: 1,
    pd: { 'schedule.leader-schedule-limit': 0 },
    stores: STORES.map(() => ({})),
    ...options,
  });
  await untilVoters(cluster, Math.min(3, options.stores?.length ?? 3));
  await cluster.pass(6000);
  await cluster.wait(cluster.client.raw.put('k', 'before'));
  return cluster;
}

export async function durationMs(cluster: CalmCluster, operation: Promise<unknown>): Promise<number> {
  const startMs = cluster.scheduler.nowMs;
  await cluster.wait(operation);
  return cluster.scheduler.nowMs - startMs;
}

export async function untilVoters(cluster: CalmCluster, count: number): Promise<void> {
  while ((await regionOf(cluster)).peers.filter(({ role_name: role }) => role === 'Voter').length < count) {
    await cluster.pass(1000);
  }
}

/** Starts a call every 100 ms, whether or not the earlier ones have finished. */
export class SteadyCalls {
  readonly errors: unknown[] = [];
  readonly #cluster: CalmCluster;
  readonly #calls: { readonly startMs: number; endMs?: number }[] = [];
  #isStopped = false;

  constructor(cluster: CalmCluster, call: (sequence: number) => Promise<unknown>) {
    this.#cluster = cluster;
    cluster.every(100, () => {
      if (this.#isStopped) return;
      const record: { startMs: number; endMs?: number } = { startMs: cluster.scheduler.nowMs };
      void call(this.#calls.push(record))
        .catch((error: unknown) => this.errors.push(error))
        .then(() => {
          record.endMs = cluster.scheduler.nowMs;
        });
    });
  }

  /** Returns the longest latency of the calls that started after `sinceMs`, including those in flight. */
  longestMs(sinceMs = 0): number {
    const { nowMs } = this.#cluster.scheduler;
    const calls = this.#calls.filter(({ startMs }) => startMs >= sinceMs);
    return Math.round(Math.max(...calls.map(({ startMs, endMs = nowMs }) => endMs - startMs)));
  }

  stop(): void {
    this.#isStopped = true;
  }
}
