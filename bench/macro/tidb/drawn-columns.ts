/** The columns of drawn tables: their types, and expressions that compute their values from the hash `h` of a row. */
import type { Prng } from '@tessera/base';

/** Selects the functions that a query may apply. A `label` or a `bigint` is only compared, grouped or sorted. */
export type Kind = 'int' | 'bigint' | 'decimal' | 'double' | 'time' | 'duration' | 'text' | 'label' | 'json';

export interface Column {
  readonly name: string;
  readonly kind: Kind;
  /** The type, with its collation and nullability. */
  readonly type: string;
  readonly value: string;
  /** Returns a constant expression for a value that the column is likely to have. */
  readonly sample: () => string;
  /** An upper bound of the number of distinct values. */
  readonly distinct: number;
}

interface Domain {
  readonly kind: Kind;
  readonly type: string;
  /** Returns the value for an expression `x`, which is an integer from 0 to `distinct - 1`. */
  readonly valueFor: (x: string) => string;
  readonly distinct: number;
}

const PRIME = 1_000_003;
const COLLATIONS = ['bin', 'bin', 'general_ci', 'general_ci', 'unicode_ci', '0900_ai_ci'];
/** No two words of a list are equal in any collation, so that the minimum of a column is unique. */
const WORDS = [
  ['open', 'Paid', 'shipped', 'Returned', 'void', 'on hold', 'Draft'],
  ['Lisbon Road', 'north station', 'Old Market Square', 'Harbour View', 'mill lane'],
  ['Zürich', 'São Paulo', 'Kraków', 'Große Straße', 'Besançon', 'Århus', 'Oslo'],
  ['Новосибирск', 'улица Мира', 'Αθήνα', 'Київ', 'Tbilisi'],
  ['北京市朝阳区', '東京', '서울', 'Taipei 101', '中山路', 'café ☕'],
];

const wordOf = (words: readonly string[], x: string): string =>
  `elt(1 + ${x} % ${words.length}, ${words.map((word) => `'${word}'`).join(', ')})`;

function drawText(prng: Prng, distinct: number): Domain {
  const words = prng.pick(WORDS);
  const collation = `collate utf8mb4_${prng.pick(COLLATIONS)}`;
  const text = (type: string, valueFor: Domain['valueFor'], count = distinct): Domain => ({
    kind: 'text',
    type: `${type} ${collation}`,
    valueFor,
    distinct: count,
  });
  return prng.pick([
    text('varchar(40)', (x) => wordOf(words, x), words.length),
    text('char(20)', (x) => wordOf(words, x), words.length),
    text('varchar(60)', (x) => `concat(${wordOf(words, x)}, ' ', ${x})`),
    text('varchar(80)', (x) => `concat(left(md5(${x}), 7), '.', ${wordOf(words, x)}, '@example.com')`),
    text('char(32)', (x) => `md5(${x})`),
    text('text', (x) => `concat(${x}, repeat(concat(', ', ${wordOf(words, x)}), 1 + ${x} % 9))`),
  ]);
}

function drawDomain(prng: Prng): Domain {
  const distinct = prng.pick([3, 12, 100, 2000, 50_000, PRIME]);
  const of = (kind: Kind, type: string, valueFor: Domain['valueFor'], most = PRIME): Domain => ({
    kind,
    type,
    valueFor,
    distinct: Math.min(most, distinct),
  });
  const seconds = (x: string): string => `'2019-03-01' + interval 86413 * ${x} % 200000000 second`;
  if (prng.chance(0.3)) return drawText(prng, distinct);
  return prng.pick([
    of('int', 'tinyint', (x) => x, 100),
    of('int', 'smallint unsigned', (x) => x, 50_000),
    of('int', 'int', (x) => `cast(${x} as signed) - ${distinct >> 2}`),
    of('int', 'int', (x) => x),
    of('int', 'bigint', (x) => `${x} * 1009`),
    of('bigint', 'bigint unsigned', (x) => `${x} * 9007199254741`),
    of('decimal', 'decimal(12,2)', (x) => `${x} * 0.37`),
    of('decimal', 'decimal(20,6)', (x) => `${x} * 1.000731`),
    of('decimal', 'decimal(36,18)', (x) => `${x} * 1.000000000731000019`),
    // Sums of multiples of 1/64 are exact, so they do not depend on the order of the rows.
    of('double', prng.pick(['double', 'float']), (x) => `${x} * 0.015625`),
    of('time', 'date', (x) => `adddate('2012-01-01', ${x})`, 5000),
    of('time', prng.pick(['datetime', 'timestamp']), seconds),
    of('time', 'datetime(6)', (x) => `${seconds(x)} + interval 7 * ${x} microsecond`),
    of('duration', 'time', (x) => `sec_to_time(${x} * 61 % 86400)`, 86_400),
    of(
      'label',
      `enum('new', 'active', 'paused', 'closed')`,
      (x) => wordOf(['new', 'active', 'paused', 'closed'], x),
      4,
    ),
    of('label', 'varbinary(16)', (x) => `unhex(md5(${x}))`),
    of(
      'json',
      'json',
      (x) => `json_object('size', ${x} % 50, 'city', ${wordOf(WORDS.flat(), x)}, 'tags', json_array(${x} % 7, ${x}),
        'owner', json_object('id', ${x}, 'name', left(md5(${x}), 8)))`,
    ),
  ]);
}

/** A column that is added to a table with rows must be nullable or have a default. */
export function drawColumn(prng: Prng, name: string, isAdded: boolean): Column {
  const { kind, type, valueFor, distinct } = drawDomain(prng);
  const hash = (): string => `h * ${prng.int(1000, PRIME)} % ${PRIME}`;
  const nullPercent = prng.pick([0, 0, 0, 2, 20, 70]);
  const value = valueFor(`(${hash()} % ${distinct})`);
  const hasDefault = isAdded && (kind === 'int' || kind === 'decimal');
  const nullability = nullPercent === 0 && (hasDefault || !isAdded) ? 'not null' : 'null';
  return {
    name,
    kind,
    type: `${type} ${nullability}${hasDefault ? ' default 1' : ''}`,
    value: nullPercent === 0 ? value : `if(${hash()} % 100 < ${nullPercent}, null, ${value})`,
    sample: () => valueFor(`${prng.int(0, distinct)}`),
    distinct,
  };
}
