/** The README's quick start with real processes: start, use, Ctrl-C, restart, two playgrounds at once, and kill -9. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createConnection, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { connect } from '@tessera/client';
import { killAll, Program, run } from './program.ts';

after(killAll);

const READY = /^ready: pd (\S+), store (\S+), status (\S+)\. /m;
const ANY_PORTS = ['--pd-port', '0', '--store-port', '0', '--status-port', '0'];

async function playground(...args: string[]): Promise<{ program: Program; pd: string; store: string; status: string }> {
  const program = new Program(['playground', ...args]);
  const [, pd = '', store = '', status = ''] = await program.waitFor(READY);
  return { program, pd, store, status };
}

test('playground: serves ctl, HTTP and clients, and stops cleanly on Ctrl-C', async () => {
  const { program, pd, store, status } = await playground(...ANY_PORTS);
  const ctl = (...args: string[]) => run(['ctl', '--pd', pd, ...args]);
  assert.deepEqual(await ctl('raw', 'put', 'user/1', 'Ada'), { code: 0, out: 'OK\n', err: '' });
  assert.equal((await ctl('raw', 'get', 'user/1')).out, 'Ada\n');
  assert.equal((await ctl('raw', 'get', 'user/2')).code, 1);
  assert.match((await ctl('raw', 'scan', '--prefix', 'user/')).out, /user\/1 +Ada\n1 found\n/);
  assert.equal((await ctl('raw', 'delete', 'user/1')).code, 0);
  assert.equal((await ctl('raw', 'get', 'user/1')).code, 1);
  const stores = JSON.parse((await ctl('--format', 'json', 'store', 'list')).out);
  assert.equal(stores.length, 3);
  assert.deepEqual([stores[0].id, stores[0].address], [1, store]);
  for (const { state } of stores) assert.equal(state, 'Up');
  const regions = JSON.parse((await ctl('--format', 'json', 'region', 'list')).out);
  // There is one region, or five once PD has split it at the boundaries of the keyspace DEFAULT.
  assert.ok([1, 5].includes(regions.length), String(regions.length));
  assert.ok(regions[0].leaderStore > 0);
  assert.match((await ctl('tso')).out, /^\d+ {2}physical \d+/);

  const http = async (url: string): Promise<string> => (await fetch(url)).text();
  assert.match(await http(`http://${pd}/pd/api/v1/stores`), /"count": ?3/);
  assert.match(await http(`http://${status}/metrics`), /tikv_server_info/);
  assert.equal((await fetch(`http://${status}/status`)).status, 200);

  const { code, out } = await program.stop('SIGINT');
  assert.equal(code, 0);
  assert.match(out, /stopped\n$/);
});

/** Runs a command line as a user would type it. */
async function type(line: string): Promise<string> {
  return (await promisify(execFile)('sh', ['-c', line])).stdout;
}

test('playground: every command that it prints works unchanged', async () => {
  const { program, pd } = await playground(...ANY_PORTS);
  const listing = (await program.waitFor(READY)).input;
  const urls = [...listing.matchAll(/: curl (\S+)\)$/gm)].map(([, url]) => url ?? '');
  assert.equal(urls.length, 4);
  for (const url of urls) assert.equal((await fetch(url)).status, 200, url);
  assert.equal(await type(/^ {2}try +(.*)$/m.exec(listing)?.[1] ?? 'false'), 'OK\n');
  const ctl = async (...args: string[]): Promise<string> => (await run(['ctl', '--pd', pd, ...args])).out;
  const [region] = JSON.parse(await ctl('--json', 'region', 'list'));
  const target = String((region.leaderStore % 3) + 1);
  const ordered = await ctl('operator', 'add', 'transfer-leader', String(region.id), target);
  assert.match(await type(/^watch it with: (.*)$/m.exec(ordered)?.[1] ?? 'false'), /\S/);
  const [, id = '', address = '', pid] = /^ {2}store (3) +(\S+) +pid (\d+)/m.exec(listing) ?? [];
  process.kill(Number(pid), 'SIGKILL');
  const [, again = ''] = await program.waitFor(/Restart it with: (.*)$/m);
  const store = spawn('sh', ['-c', `exec ${again}`], { detached: true, stdio: ['ignore', 'pipe', 'inherit'] });
  try {
    const [chunk] = await once(store.stdout, 'data');
    assert.match(String(chunk), new RegExp(`^ready: store ${id} ${address},`));
  } finally {
    process.kill(-(store.pid ?? 0), 'SIGTERM');
    await once(store, 'exit');
  }
  assert.equal((await program.stop('SIGTERM')).code, 0);
});

test('playground: two at once with default ports both work', async () => {
  const [a, b] = await Promise.all([playground('--stores', '1'), playground('--stores', '1')]);
  try {
    assert.notEqual(a.pd, b.pd);
    for (const { pd } of [a, b]) {
      const client = await connect({ pdEndpoints: [pd] });
      await client.raw.put('who', pd);
      await client.close();
    }
    for (const { pd } of [a, b]) assert.equal((await run(['ctl', '--pd', pd, 'raw', 'get', 'who'])).out, `${pd}\n`);
  } finally {
    assert.equal((await a.program.stop('SIGTERM')).code, 0);
    assert.equal((await b.program.stop('SIGTERM')).code, 0);
  }
});

