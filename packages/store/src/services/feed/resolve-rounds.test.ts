import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { ResolveRounds } from './resolve-rounds.ts';

test('feed: rounds run every interval, and sooner after changes unless there are very many regions', async () => {
  const clock = new ManualClock();
  let rounds = 0;
  let regions = 1;
  const settling = new ResolveRounds({
    clock,
    intervalMs: () => 1000,
    regions: () => regions,
    settle: async () => {
      rounds++;
    },
  });
  const roundsIn = async (ms: number): Promise<number> => {
    rounds = 0;
    for (let i = 0; i < ms; i += 10) {
      clock.advance(10);
      for (let turns = 0; turns < 5; turns++) await undefined;
    }
    return rounds;
  };
  settling.arm();
  await roundsIn(1000);
  assert.equal(await roundsIn(5000), 5);
  settling.changesDelivered();
  settling.changesDelivered();
  assert.equal(await roundsIn(250), 1, 'one round after the changes');
  regions = 10_000;
  settling.changesDelivered();
  assert.equal(await roundsIn(250), 0, 'a round of 10,000 regions comes every 500 ms at most');
  assert.equal(await roundsIn(250), 1);
  settling.close();
  assert.equal(await roundsIn(2000), 0);
});
