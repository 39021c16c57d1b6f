/** Shared directories in virtual time. `tests/sharing` has the tests with real processes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, Prng, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, memoryOwnership, withTime } from '@tessera/env/memory';
import { type EmbeddedOptions, openEmbedded } from './index.ts';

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