test('playground: when store and status ports advance in step, a store does not pick the same port for both', async () => {
  // With these ports taken, both searches would find the same free port.
  const servers = [20160, 20170, 20180, 20190].map((port) =>
    createServer()
      .on('error', () => {})
      .listen(port, '127.0.0.1'),
  );
  try {
    const { program, pd } = await playground('--stores', '1');
    const client = await connect({ pdEndpoints: [pd] });
    await client.raw.put('who', pd);
    await client.close();
    assert.equal((await program.stop('SIGTERM')).code, 0);
  } finally {
    for (const server of servers) server.close();
  }
});

test('playground: an explicit port that is in use fails with its address and exit code 1', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  for (const flag of ['--pd-port', '--store-port', '--status-port']) {
    const others = ANY_PORTS.filter((_, i) => ANY_PORTS[i - (i % 2)] !== flag);
    const { code, err } = await run(['playground', '--stores', '1', ...others, flag, String(port)]);
    assert.equal(code, 1, flag);
    assert.match(err, new RegExp(`127\\.0\\.0\\.1:${port}`));
  }
  server.close();
});

test('playground: after kill -9 the same directory serves the same cluster, and timestamps keep increasing', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-test-'));
  try {
    const first = await playground(...ANY_PORTS, '--data-dir', directory);
    const before = await connect({ pdEndpoints: [first.pd] });
    const cluster = before.pd.clusterId;
    const timestamp = await before.pd.getTimestamp();
    const [store] = await before.pd.getAllStores();
    await before.raw.put('kept', 'yes');
    await before.close();
    const second = new Program(['playground', ...ANY_PORTS, '--data-dir', directory]);
    const refused = await second.finished;
    assert.equal(refused.code, 1);
    assert.match(refused.err, new RegExp(directory));
    await first.program.stop('SIGKILL');

    const again = await playground(...ANY_PORTS, '--data-dir', directory);
    const after = await connect({ pdEndpoints: [again.pd] });
    assert.equal(after.pd.clusterId, cluster);
    assert.ok((await after.pd.getTimestamp()) > timestamp);
    assert.equal((await after.pd.getAllStores())[0]?.id, store?.id);
    assert.equal(Buffer.from((await after.raw.get('kept')) ?? []).toString(), 'yes');
    await after.close();
    assert.equal((await again.program.stop('SIGINT')).code, 0);
    // `jest -u` deletes `journal/X.snap` unless `X` exists one level up.
    const snapshots = (await readdir(join(directory, 'pd/journal'))).filter((name) => name.endsWith('.snap'));
    const markers = (await readdir(join(directory, 'pd'))).filter((name) => /^[\da-f]{16}$/.test(name));
    assert.notEqual(snapshots.length, 0);
    assert.deepEqual(
      markers.map((name) => `${name}.snap`),
      snapshots,
    );
  } finally {
    await rm(directory, { recursive: true });
  }
});

test('store: one SIGTERM stops a store that is still waiting for PD', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-test-'));
  const args = ['store', '--pd', '127.0.0.1:1', '--addr', '127.0.0.1:0', '--status-addr', '', '--data-dir', directory];
  const store = new Program(args);
  await store.logged(/welcome to Tessera/i);
  assert.equal((await store.stop('SIGTERM')).code, 0);
  await rm(directory, { recursive: true });
});

/** Stands in for `tidb-server`: it greets on its SQL port with its process ID and the address of PD. */
const FAKE_TIDB = `#!${process.execPath}
const flag = (name) => process.argv[process.argv.indexOf(name) + 1];
require('node:net')
  .createServer((socket) => socket.on('error', () => {}).end(process.pid + ' ' + flag('-path')))
  .listen(flag('-P'), flag('-host'));
`;

test('playground --tidb: prints the mysql command, and TiDB never outlives the playground', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-test-'));
  const binary = join(directory, 'tidb-server');
  const args = [
    ...ANY_PORTS,
    '--stores',
    '1',
    '--data-dir',
    join(directory, 'data'),
    '--tidb-port',
    '0',
    '--tidb',
    binary,
  ];
  await writeFile(binary, FAKE_TIDB, { mode: 0o755 });
  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    const { program, pd } = await playground(...args);
    const [, port] = await program.waitFor(/mysql .*-h 127\.0\.0\.1 -P (\d+) -u root/);
    const greeting = (): Promise<string> => text(createConnection(Number(port), '127.0.0.1')).catch(() => '');
    assert.equal((await greeting()).split(' ')[1], pd);
    await program.stop(signal);
    while (signal === 'SIGKILL' && (await greeting()) !== '') await sleep(100);
    assert.equal(await greeting(), '');
  }
  await rm(directory, { recursive: true, maxRetries: 10 });
});
