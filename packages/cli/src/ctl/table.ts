/** `ctl table`: inspects tables, and verifies and repairs their indexes. */

import { nameHint, plural, TesseraError, toHex, visible } from '@tessera/base';
import type { Client, TableCheck, TableInfo, TableProblem } from '@tessera/client';
import { migrationsIn, tablesIn } from '@tessera/client/extension';
import { formatField, jsonRow, jsonValue, parseCondition } from '@tessera/file-formats/table-values';
import { plainFilter } from '@tessera/tables/filter';
import { Command } from 'commander';
import { type AppFlags, appOption, tableNameOf } from '../common/app-options.ts';
import { existingTable } from '../common/existing-table.ts';
import { UsageError } from '../common/failure.ts';
import { parseCount } from '../common/options.ts';
import { json, print, terminal } from '../common/terminal.ts';
import { table as formatTable } from './listing.ts';
import { type CtlOptions, isJson, withClient } from './session.ts';

interface TableOptions extends CtlOptions, AppFlags {
  readonly embedded?: string;
  readonly repair?: boolean;
  readonly where?: string;
  readonly orderBy?: string;
  readonly desc?: boolean;
  readonly limit: number;
  readonly cursor?: string;
}

type Action = (client: Client, options: TableOptions, signal?: AbortSignal) => Promise<void>;

export function tableCommand(): Command {
  const table = new Command('table')
    .description('inspect, check and repair the tables that applications create with client.table()')
    .addOption(appOption('tables'));
  const add = (name: string, description: string): Command => table.command(name).description(description);
  add('list', 'list the tables').action((_, command: Command) => run(command, listTables));
  add('describe', 'print the columns of a table with their stored defaults, its indexes and its constraints')
    .argument('<table>', 'name of the table')
    .action((name: string, _, command: Command) =>
      run(command, async (client, options) => {
        const info = await (await existingTable(client, tableNameOf(options, name))).describe();
        print(isJson(options) ? json(printableInfo(info)) : describeTable(info));
      }),
    );
  add('rows', 'print one page of the rows of a table')
    .argument('<table>', 'name of the table')
    .option('--where <json>', 'condition in JSON, such as {"city":"Oslo","age":{">=":18}}')
    .option('--order-by <column>', 'column to sort by (default: the primary key)')
    .option('--desc', 'sort in descending order')
    .option('--limit <rows>', 'maximum number of rows', parseCount(100_000), 100)
    .option('--cursor <cursor>', 'continue after the page that printed this cursor')
    .action((name: string, _, command: Command) => run(command, (client, options) => printRows(client, name, options)));
  add('migrations', 'list the migrations that applications have applied or begun with migrate()').action(
    (_, command: Command) => run(command, listMigrations),
  );
  add('drop-index', 'drop an index, such as a unique index whose build failed; it takes about ten seconds')
    .argument('<table>', 'name of the table')
    .argument('<index>', 'name of the index')
    .action((name: string, index: string, _, command: Command) =>
      run(command, async (client, options) => {
        const table = await existingTable(client, tableNameOf(options, name));
        if (!(await table.dropIndex(index))) {
          const names = (await table.describe()).indexes.map((one) => one.name);
          const hint = nameHint(index, names, 'indexes');
          throw new UsageError(
            `table ${name} has no index "${index}"; tessera ctl table describe lists its indexes; ${hint}`,
          );
        }
        print(
          isJson(options)
            ? json({ table: name, dropped: index })
            : visible(`Dropped the index ${index} of table ${name}.`),
        );
      }),
    );
  add(
    'check',
    'verify that rows and secondary indexes agree and that all constraints hold; it is safe while applications ' +
      'write, and the exit code is 1 if a problem remains',
  )
    .argument('[tables...]', 'names of the tables (default: all tables)')
    .option('--repair', 'add missing index entries and remove stale and dangling ones; rows are never changed')
    .action((names: string[], _, command: Command) =>
      run(command, (client, options, signal) => checkTables(client, names, options, signal)),
    );
  return table;
}

