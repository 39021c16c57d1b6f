/**
 * Draws a table, exports it from PostgreSQL, MariaDB and SQLite in their CSV and text formats, imports each file, and
 * compares every value. Without its options, a file must be refused or read correctly.
 *
 *   PSQL='psql -h 127.0.0.1 scratch' MARIADB='mariadb scratch' SQLITE=sqlite3 npm run suite -- imports [SEED] [--seeds N]
 *
 * Each variable is the command of a client, and a database without one is skipped. The run uses only temporary tables.
 * MariaDB must be able to write to the temporary directory. `--record` replaces the files that the tests use.
 */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Prng } from '@tessera/base';
import { runCli, terminal } from '@tessera/cli';

type Database = 'PSQL' | 'MARIADB' | 'SQLITE';
/** A row as `import --dry-run` prints it. */
type Row = Record<string, unknown>;

interface Format {
  readonly database: Database;
  /** Prints the table `t`, or writes it to `file`. */
  readonly statement: (file: string) => string;
  readonly flags: readonly string[];
  readonly hasHeader: boolean;
  /** Matches the texts that the format cannot represent. */
  readonly loses?: RegExp;
}

export const RECORDED = join(import.meta.dirname, 'recorded-exports.json');
const COLUMNS = {
  id: ['int', 'integer', 'integer'],
  note: ['text?', 'text', 'text'],
  big: ['bigint?', 'bigint', 'bigint'],
  ratio: ['real?', 'float8', 'double'],
  price: ['decimal(12,3)?', 'numeric(12,3)', 'decimal(12,3)'],
  flag: ['boolean?', 'boolean', 'boolean'],
  day: ['date?', 'date', 'date'],
  moment: ['datetime?', 'timestamptz', 'datetime(3)'],
  span: ['duration?', 'interval', 'time(3)'],
  data: ['bytes?', 'bytea', 'blob'],
  doc: ['json?', 'jsonb', 'json'],
  title: ['text', 'text', 'text'],
} as const;
const NAMES = Object.keys(COLUMNS);
const PIECES = [
  'a',
  'N',
  'n',
  't',
  '\\',
  '\\N',
  'NULL',
  'null',
  '"',
  "'",
  ',',
  ';',
  '|',
  '\t',
  '\n',
  '\r',
  ' ',
  '=',
  'é😀',
  '\\.',
];
/** MariaDB and SQLite write bytes as they are, which is no text. */
const SELECT = `select ${NAMES.map((name) => (name === 'data' ? `case when data is not null then hex(data) end as data` : name))} from t`;
const BACKSLASH = ['--quoting', 'backslash', '--null', '\\N'];

export const FORMATS: Readonly<Record<string, Format>> = {
  'PostgreSQL text': { database: 'PSQL', statement: () => 'copy t to stdout;', flags: BACKSLASH, hasHeader: false },
  'PostgreSQL text with a header': {
    database: 'PSQL',
    statement: () => 'copy t to stdout (header);',
    flags: BACKSLASH,
    hasHeader: true,
  },
  'PostgreSQL CSV': {
    database: 'PSQL',
    statement: () => 'copy t to stdout csv header;',
    flags: ['--null', '', '--no-trim', '--no-escape-formulas'],
    hasHeader: true,
  },
  'MariaDB text': {
    database: 'MARIADB',
    statement: (file) => `${SELECT} into outfile '${file}';`,
    flags: [...BACKSLASH, '--line-ending', 'lf'],
    hasHeader: false,
  },
  'MariaDB CSV': {
    database: 'MARIADB',
    statement: (file) => `${SELECT} into outfile '${file}' fields terminated by ',' optionally enclosed by '"';`,
    flags: ['--quoting', 'both'],
    hasHeader: false,
  },
  'MariaDB batch': {
    database: 'MARIADB',
    statement: () => `${SELECT};`,
    flags: ['--quoting', 'backslash', '--null', 'NULL'],
    hasHeader: true,
    loses: /^NULL$/,
  },
  'SQLite CSV': {
    database: 'SQLITE',
    statement: () => `.headers on\n.mode csv\n${SELECT};`,
    flags: ['--null', '', '--no-escape-formulas'],
    hasHeader: true,
  },
  'SQLite list': {
    database: 'SQLITE',
    statement: () => `.headers on\n${SELECT};`,
    flags: ['--quoting', 'none', '--null', ''],
    hasHeader: true,
    loses: /^$|[|\n]/,
  },
};

function drawRows(seed: number, { loses }: Format): Row[] {
  const prng = new Prng(seed);
  const pieces = PIECES.filter(() => prng.chance(0.5)).concat('b');
  const text = (): string => {
    const drawn = Array.from({ length: prng.pick([0, 1, 1, 2, 5]) }, () => prng.pick(pieces)).join('');
    return loses?.test(drawn) === true ? text() : drawn;
  };
  const nullChance = prng.pick([0, 0.05, 0.3]);
  const signed = (limit: number): number => prng.int(0, 2 * limit) - limit;
  return Array.from({ length: prng.pick([1, 3, 8]) }, (_, id) => {
    const time = new Date(signed(2 ** 30) * 3001).toISOString();
    const nullable = {
      note: text(),
      big: String(BigInt(signed(2 ** 30)) ** 2n * BigInt(signed(7))),
      ratio: Number(`${signed(99_999)}e${prng.pick([-30, -3, 0, 25])}`),
      price: (signed(prng.pick([9999, 2 ** 30])) / 1000).toFixed(3),
      flag: prng.chance(0.5),
      day: time.slice(0, 10),
      moment: time,
      span: signed(2 ** 30),
      data: Array.from({ length: prng.int(loses?.test('') === true ? 1 : 0, 4) }, () =>
        prng.pick(['00', '5C', '0A', 'FF']),
      ).join(''),
      doc: prng.pick([[text(), 1.5], { key: text() }, text()]),
    };
    const values = Object.entries(nullable).map(([name, value]) => [name, prng.chance(nullChance) ? null : value]);
    return { id, ...Object.fromEntries(values), title: text() };
  });
}

