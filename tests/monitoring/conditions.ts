/** Conditions that a cluster can get into, each with the alerts that it must fire. Names without a prefix are ours. */
import { must, Prng, utf8 } from '@tessera/base';
import { GrpcClient } from '@tessera/grpc';
import { Tikv } from '@tessera/proto/tikvpb';
import { GIB, keyOf, MINUTE, type ScrapedCluster, type ScrapedOptions, type Server } from './scraped-cluster.ts';

export interface Condition extends ScrapedOptions {
  /** No alert at all may fire if the list is empty. */
  readonly alerts: readonly string[];
  cause(cluster: ScrapedCluster): Promise<void>;
}

interface RegionJson {
  readonly id: number;
  readonly epoch: { readonly conf_ver: number; readonly version: number };
  readonly leader: { readonly store_id: number };
  readonly peers: readonly { readonly id: number; readonly store_id: number }[];
}

/** The alerts on regions need more than 100. */
const REGIONS = 110;
const NO_MOVES = { 'schedule.merge-schedule-limit': 0, 'schedule.leader-schedule-limit': 0 };
const SMALL_MEMTABLES = { 'rocksdb.defaultcf.write-buffer-size': '1MiB' };
const random = new Prng(1);

function noise(length: number): Uint8Array {
  return random.fill(new Uint8Array(length));
}

async function regionsOf(cluster: ScrapedCluster): Promise<readonly RegionJson[]> {
  return (await cluster.api<{ regions: RegionJson[] }>('/pd/api/v1/regions')).regions;
}

/** Returns the region of the keys from {@link keyOf}, and two of its stores. */
async function byRole(cluster: ScrapedCluster) {
  const region = await cluster.api<RegionJson>('/pd/api/v1/region/key/key');
  const leader = must(
    cluster.stores.find(({ id }) => id === region.leader.store_id),
    'the region has a leader',
  );
  const follower = must(
    cluster.stores.find((store) => store !== leader),
    'the region has a follower',
  );
  return { region, leader, follower };
}

async function pdFollower(cluster: ScrapedCluster) {
  const { name } = await cluster.api<{ name: string }>('/pd/api/v1/leader');
  return must(
    cluster.pds.find((pd) => pd.name !== name),
    'PD has a follower',
  );
}

/** Writes 200 KB in each interval, half of which goes to the write CF. */
function fillMemtables(cluster: ScrapedCluster, intervalMs = 1000): void {
  const [small, large] = [noise(200), noise(100_000)];
  cluster.repeat(intervalMs, (round) =>
    cluster.client.transaction(async (txn) => {
      for (let i = 0; i < 400; i++) await txn.put(keyOf(i * 1000 + (round % 1000)), small);
      await txn.put(`large-${round % 50}`, large);
    }),
  );
}

/** Sends a store a coprocessor request for the checksum of the region every few seconds. */
async function scanFor(durationMs: number, cluster: ScrapedCluster, region: RegionJson, store: Server): Promise<void> {
  const context = {
    regionId: region.id,
    regionEpoch: { confVer: region.epoch.conf_ver, version: region.epoch.version },
    peer: { id: region.peers.find(({ store_id }) => store_id === store.id)?.id, storeId: store.id },
    replicaRead: true,
  };
  const ranges = [{ start: utf8('key'), end: utf8('kez') }];
  const grpc = new GrpcClient({ ...cluster.env, host: '127.0.0.1', port: store.port });
  cluster.repeat(5000, () => grpc.unary(Tikv.Coprocessor, { context, tp: 105, startTs: 1n, ranges }));
  await cluster.sleep(durationMs);
  grpc.close();
}