/** Runs `action` on the cluster or on the `--embedded` database. */
async function run(command: Command, action: Action): Promise<void> {
  const options = command.optsWithGlobals<TableOptions>();
  const { embedded, keyspace } = options;
  if (embedded === undefined)
    return await withClient(command, (client) => action(client, options), { detectFor: 'transactional' });
  const isGiven = (name: string): boolean => command.getOptionValueSourceWithGlobals(name) === 'cli';
  const { withDatabase } = await import('../bulk/database.ts');
  await withDatabase(
    {
      pd: options.pd,
      embedded,
      storeConfig: options.storeConfig,
      ...(isGiven('timeout') && { timeout: options.timeout }),
      ...(isGiven('apiVersion') && { apiVersion: options.apiVersion }),
      ...(keyspace !== undefined && { keyspace }),
    },
    (client, signal) => action(client, options, signal),
    'changes made so far remain; run the command again to finish',
  );
}

async function listTables(client: Client, options: TableOptions): Promise<void> {
  const tables = await tablesIn(client, tableNameOf(options, ''));
  const rows = tables.map(({ name, id, definition, indexes }) => [
    name,
    String(id),
    String(Object.keys(definition.columns).length),
    [definition.primaryKey].flat().join(', '),
    indexes.map((index) => (index.state === 'ready' ? index.name : `${index.name} (${index.state})`)).join(', '),
  ]);
  if (isJson(options)) print(json(tables.map(printableInfo)));
  else
    print(
      rows.length === 0
        ? 'There are no tables.'
        : formatTable(['NAME', 'ID', 'COLUMNS', 'PRIMARY KEY', 'INDEXES'], rows),
    );
}

async function listMigrations(client: Client, options: TableOptions): Promise<void> {
  const migrations = await migrationsIn(client, tableNameOf(options, ''));
  const rows = migrations.map(({ name, state, finishedAt, steps, current, error }) => [
    name,
    state,
    finishedAt?.toISOString() ?? '',
    String(steps.length),
    error ?? (current === null ? '' : `at ${current.step}, after ${plural(current.rows, 'row')}`),
  ]);
  if (isJson(options)) print(json(migrations));
  else if (rows.length === 0) print('No migration has been applied. Each --app has its own.');
  else print(formatTable(['NAME', 'STATE', 'FINISHED', 'STEPS DONE', 'NOTES'], rows));
}

function printableInfo(info: TableInfo): TableInfo {
  return info.defaults === undefined ? info : { ...info, defaults: jsonRow(info.defaults, info.definition.columns) };
}

function describeTable({ definition, defaults = {}, indexes, constraints = [] }: TableInfo): string {
  const { columns, primaryKey, generated = {}, ttl } = definition;
  const columnRows = Object.entries(columns).map(([name, type]) => {
    const notes = [
      [primaryKey].flat().includes(name) && 'primary key',
      Object.hasOwn(generated, name) && `generated (${generated[name]})`,
      Object.hasOwn(defaults, name) && `default ${JSON.stringify(jsonValue(defaults[name]))}`,
      ttl?.column === name && `rows expire ${ttl.seconds} s after this time`,
    ];
    return [name, type, notes.filter(Boolean).join(', ')];
  });
  const indexRows = indexes.map(({ name, columns: names, unique, state, error }) => [
    name,
    names.join(', '),
    unique ? 'yes' : 'no',
    error === undefined ? state : `${state}: ${error}`,
  ]);
  const constraintRows = constraints.map(({ name, rule, description, state }) => [name, rule.kind, description, state]);
  return [
    formatTable(['COLUMN', 'TYPE', 'NOTES'], columnRows),
    ...(indexes.length === 0 ? [] : [formatTable(['INDEX', 'COLUMNS', 'UNIQUE', 'STATE'], indexRows)]),
    ...(constraints.length === 0 ? [] : [formatTable(['CONSTRAINT', 'KIND', 'RULE', 'STATE'], constraintRows)]),
  ].join('\n\n');
}

