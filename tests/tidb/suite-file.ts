/**
 * Runs one file of TiDB's integration tests. `t/NAME.test` has statements and directives in the format of mysqltest, and
 * `r/NAME.result` has each statement followed by its expected output.
 */
import { createReadStream, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Connection, FieldPacket, QueryError, ResultSetHeader } from 'mysql2/promise';
import type { Tidb } from './tidb.ts';

export interface Outcome {
  readonly line: number;
  readonly statement: string;
  readonly expected: string;
  readonly actual: string;
}

export interface SuiteFile {
  /** The paths of the statements and of the recorded output. */
  readonly test: string;
  readonly result: string;
  /** The database in which the statements expect to start. */
  readonly database: string;
  /** The directory from which `LOAD STATS` reads. */
  readonly inputs: string;
}

type Row = readonly (string | null)[];

interface Step {
  readonly line: number;
  /** Undefined for a statement. */
  readonly directive: string | undefined;
  readonly text: string;
}

/** The session variables with which the results were recorded. */
const SESSION = `set time_zone = 'Asia/Shanghai', tidb_init_chunk_size = 1, tidb_max_chunk_size = 32,
  tidb_multi_statement_mode = 1, tidb_hash_join_concurrency = 1, tidb_enable_pseudo_for_outdated_stats = false,
  tidb_enable_analyze_snapshot = 1, tidb_enable_clustered_index = 'int_only'`;
/** The slowest statements take seconds, so one that takes this long hangs, even on a loaded machine. */
const STATEMENT_MS = 180_000;
/** Such a statement would make TiDB contact another host, so it is left out. */
const NAMES_A_HOST = /^(import|load data|backup|restore|set)\b.*\w:\/\//is;

function stepsOf(source: string): Step[] {
  const steps: Step[] = [];
  let open: Step | undefined;
  for (const [at, raw] of source.split('\n').entries()) {
    const text = raw.replace(/^[ \t\r]+|[ \t\r]+$/g, '');
    if (text === '' || (text === ';' && open === undefined)) continue;
    const [, directive, rest = ''] =
      /^--\s*(\w*)\s*(.*)$/.exec(text) ??
      /^(connect(?=\s*\()|connection(?= )|disconnect(?= ))\s*(.*);$/.exec(text) ??
      [];
    const isStatement = directive === undefined && !text.startsWith('#');
    if (isStatement) open = { line: at + 1, directive, ...open, text: open ? `${open.text}\n${text}` : text };
    if (open !== undefined && (!isStatement || text.endsWith(';'))) {
      steps.push(open);
      open = undefined;
    }
    if (directive !== undefined) steps.push({ line: at + 1, directive: directive.toLowerCase(), text: rest });
  }
  return open === undefined ? steps : [...steps, open];
}

/** Parses `/PATTERN/REPLACEMENT/ ...`, which has the syntax of Go's regular expressions. */
function replacementsOf(text: string): (value: string) => string {
  const pairs = [...text.matchAll(/\/((?:\\.|[^/])*)\/((?:\\.|[^/])*)\//g)].map(
    ([, pattern = '', replacement = '']) =>
      [
        new RegExp(pattern.replaceAll('(?P<', '(?<'), 'g'),
        replacement.replace(/\$([a-z]\w*)/g, '$<$1>').replaceAll('\\/', '/'),
      ] as const,
  );
  return (value) => pairs.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), value);
}

/** All text is Latin-1, so that it stands for its bytes. */
class FileRun {
  readonly #tidb: Tidb;
  readonly #directory: string;
  readonly #database: string;
  readonly #sessions = new Map<string, Connection>();
  #current = 'default';
  readonly #switches = new Map([['result_log', true]]);
  /** The directives that apply to the next statement only. */
  #next = new Map<string, string>();

  constructor(tidb: Tidb, directory: string, database: string) {
    this.#tidb = tidb;
    this.#directory = directory;
    this.#database = database;
  }

  async open(name: string, user = 'root', password = '', database = this.#database): Promise<void> {
    const session = await this.#tidb.connect({
      ...{ user, password, database, charset: 'UTF8MB4_GENERAL_CI', multipleStatements: true },
      flags: ['-FOUND_ROWS', '-IGNORE_SPACE'],
      typeCast: (field) => field.buffer()?.toString('latin1') ?? null,
      infileStreamFactory: (path) => createReadStream(resolve(this.#directory, path)),
    });
    // After SET NAMES, the driver would convert the statements. The results were recorded with their bytes as they are.
    const { charsetNumber } = session.config;
    Object.defineProperty(session.config, 'charsetNumber', { get: () => charsetNumber, set() {} });
    // A user with an expired password can set no variables.
    await session.query(SESSION).catch(() => undefined);
    this.#sessions.get(name)?.destroy();
    this.#sessions.set(name, session);
    this.#current = name;
  }

