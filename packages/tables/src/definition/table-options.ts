/** The options of table calls. An unknown option is rejected, because it is usually a misplaced row or condition. */

import { isPlain } from '@tessera/base';
import type { CallOptions } from '@tessera/client-core';
import { AbortedError, DeadlineExceededError, InvalidArgumentError } from '@tessera/client-core/errors';
import { CALL_RULES, checkOptions, notOptions, oneOf, type Rules, show } from '@tessera/client-core/option-check';
import type { Clock } from '@tessera/env';
import type { Column } from './column.ts';
import type { ColumnName, Columns, Row } from './definition.ts';
import type { Layout } from './layout.ts';

/** Which columns a write returns: `true` for all, or a list of names. */
export type Returning<C extends Columns> = boolean | readonly ColumnName<C>[];

/** Options of the methods that write rows. */
export interface TableWriteOptions<R = false> extends CallOptions {
  /** Returns the rows as they were written, or as they were before a deletion. */
  readonly returning?: R;
}

/** Options of `table.upsert()`. */
export interface UpsertOptions<R = false> extends TableWriteOptions<R> {
  /**
   * The name or the columns of the unique index that identifies the row to update, which keeps its primary key.
   * Default: the primary key.
   */
  readonly onConflict?: string | readonly string[] | undefined;
  /**
   * What happens to the columns of an existing row that the new row omits: `keep` leaves their stored values, and `reset`
   * sets them to their defaults or null. Default: `keep` with `onConflict`, and otherwise `reset`.
   */
  readonly omitted?: 'keep' | 'reset' | undefined;
}

/** A row with the columns that `R` selects. */
export type Returned<C extends Columns, R> = R extends readonly (infer N extends keyof C)[]
  ? Pick<Row<C>, N & keyof Row<C>>
  : Row<C>;

export const WRITE_RULES = { ...CALL_RULES, returning: true } as const;
export const UPSERT_RULES = { ...WRITE_RULES, onConflict: true, omitted: oneOf('keep', 'reset') } as const;
const NONE = {};

/** Returns the checked options. `checkCall` has already judged a value that is not an object. */
export function optionsOf<O extends object>(
  method: string,
  options: O | undefined,
  rules: Rules<NoInfer<O>>,
  advice: string,
): Partial<O> {
  if (typeof options !== 'object' || options === null) return NONE;
  if (!isPlain(options)) throw notOptions(method, options, advice);
  checkOptions<O>(method, options, rules, advice);
  return options;
}

/** The columns of `returning`: undefined for all, and false if nothing is returned. Throws InvalidArgumentError. */
export function returnedNames(layout: Layout, returning: unknown = false): readonly string[] | undefined | false {
  if (typeof returning === 'boolean') return returning && undefined;
  if (Array.isArray(returning)) return returning.map((name) => layout.column(name).name);
  throw new InvalidArgumentError(`returning must be true or an array of column names, not ${show(returning)}`);
}

export function columnsNamed(layout: Layout, names: readonly string[] | undefined): Column[] | undefined {
  return names?.map((name) => layout.column(name));
}

/** Runs a call of several requests, so that `timeoutMs` limits all of them together. */
export function limited<T>(
  clock: Clock,
  method: string,
  { signal, timeoutMs }: CallOptions,
  call: (options: CallOptions) => Promise<T>,
): Promise<T> {
  if (signal?.aborted === true)
    return Promise.reject(new AbortedError(`${method} was aborted`, { cause: signal.reason }));
  if (timeoutMs !== undefined) return withDeadline(clock, method, Number(timeoutMs), signal, call);
  return call(signal === undefined ? NONE : { signal });
}

async function withDeadline<T>(
  clock: Clock,
  method: string,
  timeoutMs: number,
  signal: AbortSignal | undefined,
  call: (options: CallOptions) => Promise<T>,
): Promise<T> {
  if (!(timeoutMs > 0)) throw new InvalidArgumentError(`timeoutMs must be positive, not ${timeoutMs}`);
  const deadline = new AbortController();
  const timer = clock.setTimer(timeoutMs, () => deadline.abort());
  try {
    return await call({ timeoutMs, signal: signal ? AbortSignal.any([signal, deadline.signal]) : deadline.signal });
  } catch (error) {
    if (!(error instanceof AbortedError) || !deadline.signal.aborted || signal?.aborted === true) throw error;
    throw new DeadlineExceededError(`${method}: timed out after ${timeoutMs} ms`);
  } finally {
    timer.cancel();
  }
}
