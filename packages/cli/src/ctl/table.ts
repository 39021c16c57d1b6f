/** `ctl table check`: verifies that the rows and indexes of tables agree, and repairs the indexes. */
import { TesseraError, toHex } from '@tessera/base';
import type { Client, TableCheck, TableProblem } from '@tessera/client';
import { Command } from 'commander';
import { UsageError } from '../failure.ts';
import { json, print, visible } from '../terminal.ts';
import { type CtlOptions, isJson, withClient } from './session.ts';

interface CheckOptions extends CtlOptions {
  readonly repair?: boolean;
  readonly embedded?: string;
}

/** Global options that describe the connection to a cluster, by their attribute names. */
const CLUSTER_FLAGS = {
  pd: '--pd',
  timeout: '--timeout',
  caPath: '--ca-path',
  certPath: '--cert-path',
  keyPath: '--key-path',
  tokenFile: '--token-file',
} as const;

export function tableCommand(): Command {
  const table = new Command('table').description(
    'check and repair the tables that applications create with client.table()',
  );
  table
    .command('check')
    .description(
      'verify that rows and secondary indexes agree and that unique constraints hold; it is safe while applications ' +
        'write, and the exit code is 1 if a problem remains',
    )
    .argument('[tables...]', 'names of the tables (default: all tables)')
    .option('--repair', 'add missing index entries and remove stale and dangling ones; rows are never changed')
    .option('--embedded <directory>', 'check an embedded database, which must be closed, instead of a cluster')
    .action(async (names: string[], _, command: Command) => {
      const options = command.optsWithGlobals<CheckOptions>();
      const { embedded, keyspace } = options;
      if (embedded === undefined) return await withClient(command, (client) => checkTables(client, names, options));
      const isGiven = (name: string): boolean => command.getOptionValueSourceWithGlobals(name) === 'cli';
      const [, flag] = Object.entries(CLUSTER_FLAGS).find(([name]) => isGiven(name)) ?? [];
      if (flag !== undefined) throw new UsageError(`${flag} applies to a cluster and cannot be used with --embedded`);
      const { withDatabase } = await import('../bulk/database.ts');
      await withDatabase(
        {
          pd: options.pd,
          embedded,
          ...(isGiven('apiVersion') && { apiVersion: options.apiVersion }),
          ...(keyspace !== undefined && { keyspace }),
        },
        (client, signal) => checkTables(client, names, options, signal),
        'repairs made so far remain; run the command again to finish',
      );
    });
  return table;
}

async function checkTables(
  client: Client,
  names: readonly string[],
  options: CheckOptions,
  signal?: AbortSignal,
): Promise<void> {
  const existing = (await client.tables()).map(({ name }) => name);
  const unknown = names.find((name) => !existing.includes(name));
  if (unknown !== undefined) {
    throw new UsageError(`table "${unknown}" does not exist; the tables are: ${existing.join(', ') || 'none'}`);
  }
  const results: TableCheck[] = [];
  for (const name of names.length > 0 ? names : existing) {
    const result = await (await client.table(name)).check({
      repair: options.repair === true,
      ...(signal && { signal }),
    });
    results.push(result);
    if (!isJson(options)) for (const line of describe(result)) print(visible(line));
  }
  if (isJson(options)) print(json(results.map((result) => ({ ...result, problems: result.problems.map(printable) }))));
  else if (results.length === 0) print('There are no tables.');
  const failed = results.filter(({ ok }) => !ok);
  if (failed.length === 0) return;
  await client.drain();
  const advice = failed.some(({ found }) => found.duplicate > 0)
    ? 'update or delete one row of each duplicate, then run the command with --repair'
    : 'run the command with --repair';
  throw new TesseraError(
    'CLI:TableCheck',
    `inconsistent tables: ${failed.map(({ table }) => table).join(', ')}; ${advice}`,
  );
}

function describe({ table, rows, entries, found, repaired, problems, incompleteIndexes }: TableCheck): string[] {
  const counts = Object.entries(found).filter(([, count]) => count > 0);
  const unlisted = counts.reduce((sum, [, count]) => sum + count, 0) - problems.length;
  const summary = `${counts.map(([kind, count]) => `${count} ${kind}`).join(', ')}; ${repaired} repaired`;
  return [
    `${table}: ${rows} rows, ${entries} index entries: ${counts.length === 0 ? 'ok' : summary}`,
    ...problems.map(printable).map((problem) => {
      const subject = problem.rows.map((row) => JSON.stringify(row)).join(' and ') || `entry ${problem.entry}`;
      return `  ${problem.kind} in index ${problem.index}: ${subject}${problem.repaired ? ' (repaired)' : ''}`;
    }),
    ...(unlisted > 0 ? [`  ${unlisted} more problems are not listed`] : []),
    ...incompleteIndexes.map((name) => `  index ${name} is not built yet; opening the table resumes its build`),
  ];
}

/** JSON has neither 64-bit integers nor bytes. */
function printable(problem: TableProblem): TableProblem {
  const convert = (value: unknown): unknown =>
    value instanceof Uint8Array ? toHex(value) : typeof value === 'bigint' ? String(value) : value;
  const rows = problem.rows.map((row) => Object.entries(row).map(([name, value]) => [name, convert(value)]));
  return { ...problem, rows: rows.map((entries) => Object.fromEntries(entries)) };
}
