/** Shared directories in virtual time. `tests/sharing` has the tests with real processes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, Prng, utf8 } from '@tessera/base';
import { VERSION } from '@tessera/base/version';
import type { Client, Migration, Transaction } from '@tessera/client';
import { op } from '@tessera/client';
import { sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, memoryOwnership, withTime } from '@tessera/env/memory';
import { type EmbeddedOptions, openEmbedded } from './index.ts';
import { MessageSocket, PROTOCOL_VERSION, type Status, send } from './protocol.ts';

type Open = (options?: EmbeddedOptions) => Promise<Client>;

function scenario(title: string, work: (open: Open, env: ReturnType<typeof createMemoryEnv>) => Promise<void>): void {
  test(`sharing: ${title}`, () => {
    const clock = new ManualClock();
    const env = createMemoryEnv({ clock });
    const handles: Client[] = [];
    const open: Open = async (options) => {
      const db = await openEmbedded('/data', { env, exclusive: false, ...options });
      handles.push(db);
      return db;
    };
    return withTime(
      clock,
      work(open, env).finally(() => Promise.all(handles.map((db) => db.close()))),
      100,
    );
  });
}

const text = (bytes: Uint8Array | undefined): string => fromUtf8(bytes ?? utf8(''));
const read = async (db: Client, key: string): Promise<string> => text(await (await db.snapshot()).get(key));

scenario('a transaction and a watch continue when the owner closes', async (open) => {
  const [owner, a, b] = [await open(), await open(), await open()];
  await owner.transaction((txn) => txn.put('old', '1'));
  const watch = b.watch({ prefix: 'new', from: (await b.snapshot()).ts });
  const change = watch.next();
  const txn = await a.begin();
  await txn.put('new', '2');
  await owner.close();
  assert.equal(text(await txn.get('old')), '1');
  await txn.commit();
  assert.partialDeepStrictEqual((await change).value, { kind: 'put', value: utf8('2') });
});

scenario('each acknowledged append is applied once while handles come and go', async (open, { clock }) => {
  const random = new Prng(1);
  const acknowledged: string[] = [];
  const visit = async (name: string): Promise<void> => {
    for (let round = 0; round < 8; round++) {
      await using db = await open();
      for (let left = random.u32() % 6; left > 0; left--) {
        const id = `${name}${round}.${left}`;
        await db.transaction(async (txn) => txn.put('log', `${text(await txn.get('log'))} ${id}`), {
          maxAttempts: 100,
        });
        acknowledged.push(id);
        await sleep(clock, random.u32() % 30);
      }
    }
  };
  await Promise.all([...'abcd'].map(visit));
  assert.deepEqual((await read(await open(), 'log')).trim().split(' ').sort(), acknowledged.sort());
});

scenario('an exclusive handle excludes shared ones, and is excluded by them', async (open) => {
  const first = await open({ exclusive: true });
  await assert.rejects(open(), { code: 'Embedded:Locked', message: /exclusively/ });
  await first.close();
  await open();
  await assert.rejects(open({ exclusive: true }), { code: 'Embedded:Locked' });
  await assert.rejects(open({ exclusive: 'no' as never }), /exclusive must be true or false/);
});

scenario('conflicting options are named, and a successor keeps the settings', async (open) => {
  const cache = (size: string): EmbeddedOptions => ({ storeConfig: { 'storage.block-cache.capacity': size } });
  const owner = await open(cache('64MiB'));
  const successor = await open();
  await owner.close();
  await read(successor, 'key');
  await open(cache('65536KiB'));
  const code = 'Embedded:Incompatible';
  await assert.rejects(open(cache('32MiB')), { code, message: /storage.block-cache.capacity/ });
  await assert.rejects(open({ apiVersion: 2 }), { code, message: /apiVersion 1, not 2/ });
  await assert.rejects(open({ enableTtl: true }), { code, message: /enableTtl false, not true/ });
  await assert.rejects(open({ storeConfig: { unknown: 1 } }), { name: 'ConfigError' });
});

scenario('attached handles create their keyspace', async (open) => {
  const owner = await open({ apiVersion: 2 });
  const [a, b] = await Promise.all([open({ keyspace: 'shop' }), open({ keyspace: 'shop' })]);
  await a.transaction((txn) => txn.put('key', 'value'));
  assert.deepEqual([await read(b, 'key'), await read(owner, 'key')], ['value', '']);
});

scenario('old versions are kept for as long as any handle requests', async (open, { clock }) => {
  const owner = await open({ keepVersionsMs: 600_000 });
  const historian = await open({ keepVersionsMs: Infinity });
  const { ts } = await owner.snapshot();
  clock.setWallMs(clock.wallMs() + 3_600_000);
  await sleep(clock, 70_000);
  assert.ok((await owner.pd.getGcSafePoint()) < ts);
  await historian.close();
  await sleep(clock, 70_000);
  assert.ok((await owner.pd.getGcSafePoint()) < ts, 'the directory has recorded the last request');
  await open({ keepVersionsMs: 600_000 });
  await sleep(clock, 70_000);
  assert.ok((await owner.pd.getGcSafePoint()) > ts);
});

scenario('an owner with another protocol is reported with its version', async (open, env) => {
  await env.disk.makeDirectory('/data');
  await memoryOwnership(env).claim('/data', {
    onSocket: (socket) =>
      socket.attach({ data: () => socket.write(utf8('{"protocol":99,"version":"9.0.0"}\n')), closed() {} }),
    onLost() {},
  });
  await assert.rejects(open(), { code: 'Embedded:Incompatible', message: /Tessera 9\.0\.0/ });
});

scenario('the owner closes a connection that sends a malformed request', async (open, env) => {
  const db = await open();
  for (const line of ['hello', 'null', '[]', '{"kind":"stream","port":1}', '{"kind":"http"}']) {
    const socket = must(await (await memoryOwnership(env).find('/data'))?.connect(), 'the owner is listening');
    socket.write(utf8(`${line}\n`));
    await new Promise((closed) => socket.attach({ data() {}, closed }));
  }
  assert.equal(await read(db, 'key'), '');
});

/** Only the owner's process has an oracle that grants timestamps without a request. */
const owners = (...handles: Client[]): boolean[] => handles.map((db) => db.pd.tryTimestamp() !== undefined);
const CACHE = 'storage.block-cache.capacity';

