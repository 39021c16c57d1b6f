import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareBytes, EMPTY_BYTES, Prng, rangeContains, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { RangeCommand, RangeFenceStep, RangeFenceStep_Kind, Region } from '@tessera/proto/metapb';
import { fencesAfter, fencesWithin, lossOfFence } from './fence-steps.ts';

const { Hold, Seal, Begin, Unpin, Abandon, Complete } = RangeFenceStep_Kind;
const { Deletion, Flashback, Import } = RangeCommand;

const keyOf = (n: number): Uint8Array => utf8(`k${`${n}`.padStart(4, '0')}`);

function stepsOf(region: Region, command: RangeCommand, ownerTs: bigint, from: number, to: number, pruneTs = 0n) {
  const ranges = [{ startKey: keyOf(from), endKey: keyOf(to) }];
  const fields = { command, ownerTs, ranges, leaseTs: ownerTs + 10n, changeTs: ownerTs + 1n, pruneTs };
  const stepOf = (kind: RangeFenceStep_Kind) => Object.assign(new RangeFenceStep(), fields, { kind });
  /** Returns the message of the first step that is refused. */
  const run = (...kinds: RangeFenceStep_Kind[]): string | undefined => {
    for (const kind of kinds) {
      const fences = fencesAfter(region, stepOf(kind), 7);
      if ('error' in fences) return fences.error.message;
      region.rangeFences = fences;
    }
    return undefined;
  };
  return { run, holds: () => lossOfFence(region, stepOf(Begin)) === undefined };
}

test('fence steps: a command waits for a lease, and the owner that it replaces has lost its fence', () => {
  const region = new Region();
  const first = stepsOf(region, Deletion, 100n, 0, 10);
  assert.equal(first.run(Hold, Hold, Seal), undefined);
  assert.match(stepsOf(region, Flashback, 105n, 9, 20).run(Hold) ?? '', /fenced by a running range deletion/);
  assert.equal(stepsOf(region, Flashback, 105n, 10, 20).run(Hold), undefined);
  assert.equal(first.holds(), true);
  assert.equal(stepsOf(region, Flashback, 111n, 9, 10).run(Hold), undefined);
  assert.equal(first.holds(), false);
  assert.match(first.run(Begin) ?? '', /has expired/);
});

test('fence steps: a Hold that arrives after its Abandon takes nothing', () => {
  const steps = stepsOf(new Region(), Deletion, 100n, 0, 10);
  assert.match(steps.run(Abandon, Hold) ?? '', /has expired/);
});

test('fence steps: only a command that completes clears an unfinished range, and an import cannot', () => {
  const region = new Region();
  const unfinished = () => region.rangeFences.filter((fence) => fence.unfinished !== 0).map(({ startKey }) => startKey);
  stepsOf(region, Deletion, 100n, 0, 10).run(Hold, Seal, Begin);
  assert.match(stepsOf(region, Import, 200n, 0, 10).run(Hold) ?? '', /Repeat the deleteRange/);
  stepsOf(region, Deletion, 300n, 0, 10, 250n).run(Hold, Seal, Abandon);
  assert.deepEqual(unfinished(), [keyOf(0)]);
  stepsOf(region, Deletion, 400n, 0, 4).run(Hold, Seal, Complete);
  assert.deepEqual(unfinished(), [keyOf(4)]);
});

test('fence steps: an ingestion keeps an expired fence until it is unpinned', () => {
  const region = new Region();
  const steps = stepsOf(region, Import, 100n, 0, 10);
  steps.run(Hold, Seal, Begin, Abandon);
  assert.match(stepsOf(region, Deletion, 500n, 0, 10).run(Hold) ?? '', /running import/);
  steps.run(Unpin);
  assert.equal(stepsOf(region, Deletion, 501n, 0, 10).run(Hold), undefined);
});

test('fence steps: through drawn commands, splits and merges, the fences stay few and no floor is lowered', () => {
  for (let seed = 1; seed <= 3; seed++) {
    const prng = new Prng(seed);
    const region = new Region();
    const floors = Array.from({ length: 4000 }, () => ({ write: 0n, read: 0n }));
    for (let ownerTs = 100n; ownerTs < 10_000n; ownerTs += 20n) {
      const [from, command] = [prng.int(0, 3990), prng.pick([Deletion, Flashback])];
      const to = from + prng.int(1, 10);
      assert.equal(stepsOf(region, command, ownerTs, from, to).run(Hold, Seal, Begin, Complete), undefined);
      for (const floor of floors.slice(from, to)) {
        floor.write = ownerTs + 1n;
        if (command === Deletion) floor.read = floor.write;
      }
      const [border, { rangeFences }] = [encodeBytes(keyOf(prng.int(0, 4000))), region];
      region.rangeFences = [
        ...fencesWithin(rangeFences, EMPTY_BYTES, border),
        ...fencesWithin(rangeFences, border, EMPTY_BYTES),
      ];
      assert.ok(region.rangeFences.length <= 260);
    }
    const fences = region.rangeFences;
    assert.ok(fences.slice(1).every(({ startKey }, i) => compareBytes(fences[i]?.endKey ?? startKey, startKey) <= 0));
    for (const [n, { write, read }] of floors.entries()) {
      const { writeFloorTs = 0n, readFloorTs = 0n } = fences.find((fence) => rangeContains(fence, keyOf(n))) ?? {};
      assert.ok(writeFloorTs >= write && readFloorTs >= read, `seed ${seed}, key ${n}`);
    }
    stepsOf(region, Deletion, 20_000n, 0, 1, 15_000n).run(Hold);
    assert.equal(region.rangeFences.length, 1);
  }
});
