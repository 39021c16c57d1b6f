/**
 * `npm run bench -- hot-key [ROW...]`: 100 writers increment one counter in consecutive transactions, with the Tessera
 * client and three store processes. The goal is fairness: `p99 ms` should be at most five times `p50 ms`. The line
 * above the table shows the highest and the lowest commit count of any writer. The peer has one counter per writer, and
 * so no contention.
 *
 * Rows: `pessimistic-100` reads for update and puts; `optimistic-100` reads, puts and retries after a conflict.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, connect } from '@tessera/client';
import { startPlayground } from '../harness/playground-process.ts';
import { quantile, type Row, round, row } from '../harness/row.ts';

const WRITERS = 100;
const WINDOW_MS = 10_000;
const NAMES = ['pessimistic', 'optimistic'] as const;
type Kind = (typeof NAMES)[number];

async function raise(client: Client, key: string, kind: Kind): Promise<void> {
  const pessimistic = kind === 'pessimistic';
  await client.transaction(
    async (txn) => {
      const value = pessimistic ? await txn.getForUpdate(key) : await txn.get(key);
      await txn.put(key, String(Number(Buffer.from(value ?? []).toString()) + 1));
    },
    { pessimistic, timeoutMs: 60_000, maxAttempts: 1_000_000 },
  );
}

async function measure(client: Client, cpuUs: () => number, kind: Kind, keyOf: (writer: number) => string) {
  const latenciesMs: number[] = [];
  const commits = new Array<number>(WRITERS).fill(0);
  const startedMs = performance.now();
  const startedUs = cpuUs();
  const write = async (_: unknown, writer: number): Promise<void> => {
    while (performance.now() < startedMs + WINDOW_MS) {
      const beginMs = performance.now();
      await raise(client, keyOf(writer), kind);
      latenciesMs.push(performance.now() - beginMs);
      commits[writer] = (commits[writer] as number) + 1;
    }
  };
  await Promise.all(commits.map(write));
  const figures = {
    cpuUsPerOp: round((cpuUs() - startedUs) / latenciesMs.length, 1),
    opsPerSec: Math.round((latenciesMs.length * 1000) / (performance.now() - startedMs)),
    p50Ms: round(quantile(latenciesMs, 0.5), 3),
    p99Ms: round(quantile(latenciesMs, 0.99), 3),
  };
  return { figures, fewest: Math.min(...commits), most: Math.max(...commits) };
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-hot-key-'));
  const playground = await startPlayground(['--data-dir', directory]);
  try {
    using client = await connect({ pdEndpoints: [playground.pd] });
    const rows: Row[] = [];
    for (const kind of NAMES) {
      const name = `${kind}-${WRITERS}`;
      if (wanted.length > 0 && !wanted.includes(name)) continue;
      const one = await measure(client, playground.cpuUs, kind, () => kind);
      const each = await measure(client, playground.cpuUs, kind, (writer) => `${kind}-${writer}`);
      console.log(`${name}: ${one.fewest} to ${one.most} commits a writer`);
      rows.push(row(name, one.figures, 'a key each', each.figures));
    }
    return rows;
  } finally {
    await playground.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}
