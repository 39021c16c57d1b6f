import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { FixtureApi } from './testing/fixture-api.ts';
import { COMMITS, checkHistory, KEYS, MODES, play } from './testing/history.ts';
import { Fixture, type Mode, runTransaction } from './testing/history-client.ts';
import { TxnFixture } from './testing/txn-fixture.ts';

function checkSeeds(seeds: number, modes: readonly Mode[], faults: boolean): void {
  let committed = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    try {
      committed += checkHistory(play(seed, modes, faults));
    } catch (thrown) {
      throw new Error(`seed ${seed}`, { cause: thrown });
    }
  }
  assert.ok(committed > seeds, `${committed} transactions committed`);
}

for (const mode of MODES) {
  test(`histories: ${mode} transactions of all kinds of commit, no faults`, () => checkSeeds(15, [mode], false));
}

test('histories: all modes mixed, with client crashes, clock jumps, duplicate and delayed messages, and lost locks', () => {
  checkSeeds(80, MODES, true);
});

test('histories: the same transactions one after another end in the same state, however they commit', () => {
  const ends = MODES.flatMap((mode) =>
    COMMITS.map((commitMode) => {
      const store = new TxnFixture();
      const api = new FixtureApi(store);
      const fixture = new Fixture(new Prng(7), KEYS, store, api);
      const choices = new Prng(11);
      for (let i = 0; i < 40; i++) {
        const keys = [choices.pick(KEYS)];
        const single = new Fixture(new Prng(i), keys, store, api);
        Object.assign(single, { tso: () => fixture.tso() });
        for (const _ of runTransaction(single, mode, commitMode));
      }
      return fixture.store.scan(fixture.tso());
    }),
  );
  assert.ok((ends[0]?.length ?? 0) > 2);
  for (const end of ends) assert.deepEqual(end, ends[0]);
});
