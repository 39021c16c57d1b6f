import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, silentLogger } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import type { Region } from '@tessera/proto/metapb';
import { QUERY_KINDS, type RaftStoreApi } from '@tessera/raftstore';
import { defaultStoreConfig } from '../../config/config.ts';
import { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import { LoadSplitter } from './load-splitter.ts';
import type { ReadRange } from './split-key.ts';

const GET = QUERY_KINDS.indexOf('get');
const CONFIG = defaultStoreConfig();

/** Reads one region for some seconds, and returns where and when it was split. */
function cuts(options: {
  readonly seconds: number;
  readonly perSecond: (second: number) => number;
  readonly read: (random: Prng) => readonly [start: string, end: string];
  readonly bytes?: number;
}): string[] {
  const { clock } = createMemoryEnv({});
  const random = new Prng(7);
  const region = { id: 2 } as Region;
  const stats = { queries: QUERY_KINDS.map(() => 0), bytesRead: 0 };
  const replicas = { all: () => [{ isLeader: true, region, stats }] } as unknown as RaftStoreApi['replicas'];
  const found: string[] = [];
  let second = 0;
  const splitter = new LoadSplitter({
    background: new BackgroundMetrics(),
    clock,
    random,
    log: silentLogger,
    store: { replicas },
    config: () => CONFIG,
    split: (_, keys) => found.push(`${Buffer.from(keys[0] as Uint8Array)} after ${second} s`),
  });
  for (second = 1; second <= options.seconds; second++) {
    for (let i = options.perSecond(second); i > 0; i--) {
      stats.queries[GET] = (stats.queries[GET] ?? 0) + 1;
      stats.bytesRead += options.bytes ?? 0;
      const range = (): ReadRange => {
        const [start, end] = options.read(random);
        return { start: Buffer.from(start), end: Buffer.from(end) };
      };
      if (splitter.samples(2)) splitter.read(2, range);
    }
    clock.advance(1000);
  }
  splitter.close();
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
  // The first seconds detect that the region is hot.
  assert.equal(Number(second), 12);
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
