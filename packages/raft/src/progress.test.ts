import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Progress } from './progress.ts';

test('progress: a large probe is repeated later than a small one, but within nine heartbeats', () => {
  for (const [bytes, expected] of [
    [100, 1],
    [1024 * 1024, 5],
    [8 * 1024 * 1024, 9],
  ] as const) {
    const progress = new Progress(2, false, 5, 256, 2 ** 30);
    progress.sentEntries(1, bytes);
    let heartbeats = 0;
    for (; progress.isPaused && heartbeats < 100; heartbeats++) progress.heartbeatAnswered();
    assert.equal(heartbeats, expected);
  }
});
