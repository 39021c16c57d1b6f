/**
 * Draws queries that scan a whole table and return a few rows. They use the functions that TiDB pushes down. A result
 * does not depend on the order of the rows, or on which of several equal strings represents a group.
 */
import type { Prng } from '@tessera/base';
import type { Column, Kind } from './drawn-columns.ts';

const NUMBERS: readonly Kind[] = ['int', 'decimal', 'double'];
const COMPARABLE: readonly Kind[] = [...NUMBERS, 'bigint', 'time', 'duration', 'text', 'label'];

export class QueryDrawer {
  readonly #prng: Prng;
  readonly #table: string;
  readonly #columns: readonly Column[];

  /** The table has a unique column `id`, and at least one column of the kinds `int`, `text` and `time`. */
  constructor(prng: Prng, table: string, columns: readonly Column[]) {
    this.#prng = prng;
    this.#table = table;
    this.#columns = columns;
  }

  /** Returns one query of each form, by name. */
  queries(): Record<string, string> {
    const prng = this.#prng;
    const from = `from ${this.#table}`;
    const perhapsWhere = (): string => (prng.chance(0.4) ? `where ${this.#condition()}` : '');
    const aggregates = (): string[] => this.#several(1, 4, () => this.#aggregate());
    const groups = (count: number): string => {
      const sums = aggregates();
      const inner = sums.map((sum, i) => `${sum} a${i}`);
      return `select count(*), sum(n * n), ${sums.map((_, i) => `max(a${i})`)} from (select count(*) n, ${inner} ${from}
        ${perhapsWhere()} group by ${this.#several(count, count, () => this.#groupKey())}) t`;
    };
    const top = (first: string): string =>
      `select id, ${this.#several(1, 5, () => this.#name())} ${from} ${perhapsWhere()}
        order by ${first} ${prng.pick(['asc', 'desc'])}, id limit ${prng.pick([10, 100, 1000])}`;
    const late = this.#columns.slice(-Math.ceil(this.#columns.length / 4));
    const filter = this.#several(2, 4, () => this.#condition()).join(prng.pick([' and ', ' or ']));
    const queries: Record<string, string> = {
      'late columns': `select ${this.#several(2, 4, () => this.#summary(prng.pick(late)))} ${from}`,
      filter: `select count(*), ${aggregates()} ${from} where ${filter}`,
      strings: `select count(*) ${from} where ${this.#textCondition(this.#text(prng.int(2, 5)))}`,
      dates: `select count(*), sum(${this.#datePart(2)}) ${from} where ${this.#datePart(1)} > ${prng.int(0, 9)}`,
      numbers: `select min(${this.#number(3)}) ${from} where ${this.#number(2)} > ${prng.int(0, 50)}`,
      ...Object.fromEntries([1, 2, 3, 4].map((count) => [`group by ${count}`, groups(count)])),
      'top by column': top(this.#name(...COMPARABLE)),
      'top by function': top(prng.chance(0.5) ? this.#text(2) : this.#number(2)),
    };
    if (this.#has('json')) queries['json'] = `select sum(${this.#jsonNumber()}) ${from} where ${this.#jsonCondition()}`;
    return queries;
  }

  #several(least: number, most: number, draw: () => string): string[] {
    return Array.from({ length: this.#prng.int(least, most + 1) }, draw);
  }

  #oneOf(...choices: readonly (() => string)[]): string {
    return this.#prng.pick(choices)();
  }

  #has(kind: Kind): boolean {
    return this.#columns.some((column) => column.kind === kind);
  }

  /** Without `kinds`, it draws from all columns. */
  #column(...kinds: readonly Kind[]): Column {
    return this.#prng.pick(this.#columns.filter(({ kind }) => kinds.length === 0 || kinds.includes(kind)));
  }

  #name(...kinds: readonly Kind[]): string {
    return this.#column(...kinds).name;
  }

