/** The stored form of a table definition. */
import type { Generator } from './definition.ts';

export interface StoredColumn {
  readonly id: number;
  readonly name: string;
  /** The type as it is written in the definition. */
  readonly type: string;
  /** The names that the column had before it was renamed. Definitions may still use them. */
  readonly formerNames?: readonly string[];
  /** A migration made the column nullable. Definitions may still declare it without `?`. */
  readonly wasRequired?: true;
  readonly generated?: Generator;
}

/**
 * The state of an index in an online schema change. Clients learn of a new state at different times, and clients that
 * are one state apart do not corrupt the index: all of them delete entries (`deleting`) before any writes one, all of
 * them write entries (`writing`) before the backfill starts, and queries use the index (`public`) after the backfill.
 */
export type IndexState = 'deleting' | 'writing' | 'public';

export interface StoredIndex {
  readonly id: number;
  readonly state: IndexState;
  /** Counts the changes of `state`, so that a build notices when the index left a state and returned. Absent: 0. */
  readonly epoch?: number;
  /** The index is being dropped, so its states are passed in reverse. */
  readonly isDropped?: true;
  readonly name: string;
  /** The names that the index had before it was renamed. Definitions may still use them. */
  readonly formerNames?: readonly string[];
  /** Why the last build failed. */
  readonly failure?: string;
  readonly isUnique: boolean;
  readonly columns: readonly string[];
}

/** The catalog entry of a table. */
export interface StoredTable {
  readonly id: number;
  readonly name: string;
  readonly columns: readonly StoredColumn[];
  readonly primaryKey: readonly string[];
  readonly indexes: readonly StoredIndex[];
  /** The largest id of an index that was dropped. Ids are not reused. */
  readonly lastDroppedIndexId?: number;
  /** The largest id of a column that was dropped. Ids are not reused, because rows may still hold its values. */
  readonly lastDroppedColumnId?: number;
  readonly ttl?: { readonly column: string; readonly seconds: number };
}

/** Finds a column or an index by its current name or by a former one. */
export function findNamed<T extends StoredColumn | StoredIndex>(all: readonly T[], name: string): T | undefined {
  return all.find((one) => one.name === name || one.formerNames?.includes(name) === true);
}

/** Whether a definition may declare the stored column with `type`. */
export function acceptsType(stored: StoredColumn, type: string): boolean {
  return stored.type === type || (stored.wasRequired === true && stored.type === `${type}?`);
}

/** The largest column id that the table has ever used. */
export function lastColumnId({ columns, lastDroppedColumnId = 0 }: StoredTable): number {
  return Math.max(lastDroppedColumnId, ...columns.map(({ id }) => id));
}
