/** The condition, order and limit on the results of `groupBy`. They apply in the client, once the partial results are merged. */
import { isPlain, nameHint } from '@tessera/base';
import type { CallOptions } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { checkChoice, show } from '@tessera/client-core/option-check';
import type { Column } from '../definition/column.ts';
import { matches, type Term, termsOf } from '../definition/condition.ts';
import { type Combination, type Comparison, conditionOf } from '../definition/filter.ts';
import type { Layout, Values } from '../definition/layout.ts';
import type { Ordering } from '../read/access.ts';
import type { LongQuery } from '../read/long-query.ts';
import { comparatorOf } from '../read/table-read.ts';

export type Direction = 'ascending' | 'descending' | 'asc' | 'desc';

/** Options of `groupBy(...).aggregate`. `R` is the type of its results. */
export interface GroupOptions<R> extends CallOptions {
  /** Keeps the groups whose results satisfy this filter, as in `{ total: op.gt(100) }`. */
  readonly having?:
    | { readonly [N in keyof R]?: NonNullable<R[N]> | Comparison<NonNullable<R[N]>> | Comparison<never, 'null'> }
    | Combination<Record<keyof R & string, 'real' | 'bigint' | 'text' | 'boolean' | 'datetime'>>
    | undefined;
  /** Sorts the groups by these results, as in `{ total: 'desc' }`. Ties are sorted by the values of the groups. */
  readonly orderBy?: { readonly [N in keyof R]?: Direction } | undefined;
  /** The maximum number of groups. */
  readonly limit?: number | undefined;
}

export function isDescending(direction: unknown): boolean {
  const name = typeof direction === 'string' ? direction.toLowerCase() : direction;
  checkChoice('the direction of orderBy', name, ['ascending', 'descending', 'asc', 'desc']);
  return (name as string).startsWith('desc');
}

export function checkLimit(limit: number): number {
  if (Number.isSafeInteger(limit) && limit >= 0) return limit;
  throw new InvalidArgumentError(`limit must be a non-negative integer, not ${show(limit)}`);
}

export interface GroupSelection {
  readonly having: object | undefined;
  readonly order: readonly (readonly [name: string, isDescending: boolean])[];
  readonly limit: number;
}

/** Returns what the options select, in a form that shares no memory with them. Throws InvalidArgumentError. */
export function selectionOf({ having, orderBy = {}, limit }: GroupOptions<Record<string, never>>): GroupSelection {
  if (!isPlain(orderBy))
    throw new InvalidArgumentError(`orderBy: expected an object such as { total: 'desc' }, not ${show(orderBy)}`);
  return {
    having: having === undefined ? undefined : conditionOf(having),
    order: Object.entries(orderBy).map(([name, direction]) => [name, isDescending(direction)]),
    limit: limit === undefined ? Number.POSITIVE_INFINITY : checkLimit(limit),
  };
}

export class GroupSelector {
  readonly #used = new Set<Column>();
  readonly #terms: readonly Term[];
  readonly #ordering: readonly Ordering[];
  readonly #limit: number;

  /** `columns` describe the properties of a result. Throws InvalidArgumentError. */
  constructor(columns: readonly Column[], { having, order, limit }: GroupSelection) {
    const column = (name: string): Column => {
      const found = columns.findLast((one) => one.name === name);
      if (found !== undefined) {
        this.#used.add(found);
        return found;
      }
      const names = columns.map((one) => one.name);
      throw new InvalidArgumentError(`the groups have no result "${name}"; ${nameHint(name, names, 'results')}`);
    };
    this.#terms = having === undefined ? [] : termsOf(having, { column } as Layout);
    if (this.#terms.some(needsStore))
      throw new InvalidArgumentError('having cannot test a pattern or a json column; use filter() before groupBy()');
    this.#ordering = order.map(([name, isDescending]) => ({ column: column(name), isDescending }));
    this.#limit = limit;
  }

  async select(work: LongQuery, results: Record<string, unknown>[]): Promise<Record<string, unknown>[]> {
    if (this.#used.size === 0) return results.length > this.#limit ? results.slice(0, this.#limit) : results;
    const kept: (readonly [Values, Record<string, unknown>])[] = [];
    for await (const slice of work.drain(results)) {
      for (const result of slice) {
        const values: Values[number][] = [];
        for (const column of this.#used) values[column.place] = column.toStored(result[column.name]);
        if (matches(this.#terms, values)) kept.push([values, result]);
      }
    }
    const compare = comparatorOf(this.#ordering);
    const sorted = await work.sorted(kept, ([a], [b]) => compare(a, b));
    return sorted.slice(0, this.#limit).map(([, result]) => result);
  }
}

function needsStore(term: Term): boolean {
  if (term.kind === 'not') return needsStore(term.term);
  if (term.kind !== 'test') return term.terms.some(needsStore);
  return term.operator === 'like' || (term.column.isJson && term.operator !== 'is null');
}