async function printRows(client: Client, name: string, options: TableOptions): Promise<void> {
  const table = await existingTable(client, tableNameOf(options, name));
  const { columns, primaryKey } = (await table.describe()).definition;
  let query = table.filter(
    options.where === undefined ? {} : plainFilter(parseCondition(options.where, columns) as object),
  );
  for (const column of [options.orderBy ?? primaryKey].flat())
    query = query.orderBy(column, options.desc === true ? 'desc' : 'asc');
  const { rows, cursor } = await query.page({ limit: options.limit, cursor: options.cursor });
  if (isJson(options)) return print(json({ rows: rows.map((row) => jsonRow(row, columns)), cursor: cursor ?? null }));
  const types = Object.entries(columns);
  print(
    formatTable(
      Object.keys(columns),
      rows.map((row) => types.map(([column, type]) => formatField(row[column], type) ?? 'NULL')),
    ),
  );
  if (cursor !== undefined) terminal.err(`There are more rows. Continue with --cursor=${cursor}\n`);
}

async function checkTables(
  client: Client,
  names: readonly string[],
  options: TableOptions,
  signal?: AbortSignal,
): Promise<void> {
  const existing = (await tablesIn(client, tableNameOf(options, ''))).map(({ name }) => name);
  const unknown = names.find((name) => !existing.includes(name));
  if (unknown !== undefined) {
    throw new UsageError(`table "${unknown}" does not exist; the tables are: ${existing.join(', ') || 'none'}`);
  }
  const results: TableCheck[] = [];
  for (const name of names.length > 0 ? names : existing) {
    const result = await (await client.table(tableNameOf(options, name))).check({
      repair: options.repair === true,
      ...(signal && { signal }),
    });
    results.push(result);
    if (!isJson(options)) for (const line of describe(result)) print(visible(line));
  }
  if (isJson(options)) print(json(results.map(printableCheck)));
  else if (results.length === 0) print('There are no tables.');
  const failed = results.filter(({ ok }) => !ok);
  if (failed.length === 0) return;
  await client.drain();
  const needsRepair = failed.some(
    ({ found, repaired }) => Object.values(found).reduce((sum, count) => sum + count) > repaired,
  );
  const advice = [
    failed.some(({ violated }) => violated > 0) && 'update or delete the rows that violate a constraint',
    failed.some(({ found }) => found.duplicate > 0) && 'update or delete one row of each duplicate',
    needsRepair && 'run the command with --repair',
  ]
    .filter(Boolean)
    .join(', then ');
  throw new TesseraError(
    'CLI:TableCheck',
    `inconsistent tables: ${failed.map(({ table }) => table).join(', ')}; ${advice}`,
  );
}

function describe(result: TableCheck): string[] {
  const { table, rows, entries, found, repaired, problems, incompleteIndexes, violated, violations } = result;
  const counts = Object.entries({ ...found, violated }).filter(([, count]) => count > 0);
  const unlisted = counts.reduce((sum, [, count]) => sum + count, 0) - problems.length - violations.length;
  const summary = `${counts.map(([kind, count]) => `${count} ${kind}`).join(', ')}; ${repaired} repaired`;
  return [
    `${table}: ${plural(rows, 'row')}, ${plural(entries, 'index entry', 'index entries')}: ${counts.length === 0 ? 'ok' : summary}`,
    ...problems.map(printable).map((problem) => {
      const subject = problem.rows.map((row) => JSON.stringify(row)).join(' and ') || `entry ${problem.entry}`;
      return `  ${problem.kind} in index ${problem.index}: ${subject}${problem.repaired ? ' (repaired)' : ''}`;
    }),
    ...violations.map(({ message }) => `  ${message}`),
    ...(unlisted > 0 ? [`  ${plural(unlisted, 'more problem is', 'more problems are')} not listed`] : []),
    ...incompleteIndexes.map((name) => `  index ${name} is not built yet; opening the table resumes its build`),
  ];
}

function printableCheck(result: TableCheck): TableCheck {
  const violations = result.violations.map((violation) => ({ ...violation, key: printableRow(violation.key) }));
  return { ...result, problems: result.problems.map(printable), violations };
}

function printable(problem: TableProblem): TableProblem {
  return { ...problem, rows: problem.rows.map(printableRow) };
}

/** JSON has neither 64-bit integers nor bytes. */
function printableRow(row: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const convert = (value: unknown): unknown =>
    value instanceof Uint8Array ? toHex(value) : typeof value === 'bigint' ? String(value) : value;
  return Object.fromEntries(Object.entries(row).map(([name, value]) => [name, convert(value)]));
}
