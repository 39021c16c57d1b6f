/** TiDB on the servers of Tessera or of TiKV, or else MariaDB. Each server is a process on the loopback interface. */

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join, resolve } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { unusedPort } from '../../../tests/support/cluster.ts';
import { eventually } from '../../../tests/support/eventually.ts';
import { Server } from '../../../tests/support/process.ts';
import { BenchUnavailable } from '../../harness/row.ts';
import { cpuUsOf, residentMib } from '../../harness/server-process.ts';
import { directoryBytes } from '../../micro/engine/fill-shape.ts';

export const TIKV = 'TiKV';
export const MARIADB = 'MariaDB';

const START_MS = 300_000;
/** TiKV does not start unless the limit of file descriptors exceeds `max-open-files`. */
const TIKV_CONFIG = 'storage.reserve-space = "0KiB"\nrocksdb.max-open-files = 4096\nraftdb.max-open-files = 1024\n';
/** With this cache, a repeated query would not reach the stores. */
const TIDB_CONFIG = 'socket = ""\ntikv-client.copr-cache.capacity-mb = 0\n';

// Ctrl-C does not reach other sessions, but every server is killed when this process exits.
process.once('SIGINT', () => process.exit(130));

export function programOf(variable: string): string {
  const path = process.env[variable];
  if (path === undefined) throw new BenchUnavailable(`set ${variable}; tests/tidb/README.md lists the programs`);
  return path;
}

export class SqlCluster implements AsyncDisposable {
  /** The port for SQL. */
  port = 0;
  readonly #directory: string;
  readonly #servers: Server[] = [];

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** `main` is the entry point of a build of Tessera, {@link TIKV} or {@link MARIADB}. */
  static async start(
    parts: AsyncDisposableStack,
    main: string,
    options: { readonly directory: string; readonly stores: number; readonly storeConfig: string },
  ): Promise<SqlCluster> {
    const cluster = parts.use(new SqlCluster(options.directory));
    await (main === MARIADB ? cluster.#startMariadb() : cluster.#start(main, options.stores, options.storeConfig));
    return cluster;
  }

  async #startMariadb(): Promise<void> {
    const options = ['--no-defaults', `--datadir=${this.#directory}/data`, `--user=${userInfo().username}`];
    execFileSync('mariadb-install-db', options, { stdio: 'ignore' });
    this.port = await unusedPort();
    const command = [
      ...['mariadbd', ...options, '--bind-address=127.0.0.1', `--port=${this.port}`],
      ...[`--socket=${this.#directory}/socket`, '--skip-grant-tables', '--innodb-buffer-pool-size=1G'],
    ];
    this.#spawn('mariadb', command);
    await this.#until(() => this.sql('select 1'));
  }

  async #start(main: string, stores: number, storeConfig: string): Promise<void> {
    const isTikv = main === TIKV;
    const address = async (): Promise<string> => `127.0.0.1:${await unusedPort()}`;
    const pd = await address();
    this.#run('pd', '', [
      ...(isTikv ? [programOf('PD_BIN')] : [process.execPath, resolve(main), 'pd']),
      ...['--data-dir', 'pd', '--client-urls', `http://${pd}`, '--peer-urls', `http://${await address()}`],
    ]);
    for (let i = 0; i < stores; i++) {
      this.#run(`store-${i}`, storeConfig + (isTikv ? TIKV_CONFIG : ''), [
        ...(isTikv ? [programOf('TIKV_BIN')] : [process.execPath, resolve(main), 'store']),
        ...['--data-dir', `store-${i}`, '--pd', pd, '--addr', await address(), '--status-addr', await address()],
      ]);
    }
    await this.#until(async () => {
      const { count } = (await (await fetch(`http://${pd}/pd/api/v1/stores`)).json()) as { count?: number };
      if (count !== stores) throw new Error(`${count ?? 0} of ${stores} stores have registered`);
    });
    this.port = await unusedPort();
    this.#run('tidb', `temp-dir = "${this.#directory}/temp"\n${TIDB_CONFIG}`, [
      ...[programOf('TIDB_BIN'), '-host', '127.0.0.1', '-advertise-address', '127.0.0.1', '-P', `${this.port}`],
      ...['-status-host', '127.0.0.1', '-status', `${await unusedPort()}`, '-store', 'tikv', '-path', pd],
    ]);
    await this.#until(() => this.sql('set global tidb_enable_auto_analyze = off'));
  }

  #run(name: string, config: string, command: readonly string[]): void {
    writeFileSync(join(this.#directory, `${name}.toml`), config);
    this.#spawn(name, [...command, '--config', `${name}.toml`]);
  }

  /** Linux shares the CPU equally among sessions. Otherwise the side with more threads would get more of it. */
  #spawn(name: string, command: readonly string[]): void {
    this.#servers.push(new Server(this.#directory, name, 0, ['setsid', ...command]).start());
  }

  async #until(succeeds: () => Promise<unknown>): Promise<void> {
    await eventually(succeeds, { timeoutMs: START_MS, needs: this.#servers });
  }

  /** Runs statements in a new session, and returns the rows of the last one. */
  async sql(...statements: readonly string[]): Promise<unknown[][]> {
    const options = { rowsAsArray: true, supportBigNumbers: true, dateStrings: true, charset: 'utf8mb4' };
    const session = await createConnection({
      host: '127.0.0.1',
      port: this.port,
      user: 'root',
      database: 'test',
      ...options,
    });
    try {
      let rows: unknown;
      for (const statement of statements) [rows] = await session.query(statement);
      return Array.isArray(rows) ? rows : [];
    } finally {
      session.destroy();
    }
  }

  /** The CPU time of the stores and PD so far. */
  get cpuUs(): number {
    return this.#sum(cpuUsOf);
  }

  /** The resident memory of the stores and PD. */
  get residentMib(): number {
    return this.#sum(residentMib);
  }

  /** The bytes that the stores and PD have written to the disk so far. */
  get writtenBytes(): number {
    return this.#sum((pid) => Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]));
  }

  /** The disk space of the stores, including their raft logs. */
  get diskMib(): number {
    const stores = this.#servers.filter(({ name }) => name.startsWith('store'));
    return Math.round(stores.reduce((sum, { name }) => sum + directoryBytes(join(this.#directory, name)), 0) / 2 ** 20);
  }

  #sum(read: (pid: number) => number): number {
    return this.#servers.reduce((sum, { name, pid = 0 }) => sum + (name === 'tidb' ? 0 : read(pid)), 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.exit('SIGKILL')));
  }
}