  close(): void {
    for (const session of this.#sessions.values()) session.destroy();
  }

  /** Returns what the step prints after its own text. */
  async run({ directive, text }: Step): Promise<string> {
    if (directive === undefined) return await this.#execute(text);
    const [, verb, option = ''] = /^(enable|disable)_(\w+)$/.exec(directive) ?? [];
    if (verb !== undefined) this.#switches.set(option, verb === 'enable');
    else if (directive === 'connection') this.#current = text;
    else if (directive === 'disconnect') {
      await this.#sessions.get(text)?.end();
      this.#current = 'default';
    } else if (directive === 'connect') {
      const [name = '', , user, password, database] = text
        .slice(1, -1)
        .split(',')
        .map((part) => part.trim());
      await this.open(name, user, password, database ?? '');
    } else this.#next.set(directive, text);
    return '';
  }

  async #execute(text: string): Promise<string> {
    const session = this.#sessions.get(this.#current) as Connection;
    const next = this.#next;
    this.#next = new Map();
    const replace = replacementsOf(next.get('replace_regex') ?? '');
    const errors = next.get('error')?.split(',') ?? [];
    let output = '';
    try {
      const [result, fields] = await session.query({
        sql: Buffer.from(text, 'latin1').toString(),
        timeout: STATEMENT_MS,
      });
      // Of several statements in one line, the first result set counts.
      const isMultiple = Array.isArray(result) && fields?.some((one) => one === undefined || Array.isArray(one));
      const results = (isMultiple ? result : [result]) as (Row[] | ResultSetHeader)[];
      const at = results.findIndex((one) => Array.isArray(one));
      if (at >= 0 && this.#switches.get('result_log') === true) {
        const columns = (isMultiple ? fields[at] : fields) as FieldPacket[];
        // After `replace_regex`, an empty value is recorded as NULL.
        const replaceValue = next.has('replace_regex') ? (value: string) => replace(value) || null : replace;
        const rows = replaced(results[at] as Row[], next.get('replace_column') ?? '', replaceValue);
        const head = Buffer.from(columns.map(({ name }) => name).join('\t')).toString('latin1');
        output += `${head}\n${textOf(next.has('sorted_result') ? rows.sort(compareRows) : rows)}`;
      }
      const { affectedRows = 0, info = '' } = results.at(-1) as Partial<ResultSetHeader>;
      // TiDB puts a length byte before the message, which the driver leaves in place.
      if (this.#switches.get('info') === true) output += `affected rows: ${affectedRows}\ninfo: ${info.slice(1)}\n`;
    } catch (error) {
      const { errno, sqlState, sqlMessage } = error as QueryError & { sqlMessage?: string };
      // An error that is not from the server is a timeout or a lost connection, after which the file cannot continue.
      if (sqlMessage === undefined) throw new Error(`${error} in ${JSON.stringify(text)}`);
      if (errors[0]?.trim() === '0') return '';
      if (errors.length > 1) return 'Got one of the listed errors\n';
      const message = Buffer.from(sqlMessage.replaceAll('\r', '')).toString('latin1');
      return `${replace(`Error ${errno} (${sqlState}): ${message}`)}\n`;
    }
    if (this.#switches.get('warnings') !== true) return output;
    const warnings = replaced((await session.query('show warnings'))[0] as unknown as Row[], '', replace);
    return warnings.length === 0 ? output : `${output}Level\tCode\tMessage\n${textOf(warnings.sort(compareRows))}`;
  }
}

/** `columns` has pairs of a column's number and the text that replaces its values. */
function replaced(rows: readonly Row[], columns: string, replace: (value: string) => string | null): Row[] {
  const fixed = new Map([...columns.matchAll(/(\d+)\s+(\S+)/g)].map(([, at, text = '']) => [Number(at) - 1, text]));
  return rows.map((row) =>
    row.map((value, at) => fixed.get(at) ?? value).map((value) => (value === null ? null : replace(value))),
  );
}

/** Null sorts before every string, including the empty one, so that the order of the storage never decides. */
function compareRows(a: Row, b: Row): number {
  const at = a.findIndex((value, i) => value !== b[i]);
  if (at < 0) return 0;
  const [first, second] = [a[at] ?? null, b[at] ?? null];
  return first === null || (second !== null && first < second) ? -1 : 1;
}

function textOf(rows: readonly Row[]): string {
  return rows.map((row) => `${row.map((value) => value ?? 'NULL').join('\t')}\n`).join('');
}

/** Yields the expected and the actual output of each statement that was sent. Rejects if one hangs. */
export async function* runSuiteFile(tidb: Tidb, file: SuiteFile): AsyncGenerator<Outcome> {
  const steps = stepsOf(readFileSync(file.test, 'latin1'));
  const recorded = readFileSync(file.result, 'latin1');
  const printed = steps.filter(({ directive }) => directive === undefined || directive === 'echo');
  await tidb.sql(`create database \`${file.database}\``);
  const run = new FileRun(tidb, file.inputs, file.database);
  let [offset, count] = [0, 0];
  try {
    await run.open('default');
    for (const step of steps) {
      const isLeftOut = step.directive === undefined && NAMES_A_HOST.test(step.text);
      const actual = await run.run(isLeftOut ? { ...step, text: 'do 0' } : step);
      if (step !== printed[count]) continue;
      const following = printed[++count];
      const expectedNext = following === undefined ? '' : `${following.text}\n`;
      offset += step.text.length + 1;
      const matches = recorded.startsWith(actual + expectedNext, offset);
      // The expected output ends where the next step is printed.
      const found = following === undefined ? -1 : recorded.indexOf(`\n${expectedNext}`, offset - 1);
      const end = matches && following !== undefined ? offset + actual.length : found < 0 ? recorded.length : found + 1;
      const expected = recorded.slice(offset, end);
      if (step.directive === undefined && !isLeftOut) yield { line: step.line, statement: step.text, expected, actual };
      offset = end;
    }
  } finally {
    run.close();
  }
}
