/** The definitions and types of tables. The code that opens and migrates them has its own entry points, which load on first use. */
export type { TableClient } from './catalog/table-client.ts';
export {
  type AnyDefinition,
  type Collation,
  type ColumnName,
  type Columns,
  type ColumnType,
  defineTable,
  type Generator,
  type Indexes,
  type InputOf,
  type JsonColumn,
  type JsonValue,
  jsonColumn,
  type Key,
  type KeyPrefix,
  type NewRow,
  type OnDelete,
  type PrimaryKey,
  type Row,
  type Shape,
  type TableDefinition,
  type TableExclusion,
  type TableReference,
  type TableTtl,
  type TextColumn,
  textColumn,
  type ValueOf,
} from './definition/definition.ts';
export {
  type Addition,
  type Check,
  type ColumnRef,
  type Combination,
  type Comparison,
  type Filter,
  type Operators,
  op,
  type Patch,
} from './definition/filter.ts';
export type { PlainRow } from './definition/layout.ts';
export type { ConstraintRule, StoredCondition } from './definition/stored-table.ts';
export {
  ConstraintError,
  DuplicateRowError,
  MigrationError,
  QueryTooLargeError,
  TableChangedError,
} from './definition/table-errors.ts';
export type { ConstraintInfo, IndexInfo, TableInfo } from './definition/table-info.ts';
export { metadataKey } from './definition/table-keys.ts';
export type { Returned, Returning, TableWriteOptions, UpsertOptions } from './definition/table-options.ts';
export type { EntryWalk } from './migration/entry-batches.ts';
export type { MigrationScope } from './migration/migration-run.ts';
export type {
  AddIndexOptions,
  BackfillOptions,
  ChangeColumnOptions,
  MigrateOptions,
  Migration,
  MigrationInfo,
  MigrationRow,
  Migrator,
  StepOptions,
  UpdateRowsOptions,
} from './migration/migration-types.ts';
export type {
  Aggregate,
  Aggregates,
  GroupKey,
  GroupRow,
  NumericName,
  Result,
  Results,
  TimeName,
} from './query/aggregate.ts';
export type { PlanAccess, PlanEstimate, QueryPlan } from './query/explain.ts';
export type { Direction, GroupOptions } from './query/group-selection.ts';
export type { ExplainOptions, JoinColumns, PageOptions, Query, RowPage, Selection } from './query/query.ts';
export type { IndexBuild } from './schema/index-build.ts';
export type { ConstraintViolation, TableCheck, TableCheckOptions, TableProblem } from './schema/table-check.ts';
export type { RowChange, TableChange, TableWatch, TableWatchOptions } from './table-watch.ts';
