import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { encodeWriteRecord, rollbackRecord, txnDataKey, versionedKey } from '@tessera/codec';
import { CF, WriteBatch } from '@tessera/engine';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { settle, TxnRig } from './testing/txn-rig.ts';

const { Op, PrewriteRequest_PessimisticAction: Action } = kvrpcpb;

/** Adds a version of `key` as an SST file would. `meanwhile` runs between the preparation and the proposal. */
async function ingest(rig: TxnRig, key: string, ts: bigint, meanwhile = (): void => {}) {
  let outcome: { error: RegionError | undefined } | undefined;
  const add = async (check: () => RegionError | undefined) => {
    meanwhile();
    const batch = new WriteBatch();
    const write = { ...rollbackRecord(ts, false), kind: 'put', shortValue: utf8(`ingested at ${ts}`) } as const;
    batch.put(CF.write, versionedKey(txnDataKey(utf8(key)), ts), encodeWriteRecord(write));
    return check() ?? void rig.region.engine.write(batch);
  };
  void rig.storage.ingesting({ ...EMPTY_CONTEXT, regionId: rig.region.region.id }, ts, add).then((error) => {
    outcome = { error };
  });
  for (await settle(); outcome === undefined; await settle()) rig.runDeferred();
  return outcome.error;
}

/** The steps of a transaction that locks `key` and changes nothing. */
function lockingSteps(rig: TxnRig, key: string, ts: bigint, mode: string): (() => unknown)[] {
  const mutations = (op: kvrpcpb.Op) => [{ op, key: utf8(key) }];
  const isShared = mode === 'shared';
  const primary = isShared ? 'other' : key;
  const locking = { mutations: mutations(isShared ? Op.SharedPessimisticLock : Op.PessimisticLock) };
  const checked = mode !== 'optimistic' && { forUpdateTs: ts, pessimisticActions: [Action.DO_PESSIMISTIC_CHECK] };
  const prewrite = { mutations: mutations(isShared ? Op.SharedLock : Op.Lock), ...checked };
  const lock = () => rig.lock(ts, ts, [key], { ...locking, primaryLock: utf8(primary) }).now.errors;
  return [
    ...(checked ? [() => assert.deepEqual(lock(), [])] : []),
    () => assert.deepEqual(rig.prewrite(ts, primary, {}, prewrite).now.errors, []),
    () => assert.equal(rig.commit(ts, ts + 1n, [key]).now.error, undefined),
  ];
}

test('ingestion: no LOCK record hides a version, whenever its transaction took each step', async () => {
  for (let seed = 0; seed < 150; seed++) {
    const prng = new Prng(seed);
    const rig = await new TxnRig().lead();
    if (prng.chance(0.5)) rig.write(1n, 2n, { a: 'old' });
    const transactions = prng.pick([1, 3, 12, 20]);
    const steps = Array.from({ length: transactions }, (_, i) =>
      lockingSteps(rig, 'a', 100n + 10n * BigInt(i), prng.pick(['optimistic', 'pessimistic', 'shared'])),
    ).flat();
    const takeSome = (): void => {
      for (const step of steps.splice(0, prng.int(0, steps.length + 1))) step();
    };
    // The second ingestion may find the search of the first one still valid.
    for (const ts of [10n, 20n]) {
      takeSome();
      assert.equal(await ingest(rig, 'a', ts, takeSome), undefined);
    }
    for (const step of steps) step();
    assert.equal(rig.read('a', 1000n), 'ingested at 20', `seed ${seed}`);
  }
});

test('ingestion: a search that kept older hints does not serve an ingestion beneath them', async () => {
  const rig = await new TxnRig().lead();
  for (const step of lockingSteps(rig, 'a', 100n, 'optimistic')) step();
  await ingest(rig, 'b', 200n);
  await ingest(rig, 'a', 50n);
  assert.equal(rig.read('a', 1000n), 'ingested at 50');
});

test('ingestion: waits for a lock that has been proposed with a hint', async () => {
  const rig = await new TxnRig().lead();
  const held: (() => void)[] = [];
  rig.region.heldWrites = held;
  rig.prewrite(100n, 'a', {}, { mutations: [{ op: Op.Lock, key: utf8('a') }] });
  rig.region.heldWrites = undefined;
  const ingested = ingest(rig, 'a', 50n);
  await settle();
  for (const apply of held) apply();
  await ingested;
  rig.commit(100n, 101n, ['a']);
  assert.equal(rig.read('a', 1000n), 'ingested at 50');
});

test('ingestion: is rejected if another leader may have written hints since the search', async () => {
  const rig = await new TxnRig().lead();
  const reelect = (): void => rig.storage.observer.leaderChanged(rig.region.region, 1, 1, rig.region.term + 2);
  assert.notEqual((await ingest(rig, 'a', 50n, reelect))?.staleCommand, undefined);
  assert.equal(rig.read('a', 1000n), undefined);
});

test('ingestion: a read does not take the value of a committed lock beneath a version that it sees', async () => {
  const rig = await new TxnRig().lead();
  rig.prewrite(10n, 'p', { a: 'old' });
  await ingest(rig, 'a', 50n);
  const read = (ts: bigint) => rig.get('a', ts, { committedLocks: [10n] }).now;
  assert.equal(fromUtf8(read(49n).value), 'old');
  assert.equal(read(50n).error?.locked?.lockVersion, 10n);
});
