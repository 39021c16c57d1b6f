/**
 * What a client offers to Tessera's other packages beyond the API for applications. It is not published, so it may change
 * with any release. `channels.ts` has the connections to servers.
 */

import type { KeyRange, KeySpan } from '@tessera/base';
import type {
  CallOptions,
  ClientCore,
  DatabaseStamp,
  InternalClient,
  PrefetchHint,
  RangeFence,
  ReadKeys,
  SchemaLeases,
  Snapshot,
  StepQueue,
  Transaction,
  TxnContext,
  WorkSpreader,
} from '@tessera/client-core';
import {
  ContentionManager,
  deleteRange,
  withRangeFence as fenceRanges,
  operationLimits,
  rangeToDelete,
  type StoreRange,
  V1_KEYS,
  visitRange,
} from '@tessera/client-core';
import type { Clock } from '@tessera/env';
import type { RangeCommand } from '@tessera/proto/metapb';
import type { MigrateOptions, Migration, MigrationInfo, MigrationScope, PlainRow, TableInfo } from '@tessera/tables';
import type { Client, ClientEnv } from './client.ts';
import type { KeyLayout } from './client-context.ts';
import { type ClientParts, PARTS } from './client-parts.ts';
import type { Inspector } from './inspector.ts';
import type { Replication } from './replication.ts';

export {
  isInCallbackOf,
  outsideCallbacks,
  runCallback,
  strayCall,
  trackWrites,
  visitRegions,
} from '@tessera/client-core';
export type { EntryWalk } from '@tessera/tables';
export type { InternalClient, KeyLayout, RangeFence };

const txnOf = (client: Client): TxnContext => client[PARTS].watching.txn;

/** Returns how the stores keep the keys of the client. */
export function keyLayoutOf(client: Client): KeyLayout {
  return client[PARTS].context;
}

export function clockOf(client: Client): Clock {
  return client[PARTS].context.env.clock;
}

export function randomBytes(client: Client, length: number): Uint8Array {
  return client[PARTS].context.env.random.fill(new Uint8Array(length));
}

/** Returns the `request_source` of the client's requests to stores. */
export function requestSourceOf(client: Client): string {
  return client[PARTS].context.requestSource;
}

/** Returns the timeout for a call that is given at least `leastMs`. The client's own can be longer, for overloaded stores. */
export function timeoutOf(client: Client, leastMs: number): number {
  return Math.max(leastMs, client[PARTS].context.timeoutMs);
}

/** Returns the client's ports. With them, another client reaches an embedded database on its private network. */
export function portsOf(client: Client): ClientEnv {
  return client[PARTS].context.env;
}

/** What the key-value API shares with the tables of its client. */
export interface SharedServices
  extends Pick<ClientCore, 'closed' | 'newUuid' | 'batchSize' | 'newBatchSizer' | 'reserveArguments' | 'guard'> {
  /** Converts timestamps to the times by which keys expire. */
  readonly clock: Pick<ClientCore['clock'], 'steadyMs' | 'estimateSteadyMs' | 'calendarMs' | 'toCalendarMs'>;
  /** Runs periodic cleanups. */
  readonly sweeper: Pick<ClientCore['sweeper'], 'schedule' | 'reportTo' | 'finishFirstRun' | 'finishAll'>;
  /** Orders overlapping calls on one key. */
  readonly order: Pick<ClientCore['order'], 'run' | 'runBatches'>;
}

export function sharedServicesOf(client: Client): SharedServices {
  return txnOf(client).core;
}

/** Returns the transactions and snapshots that are allowed in the callback of a transaction. */
export function internalClientOf(client: Client): ClientParts<Client>['internal'] {
  return client[PARTS].internal;
}

/** Marks cursors as belonging to one database, and checks that mark. */
export type CursorStamp = Pick<DatabaseStamp, 'add' | 'remove' | 'checkNotRestored'>;

export function cursorStampOf(client: Client): CursorStamp {
  return txnOf(client).stamp;
}

/** Lets schema changes skip their waits in a database that knows all its clients. See `schema-leases.ts`. */
export function setLeaseHolders(client: Client, holders: Pick<SchemaLeases, 'isOnlyClient' | 'revokeOthers'>): void {
  Object.assign(txnOf(client).core.schemaLeases, holders);
}

/**
 * Returns a client for a keyspace, or for unprefixed keys with API V1 if `keyspaceId` is undefined. The latter finds the
 * locks of all keys in either API version. It shares the connections of `client`: do not close it.
 */
export function inKeyspace(client: Client, keyspaceId: number | undefined): Client {
  return keyspaceId === keyLayoutOf(client).keyspaceId ? client : client[PARTS].derive(keyspaceId);
}

/** Returns a client with another `request_source` and its own connections. Closing it leaves `client` open. */
export function withRequestSource(client: Client, name: string, timeoutMs: number): Client {
  return client[PARTS].derive(keyLayoutOf(client).keyspaceId, { name, timeoutMs });
}

/** Calls `visit` with the raw keys of each region, on all stores at once. The client must use API V1. */
export async function visitRawRanges(
  client: Client,
  signal: AbortSignal | undefined,
  visit: (range: StoreRange) => Promise<void>,
): Promise<void> {
  const { router } = txnOf(client);
  await visitRange({ router, keys: V1_KEYS }, 'RawScan', V1_KEYS, operationLimits(router.limits({ signal })), visit);
}

/** Runs a command that changes ranges of store keys, in one order with the transactions that touch them. */
export function withRangeFence<T>(
  client: Client,
  { name, command, ranges, limits }: FenceOptions,
  work: (fence: RangeFence) => Promise<T>,
): Promise<T> {
  const txn = txnOf(client);
  return fenceRanges(txn, { command, ranges, operation: () => txn.operation(name, limits) }, work);
}