scenario('a handle that prefers to be attached owns the directory only while no other is willing', async (open) => {
  const direct = { transport: 'direct' } as const;
  const worker = await open({ ...direct, preferAttached: true });
  const other = await open({ ...direct, preferAttached: true });
  const expect = async (handles: Client[], expected: boolean[]): Promise<void> => {
    for (const db of handles) await db.transaction((txn) => txn.put('key', 'value'));
    assert.deepEqual(owners(...handles), expected);
  };
  await expect([worker, other], [true, false]);
  await other.close();
  const [first, second] = [await open(direct), await open(direct)];
  await expect([worker, first, second], [false, true, false]);
  await first.close();
  await expect([worker, second], [false, true]);
  await second.close();
  await expect([worker], [true]);
  await assert.rejects(open({ exclusive: true, preferAttached: true }), /needs a shared directory/);
});

scenario('an application applies its storeConfig although a script was there first', async (open, { clock }) => {
  const script = await open({ transport: 'direct' });
  const bystander = await open();
  const watch = script.watch({ prefix: 'new', from: (await script.snapshot()).ts });
  const change = watch.next();
  const txn = await script.begin();
  await txn.put('new', '1');
  const options = { storeConfig: { [CACHE]: '64MiB' }, transport: 'direct' } as const;
  const applications = await Promise.all([open(options), open(options)]);
  await txn.commit();
  assert.partialDeepStrictEqual((await change).value, { kind: 'put', value: utf8('1') });
  for (const db of [bystander, ...applications]) assert.equal(await read(db, 'new'), '1');
  assert.deepEqual([owners(script), owners(...applications).sort()], [[false], [false, true]]);
  const changed = { storeConfig: { [CACHE]: '32MiB' } };
  await assert.rejects(open(changed), { code: 'Embedded:Incompatible' });

  // The script inherits the setting but does not rely on it, so the next release of the application can change it.
  await Promise.all([bystander, ...applications].map((db) => db.close()));
  await read(script, 'new');
  await (await open({ ...options, keepsOwner: true })).close();
  await assert.rejects(open({ ...changed, keepsOwner: true }), { code: 'Embedded:Incompatible' });
  const worker = await open({ ...changed, preferAttached: true, transport: 'direct' });
  await sleep(clock, 2000);
  for (const db of [script, worker]) assert.equal(await read(db, 'new'), '1');
  assert.deepEqual(owners(script, worker), [true, false]);
  await assert.rejects(open(options), { code: 'Embedded:Incompatible' });
});

