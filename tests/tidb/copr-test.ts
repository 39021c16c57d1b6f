/**
 * Runs the queries of `tikv/copr-test` on TiDB with Tessera, and on the same TiDB with its built-in store, unistore. A query
 * must fail on both or return the same rows on both.
 */
import { appendFileSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Connection, ConnectionOptions, QueryError } from 'mysql2/promise';
import { startStandaloneTidb, startTidb, type TidbServer } from './tidb.ts';

/** The lines of the queries that may differ, by file. */
const KNOWN: Readonly<Record<string, readonly { readonly lines: readonly number[]; readonly why: string }[]>> =
  JSON.parse(readFileSync(join(import.meta.dirname, 'known-query-differences.json'), 'utf8'));
const SESSION: ConnectionOptions = { typeCast: (field) => field.buffer()?.toString('latin1') ?? null };
const FAILED = 'an error';

/** Lists the files of queries in a checkout, by their path below `sql`. */
export function queryFilesIn(checkout: string): string[] {
  const all = readdirSync(join(checkout, 'push-down-test/sql'), { recursive: true, encoding: 'utf8' });
  return all.filter((path) => path.endsWith('.sql')).sort();
}

async function resultOf(session: Connection, query: string): Promise<{ outcome: string; detail: string }> {
  try {
    const [result] = await session.query(query);
    const rows = Array.isArray(result) ? result.map((row) => JSON.stringify(row)) : [];
    return { outcome: (/order by/i.test(query) ? rows : rows.sort()).join('\n'), detail: '' };
  } catch (error) {
    const { sqlMessage } = error as QueryError & { sqlMessage?: string };
    if (sqlMessage === undefined) throw error;
    return { outcome: FAILED, detail: `: ${sqlMessage}` };
  }
}

export class QueryRunner implements AsyncDisposable {
  readonly #checkout: string;
  readonly #directory: string;
  readonly #parts = new AsyncDisposableStack();
  readonly #sessions: Connection[] = [];

  constructor(checkout: string, directory: string) {
    this.#checkout = join(checkout, 'push-down-test');
    this.#directory = directory;
  }

  /** Starts both servers and loads the tables. */
  async start(stores: number): Promise<void> {
    mkdirSync(this.#directory, { recursive: true });
    const servers: TidbServer[] = [
      this.#parts.use(await startStandaloneTidb(join(this.#directory, 'reference'))),
      this.#parts.use(await startTidb({ directory: join(this.#directory, 'tessera'), stores })),
    ];
    const prepare = join(this.#checkout, 'prepare');
    const dump = readdirSync(prepare)
      .sort()
      .flatMap((name) => readFileSync(join(prepare, name), 'utf8').split(/; *\r?\n/));
    for (const server of servers) {
      const loader = await server.connect(SESSION);
      // TiDB's planner can panic if statistics are not loaded in time. By default it waits for 100 ms.
      await loader.query('set global tidb_stats_load_sync_wait = 60000');
      // TiDB rejects some of the statements, whatever its store. A table that differs shows in the queries.
      for (const statement of dump) await resultOf(loader, statement);
      await loader.end();
      // The dump has changed the variables of its session.
      this.#sessions.push(this.#parts.adopt(await server.connect(SESSION), (session) => session.destroy()));
    }
  }

  /** Resolves with a summary. Rejects if a difference is not known. */
  async run(file: string): Promise<string> {
    const differences = join(this.#directory, `${file.replaceAll('/', '__')}.diff`);
    const unknown: number[] = [];
    let [queries, errors, known] = [0, 0, 0];
    const lines = readFileSync(join(this.#checkout, 'sql', file), 'utf8').split('\n');
    for (const [at, query] of lines.entries()) {
      if (/^\s*(--|#|$)/.test(query)) continue;
      const [expected, actual] = await Promise.all(this.#sessions.map((session) => resultOf(session, query)));
      queries++;
      if (expected?.outcome === FAILED) errors++;
      if (expected?.outcome === actual?.outcome) continue;
      if (KNOWN[file]?.some((one) => one.lines.includes(at + 1))) known++;
      else unknown.push(at + 1);
      const [left, right] = [expected, actual].map((result) => `${result?.outcome}${result?.detail}`);
      appendFileSync(differences, `=== line ${at + 1}\n${query}\n--- unistore\n${left}\n--- Tessera\n${right}\n`);
    }
    const summary = `${queries} queries, of which ${errors} are errors, ${known} known differences`;
    if (errors === queries) throw new Error(`${summary}: no query has succeeded`);
    if (unknown.length > 0)
      throw new Error(`${summary}, and others at lines ${unknown.join(', ')}; see ${differences}`);
    return `, ${summary}`;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#parts.disposeAsync();
  }
}
