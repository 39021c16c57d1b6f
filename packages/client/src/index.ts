/** The TypeScript client of Tessera and TiKV. */
export { Client, type ClientEnv, type ConnectOptions, connect } from './client.ts';
export * from './common/errors.ts';
export { loadProfile, type ProfileOptions } from './profile.ts';
export type { AtomicBatch, AtomicResult } from './raw/raw-atomic.ts';
export type { RawClient } from './raw/raw-client.ts';
export type { Checksum, CompareAndSwapResult } from './raw/raw-commands.ts';
export type { PutOptions, RangeOptions, RawOptions, ScanOptions, WriteOptions } from './raw/raw-options.ts';
export type { Bytes } from './routing/key-arguments.ts';
export type { KvPair } from './routing/kv-pair.ts';
export type { RequestTrace } from './routing/request-trace.ts';
export type { CallOptions } from './routing/router.ts';
export type { Condition, Test as ColumnTest } from './table/definition/condition.ts';
export {
  type AnyDefinition,
  type Changes,
  type Collation,
  type ColumnName,
  type Columns,
  type ColumnType,
  defineTable,
  type Generator as ColumnGenerator,
  type Indexes,
  type JsonColumn,
  type JsonValue,
  jsonColumn,
  type Key as RowKey,
  type KeyPrefix,
  type NewRow,
  type PrimaryKey,
  type Row,
  type Shape as TableShape,
  type TableDefinition,
  type TableTtl,
  type TextColumn,
  textColumn,
  type ValueOf,
} from './table/definition/definition.ts';
export {
  type Addition,
  type Combination,
  type Comparison,
  type Filter,
  type Operators,
  op,
  type Patch,
} from './table/definition/filter.ts';
export * from './table/definition/table-errors.ts';
export type { IndexInfo, TableInfo } from './table/definition/table-info.ts';
export type { Returned, Returning, TableWriteOptions, UpsertOptions } from './table/definition/table-options.ts';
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
} from './table/migration/migration-types.ts';
export type {
  Aggregate,
  Aggregates,
  GroupRow,
  NumericName,
  Result as AggregateResult,
  Results as AggregateResults,
} from './table/query/aggregate.ts';
export type { Direction, JoinColumns, PageOptions, Query, QueryPlan, RowPage, Selection } from './table/query/query.ts';
export type { IndexBuild } from './table/schema/index-build.ts';
export type { TableCheck, TableCheckOptions, TableProblem } from './table/schema/table-check.ts';
export type { AnyTable, Table, TableOf } from './table/table.ts';
export type { RowChange, TableChange, TableWatch, TableWatchOptions } from './table/table-watch.ts';
export type { TlsCertificates } from './tls-options.ts';
export type { GcOptions, GcResult, ResolveLocksOptions } from './txn/gc.ts';
export type { RunOptions } from './txn/run-transaction.ts';
export type { Snapshot } from './txn/snapshot.ts';
export type { Transaction, TransactionState } from './txn/transaction.ts';
export * from './txn/txn-errors.ts';
export type {
  BeginOptions,
  LockKeysOptions,
  LockOptions,
  Priority,
  ReadOptions,
  SnapshotOptions,
  TxnScanOptions,
} from './txn/txn-options.ts';
export type { Change, DeleteChange, DeleteRangeChange, GapChange, PutChange, RawChange } from './watch/change.ts';
export type { Watch, WatchOptions, WatchRange } from './watch/watch.ts';
