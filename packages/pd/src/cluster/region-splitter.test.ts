import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { ManualClock } from '@tessera/env/memory';
import type { Cluster } from './cluster.ts';
import { splitRegions } from './region-splitter.ts';

test('split regions: waits for as long as the stores make progress', async () => {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  // One key becomes a boundary each second, but the last two never do.
  const isSplit = (key: string): boolean => Number(key) < Math.min(8, (clock.monotonicMs() - startMs) / 1000);
  const tree = { byKey: (key: string) => ({ startKey: isSplit(key) ? key : '', meta: { id: 1 } }) };
  const cluster = { regions: { tree }, pushSplit: () => true } as unknown as Cluster;
  const keys = [...'0123456789'].map((key) => utf8(key));
  const outcome = splitRegions({ cluster, clock, closing: new AbortController().signal }, keys, 2);
  for (let ms = 0; ms < 11_000; ms += 50) {
    clock.advance(50);
    await new Promise(setImmediate);
  }
  assert.equal((await outcome).percentage, 80);
});
