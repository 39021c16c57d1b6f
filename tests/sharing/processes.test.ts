/** Shared directories with real files, sockets and processes. */
import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { silentLogger } from '@tessera/base';
import type { Client } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { createNodeEnv } from '@tessera/env/node';
import { nodeOwnership } from '@tessera/env/ownership';
import { open } from '@tessera/kv';
import { ROOT } from '../../tools/house.ts';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../support/release.ts';

const TOP = fs.mkdtempSync(join(tmpdir(), 'tessera-sharing-'));
after(() => fs.rmSync(TOP, { recursive: true }));
const env = { NODE_COMPILE_CACHE: join(TOP, 'cache'), ...process.env };
const newDirectory = (): string => fs.mkdtempSync(join(TOP, 'data-'));
const socketsIn = (directory: string): string[] => fs.readdirSync(directory).filter((name) => name.endsWith('.sock'));

function readLocks(directory: string): void {
  for (const path of ['', 'pd', 'store', 'store/db']) fs.readFileSync(join(directory, path, 'LOCK'));
}

function commandOf(directory: string, body: string): string[] {
  const script = `import { open } from '@tessera/kv'; const directory = process.argv[1]; ${body}`;
  return [process.execPath, '--input-type=module', '-e', script, directory];
}

interface Program extends AsyncDisposable {
  readonly child: ReturnType<typeof spawn>;
  readonly exited: Promise<unknown[]>;
  line(): Promise<string>;
}

