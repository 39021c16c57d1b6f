/**
 * Filter conditions on rows:
 *
 *   { city: 'Oslo', age: { '>=': 18, '<': 65 } }                         all must be true
 *   { or: [{ name: { like: 'A%' } }, { born: null }], not: { city: 'Rome' } }
 *
 * As in SQL, a comparison with a null column is neither true nor false, and the row is excluded.
 */
import type { Value } from '@tessera/datum';
import { isPlain } from '../copy-argument.ts';
import { InvalidArgumentError } from '../errors.ts';
import type { Column } from './column.ts';
import type { Columns, ValueOf } from './definition.ts';
import type { Layout } from './layout.ts';

type Comparisons<V> = {
  readonly [Operator in '<' | '<=' | '>' | '>=']?: V;
} & {
  readonly between?: readonly [V, V];
  readonly in?: readonly V[];
};

interface Equality<V> {
  readonly '='?: V;
  /** Not equal. `{ '<>': null }` matches rows in which the column is not null. */
  readonly '<>'?: V;
}

/** The condition on one column. A plain value is shorthand for `=`. */
export type Test<T extends string> = T extends `json${string}`
  ? null | Equality<null>
  : ValueOf<T> | (Equality<ValueOf<T> | null> & Comparisons<NonNullable<ValueOf<T>>> & Like<T>);

/** In a pattern, `%` matches any characters and `_` matches one. A preceding `\` escapes them. */
type Like<T extends string> = T extends `text${string}` ? { readonly like?: string } : unknown;

export type Condition<C extends Columns> = { readonly [N in keyof C]?: Test<C[N]> } & {
  readonly and?: readonly Condition<C>[];
  readonly or?: readonly Condition<C>[];
  readonly not?: Condition<C>;
};

/** Reserved words that cannot be column names. */
export const CONNECTIVES: readonly string[] = ['and', 'or', 'not'];

export type Operator = '=' | '<>' | '<' | '<=' | '>' | '>=' | 'in' | 'like' | 'is null';

export type Term =
  | { readonly kind: 'test'; readonly column: Column; readonly operator: Operator; readonly values: readonly Value[] }
  | { readonly kind: 'and' | 'or'; readonly terms: readonly Term[] }
  | { readonly kind: 'not'; readonly term: Term };

const OPERATORS: readonly string[] = ['=', '<>', '<', '<=', '>', '>=', 'in', 'like', 'between'];

/** Parses a condition into terms that must all be true. Throws InvalidArgumentError. */
export function termsOf(condition: unknown, layout: Layout): Term[] {
  if (!isPlain(condition))
    throw new InvalidArgumentError('a condition must be an object that maps columns to values or comparisons');
  return Object.entries(condition).flatMap(([name, wanted]): Term[] => {
    if (name === 'not') return [{ kind: 'not', term: { kind: 'and', terms: termsOf(wanted, layout) } }];
    if (name !== 'and' && name !== 'or') return testsOf(layout.column(name), wanted);
    if (!Array.isArray(wanted)) throw new InvalidArgumentError(`"${name}" requires an array of conditions`);
    const all = wanted.map((part): Term => ({ kind: 'and', terms: termsOf(part, layout) }));
    return name === 'and' ? all : [{ kind: 'or', terms: all }];
  });
}

function testsOf(column: Column, wanted: unknown): Term[] {
  if (!isPlain(wanted)) return [testOf(column, '=', wanted)];
  return Object.entries(wanted).flatMap(([operator, value]) => {
    if (!OPERATORS.includes(operator)) {
      throw new InvalidArgumentError(
        `column ${column.name}: unknown operator "${operator}"; use one of ${OPERATORS.join(' ')}`,
      );
    }
    if (operator !== 'between') return [testOf(column, operator as Operator, value)];
    const [from, to] = Array.isArray(value) ? value : [];
    return [testOf(column, '>=', from), testOf(column, '<=', to)];
  });
}

function testOf(column: Column, operator: Operator, value: unknown): Term {
  if (value === null && (operator === '=' || operator === '<>')) {
    const isNull: Term = { kind: 'test', column, operator: 'is null', values: [] };
    return operator === '=' ? isNull : { kind: 'not', term: isNull };
  }
  const given = operator === 'in' && Array.isArray(value) ? value : [value];
  const values = given.map((one) => {
    const stored = one === undefined ? null : column.toStored(one);
    if (stored !== null) return stored;
    throw new InvalidArgumentError(`column ${column.name}: "${operator}" does not accept ${String(one)}`);
  });
  return { kind: 'test', column, operator, values };
}
