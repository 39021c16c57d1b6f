/**
 * Compares batches of rows with their index entries, and corrects the entries. `table.check()` is made of these steps,
 * and so is a batch of an index build that has lost to a writer. A step that corrects entries runs in a pessimistic
 * transaction and locks everything that it reads, so it is safe while other clients write, and busy writers cannot starve it.
 */
import { equalBytes, latin1, successor } from '@tessera/base';
import type { KvPair, Snapshot, StoreRange, Transaction } from '@tessera/client-core';
import { LEASE, readExisting } from '../catalog/catalog.ts';
import { LOCKING, type TableClient } from '../catalog/table-client.ts';
import type { Index, IndexEntry } from '../definition/index-entry.ts';
import type { Layout, Values } from '../definition/layout.ts';
import { TableChangedError } from '../definition/table-errors.ts';

/**
 * Batches start small, so that a small table is never locked as a whole, and double up to the maximum. Larger ones would
 * delay the application of an embedded database, which commits each without yielding.
 */
export const FIRST_BATCH_KEYS = 4;
export const BATCH_KEYS_MAX = 256;
const BATCH_BYTES = 4 * 1024 * 1024; // DRAWN: 500
/** A batch loses to the writers of its rows only through a deadlock or a lost lock. */
const ATTEMPTS = 20;

/** Reads the values of keys from one consistent state: a snapshot, or the newest versions under locks. */
export type Reader = (keys: readonly Uint8Array[]) => Promise<(Uint8Array | undefined)[]>;

export interface IndexMismatch {
  /**
   * `missing`: a row has no entry. `stale`: an entry does not match its row. `dangling`: the row of an entry does not
   * exist. `duplicate`: a row has the same values in a unique index as the row that owns the entry.
   */
  readonly kind: 'missing' | 'stale' | 'dangling' | 'duplicate';
  readonly index: Index;
  /** The key of the entry. */
  readonly key: Uint8Array;
  /** The value that the entry should have, or undefined if it should not exist. */
  readonly value: Uint8Array | undefined;
  /** The rows concerned: none for a dangling entry, two for a duplicate, otherwise one. */
  readonly rows: readonly Values[];
}

export interface Batch {
  readonly snapshot: Snapshot;
  readonly pairs: readonly KvPair[];
}

/** Reads up to `limit` pairs from the start of a range, or fewer if they are large. `rest` is the range that remains. */
export async function readBatch(
  snapshot: Snapshot,
  { start, end }: StoreRange,
  limit: number,
): Promise<{ pairs: KvPair[]; rest: StoreRange | undefined }> {
  const pairs: KvPair[] = [];
  let sizeBytes = 0;
  for await (const pair of snapshot.scan({ start, end, limit })) {
    pairs.push(pair);
    sizeBytes += pair.value.length;
    if (sizeBytes > BATCH_BYTES) break;
  }
  const isLast = pairs.length < limit && sizeBytes <= BATCH_BYTES;
  return { pairs, rest: isLast ? undefined : { start: successor((pairs.at(-1) as KvPair).key), end } };
}

/** Scans a range with a new snapshot for each batch, so that a long scan cannot fall behind the GC safe point. */
export async function* batchesOf(client: TableClient, whole: StoreRange): AsyncGenerator<Batch> {
  let range: StoreRange | undefined = whole;
  for (let limit = FIRST_BATCH_KEYS; range !== undefined; limit = Math.min(2 * limit, BATCH_KEYS_MAX)) {
    const snapshot = await client.snapshot();
    const { pairs, rest } = await readBatch(snapshot, range, limit);
    if (pairs.length > 0) yield { snapshot, pairs };
    range = rest;
  }
}

/** Reads from the snapshot of a batch. It does not read the batch again if it is given the batch's own key objects. */
export function readerOf({ snapshot, pairs }: Batch): Reader {
  return async (keys) =>
    keys.length === pairs.length && keys.every((key, i) => key === pairs[i]?.key)
      ? pairs.map(({ value }) => value)
      : await snapshot.batchGet(keys);
}