function literalOf(database: Database, name: string, value: unknown): string {
  if (value === null || typeof value === 'boolean' || name === 'id' || name === 'ratio') return String(value);
  if (name === 'data') return database === 'PSQL' ? `'\\x${value}'` : `x'${value}'`;
  let text = name === 'doc' ? JSON.stringify(value) : String(value);
  if (name === 'moment' && database !== 'PSQL') text = text.replace('T', ' ').slice(0, -1);
  if (name === 'span') {
    const ms = Math.abs(value as number);
    text = `${(value as number) < 0 ? '-' : ''}${Math.floor(ms / 3_600_000)}${new Date(ms).toISOString().slice(13, 23)}`;
  }
  // The clients would change line breaks in a quoted string.
  const hex = Buffer.from(text).toString('hex');
  if (database === 'SQLITE') return `cast(x'${hex}' as text)`;
  if (database === 'MARIADB') return `convert(x'${hex}' using utf8mb4)`;
  return `convert_from('\\x${hex}', 'utf8')::${COLUMNS[name as 'id'][1]}`;
}

function exportRows(format: Format, rows: readonly Row[], directory: string): string {
  const { database } = format;
  const file = join(directory, 'outfile');
  const typeOf = (types: readonly string[]) => (database === 'SQLITE' ? '' : types[database === 'PSQL' ? 1 : 2]);
  const input = [
    {
      PSQL: "\\set QUIET on\n\\set ON_ERROR_STOP on\nset timezone = 'Asia/Kolkata';",
      MARIADB: 'set names utf8mb4;',
      SQLITE: '',
    }[database],
    `create temporary table t (${Object.entries(COLUMNS).map(([name, types]) => `${name} ${typeOf(types)}`)});`,
    `insert into t values ${rows.map((row) => `(${NAMES.map((name) => literalOf(database, name, row[name]))})`)};`,
    format.statement(file),
  ].join('\n');
  rmSync(file, { force: true });
  const printed = execSync(process.env[database] as string, { input, encoding: 'utf8' });
  return input.includes(file) ? readFileSync(file, 'utf8') : printed;
}

/** Imports an export of the table that `seed` draws. Returns whether it needed its options. */
export async function checkExport(format: Format, seed: number, text: string, directory: string): Promise<boolean> {
  const [file, definition] = [join(directory, 'export.txt'), join(directory, 'definition.json')];
  const columns = Object.fromEntries(Object.entries(COLUMNS).map(([name, [type]]) => [name, type]));
  writeFileSync(file, text);
  writeFileSync(definition, JSON.stringify({ columns, primaryKey: 'id' }));
  const read = async (flags: readonly string[]): Promise<{ rows: Row[] | undefined; messages: string }> => {
    const original = { ...terminal };
    let [out, messages] = ['', ''];
    terminal.out = (part) => void (out += part);
    terminal.err = (part) => void (messages += part);
    const header = format.hasHeader ? [] : ['--columns', NAMES.join()];
    const args = ['import', file, '--table', 't', '--definition', definition, '--dry-run', ...header, ...flags];
    const code = await runCli(args).finally(() => Object.assign(terminal, original));
    return { rows: code === 0 ? JSON.parse(`[${out.trim().replaceAll('\n', ',')}]`) : undefined, messages };
  };
  const expected = drawRows(seed, format);
  const guided = await read([...format.flags, '--decimal-separator', 'point']);
  assert.deepEqual(guided.rows, expected, `${guided.messages}\n${JSON.stringify(text)}`);
  const { rows, messages } = await read([]);
  const isAdvised = /--[a-z]+/.test(messages);
  if (!isAdvised) assert.deepEqual(rows, expected, `without options: ${messages}\n${JSON.stringify(text)}`);
  return isAdvised;
}

async function main(): Promise<void> {
  const options = { seeds: { type: 'string', default: '100' }, record: { type: 'boolean' } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const first = Number(positionals[0] ?? 1);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-exports-'));
  chmodSync(directory, 0o777);
  const recorded: Record<string, Record<number, string>> = {};
  try {
    for (const [name, format] of Object.entries(FORMATS)) {
      if (process.env[format.database] === undefined) {
        console.log(`${name}: skipped, because ${format.database} is not set`);
        continue;
      }
      const counts = { 'right without options': 0, 'right with options': 0, failed: 0 };
      for (let seed = first; seed < first + Number(values.seeds); seed++) {
        const text = exportRows(format, drawRows(seed, format), directory);
        recorded[name] = { ...recorded[name], [seed]: text };
        try {
          counts[(await checkExport(format, seed, text, directory)) ? 'right with options' : 'right without options']++;
        } catch (error) {
          if (counts.failed++ === 0) console.log(`${name}, seed ${seed}: ${(error as Error).message}`);
          process.exitCode = 1;
        }
      }
      console.log(`${name}:`, counts);
    }
    if (Object.keys(recorded).length === 0)
      throw new Error('nothing has run: set the variable of at least one database');
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  if (values.record === true) writeFileSync(RECORDED, `${JSON.stringify(recorded, undefined, 2)}\n`);
}

if (import.meta.main) await main();
