import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { parseBalanceGrant } from '@tessera/codec';
import { chooseMove, type SharedRegion } from './choice.ts';

interface Model {
  readonly id: number;
  leader: number;
  readonly voters: readonly number[];
}

function draw(prng: Prng, stores: number): Model[] {
  return Array.from({ length: prng.int(3, 60) }, (_, id) => {
    const voters = Array.from({ length: stores }, (_, at) => at + 1);
    while (voters.length > 3) voters.splice(prng.int(0, voters.length), 1);
    return { id, leader: prng.chance(0.6) ? (voters[0] ?? 1) : prng.pick(voters), voters };
  });
}

const sharedBy = (self: number, regions: readonly Model[]): SharedRegion[] =>
  regions.filter(({ voters }) => voters.includes(self)).map((region) => ({ ...region, successors: region.voters }));

test('balance without PD: concurrent decisions converge, and no leader returns to a store that it left', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const prng = new Prng(seed);
    const stores = prng.int(3, 8);
    const regions = draw(prng, stores);
    const left = new Map<number, Set<number>>(regions.map(({ id }) => [id, new Set()]));
    let rounds = 0;
    for (let moved = true; moved; rounds++) {
      const choices = Array.from({ length: stores }, (_, at) => chooseMove(at + 1, sharedBy(at + 1, regions)));
      moved = false;
      for (const choice of choices) {
        const region = regions.find(({ id }) => id === choice?.regionId);
        if (choice === undefined || region === undefined) continue;
        assert.ok(
          !left.get(region.id)?.has(choice.to),
          `seed ${seed}: region ${region.id} goes back to store ${choice.to}`,
        );
        left.get(region.id)?.add(region.leader);
        region.leader = choice.to;
        moved = true;
      }
      assert.ok(rounds < 200, `seed ${seed} does not come to rest`);
    }
    const groups = Map.groupBy(regions, ({ voters }) => voters.join());
    for (const group of groups.values()) {
      const counts = (group[0]?.voters ?? []).map((store) => group.filter(({ leader }) => leader === store).length);
      assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `seed ${seed}: ${counts}`);
    }
  }
});

test('balance without PD: a store that cannot lead receives no leader', () => {
  const region = (id: number): SharedRegion => ({ id, leader: 1, voters: [1, 2, 3], successors: [3] });
  assert.deepEqual(chooseMove(1, [region(7), region(8)]), { regionId: 7, to: 3 });
  assert.equal(
    chooseMove(1, [
      { ...region(7), successors: [] },
      { ...region(8), successors: [] },
    ]),
    undefined,
  );
  assert.equal(chooseMove(2, [region(7), region(8)]), undefined);
});

test('balance without PD: an invalid grant is rejected with the reason', () => {
  const good = { start_key: '61', end_key: '', moves_per_minute: 6, lease_seconds: 600 };
  const parse = (changes: object) => parseBalanceGrant(utf8(JSON.stringify({ ...good, ...changes })));
  assert.deepEqual(parse({}), { startKey: utf8('a'), endKey: utf8(''), movesPerMinute: 6, leaseMs: 600_000 });
  assert.throws(() => parse({ start_key: 'table' }), /start_key must be a hex-encoded key, got "table"/);
  assert.throws(() => parse({ moves_per_minute: 0 }), /moves_per_minute must be a positive number up to 600, got 0/);
  assert.throws(() => parse({ lease_seconds: undefined }), /lease_seconds/);
  assert.throws(() => parseBalanceGrant(utf8('null')), /start_key/);
});
