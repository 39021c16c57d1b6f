/** Single requests of restricted users against transactions in known states. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import { Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { type Protocol, ScriptedTxn } from './scripted-txn.ts';
import { SecuredCluster } from './secured-cluster.ts';

const DENIED = { status: Status.PERMISSION_DENIED };
const LIVE_MS = 600_000;
const cluster = new SecuredCluster(1);
const users = {
  reader: [{ role: 'read', prefix: utf8('bank/') }],
  tenant: [{ role: 'write', prefix: utf8('other/') }],
  owner: [{ role: 'write', prefix: utf8('') }],
  root: [{ role: 'admin', prefix: utf8('') }],
} as const;
before(() => cluster.run(() => cluster.start(users, ['bank/', 'bank/m', 'vault/'])));
after(() => cluster.stop());

const now = (): Promise<bigint> => cluster.client.pd.getTimestamp();
let count = 0;

/** A transaction that has completed this many steps. */
async function begin(protocol: Protocol, steps: number, ttlMs: number, order = [0, 1, 2]): Promise<ScriptedTxn> {
  const txn = new ScriptedTxn(cluster, `t${count++}`, protocol, await now(), ttlMs, order);
  for (const step of txn.steps.slice(0, steps)) await step();
  return txn;
}

async function send<Q, QI, R, RI>(
  user: string | undefined,
  method: Method<Q, QI, R, RI>,
  key: string,
  request: NoInfer<QI>,
): Promise<R> {
  const context = await cluster.contextOf(utf8(key));
  return await cluster.storeChannel(context, user).unary(method, { ...request, context });
}

test('lock resolution: a reader can apply only the real outcome of a transaction', () =>
  cluster.run(async () => {
    const [live, committed] = [await begin('two-phase', 3, LIVE_MS), await begin('two-phase', 4, LIVE_MS)];
    for (const { startTs: startVersion, keys } of [live, committed]) {
      const key = keys[1] as string;
      for (const commitVersion of [0n, await now()]) {
        const txnInfos = [{ txn: startVersion, status: commitVersion }];
        for (const request of [
          { startVersion, commitVersion },
          { startVersion, commitVersion, keys: [utf8(key)] },
          { txnInfos },
        ]) {
          await assert.rejects(send('reader', Tikv.KvResolveLock, key, request), DENIED);
        }
      }
    }
    const { startTs, keys } = committed;
    const key = keys[1] as string;
    const status = await send('reader', Tikv.KvCheckTxnStatus, keys[0], { primaryKey: utf8(keys[0]), lockTs: startTs });
    await send('reader', Tikv.KvResolveLock, key, { startVersion: startTs, commitVersion: status.commitVersion });
    const { value } = await send('reader', Tikv.KvGet, key, { key: utf8(key), version: await now() });
    assert.equal(fromUtf8(value), 'written');
  }));

test('lock resolution: every role that may read a key resolves its lock, with every form of the request', () =>
  cluster.run(async () => {
    for (const user of [undefined, 'root', 'owner', 'reader']) {
      for (const form of ['keys', 'region', 'garbage collection'] as const) {
        const { startTs: startVersion, keys } = await begin('two-phase', 4, LIVE_MS);
        const key = keys[1] as string;
        const primary = { primaryKey: utf8(keys[0]), lockTs: startVersion };
        const { commitVersion } = await send(user, Tikv.KvCheckTxnStatus, keys[0], primary);
        const request = {
          keys: { startVersion, commitVersion, keys: [utf8(key)] },
          region: { startVersion, commitVersion },
          'garbage collection': { txnInfos: [{ txn: startVersion, status: commitVersion }] },
        }[form];
        await send(user, Tikv.KvResolveLock, key, request);
        const { value } = await send(user, Tikv.KvGet, key, { key: utf8(key), version: await now() });
        assert.equal(fromUtf8(value), 'written', `${user}: ${form}`);
      }
    }
  }));

