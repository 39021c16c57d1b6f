/** The change of one row that a write requests, and its outcome. */
import type { Layout, Values } from '../definition/layout.ts';

export interface RowChange {
  readonly handle: Uint8Array;
  /** The keys of the unique entries that the change is known to need, which are read together with the row. */
  readonly uniqueKeys?: readonly Uint8Array[] | undefined;
  /** The encoded row, if the transaction has just read it as a write does. It is then not read again. */
  readonly stored?: Uint8Array | undefined;
  /**
   * Returns the new row, undefined to delete it, or `SKIP` to leave it as it is. Throws to reject the whole write.
   * `before` is undefined if the row does not exist or has expired.
   */
  after(layout: Layout, before: Values | undefined): Values | undefined | typeof SKIP;
}

export const SKIP = Symbol('skip');

/** A row before and after a change. Both are undefined if the change was skipped. */
export interface RowOutcome {
  readonly before: Values | undefined;
  readonly after: Values | undefined;
  /** Whether the change deleted or replaced an expired row. */
  readonly wasExpired: boolean;
}

export interface WriteResult {
  readonly layout: Layout;
  /** One outcome for each change. */
  readonly outcomes: readonly RowOutcome[];
  /** The keys of the unexpired rows that cascades have deleted from referenced tables, which can include this one. */
  readonly cascaded?: readonly Uint8Array[] | undefined;
}

/** The change that deletes a row if it has expired. */
export function evictionOf(handle: Uint8Array): RowChange {
  return { handle, after: (_, before) => (before === undefined ? undefined : SKIP) };
}
