/** The rules of a copy between two embedded databases, on virtual time. `sim/copy` covers clusters and faults. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CopyMode, copy, copyStatus, promote, reopen } from '@tessera/backup/copy';
import { fromUtf8, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { inKeyspace, keyLayoutOf } from '@tessera/client/extension';
import { encodeBytes, physicalMsOf } from '@tessera/codec';
import { Keyspace, KeyspaceState } from '@tessera/proto/keyspacepb';
import { PD } from '@tessera/proto/pdpb';
import { withoutHistoryRecords } from '../support/irregular-history.ts';
import { makeKeyspace } from '../support/keyspaces.ts';
import { VirtualHost } from '../support/virtual-database.ts';

function put(client: Client, key: string, value: string | Uint8Array): Promise<void> {
  return client.transaction((txn) => txn.put(key, value));
}

async function contents(client: Client): Promise<string[]> {
  const all: string[] = [];
  for await (const { key, value } of (await client.snapshot()).scan()) all.push(`${fromUtf8(key)}=${fromUtf8(value)}`);
  return all;
}

function run(source: Client, target: Client, mode: CopyMode, options = {}) {
  return copy(source, target, { mode, sourceName: 'old', targetName: 'new', ...options });
}

/** Starts a follower, and resolves when the initial copy is complete. */
async function follow(source: Client, target: Client, options = {}) {
  const stopper = new AbortController();
  const applied = Promise.withResolvers<void>();
  const warnings: string[] = [];
  const onEvent = (event: { kind: string; message?: string }): void => {
    if (event.kind === 'applied') applied.resolve();
    if (event.message !== undefined) warnings.push(event.message);
  };
  const ended = run(source, target, 'follow', { signal: stopper.signal, onEvent, ...options });
  await Promise.race([applied.promise, ended]);
  const stop = (): Promise<void> => {
    stopper.abort(new Error('stopped'));
    return assert.rejects(ended, /stopped/);
  };
  return { ended, stop, warnings };
}

async function pdText(client: Client, path: string): Promise<string> {
  return (await requestPd(client, 'GET', path)).text;
}

test('copy: a snapshot has every keyspace, raw keys with their TTLs, and the keys of API V1', () =>
  VirtualHost.run(async (host) => {
    const [source, target] = [await host.open('a', { apiVersion: 2 }), await host.open('b', { apiVersion: 2 })];
    await using shop = await makeKeyspace(source, 'shop');
    await put(source, 'k', 'default');
    await put(shop, 'k', 'shop');
    await put(inKeyspace(source, undefined), 'myjfs', 'v1');
    await shop.raw.put('lasting', '1');
    await shop.raw.put('expiring', '2', { ttlSeconds: 1000 });
    assert.partialDeepStrictEqual(await run(source, target, 'snapshot'), { outcome: 'snapshot', pairs: 3 });
    const copied = inKeyspace(target, keyLayoutOf(shop).keyspaceId);
    assert.deepEqual([await contents(target), await contents(copied)], [['k=default'], ['k=shop']]);
    assert.equal(fromUtf8((await (await inKeyspace(target, undefined).snapshot()).get('myjfs')) as Uint8Array), 'v1');
    assert.equal(await copied.raw.getTtl('lasting'), 0);
    assert.ok(Math.abs(((await copied.raw.getTtl('expiring')) ?? 0) - ((await shop.raw.getTtl('expiring')) ?? 0)) <= 2);
    for (const client of [source, target]) await put(client, 'k', 'both are writable');
  }));

test('copy: raw keys of API V1 are copied once, but not followed', () =>
  VirtualHost.run(async (host) => {
    for (const enableTtl of [false, true]) {
      const source = await host.open(`a${enableTtl}`, { enableTtl });
      const target = await host.open(`b${enableTtl}`, { enableTtl });
      await source.raw.put('k', 'v', enableTtl ? { ttlSeconds: 500 } : {});
      await assert.rejects(run(source, target, 'follow'), /raw keys of API V1.*no change feed/);
      assert.equal((await copyStatus(target)).incoming, undefined);
      await run(source, target, 'snapshot');
      assert.equal(fromUtf8((await target.raw.get('k')) as Uint8Array), 'v');
      if (enableTtl) assert.ok(((await target.raw.getTtl('k')) ?? 0) > 400);
    }
  }));

