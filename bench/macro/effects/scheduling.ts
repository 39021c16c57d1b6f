/** The effects of the features that split, merge and place regions. */

import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { op } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { open } from '@tessera/kv';
import { LOADS, MINUTE_MS } from '../../../sim/balance/loads.ts';
import { type Cluster, type Member, pause, type RegionView } from '../../../tests/support/cluster.ts';
import { eventually } from '../../../tests/support/eventually.ts';
import { keyOf, post, splitAt } from '../../harness/many-regions.ts';
import { cpuUsOf } from '../../harness/server-process.ts';
import { runForecastTrial } from '../forecast.ts';
import { createTable } from '../neighbors/kinds.ts';
import {
  command,
  configure,
  type Effect,
  filesMib,
  growth,
  metric,
  repeat,
  settled,
  sideBySide,
  start,
  sum,
  TIMEOUT_MS,
  times,
  underLoad,
} from './effect.ts';

/** PD counts reports, so it reacts five times as fast as with the default interval. */
const FAST_HEARTBEATS = `raftstore.pd-store-heartbeat-tick-interval = "2s"
raftstore.pd-heartbeat-tick-interval = "2s"
`;
const FAST_SIZE_CHECKS = `${FAST_HEARTBEATS}raftstore.split-region-check-tick-interval = "1s"
raftstore.region-split-check-diff = "1MiB"
`;

const startKeyOf = ({ start_key = '' }: RegionView): string => Buffer.from(start_key, 'hex').toString();
const logged = ({ logFile }: Member, pattern: RegExp): string[] => readFileSync(logFile, 'utf8').match(pattern) ?? [];
const countRegions = async (cluster: Cluster): Promise<number> => (await cluster.regions()).length;

const loadSplit: Effect = {
  name: 'load-split',
  feature: 'Load-based splitting',
  measured: [
    "The busiest of three stores' share (%) of the CPU time after 40 s of full scans of a small table. Heartbeats of 2 s, `split.byte-threshold` of 2 MiB",
    'Splits of that table',
  ],
  baseline: 'Splits and balancing off',
  async measure(parts) {
    const storeConfig = `${FAST_HEARTBEATS}split.byte-threshold = "1TB"\nsplit.region-cpu-overload-threshold-ratio = 0`;
    const { cluster, client } = await start(parts, { stores: 3, storeConfig });
    const query = (await createTable(client, 'items', 10_000)).filter({ note: op.like('%y%') });
    const regions = await countRegions(cluster);
    const after = async (waitMs: number): Promise<number[]> => {
      await pause(waitMs);
      const usedUs = await Promise.all(
        cluster.stores.map(({ pid }) =>
          growth(
            () => cpuUsOf(pid),
            () => pause(6000),
          ),
        ),
      );
      return [(100 * Math.max(...usedUs)) / sum(usedUs), (await countRegions(cluster)) - regions];
    };
    const scan = () => Promise.all([query.count(), pause(100)]);
    const off = await underLoad(3, scan, () => after(4000));
    for (const store of cluster.stores) await configure(store, { 'split.byte-threshold': '2MiB' });
    await post(cluster, 'config', { 'leader-schedule-limit': 4, 'hot-region-schedule-limit': 4 });
    return [await underLoad(3, scan, () => after(40_000)), off];
  },
};

const leaderBalance: Effect = {
  name: 'leader-balance',
  feature: 'Leader balance after a restart',
  measured:
    'The busy regions that one of three stores leads 20 s after its restart, if 30 of 90 are busy. Heartbeats of 2 s',
  baseline: 'Before the restart',
  lane: 'waiting',
  async measure(parts) {
    const { cluster, client, store } = await start(parts, { stores: 3, storeConfig: FAST_HEARTBEATS, pdConfig: '' });
    await splitAt(
      cluster,
      times(89, (i) => keyOf(i + 1)),
    );
    const busy = times(30, (i) => keyOf(3 * i + 1));
    const keys = busy.flatMap((prefix) => times(100, (i) => `${prefix}/${i}`));
    await client.raw.batchPut(keys.map((key) => [key, 'value'] as const));
    const id = await cluster.idOf(store);
    const led = async (): Promise<number> => {
      await pause(20_000);
      return (await cluster.regions()).filter((one) => one.leader?.store_id === id && busy.includes(startKeyOf(one)))
        .length;
    };
    const read = () => Promise.all([client.raw.batchGet(keys), pause(500)]);
    return await underLoad(1, read, async () => {
      const before = await led();
      await store.stop('SIGTERM');
      await store.start();
      return [await led(), before];
    });
  },
};

