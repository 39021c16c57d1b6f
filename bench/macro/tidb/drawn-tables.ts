/** Draws the tables of a seed, each with its keys, partitions, history and queries. */
import { Prng } from '@tessera/base';
import { type Column, drawColumn, type Kind } from './drawn-columns.ts';
import { QueryDrawer } from './drawn-queries.ts';
import type { ScanTable } from './tables.ts';

/** The range of the number of columns in each table of a seed. */
const WIDTHS = { narrow: [4, 9], medium: [10, 25], wide: [35, 51] } as const;
const REQUIRED: readonly Kind[] = ['int', 'text', 'time'];

/** The column `id`. Its value is an expression of the number `n` of the row. */
const KEYS = [
  { name: 'ascending integer keys', type: 'bigint', value: 'n', clustering: 'clustered' },
  { name: 'scattered integer keys', type: 'bigint', value: 'n * 2654435761 % 4294967296', clustering: 'clustered' },
  { name: 'random binary keys', type: 'binary(16)', value: 'unhex(md5(n))', clustering: 'clustered' },
  { name: 'random string keys', type: 'varchar(32)', value: 'md5(n)', clustering: 'clustered' },
  { name: 'a nonclustered key', type: 'varchar(32)', value: 'md5(n)', clustering: 'nonclustered' },
] as const;

export interface DrawnTable extends ScanTable {
  readonly description: string;
}

export function drawTables(seed: number, rows: number): DrawnTable[] {
  const prng = new Prng(seed);
  return Object.entries(WIDTHS).map(([width, [least, most]]) =>
    drawTable(prng, `${width}_${seed}`, prng.int(least, most), rows),
  );
}

function drawTable(prng: Prng, name: string, width: number, rows: number): DrawnTable {
  const key = prng.pick(KEYS);
  const partitions = prng.pick([0, 0, 3, 5]);
  const addedCount = prng.pick([0, 0, 1, 3]);
  const [updatedPercent, deletedPercent] = [prng.pick([0, 10, 40]), prng.pick([0, 0, 5, 20])];
  const first: Column[] = [];
  while (!REQUIRED.every((kind) => first.some((column) => column.kind === kind)))
    first.splice(0, width, ...Array.from({ length: width - 1 }, (_, i) => drawColumn(prng, `c${i}`, false)));
  const added = Array.from({ length: addedCount }, (_, i) => drawColumn(prng, `added${i}`, true));
  const declared = ({ name, type }: Column): string => `${name} ${type}`;
  const share = (percent: number, salt: string): string => `crc32(concat(hex(id), '${salt}')) % 100 < ${percent}`;
  const assignments = [prng.pick(first), ...added].map(
    ({ name, value }) => `${name} = ${value.replaceAll(/\bh \*/g, 'crc32(id) *')}`,
  );
  const traits = [
    `${width + addedCount} columns`,
    key.name,
    `${partitions} partitions`,
    `${addedCount} added columns`,
    `${updatedPercent} % updated`,
    `${deletedPercent} % deleted`,
  ];
  return {
    name,
    rows,
    description: traits.join(', '),
    definition: `create table ${name} (id ${key.type} not null, ${first.map(declared)}, primary key (id) ${key.clustering})
      charset utf8mb4 collate utf8mb4_bin ${partitions > 0 ? `partition by key (id) partitions ${partitions}` : ''}`,
    values: [key.value, ...first.map(({ value }) => value)].join(', '),
    changes: [
      ...added.map((column) => `alter table ${name} add column ${declared(column)}`),
      `update ${name} set ${assignments} where ${share(updatedPercent, 'u')}`,
      `delete from ${name} where ${share(deletedPercent, 'd')}`,
    ],
    queries: new QueryDrawer(prng, name, [...first, ...added]).queries(),
  };
}
