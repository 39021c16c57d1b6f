/**
 * The results of a migration's callback for the rows of one batch. They outlive an attempt that loses to a writer, so
 * that the next attempt, which locks the rows, calls the callback only for those that have changed.
 *
 * A result is valid while the columns that the callback has read are unchanged. The first call for a row counts as
 * reading all of them. Later calls get a row with getters, so that a busy counter does not invalidate a slow backfill.
 */
import { equalBytes, latin1 } from '@tessera/base';
import type { Layout, PlainRow, Values } from '../definition/layout.ts';
import type { RowChange } from '../write/row-writer.ts';

/** The change of a row, or undefined to leave it as it is. */
type Result = RowChange | undefined | Promise<RowChange | undefined>;

export type Convert = (handle: Uint8Array, values: Values, row: PlainRow) => Result;

interface Conversion {
  readonly values: Values;
  /** The places of the columns that the callback has not read, if its reads were observed. */
  readonly unread: ReadonlySet<number> | undefined;
  readonly result: Result;
  isSettled: boolean;
}

export class RowConversions {
  readonly #byHandle = new Map<string, Conversion>();
  #layout: Layout | undefined;

  /** Returns the result for a row with these values, and calls `convert` if there is none. */
  of(layout: Layout, handle: Uint8Array, values: Values, convert: Convert): Readonly<Conversion> {
    // A definition has added a column, so the places of the values have changed.
    if (layout !== this.#layout && columnIdsOf(layout) !== columnIdsOf(this.#layout)) this.#byHandle.clear();
    this.#layout = layout;
    const name = latin1(handle);
    const known = this.#byHandle.get(name);
    if (known !== undefined && isValid(layout, known, values)) return known;
    const row = layout.rowOf(values);
    const unread = known && observeReads(layout, row);
    const result = convert(handle, values, row);
    const conversion = { values, unread, result, isSettled: !(result instanceof Promise) };
    if (result instanceof Promise) {
      const settle = (): void => {
        conversion.isSettled = true;
      };
      result.then(settle, settle);
    }
    this.#byHandle.set(name, conversion);
    return conversion;
  }

  /** Waits for the calls that an attempt has left running. */
  async settle(): Promise<void> {
    for (const { result, isSettled } of this.#byHandle.values())
      if (!isSettled) await Promise.resolve(result).catch(() => {});
  }

  /** Forgets the results for the rows before `handle`. */
  forgetBefore(handle: Uint8Array): void {
    const first = latin1(handle);
    for (const key of this.#byHandle.keys()) if (key < first) this.#byHandle.delete(key);
  }

  clear(): void {
    this.#byHandle.clear();
  }
}

function isValid(layout: Layout, { values, unread, isSettled }: Conversion, current: Values): boolean {
  const encode = (row: Values): Uint8Array =>
    layout.rowValue(isSettled ? row.map((value, place) => (unread?.has(place) ? null : value)) : row);
  return equalBytes(encode(values), encode(current));
}

function columnIdsOf(layout: Layout | undefined): string | undefined {
  return layout?.columns.map(({ id }) => id).join();
}

/** Returns the places of the columns of `row` that have not been read yet. */
function observeReads(layout: Layout, row: Record<string, unknown>): Set<number> {
  const unread = new Set<number>();
  for (const { name, place } of layout.shown) {
    let value = row[name];
    unread.add(place);
    const get = (): unknown => {
      unread.delete(place);
      return value;
    };
    const set = (assigned: unknown): void => {
      value = assigned;
    };
    Object.defineProperty(row, name, { get, set });
  }
  return unread;
}
