/** The key-value API for applications: `open`. */
export { type ErrorDetails, TesseraError } from '@tessera/base';
export type {
  Aggregate,
  AggregateResult,
  AggregateResults,
  Aggregates,
  AnyDefinition,
  AnyTable,
  BackfillOptions,
  CallOptions,
  Changes,
  Client,
  Collation,
  ColumnGenerator,
  ColumnName,
  Columns,
  ColumnTest,
  ColumnType,
  Condition,
  Conflict,
  ConnectOptions,
  DeadlockLink,
  Direction,
  GroupRow,
  IndexBuild,
  Indexes,
  IndexInfo,
  JoinColumns,
  JsonColumn,
  JsonValue,
  MigrateOptions,
  Migration,
  MigrationInfo,
  MigrationRow,
  Migrator,
  NewRow,
  NumericName,
  PageOptions,
  PrimaryKey,
  Query,
  QueryPlan,
  Returned,
  Returning,
  Row,
  RowChange,
  RowKey,
  RowPage,
  Selection,
  Table,
  TableChange,
  TableCheck,
  TableCheckOptions,
  TableDefinition,
  TableInfo,
  TableProblem,
  TableTtl,
  TableWatch,
  TableWatchOptions,
  TableWriteOptions,
  Transaction,
  UpdateRowsOptions,
  UpsertOptions,
  ValueOf,
  WatchOptions,
  WatchRange,
} from '@tessera/client';
export {
  AbortedError,
  AlreadyExistsError,
  ClientError,
  ClosedError,
  CrossRegionError,
  DeadlineExceededError,
  DeadlockError,
  DiskFullError,
  DuplicateRowError,
  InvalidArgumentError,
  jsonColumn,
  KeyLockedError,
  LockWaitTimeoutError,
  MigrationError,
  OverloadedError,
  ReadConflictError,
  RegionUnavailableError,
  RequestRejectedError,
  ServerBusyError,
  SnapshotTooOldError,
  TableChangedError,
  TransactionAbortedError,
  TransactionEndedError,
  TransactionError,
  TxnTooLargeError,
  UndeterminedError,
  WatchTooFarBehindError,
  WriteConflictError,
} from '@tessera/client';
export { EmbeddedError } from '@tessera/client/embedded-error';
export type { ConsoleOptions } from '@tessera/embedded';
export type { Env } from '@tessera/env';
export type {
  JobCounts,
  JobInfo,
  JobListOptions,
  JobPage,
  JobState,
  Key,
  KeyPart,
  RepeatInfo,
} from '@tessera/kv-format';
export { UnreadableEntryError } from '@tessera/kv-format';
export type { ConsumeOptions, Consumer, StopOptions } from './consumer.ts';
export type { Collection, Database, KvMigration, KvTable, KvTransaction, TransactionOptions } from './database.ts';
export type { CollectionOptions, Entries, GetOptions, SetOptions } from './entries.ts';
export * from './errors.ts';
export type { Job } from './job.ts';
export type { Entry, Listing, ListOptions, Page } from './listing.ts';
export type { Lock, TryLockOptions, WaitLockOptions } from './lock.ts';
export { type OpenOptions, open } from './open.ts';
export type { DeadJob, EnqueueOptions, Queue, QueueOptions, RepeatOptions } from './queue.ts';
export type { Schema, SchemaResult } from './schema.ts';
export type { FailedJob, Span, TransactionHandle } from './scope.ts';
export type { KvChange, KvWatch, KvWatchOptions } from './watch.ts';