export const CONDITIONS: Readonly<Record<string, Condition>> = {
  healthy: {
    alerts: [],
    pds: 3,
    pdConfig: { 'gc.run-interval': '1m' },
    storeConfig: SMALL_MEMTABLES,
    async cause(cluster) {
      await cluster.split(10);
      fillMemtables(cluster, 10_000);
      cluster.repeat(1000, () => cluster.client.transaction((txn) => txn.get(keyOf(0))));
      await cluster.sleep(12 * MINUTE);
    },
  },
  // TiDB sets its first safe point after more than ten minutes.
  'snapshots-before-gc': {
    alerts: [],
    pdConfig: { ...NO_MOVES, 'gc.enable': false, 'replication.max-replicas': 1 },
    async cause(cluster) {
      await cluster.split(20);
      cluster.repeat(100, (round) => cluster.put(keyOf(round % 20)));
      await cluster.sleep(20_000);
      await cluster.api('/pd/api/v1/config', { 'max-replicas': 3 });
      await cluster.sleep(8 * MINUTE);
    },
  },
  'lost-store': {
    alerts: [
      'PD_cluster_lost_connect_tikv_nums',
      'PD_cluster_unhealthy_tikv_nums',
      'PD_cluster_down_tikv_nums',
      'PD_down_peer_region_nums',
      'PD_pending_peer_region_count',
      'PD_no_store_for_making_replica',
      'TiKV_server_report_failure_msg_total',
      'StoreAway',
    ],
    pdConfig: { ...NO_MOVES, 'schedule.max-store-down-time': '13m' },
    storeConfig: { 'raftstore.raft-log-gc-count-limit': 20, 'raftstore.raft-log-gc-threshold': 10 },
    async cause(cluster) {
      await cluster.split(REGIONS);
      await cluster.stores[2].stop();
      cluster.repeat(100, (round) => cluster.put(keyOf(round % REGIONS)));
      await cluster.sleep(16 * MINUTE);
    },
  },
  'lagging-replica': {
    alerts: ['TiKV_raft_log_lag'],
    async cause(cluster) {
      await (await byRole(cluster)).follower.stop();
      cluster.repeat(20, (round) => cluster.put(keyOf(round)));
      await cluster.sleep(3 * MINUTE);
    },
  },
  'too-few-stores': {
    alerts: ['PD_miss_peer_region_count', 'PD_no_store_for_making_replica'],
    pdConfig: NO_MOVES,
    async cause(cluster) {
      await cluster.split(REGIONS);
      await cluster.api('/pd/api/v1/config', { 'max-replicas': 5 });
      await cluster.sleep(3 * MINUTE);
    },
  },
  'full-disks': {
    alerts: ['PD_cluster_low_space', 'TiKV_low_space', 'TiKV_space_used_more_than_80%'],
    async cause(cluster) {
      // PD would not have placed replicas on such small stores.
      for (const store of cluster.stores) {
        await store.stop();
        await store.start({ 'raftstore.capacity': '16MiB' });
      }
      const value = noise(250_000);
      cluster.repeat(1000, (round) => cluster.put(keyOf(round), value));
      await cluster.sleep(3 * MINUTE);
    },
  },
  'slow-pd-disk': {
    alerts: ['PD_etcd_write_disk_latency'],
    pds: 3,
    async cause(cluster) {
      (await pdFollower(cluster)).syncMs = 1500;
      await cluster.sleep(3 * MINUTE);
    },
  },
  'slow-pd-network': {
    alerts: ['PD_etcd_network_peer_latency'],
    pds: 3,
    async cause(cluster) {
      (await pdFollower(cluster)).sendMs = 1500;
      await cluster.sleep(3 * MINUTE);
    },
  },
  'slow-store-disks': {
    alerts: [
      'PD_cluster_slow_tikv_nums',
      'TiKV_raft_append_log_duration_secs',
      'TiKV_async_request_write_duration_seconds',
      'TiKV_scheduler_latch_wait_duration_seconds',
      'TiKV_scheduler_command_duration_seconds',
    ],
    async cause(cluster) {
      for (const store of cluster.stores) store.syncMs = 1500;
      cluster.repeat(1000, () => cluster.put('contended'));
      await cluster.sleep(6 * MINUTE);
    },
  },
  'slow-leader-disk': {
    alerts: ['TiKV_raft_apply_log_duration_secs'],
    async cause(cluster) {
      cluster.repeat(200, (round) => cluster.put(keyOf(round)));
      for (let i = 0; i < 18; i++) {
        const { leader } = await byRole(cluster);
        for (const store of cluster.stores) store.syncMs = store === leader ? 1500 : 0;
        await cluster.sleep(10_000);
      }
    },
  },
  'queued-commands': {
    alerts: ['TiKV_scheduler_context_total'],
    async cause(cluster) {
      await cluster.sleep(MINUTE);
      for (const store of cluster.stores) store.syncMs = 3000;
      cluster.repeat(2000, (round) =>
        Promise.allSettled(Array.from({ length: 800 }, (_, i) => cluster.put(keyOf(round * 800 + i)))),
      );
      await cluster.sleep(2 * MINUTE);
    },
  },
  'slow-follower-reads': {
    alerts: ['TiKV_async_request_snapshot_duration_seconds'],
    pdConfig: NO_MOVES,
    async cause(cluster) {
      const { region, follower } = await byRole(cluster);
      follower.sendMs = 1500;
      await scanFor(3 * MINUTE, cluster, region, follower);
    },
  },
  'slow-reads': {
    alerts: ['TiKV_coprocessor_request_wait_seconds'],
    pdConfig: NO_MOVES,
    storeConfig: SMALL_MEMTABLES,
    async cause(cluster) {
      const { region, leader } = await byRole(cluster);
      fillMemtables(cluster, 3000);
      await cluster.sleep(MINUTE);
      leader.sstReadMs = 4000;
      await scanFor(4 * MINUTE, cluster, region, leader);
    },
  },
  'slow-flushes': {
    alerts: ['TiKV_write_stall'],
    storeConfig: SMALL_MEMTABLES,
    async cause(cluster) {
      await cluster.sleep(MINUTE);
      for (const store of cluster.stores) store.sstWriteMs = 4000;
      fillMemtables(cluster);
      await cluster.sleep(4 * MINUTE);
    },
  },
  'no-gc': {
    alerts: ['TiKV_GC_can_not_work'],
    pdConfig: { 'gc.enable': false },
    storeConfig: SMALL_MEMTABLES,
    async cause(cluster) {
      fillMemtables(cluster, 3000);
      await cluster.sleep(9 * MINUTE);
    },
  },
  'large-region': {
    alerts: ['TiKV_approximate_region_size'],
    pdConfig: { 'replication.max-replicas': 1 },
    storeConfig: { 'coprocessor.region-split-size': '4GiB' },
    async cause(cluster) {
      const value = new Uint8Array(GIB / 1024);
      for (let i = 0; i < 1100; i++) await cluster.put(keyOf(i), value);
      cluster.repeat(1000, () => cluster.put(keyOf(0)));
      await cluster.sleep(4 * MINUTE);
    },
  },
  corruption: {
    alerts: ['TiKV_critical_error'],
    storeConfig: SMALL_MEMTABLES,
    async cause(cluster) {
      fillMemtables(cluster);
      await cluster.sleep(20_000);
      cluster.stores[2].corruptsSstFile = true;
      await cluster.sleep(MINUTE);
    },
  },
  'leaders-leave': {
    alerts: ['TiKV_leader_drops'],
    pdConfig: NO_MOVES,
    async cause(cluster) {
      await cluster.split(REGIONS);
      const { follower } = await byRole(cluster);
      for (const { id } of await regionsOf(cluster)) {
        await cluster.api('/pd/api/v1/operators', { name: 'transfer-leader', region_id: id, to_store_id: follower.id });
        await cluster.sleep(1000);
      }
    },
  },
  restarts: {
    alerts: ['PD_node_restart', 'PD_leader_change', 'TiKV_node_restart'],
    pds: 3,
    async cause(cluster) {
      for (const server of [...cluster.pds, cluster.stores[0]]) {
        await cluster.sleep(MINUTE);
        await server.stop();
        await server.start();
      }
      await cluster.sleep(2 * MINUTE);
    },
  },
  'clock-step': {
    alerts: ['PD_system_time_slow'],
    async cause(cluster) {
      await cluster.sleep(MINUTE);
      cluster.pds[0].clockOffsetMs = -10 * MINUTE;
      await cluster.sleep(2 * MINUTE);
    },
  },
  'cpu-and-memory': {
    alerts: [
      'PD_cpu_quota',
      'PD_memory_quota',
      'TiKV_cpu_quota',
      'TiKV_memory_quota',
      'TiKV_memory_used_too_fast',
      'StoreSaturated',
    ],
    async cause(cluster) {
      cluster.pds[0].busyCores = 0.9;
      cluster.pds[0].usedBytes = 14 * GIB;
      cluster.stores[0].busyCores = 1;
      cluster.stores[0].helperCores = 2.5;
      for (let minute = 0; minute < 12; minute++) {
        cluster.stores[0].usedBytes += 1.2 * GIB;
        await cluster.sleep(MINUTE);
      }
    },
  },
};
