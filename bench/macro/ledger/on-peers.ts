/** The ledger on PostgreSQL with prepared statements, and on BullMQ with a Redis that syncs every write. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { peerModule } from '../../harness/peer-module.ts';
import { BenchUnavailable } from '../../harness/row.ts';
import { ACCOUNTS, CALLERS, earlierTransfers, type Isolation, OPENING_CENTS, type Service } from './service.ts';

interface Connection {
  query(query: string | object, values?: readonly unknown[]): Promise<{ rows: number[][] }>;
}
interface Pool extends Connection {
  connect(): Promise<Connection & { release(): void }>;
  end(): Promise<void>;
}
interface Closable {
  close(): Promise<void>;
}
interface Modules {
  readonly Pool: new (options: object) => Pool;
  readonly Queue: new (name: string, options: object) => Closable & { add(...job: unknown[]): Promise<unknown> };
  readonly Worker: new (name: string, handler: () => Promise<void>, options: object) => Closable;
}
type Sql = (text: string, ...values: readonly unknown[]) => Promise<number[]>;

const HOST = '127.0.0.1';
const RETRIED_CODES = ['40001', '40P01'];
const US_PER_TICK = 10_000;

function load(): Modules {
  const missing = ['initdb', 'redis-server'].find((name) => spawnSync(name, ['--version']).status !== 0);
  if (missing !== undefined) throw new BenchUnavailable(`${missing} is not in the PATH`);
  try {
    return { ...(peerModule('pg') as Modules), ...(peerModule('bullmq') as Modules) };
  } catch (error) {
    throw new BenchUnavailable('install pg, bullmq and ioredis in a directory, and name it in BENCH_PEERS', {
      cause: error,
    });
  }
}

async function freePort(): Promise<number> {
  await using server = createServer().listen(0, HOST);
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** Returns the CPU time of a process and of its children, living or not. */
function treeCpuUs(pid: number): number {
  try {
    const ticks = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /, '')
      .split(' ')
      .slice(11, 15)
      .map(Number);
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    return [...ticks.map((count) => count * US_PER_TICK), ...children.map(Number).map(treeCpuUs)].reduce(
      (a, b) => a + b,
    );
  } catch {
    // The process has exited, so its parent has its time.
    return 0;
  }
}

export async function onPeers(directory: string): Promise<Service> {
  const { Pool, Queue, Worker } = load();
  await using stack = new AsyncDisposableStack();
  const uid =
    process.getuid?.() === 0 ? Number(spawnSync('id', ['-u', 'postgres'], { encoding: 'utf8' }).stdout) : undefined;
  const options = { cwd: directory, stdio: 'ignore', uid } as const;
  const start = (program: string, ...args: readonly unknown[]): ChildProcess =>
    stack.adopt(spawn(program, args.map(String), options), async (server) => {
      if (server.kill('SIGINT')) await once(server, 'exit');
    });
  chmodSync(directory, 0o777);
  const [data, pgPort, redisPort] = [join(directory, 'postgres'), await freePort(), await freePort()];
  spawnSync('initdb', ['--auth=trust', '--no-sync', '--username=postgres', data], options);
  const servers = [
    start('postgres', '-D', data, '-h', HOST, '-p', pgPort, '-k', directory),
    start(
      'redis-server',
      '--bind',
      HOST,
      '--port',
      redisPort,
      '--appendonly',
      'yes',
      '--appendfsync',
      'always',
      '--save',
      '',
    ),
  ];
  const pool = new Pool({ host: HOST, port: pgPort, user: 'postgres', max: CALLERS, idleTimeoutMillis: 0 });
  stack.defer(() => pool.end());
  for (
    let left = 100;
    !(await pool.query('SELECT 1').catch((error: unknown) => left-- === 0 && Promise.reject(error)));
  )
    await setTimeout(100);
  await pool.query(`CREATE TABLE accounts (id int PRIMARY KEY, cents bigint);
    CREATE TABLE transfers (id int PRIMARY KEY, payer int, payee int, cents int);
    CREATE TABLE bookings (id int PRIMARY KEY, room int, start int, stop int);
    CREATE INDEX ON transfers (payer); CREATE INDEX ON transfers (payee); CREATE INDEX ON bookings (room, stop);
    INSERT INTO accounts SELECT generate_series(0, ${ACCOUNTS - 1}), ${OPENING_CENTS}`);
  await pool.query('INSERT INTO transfers SELECT * FROM json_populate_recordset(NULL::transfers, $1)', [
    JSON.stringify(earlierTransfers()),
  ]);
  await pool.query('VACUUM ANALYZE accounts, transfers');

  const names = new Map<string, string>();
  /** The result has the first column of each row. */
  const sqlOn =
    (connection: Connection): Sql =>
    async (text, ...values) => {
      const { rows } = await connection.query({
        name: names.getOrInsert(text, `s${names.size}`),
        text,
        values,
        rowMode: 'array',
      });
      return rows.map(([first]) => first as number);
    };
  const transaction = async (isolation: Isolation, work: (sql: Sql) => Promise<unknown>): Promise<void> => {
    const connection = await pool.connect();
    using _ = { [Symbol.dispose]: () => connection.release() };
    for (;;) {
      try {
        await connection.query(
          `BEGIN ISOLATION LEVEL ${isolation === 'snapshot' ? 'REPEATABLE READ' : 'SERIALIZABLE'}`,
        );
        await work(sqlOn(connection));
        await connection.query('COMMIT');
        return;
      } catch (error) {
        await connection.query('ROLLBACK');
        if (!RETRIED_CODES.includes((error as { code: string }).code)) throw error;
      }
    }
  };
  const connection = { host: HOST, port: redisPort };
  const jobs = stack.adopt(new Queue('jobs', { connection }), (queue) => queue.close());
  const query = sqlOn(pool);
  const owned = stack.move();
  return {
    serverCpuUs: () => servers.reduce((sum, { pid = 0 }) => sum + treeCpuUs(pid), 0),
    statement: (account) =>
      query('SELECT * FROM transfers WHERE payer = $1 OR payee = $1 ORDER BY id DESC LIMIT 20', account),
    byIds: (ids) => query('SELECT * FROM transfers WHERE id = ANY($1) ORDER BY id', ids),
    topPayers: () => query('SELECT payer FROM transfers GROUP BY payer ORDER BY sum(cents) DESC, payer LIMIT 10'),
    transfer: (id, payer, payee, isolation) =>
      transaction(isolation, async (sql) => {
        const [cents = 0] = await sql('SELECT cents FROM accounts WHERE id = $1', payer);
        if (cents < 1) throw new Error(`account ${payer} is empty`);
        await sql('UPDATE accounts SET cents = cents - 1 WHERE id = $1', payer);
        await sql('UPDATE accounts SET cents = cents + 1 WHERE id = $1', payee);
        await sql('INSERT INTO transfers VALUES ($1, $2, $3, 1)', id, payer, payee);
      }),
    book: (id, room, isolation) =>
      transaction(isolation, async (sql) => {
        const taken = await sql(
          'SELECT id FROM bookings WHERE room = $1 AND start < $2 + 1 AND stop > $2 LIMIT 1',
          room,
          id,
        );
        if (taken.length > 0) throw new Error(`room ${room} is taken`);
        await sql('INSERT INTO bookings VALUES ($1, $2, $1, $1 + 1)', id, room);
      }),
    enqueue: (id) => jobs.add('job', { id }, { removeOnComplete: true }),
    consume: (handler) =>
      void owned.adopt(new Worker('jobs', async () => handler(), { connection, concurrency: CALLERS }), (worker) =>
        worker.close(),
      ),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