test('copy: an unsuitable target is rejected and left as it was', () =>
  VirtualHost.run(async (host) => {
    const source = await host.open('a', { apiVersion: 2 });
    await (await makeKeyspace(source, 'shop')).close();
    const [v1, used, named] = [
      await host.open('v1'),
      await host.open('used', { apiVersion: 2 }),
      await host.open('named', { apiVersion: 2 }),
    ];
    await used.raw.put('k', 'v');
    await (await makeKeyspace(named, 'other')).close();
    await assert.rejects(run(source, source, 'snapshot'), /the same database/);
    await assert.rejects(run(source, v1, 'snapshot'), /source uses API V2, but the target uses API V1/);
    await assert.rejects(run(source, used, 'follow'), /target is not empty/);
    await assert.rejects(run(source, named, 'follow'), /keyspace "shop" cannot keep its ID/);
    await assert.rejects(
      run(source, await host.open('unused', { apiVersion: 2 }), 'cutover'),
      /no copy into the target/,
    );
    await assert.rejects(promote(used), /not the target of a copy/);
    for (const client of [source, v1, used, named]) await put(client, 'k', 'writable');
  }));

test('copy: a target rejects other writers and other sources, also after a restart', () =>
  VirtualHost.run(async (host) => {
    const [source, other, first] = [await host.open('a'), await host.open('other'), await host.open('b')];
    await put(source, 'k', 'v');
    await (await follow(source, first)).stop();
    await first.close();
    const target = await host.open('b');
    const writes = [
      () => put(target, 'k', 'x'),
      () => target.transaction((txn) => txn.getForUpdate('k'), { pessimistic: true }),
      () => target.raw.put('k', 'x'),
      () => target.raw.deleteRange('a', 'z'),
      () => target.deleteRange('a', 'z'),
    ];
    for (const write of writes) await assert.rejects(write, /read-only, because it is a copy of old/);
    await assert.rejects(run(other, target, 'follow'), /a copy of another database, old/);
    await assert.rejects(run(source, target, 'snapshot'), /the target follows this source/);
    assert.deepEqual(await contents(target), ['k=v']);
  }));

test('copy: PD reports the lag, a stopped copy, and a source that has moved', () =>
  VirtualHost.run(async (host) => {
    const [source, target] = [await host.open('a'), await host.open('b')];
    const follower = await follow(source, target);
    await host.sleep(3000);
    assert.match(await pdText(target, '/metrics'), /^tessera_pd_copy_failing{source="old"} 0$/m);
    assert.ok(JSON.parse(await pdText(target, '/dashboard/api/overview')).copy.lagMs < 3000);
    await follower.stop();
    await host.sleep(20_000);
    const metrics = await pdText(target, '/metrics');
    assert.match(metrics, /^tessera_pd_copy_failing{source="old"} 1$/m);
    assert.match(metrics, /^tessera_pd_copy_lag_seconds{source="old"} 2\d\b/m);
    assert.match(await pdText(target, '/dashboard/api/overview'), /The copy of old is not running/);
    await run(source, target, 'cutover');
    assert.doesNotMatch(await pdText(target, '/metrics'), /^tessera_pd_copy/m);
    assert.match(await pdText(source, '/dashboard/api/overview'), /read-only, because it has moved to new/);
  }));

test('copy: a cutover ends the follower, can be repeated, and is undone at the source by reopen', () =>
  VirtualHost.run(async (host) => {
    const [source, target] = [await host.open('a'), await host.open('b')];
    const follower = await follow(source, target);
    await put(source, 'k', 'v');
    const { ts } = await run(source, target, 'cutover');
    assert.deepEqual(await follower.ended, { outcome: 'cutover', ts });
    assert.deepEqual(await run(source, target, 'cutover'), { outcome: 'cutover', ts });
    await assert.rejects(put(source, 'k', 'x'), /read-only, because it has moved to new/);
    await assert.rejects(run(source, await host.open('c'), 'cutover'), /already moved to new/);
    await reopen(source);
    await put(source, 'k', 'x');
    await assert.rejects(run(source, target, 'cutover'), /no copy into the target/);
    assert.deepEqual(await contents(target), ['k=v']);
  }));

