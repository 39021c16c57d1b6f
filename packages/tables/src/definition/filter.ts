/**
 * Conditions and changes in which only code can name an operator:
 *
 *   { city: request.city, age: op.gte(18) }
 *   op.or({ name: op.startsWith('A') }, { born: op.isNull() })
 *
 * An operator is an instance of a private class, which no parser of JSON or of a query string creates. Everything else
 * is a value, and its column checks its type. A filter is translated to a condition of `condition.ts`.
 */
import { isPlain } from '@tessera/base';
import { copyArgument } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { checkArgument, rule, show } from '@tessera/client-core/option-check';
import type { Columns, ColumnsOf, InputOf, Shape, ValueOf } from './column-types.ts';

/** The stores accept expressions of 1,000 levels, of which the comparisons of one filter need some. */
const DEPTH_MAX = 900;
/** More than a plan can hold. It bounds the work for a filter that is a part of another many times. */
const FILTERS_MAX = 100_000;

type Extent = Combination<Columns>['extent'];

/** Spreading a combination copies only its extent, which thereby reveals that mistake. */
const EXTENTS = new WeakSet<object>();
const SINGLE: Extent = { depth: 0, filters: 1 };

/** A comparison of a column with values of the type `V`, made by {@link op}. */
export class Comparison<V, Kind extends 'order' | 'pattern' | 'null' = 'order'> {
  declare readonly $types: readonly [V, Kind];
  readonly #test: object;

  /** @internal */
  constructor(test: object) {
    this.#test = copyArgument(test) as object;
  }

  /** @internal */
  get test(): object {
    return this.#test;
  }
}

/** Filters on a table with the columns `C`, combined by {@link op}. */
export class Combination<C extends Columns> {
  declare readonly $columns: (columns: C) => void;
  declare readonly $combines: true;
  /** @internal How deep it is as a tree of binary operators, and how many filters it has. */
  readonly extent: { readonly depth: number; readonly filters: number };
  readonly #condition: object;

  /** @internal */
  constructor(condition: object, extent = { depth: 0, filters: 1 }) {
    this.#condition = condition;
    this.extent = extent;
    EXTENTS.add(extent);
  }

  /** @internal */
  get condition(): object {
    return this.#condition;
  }
}

/** An amount that `patch` adds to a column, made by {@link op}. */
export class Addition<V> {
  readonly #amount: V;

  /** @internal */
  constructor(amount: V) {
    this.#amount = amount;
  }

  get amount(): V {
    return this.#amount;
  }
}

/** Another column of the same row, as the operand of a comparison in a constraint. It is made by {@link op}. */
export class ColumnRef<N extends string = string> {
  readonly #name: N;

  /** @internal */
  constructor(name: N) {
    this.#name = name;
  }

  get name(): N {
    return this.#name;
  }
}

type ColumnFilter<T extends string, V = NonNullable<InputOf<T>>> =
  | Comparison<never, 'null'>
  | (T extends `json${string}` ? never : V | Comparison<V>)
  | (T extends `text${string}` ? Comparison<never, 'pattern'> : never);

type ColumnFilters<C extends Columns> = { readonly [N in keyof C]?: ColumnFilter<C[N]> };

type ColumnChecks<C extends Columns, Other = ColumnRef<keyof C & string>> = {
  readonly [N in keyof C]?: ColumnFilter<C[N], NonNullable<InputOf<C[N]>> | Other>;
};

/** The condition of a constraint: a filter, in which `op.column` can take the place of a value. */
export type Check<C extends Columns = Columns> = ColumnChecks<C> | Pick<Combination<Columns>, '$combines'>;

/** The argument of `filter`: a value or a comparison for each column that it names, or a combination of filters. */
export type Filter<S extends Shape> = ColumnFilters<ColumnsOf<S>> | Combination<ColumnsOf<S>>;

type ColumnPatch<T extends string> =
  | InputOf<T>
  | (T extends `${'int' | 'bigint' | 'real' | 'decimal' | 'duration'}${string}`
      ? Addition<NonNullable<ValueOf<T>>>
      : never);

/** The columns that `patch` changes. `undefined` leaves a column unchanged, and `null` clears it. */
export type Patch<S extends Shape> = { readonly [N in keyof ColumnsOf<S>]?: ColumnPatch<ColumnsOf<S>[N]> | undefined };

/** The operators of `filter` and `patch`. Their arguments are always values. */
export interface Operators {
  /** Not equal. As in SQL, it excludes the rows in which the column is null. */
  ne<const V>(value: V): Comparison<V>;
  lt<const V>(value: V): Comparison<V>;
  lte<const V>(value: V): Comparison<V>;
  gt<const V>(value: V): Comparison<V>;
  gte<const V>(value: V): Comparison<V>;
  /** Both bounds are inclusive. */
  between<const V, const W>(from: V, to: W): Comparison<V | W>;
  in<const V>(values: readonly V[]): Comparison<V>;
  /** In a pattern, `%` matches any characters and `_` matches one, so do not pass a string from a request. */
  like(pattern: string): Comparison<never, 'pattern'>;
  /** Matches the values that begin with `text`, in which no character is a wildcard. */
  startsWith(text: string): Comparison<never, 'pattern'>;
  /** Matches the values that contain `text`, in which no character is a wildcard. */
  contains(text: string): Comparison<never, 'pattern'>;
  isNull(): Comparison<never, 'null'>;
  isNotNull(): Comparison<never, 'null'>;
  and<C extends Columns>(...filters: readonly NoInfer<ColumnChecks<C> | Combination<C>>[]): Combination<C>;
  or<C extends Columns>(...filters: readonly NoInfer<ColumnChecks<C> | Combination<C>>[]): Combination<C>;
  not<C extends Columns>(filter: NoInfer<ColumnChecks<C> | Combination<C>>): Combination<C>;
  /** In a constraint, compares with another column of the row, as in `{ startsAt: op.lt(op.column('endsAt')) }`. */
  column<const N extends string>(name: N): ColumnRef<N>;
  /** Adds an amount, which may be negative, to a numeric column. A null column counts as 0. */
  increment<const V>(amount: V): Addition<V>;
}