const priorities: Effect = {
  name: 'priorities',
  feature: 'Scheduler priorities',
  measured:
    'With `balance-region` first, how many of five moves to an empty store balance size instead of load, after the first burst. Heartbeats of 2 s',
  baseline: 'The default order',
  lane: 'waiting',
  measure: sideBySide(async (parts, isOn) => {
    // Both sides begin with all regions on the first store, and balance only when PD knows the load of both stores.
    const { cluster, client } = await start(parts, { stores: 2, replicas: 1, storeConfig: FAST_SIZE_CHECKS });
    if (isOn) await post(cluster, 'config', { 'scheduler-priorities': ['balance-region', 'balance-hot-region'] });
    await post(cluster, 'stores/limit', { rate: 4 });
    await splitAt(cluster, times(49, keyOf));
    // Regions of up to 1 MiB are exempt from the store limit for which the schedulers compete.
    const filler = randomBytes(2_200_000);
    await repeat(48, 1, (i) => client.raw.put(keyOf(i), filler));
    const keys = times(3000, (i) => `${keyOf(i % 48)}/${i}`);
    const filled = (await cluster.regions()).filter((one) => startKeyOf(one).startsWith('region/')).slice(0, 48);
    // The limit allows a burst of five moves.
    const moves = (): string[] =>
      logged(cluster.pd, /operator started.*mv peer.*/g)
        .filter((line) => filled.some(({ id }) => line.includes(`[region=${id}]`)))
        .slice(5, 10);
    const read = () => Promise.all([client.raw.batchGet(keys), pause(500)]);
    return await underLoad(1, read, async () => {
      await pause(30_000);
      await post(cluster, 'config', { 'region-schedule-limit': 2048, 'hot-region-schedule-limit': 4 });
      await eventually(() => moves().length === 5, { timeoutMs: TIMEOUT_MS });
      return moves().filter((line) => line.includes('"balance-region')).length;
    });
  }),
};

/** The busy regions peak at six different times of a day, which is compressed into ten minutes. */
function forecast(name: string, busyRegions: number, fromMinute: number, toMinute: number): Effect {
  return {
    name,
    feature: 'Learned scheduling',
    measured: [
      `The load of the busiest of three stores divided by the mean, if ${busyRegions} regions peak at six different times of a period of ten minutes. Minutes ${fromMinute} to ${toMinute}`,
      'Moves in those minutes',
      'Transfers by the forecast scheduler in the whole run',
    ],
    baseline: 'The default schedulers',
    lane: `learning ${name}`,
    measure: sideBySide(async (parts, isOn) => {
      const { cluster } = await start(parts, { stores: 3, pdConfig: '' });
      const days = LOADS.days.make(1);
      const trial = {
        load: (region: number, atMs: number): number => (region <= busyRegions ? days(region, atMs) : 0),
        warmUpMs: MINUTE_MS / 2,
        learnedMs: fromMinute * MINUTE_MS,
        endMs: toMinute * MINUTE_MS,
      };
      const { imbalanceMean, moves } = await runForecastTrial(cluster, trial, isOn);
      return [imbalanceMean, moves, logged(cluster.pd, /operator started.*forecast-leader/g).length];
    }),
  };
}