test('copy: a copy that has lost its GC hold catches up by comparing all keys', () =>
  VirtualHost.run(async (host) => {
    const [source, target] = [await host.open('a'), await host.open('b')];
    for (const key of ['changed', 'deleted', 'kept']) await put(source, key, 'old');
    await (await follow(source, target)).stop();
    await put(source, 'changed', 'new');
    await source.transaction((txn) => txn.delete('deleted'));
    const collect = async (): Promise<boolean> => {
      const safePoint = await source.pd.getTimestamp();
      return (await source.gc({ safePoint })).safePoint === safePoint;
    };
    await host.sleep(5000);
    assert.equal(await collect(), false);
    // The hold would expire after an hour.
    await source.pd.updateServiceGcSafePoint(utf8(`tessera-backup-copy-${target.clusterId}`), 0n, 0n);
    assert.equal(await collect(), true);
    const follower = await follow(source, target);
    assert.match(follower.warnings.join(), /no longer available/);
    assert.deepEqual(await contents(target), ['changed=new', 'kept=old']);
    await follower.stop();
  }));

test('copy: values that are larger than the buffer follow small ones', () =>
  VirtualHost.run(async (host) => {
    const [source, target] = [await host.open('a'), await host.open('b')];
    const large = (i: number): Uint8Array => new Uint8Array(2 ** 20).fill(65 + i);
    for (let i = 0; i < 40; i++) await put(source, `a${i}`, 'small');
    for (let i = 0; i < 3; i++) await put(source, `b${i}`, large(i));
    await (await follow(source, target, { bufferBytes: 100_000 })).stop();
    await put(source, 'c', large(9));
    await run(source, target, 'cutover', { bufferBytes: 100_000 });
    const copied = await contents(target);
    assert.equal(copied.length, 44);
    assert.ok(copied.join() === (await contents(source)).join());
  }));

test('copy: a promoted target continues after the timestamps and the generated IDs that it never received', () =>
  VirtualHost.run(async (host) => {
    const [source, target] = [await host.open('a'), await host.open('b')];
    const definition = {
      name: 'notes',
      columns: { id: 'int' },
      primaryKey: 'id',
      generated: { id: 'increment' },
    } as const;
    const insert = async (client: Client): Promise<number> =>
      (await (await client.table(definition)).insert({}, { returning: true })).id;
    await insert(source);
    await (await follow(source, target)).stop();
    await host.sleep(2000);
    let lastId = 0;
    for (let i = 0; i < 5; i++) lastId = await insert(source);
    const lastTs = await source.pd.getTimestamp();
    await source.close();
    assert.partialDeepStrictEqual(await promote(target), { isComplete: true });
    assert.ok((await target.pd.getTimestamp()) > lastTs);
    assert.ok((await insert(target)) > lastId);
    await assert.rejects(promote(target), /already open/);
  }));

test('copy: an incomplete copy is promoted only on request', () =>
  VirtualHost.run(async (host) => {
    const [source, target] = [await host.open('a'), await host.open('b')];
    for (let i = 0; i < 100; i++) await put(source, `k${i}`, 'v'.repeat(100));
    const stopper = new AbortController();
    const options = { bufferBytes: 1000, signal: stopper.signal, onEvent: () => stopper.abort(new Error('stopped')) };
    await assert.rejects(run(source, target, 'follow', options), /stopped/);
    await assert.rejects(promote(target), /not complete.*--allow-incomplete/);
    assert.partialDeepStrictEqual(await promote(target, { allowIncomplete: true }), { isComplete: false });
    await put(target, 'k', 'writable');
  }));

test('copy: a range deletion during the snapshot moves the copy past it', () =>
  VirtualHost.run(async (host) => {
    const [source, target] = [await host.open('a'), await host.open('b')];
    await source.transaction(async (txn) => {
      for (let i = 0; i < 2000; i++) await txn.put(`a${i}`, 'v'.repeat(2000));
      for (const key of ['x', 'state']) await txn.put(key, 'before');
    });
    let deleting: Promise<void> | undefined;
    const onEvent = (): void => {
      deleting ??= put(source, 'state', 'deleting').then(() => source.deleteRange('x', 'y'));
    };
    await run(source, target, 'snapshot', { bufferBytes: 200_000, onEvent });
    await deleting;
    assert.deepEqual((await contents(target)).slice(2000), ['state=deleting']);
  }));

