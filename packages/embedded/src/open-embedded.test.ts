import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chown, lstat, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { ClosedError } from '@tessera/client';
import { createMemoryEnv, withTime } from '@tessera/env/memory';
import { EmbeddedError, openEmbedded } from './index.ts';

const ROOT = await mkdtemp(join(tmpdir(), 'tessera-embedded-'));
after(() => rm(ROOT, { recursive: true, force: true }));
const text = (value: Uint8Array | undefined): string | undefined => value && Buffer.from(value).toString();

test('embedded: raw and transactional data survives closing and reopening', async () => {
  const directory = join(ROOT, 'reopen');
  {
    await using db = await openEmbedded(directory);
    await db.raw.put('raw/k', 'v');
    await db.transaction(async (txn) => {
      await txn.put('txn/a', '1');
      await txn.put('txn/b', '2');
    });
    await db.transaction(async (txn) => await txn.put('txn/c', '3'), { pessimistic: true });
  }
  await using db = await openEmbedded(directory);
  assert.equal(text(await db.raw.get('raw/k')), 'v');
  const snapshot = await db.snapshot();
  assert.deepEqual((await snapshot.batchGet(['txn/a', 'txn/b', 'txn/c'])).map(text), ['1', '2', '3']);
});

test('embedded: a keyspace is created when it is first opened, and has its own keys', async () => {
  const directory = join(ROOT, 'keyspaces');
  const found: (string | undefined)[] = [];
  for (const keyspace of ['shop', 'bank', 'shop']) {
    await using db = await openEmbedded(directory, { apiVersion: 2, keyspace });
    found.push(text(await db.raw.get('name')), text(await (await db.snapshot()).get('name')));
    await db.raw.put('name', keyspace);
    await db.transaction((txn) => txn.put('name', keyspace));
  }
  assert.deepEqual(found, [undefined, undefined, undefined, undefined, 'shop', 'shop']);
});

test('embedded: a transaction whose first key is too long leaves no blocking locks', async () => {
  await using db = await openEmbedded(join(ROOT, 'long'));
  for (const size of [7300, 100_000]) {
    const long = 'a'.repeat(size);
    const refused = db.transaction(async (txn) => {
      await txn.put(long, 'x');
      // Prewrite requests are sent concurrently, so the second key is locked although the first is rejected.
      for (let i = 0; i < 9; i++) await txn.put(`b${i}`, 'x'.repeat(9000));
    });
    await assert.rejects(refused, /KeyTooLarge/);
    const found: string[] = [];
    for await (const { key } of (await db.snapshot()).scan()) found.push(text(key) ?? '');
    assert.deepEqual(found, []);
    await db.resolveLocks();
  }
});

test('embedded: a directory can be open only once', async () => {
  const directory = join(ROOT, 'locked');
  const db = await openEmbedded(directory);
  await assert.rejects(
    openEmbedded(directory),
    (error) => error instanceof EmbeddedError && error.code === 'Embedded:Locked' && /already open/.test(error.message),
  );
  await db.raw.put('k', 'still works');
  await db.close();
  await assert.rejects(db.raw.get('k'), ClosedError);
  const again = await openEmbedded(directory);
  assert.equal(text(await again.raw.get('k')), 'still works');
  await again.close();
});

test('embedded: a failed open reports its cause and leaves nothing running', async () => {
  await writeFile(join(ROOT, 'file'), 'in the way');
  await assert.rejects(openEmbedded(join(ROOT, 'file', 'data')), (error) => {
    return error instanceof EmbeddedError && error.code === 'Embedded:Open' && /ENOTDIR/.test(error.message);
  });
  const directory = join(ROOT, 'config');
  await assert.rejects(
    openEmbedded(directory, { storeConfig: { 'server.grpc-concurrent-stream': 'much' } }),
    /grpc-concurrent-stream/,
  );
  await assert.rejects(openEmbedded(directory, { keepVersionsMs: Number.NaN }), /gc.life-time must be at least 10m/);
  const stop = AbortSignal.abort(new Error('changed my mind'));
  await assert.rejects(openEmbedded(directory, { signal: stop }), EmbeddedError);
  await (await openEmbedded(directory)).close();
});

