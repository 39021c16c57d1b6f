/** Change feeds, the log backup and resolved timestamps under raw keys, malformed data and their own exceptions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flushLog, logTasks, pauseLog, readEvents, readLog, resumeLog, startLog } from '@tessera/backup';
import { fromUtf8, must, Prng, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { openChannel } from '@tessera/client/channels';
import { decodeBytes, encodeBytes, LogEventCursor, LogEvents, txnDataKey, versionedKey } from '@tessera/codec';
import type { ExternalStorage } from '@tessera/external-storage';
import { parseEndpoint } from '@tessera/pd-client';
import { PD } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { SafeTsTable } from '@tessera/storage';
import { LockTable } from '@tessera/store/feed';
import { nextChanges, VirtualHost } from '../support/virtual-database.ts';

const put = (db: Client, key: string, value = 'v'): Promise<unknown> => db.transaction((txn) => txn.put(key, value));

function fail(): never {
  throw new Error('injected');
}

async function loggedKeys(storage: ExternalStorage): Promise<string[]> {
  const keys = new Set<string>();
  for await (const [part, events] of readEvents(storage, { ...(await readLog(storage)), has: () => true }, undefined)) {
    if (part.info.cf !== 'write') continue;
    const cursor = new LogEventCursor(events);
    while (cursor.next()) keys.add(fromUtf8(decodeBytes(cursor.key)));
  }
  return [...keys].sort();
}

test('observers: raw keys of API V1 in any column family disturb none of them, before or after a restart', () =>
  VirtualHost.run(async (host) => {
    const random = new Prng(3);
    let db = await host.open('db');
    const log = host.storage('log');
    const { startTs } = await startLog(db, { ...log, name: 'all' });
    await flushLog(db);
    const watch = db.watch();
    await put(db, 'a');
    assert.deepEqual(await nextChanges(watch, 1), ['a=v']);
    const bytes = (): Uint8Array => random.fill(new Uint8Array(random.int(1, 30)));
    for (const cf of ['default', 'lock', 'write']) {
      const keys = [utf8('r'), utf8('row1'), ...Array.from({ length: 60 }, bytes)];
      await db.raw.batchPut(
        keys.map((key) => [key, bytes()] as const),
        { cf },
      );
    }
    await put(db, 'b');
    assert.deepEqual(await nextChanges(watch, 1), ['b=v']);
    await db.close();
    db = await host.open('db');
    await put(db, 'c');
    assert.deepEqual(await nextChanges(db.watch({ from: startTs }), 3), ['a=v', 'b=v', 'c=v']);
    await flushLog(db);
    assert.deepEqual(await loggedKeys(log.storage), ['a', 'b', 'c']);
    assert.deepEqual(host.failures, []);
  }));

test('observers: an exception is logged once, and the observer recovers without losing a change', (t) =>
  VirtualHost.run(async (host) => {
    const db = await host.open('db');
    const log = host.storage('log');
    await startLog(db, { ...log, name: 'all' });
    await flushLog(db);
    const watch = db.watch();
    await put(db, 'a');
    assert.deepEqual(await nextChanges(watch, 1), ['a=v']);
    host.warnings.length = 0;
    t.mock.method(LogEvents.prototype, 'add', fail, { times: 1 });
    t.mock.method(LockTable.prototype, 'get', fail, { times: 1 });
    t.mock.method(SafeTsTable.prototype, 'split', fail, { times: 1 });
    await put(db, 'b');
    assert.deepEqual(await nextChanges(watch, 1), ['b=v']);
    await flushLog(db);
    assert.deepEqual(await loggedKeys(log.storage), ['a', 'b']);
    await db.pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8('m'))], retryLimit: 3 });
    await put(db, 'z');
    assert.deepEqual(await nextChanges(watch, 1), ['z=v']);
    assert.deepEqual(host.warnings.toSorted(), [
      'resolved timestamp tracking failed and was reset',
      'the change feed of a region failed',
      'the log backup failed and will be retried from its checkpoint',
    ]);
    assert.deepEqual(host.failures, []);
  }));

test('observers: a version that cannot be read fails the watch and holds the log checkpoint until it is repaired', () =>
  VirtualHost.run(async (host) => {
    const db = await host.open('db');
    const log = host.storage('log');
    const { startTs } = await startLog(db, { ...log, name: 'all' });
    await pauseLog(db);
    await host.sleep(500);
    const txn = await db.begin();
    const long = 'x'.repeat(1000);
    await txn.put('long', long);
    await txn.commit();
    // In API V1, a raw request of TiKV's clients can reach the value of a transaction.
    const valueKey = versionedKey(txnDataKey(utf8('long')), txn.startTs).subarray(1);
    const { region, leader } = must(await db.pd.getRegion(valueKey), 'the region');
    const context = { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader };
    const { address } = (await db.pd.getStore(must(leader, 'its leader').storeId)).store;
    const channel = openChannel(db, must(parseEndpoint(address), 'an address'));
    assert.equal((await channel.unary(Tikv.RawDelete, { context, key: valueKey })).error, '');
    host.warnings.length = 0;
    await resumeLog(db);
    await assert.rejects(db.watch({ from: startTs }).next(), /watch: malformed data in region \d+/);
    await host.sleep(12_000);
    const { checkpoint, errors } = must((await logTasks(db))[0], 'the task');
    assert.equal(checkpoint, startTs);
    assert.match(errors[0]?.message ?? '', /^region \d+: /);
    assert.equal(host.warnings.length, 2, host.warnings.join('\n'));
    assert.equal((await channel.unary(Tikv.RawPut, { context, key: valueKey, value: utf8(long) })).error, '');
    channel.close();
    await flushLog(db);
    assert.deepEqual(await loggedKeys(log.storage), ['long']);
    assert.deepEqual(host.failures, []);
  }));
