/** The stored form of a table definition. */
import type { Generator, OnDelete } from './definition.ts';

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
  /** A migration made the column required. Definitions may still omit it, or declare it with `?`. */
  readonly wasNullable?: true;
  /** The value for inserts that omit the column, as a hexadecimal row that has only this column. */
  readonly default?: string;
  /** A migration is filling the column, which is hidden until it gets this name. */
  readonly becomes?: string;
  /** A migration has dropped the column. It exists again, empty, only for the definitions that still declare it. */
  readonly isRetired?: true;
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
  /** The index covers a hidden column, and will replace the index with this name. */
  readonly becomes?: string;
  /** A definition has added the index to a table that migrations manage, and no step has adopted it. */
  readonly byDefinition?: true;
}

/** An index as a definition declares it. */
export type IndexShape = Pick<StoredIndex, 'name' | 'isUnique' | 'columns'>;

/** The comparisons of two columns. */
type OrderOperator = '=' | '<>' | '<' | '<=' | '>' | '>=';

/** A filter as JSON. A `bigint` is a decimal string, `bytes` are hexadecimal, and a `datetime` is in ISO 8601. */
export type StoredCondition =
  | { readonly and: readonly StoredCondition[] }
  | { readonly or: readonly StoredCondition[] }
  | { readonly not: StoredCondition }
  | { readonly column: string; readonly operator: OrderOperator; readonly other: string }
  | {
      readonly column: string;
      readonly operator: OrderOperator | 'in' | 'like' | 'is null';
      readonly values: readonly (string | number | boolean)[];
    };

/** What a constraint demands of the rows. */
export type ConstraintRule =
  | { readonly kind: 'check'; readonly condition: StoredCondition }
  | {
      readonly kind: 'reference';
      readonly columns: readonly string[];
      readonly table: string;
      readonly onDelete: OnDelete;
    }
  | {
      readonly kind: 'exclusion';
      readonly equal: readonly string[];
      readonly range: readonly [start: string, end: string];
      readonly where?: StoredCondition;
      /** The columns in which `where` allows only one value. They follow `equal` in the index, which so keeps exempt rows apart. */
      readonly fixed?: readonly string[];
    };

export interface StoredConstraint {
  readonly name: string;
  readonly rule: ConstraintRule;
  /** The index that begins with the columns that the rule looks up. It is absent for a check, and if the primary key does. */
  readonly index?: string;
  /** Writers enforce the constraint, but the rows have not been verified. This is the table's epoch when it was added. */
  readonly validatingSince?: number;
}

/** A step of a migration that is rewriting the rows of a table. See `row-rewrite.ts`. */
export interface StoredRewrite {
  /** The epoch of the table in which the rewrite began. */
  readonly id: number;
  readonly migration: string;
  readonly state: 'tracking' | 'sealed' | 'ending';
  /** The writes after which a row must be visited again. */
  readonly tracks: 'inserts' | 'writes';
  /** The id of the column that is being filled. */
  readonly columnId?: number;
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
  /** One name for each dropped column, except for those that releases before `SINCE.migrations` dropped. */
  readonly droppedColumns?: readonly string[];
  /** The names of the indexes that were dropped. */
  readonly droppedIndexes?: readonly string[];
  /** The indexes that migrations have dropped, under each name that they had. */
  readonly droppedShapes?: readonly IndexShape[];
  readonly ttl?: StoredTtl;
  /** The TTL was dropped, so a definition that has one is older than the table. */
  readonly hadTtl?: true;
  readonly rewrite?: StoredRewrite;
  /** It is absent if there are none. */
  readonly constraints?: readonly StoredConstraint[];
  /** The names of the constraints that migrations have dropped. A definition that has one may be older than the table. */
  readonly droppedConstraints?: readonly string[];
  /** The other tables that have a reference to this one, by their names without the namespace. */
  readonly referencedBy?: readonly string[];
  /** Counts the changes of rewrites and constraints. A transaction cannot commit rows that it wrote in another epoch. Absent: 0. */
  readonly epoch?: number;
}

export interface StoredTtl {
  readonly column: string;
  readonly seconds: number;
}

/** Finds a column or an index by its current name or by a former one. */
export function findNamed<T extends StoredColumn | StoredIndex>(all: readonly T[], name: string): T | undefined {
  return all.find((one) => one.name === name || one.formerNames?.includes(name) === true);
}

/** Whether a definition may declare the stored column with `type`. */
export function acceptsType(stored: StoredColumn, type: string): boolean {
  return stored.type === type || ((stored.wasRequired ?? stored.wasNullable) === true && isSameKind(stored.type, type));
}

/** Whether two types are equal, apart from allowing null. */
export function isSameKind(a: string, b: string): boolean {
  return a === b || a === `${b}?` || b === `${a}?`;
}

export function nullableOf(type: string): string {
  return type.endsWith('?') ? type : `${type}?`;
}

/** The columns that applications can use. */
export function visibleColumns({ columns }: StoredTable): StoredColumn[] {
  return columns.filter(({ becomes, isRetired }) => becomes === undefined && isRetired !== true);
}

/** The column that a migration is adding, or that will replace the visible column with its future name. */
export function hiddenColumn({ columns }: StoredTable): (StoredColumn & { readonly becomes: string }) | undefined {
  return columns.find((column): column is StoredColumn & { becomes: string } => column.becomes !== undefined);
}

/** Explains why one of `declared` cannot be used while a migration changes it. Returns undefined if all can. */
export function migrationConflict(table: StoredTable, declared: readonly StoredColumn[]): string | undefined {
  const { rewrite } = table;
  const hidden = hiddenColumn(table);
  if (rewrite === undefined || hidden === undefined) return undefined;
  const replaced = findNamed(table.columns, hidden.becomes);
  const isAffected =
    replaced === undefined
      ? declared.some(({ name }) => name === hidden.becomes)
      : rewrite.state === 'sealed' && declared.some(({ name }) => findNamed(table.columns, name) === replaced);
  if (!isAffected) return undefined;
  const action = replaced === undefined ? 'adding' : 'changing the type of';
  return `migration "${rewrite.migration}" is ${action} column ${hidden.becomes}; await migrate() with a list that has this migration, which finishes it`;
}

/** The largest column id that the table has ever used. */
export function lastColumnId({ columns, lastDroppedColumnId = 0 }: StoredTable): number {
  return Math.max(lastDroppedColumnId, ...columns.map(({ id }) => id));
}