function start([program = '', ...args]: readonly string[], cwd = ROOT): Program {
  const child = spawn(program, args, { cwd, env, stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const exited = once(child, 'exit');
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
  };
  return { child, exited, line: async () => (await lines.next()).value as string, [Symbol.asyncDispose]: kill };
}

const HOLD = `const db = await open(directory); console.log(await db.increment('opens')); process.stdin.resume();`;
const TRY = (options: string): string =>
  `console.log(await open(directory, ${options}).then(() => 'opened', (error) => error.code));`;

test('lock: it survives reading LOCK, even while the owner is blocked', async () => {
  const directory = newDirectory();
  await using _db = await openEmbedded(directory);
  readLocks(directory);
  const [node = '', ...args] = commandOf(directory, TRY('{ exclusive: true }'));
  assert.equal(spawnSync(node, args, { cwd: ROOT, env, encoding: 'utf8' }).stdout, 'Embedded:Locked\n');
});

test('lock: an owner writes nothing once a process without a socket has taken the locks', async () => {
  const directory = newDirectory();
  const lost = Promise.withResolvers<Error>();
  const events = { onSocket: () => {}, onLost: lost.resolve };
  const claim =
    (await nodeOwnership(createNodeEnv({ log: silentLogger }).disk)?.claim(directory, events)) ?? assert.fail();
  await claim.disk.makeDirectory(join(directory, 'pd'));
  await claim.disk.lock(join(directory, 'pd'));
  const file = await claim.disk.open(join(directory, 'pd/journal'), 'create');
  const script = `const [fs, { DatabaseSync }] = [require('node:fs'), require('node:sqlite')];
    const locks = ['LOCK', 'pd/LOCK'].map((path) => new DatabaseSync(path));
    console.log('ready');
    process.stdin.on('data', () => { for (const lock of locks) lock.exec('BEGIN EXCLUSIVE'); fs.writeFileSync('taken', ''); });`;
  await using intruder = start([process.execPath, '--no-warnings', '-e', script], directory);
  await intruder.line();
  for (const path of ['LOCK', 'pd/LOCK']) fs.readFileSync(join(directory, path));
  intruder.child.stdin?.write('go');
  // The event loop is blocked, so that only the write itself can notice.
  for (const end = Date.now() + 20_000; !fs.existsSync(join(directory, 'taken'));) assert.ok(Date.now() < end);
  await assert.rejects(file.write(new Uint8Array(1), 0), { errno: 'ESTALE' });
  assert.match((await lost.promise).message, /opened by another process/);
  await file.close();
  await claim.release();
});

test('open: it creates no database among backups or the data of servers', async () => {
  for (const [names, message] of [
    [['backupmeta', 'backup.lock'], /contains a backup, not an embedded database; restore it/],
    [['store-ident.json'], /contains the data of a store/],
    [['pd', 'store-1'], /contains a playground/],
  ] as const) {
    const directory = newDirectory();
    for (const name of names) fs.writeFileSync(join(directory, name), '');
    await assert.rejects(open(directory), { code: 'Embedded:Open', message });
    assert.deepEqual(fs.readdirSync(directory), names.toSorted());
  }
});

test('lock: the previous release and this one exclude each other', {
  skip: !hasRelease(RELEASES[PREVIOUS_RELEASE]) && 'the git history lacks this release',
}, async () => {
  const [directory, release] = [newDirectory(), newDirectory()];
  unpackRelease(RELEASES[PREVIOUS_RELEASE], release);
  await using db = await open(directory);
  await db.increment('opens');
  readLocks(directory);
  const script = `${TRY('{ exclusive: true }')} await new Promise((go) => process.stdin.once('data', go)); ${HOLD}`;
  await using old = start(commandOf(directory, script), release);
  assert.equal(await old.line(), 'Embedded:Locked');
  await db.close();
  old.child.stdin?.write('go');
  assert.equal(await old.line(), '2');
  await assert.rejects(open(directory, { exclusive: true }), { code: 'Embedded:Locked' });
});

test('owner: a paused one is named in errors, and is replaced only when it dies', async () => {
  const directory = join(newDirectory(), 'long'.repeat(50));
  await using owner = start(commandOf(directory, HOLD));
  await owner.line();
  await using db = await open(directory);
  owner.child.kill('SIGSTOP');
  const message = new RegExp(`process ${owner.child.pid}, has not responded.*paused`);
  await assert.rejects(open(directory, { timeoutMs: 1000 }), { code: 'Embedded:Unresponsive', message });
  await assert.rejects(db.client.snapshot(undefined, { timeoutMs: 200 }), { message });
  owner.child.kill('SIGCONT');
  assert.equal(await db.increment('opens'), 2);
  await using lock = await db.lock('job');
  owner.child.kill('SIGKILL');
  assert.equal(await db.increment('opens'), 3);
  assert.equal(await db.tryLock('job'), undefined);
  await lock.renew();
});

test('owner: a script exits although another process keeps it busy', async () => {
  const directory = newDirectory();
  await using owner = start(commandOf(directory, HOLD));
  await owner.line();
  await using db = await open(directory);
  const write = async (key: number): Promise<void> => {
    for (let count = 1; owner.child.exitCode === null; count++) {
      assert.equal(await db.increment([key]), count);
      if (count === 5) owner.child.stdin?.end();
    }
  };
  await Promise.all(Array.from({ length: 64 }, (_, key) => write(key)));
  assert.equal(owner.child.exitCode, 0);
});

const UNSHARE = ['--net', '--pid', '--mount-proc', '--kill-child'];

test('owner: it may run in a container', {
  skip: spawnSync('unshare', [...UNSHARE, 'true']).status !== 0 && 'unshare cannot create namespaces here',
}, async () => {
  const directory = newDirectory();
  await using owner = start(['unshare', ...UNSHARE, ...commandOf(directory, HOLD)]);
  await owner.line();
  await using db = await open(directory);
  assert.equal(await db.increment('opens'), 2);
  owner.child.kill('SIGKILL');
  assert.equal(await db.increment('opens'), 3);
});

test('socket: it admits those who may write the directory, returns if deleted, and is removed on close', async () => {
  for (const [directoryMode, socketMode] of [
    [0o755, 0o600],
    [0o775, 0o660],
  ] as const) {
    const directory = newDirectory();
    fs.chmodSync(directory, directoryMode);
    await using db = await open(directory);
    const path = join(directory, socketsIn(directory).join());
    assert.equal(fs.statSync(path).mode & 0o777, socketMode);
    fs.rmSync(path);
    await (await open(directory)).close();
    await db.close();
    assert.deepEqual(socketsIn(directory), []);
  }
});

test('directory: handles of one that was replaced fail, and write nothing into the new one', async () => {
  const directory = newDirectory();
  const failures = [Promise.withResolvers<Error>(), Promise.withResolvers<Error>()];
  const handles: Client[] = [];
  for (const { resolve } of failures) {
    handles.push(await openEmbedded(directory, { exclusive: false, onFailure: resolve }));
  }
  await handles[0]?.raw.put('old', '1');
  fs.renameSync(directory, `${directory}.old`);
  fs.mkdirSync(join(directory, 'store/db'), { recursive: true });
  for (const { promise } of failures) assert.match((await promise).message, /removed or replaced/);
  for (const handle of handles) await handle.close();
  assert.deepEqual(fs.readdirSync(directory, { recursive: true }), ['store', 'store/db']);
});

test('console: an attached handle serves it under its own host names', async () => {
  const directory = newDirectory();
  await using _owner = await open(directory);
  const url = Promise.withResolvers<string>();
  await using _db = await open(directory, {
    console: { port: 0, allowedHosts: ['db.test'], onListening: url.resolve },
  });
  const { network } = createNodeEnv({ log: silentLogger });
  const statusOf = async (host: string): Promise<number> =>
    (await network.request(`${await url.promise}api/overview`, { headers: { host } })).status;
  assert.deepEqual([await statusOf('db.test'), await statusOf('other.test')], [200, 403]);
});

test('commands: they work beside the application', async () => {
  const directory = newDirectory();
  await using db = await open(directory);
  await db.set('greeting', 'hello');
  const tessera = async (args: readonly string[], input = ''): Promise<string> => {
    const running = promisify(execFile)(process.execPath, [join(ROOT, 'packages/cli/bin/tessera.js'), ...args], {
      env,
    });
    running.child.stdin?.end(input);
    return (await running).stdout;
  };
  assert.equal(await tessera(['shell', directory], `return db.get('greeting')`), `'hello'\n`);
  assert.match(await tessera(['ctl', '--embedded', directory, 'store', 'list']), /Up/);
  const [backup, copy] = [newDirectory(), newDirectory()];
  await tessera(['backup', backup, '--embedded', directory]);
  await using restored = await open(copy);
  await tessera(['restore', backup, '--embedded', copy]);
  assert.equal(await restored.get('greeting'), 'hello');
});
