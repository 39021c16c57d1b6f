import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { checkHistory, MODES } from '../txn/testing/history.ts';
import type { Mode } from '../txn/testing/history-client.ts';
import { playDriver } from './testing/driver-history.ts';

async function checkSeeds(seeds: number, modes: readonly Mode[], faults: boolean, inSteps = false): Promise<void> {
  let committed = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    try {
      committed += checkHistory(await playDriver(new Prng(seed), modes, faults, inSteps));
    } catch (thrown) {
      throw new Error(`seed ${seed}`, { cause: thrown });
    }
  }
  assert.ok(committed > seeds, `${committed} transactions committed`);
}

test('driver histories: concurrent commands, lock waits and delayed writes', () => checkSeeds(15, MODES, false));

test('driver histories: leader changes, client crashes and duplicate messages', () => checkSeeds(40, MODES, true));

test('driver histories: commands that yield between any two of their keys', () => checkSeeds(40, MODES, true, true));
