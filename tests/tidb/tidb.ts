/** A TiDB server from `TIDB_BIN`, and BR from `BR_BIN`, on a cluster of real processes on the loopback interface. */

import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Connection, type ConnectionOptions, createConnection } from 'mysql2/promise';
import { Cluster, unusedPort } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { Process } from '../support/process.ts';

export interface TidbOptions {
  readonly directory: string;
  readonly stores: number;
  /** The number of PD members. Default: one. */
  readonly pds?: number;
  readonly storeConfig?: string;
  readonly pdConfig?: string;
  /** A running cluster to use instead of a new one. It is not stopped with this server. */
  readonly cluster?: Cluster;
  /** TiDB's configuration as TOML. */
  readonly config?: string;
}

export interface TidbServer extends AsyncDisposable {
  /** The SQL port. */
  readonly port: number;
  readonly statusPort: number;
  connect(options?: ConnectionOptions): Promise<Connection>;
  /** Runs statements in a new session, and returns the rows of the last one. */
  sql(...statements: readonly string[]): Promise<unknown[][]>;
  /** Shuts the server down, so that it gives up its ownerships at once. The cluster keeps running. */
  shutDown(): Promise<void>;
}

export interface Tidb extends TidbServer {
  readonly cluster: Cluster;
  readonly directory: string;
  /** Resolves with BR's output, and rejects if it fails. */
  br(...args: readonly string[]): Promise<string>;
  /** Runs the program in `DUMPLING_BIN` on this server, and rejects if it fails. */
  dumpling(...args: readonly string[]): Promise<void>;
}

/** The suites expect this time zone. No program may ask a cloud's metadata service for credentials. */
export const PROGRAM_ENV = {
  ...process.env,
  TZ: 'Asia/Shanghai',
  AWS_EC2_METADATA_DISABLED: 'true',
  // Google's library reports a missing file without trying another source.
  GOOGLE_APPLICATION_CREDENTIALS: '/nonexistent',
};

async function startServer(directory: string, store: string, path: string, config = ''): Promise<TidbServer> {
  await using stack = new AsyncDisposableStack();
  mkdirSync(directory, { recursive: true });
  const [port, status] = [await unusedPort(), await unusedPort()];
  const [configFile, logFile] = [join(directory, 'tidb.toml'), join(directory, 'tidb.log')];
  writeFileSync(configFile, `temp-dir = "${directory}/temp"\nsocket = ""\n${config}`);
  const args = [
    ...['-host', '127.0.0.1', '-advertise-address', '127.0.0.1', '-P', `${port}`],
    ...['-status-host', '127.0.0.1', '-status', `${status}`, '-store', store, '-path', path],
    ...['-config', configFile, '-log-file', logFile],
  ];
  const server = stack.use(
    new Process([process.env['TIDB_BIN'] ?? '', ...args], { cwd: directory, env: PROGRAM_ENV, logFile }),
  );

  const connect = (more: ConnectionOptions = {}): Promise<Connection> =>
    createConnection({ host: '127.0.0.1', port, user: 'root', database: 'test', rowsAsArray: true, ...more });
  const sql = async (...statements: readonly string[]): Promise<unknown[][]> => {
    const session = await connect({ supportBigNumbers: true });
    try {
      let rows: unknown;
      for (const statement of statements) [rows] = await session.query(statement);
      return Array.isArray(rows) ? rows : [];
    } finally {
      session.destroy();
    }
  };
  const shutDown = async (): Promise<void> => void (await server.stop('SIGTERM'));
  await eventually(() => sql('select 1'), { what: 'TiDB has started', needs: [server] });
  const running = stack.move();
  return { port, statusPort: status, connect, sql, shutDown, [Symbol.asyncDispose]: () => running.disposeAsync() };
}

/** Starts TiDB on its built-in store, without a cluster. */
export function startStandaloneTidb(directory: string): Promise<TidbServer> {
  return startServer(directory, 'unistore', join(directory, 'data'));
}

export async function startTidb(options: TidbOptions): Promise<Tidb> {
  const { directory, stores, pds = 1, storeConfig = '', pdConfig = '', config = '' } = options;
  await using stack = new AsyncDisposableStack();
  mkdirSync(directory, { recursive: true });
  const cluster =
    options.cluster ?? (await Cluster.start({ directory, stores, pds, storeConfig, pdConfig, status: true }));
  if (options.cluster === undefined) stack.defer(() => cluster.stop());
  const server = stack.use(await startServer(directory, 'tikv', cluster.pdEndpoints.join(','), config));
  const br = async (...words: readonly string[]): Promise<string> => {
    const all = [...words, '--pd', cluster.pd.address, '--log-file', join(directory, 'br.log')];
    const { stdout, stderr } = await promisify(execFile)(process.env['BR_BIN'] ?? '', all, {
      cwd: directory,
      env: PROGRAM_ENV,
    });
    return stdout + stderr;
  };
  const dumpling = async (...words: readonly string[]): Promise<void> => {
    const ports = [
      '--host',
      '127.0.0.1',
      '--port',
      `${server.port}`,
      '--status-addr',
      `127.0.0.1:${await unusedPort()}`,
    ];
    const all = [...words, ...ports, '--logfile', join(directory, 'dumpling.log')];
    await promisify(execFile)(process.env['DUMPLING_BIN'] ?? '', all, { cwd: directory, env: PROGRAM_ENV });
  };
  const running = stack.move();
  return { ...server, cluster, directory, br, dumpling, [Symbol.asyncDispose]: () => running.disposeAsync() };
}
