/** Transfers through TiDB that record what was acknowledged, and how long the cluster made no progress. */
import assert from 'node:assert/strict';
import { type Connection, createConnection } from 'mysql2/promise';
import { pause } from '../../support/cluster.ts';

interface Server {
  /** The SQL address of TiDB. */
  readonly address: string;
}

const ACCOUNTS = 20;
const REST_MS = 100;

function connect({ address }: Server): Promise<Connection> {
  const [host = '', port] = address.split(':');
  return createConnection({ host, port: Number(port), user: 'root', rowsAsArray: true, supportBigNumbers: true });
}

/** Runs statements in a new session, and returns the rows of the last one. */
export async function sql(tidb: Server, ...statements: readonly string[]): Promise<unknown[][]> {
  const session = await connect(tidb);
  try {
    let rows: unknown;
    for (const statement of statements) [rows] = await session.query(statement);
    return Array.isArray(rows) ? rows : [];
  } finally {
    session.destroy();
  }
}

export class Bank {
  readonly #tidb: Server;
  readonly #acknowledged: number[] = [];
  readonly #errors: string[] = [];
  #nextId = 1;
  #lastMs = 0;
  #longestPauseMs = 0;
  #stop: (() => Promise<void>) | undefined;

  constructor(tidb: Server) {
    this.#tidb = tidb;
  }

  get transfers(): number {
    return this.#acknowledged.length;
  }

  async create(): Promise<void> {
    await sql(
      this.#tidb,
      'create database bank',
      'create table bank.accounts (id int primary key, balance int not null)',
      'create table bank.transfers (id int primary key, start_ts bigint unsigned not null, amount int not null)',
      `insert into bank.accounts values ${Array.from({ length: ACCOUNTS }, (_, id) => `(${id}, 0)`)}`,
      `split table bank.accounts by (0), (${ACCOUNTS / 2})`,
      'split table bank.transfers by (0)',
    );
  }

  start(): void {
    let isStopped = false;
    this.#lastMs = performance.now();
    const running = (async () => {
      for (; !isStopped; await pause(REST_MS)) await this.#transfer(this.#nextId++);
    })();
    this.#stop = () => {
      isStopped = true;
      return running;
    };
  }

  async stop(): Promise<void> {
    await this.#stop?.();
  }

  async #transfer(id: number): Promise<void> {
    try {
      await sql(
        this.#tidb,
        'begin',
        `update bank.accounts set balance = balance - ${id % 97} where id = ${id % ACCOUNTS}`,
        `update bank.accounts set balance = balance + ${id % 97} where id = ${(id * 7 + 1) % ACCOUNTS}`,
        `insert into bank.transfers values (${id}, @@tidb_current_ts, ${id % 97})`,
        'commit',
      );
      this.#acknowledged.push(id);
      this.#longestPauseMs = Math.max(this.#longestPauseMs, performance.now() - this.#lastMs);
      this.#lastMs = performance.now();
    } catch (error) {
      this.#errors.push(String(error));
    }
  }

  /** Returns what has happened since the last call. */
  takeReport(): { longestPauseMs: number; errors: string[] } {
    const longestPauseMs = this.#longestPauseMs;
    this.#longestPauseMs = 0;
    return { longestPauseMs, errors: this.#errors.splice(0) };
  }

  async audit(): Promise<void> {
    const acknowledged = [...this.#acknowledged];
    const rows = await sql(
      this.#tidb,
      'admin check table bank.transfers',
      'select id, start_ts from bank.transfers order by id',
    );
    const ids = new Set(rows.map(([id]) => id));
    assert.deepEqual(
      acknowledged.filter((id) => !ids.has(id)),
      [],
      'acknowledged transfers are missing',
    );
    const timestamps = rows.map(([, ts]) => BigInt(`${ts}`));
    assert.ok(
      timestamps.every((ts, i) => ts > (timestamps[i - 1] ?? 0n)),
      'timestamps only grow',
    );
    assert.deepEqual(await sql(this.#tidb, 'select sum(balance) = 0 from bank.accounts'), [[1]]);
  }
}

/** Returns the number of rows and a checksum of each table. */
export async function checksums(tidb: Server, tables: readonly string[]): Promise<unknown[]> {
  const results: unknown[] = [];
  for (const table of tables) {
    const columns = (await sql(tidb, `show columns from ${table}`)).map(([name]) => `\`${name}\``);
    results.push([
      table,
      ...(await sql(tidb, `select count(*), bit_xor(crc32(concat_ws('#', ${columns}))) from ${table}`)),
    ]);
  }
  return results;
}
