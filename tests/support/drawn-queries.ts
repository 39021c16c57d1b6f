/** Skewed rows, indexes and everyday queries, each for a table of ours and for SQLite. */
import type { DatabaseSync } from 'node:sqlite';
import type { Prng } from '@tessera/base';
import { type Filter, op, type Query, type Row } from '@tessera/tables';

export const SKEWED_COLUMNS = {
  id: 'int',
  team: 'int',
  owner: 'int',
  state: 'text',
  due: 'int?',
  name: 'text collate utf8mb4_0900_ai_ci',
  code: 'text?',
  score: 'real',
} as const;

type Columns = typeof SKEWED_COLUMNS;
type Name = keyof Columns;
export type SkewedRow = Row<Columns>;
export type Indexes = Readonly<Record<string, readonly Name[]>>;

const NAMES = Object.keys(SKEWED_COLUMNS) as Name[];
const TESTED: readonly Name[] = [
  'id',
  'team',
  'owner',
  'owner',
  'state',
  'state',
  'due',
  'due',
  'name',
  'code',
  'score',
];

/** Few values are common and many are rare. Old rows are closed, and `due` follows `id` loosely. */
export function drawRows(prng: Prng, count: number): SkewedRow[] {
  const skewed = (most: number): number => Math.floor(most * (prng.int(0, 10_000) / 10_000) ** 3);
  const word = (): string => Array.from({ length: 5 }, () => prng.pick([...'abcdefgHIJKL'])).join('');
  return Array.from({ length: count }, (_, id) => ({
    id,
    team: skewed(50),
    owner: skewed(count / 20),
    state: prng.chance(0.005)
      ? 'blocked'
      : prng.int(0, count) > id * 0.6
        ? 'closed'
        : prng.pick(['open', 'open', 'new']),
    due: prng.chance(0.2) ? null : id + prng.int(0, count / 4),
    name: word(),
    code: prng.chance(0.1) ? null : `c${(id * 7919) % 1_000_003}`,
    score: prng.int(0, 1000) / 8,
  }));
}

export function drawIndexes(prng: Prng): Indexes {
  const indexed: readonly Name[] = ['team', 'owner', 'state', 'due', 'name'];
  const drawn = indexed.map((first) => [
    ...new Set([first, ...Array.from({ length: prng.int(0, 3) }, () => prng.pick(TESTED))]),
  ]);
  return Object.fromEntries(drawn.map((columns) => [`by_${columns.join('_')}`, columns]));
}

export function sqliteTable(db: DatabaseSync, rows: readonly SkewedRow[], indexes: Indexes): void {
  db.exec(`CREATE TABLE things (id INTEGER PRIMARY KEY, team INT, owner INT, state TEXT, due INT,
    name TEXT COLLATE NOCASE, code TEXT UNIQUE, score REAL); BEGIN`);
  const insert = db.prepare(`INSERT INTO things VALUES (${NAMES.map((name) => `:${name}`)})`);
  for (const row of rows) insert.run(row);
  db.exec('COMMIT');
  for (const [name, columns] of Object.entries(indexes)) db.exec(`CREATE INDEX ${name} ON things (${columns})`);
  db.exec('ANALYZE');
}

interface Condition {
  readonly filter: Filter<Columns>;
  readonly where: string;
}

const literal = (value: unknown): string => (typeof value === 'string' ? `'${value}'` : String(value));

function drawTest(prng: Prng, rows: readonly SkewedRow[]): Condition {
  const name = prng.pick(TESTED);
  const value = (): string | number => prng.pick(rows)[name] ?? value();
  const made = (comparison: unknown, sql: string): Condition => ({
    filter: { [name]: comparison },
    where: `${name} ${sql}`,
  });
  const [first, dice] = [value(), prng.int(0, 20)];
  if (dice < 4 && name === 'name') {
    const prefix = String(first).slice(0, prng.int(1, 4));
    return made(op.startsWith(prefix), `LIKE '${prefix}%'`);
  }
  if (dice < 9) return made(first, `= ${literal(first)}`);
  if (dice < 12) {
    const values = Array.from({ length: prng.pick([2, 3, 20, 20, 1200]) }, value);
    return made(op.in(values), `IN (${values.map(literal)})`);
  }
  if (dice < 15 && typeof first === 'number') {
    const last = first + prng.pick([0, 5, 100, 1000]);
    return made(op.between(first, last), `BETWEEN ${first} AND ${last}`);
  }
  if (dice === 19) return prng.chance(0.5) ? made(op.isNull(), 'IS NULL') : made(op.isNotNull(), 'IS NOT NULL');
  const [method, sign] = prng.pick([
    ['lt', '<'],
    ['lte', '<='],
    ['gt', '>'],
    ['gte', '>='],
    ['ne', '<>'],
  ] as const);
  return made(op[method](first), `${sign} ${literal(first)}`);
}

function drawCondition(prng: Prng, rows: readonly SkewedRow[], depth: number): Condition {
  if (depth === 0 || prng.chance(0.3)) return drawTest(prng, rows);
  const kind = prng.pick(['and', 'and', 'and', 'or', 'or', 'not'] as const);
  const parts = Array.from({ length: kind === 'not' ? 1 : prng.pick([2, 2, 3]) }, () =>
    drawCondition(prng, rows, depth - 1),
  );
  const where = `(${parts.map((part) => part.where).join(` ${kind} `)})`;
  if (kind === 'not') return { filter: op.not<Columns>((parts[0] as Condition).filter), where: `NOT ${where}` };
  return { filter: op[kind]<Columns>(...parts.map(({ filter }) => filter)), where };
}

export interface DrawnQuery extends Condition {
  readonly order: readonly (readonly [Name, 'asc' | 'desc'])[];
  readonly limit: number | undefined;
  readonly sql: string;
  on(table: Query<Columns>): Query<Columns, Partial<SkewedRow>>;
}

export function drawQuery(prng: Prng, rows: readonly SkewedRow[]): DrawnQuery {
  const { filter, where } = prng.chance(0.05)
    ? { filter: {}, where: 'TRUE' }
    : drawCondition(prng, rows, prng.pick([1, 1, 2]));
  const sorted = new Set(Array.from({ length: prng.pick([0, 1, 1, 1, 2]) }, () => prng.pick(TESTED)));
  const order = [...sorted].map((name) => [name, prng.pick(['asc', 'desc'] as const)] as const);
  const limit = prng.chance(0.25) ? undefined : prng.pick([1, 20, 20, 100]);
  const selected = prng.chance(0.3) ? [...new Set<Name>(['id', ...sorted])] : NAMES;
  const orderBy = order.length === 0 ? '' : ` ORDER BY ${order.map((one) => one.join(' '))}`;
  const sql = `SELECT ${selected} FROM things WHERE ${where}${orderBy}${limit === undefined ? '' : ` LIMIT ${limit}`}`;
  const on: DrawnQuery['on'] = (table) => {
    let query = table.filter(filter);
    for (const [name, direction] of order) query = query.orderBy(name, direction);
    if (limit !== undefined) query = query.limit(limit);
    return selected === NAMES ? query : query.select(...selected);
  };
  return { filter, where, order, limit, sql, on };
}