  /** Columns of different collations cannot be combined, so a string expression has one column of text. */
  #text(depth: number, name = this.#name('text')): string {
    if (depth === 0) return name;
    const prng = this.#prng;
    const inner = this.#text(depth - 1, name);
    return this.#oneOf(
      () => `upper(${inner})`,
      () => `lower(${inner})`,
      () => `${prng.pick(['ltrim', 'rtrim', 'reverse'])}(${inner})`,
      () => `replace(${inner}, '${prng.pick(['a', ' ', 'ß', 'и', 'an'])}', '${prng.pick(['', '_', 'ss'])}')`,
      () => `substring(${inner}, ${prng.int(1, 4)}, ${prng.int(3, 20)})`,
      () => `right(${inner}, ${prng.int(3, 12)})`,
      () => `concat(${inner}, '-', ${prng.pick([name, this.#name('int')])})`,
      () => `concat_ws('/', ${name}, ${inner})`,
      () => `ifnull(${inner}, 'none')`,
    );
  }

  #textCondition(text: string): string {
    const prng = this.#prng;
    return this.#oneOf(
      () => `${text} like '${prng.pick(['%a%', '%1_', 'S%', '%о%', '%r%t%'])}'`,
      () => `${text} ${prng.pick(['<', '>='])} '${prng.pick(['5', 'M', 'p'])}'`,
      () => `${text} in ('OSLO', 'paid', '東京', 'none')`,
      () => `char_length(${text}) > ${prng.int(3, 15)}`,
      () => `${text} regexp '${prng.pick(['[0-9]{2}$', '^[a-m]', 'a.*[ou]'])}'`,
      () => `${prng.pick(['md5', 'hex'])}(${text}) < '6'`,
    );
  }

  #time(depth: number): string {
    if (depth === 0) return this.#name('time');
    const inner = this.#time(depth - 1);
    const unit = this.#prng.pick(['day', 'month', 'hour']);
    return this.#oneOf(
      () => `date(${inner})`,
      () => `(${inner} + interval ${this.#prng.int(1, 40)} ${unit})`,
      () => `coalesce(${inner}, ${this.#name('time')})`,
    );
  }

  #datePart(depth: number): string {
    const time = this.#time(this.#prng.int(0, depth + 1));
    return this.#oneOf(
      () => `${this.#prng.pick(['year', 'month', 'dayofmonth', 'dayofweek', 'dayofyear', 'week', 'hour'])}(${time})`,
      () => `${this.#prng.pick(['year', 'month'])}(${time})`,
      () => `datediff(${time}, '2018-06-01')`,
    );
  }

  /** No operation can overflow, or make an unsigned value negative. */
  #number(depth: number): string {
    if (depth === 0) return this.#name(...NUMBERS);
    const prng = this.#prng;
    const inner = this.#number(depth - 1);
    return this.#oneOf(
      () => `(abs(${inner}) + abs(${this.#number(0)}))`,
      () => `(${inner} * ${prng.pick(['3', '1.19', '0.5'])})`,
      () => `(${inner} ${prng.pick(['/', '%', 'div'])} ${prng.int(2, 100)})`,
      () => `${prng.pick(['floor', 'ceil'])}(${inner})`,
      () => `coalesce(${inner}, 0)`,
      () => `case when ${this.#comparison()} then ${inner} else ${this.#number(0)} end`,
    );
  }

  #jsonNumber(): string {
    const json = this.#name('json');
    return this.#oneOf(
      () => `json_length(json_extract(${json}, '$.tags'))`,
      () => `char_length(${json}->>'$.city')`,
      () => `cast(${json}->'$.owner.id' as signed)`,
      () => `json_length(json_set(${json}, '$.seen', ${this.#name('int')}))`,
    );
  }

  #jsonCondition(): string {
    const json = this.#name('json');
    return this.#oneOf(
      () => `${json}->'$.size' > ${this.#prng.int(0, 10)}`,
      () => `${json}->>'$.owner.name' like '%a%'`,
      () => `json_contains(${json}->'$.tags', '${this.#prng.int(0, 3)}')`,
      () => `lower(${json}->>'$.city') <> 'oslo'`,
    );
  }

  #comparison(): string {
    const { name, sample } = this.#column(...COMPARABLE);
    return this.#oneOf(
      () => `${name} ${this.#prng.pick(['<=', '>=', '<>'])} ${sample()}`,
      () => `${name} ${this.#prng.pick(['<=', '>='])} ${sample()}`,
      () => `${name} ${this.#prng.pick(['in', 'not in'])} (${this.#several(2, 8, sample)})`,
    );
  }

  #condition(): string {
    return this.#oneOf(
      () => this.#comparison(),
      () => this.#comparison(),
      () => `(${this.#name()} is null or ${this.#comparison()})`,
      () => this.#textCondition(this.#text(this.#prng.int(0, 2))),
      () => `${this.#datePart(1)} > ${this.#prng.int(0, 9)}`,
      () => (this.#has('json') ? this.#jsonCondition() : `${this.#number(1)} > 5`),
    );
  }

  #summary({ name, kind }: Column): string {
    if (NUMBERS.includes(kind)) return `${this.#prng.pick(['sum', 'sum', 'avg', 'max'])}(${name})`;
    return `${kind === 'json' || kind === 'label' ? 'count' : this.#prng.pick(['min', 'max', 'count'])}(${name})`;
  }

  #aggregate(): string {
    return this.#oneOf(
      () => this.#summary(this.#column()),
      () => this.#summary(this.#column(...NUMBERS)),
      () => `max(${this.#number(1)})`,
      () => `sum(if(${this.#comparison()}, ${this.#name('int', 'decimal')}, 0))`,
    );
  }

  /** Most keys have few values, as in a report. */
  #groupKey(): string {
    const fewest = (): Column =>
      [0, 1, 2].map(() => this.#column(...COMPARABLE)).reduce((a, b) => (a.distinct <= b.distinct ? a : b));
    return this.#oneOf(
      () => fewest().name,
      () => fewest().name,
      () => fewest().name,
      () => this.#name(...COMPARABLE),
      () => `${this.#prng.pick(['year', 'month', 'dayofweek'])}(${this.#name('time')})`,
      () => `date_format(${this.#name('time')}, '%Y-%m')`,
      () => `substring(${this.#text(this.#prng.int(0, 2))}, 1, 2)`,
    );
  }
}