/** Finds the entries that the rows with these keys lack in `indexes`. */
export async function auditRows(
  read: Reader,
  layout: Layout,
  indexes: readonly Index[],
  rowKeys: readonly Uint8Array[],
): Promise<IndexMismatch[]> {
  const expected = (await readRows(read, layout, rowKeys)).flatMap((row) => {
    if (row === undefined) return [];
    const handle = layout.handleOf(row);
    return indexes.map((index) => ({ index, row, handle, ...layout.entryOf(index, handle, row) }));
  });
  const stored = await read(expected.map(({ key }) => key));
  const lacking = expected.flatMap((entry, i) => {
    const value = stored[i];
    const owner = value && entry.index.handleOf({ key: entry.key, value });
    return owner !== undefined && equalBytes(owner, entry.handle) ? [] : [{ ...entry, owner }];
  });
  // A unique entry that points to another row makes this row a duplicate only if that row really has the value.
  const taken = lacking.flatMap(({ index, key, owner }) => (owner === undefined ? [] : [{ index, key, owner }]));
  const ownerKeys = taken.map(({ owner }) => layout.rowKey(owner));
  const owners = new Map<string, Values>();
  for (const [i, row] of (await readRows(read, layout, ownerKeys)).entries()) {
    const { index, key, owner } = taken[i] as (typeof taken)[number];
    if (row !== undefined && equalBytes(layout.entryOf(index, owner, row).key, key)) owners.set(latin1(key), row);
  }
  return lacking.map(({ index, key, value, row }): IndexMismatch => {
    const owner = owners.get(latin1(key));
    if (owner !== undefined) return { kind: 'duplicate', index, key, value, rows: [owner, row] };
    owners.set(latin1(key), row);
    return { kind: 'missing', index, key, value, rows: [row] };
  });
}

/** Finds those of `entries` that do not match a row. An entry that has changed since it was scanned is skipped. */
export async function auditEntries(
  read: Reader,
  layout: Layout,
  index: Index,
  entries: readonly IndexEntry[],
): Promise<IndexMismatch[]> {
  // Rows are locked before entries, in the same order as writers lock them.
  const rowKeys = entries.map((entry) => layout.rowKey(index.handleOf(entry)));
  const rows = await readRows(read, layout, rowKeys);
  const current = await read(entries.map(({ key }) => key));
  return entries.flatMap(({ key, value }, i): IndexMismatch[] => {
    const [row, now] = [rows[i], current[i]];
    if (now === undefined || !equalBytes(now, value)) return [];
    if (row === undefined) return [{ kind: 'dangling', index, key, value: undefined, rows: [] }];
    const expected = layout.entryOf(index, layout.handleOf(row), row);
    const isKeyRight = equalBytes(expected.key, key);
    if (isKeyRight && equalBytes(expected.value, value)) return [];
    return [{ kind: 'stale', index, key, value: isKeyRight ? expected.value : undefined, rows: [row] }];
  });
}

/** Runs `audit` under locks, corrects every finding except duplicates in the same transaction, and returns them. */
export function correct(
  client: TableClient,
  layout: Layout,
  audit: (read: Reader) => Promise<IndexMismatch[]>,
): Promise<IndexMismatch[]> {
  return client.transaction(
    async (txn) => {
      const findings = await audit((keys) => txn.batchGetForUpdate(keys));
      const corrections = findings.filter(({ kind }) => kind !== 'duplicate');
      await txn.batchWrite(corrections.map(({ key, value }) => [key, value]));
      requireIndexes(
        txn,
        client,
        layout,
        corrections.map(({ index }) => index),
      );
      return findings;
    },
    { ...LOCKING, maxAttempts: ATTEMPTS },
  );
}

/** Fails the commit if the table or one of the indexes is being dropped, because nothing would delete its entries. */
export function requireIndexes(txn: Transaction, client: TableClient, layout: Layout, written: readonly Index[]): void {
  txn.limitCommit(layout, async () => {
    const snapshot = await client.snapshot();
    const { indexes } = await readExisting(snapshot, layout.name, layout.id);
    if (written.every(({ id }) => indexes.some((one) => one.id === id && !one.isDropped))) return snapshot.ts + LEASE;
    throw new TableChangedError(layout.name, ['one of its indexes was dropped']);
  });
}

async function readRows(read: Reader, layout: Layout, keys: readonly Uint8Array[]): Promise<(Values | undefined)[]> {
  if (keys.length === 0) return [];
  return (await read(keys)).map((value, i) => value && layout.readRow(keys[i] as Uint8Array, value));
}
