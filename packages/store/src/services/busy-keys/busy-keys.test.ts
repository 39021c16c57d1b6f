/** A sample of the requests is kept for one minute. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, toHex, utf8 } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import type { Command } from '../../core/rpc/command.ts';
import { BusyKeys } from './busy-keys.ts';

const command = (reads: boolean): Command => ({ reads }) as Command;

test('busy keys: samples represent the requests of the last minute at any request rate', () => {
  const { clock } = createMemoryEnv();
  const keys = new BusyKeys(clock, new Prng(1));
  const ask = (count: number, perSecond: number): void => {
    for (let i = 0; i < count; i++) {
      keys.seen(command(i % 4 > 0), { key: utf8(i % 4 > 0 ? 'read' : 'written') }, 7);
      clock.advance(1000 / perSecond);
    }
  };
  const rate = (): number => {
    const { samples, requestsPerSecond } = keys.recent();
    return samples.length * requestsPerSecond;
  };
  ask(30_000, 1000);
  assert.ok(rate() > 800 && rate() < 1200, String(rate()));
  const { samples } = keys.recent();
  const read = samples.filter(({ reads, key, regionId }) => reads && key === toHex(utf8('read')) && regionId === 7);
  const share = read.length / samples.length;
  assert.ok(share > 0.65 && share < 0.85, String(share));
  ask(200_000, 20_000);
  assert.ok(rate() > 17_000 && rate() < 23_000, String(rate()));
  keys.seen(command(true), { key: new Uint8Array(5000) }, 7);
  clock.advance(61_000);
  assert.deepEqual(keys.recent().samples, []);
});
