import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, latin1, Prng, silentLogger } from '@tessera/base';
import { encodeBytes, findEncodedEnd } from '@tessera/codec';
import { createMemoryEnv } from '@tessera/env/memory';
import { QUERY_KINDS, type Replica } from '@tessera/raftstore';
import { defaultStoreConfig } from '../../config/config.ts';
import type { StoreConfig } from '../../config/items.ts';
import { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import { LoadMeter } from '../../core/pd/load-meter.ts';
import { LoadSplitter } from './load-splitter.ts';

const GET = QUERY_KINDS.indexOf('get');
const REQUEST_WORK = 12;

function replicaOf(id: number) {
  const stats = { queries: QUERY_KINDS.map(() => 0), bytesRead: 0, work: 0, timedMs: 0, offLoopMs: 0 };
  const region = { id, startKey: new Uint8Array(0), endKey: new Uint8Array(0) };
  return { stats, replica: { isLeader: true, region, stats } as unknown as Replica };
}

/** Reads one region for some seconds, and returns where and when it was split. */
function cuts(options: {
  readonly seconds: number;
  readonly perSecond: (second: number) => number;
  readonly read: (random: Prng) => readonly [start: string, end: string];
  readonly bytes?: number;
  /** The share of a core that the store uses. */
  readonly cpu?: number;
  readonly isAlone?: boolean;
  readonly servesTransactions?: boolean;
  readonly config?: Partial<StoreConfig>;
}): string[] {
  const { clock } = createMemoryEnv({});
  const random = new Prng(7);
  const config = defaultStoreConfig(options.config);
  const { stats, replica } = replicaOf(2);
  const found: string[] = [];
  let second = 0;
  const meter = new LoadMeter({
    clock,
    cpuSeconds: () => second * (options.cpu ?? 0),
    replicas: { all: () => [replica] },
  });
  const splitter = new LoadSplitter({
    background: new BackgroundMetrics(),
    random,
    rawEncoded: false,
    log: silentLogger,
    commands: { setRowSampler: () => {} },
    config: () => config,
    hasOtherStores: () => options.isAlone !== true,
    servesTransactions: options.servesTransactions === true,
    split: (_, keys) => found.push(`${latin1(keys[0] as Uint8Array)} after ${second} s`),
  });
  meter.measured.install((loads) => splitter.measured(loads));
  for (second = 1; second <= options.seconds; second++) {
    for (let i = options.perSecond(second); i > 0; i--) {
      stats.queries[GET] = (stats.queries[GET] ?? 0) + 1;
      stats.bytesRead += options.bytes ?? 0;
      stats.work += REQUEST_WORK;
      const samples = splitter.samplesOf(2);
      if (samples === undefined || samples.offer(REQUEST_WORK) === 0) continue;
      const [start, end] = options.read(random);
      samples.add({ start: Buffer.from(start, 'latin1'), end: Buffer.from(end, 'latin1') });
    }
    clock.advance(1000);
  }
  meter.close();
  return found;
}

const point = (random: Prng): [string, string] => {
  const key = `k${random.int(100, 999)}`;
  return [key, key];
};

test('load split: a region with 7,850 gets per second is split at their median after ten seconds', () => {
  const found = cuts({ seconds: 14, perSecond: () => 7850, read: point });
  assert.equal(found.length, 1);
  const [, key = '', second = ''] = /^k(\d+) after (\d+) s$/.exec(found[0] ?? '') ?? [];
  // The first second detects that the region is hot.
  assert.equal(Number(second), 11);
  assert.ok(Number(key) > 400 && Number(key) < 700, found[0]);
});

test('load split: a region is not split if its reads are few, brief, for one key, or for all keys', () => {
  const all = { seconds: 30, perSecond: () => 5000, read: point };
  assert.deepEqual(cuts({ ...all, perSecond: () => 2999 }), []);
  assert.deepEqual(cuts({ ...all, perSecond: (second) => (second % 9 === 0 ? 10 : 5000) }), []);
  assert.deepEqual(cuts({ ...all, read: () => ['k1', 'k1'] }), []);
  assert.deepEqual(cuts({ ...all, read: () => ['k1', 'k9'] }), []);
});

test('load split: a few large reads also trigger a split', () => {
  assert.equal(cuts({ seconds: 14, perSecond: () => 100, bytes: 400_000, read: point }).length, 1);
});

test('load split: CPU time splits a region on a slow machine, unless that is disabled or the store is alone', () => {
  const slow = { seconds: 14, perSecond: () => 500, read: point, cpu: 0.3 };
  assert.equal(cuts(slow).length, 1);
  assert.deepEqual(cuts({ ...slow, cpu: 0.2 }), []);
  assert.deepEqual(cuts({ ...slow, isAlone: true }), []);
  assert.deepEqual(cuts({ ...slow, config: { 'split.region-cpu-overload-threshold-ratio': 0 } }), []);
  assert.deepEqual(cuts({ ...slow, perSecond: () => 50, cpu: 1 }), [], 'a background job uses the CPU');
});

test('load split: CPU time causes no boundary that transactional clients cannot decode', () => {
  const load = { seconds: 14, perSecond: () => 500, cpu: 0.3, servesTransactions: true };
  const reading =
    (keyOf: (n: number) => string) =>
    (random: Prng): [string, string] => {
      const key = keyOf(random.int(100, 999));
      return [key, key];
    };
  for (const keyOf of [
    (n: number) => `k${n}`,
    (n: number) => `user/${n}/profile`,
    (n: number) => `{${n}}/line`,
    (n: number) => `{${n}-long-tag}`,
    (n: number) => latin1(encodeBytes(fromLatin1(`a long common prefix/${n}`))),
  ]) {
    const [key = ''] = cuts({ ...load, read: reading(keyOf) }).map((cut) => cut.split(' after ')[0]);
    assert.equal(findEncodedEnd(fromLatin1(key)), key.length, keyOf(0));
    assert.ok(key > keyOf(400) && key < keyOf(700) && !key.includes('}'), key);
  }
  const inseparable = { ...load, read: reading((n) => `a long common prefix/${n}`) };
  assert.deepEqual(cuts(inseparable), []);
  assert.deepEqual(cuts({ ...inseparable, perSecond: (second) => (second < 8 ? 500 : 5000) }), [], 'a burst of reads');
  assert.equal(cuts({ ...inseparable, servesTransactions: false }).length, 1);
  assert.equal(cuts({ ...inseparable, perSecond: () => 5000 }).length, 1, 'the threshold of reads still applies');
});

test('load split: neither ascending keys nor a key group are split', () => {
  let next = 100_000;
  for (const keyOf of [() => `k${next++}`, (random: Prng) => `{group}${random.int(100, 999)}`]) {
    const read = (random: Prng): [string, string] => {
      const key = keyOf(random);
      return [key, key];
    };
    assert.deepEqual(cuts({ seconds: 30, perSecond: () => 5000, read }), []);
  }
});

test('load meter: timed requests are charged to their region, and the other CPU time is divided by work', () => {
  const { clock } = createMemoryEnv({});
  const [cheap, costly] = [replicaOf(1), replicaOf(2)];
  const replicas = { all: () => [cheap.replica, costly.replica] };
  const meter = new LoadMeter({ clock, cpuSeconds: () => (0.4 * clock.monotonicMs()) / 1000, replicas });
  for (let second = 0; second < 10; second++) {
    cheap.stats.work += 3000;
    costly.stats.work += 1000;
    costly.stats.offLoopMs = costly.stats.timedMs += 600;
    clock.advance(1000);
  }
  assert.equal(Math.round(meter.takeReport(3).cpu ?? 0), 1e6);
  assert.deepEqual([meter.cpuOf(1).toFixed(2), meter.cpuOf(2).toFixed(2)], ['0.30', '0.70']);
  meter.close();
});
