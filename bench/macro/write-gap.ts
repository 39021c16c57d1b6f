/**
 * `npm run bench -- write-gap [ROW...]`: the longest gap in writes when one of three stores fails, on real processes
 * and through the client. A row is a fault and a number of regions, such as `kill-12` or `pause-10000`
 * (`BENCH_REGIONS`).
 * `kill` or `12` selects several rows.
 *
 *   kill        SIGKILL
 *   pause       SIGSTOP
 *   partition   the store is cut off from the other stores, PD and the client
 *   one-way     the store receives nothing from the other stores, but they and the client still hear it
 *   pd-cut      the store is cut off from PD only
 *
 * The store leads about a third of the regions. Up to eight of them, spread over the key space, each get a new
 * transaction every 100 ms. A region's gap is the longest time without a commit, from the fault until it has recovered.
 * p50 and p99 are the median and the longest gap. The baseline is the target: 3 s with few regions, and 5 s with many.
 *
 * `write-gap/disk-rows.ts` has the rows for disk faults and rolling restarts, which `disks` selects. The row
 * `pd-kill` kills PD's leader instead.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, connect } from '@tessera/client';
import { killAll } from '../../tests/integration/program.ts';
import { Cluster, type Member, pause, type RegionView } from '../../tests/support/cluster.ts';
import { REGIONS } from '../harness/many-regions.ts';
import { median, type Row, round } from '../harness/row.ts';
import { measureDiskRows } from './write-gap/disk-rows.ts';
import { measurePdFailure } from './write-gap/pd-row.ts';
import { Proxies } from './write-gap/proxies.ts';

const FAULTS = ['pd-cut', 'one-way', 'partition', 'pause', 'kill'] as const;
const FEW_REGIONS = 12;
const STORES = ['store1', 'store2', 'store3'];
const WATCHED_MAX = 8;
const WRITE_EVERY_MS = 100;
/** A fault lasts at least this long, so that a gap that begins late is seen. */
const FAULT_MS_MIN = 4000;
const FAULT_MS_MAX = 20_000;
const SETUP_MS_MAX = 180_000;
const SPLIT_AT_ONCE = 500;
/** A store takes over from one that is cut off from PD only after it has itself reached PD for this long. */
const PD_CONNECTED_MS = 6000;

type Fault = (typeof FAULTS)[number];

interface Setup {
  readonly cluster: Cluster;
  readonly proxies: Proxies;
  readonly client: Client;
  /** The members by store id. */
  readonly stores: ReadonlyMap<number, Member>;
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  return [
    ...(await measureStoreFailures(wanted)),
    ...(await measureDiskRows(wanted)),
    ...(await measurePdFailure(wanted)),
  ];
}

