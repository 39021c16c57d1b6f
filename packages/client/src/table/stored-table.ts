/** The stored form of a table definition. */

export interface StoredColumn {
  readonly id: number;
  readonly name: string;
  /** The type as it is written in the definition. */
  readonly type: string;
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
}
