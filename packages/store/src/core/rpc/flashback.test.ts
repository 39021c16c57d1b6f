import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { Debug } from '@tessera/proto/debugpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Op } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { BulkClient } from '../../testing/bulk-client.ts';

type State = ReadonlyMap<string, string>;

/** A region with a random history of transactions, and a model of its state at each timestamp. */
class History {
  readonly bulk: BulkClient;
  readonly random: Prng;
  readonly states: { readonly ts: bigint; readonly state: State }[] = [{ ts: 0n, state: new Map() }];
  ts = 10n;

  constructor(bulk: BulkClient, random: Prng) {
    this.bulk = bulk;
    this.random = random;
  }

  get context(): kvrpcpb.ContextInit {
    return this.bulk.cluster.context();
  }

  call<R>(method: Parameters<BulkClient['unary']>[0], request: object): Promise<R> {
    return this.bulk.unary<object, R>(method, { context: this.context, ...request });
  }

  async prewrite(startVersion: bigint, changes: ReadonlyMap<string, string | undefined>): Promise<void> {
    const mutations = [...changes].map(([key, value]) =>
      value === undefined ? { op: Op.Del, key: utf8(key) } : { op: Op.Put, key: utf8(key), value: utf8(value) },
    );
    const primaryLock = mutations[0]?.key;
    const request = { mutations, primaryLock, startVersion, lockTtl: 3000 };
    const { errors, regionError } = await this.call<kvrpcpb.PrewriteResponse>(Tikv.KvPrewrite, request);
    assert.deepEqual([errors, regionError], [[], undefined]);
  }

  async commit(): Promise<void> {
    const changes = new Map<string, string | undefined>();
    for (let i = this.random.int(1, 6); i > 0; i--) {
      const value = this.random.chance(0.2) ? undefined : `${this.ts}`.padEnd(this.random.chance(0.3) ? 400 : 3, '.');
      changes.set(`k${this.random.int(0, 60)}`, value);
    }
    const startVersion = this.ts++;
    await this.prewrite(startVersion, changes);
    const request = { startVersion, commitVersion: this.ts, keys: [...changes.keys()].map(utf8) };
    assert.equal((await this.call<kvrpcpb.CommitResponse>(Tikv.KvCommit, request)).error, undefined);
    const state = new Map(this.states.at(-1)?.state);
    for (const [key, value] of changes) value === undefined ? state.delete(key) : state.set(key, value);
    this.states.push({ ts: this.ts++, state });
  }

  scan(version: bigint): Promise<kvrpcpb.ScanResponse> {
    return this.call(Tikv.KvScan, { version, limit: 1000 });
  }

  async read(version: bigint): Promise<State> {
    const { pairs, regionError, error } = await this.scan(version);
    assert.deepEqual([regionError, error], [undefined, undefined]);
    return new Map(pairs.map(({ key, value }) => [fromUtf8(key), fromUtf8(value)]));
  }

  prepare(startTs: bigint, version: bigint): Promise<kvrpcpb.PrepareFlashbackToVersionResponse> {
    return this.call(Tikv.KvPrepareFlashbackToVersion, { startTs, version });
  }

  flashback(startTs: bigint, commitTs: bigint, version: bigint): Promise<kvrpcpb.FlashbackToVersionResponse> {
    return this.call(Tikv.KvFlashbackToVersion, { startTs, commitTs, version });
  }
}

const sorted = (state: State): unknown => [...state].sort(([a], [b]) => (a < b ? -1 : 1));

test('flashback: a region is reverted, serves only older reads in the meantime, and resumes after a restart', async () => {
  const bulk = await BulkClient.open();
  try {
    const history = new History(bulk, new Prng(7));
    for (let i = 0; i < 80; i++) await history.commit();
    const target = history.states[40];
    assert.ok(target !== undefined);
    await history.prewrite(history.ts++, new Map([['k1', 'never committed']]));

    const [startTs, commitTs] = [1000n, 1001n];
    const early = await history.flashback(startTs, commitTs, target.ts);
    assert.ok(early.regionError?.flashbackNotPrepared, 'a region that was not prepared rejects the request');
    assert.deepEqual(await history.prepare(startTs, target.ts).then(({ error, regionError }) => [error, regionError]), [
      '',
      undefined,
    ]);
    const refused = await history.scan(2000n);
    assert.equal(refused.regionError?.flashbackInProgress?.flashbackStartTs, startTs);
    assert.deepEqual(sorted(await history.read(target.ts)), sorted(target.state));
    const put = await history.call<kvrpcpb.RawPutResponse>(Tikv.RawPut, { key: utf8('r'), value: utf8('r') });
    assert.ok(put.regionError?.flashbackInProgress);

    await bulk.restart();
    const still = await history.scan(2000n);
    assert.ok(still.regionError?.flashbackInProgress, 'the state survives a restart');

    // The flashback is restarted with newer timestamps, as by a new run of a tool.
    assert.equal((await history.prepare(1100n, target.ts)).regionError, undefined);
    for (const again of [false, true]) {
      const done = await history.flashback(1100n, 1101n, target.ts);
      assert.deepEqual([done.error, done.regionError], ['', undefined], `again: ${again}`);
    }
    assert.deepEqual(sorted(await history.read(2000n)), sorted(target.state));
    const last = history.states.at(-1);
    assert.deepEqual(sorted(await history.read(last?.ts ?? 0n)), sorted(last?.state ?? new Map()), 'history stays');
  } finally {
    await bulk.cluster.close();
  }
});

test('flashback: tikv-ctl reverts a region through the debug service, which rejects an unprepared region', async () => {
  const bulk = await BulkClient.open();
  try {
    const history = new History(bulk, new Prng(8));
    for (let i = 0; i < 20; i++) await history.commit();
    const target = history.states[10];
    assert.ok(target !== undefined);
    const regionId = bulk.cluster.pd.region?.id;
    const back = (commitTs: bigint) =>
      bulk.unary(Debug.FlashbackToVersion, { regionId, version: target.ts, startTs: 1000n, commitTs });
    await assert.rejects(back(1001n), /not in flashback state/);
    await back(0n);
    await back(0n);
    assert.ok((await history.scan(2000n)).regionError?.flashbackInProgress);
    await back(1001n);
    assert.deepEqual(sorted(await history.read(2000n)), sorted(target.state));
    await assert.rejects(bulk.unary(Debug.FlashbackToVersion, { regionId: 77 }), /not found region 77/);
  } finally {
    await bulk.cluster.close();
  }
});