async function measureStoreFailures(wanted: readonly string[]): Promise<Row[]> {
  const plan = [FEW_REGIONS, REGIONS].map((regions) => {
    const isWanted = (fault: Fault): boolean =>
      wanted.length === 0 || [fault, String(regions), `${fault}-${regions}`].some((name) => wanted.includes(name));
    return { regions, faults: FAULTS.filter(isWanted) };
  });
  if (plan.every(({ faults }) => faults.length === 0)) return [];
  const directory = mkdtempSync(join(tmpdir(), 'tessera-write-gap-'));
  const proxies = new Proxies();
  const rows: Row[] = [];
  try {
    const setup = await start(directory, proxies);
    for (const { regions, faults } of plan) {
      if (faults.length > 0) await split(setup, regions);
      for (const [i, fault] of faults.entries()) rows.push(await measure(setup, fault, regions, i));
    }
    await setup.client.close();
    return rows;
  } finally {
    killAll();
    proxies.close();
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function start(directory: string, proxies: Proxies): Promise<Setup> {
  for (const name of ['pd', ...STORES]) await proxies.listen(name);
  const pd = proxies.addressOf('pd');
  const cluster = await Cluster.start({
    directory,
    stores: STORES.length,
    pdConfig: '[schedule]\nleader-schedule-limit = 0\nmax-merge-region-size = 0\nmax-merge-region-keys = 0\n',
    argsOf: (name) =>
      name === 'pd'
        ? ['--advertise-client-urls', `http://${pd}`]
        : ['--advertise-addr', proxies.addressOf(name), '--pd', pd],
    beforeStart: ({ members }) => {
      proxies.members = members;
    },
  });
  await cluster.replicated(STORES.length, SETUP_MS_MAX);
  const { stores: known } = (await cluster.ask('stores')) as { stores: { store: { id: number; address: string } }[] };
  const stores = new Map<number, Member>();
  for (const member of cluster.stores) {
    stores.set(known.find(({ store }) => store.address === proxies.addressOf(member.name))?.store.id ?? 0, member);
  }
  return { cluster, proxies, stores, client: await connect({ pdEndpoints: [pd] }) };
}

/** Eight digits, whose memcomparable encoding is the digits and a fixed suffix. */
function keyOf(boundary: number): string {
  return String(boundary).padStart(8, '0');
}

async function split({ cluster }: Setup, regions: number): Promise<void> {
  const step = Math.max(1, Math.floor(REGIONS / regions));
  for (let from = 1; from < regions; from += SPLIT_AT_ONCE) {
    const keys = Array.from({ length: Math.min(SPLIT_AT_ONCE, regions - from) }, (_, i) => keyOf((from + i) * step));
    const encoded = keys.map((key) => `${Buffer.from(key).toString('hex')}ff0000000000000000f7`);
    const body = JSON.stringify({ split_keys: encoded, retry_limit: 10 });
    const response = await fetch(`http://${cluster.pd.address}/pd/api/v1/regions/split`, { method: 'POST', body });
    if (!response.ok) throw new Error(`failed to split the regions: ${await response.text()}`);
  }
  await cluster.replicated(STORES.length, SETUP_MS_MAX);
}

/** Transfers leaders to the store until it leads a third of the regions. Returns the regions that it leads. */
async function giveThird({ cluster }: Setup, storeId: number): Promise<RegionView[]> {
  for (const endMs = performance.now() + SETUP_MS_MAX; performance.now() < endMs; await pause(1000)) {
    const regions = await cluster.regions().catch(() => []);
    const led = regions.filter(({ leader }) => leader?.store_id === storeId);
    const missing = Math.floor(regions.length / STORES.length) - led.length;
    if (regions.length > 0 && missing <= 0) return led;
    const others = regions.filter(({ leader }) => leader?.store_id !== storeId);
    for (let i = 0; i < missing; i++) {
      const id = others[Math.floor((i * others.length) / missing)]?.id;
      const body = JSON.stringify({ name: 'transfer-leader', region_id: id, to_store_id: storeId });
      // PD rejects an operator for a region that has one already. The next round repeats it if necessary.
      await cluster.ask('operators', { method: 'POST', body }).catch(() => {});
    }
  }
  throw new Error(`store ${storeId} does not lead a third of the regions within ${SETUP_MS_MAX} ms`);
}

/** Returns the store with the fewest leaders. After the first fault, that is the store that has just recovered. */
async function victimOf({ cluster, stores }: Setup): Promise<[number, Member]> {
  const regions = await cluster.regions();
  const count = (id: number): number => regions.filter(({ leader }) => leader?.store_id === id).length;
  return [...stores].reduce((best, store) => (count(store[0]) < count(best[0]) ? store : best));
}

async function measure(setup: Setup, fault: Fault, regions: number, sequence: number): Promise<Row> {
  const [storeId, victim] = await victimOf(setup);
  const led = await giveThird(setup, storeId);
  const candidates = led.map(({ start_key = '' }) => Buffer.from(start_key.slice(0, 16), 'hex').toString());
  const count = Math.min(WATCHED_MAX, candidates.length);
  const prefixes = Array.from({ length: count }, (_, i) => candidates[Math.floor(((i + 1) * led.length) / count) - 1]);
  const writers = prefixes.map((prefix) => new Writer(setup.client, `${prefix}/${regions}/${sequence}/`));
  await pause(fault === 'pd-cut' ? PD_CONNECTED_MS : 1500);
  const startMs = performance.now();
  for (const writer of writers) writer.measureFrom(startMs);
  const heal = await inject(setup, fault, victim);
  const isOver = (ms: number): boolean =>
    ms > FAULT_MS_MAX || (ms > FAULT_MS_MIN && writers.every(({ isFlowing }) => isFlowing));
  while (!isOver(performance.now() - startMs)) await pause(WRITE_EVERY_MS);
  const gaps = writers.map((writer) => writer.stop());
  await heal();
  const name = `${fault}-${regions}`;
  console.log(`${name}: ${led.length} leaders lost; gaps of ${gaps.map((ms) => ms.toFixed(0)).join(', ')} ms`);
  // The store needs a moment to reconnect, and to learn of the new leaders.
  await pause(2000);
  const targetMs = regions === FEW_REGIONS ? 3000 : 5000;
  const ours = { cpuUsPerOp: 0, opsPerSec: 0, p50Ms: median(gaps), p99Ms: Math.max(...gaps) };
  const peer = { ...ours, name: 'the target', p50Ms: targetMs, p99Ms: targetMs };
  return { name, ours, peer, ratio: round(targetMs / ours.p99Ms, 2) };
}

/** Starts the fault, and returns the function that ends it. */
async function inject({ proxies }: Setup, fault: Fault, victim: Member): Promise<() => Promise<void> | void> {
  const { name } = victim;
  switch (fault) {
    case 'kill':
      await victim.stop('SIGKILL');
      return () => victim.start();
    case 'pause':
      victim.pause();
      return () => victim.resume();
    case 'partition':
      proxies.cut((from, to) => from === name || to === name);
      break;
    case 'one-way':
      proxies.cut((from, to) => to === name && STORES.includes(from));
      break;
    case 'pd-cut':
      proxies.cut((from, to) => (from === name && to === 'pd') || (from === 'pd' && to === name));
      break;
  }
  return () => proxies.cut(() => false);
}

/** Starts a transaction at a fixed rate, whether or not the earlier ones have finished. */
class Writer {
  readonly #timer: NodeJS.Timeout;
  #committedMs = 0;
  #gapMs = 0;

  constructor(client: Client, prefix: string) {
    let count = 0;
    const committed = (): void => {
      const nowMs = performance.now();
      this.#gapMs = Math.max(this.#gapMs, nowMs - this.#committedMs);
      this.#committedMs = nowMs;
    };
    this.#timer = setInterval(() => {
      const key = `${prefix}${count++}`;
      // A failed transaction shows as a gap.
      client.transaction(async (txn) => await txn.put(key, 'value')).then(committed, () => {});
    }, WRITE_EVERY_MS);
  }

  get isFlowing(): boolean {
    return performance.now() - this.#committedMs < 3 * WRITE_EVERY_MS;
  }

  measureFrom(startMs: number): void {
    this.#committedMs = startMs;
    this.#gapMs = 0;
  }

  /** Returns the longest gap, including one that has not ended. */
  stop(): number {
    clearInterval(this.#timer);
    return Math.max(this.#gapMs, performance.now() - this.#committedMs);
  }
}