test('copy: a standby fails while its source has moved elsewhere, or has raw keys that cannot be followed', () =>
  VirtualHost.run(async (host) => {
    const [source, standby, next] = [await host.open('a'), await host.open('b'), await host.open('c')];
    const follower = await follow(source, standby);
    const expectFailure = async (failure: RegExp | undefined): Promise<void> => {
      await host.sleep(20_000);
      assert.match((await copyStatus(standby)).failure ?? '', failure ?? /^$/);
      assert.match(await pdText(standby, '/metrics'), failure ? /copy_failing.* 1/ : /copy_failing.* 0/);
      if (failure) assert.match(await pdText(standby, '/dashboard/api/overview'), failure);
    };
    await expectFailure(undefined);
    await (await follow(source, next)).stop();
    await run(source, next, 'cutover');
    await expectFailure(/its source has moved to new/);
    assert.match(follower.warnings.join(), /has moved to new/);
    await reopen(source);
    await expectFailure(undefined);
    await source.raw.put('raw', 'key');
    await expectFailure(/raw keys of API V1/);
    await source.raw.delete('raw');
    await expectFailure(undefined);
    await follower.stop();
  }));

test('copy: a standby refuses changes of its keyspaces, and gets those of its source', () =>
  VirtualHost.run(async (host) => {
    const [source, standby] = [await host.open('a', { apiVersion: 2 }), await host.open('b', { apiVersion: 2 })];
    const used = await host.open('used', { apiVersion: 2 });
    await requestPd(used, 'POST', '/pd/api/v2/keyspaces', { name: 'mine' });
    await assert.rejects(run(source, used, 'follow'), /the target has the keyspace "mine"/);
    for (const name of ['shop', 'closed']) await requestPd(source, 'POST', '/pd/api/v2/keyspaces', { name });
    await requestPd(source, 'PUT', '/pd/api/v2/keyspaces/closed/state', { state: 'disabled' });
    const follower = await follow(source, standby);
    for (const [method, path, body] of [
      ['POST', '', { name: 'mine' }],
      ['POST', '/id', { name: 'mine', id: 3 }],
      ['PUT', '/shop/state', { state: 'disabled' }],
    ] as const) {
      assert.match((await requestPd(standby, method, `/pd/api/v2/keyspaces${path}`, body)).text, /it is a copy of/);
    }
    const change = { keyspace: { kind: 'id', value: 1 }, state: KeyspaceState.DISABLED } as const;
    await assert.rejects(standby.pd.call(Keyspace.UpdateKeyspaceState, change), /it is a copy of/);
    await requestPd(source, 'POST', '/pd/api/v2/keyspaces', { name: 'theirs' });
    await host.sleep(40_000);
    const stateOf = async (name: string) =>
      JSON.parse((await requestPd(standby, 'GET', `/pd/api/v2/keyspaces/${name}`)).text).state;
    assert.deepEqual([await stateOf('theirs'), await stateOf('closed')], ['ENABLED', 'DISABLED']);
    await follower.stop();
  }));

test('copy: a follower that cannot continue leaves the reason in the status', () =>
  VirtualHost.run(async (host) => {
    const [source, standby] = [await host.open('a', { apiVersion: 2 }), await host.open('b', { apiVersion: 2 })];
    const { ended } = await follow(source, standby);
    // Only a caller that poses as the copy can cause this conflict.
    const writer = encodeURIComponent((await copyStatus(standby)).incoming?.writer ?? '');
    await requestPd(standby, 'POST', `/pd/api/v2/keyspaces?writer=${writer}`, { name: 'mine' });
    await requestPd(source, 'POST', '/pd/api/v2/keyspaces', { name: 'theirs' });
    await assert.rejects(ended, /cannot keep its ID/);
    for (const waitMs of [0, 20_000]) {
      await host.sleep(waitMs);
      assert.match((await copyStatus(standby)).failure ?? '', /cannot keep its ID/);
    }
  }));