test('embedded: an aborted open stops promptly at any stage and releases the directory', async () => {
  const directory = join(ROOT, 'aborted');
  let opened = false;
  for (let iterations = 0; !opened; iterations = iterations * 2 + 1) {
    const stop = new AbortController();
    const opening = openEmbedded(directory, { signal: stop.signal }).then(
      (db) => {
        opened = true;
        return db.close();
      },
      (error: unknown) => assert.ok(error instanceof EmbeddedError, String(error)),
    );
    for (let iteration = 0; iteration < iterations && !opened; iteration++)
      await new Promise((resolve) => setImmediate(resolve));
    stop.abort(new Error('changed my mind'));
    const abortedMs = performance.now();
    await opening;
    assert.ok(performance.now() - abortedMs < 5000, `after ${iterations} turns`);
  }
});

test('embedded: raw values expire after their TTL', () => {
  const env = createMemoryEnv();
  const advance = (ms: number): void => env.clock.setWallMs(env.clock.wallMs() + ms);
  const run = async (): Promise<void> => {
    await using db = await openEmbedded('/ttl', { env, enableTtl: true });
    await db.raw.put('k', 'v', { ttlSeconds: 100 });
    advance(98_000);
    assert.equal(text(await db.raw.get('k')), 'v');
    advance(3000);
    assert.equal(await db.raw.get('k'), undefined);
  };
  return withTime(env.clock, run(), 1);
});

test('embedded: the files that root creates belong to the owner of the directory', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, async () => {
  const [directory, user] = [join(ROOT, 'of-another-user'), 65_534];
  await mkdir(directory);
  await chown(directory, user, user);
  {
    // The small memtable makes a helper thread write files too.
    await using db = await openEmbedded(directory, { storeConfig: { 'rocksdb.defaultcf.write-buffer-size': '1MiB' } });
    for (let i = 0; i < 40; i++) await db.raw.put(`k${i}`, randomBytes(100_000));
  }
  const names = await readdir(directory, { recursive: true });
  assert.ok(names.some((name) => name.endsWith('.sst')));
  for (const name of names)
    assert.partialDeepStrictEqual({ name, ...(await lstat(join(directory, name))) }, { name, uid: user, gid: user });
});

test('embedded: API V2 supports raw TTL alongside transactions, and isolates keyspaces', async () => {
  const directory = join(ROOT, 'v2');
  {
    await using db = await openEmbedded(directory, { apiVersion: 2 });
    await db.raw.put('k', 'raw', { ttlSeconds: 100 });
    for (let i = 0; i < 50; i++) await db.raw.put('n', String(i));
    await db.raw.delete('k2');
    await db.raw.compareAndSwap('n', '49', '50');
    await db.transaction(async (txn) => await txn.put('k', 'txn'));
    assert.ok(((await db.raw.getTtl('k')) ?? 0) > 90);
  }
  await using db = await openEmbedded(directory, { apiVersion: 2 });
  assert.deepEqual([text(await db.raw.get('k')), text(await db.raw.get('n'))], ['raw', '50']);
  assert.equal(text(await (await db.snapshot()).get('k')), 'txn');
  const pairs: string[] = [];
  for await (const { key, value } of db.raw.scan()) pairs.push(`${text(key)}=${text(value)}`);
  for await (const { key } of db.raw.scan({ reverse: true })) pairs.push(`${text(key)}`);
  assert.deepEqual(pairs, ['k=raw', 'n=50', 'n', 'k']);
  await db.raw.deleteRange('a', 'm');
  assert.equal(await db.raw.get('k'), undefined);
});

