/**
 * Runs the files of TiDB's integration tests in sequence on one cluster, and compares their output with the known
 * differences. Every file starts from the same global state. If a file hangs, if a server exits, or if the state cannot be
 * restored, the next file gets a new cluster.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pause } from '../support/cluster.ts';
import { type Outcome, runSuiteFile, type SuiteFile } from './suite-file.ts';
import { startTidb, type Tidb } from './tidb.ts';

export interface Suite extends SuiteFile {
  /** The name of the recorded result, which is the key in `known-differences.json`. */
  readonly name: string;
  /** The path of TiDB's configuration. */
  readonly config: string;
  /** The file that receives every difference, whether it is known or not. */
  readonly differences: string;
}

interface KnownDifference {
  /** The lines of the test file at which the statements begin. */
  readonly lines?: readonly number[];
  /** If true, the plans of this file may differ in their row estimates and their notes on statistics. */
  readonly estimates?: boolean;
  readonly why: string;
}

const KNOWN: Record<string, readonly KnownDifference[]> = JSON.parse(
  readFileSync(join(import.meta.dirname, 'known-differences.json'), 'utf8'),
);
const REPLICATION_MS = 120_000;
const RESTORE_MS = 120_000;
/** In the suites' configuration, DDL events accumulate. TiDB parses all of them every second, unless they are removed. */
const CLEAR_EVENTS = { sql: 'delete from mysql.tidb_ddl_notifier', everyStatements: 40 } as const;
/**
 * These statements show TiDB's cache of statistics. With the suites' `stats-lease = "0"`, its background loader can skip a table or
 * a partition whose ANALYZE commits after a later one.
 */
const SHOWS_STATISTICS = /^(explain|desc|show stats_)/i;
/** Returns the statement that drops each global object, with dependent objects first. */
const DROPS = [
  "select concat('drop database `', schema_name, '`') from information_schema.schemata",
  `select concat('drop ', if(table_type = 'BASE TABLE', 'table', table_type), ' \`', table_name, '\`')
    from information_schema.tables where table_schema = 'test'`,
  "select concat('drop user ', quote(user), '@', quote(host)) from mysql.user",
  "select concat('drop placement policy `', policy_name, '`') from information_schema.placement_policies",
  "select concat('drop resource group `', name, '`') from information_schema.resource_groups",
];

/**
 * Lists the files whose path below `t/` begins with one of `prefixes`, in the order of those, or else all files.
 * Extracts the statistics that they load into `output`.
 */
export function suitesIn(directory: string, output: string, prefixes: readonly string[]): Suite[] {
  execFileSync('unzip', ['-q', join(directory, 's.zip'), '-d', output]);
  const all = readdirSync(join(directory, 't'), { recursive: true, encoding: 'utf8' }).sort();
  const wanted = prefixes.length === 0 ? all : prefixes.flatMap((one) => all.filter((path) => path.startsWith(one)));
  const files = [...new Set(wanted)].flatMap((path) => /^(.*)\.test$/.exec(path)?.[1] ?? []);
  const suite = (file: string, name: string, config: string): Suite => ({
    name,
    test: join(directory, 't', `${file}.test`),
    result: join(directory, 'r', `${name}.result`),
    database: file.replaceAll('/', '__'),
    inputs: output,
    config: join(directory, config),
    differences: join(output, `${name.replaceAll('/', '__')}.diff`),
  });
  // These files have a second result for the old collations, which a cluster chooses when it is bootstrapped.
  const twice = files.filter((file) => file.startsWith('collation'));
  return [
    ...files.map((file) => suite(file, twice.includes(file) ? `${file}_enabled` : file, 'config.toml')),
    ...twice.map((file) => suite(file, `${file}_disabled`, 'disable_new_collation.toml')),
  ];
}

function withoutEstimates(output: string): string {
  if (!output.startsWith('id\testRows\t')) return output;
  return output.replace(/^([^\t\n]*)\t[\d.]+\t/gm, '$1\t\t').replace(/, stats:(pseudo|partial\[.*\])/g, '');
}

function isKnown(name: string, { line, expected, actual }: Outcome): boolean {
  const hasSamePlan = withoutEstimates(expected) === withoutEstimates(actual);
  return KNOWN[name]?.some(({ lines, estimates }) => lines?.includes(line) || (estimates && hasSamePlan)) ?? false;
}

