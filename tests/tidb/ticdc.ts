/** A TiCDC server from `CDC_BIN` on the loopback interface. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { unusedPort } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { Process } from '../support/process.ts';
import { PROGRAM_ENV, type Tidb } from './tidb.ts';

const FAILED = '"state":"failed"';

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
  let server: Process;
  const get = async (path: string): Promise<string | undefined> => {
    const response = await fetch(`http://${address}/api/v2/${path}`, { signal: AbortSignal.timeout(10_000) });
    return response.ok ? await response.text() : undefined;
  };
  const poll = async (path: string, isDone: (body: string) => boolean): Promise<void> => {
    let body: string | undefined;
    const probe = async (): Promise<boolean> => {
      body = await get(path);
      return body !== undefined && (body.includes(FAILED) || isDone(body));
    };
    await eventually(probe, { what: () => `TiCDC's ${path} changes from ${body}`, needs: [server] });
    if (path !== 'changefeeds' && body?.includes(FAILED)) throw new Error(`the changefeed has failed: ${body}`);
  };
  const start = async (): Promise<void> => {
    const pd = cluster.pdEndpoints.map((endpoint) => `http://${endpoint}`).join(',');
    const files = ['--data-dir', join(directory, 'cdc'), '--log-file', join(directory, 'cdc.log')];
    server = new Process([program, 'server', '--addr', address, '--pd', pd, ...files], options);
    await poll('changefeeds', () => true);
  };
  const kill = async (): Promise<void> => void (await server.stop());
  await start();
  return {
    async createChangefeed(name, { port }) {
      const flags = ['--server', `http://${address}`, '--sink-uri', `mysql://root@127.0.0.1:${port}/`, '--no-confirm'];
      await promisify(execFile)(program, ['cli', 'changefeed', 'create', '--changefeed-id', name, ...flags], options);
    },
    awaitCheckpoint: (name, ts) =>
      poll(`changefeeds/${name}`, (body) => {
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
