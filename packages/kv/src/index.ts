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
export type { ConsumeOptions, Consumer } from './consumer.ts';
export type { Collection, Database, KvTable, KvTransaction, TransactionOptions } from './database.ts';
export type { CollectionOptions, Entries, GetOptions, SetOptions } from './entries.ts';
export * from './errors.ts';
export type { Job } from './job.ts';
export type { DeadJob } from './job-store.ts';
export type { Key, KeyPart } from './key-codec.ts';
export type { Entry, Listing, ListOptions, Page } from './listing.ts';
export type { Lock, TryLockOptions, WaitLockOptions } from './lock.ts';
export { type OpenOptions, open } from './open.ts';
export type { EnqueueOptions, Queue, QueueOptions } from './queue.ts';
export type { Schema, SchemaResult } from './schema.ts';
export type { Span, TransactionHandle } from './scope.ts';
export type { KvChange, KvWatch, KvWatchOptions } from './watch.ts';