test('embedded: a directory stays in its API version', async () => {
  const directory = join(ROOT, 'stays');
  {
    await using db = await openEmbedded(directory);
    await db.raw.put('k', 'v');
  }
  await assert.rejects(
    openEmbedded(directory, { apiVersion: 2 }),
    /unable to switch `storage.api_version` from V1 to V2/,
  );
  await assert.rejects(openEmbedded(directory, { enableTtl: true }), /can't enable ttl on a non-ttl instance/);
});

test('embedded: keys that look like those of TiDB prevent a switch to API V2 too', async () => {
  const directory = join(ROOT, 'like-tidb');
  {
    await using db = await openEmbedded(directory);
    await db.transaction((txn) => txn.put('todo/1', 'v'));
  }
  await assert.rejects(openEmbedded(directory, { apiVersion: 2 }), /found a table or key that API V2 would hide/);
  await using db = await openEmbedded(directory);
  assert.ok(await (await db.snapshot()).get('todo/1'));
});

/** A program that writes numbered raw keys and transactions forever, and prints each acknowledged one. */
const WRITER = `
import { openEmbedded } from '@tessera/embedded';
const db = await openEmbedded(process.argv[1]);
let n = Number(process.argv[2]);
const work = async () => {
  for (;;) {
    const i = n++;
    await db.raw.put('raw/' + i, String(i));
    await db.transaction(async (txn) => {
      await txn.put('txn/a/' + i, String(i));
      await txn.put('txn/b/' + i, String(i));
    });
    process.stdout.write(i + '\\n');
  }
};
for (let i = 0; i < 8; i++) work();
`;

test('embedded: kill -9 loses nothing that was acknowledged', async () => {
  const directory = join(ROOT, 'killed');
  const acknowledged: number[] = [];
  for (let round = 0; round < 3; round++) {
    const from = String((acknowledged.at(-1) ?? 0) + 1000);
    const args = ['--input-type=module', '-e', WRITER, '--', directory, from];
    const child = spawn(process.execPath, args, { cwd: import.meta.dirname, stdio: ['ignore', 'pipe', 'inherit'] });
    let lines = 0;
    for await (const line of createInterface({ input: child.stdout })) {
      acknowledged.push(Number(line));
      if (++lines === 100 + round * 50) child.kill('SIGKILL');
    }
  }
  await using db = await openEmbedded(directory);
  const names = acknowledged.map(String);
  const found = await db.raw.batchGet(names.map((name) => `raw/${name}`));
  assert.deepEqual(found.map(text), names);
  const snapshot = await db.snapshot();
  for (const part of ['a', 'b']) {
    const values = await snapshot.batchGet(names.map((name) => `txn/${part}/${name}`));
    assert.deepEqual(values.map(text), names);
  }
  // Transactions that were not acknowledged are there as a whole or not at all.
  const count = async (prefix: string): Promise<number> => {
    let n = 0;
    for await (const _ of snapshot.scan({ start: prefix, end: `${prefix}~` })) n++;
    return n;
  };
  assert.equal(await count('txn/a/'), await count('txn/b/'));
});

test('embedded: a second process is rejected until the first one is killed', async () => {
  const directory = join(ROOT, 'two-processes');
  const args = ['--input-type=module', '-e', WRITER, '--', directory, '0'];
  const child = spawn(process.execPath, args, { cwd: import.meta.dirname, stdio: ['ignore', 'pipe', 'inherit'] });
  for await (const _ of createInterface({ input: child.stdout })) break;
  await assert.rejects(
    openEmbedded(directory),
    (error) =>
      error instanceof EmbeddedError && error.code === 'Embedded:Locked' && /another process/.test(error.message),
  );
  const exited = once(child, 'exit');
  child.kill('SIGKILL');
  await exited;
  await using db = await openEmbedded(directory);
  assert.equal(text(await db.raw.get('raw/0')), '0');
});

test('embedded: closing aborts open transactions, and their locks block nothing after reopening', async () => {
  const directory = join(ROOT, 'open-transactions');
  const db = await openEmbedded(directory);
  await db.transaction(async (txn) => await txn.put('k', 'before'));
  const optimistic = await db.begin();
  await optimistic.put('k', 'optimistic');
  const pessimistic = await db.begin({ pessimistic: true });
  await pessimistic.put('k', 'pessimistic');
  const waiting = db.transaction(async (txn) => await txn.put('k', 'waiting'), { pessimistic: true });
  const refused = assert.rejects(waiting, ClosedError);
  await db.close();
  await refused;
  for (const txn of [optimistic, pessimistic]) {
    await assert.rejects(txn.commit(), ClosedError);
    await txn.rollback();
  }
  await using again = await openEmbedded(directory);
  assert.equal(text(await (await again.snapshot()).get('k')), 'before');
  await again.transaction(async (txn) => await txn.put('k', 'after'), { pessimistic: true });
  assert.equal(text(await (await again.snapshot()).get('k')), 'after');
});

test('embedded: the default memtable shrinks to fit a low memory limit, but a configured one does not', async () => {
  const directory = join(ROOT, 'memory');
  const limit = { 'memory-usage-limit': '400MiB' };
  await (await openEmbedded(directory, { storeConfig: limit })).close();
  const storeConfig = { ...limit, 'rocksdb.defaultcf.write-buffer-size': '16MiB' };
  await assert.rejects(openEmbedded(directory, { storeConfig }), /memory-usage-limit/);
});