test('lock resolution: a misled client with all rights cannot apply an outcome that contradicts the primary key', () =>
  cluster.run(async () => {
    for (const protocol of ['two-phase', 'async'] as const) {
      const { startTs: startVersion, keys } = await begin(protocol, protocol === 'async' ? 3 : 4, LIVE_MS);
      for (const commitVersion of [0n, await now()]) {
        await assert.rejects(
          send('owner', Tikv.KvResolveLock, keys[1] as string, { startVersion, commitVersion }),
          DENIED,
        );
      }
    }
    const { startTs: startVersion, keys } = await begin('two-phase', 3, LIVE_MS);
    for (const key of keys) {
      await assert.rejects(
        send('owner', Tikv.KvResolveLock, key, { startVersion, commitVersion: await now() }),
        DENIED,
      );
    }
  }));

test('lock resolution: a writer that rolls back one key of a live transaction rolls back its primary key first', () =>
  cluster.run(async () => {
    const { startTs: startVersion, keys, steps } = await begin('two-phase', 3, LIVE_MS);
    const key = keys[1] as string;
    await send('owner', Tikv.KvResolveLock, key, { startVersion });
    assert.equal((await send(undefined, Tikv.MvccGetByKey, key, { key: utf8(key) })).info?.lock, undefined);
    await assert.rejects((steps[3] as () => Promise<void>)(), /failed on vault/);
  }));

test('lock resolution: only a user whom a transaction blocks can push its commit timestamp, and only to the present', () =>
  cluster.run(async () => {
    const { startTs: lockTs, keys } = await begin('two-phase', 3, LIVE_MS);
    const future = (await now()) + (30_000n << 18n);
    const request = { primaryKey: utf8(keys[0]), lockTs, callerStartTs: future, currentTs: TS_MAX };
    const unmoved = await send('tenant', Tikv.KvCheckTxnStatus, keys[0], request);
    assert.deepEqual([unmoved.action, unmoved.lockInfo?.minCommitTs], [kvrpcpb.Action.NoAction, lockTs + 1n]);
    const pushed = await send('reader', Tikv.KvCheckTxnStatus, keys[0], request);
    assert.equal(pushed.action, kvrpcpb.Action.MinCommitTSPushed);
    assert.ok((pushed.lockInfo?.minCommitTs ?? TS_MAX) <= (await now()));
    await assert.rejects(send('reader', Tikv.KvGet, 'bank/a', { key: utf8('bank/a'), version: future }), DENIED);
  }));

test('lock resolution: a reader releases pessimistic locks only after their transaction has expired', () =>
  cluster.run(async () => {
    const { startTs: startVersion, keys } = await begin('pessimistic', 3, 1000);
    const key = keys[1] as string;
    const release = () => send('reader', Tikv.KVPessimisticRollback, key, { startVersion, forUpdateTs: TS_MAX });
    await assert.rejects(release(), DENIED);
    await cluster.sleep(1500);
    await release();
    assert.equal((await send(undefined, Tikv.MvccGetByKey, key, { key: utf8(key) })).info?.lock, undefined);
  }));

test('lock resolution: a writer cannot forge a lock that refers to keys of another prefix', () =>
  cluster.run(async () => {
    const [key, foreign] = [utf8('other/a'), utf8('bank/a')];
    const prewrite = { mutations: [{ key }], startVersion: await now(), primaryLock: key };
    await assert.rejects(send('tenant', Tikv.KvPrewrite, 'other/a', { ...prewrite, primaryLock: foreign }), DENIED);
    await assert.rejects(send('tenant', Tikv.KvPrewrite, 'other/a', { ...prewrite, secondaries: [foreign] }), DENIED);
    await assert.rejects(send('tenant', Tikv.RawPut, 'other/a', { key, cf: 'lock' }), DENIED);
    assert.deepEqual((await send('tenant', Tikv.KvPrewrite, 'other/a', prewrite)).errors, []);
  }));