interface FenceOptions {
  readonly name: string;
  readonly command: RangeCommand;
  readonly ranges: readonly KeyRange[];
  /** The limits of each step, and of the wait for transactions and other commands. */
  readonly limits: CallOptions;
}

/**
 * Returns a client whose requests ignore range fences, for a command that reads the keys that it holds or has left half
 * changed. It has its own connections, and closing it leaves `client` open.
 */
export function passingFences(client: Client): Client {
  return client[PARTS].derive(keyLayoutOf(client).keyspaceId, { passesRangeFences: true });
}

/** Deletes a range of the client's keys after `prepare`, which runs only if the deletion can be ordered. */
export function deleteRangeAfter(
  client: Client,
  { start, end }: KeySpan,
  prepare: () => Promise<unknown>,
): Promise<void> {
  const txn = txnOf(client);
  return deleteRange(txn, rangeToDelete(txn.keys, start, end), { prepare });
}

/** Makes the client read the definitions of its tables again. Resolves when its commits in flight have ended. */
export function revokeLeases(client: Client): Promise<void> {
  return txnOf(client).core.schemaLeases.revoke();
}

/** Holds GC back at `ts` until the result is disposed. Work that reads one snapshot in several calls needs this. */
export function holdHistory(client: Client, ts: bigint): Disposable {
  return txnOf(client).holds.hold(ts);
}

/** Makes the next read of an old snapshot fetch the GC safe point from PD. */
export function forgetSafePoint(client: Client): void {
  txnOf(client).safePoints.expire();
}

/** Names the key that a transaction contends for, if it conflicts on another one each time. It must use the spreader, if any. */
export function contendFor(txn: Transaction, key: Uint8Array): WorkSpreader | undefined {
  return txn.supervisor instanceof ContentionManager ? txn.supervisor.contendFor(key) : undefined;
}

/** Returns the first key of a small range. */
export function firstKeyIn(snapshot: Snapshot, range: KeySpan): Promise<Uint8Array | undefined> {
  return snapshot.firstKeyIn(range);
}

/** Returns the number of keys in a range, and their size with their values. The stores compute both. */
export async function measureRange(
  client: Client,
  source: Snapshot | Transaction,
  range: KeySpan,
): Promise<{ keys: number; bytes: number }> {
  return await (await import('@tessera/client-core/range-size')).measureRange(txnOf(client), source, range);
}

export type { PrefetchHint, ReadKeys, StepQueue };

/** Returns a queue that runs the overlapping calls of a transaction in order. */
export function newStepQueue(txn: Transaction): StepQueue {
  return txn.newStepQueue();
}

/** Returns a view of a transaction whose scans all ignore the writes that are made from now on. */
export function frozenView(txn: Transaction): ReturnType<Transaction['frozen']> {
  return txn.frozen();
}

/** Returns the reads that report locks instead of resolving them, for the console. */
export async function inspectorOf(client: Client): Promise<Inspector> {
  return new (await import('./inspector.ts')).Inspector(txnOf(client));
}

/** Returns the operations that a copy to another database needs. */
export async function replicationOf(client: Client): Promise<Replication> {
  return new (await import('./replication.ts')).Replication(client, client[PARTS].watching);
}

/** Runs migrations in a table namespace, with the transactions of the key-value API. */
export async function migrateIn<Tx>(
  client: Client,
  scope: MigrationScope<Tx>,
  migrations: readonly Migration<Tx>[],
  options?: MigrateOptions,
): Promise<string[]> {
  return await (await import('@tessera/tables/migrate')).migrate(
    internalClientOf(client),
    txnOf(client),
    scope,
    migrations,
    options,
  );
}

/** Moves tables and the record of their migrations into the namespace `app`. Returns the tables that are left. */
export async function adoptTablesInto(client: Client, app: string, names: readonly string[]): Promise<string[]> {
  return await (await import('@tessera/tables/migrate')).adoptTables(
    internalClientOf(client),
    txnOf(client),
    app,
    names,
  );
}

/** Lists the tables whose names have this prefix, under their names without it. */
export async function tablesIn(client: Client, prefix: string, options?: CallOptions): Promise<TableInfo[]> {
  const tables = await (await import('@tessera/tables/table')).listTables(
    internalClientOf(client),
    txnOf(client),
    options,
    prefix,
  );
  return tables.map((table) => {
    const name = table.name.slice(prefix.length);
    return { ...table, name, definition: { ...table.definition, name } };
  });
}

/** Drops the tables whose names have this prefix. */
export async function dropTablesIn(client: Client, prefix: string): Promise<void> {
  await (await import('@tessera/tables/table')).dropTables(internalClientOf(client), txnOf(client), prefix);
}

/** Lists the migrations of the tables whose names have this prefix. */
export async function migrationsIn(client: Client, prefix: string): Promise<MigrationInfo[]> {
  return await (await import('@tessera/tables/migrate')).listMigrations(
    internalClientOf(client),
    txnOf(client),
    prefix,
  );
}

/** Creates a table as `table.describe()` has described it, unless it exists. */
export async function createDescribed(
  client: Client,
  description: Pick<TableInfo, 'definition' | 'defaults' | 'constraints'>,
): Promise<void> {
  const { createDescribed: create } = await import('@tessera/tables/stored-defaults');
  await create(internalClientOf(client), txnOf(client), description);
}

/** Returns a function that throws InvalidArgumentError or ConstraintError for a row that a table with this definition would reject. */
export async function rowCheckOf(
  definition: TableInfo['definition'],
  constraints: TableInfo['constraints'],
): Promise<(row: PlainRow, keeps: boolean) => unknown> {
  return (await import('@tessera/tables/stored-defaults')).rowCheckOf(definition, constraints);
}