const TEXT = rule((value) => typeof value === 'string', 'a string');
const VALUES = rule(Array.isArray, 'an array');

/** The operators of `filter` and `patch`, as in `users.filter({ age: op.gte(18) })`. */
export const op: Operators = {
  ne: (value) => new Comparison({ '<>': present('op.ne', value) }),
  lt: (value) => new Comparison({ '<': value }),
  lte: (value) => new Comparison({ '<=': value }),
  gt: (value) => new Comparison({ '>': value }),
  gte: (value) => new Comparison({ '>=': value }),
  between: (from, to) => new Comparison({ between: [from, to] }),
  in(values) {
    checkArgument('op.in', 'the values', values, VALUES);
    if (values.length > FILTERS_MAX)
      throw new InvalidArgumentError(
        `op.in: the list has ${values.length} values, but the limit is ${FILTERS_MAX}; split the query`,
      );
    return new Comparison({ in: values });
  },
  like: (pattern) => new Comparison({ like: pattern }),
  startsWith: (text) => new Comparison({ like: `${literal('op.startsWith', text)}%` }),
  contains: (text) => new Comparison({ like: `%${literal('op.contains', text)}%` }),
  isNull: () => new Comparison({ '=': null }),
  isNotNull: () => new Comparison({ '<>': null }),
  and: (...filters) => new Combination({ and: filters.map(conditionOf) }, extentOf('op.and', filters)),
  or: (...filters) => new Combination({ or: filters.map(conditionOf) }, extentOf('op.or', filters)),
  not: (filter) => new Combination({ not: conditionOf(filter) }, extentOf('op.not', [filter])),
  column(name) {
    checkArgument('op.column', 'the name', name, TEXT);
    return new ColumnRef(name);
  },
  increment: (amount) => new Addition(present('op.increment', amount)),
};

function extentOf(method: string, operands: readonly unknown[]): Extent {
  let [depth, filters] = [0, 0];
  for (const operand of operands) {
    const extent = operand instanceof Combination ? operand.extent : SINGLE;
    depth = Math.max(depth, extent.depth);
    filters += extent.filters;
  }
  depth += Math.ceil(Math.log2(Math.max(operands.length, 2)));
  if (depth <= DEPTH_MAX && filters <= FILTERS_MAX) return { depth, filters };
  throw new InvalidArgumentError(
    `${method}: the filter is nested more than ${DEPTH_MAX} levels deep, or has more than ${FILTERS_MAX} parts; pass many filters to one call, or use op.in()`,
  );
}

function literal(method: string, text: string): string {
  checkArgument(method, 'the text', text, TEXT);
  return text.replace(/[\\%_]/g, '\\$&');
}

/** A null from a request would otherwise select all rows that lack a value, such as the users without a token. */
function present<V>(subject: string, value: V): V {
  if (value !== null && value !== undefined) return value;
  throw new InvalidArgumentError(
    `${subject}: expected a value, not ${value}; op.isNull() and op.isNotNull() test for null`,
  );
}

/** Returns a condition that shares no memory with `filter`. Throws InvalidArgumentError. */
export function conditionOf(filter: unknown): object {
  if (filter instanceof Combination) return filter.condition;
  if (filter instanceof Comparison) {
    const example = 'op.and({ age: op.gt(1) }, { age: op.lt(6) })';
    throw new InvalidArgumentError(
      `filter: a comparison needs its column; op.and(), op.or() and op.not() take whole filters, as in ${example}`,
    );
  }
  if (!isPlain(filter)) {
    throw new InvalidArgumentError(`filter: expected an object such as { age: op.gte(18) }, not ${show(filter)}`);
  }
  const tests = Object.entries(filter).map(([name, wanted]) => {
    if (name === 'and' || name === 'or' || name === 'not') {
      throw new InvalidArgumentError(`filter: "${name}" is not a column; combine filters with op.${name}()`);
    }
    if (EXTENTS.has(wanted as object))
      throw new InvalidArgumentError(
        'filter: op.and(), op.or() and op.not() cannot be spread; join filters with op.and()',
      );
    if (wanted instanceof Comparison) return [name, wanted.test];
    if (isPlain(wanted) || Array.isArray(wanted)) {
      throw new InvalidArgumentError(
        `filter: column ${name}: expected a value or an operator of op, not ${show(wanted)}`,
      );
    }
    return [name, copyArgument(present(`filter: column ${name}`, wanted))];
  });
  return Object.fromEntries(tests);
}

/** Returns the filter for a condition of `condition.ts`. Applications do not get it, because the condition names operators. */
export function plainFilter<C extends Columns>(condition: object): Combination<C> {
  return new Combination(copyArgument(condition) as object);
}