/** Records the global variables and objects, and returns the function that restores them. */
async function saveGlobalState(tidb: Tidb): Promise<() => Promise<void>> {
  const variables = async (): Promise<Map<unknown, unknown>> =>
    new Map((await tidb.sql('show global variables')).map(([name, value]) => [name, value]));
  const drops = async (query: string): Promise<string[]> => (await tidb.sql(query)).map(([drop]) => `${drop}`);
  const saved = await variables();
  const kept = (await Promise.all(DROPS.map(drops))).flat();
  return async () => {
    for (const [name, value] of await variables()) {
      if (value === saved.get(name)) continue;
      const literal = /^-?[\d.]+$/.test(`${saved.get(name)}`) ? saved.get(name) : `'${saved.get(name)}'`;
      // Some variables are read-only, and an external timestamp cannot decrease.
      await tidb.sql(`set global ${name} = ${literal}`).catch(() => undefined);
    }
    for (const query of DROPS)
      for (const drop of await drops(query))
        if (!kept.includes(drop)) await tidb.sql('set foreign_key_checks = 0', drop);
  };
}

export class SuiteRunner implements AsyncDisposable {
  readonly #directory: string;
  readonly #stores: number;
  #starts = 0;
  #running: { readonly tidb: Tidb; readonly config: string; readonly restore: () => Promise<void> } | undefined;

  constructor(directory: string, stores: number) {
    this.#directory = directory;
    this.#stores = stores;
  }

  /** Resolves with a summary. Rejects if a difference is not known, or if the file could not finish. */
  async run(suite: Suite, isRepeated = false): Promise<string> {
    if (this.#running?.config !== suite.config) await this[Symbol.asyncDispose]();
    this.#running ??= await this.#start(suite.config);
    const { tidb, restore } = this.#running;
    const unknown: Outcome[] = [];
    let [statements, differences, isReusable] = [0, 0, false];
    try {
      for await (const outcome of runSuiteFile(tidb, suite)) {
        const { line, statement, expected, actual } = outcome;
        // The file may have made the cluster read-only, or changed the password of root.
        if (statements++ % CLEAR_EVENTS.everyStatements === 0) await tidb.sql(CLEAR_EVENTS.sql).catch(() => undefined);
        if (expected === actual) continue;
        differences++;
        if (!isKnown(suite.name, outcome)) unknown.push(outcome);
        const text = `=== line ${line}\n${statement}\n--- expected\n${expected}--- actual\n${actual}`;
        appendFileSync(suite.differences, text, 'latin1');
      }
      // With three stores, the statements would not show that one of them has crashed.
      const exited = tidb.cluster.members.find(
        ({ program }) => (program?.child.exitCode ?? program?.child.signalCode) !== null,
      );
      if (exited !== undefined) throw new Error(`${exited.name} exited; see ${exited.logFile}`);
      const timeout = new Promise<boolean>((resolve) => setTimeout(resolve, RESTORE_MS, false).unref());
      // TiDB releases the table locks of a closed session in the background, hence the second attempt.
      const restored = restore().catch(() => pause(2000).then(restore));
      isReusable = await Promise.race([
        timeout,
        restored.then(
          () => true,
          () => false,
        ),
      ]);
    } finally {
      if (!isReusable) await this[Symbol.asyncDispose]();
    }
    const summary = `${statements} statements, ${differences - unknown.length} known differences`;
    if (unknown.length === 0) return `, ${summary}`;
    const lines = unknown.map(({ line }) => line).join(', ');
    if (!isRepeated && unknown.every(({ statement }) => SHOWS_STATISTICS.test(statement)))
      return `${await this.run(suite, true)}, repeated for the statistics at lines ${lines}`;
    throw new Error(`${summary}, and others at lines ${lines}; see ${suite.differences}`);
  }

  async #start(configFile: string): Promise<{ tidb: Tidb; config: string; restore: () => Promise<void> }> {
    const directory = join(this.#directory, `cluster${++this.#starts}`);
    // The files create thousands of short-lived tables, which need no regions of their own.
    const config = `split-table = false\n${readFileSync(configFile, 'utf8')}`;
    await using stack = new AsyncDisposableStack();
    const tidb = stack.use(await startTidb({ directory, stores: this.#stores, config }));
    await tidb.cluster.replicated(Math.min(this.#stores, 3), REPLICATION_MS);
    const restore = await saveGlobalState(tidb);
    stack.move();
    return { tidb, config: configFile, restore };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.tidb[Symbol.asyncDispose]();
  }
}
