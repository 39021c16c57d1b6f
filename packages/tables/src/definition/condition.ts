/**
 * The plain form to which `filter.ts` translates a filter, and in which `ctl table rows --where` takes one:
 *
 *   { city: 'Oslo', age: { '>=': 18, '<': 65 } }                         all must be true
 *   { or: [{ name: { like: 'A%' } }, { born: null }], not: { city: 'Rome' } }
 *
 * As in SQL, a comparison with a null column is neither true nor false, and the row is excluded.
 */

import { isPlain } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import type { Value } from '@tessera/datum';
import type { Column } from './column.ts';
import type { Layout, Values } from './layout.ts';

/** Reserved words that cannot be column names. */
export const CONNECTIVES: readonly string[] = ['and', 'or', 'not'];

export type Operator = '=' | '<>' | '<' | '<=' | '>' | '>=' | 'in' | 'like' | 'is null';

export interface TestTerm {
  readonly kind: 'test';
  readonly column: Column;
  readonly operator: Operator;
  readonly values: readonly Value[];
}

export type Term =
  | TestTerm
  | { readonly kind: 'and' | 'or'; readonly terms: readonly Term[] }
  | { readonly kind: 'not'; readonly term: Term };

const OPERATORS: readonly string[] = ['=', '<>', '<', '<=', '>', '>=', 'in', 'like', 'between'];

/** Parses a condition into terms that must all be true. Throws InvalidArgumentError. */
export function termsOf(condition: unknown, layout: Layout): Term[] {
  if (!isPlain(condition))
    throw new InvalidArgumentError('a condition must be an object that maps columns to values or comparisons');
  const terms: Term[] = [];
  for (const name of Object.keys(condition)) {
    const wanted = condition[name];
    if (name === 'not') terms.push({ kind: 'not', term: { kind: 'and', terms: termsOf(wanted, layout) } });
    else if (name !== 'and' && name !== 'or') addTests(terms, layout.column(name), wanted);
    else if (!Array.isArray(wanted)) throw new InvalidArgumentError(`"${name}" requires an array of conditions`);
    else if (name === 'and') for (const part of wanted) for (const term of termsOf(part, layout)) terms.push(term);
    else terms.push({ kind: 'or', terms: wanted.map((part) => ({ kind: 'and', terms: termsOf(part, layout) })) });
  }
  return terms;
}

function addTests(terms: Term[], column: Column, wanted: unknown): void {
  if (!isPlain(wanted)) {
    terms.push(testOf(column, '=', wanted));
    return;
  }
  const comparisons = Object.entries(wanted);
  if (comparisons.length === 0) {
    throw new InvalidArgumentError(
      `column ${column.name}: the empty condition {} would match every row; add a comparison or omit the column`,
    );
  }
  for (const [operator, value] of comparisons) {
    if (!OPERATORS.includes(operator)) {
      throw new InvalidArgumentError(
        `column ${column.name}: unknown operator "${operator}"; use one of ${OPERATORS.join(' ')}`,
      );
    }
    if (operator === 'between') {
      if (!Array.isArray(value) || value.length !== 2) {
        throw new InvalidArgumentError(`column ${column.name}: "between" requires [from, to], not ${show(value)}`);
      }
      const [from, to] = value;
      terms.push(testOf(column, '>=', from), testOf(column, '<=', to));
    } else terms.push(testOf(column, operator as Operator, value));
  }
}

function testOf(column: Column, operator: Operator, value: unknown): Term {
  if (value === null && (operator === '=' || operator === '<>')) {
    const isNull: Term = { kind: 'test', column, operator: 'is null', values: [] };
    return operator === '=' ? isNull : { kind: 'not', term: isNull };
  }
  if (operator === 'like' && column.type.evalType !== 'Bytes')
    throw new InvalidArgumentError(`column ${column.name}: a pattern requires a text column, not ${column.spelled}`);
  const given = operator === 'in' && Array.isArray(value) ? value : [value];
  const values = Array.from(given, (one) => {
    const stored = one === undefined ? null : column.toStored(one);
    if (stored !== null) return stored;
    throw new InvalidArgumentError(`column ${column.name}: "${operator}" does not accept ${String(one)}`);
  });
  return { kind: 'test', column, operator, values };
}

/** A term that is true for the rows that have not expired at `nowMs`, or undefined if the table has no TTL. */
export function unexpiredTerm(layout: Layout, nowMs: number): Term | undefined {
  if (layout.ttl === undefined) return undefined;
  const { column } = layout.ttl;
  const isLater: Term = { kind: 'test', column, operator: '>', values: [layout.expiryCutoff(nowMs)] };
  return { kind: 'or', terms: [isLater, { kind: 'test', column, operator: 'is null', values: [] }] };
}

/** Whether {@link matches} can evaluate a term. Patterns, JSON and long lists are left to the coprocessor. */
export function isSimple(term: Term): boolean {
  if (term.kind === 'not') return isSimple(term.term);
  if (term.kind !== 'test') return term.terms.every(isSimple);
  return term.operator === 'is null' || (term.operator !== 'like' && !term.column.isJson && term.values.length <= 256);
}

/** Whether all terms, which must be simple, are true for a row. */
export function matches(terms: readonly Term[], row: Values): boolean {
  for (const term of terms) if (truthOf(term, row) !== true) return false;
  return true;
}

/** Three-valued logic, in which undefined is SQL's UNKNOWN. */
function truthOf(term: Term, row: Values): boolean | undefined {
  if (term.kind === 'test') return truthOfTest(term, row[term.column.place] ?? null);
  if (term.kind === 'not') {
    const truth = truthOf(term.term, row);
    return truth === undefined ? undefined : !truth;
  }
  const decisive = term.kind === 'or';
  let result: boolean | undefined = !decisive;
  for (const part of term.terms) {
    const truth = truthOf(part, row);
    if (truth === decisive) return decisive;
    if (truth === undefined) result = undefined;
  }
  return result;
}

function truthOfTest({ column, operator, values }: TestTerm, value: Value | null): boolean | undefined {
  if (operator === 'is null') return value === null;
  if (values.length === 0) return false;
  if (value === null) return undefined;
  const { order } = column;
  if (operator === 'in') return values.some((one) => order(value, one) === 0);
  const sign = order(value, values[0] as Value);
  if (sign === 0) return operator === '=' || operator === '<=' || operator === '>=';
  return (
    operator === '<>' || (sign < 0 ? operator === '<' || operator === '<=' : operator === '>' || operator === '>=')
  );
}
