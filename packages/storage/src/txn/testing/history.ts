/**
 * Runs random histories of several clients against the actions and checks snapshot isolation: values only advance to
 * their successor, every read equals the committed state at its timestamp, transactions are atomic, and nothing is left
 * over.
 */
import assert from 'node:assert/strict';
import { fromUtf8, latin1, Prng } from '@tessera/base';
import { decodeWriteRecord, timestampOfKey, userKeyOfDataKey, versionedKey, type WriteRecord } from '@tessera/codec';
import { CF } from '@tessera/engine';
import { FixtureApi } from './fixture-api.ts';
import { type CommitMode, Fixture, type Mode, runTransaction, successor } from './history-client.ts';
import { TxnFixture } from './txn-fixture.ts';

export const MODES: readonly Mode[] = ['optimistic', 'pessimistic', 'shared', 'fair', 'pipelined'];
export const COMMITS: readonly CommitMode[] = ['twoPhase', 'async', 'onePc'];
export const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];

interface Committed {
  readonly key: string;
  readonly commitTs: bigint;
  readonly write: WriteRecord;
  readonly value: string | undefined;
}

/** Plays the seed's history to its end; every lock is resolved then. */
export function play(seed: number, modes: readonly Mode[], faults: boolean): Fixture {
  const prng = new Prng(seed);
  const store = new TxnFixture();
  const fixture = new Fixture(prng, KEYS.slice(0, prng.int(1, KEYS.length + 1)), store, new FixtureApi(store));
  fixture.store.twice = prng.chance(0.3);
  fixture.store.holdBack = prng.chance(0.5);
  if (prng.chance(0.3)) fixture.store.misses = new Prng(seed);
  const clients = Array.from({ length: prng.int(2, 6) }, () => client(fixture, modes));
  for (let step = 0; step < 400; step++) {
    const i = prng.int(0, clients.length);
    const dies = faults && prng.chance(0.01);
    if (dies) clients[i] = client(fixture, modes);
    else clients[i]?.next();
    if (!faults) continue;
    if (prng.chance(0.02)) fixture.passTime();
    if (prng.chance(0.03)) fixture.redeliver();
    if (prng.chance(0.01)) losePessimisticLock(fixture);
  }
  settle(fixture);
  return fixture;
}

/** A leader died: a lock that was in its memory only is gone. */
function losePessimisticLock({ store, prng }: Fixture): void {
  const held = Object.entries(store.locks()).filter(([, lock]) => lock.kind === 'pessimistic');
  if (held.length === 0) return;
  const [key, lock] = prng.pick(held);
  store.pessimisticRollback(lock.startTs, 2n ** 63n, [key.split('@')[0] as string]);
}

export function* client(fixture: Fixture, modes: readonly Mode[]): Generator<undefined> {
  for (;;) yield* runTransaction(fixture, fixture.prng.pick(modes), fixture.prng.pick(COMMITS));
}

/** Resolves every lock that is left, as a reader that comes much later would. */
function settle(fixture: Fixture): void {
  fixture.passTime();
  fixture.store.applyInFlight();
  for (let round = 0; ; round++) {
    const { locks = [] } = fixture.store.scanLock(fixture.tso());
    if (locks.length === 0) return;
    assert.ok(round < 100, 'locks can be resolved');
    for (const lock of locks) for (const _ of fixture.resolve(lock, 0n, []));
  }
}

