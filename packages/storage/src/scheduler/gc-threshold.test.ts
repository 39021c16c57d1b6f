import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_BYTES, Prng, silentLogger } from '@tessera/base';
import { encodeBytes, formatSafePoints, keyspacePrefix, parseSafePoints } from '@tessera/codec';
import { GcThreshold } from '../common/gc-threshold.ts';
import { settle, TxnRig } from './testing/txn-rig.ts';

const TOO_OLD = /^GC life time is shorter than transaction duration/;

async function collect(rig: TxnRig, safePoint: bigint): Promise<void> {
  const gc = rig.storage.openGc({
    clock: rig.clock,
    log: silentLogger,
    safePoints: async () => ({ safePoint }),
    destroyRange: async () => {},
    learned: () => {},
    config: { batchKeys: 512, maxWriteBytesPerSec: 0, compactionFilter: false },
  });
  rig.storage.gcThreshold.raise({ safePoint });
  let isDone = false;
  const round = gc.collect({ safePoint }).finally(() => (isDone = true));
  for (; !isDone; await settle()) rig.runDeferred();
  await round;
}

test('gc threshold: a request has the outcome that it would have without GC, or is rejected below the threshold', async () => {
  const keys = ['a', 'b', 'c'];
  let [rejected, accepted] = [0, 0];
  for (let seed = 1; seed <= 200; seed++) {
    const prng = new Prng(seed);
    const rigs = [await new TxnRig(undefined, { longKeys: prng.pick([1, 100]) }).lead(), await new TxnRig().lead()];
    for (let ts = 10n; ts < 100n; ts += 10n) {
      const changes = { [prng.pick(keys)]: prng.chance(0.6) ? undefined : `${ts}` };
      for (const rig of rigs) rig.write(ts, ts + 1n, changes);
    }
    const safePoint = BigInt(10 * prng.int(1, 11) + 5);
    await collect(rigs[0] as TxnRig, safePoint);
    const [ts, key] = [BigInt(10 * prng.int(0, 11) + 5), prng.pick(keys)];
    const style = prng.pick([
      {},
      { tryOnePc: true },
      { useAsyncCommit: true },
      { forUpdateTs: ts, pessimisticActions: [1] },
    ]);
    const isLock = prng.chance(0.3);
    const [collected, intact] = rigs.map((rig) => {
      const read = rig.get(key, ts).now;
      const answer = isLock ? rig.lock(ts, ts, [key]) : rig.prewrite(ts, key, { [key]: 'late' }, style);
      rig.runDeferred();
      return { value: read.value, readError: read.error, errors: answer.now.errors };
    });
    if (ts >= safePoint) {
      assert.deepEqual(collected, intact, `seed ${seed}`);
      accepted++;
      continue;
    }
    assert.match(collected?.readError?.abort ?? '', TOO_OLD, `seed ${seed}`);
    assert.match(collected?.errors[0]?.retryable ?? '', TOO_OLD, `seed ${seed}`);
    assert.equal(rigs[0]?.storage.running.commands, 0);
    rejected++;
  }
  assert.ok(rejected > 50 && accepted > 50);
});

test('gc threshold: a decided transaction can repeat its prewrite and commit, but cannot lock another key', async () => {
  const rig = await new TxnRig().lead();
  const onePhase = () => rig.prewrite(10n, 'a', { a: '1' }, { tryOnePc: true }).now;
  const asyncCommit = () => rig.prewrite(20n, 'b', { b: '2', c: '2' }, { useAsyncCommit: true }).now;
  const first = [onePhase(), asyncCommit()];
  await collect(rig, 100n);
  assert.deepEqual([onePhase(), asyncCommit()], first);
  assert.match(rig.prewrite(20n, 'b', { c: '2', d: '2' }).now.errors[0]?.abort ?? '', TOO_OLD);
  assert.equal(rig.commit(20n, 21n, ['b', 'c']).now.error, undefined);
  assert.deepEqual([rig.read('c', 100n), rig.read('d', 100n)], ['2', undefined]);
});

test('gc threshold: a keyspace has its own, and no order of reports lowers it', () => {
  const threshold = new GcThreshold();
  const raise = (text: string): string => {
    threshold.raise(parseSafePoints(text) ?? assert.fail(text));
    return formatSafePoints(threshold.safePoints);
  };
  assert.equal(raise('50'), '50');
  assert.equal(raise('60,1:10,2:90'), '60,1:10,2:90');
  assert.equal(raise('55,2:80'), '60,1:10,2:90');
  for (const form of [encodeBytes, (key: Uint8Array) => key]) {
    const of = (from: number, to: number) =>
      threshold.ofRange(form(keyspacePrefix('txn', from)), form(keyspacePrefix('txn', to)));
    assert.deepEqual([of(0, 1), of(1, 2), of(2, 3), of(0, 2), of(3, 4)], [60n, 10n, 90n, 60n, 60n]);
  }
  assert.equal(threshold.ofRange(EMPTY_BYTES, EMPTY_BYTES), 90n);
  assert.equal(raise('70'), '70,1:70,2:90');
});