const splitAndMerge: Effect = {
  name: 'split-merge',
  feature: 'Batch split and region merge',
  measured: [
    'Regions for 32 MiB at a split size of 4 MiB',
    'Split commands that create those regions',
    'Regions after a return to the default sizes, with no merge delay',
  ],
  baseline: 'One key per split, and no merges',
  lane: 'waiting',
  measure: sideBySide(async (parts, isOn) => {
    const { cluster, client, store } = await start(parts, {
      storeConfig: `${FAST_SIZE_CHECKS}${isOn ? '' : 'coprocessor.batch-split-limit = 1'}`,
      pdConfig: 'schedule.split-merge-interval = "1s"\nschedule.max-merge-region-size = 0',
    });
    const write = (mib: number) =>
      client.raw.batchPut(times(128, (i) => [keyOf(128 * mib + i), randomBytes(8192)] as const));
    await repeat(30, 1, write);
    const commands = (): number => logged(store, /"region split"/g).length;
    const commandsBefore = commands();
    await configure(store, { 'coprocessor.region-split-size': '4MiB', 'coprocessor.region-max-size': '6MiB' });
    await Promise.all([write(30), write(31)]);
    const regions = async (): Promise<number> =>
      1 + (await cluster.regions()).filter((one) => startKeyOf(one).startsWith('region/')).length;
    await settled(regions, (count) => count >= 7);
    await pause(3000);
    const split = [await regions(), commands() - commandsBefore];
    await configure(store, { 'coprocessor.region-split-size': '96MiB', 'coprocessor.region-max-size': '144MiB' });
    if (isOn) await post(cluster, 'config', { 'max-merge-region-size': 20 });
    await pause(10_000);
    return [...split, await settled(regions, (count) => count === 1 || !isOn)];
  }),
};

const placement: Effect = {
  name: 'placement',
  feature: 'Placement rules and scattering',
  measured: [
    'How many of two placed objects (a table and a namespace) the chosen store serves. One replica, no balancing',
    'The highest number of 12 new regions on one of three stores',
  ],
  baseline: 'Before the commands',
  lane: 'waiting',
  async measure(parts) {
    const { cluster, client } = await start(parts, { stores: 3, replicas: 1 });
    const table = await createTable(client, 'items', 10);
    const shop = parts.use(await open(`tessera://${cluster.pd.address}`, { app: 'shop' }));
    const reads = () => metric(cluster.stores.slice(2), 'tikv_raftstore_local_read_executed_requests');
    const served = async (): Promise<number> => {
      const counts = [await growth(reads, () => table.get(1)), await growth(reads, () => shop.get(['key']))];
      return counts.filter((count) => count > 0).length;
    };
    const keys = times(13, keyOf);
    await splitAt(
      cluster,
      keys.map((key) => encodeBytes(Buffer.from(key))),
    );
    const fresh = async () =>
      (await cluster.regions()).filter((one) => startKeyOf(one).startsWith('region/')).slice(0, 12);
    const most = async (): Promise<number> =>
      Math.max(
        ...Array.from(Map.groupBy(await fresh(), ({ leader }) => leader?.store_id).values(), ({ length }) => length),
      );
    const before = [await served(), await most()];
    await post(cluster, 'regions/scatter', { region_ids: (await fresh()).map(({ id }) => id), retry_limit: 5 });
    const place = ['config', 'placement-rules', 'place', '--labels', 'host=h3', '--replicas', '1'];
    await command(cluster, 'ctl', ...place, 'items', '--table', 'items');
    await command(cluster, 'ctl', ...place, 'shop', '--namespace', 'shop');
    return [[await settled(served, (count) => count === 2), await settled(most, (count) => count === 4)], before];
  },
};

const regionMetadata: Effect = {
  name: 'region-metadata',
  feature: 'Detached region metadata',
  measured: "Growth (KiB) of PD's replicated log during 1,000 splits",
  baseline: 'That of its region storage',
  lane: 'waiting',
  async measure(parts) {
    const { cluster } = await start(parts);
    const kib = (pattern: RegExp): number => 1024 * filesMib(cluster.pd, pattern);
    const [log, storage] = [kib(/^journal\//), kib(/^region-meta\//)];
    await repeat(4, 1, (part) =>
      splitAt(
        cluster,
        times(250, (i) => keyOf(250 * part + i)),
      ),
    );
    await eventually(async () => (await countRegions(cluster)) > 1000, { timeoutMs: TIMEOUT_MS });
    await cluster.pd.stop('SIGTERM');
    return [kib(/^journal\//) - log, kib(/^region-meta\//) - storage];
  },
};

export const SCHEDULING: readonly Effect[] = [
  loadSplit,
  leaderBalance,
  priorities,
  // Each side measures a whole period, because the balance of a placement depends on the phase.
  forecast('forecast-tenants', 48, 16, 26),
  // These regions are too few for any placement to stay balanced, so the scheduler must not interfere.
  forecast('forecast', 18, 14, 24),
  splitAndMerge,
  placement,
  regionMetadata,
];