/** Returns all committed data, oldest first. Also checks that each record has its value and each value its record. */
function committedData({ store }: Fixture): Committed[] {
  using snapshot = store.engine.snapshot();
  using cursor = snapshot.iterator(CF.write);
  const found: Committed[] = [];
  const values = new Set<string>();
  for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
    const versioned = cursor.key();
    const write = decodeWriteRecord(new Uint8Array(cursor.value()));
    const commitTs = timestampOfKey(versioned);
    if (write.kind === 'rollback') continue;
    const dataKey = versioned.subarray(0, versioned.length - 8);
    let value: Uint8Array | undefined;
    if (write.kind === 'put') {
      const valueKey = versionedKey(dataKey, write.startTs);
      value = write.shortValue ?? snapshot.get(CF.default, valueKey);
      assert.ok(value !== undefined, 'every PUT has its value');
      if (write.shortValue === undefined) values.add(latin1(valueKey));
    }
    const key = fromUtf8(userKeyOfDataKey(versioned));
    found.push({ key, commitTs, write, value: value === undefined ? undefined : fromUtf8(value) });
  }
  assert.deepEqual(new Set(Object.keys(store.dump()[0] ?? {})), values, 'no value is left without its record');
  return found.sort((a, b) => (a.commitTs < b.commitTs ? -1 : a.commitTs > b.commitTs ? 1 : 0));
}

function stateAt(history: readonly Committed[], ts: bigint): Map<string, string> {
  const state = new Map<string, string>();
  for (const { key, commitTs, write, value } of history) {
    if (commitTs > ts) break;
    if (write.kind === 'lock') continue;
    if (value === undefined) state.delete(key);
    else state.set(key, value);
  }
  return state;
}

/** Throws if the history is invalid. Returns the number of committed transactions. */
export function checkHistory(fixture: Fixture): number {
  assert.deepEqual(fixture.store.locks(), {}, 'no lock is left');
  const history = committedData(fixture);
  const byTxn = new Map<bigint, Committed[]>();
  const newest = new Map<string, string | undefined>();
  for (const record of history) {
    byTxn.set(record.write.startTs, [...(byTxn.get(record.write.startTs) ?? []), record]);
    if (record.write.kind === 'lock') continue;
    assert.equal(record.value, successor(newest.get(record.key)), `no update of ${record.key} is lost`);
    newest.set(record.key, record.value);
  }
  for (const { startTs, outcome, commitTs, changes, shared } of fixture.txns) {
    const records = (byTxn.get(startTs) ?? []).filter(({ write }) => write.kind !== 'lock');
    if (outcome === 'committed') assert.ok(records.length > 0, `${startTs} was committed`);
    if (outcome === 'aborted') assert.equal(records.length, 0, `${startTs} was aborted`);
    for (const record of records) {
      assert.equal(record.commitTs, records[0]?.commitTs, 'one commit ts');
      if (outcome === 'committed') assert.equal(record.commitTs, commitTs);
      assert.equal(record.value, changes[record.key]);
    }
    if (records.length > 0) assert.equal(records.length, Object.keys(changes).length, 'all or nothing');
    // A key under a shared lock keeps the value that the transaction read until it commits.
    const committed = stateAt(history, records[0]?.commitTs ?? 0n);
    for (const [key, value] of records.length > 0 ? shared : []) {
      assert.equal(committed.get(key), value, `${key} changed under the shared lock of ${startTs}`);
    }
  }
  for (const { key, ts, value } of fixture.reads) {
    assert.equal(value, stateAt(history, ts).get(key), `${key}@${ts}`);
  }
  for (const ts of new Set(history.flatMap(({ commitTs }) => [commitTs - 1n, commitTs]))) {
    const expected = [...stateAt(history, ts)].sort(([a], [b]) => (a < b ? -1 : 1));
    assert.deepEqual(fixture.store.scan(ts), expected);
  }
  checkGc(fixture, history);
  return byTxn.size;
}

/** Collecting garbage changes no read at or after the safe point. */
function checkGc(fixture: Fixture, history: readonly Committed[]): void {
  const safePoint = history[Math.floor(history.length / 2)]?.commitTs ?? 0n;
  const { store } = fixture;
  store.twice = false;
  for (const key of fixture.keys) while (store.gc(key, safePoint) > 0);
  for (const ts of [safePoint, fixture.tso()]) {
    const expected = [...stateAt(history, ts)].sort(([a], [b]) => (a < b ? -1 : 1));
    assert.deepEqual(store.scan(ts), expected);
    assert.deepEqual(store.scan(ts, { reverse: true }), expected.toReversed());
  }
}
