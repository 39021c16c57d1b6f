/**
 * Checks that load spreads over the stores with the default settings. A seed draws a load and an event. Two minutes after
 * the load has begun, and again after the event, the busiest store must be within 1.2 times the mean CPU time, and no
 * region may be split, merged or moved any more. A {@link Site} is a simulated cluster or one of real processes.
 */
import { Prng, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { PD } from '@tessera/proto/pdpb';

const SHAPES = ['uniform', 'skewed', 'moving'] as const;
const EVENTS = ['restart', 'rolling restart', 'scale-out', 'scale-in'] as const;
/** The requests per second and store at an intensity of 1. */
const RATES = { 'point reads': 4, scans: 1.5, pages: 4, writes: 2 } as const;
type Access = keyof typeof RATES;

const KEYS = 1000;
const VALUE = new Uint8Array(20);
const SETTLE_MS = 120_000;
const QUIET_MS = 40_000;
/** Merging is over after this long without a merge. */
const MERGE_GAP_MS = 20_000;
const DOWN_MS = 10_000;
const REMOVAL_MS_MAX = 300_000;
const STEP_MS = 250;
/**
 * The load waits beyond this many requests, as an application with a connection pool does. On a machine that cannot keep up,
 * an unbounded backlog would pass over the regions in waves, and the load would not be steady.
 */
const CONCURRENCY = 64;
const IMBALANCE_MAX = 1.2;
/** Multiples of the golden ratio cover [0, 1) evenly, so that few requests make a steady load. */
const GOLDEN = (Math.sqrt(5) - 1) / 2;

export interface Trial {
  readonly stores: number;
  readonly shape: (typeof SHAPES)[number];
  readonly access: Access;
  readonly event: (typeof EVENTS)[number];
  readonly isRaw: boolean;
  readonly busyRegions: number;
  readonly coldRegions: number;
}

/** Stores are numbered from 0. */
export interface Site {
  readonly client: Client;
  /** The multiple of {@link RATES} that keeps the stores busy. */
  readonly intensity: number;
  wait<T>(promise: Promise<T>): Promise<T>;
  pass(ms: number): Promise<unknown>;
  every(ms: number, task: () => void): void;
  /** Calls PD's HTTP API. */
  http<T>(path: string, body?: unknown, method?: string): Promise<T>;
  idOf(store: number): Promise<number>;
  cpuSeconds(store: number): number;
  stop(store: number): Promise<unknown>;
  /** Starts a stopped store or a new one. */
  start(store: number): Promise<unknown>;
}

export function drawTrial(seed: number): Trial {
  const prng = new Prng(seed);
  const event = prng.pick(EVENTS);
  return {
    stores: prng.int(3, 4) + Number(event === 'scale-in'),
    shape: prng.pick(SHAPES),
    access: prng.pick(Object.keys(RATES) as Access[]),
    event,
    isRaw: prng.chance(0.5),
    busyRegions: prng.pick([1, 1, 4, 30]),
    coldRegions: prng.int(30, 60),
  };
}

const keyOf = (i: number): string => `k${String(i).padStart(4, '0')}`;
const keysFrom = (first: number, count: number): string[] => Array.from({ length: count }, (_, i) => keyOf(first + i));

async function write(client: Client, isRaw: boolean, keys: readonly string[]): Promise<void> {
  if (isRaw) return await client.raw.batchPut(keys.map((key) => [key, VALUE] as const));
  await client.transaction(async (txn) => {
    for (const key of keys) await txn.put(key, VALUE);
  });
}

async function request(client: Client, { access, isRaw, shape }: Trial, first: number): Promise<unknown> {
  if (access === 'writes') return await write(client, isRaw, keysFrom(first, 4));
  const reader = isRaw ? client.raw : await client.snapshot();
  if (access === 'point reads') return await reader.batchGet(keysFrom(first, 20));
  // Neither the range of a page nor that of a full scan shows which rows are read.
  const range =
    access === 'pages'
      ? { start: keyOf(first), end: 'l', limit: 50 }
      : shape === 'uniform'
        ? { start: 'k', end: 'l' }
        : { start: keyOf(first), end: keyOf(first + KEYS / 2) };
  const options = { ...range, pageSize: KEYS };
  let last: unknown;
  for await (const read of isRaw ? client.raw.scanPages(options) : reader.scan(options)) last = read;
  return last;
}

async function prepare(site: Site, { isRaw, busyRegions, coldRegions }: Trial): Promise<void> {
  const cold = Array.from({ length: coldRegions }, (_, i) => `${i % 2 === 0 ? 'a' : 'm'}${i}`);
  const busy = Array.from({ length: busyRegions }, (_, i) => keyOf(Math.floor((i * KEYS) / busyRegions)));
  await site.pass(3000);
  await site.wait(write(site.client, isRaw, [...cold, ...keysFrom(0, KEYS)]));
  const splitKeys = [...cold, ...busy].map((key) => (isRaw ? utf8(key) : encodeBytes(utf8(key))));
  await site.wait(site.client.pd.call(PD.SplitRegions, { splitKeys, retryLimit: 5 }));
  await site.pass(10_000);
}

/** Returns the stores that are in service afterwards. */
async function happen(site: Site, { event }: Trial, stores: readonly number[]): Promise<readonly number[]> {
  if (event === 'scale-out') {
    await site.start(stores.length);
    return [...stores, stores.length];
  }
  if (event === 'scale-in') {
    const id = await site.idOf(0);
    await site.http(`/store/${id}`, undefined, 'DELETE');
    // The time that copying the replicas takes does not count.
    for (let ms = 0; (await site.http<{ count: number }>(`/regions/store/${id}`)).count > 0; ms += 100) {
      if (ms > REMOVAL_MS_MAX)
        throw new Error(`store ${id} keeps its replicas; a disk that is 80 % full receives none`);
      await site.pass(100);
    }
    await site.stop(0);
    return stores.slice(1);
  }
  for (const store of event === 'restart' ? [0] : stores) {
    await site.pass(DOWN_MS / 2);
    await site.stop(store);
    await site.pass(DOWN_MS);
    await site.start(store);
  }
  return stores;
}

async function placementOf(site: Site): Promise<string[]> {
  const { regions } = await site.http<{ regions: { id: number; epoch: unknown; leader: unknown }[] }>('/regions');
  return regions.map(({ id, epoch, leader }) => JSON.stringify([id, epoch, leader]));
}

export interface Outcome {
  readonly summary: string;
  readonly failures: readonly string[];
}

export async function runTrial(site: Site, trial: Trial): Promise<Outcome> {
  await prepare(site, trial);
  const [figures, failures]: [string[], string[]] = [[], []];
  let [position, owed, hotFrom, rate] = [0, 0, 0, RATES[trial.access] * trial.stores * site.intensity];
  const requests = { running: 0, due: 0, sent: 0 };
  const send = async (): Promise<void> => {
    for (requests.running++; owed >= 1; requests.sent++) {
      owed--;
      position = (position + GOLDEN) % 1;
      const at = { uniform: position, skewed: position ** 2, moving: hotFrom + position / 3 }[trial.shape];
      await request(site.client, trial, Math.floor(at * KEYS)).catch((error: unknown) => failures.push(String(error)));
    }
    requests.running--;
  };
  site.every(STEP_MS, () => {
    const due = (rate * STEP_MS) / 1000;
    requests.due += due;
    owed = Math.min(owed + due, rate);
    while (owed >= 1 && requests.running < CONCURRENCY) void send();
  });
  const check = async (when: string, stores: readonly number[], settleMs = SETTLE_MS): Promise<void> => {
    await site.pass(settleMs);
    const [placed, before] = [new Set(await placementOf(site)), stores.map((store) => site.cpuSeconds(store))];
    await site.pass(QUIET_MS);
    const used = stores.map((store, i) => site.cpuSeconds(store) - (before[i] ?? 0));
    const imbalance = (Math.max(...used) * used.length) / used.reduce((sum, each) => sum + each);
    const late = (await placementOf(site)).filter((region) => !placed.has(region));
    const percents = used.map((seconds) => Math.round((100_000 * seconds) / QUIET_MS));
    figures.push(`${when} ${imbalance.toFixed(2)} (${percents.join(', ')} % of a core, ${placed.size} regions)`);
    if (!(imbalance <= IMBALANCE_MAX)) failures.push(`${when}, the busiest store has ${imbalance} times the mean load`);
    if (late.length > 0) failures.push(`${when}, ${late.length} regions still changed, such as ${late[0]}`);
  };
  const first = Array.from({ length: trial.stores }, (_, store) => store);
  await check('at first', first);
  const stores = await happen(site, trial, first);
  hotFrom = 0.4;
  await check(`after the ${trial.event}`, stores);
  // Merges begin after an hour by default. They must remove the cold regions without undoing the balance.
  await site.http('/config', { 'split-merge-interval': '1s' });
  for (let [before, now] = [Number.POSITIVE_INFINITY, Number.MAX_VALUE]; now < before;) {
    await site.pass(MERGE_GAP_MS);
    [before, now] = [now, (await placementOf(site)).length];
  }
  await check('after merges', stores, MERGE_GAP_MS);
  rate = 0;
  await site.pass(2000);
  const { shape, access, isRaw, busyRegions } = trial;
  const load = `${shape} ${isRaw ? 'raw' : 'transactional'} ${access} in ${busyRegions} of the regions`;
  figures.push(`${Math.round((100 * requests.sent) / requests.due)} % of the requests were sent`);
  return { summary: `${load}: ${figures.join('; ')}`, failures };
}
