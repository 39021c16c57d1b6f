/** A TiCDC server from `CDC_BIN` on the loopback interface. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { pause, unusedPort } from '../support/cluster.ts';
import { PROGRAM_ENV, type Tidb } from './tidb.ts';

const WAIT_MS = 300_000;

export interface Ticdc extends AsyncDisposable {
  /** Replicates the database `test` into that of the other server. */
  createChangefeed(name: string, downstream: Tidb): Promise<void>;
  /** Waits until the downstream has every commit up to `ts`. Rejects if the changefeed fails. */
  awaitCheckpoint(name: string, ts: bigint): Promise<void>;
  /** Kills the server and starts it again. */
  crash(): Promise<void>;
}

export async function startTicdc({ cluster, directory }: Tidb): Promise<Ticdc> {
  const program = process.env['CDC_BIN'] ?? '';
  const address = `127.0.0.1:${await unusedPort()}`;
  const options = { cwd: directory, env: { ...PROGRAM_ENV, HOME: directory } };
  let child: ChildProcess | undefined;
  process.once('exit', () => child?.kill('SIGKILL'));
  const get = async (path: string): Promise<string | undefined> => {
    const response = await fetch(`http://${address}/api/v2/${path}`, { signal: AbortSignal.timeout(10_000) });
    return response.ok ? await response.text() : undefined;
  };
  const poll = async (path: string, isDone: (body: string) => boolean): Promise<void> => {
    let body: string | undefined;
    for (const endMs = performance.now() + WAIT_MS; performance.now() < endMs; await pause(500)) {
      if (child?.exitCode !== null) throw new Error(`TiCDC has exited: see ${join(directory, 'cdc.log')}`);
      body = await get(path).catch(() => undefined);
      if (body !== undefined && isDone(body)) return;
    }
    throw new Error(`timed out waiting for TiCDC's ${path}: ${body}`);
  };
  const start = async (): Promise<void> => {
    const pd = cluster.pdEndpoints.map((endpoint) => `http://${endpoint}`).join(',');
    const files = ['--data-dir', join(directory, 'cdc'), '--log-file', join(directory, 'cdc.log')];
    child = spawn(program, ['server', '--addr', address, '--pd', pd, ...files], { ...options, stdio: 'ignore' });
    await once(child, 'spawn');
    await poll('changefeeds', () => true);
  };
  const kill = async (): Promise<void> => void (child?.kill('SIGKILL') && (await once(child, 'exit')));
  await start();
  return {
    async createChangefeed(name, { port }) {
      const flags = ['--server', `http://${address}`, '--sink-uri', `mysql://root@127.0.0.1:${port}/`, '--no-confirm'];
      await promisify(execFile)(program, ['cli', 'changefeed', 'create', '--changefeed-id', name, ...flags], options);
    },
    awaitCheckpoint: (name, ts) =>
      poll(`changefeeds/${name}`, (body) => {
        if (body.includes('"state":"failed"')) throw new Error(`the changefeed has failed: ${body}`);
        // JSON.parse would round the timestamp.
        return BigInt(/"checkpoint_ts":(\d+)/.exec(body)?.[1] ?? 0) >= ts;
      }),
    async crash() {
      await kill();
      await start();
    },
    [Symbol.asyncDispose]: kill,
  };
}
