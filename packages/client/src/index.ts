/** The TypeScript client of Tessera and TiKV. */
export { Client, type ClientEnv, type ConnectOptions, connect } from './client.ts';
export * from '@tessera/client-core/errors';
export { loadProfile, type ProfileOptions } from './profile.ts';
export type { AtomicBatch, AtomicResult } from '@tessera/client-core';
export type { RawClient } from '@tessera/client-core';
export type { Checksum, CompareAndSwapResult } from '@tessera/client-core';
export type { PutOptions, RangeOptions, RawOptions, ScanOptions, WriteOptions } from '@tessera/client-core';
export type { Bytes } from '@tessera/client-core';
export type { KvPair } from '@tessera/client-core';
export type { RequestTrace } from '@tessera/client-core';
export type { CallOptions } from '@tessera/client-core';
export type { Condition, Test as ColumnTest } from '@tessera/tables';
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
} from '@tessera/tables';
export {
  type Addition,
  type Combination,
  type Comparison,
  type Filter,
  type Operators,
  op,
  type Patch,
} from '@tessera/tables';
export { DuplicateRowError, QueryTooLargeError, MigrationError, TableChangedError } from '@tessera/tables';
export type { IndexInfo, TableInfo } from '@tessera/tables';
export type { Returned, Returning, TableWriteOptions, UpsertOptions } from '@tessera/tables';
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
} from '@tessera/tables';
export type {
  Aggregate,
  Aggregates,
  GroupRow,
  NumericName,
  Result as AggregateResult,
  Results as AggregateResults,
} from '@tessera/tables';
export type { Direction, JoinColumns, PageOptions, Query, QueryPlan, RowPage, Selection } from '@tessera/tables';
export type { IndexBuild } from '@tessera/tables';
export type { TableCheck, TableCheckOptions, TableProblem } from '@tessera/tables';
export type { AnyTable, Table, TableOf } from '@tessera/tables/table';
export type { RowChange, TableChange, TableWatch, TableWatchOptions } from '@tessera/tables';
export type { TlsCertificates } from './tls-options.ts';
export type { GcOptions, GcResult, ResolveLocksOptions } from '@tessera/client-core';
export type { RunOptions } from '@tessera/client-core';
export type { Snapshot } from '@tessera/client-core';
export type { Transaction, TransactionState } from '@tessera/client-core';
export * from '@tessera/client-core/txn-errors';
export type {
  BeginOptions,
  LockKeysOptions,
  LockOptions,
  Priority,
  ReadOptions,
  SnapshotOptions,
  TxnScanOptions,
} from '@tessera/client-core';
export type { Change, DeleteChange, DeleteRangeChange, GapChange, PutChange, RawChange } from '@tessera/client-core';
export type { Watch, WatchOptions, WatchRange } from '@tessera/client-core';
