/** One process of `fairness.ts`. It opens the database, and runs each workload that its parent sends. */
import { pathToFileURL } from 'node:url';
import type { Env, Socket } from '@tessera/env';
import type { Database } from '@tessera/kv';

export interface Order {
  readonly workload: 'increment' | 'serializable' | 'queue';
  readonly name: string;
  readonly windowMs: number;
}

export interface Report {
  readonly latenciesMs: readonly number[];
  readonly failures: number;
  readonly cpuUs: number;
}

const [root, location, delay] = process.argv.slice(2) as [string, string, string];
const load = (path: string) => import(pathToFileURL(`${root}/packages/${path}`).href);

/** Delays everything that this process sends, as if it were further away. */
async function distantEnv(delayMs: number): Promise<Env> {
  const env: Env = (await load('env/src/node/application.ts')).createApplicationEnv(false);
  const connect = env.network.connect.bind(env.network);
  env.network.connect = async (target): Promise<Socket> => {
    const socket = await connect(target);
    const write = socket.write.bind(socket);
    socket.write = (bytes, done) => void setTimeout(write, delayMs, Uint8Array.from(bytes), done);
    return socket;
  };
  return env;
}

const env = Number(delay) > 0 ? await distantEnv(Number(delay)) : undefined;
const db: Database = await (await load('kv/src/index.ts')).open(location, { env });

const STEPS: Record<Order['workload'], (name: string) => Promise<unknown>> = {
  increment: (name) => db.increment(name),
  serializable: (name) => db.transaction((tx) => tx.increment(name), { isolation: 'serializable' }),
  // Each job is replaced, so that the queue always has a backlog.
  queue: async (name) => {
    const job = await db.queue(name).take();
    await db.transaction((tx) => Promise.all([job?.within(tx).ack(), db.queue(name).within(tx).enqueue(1)]));
  },
};

async function run({ workload, name, windowMs }: Order): Promise<Report> {
  if (workload === 'queue') await Promise.all([1, 2, 3, 4].map((value) => db.queue(name).enqueue(value)));
  const latenciesMs: number[] = [];
  let failures = 0;
  const cpuBefore = process.cpuUsage();
  for (const endMs = performance.now() + windowMs; performance.now() < endMs;) {
    const startMs = performance.now();
    await STEPS[workload](name).then(
      () => latenciesMs.push(performance.now() - startMs),
      () => failures++,
    );
  }
  const { user, system } = process.cpuUsage(cpuBefore);
  return { latenciesMs, failures, cpuUs: user + system };
}

process.on('message', (order: Order) => void run(order).then((report) => process.send?.(report)));
process.on('disconnect', () => process.exit());
process.send?.('ready');
