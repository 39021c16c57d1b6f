import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, Prng, utf8 } from '@tessera/base';
import { type CheckpointStep, evenSteps, leastStep, risen, stepsOf } from './covered.ts';

const region = (start: string, end: string, checkpoint: bigint) => ({
  startKey: utf8(start),
  endKey: utf8(end),
  checkpoint,
});
const shown = (steps: readonly CheckpointStep[]): string =>
  steps.map(({ startKey, checkpoint }) => `${latin1(startKey)}:${checkpoint}`).join(' ');
const everything = [region('', '', 0n)];

test('log backup: progress is kept by key, so a new region does not block the checkpoint', () => {
  let steps = risen(evenSteps(5n), stepsOf([region('', 'k', 20n), region('k', '', 21n)]));
  assert.equal(shown(steps), ':20 k:21');
  // The first region was split, and its new half has not been written yet.
  steps = risen(steps, stepsOf([region('', 'f', 30n), region('k', '', 31n)]));
  assert.equal(shown(steps), ':30 f:20 k:31');
  assert.equal(leastStep(steps, everything), 20n);
  // It was merged to the right; now the region before has a new leader.
  steps = risen(steps, stepsOf([region('f', '', 40n)]));
  assert.equal(leastStep(steps, everything), 30n);
  assert.equal(leastStep(steps, [region('g', 'h', 0n)]), 40n);
});

test('log backup: the checkpoint of a key is the highest that any region reported for it', () => {
  const random = new Prng(3);
  const keys = [...'abcdefgh'];
  const best = new Map(keys.map((key) => [key, 1n]));
  let steps = evenSteps(1n);
  for (let round = 0; round < 300; round++) {
    const regions = [];
    let at = 0;
    while (at < keys.length) {
      const end = at + random.int(1, 4);
      const one = region(at === 0 ? '' : (keys[at] ?? ''), keys[end] ?? '', BigInt(random.int(2, 500)));
      if (random.chance(0.7)) {
        regions.push(one);
        for (const key of keys.slice(at, end)) {
          if (one.checkpoint > (best.get(key) ?? 0n)) best.set(key, one.checkpoint);
        }
      }
      at = end;
    }
    steps = risen(steps, stepsOf(regions));
    for (const key of keys) assert.equal(leastStep(steps, [region(key, `${key}~`, 0n)]), best.get(key));
  }
});

test('log backup: regions that overlap after a change between two queries keep the steps sorted', () => {
  const steps = stepsOf([region('b', 'd', 3n), region('c', 'e', 4n), region('c', 'd', 9n)]);
  assert.equal(shown(steps), ':0 b:3 d:4 e:0');
});