/** Returns a stopped standby that has the key "lost", which its source has lost without a record. */
async function divergedStandby(host: VirtualHost, isRaw: boolean): Promise<[Client, Client]> {
  const [source, standby] = [await host.open('a', { apiVersion: 2 }), await host.open('b', { apiVersion: 2 })];
  for (const key of ['kept', 'lost']) await (isRaw ? source.raw.put(key, 'v') : put(source, key, 'v'));
  await (await follow(source, standby)).stop();
  using _ = withoutHistoryRecords(source);
  await (isRaw ? source.raw : source).deleteRange('l', 'm');
  return [source, standby];
}

for (const isRaw of [false, true]) {
  const kind = isRaw ? 'raw' : 'transactional';
  const has = async (client: Client, key: string): Promise<boolean> =>
    (await (isRaw ? client.raw : await client.snapshot()).get(key)) !== undefined;

  test(`copy: a standby whose ${kind} keys differ stays stopped until it is repaired`, () =>
    VirtualHost.run(async (host) => {
      const [source, standby] = await divergedStandby(host, isRaw);
      const named = new RegExp(`its ${kind} keys in keyspace "DEFAULT" in the range .* first at the key ".*lost"`);
      await assert.rejects(run(source, standby, 'follow'), named);
      await put(source, 'later', 'v');
      for (const mode of ['follow', 'cutover'] as const) await assert.rejects(run(source, standby, mode), named);
      assert.match((await copyStatus(standby)).failure ?? '', named);
      assert.match(await pdText(standby, '/metrics'), /^tessera_pd_copy_failing{source="old"} 1$/m);
      assert.ok((await has(standby, 'lost')) && !(await contents(standby)).includes('later=v'));

      const follower = await follow(source, standby, { repair: true });
      await host.sleep(30_000);
      assert.deepEqual([await has(standby, 'kept'), await has(standby, 'lost')], [true, false]);
      const { failure, verifiedMs = 0 } = await copyStatus(standby);
      assert.equal(failure, undefined);
      assert.ok(physicalMsOf(await source.pd.getTimestamp()) - verifiedMs < 15_000);
      const seconds = /^tessera_pd_copy_verified_timestamp_seconds{source="old"} (.*)$/m.exec(
        await pdText(standby, '/metrics'),
      )?.[1];
      assert.equal(Number(seconds), verifiedMs / 1000);
      assert.equal(JSON.parse(await pdText(standby, '/dashboard/api/overview')).copy.verifiedMs, verifiedMs);
      await follower.stop();
    }));

  test(`copy: a cutover does not overwrite ${kind} keys that differ, and a promotion keeps them`, () =>
    VirtualHost.run(async (host) => {
      const [source, standby] = await divergedStandby(host, isRaw);
      await assert.rejects(run(source, standby, 'cutover'), /not equal to the source/);
      await put(source, 'still', 'writable');
      await promote(standby);
      assert.ok(await has(standby, 'lost'));
    }));

  test(`copy: a follower with repair overwrites ${kind} keys that differ, and says so`, () =>
    VirtualHost.run(async (host) => {
      const [source, standby] = await divergedStandby(host, isRaw);
      const follower = await follow(source, standby, { repair: true });
      await host.sleep(15_000);
      assert.match(follower.warnings.join(), /repairing the target, because .*lost"/);
      assert.deepEqual([await has(standby, 'kept'), await has(standby, 'lost')], [true, false]);
      await follower.stop();
    }));
}

test('copy: the comparison keeps to its rate, and continues its pass after a restart', () =>
  VirtualHost.run(async (host) => {
    const [source, standby] = [await host.open('a'), await host.open('b')];
    for (const key of ['a', 'b', 'c', 'd']) {
      await put(source, key, 'v'.repeat(20_000));
      await source.pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8(`${key}~`))], retryLimit: 1 });
    }
    const verifiedMs = async (): Promise<number | undefined> => (await copyStatus(standby)).verifiedMs;
    const first = await follow(source, standby, { verifyBytesPerSec: 1000 });
    const initialMs = await verifiedMs();
    await host.sleep(45_000);
    await first.stop();
    assert.equal(await verifiedMs(), initialMs);
    const second = await follow(source, standby, { verifyBytesPerSec: 1000 });
    await host.sleep(45_000);
    assert.notEqual(await verifiedMs(), initialMs);
    await second.stop();
  }));
