import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import type { EngineDamage } from '@tessera/engine';
import { ManualClock } from '@tessera/env/memory';
import { Scrubber } from './scrubber.ts';

const FILE_BYTES = 1000;
const INTERVAL_MS = 1024 * 1000;
const FILES = Array.from({ length: 300 }, (_, i) => ({ number: 7 * i, sizeBytes: FILE_BYTES }));

/** File 7 is corrupt, and file 14 cannot be read. */
function scrubberOn(clock: ManualClock, verified: number[]): Scrubber {
  const damage: Pick<EngineDamage, 'files' | 'verify'> = {
    files: () => FILES,
    verify: async (number, throttle) => {
      verified.push(number);
      if (number === 14) throw new Error('EIO');
      await throttle(FILE_BYTES);
      return number !== 7;
    },
  };
  return new Scrubber(clock, silentLogger, damage as EngineDamage);
}

async function pass(clock: ManualClock, ms: number, stepMs: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += stepMs) {
    clock.advance(stepMs);
    await new Promise(setImmediate);
  }
}

test('scrubber: verifies every file within the interval, evenly and across restarts', async () => {
  const clock = new ManualClock();
  const verified: number[] = [];
  for (let restart = 0; restart < 8; restart++) {
    const scrubber = scrubberOn(clock, verified);
    const before = verified.length;
    scrubber.configure(INTERVAL_MS, 1e9);
    await pass(clock, INTERVAL_MS / 8, 1000);
    scrubber.close();
    assert.ok(verified.length - before < FILES.length / 4);
  }
  assert.equal(new Set(verified).size, FILES.length);
});

test('scrubber: a requested scrub keeps to the rate limit and reports its progress', async () => {
  const clock = new ManualClock();
  const verified: number[] = [];
  const scrubber = scrubberOn(clock, verified);
  scrubber.configure(0, 10 * FILE_BYTES);
  scrubber.start();
  await pass(clock, 10_000, 100);
  scrubber.start();
  assert.ok(verified.length > 90 && verified.length < 110, `${verified.length} files in 10 s`);
  await pass(clock, 25_000, 100);
  const { running, checkedFiles, checkedBytes, corruptFiles, failedFiles } = scrubber.requested ?? {};
  assert.deepEqual([running, checkedFiles, checkedBytes, corruptFiles, failedFiles], [false, 300, 300_000, 1, 1]);
  assert.equal(verified.length, FILES.length);
});