scenario('each acknowledged append is applied once while the directory is handed over', async (open, { clock }) => {
  const worker = await open({ preferAttached: true });
  const acknowledged: string[] = [];
  let isDone = false;
  const append = async (db: Client, id: string): Promise<void> => {
    await db.transaction(async (txn) => txn.put(id[0] as string, `${text(await txn.get(id[0] as string))} ${id}`));
    acknowledged.push(id);
  };
  const work = async (name: string): Promise<void> => {
    for (let i = 0; !isDone; i++) await append(worker, `${name}${i}`);
  };
  const working = Promise.all([...'abc'].map(work));
  for (let round = 0; round < 5; round++) {
    await sleep(clock, 500);
    await using db = await open();
    await append(db, `a-visitor${round}`);
  }
  isDone = true;
  await working;
  const logs = await Promise.all([...'abc'].map((key) => read(worker, key)));
  assert.deepEqual(logs.join('').trim().split(' ').sort(), acknowledged.sort());
});

const ITEMS = { name: 'items', columns: { id: 'int', n: 'int' }, primaryKey: 'id' } as const;
const ITEM_MIGRATIONS: Migration[] = [
  { name: 'index', up: (m) => m.addIndex('items', 'byN', ['n']) },
  { name: 'column', up: (m) => m.addColumn('items', 'twice', 'int', { default: -1, backfill: ({ n }) => 2 * n }) },
  { name: 'unique', up: (m) => m.addIndex('items', 'byId', ['n', 'id'], { unique: true }) },
];

for (const runner of [0, 1]) {
  const role = runner === 0 ? 'the owner' : 'an attached handle';
  scenario(`${role} migrates an emptied table without waits, and misses no later write`, async (open, { clock }) => {
    const handles = [await open(), await open(), await open(), await open()];
    const tables = await Promise.all(handles.map((db) => db.table(ITEMS)));
    const early: Transaction[] = [];
    for (const [id, table] of tables.entries()) {
      await table.insert({ id, n: id });
      await table.delete(id);
      early.push(await must(handles[id], 'a handle').begin());
      await table.within(must(early[id], 'a transaction')).insert({ id, n: id });
    }
    const startMs = clock.monotonicMs();
    await handles[runner]?.migrate(ITEM_MIGRATIONS);
    assert.ok(clock.monotonicMs() - startMs < 1000, `${clock.monotonicMs() - startMs} ms`);
    for (const txn of early) await assert.rejects(txn.commit(), { retryable: true });
    for (const [id, table] of tables.entries()) await table.insert({ id, n: id });
    const table = await must(handles[0], 'a handle').table('items');
    assert.deepEqual([await table.sum('twice' as never), (await table.check()).ok], [-4, true]);
  });

  scenario(`${role} migrates a table while all handles write to it`, async (open) => {
    const handles = [await open(), await open(), await open()];
    await handles[0]?.table(ITEMS);
    let [count, isMigrating] = [0, true];
    const writers = handles.map(async (db) => {
      for (const table = await db.table(ITEMS); isMigrating && count < 600;) {
        const id = count++;
        await table.insert({ id, n: id });
        if (id % 2 === 0) await table.patch(id, { n: id + 1 });
      }
    });
    await handles[runner]?.migrate(ITEM_MIGRATIONS);
    isMigrating = false;
    await Promise.all(writers);
    assert.ok(count > 20, `${count} rows`);
    const table = await must(handles[0], 'a handle').table('items');
    assert.deepEqual([await table.count(), await table.filter({ twice: op.isNull() }).count()], [count, 0]);
    assert.deepEqual((await table.check()).problems, []);
  });
}

scenario('a migration waits for the leases of a handle that does not respond', async (open, env) => {
  const db = await open();
  await (await db.table(ITEMS)).insert({ id: 1, n: 1 });
  const paused = must(await (await memoryOwnership(env).find('/data'))?.connect(), 'the owner accepts connections');
  paused.attach({ data: () => {}, closed: () => {} });
  send(paused, { kind: 'session', keepVersionsMs: undefined, version: VERSION, followsIdle: true });
  const startMs = env.clock.monotonicMs();
  await db.migrate(ITEM_MIGRATIONS.slice(0, 1));
  const waitedMs = env.clock.monotonicMs() - startMs;
  assert.ok(waitedMs >= 8000 && waitedMs < 12_000, `${waitedMs} ms`);
});

scenario('an owner refuses a handle of a release that is not adjacent', async (open, env) => {
  await open();
  for (const request of [
    {},
    { version: '0.9.0', followsIdle: true },
    { version: '9.0.0', followsIdle: true },
  ] as const) {
    const socket = must(await (await memoryOwnership(env).find('/data'))?.connect(), 'the owner accepts connections');
    const status = await new Promise<Status>((resolve) =>
      send(new MessageSocket<Status>(socket, resolve, () => {}), {
        kind: 'session',
        keepVersionsMs: undefined,
        ...request,
      }),
    );
    socket.destroy();
    assert.notEqual(status.protocol, PROTOCOL_VERSION);
    assert.deepEqual([status.version, status.settings], [VERSION, undefined]);
  }
});
