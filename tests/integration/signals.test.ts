/**
 * Sends SIGTERM and SIGINT to real processes while their startup or shutdown is waiting. Tests that need no process are
 * in `packages/store/src`.
 */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from '@tessera/client';
import { killAll, Program } from './program.ts';

after(killAll);

/** Far below the timeouts that could delay a signal, but enough for a busy machine. */
const STOP_MS_MAX = 8000;
const ANY_PORTS = ['--pd-port', '0', '--store-port', '0', '--status-port', '0'];

async function stopMs(
  program: Program,
  signal: NodeJS.Signals,
): Promise<{ readonly code: number | null; readonly ms: number }> {
  const startMs = performance.now();
  const { code } = await program.stop(signal);
  return { code, ms: performance.now() - startMs };
}

/** Starts a server that accepts connections and never responds. */
async function silentServer(): Promise<{
  readonly address: string;
  readonly server: Server;
  readonly first: Promise<Socket>;
}> {
  const first = Promise.withResolvers<Socket>();
  const server = createServer((socket) => {
    socket.on('error', () => {}).resume();
    first.resolve(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  return { address: `127.0.0.1:${port}`, server, first: first.promise };
}

test('signals: a store, a multi-threaded store and ctl exit immediately while PD does not respond', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-signals-'));
  const any = ['--addr', '127.0.0.1:0', '--status-addr', ''];
  const commands = [
    ['store', ...any, '--data-dir', join(directory, 'one')],
    ['store', ...any, '--threads', '2', '--data-dir', join(directory, 'two')],
    ['ctl', 'tso'],
  ];
  for (const [command = '', ...args] of commands) {
    const { address, server, first } = await silentServer();
    const program = new Program([command, '--pd', address, ...args]);
    await first;
    const { code, ms } = await stopMs(program, command === 'ctl' ? 'SIGINT' : 'SIGTERM');
    assert.equal(code, command === 'ctl' ? null : 0, args.join(' '));
    assert.ok(ms < STOP_MS_MAX, `${command} ${args.join(' ')}: ${ms} ms`);
    server.close();
  }
  await rm(directory, { recursive: true });
});

test('signals: a placement driver that is still starting exits cleanly', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-signals-'));
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    const program = new Program(['pd', '--client-urls', 'http://127.0.0.1:0', '--data-dir', directory]);
    await program.logged(/welcome to Tessera/);
    const { code, ms } = await stopMs(program, signal);
    assert.equal(code, 0, signal);
    assert.ok(ms < STOP_MS_MAX, `${signal}: ${ms} ms`);
  }
  await rm(directory, { recursive: true });
});

test('signals: a playground that is still starting exits promptly, without warnings or leftovers', async () => {
  const temporary = await mkdtemp(join(tmpdir(), 'tessera-signals-'));
  const moments = [/starting a placement/, /component=playground/, /PD is ready/, /component=store/, /store is ready/];
  for (const moment of moments) {
    const program = new Program(['playground', ...ANY_PORTS, '-L', 'info'], ['env', `TMPDIR=${temporary}`]);
    // The first output precedes the log, and there is nothing to shut down yet.
    const first = moment === moments[0];
    await (first ? program.waitFor(moment) : program.logged(moment));
    const startMs = performance.now();
    const { code, err } = await program.stop('SIGINT');
    assert.ok(code === 0 || (first && code === null), `${moment}: ${code} ${err}`);
    assert.ok(performance.now() - startMs < STOP_MS_MAX, String(moment));
    assert.doesNotMatch(err, /\[(?:WARN|ERROR)\]/);
    const left = (await readdir(temporary)).filter((name) => name.startsWith('tessera-playground-'));
    assert.deepEqual(left, [], String(moment));
  }
  await rm(temporary, { recursive: true });
});

test('signals: a store without PD and quorum stops with clients connected; a second signal stops a playground without data loss', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-signals-'));
  const start = async (): Promise<{ readonly program: Program; readonly pd: string }> => {
    const program = new Program(['playground', ...ANY_PORTS, '--data-dir', directory]);
    const [, pd = ''] = await program.waitFor(/^ready: pd (\S+),/m);
    return { program, pd };
  };
  const { program, pd } = await start();
  const client = await connect({ pdEndpoints: [pd], timeoutMs: 60_000 });
  await client.raw.put('kept', 'yes');
  const listing = (await program.waitFor(/^ {2}store 3 .*$/m)).input;
  const pids = [...listing.matchAll(/^ {2}store (\d) +\S+ +pid (\d+)/gm)].map(
    ([, id, pid]) => [id, Number(pid)] as const,
  );
  assert.deepEqual(
    pids.map(([id]) => id),
    ['1', '2', '3'],
  );
  for (const [, pid] of pids.slice(0, 2)) process.kill(pid, 'SIGKILL');
  // This write can never be acknowledged, because the quorum is lost.
  const write = client.raw.put('never', 'answered').catch(() => {});
  // Two pending signals of the same kind would be merged.
  program.child.kill('SIGINT');
  const { code, ms } = await stopMs(program, 'SIGTERM');
  // The signal itself terminated the process.
  assert.equal(code, null);
  assert.ok(ms < STOP_MS_MAX, `${ms} ms`);
  await client.close();
  await write;

  const again = await start();
  const reader = await connect({ pdEndpoints: [again.pd] });
  assert.equal(Buffer.from((await reader.raw.get('kept')) ?? []).toString(), 'yes');
  await reader.close();
  assert.equal((await stopMs(again.program, 'SIGTERM')).code, 0);
  await rm(directory, { recursive: true });
});
