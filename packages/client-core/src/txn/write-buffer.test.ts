import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { type Checkpoint, WriteBuffer } from './write-buffer.ts';

test('write buffer: every checkpoint keeps its state, also for an iteration during further writes', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const prng = new Prng(seed);
    const buffer = new WriteBuffer(1e9);
    const model = new Map<string, string | undefined>();
    const checkpoints: [Checkpoint, typeof model][] = [];
    const drawKey = (): string => `${prng.int(0, seed * 10)}`;
    const write = (): void => {
      const [key, value] = [drawKey(), prng.chance(0.2) ? undefined : `${prng.float()}`];
      if (value === undefined) buffer.delete(utf8(key));
      else buffer.put(utf8(key), utf8(value));
      model.set(key, value);
    };
    for (let step = 0; step < 60; step++) {
      for (let writes = prng.pick([0, 1, 3, 50]); writes > 0; writes--) write();
      checkpoints.push([buffer.checkpoint(), new Map(model)]);
      const [checkpoint, state] = prng.pick(checkpoints);
      const [start, end, reverse] = [prng.pick(['', drawKey()]), prng.pick(['', drawKey()]), prng.chance(0.5)];
      const found: unknown[] = [];
      for (const { key, value } of buffer.within(checkpoint, { start: utf8(start), end: utf8(end) }, reverse)) {
        found.push([fromUtf8(key), value && fromUtf8(value)]);
        if (prng.chance(0.1)) write();
      }
      const expected = [...state].filter(([key]) => key >= start && (end === '' || key < end));
      expected.sort(([a], [b]) => (a < b === reverse ? 1 : -1));
      assert.deepEqual(found, expected, `seed ${seed}, step ${step}`);
    }
  }
});
