/** The key-value API for applications: `open`. */
export {
  AbortedError,
  ClientError,
  ClosedError,
  DeadlineExceededError,
  DuplicateRowError,
  InvalidArgumentError,
  jsonColumn,
  ReadConflictError,
  UndeterminedError,
  WriteConflictError,
} from '@tessera/client';
export type {
  JobCounts,
  JobInfo,
  JobListOptions,
  JobPage,
  JobState,
  Key,
  KeyPart,
  RepeatInfo,
} from '@tessera/client/kv-format';
export { UnreadableEntryError } from '@tessera/client/kv-format';
export type { ConsumeOptions, Consumer, StopOptions } from './consumer.ts';
export type { Collection, Database, KvTable, KvTransaction, TransactionOptions } from './database.ts';
export type { CollectionOptions, Entries, GetOptions, SetOptions } from './entries.ts';
export * from './errors.ts';
export type { Job } from './job.ts';
export type { Entry, Listing, ListOptions, Page } from './listing.ts';
export type { Lock, TryLockOptions, WaitLockOptions } from './lock.ts';
export { type OpenOptions, open } from './open.ts';
export type { DeadJob, EnqueueOptions, Queue, QueueOptions, RepeatOptions } from './queue.ts';
export type { Schema, SchemaResult } from './schema.ts';
export type { Span, TransactionHandle } from './scope.ts';
export type { KvChange, KvWatch, KvWatchOptions } from './watch.ts';
