/**
 * The batches of `updateEntries`. The key-value API supplies the key range and the meaning of its values.
 *
 * Applications can create entries that a pass has already left behind. Each batch therefore commits a marker for every
 * entry that it visits, and further passes visit the entries without one. The markers are deleted when the step ends.
 */
import { createHash } from 'node:crypto';
import { concatBytes, fromHex, must, prefixEnd, successor, toHex, utf8 } from '@tessera/base';
import type { KvPair, StoreRange, Transaction, TxnContext } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import type { TableClient } from '../catalog/table-client.ts';
import type { Progress } from './migration-record.ts';
import { BATCH_BYTES, BATCH_MS, BATCH_ROWS, failureOf } from './row-rewrite.ts';

/** A step ends with the first pass that finds nothing, or with this one, so that writers cannot keep it running. */
const PASSES_MAX = 4;
const MARKER_HASH_BYTES = 16;
const MARKER = Uint8Array.of(1);
/** The number of markers that one transaction deletes. */
const MARKERS_AT_ONCE = 2048; // DRAWN: 2

export interface EntryWalk<Tx> {
  /** The prefix as the application wrote it. */
  readonly label: string;
  /** The bytes with which all keys of `range` begin. */
  readonly prefix: Uint8Array;
  readonly range: StoreRange;
  /** Names an entry in an error message. */
  describe(key: Uint8Array): string;
  /** Calls the application's callback, and resolves when all its writes are in the transaction. */
  visit(tx: Tx, pair: KvPair): Promise<void>;
}

/** Returns the first progress, or undefined if there are no entries. */
export async function beginEntries<Tx>(
  txn: Transaction,
  walk: EntryWalk<Tx>,
): Promise<Pick<Progress, 'phase' | 'isInPlace' | 'visits'> | undefined> {
  const range = await entryRange(txn, walk);
  const id = txn.startTs.toString(36);
  return range && { phase: 'entries', isInPlace: true, visits: { id, pass: 1, rowsBefore: 0, range } };
}

/** A pass ends at the last key that exists when it begins. */
async function entryRange<Tx>(txn: Transaction, { prefix, range }: EntryWalk<Tx>): Promise<Progress['range']> {
  const suffixOf = (key: Uint8Array): string => toHex(key.subarray(prefix.length));
  for await (const { key } of txn.scan({ ...range, reverse: true, limit: 1, keyOnly: true })) {
    return [suffixOf(range.start), suffixOf(successor(key))];
  }
  return undefined;
}

/**
 * Visits the next entries. Each further `attempt` visits half as many. `txn` is serializable, so a callback that only
 * copies an entry misses no concurrent change of it. Throws RewriteFailure.
 */
export async function visitBatch<Tx>(
  { core, env }: TxnContext,
  txn: Transaction,
  tx: Tx,
  walk: EntryWalk<Tx>,
  { range, ...progress }: Progress,
  attempt: number,
  home: Uint8Array,
): Promise<Progress> {
  const { visits } = progress;
  const pass = range ?? visits?.range ?? (await entryRange(txn, walk));
  if (pass === undefined) return { ...progress, phase: 'cleanup' };
  const [first, last] = pass;
  const keyOf = (suffix: string): Uint8Array => concatBytes(walk.prefix, must(fromHex(suffix), 'a stored key'));
  const end = keyOf(last);
  const limit = Math.ceil(core.batchSize(BATCH_ROWS) / 2 ** attempt);
  const pairs: KvPair[] = [];
  let sizeBytes = 0;
  for await (const pair of txn.scan({ start: keyOf(first), end, limit })) {
    pairs.push(pair);
    sizeBytes += pair.value.length;
    if (sizeBytes > BATCH_BYTES) break;
  }
  const markers = visits && markersOf(home, visits.id);
  const areVisited = async (keys: readonly { readonly key: Uint8Array }[]): Promise<readonly unknown[]> =>
    markers === undefined || visits?.pass === 1
      ? []
      : await txn.batchGet(keys.map(({ key }) => markerOf(markers, key)));
  const skips = await areVisited(pairs);
  const visited: Uint8Array[] = [];
  const endMs = env.clock.monotonicMs() + BATCH_MS;
  let [count, next] = [0, end];
  for (const pair of pairs) {
    next = successor(pair.key);
    if (skips[count++] !== undefined) continue;
    try {
      await walk.visit(tx, pair);
      const writes = txn.writesIn({ start: next, end });
      const found = writes.length === 0 ? [] : await areVisited(writes);
      const ahead = writes.find((_, i) => found[i] === undefined);
      if (ahead !== undefined) {
        throw new InvalidArgumentError(
          `the callback wrote ${walk.describe(ahead.key)}, which the step would visit later; write to another prefix`,
        );
      }
    } catch (cause) {
      throw failureOf(walk.describe(pair.key), cause);
    }
    visited.push(pair.key);
    if (env.clock.monotonicMs() >= endMs) break;
  }
  if (markers !== undefined) {
    // What the callback itself creates is already up to date.
    const keys = [...visited, ...txn.writesIn(walk.range).map(({ key }) => key)];
    await txn.batchPut(keys.map((key) => [markerOf(markers, key), MARKER] as const));
  }
  const start =
    count === pairs.length && count < limit && sizeBytes <= BATCH_BYTES
      ? last
      : toHex(next.subarray(walk.prefix.length));
  const rows = progress.rows + visited.length;
  if (start !== last) {
    const rest = { range: [start, last] } as const;
    return { ...progress, rows, ...(visits ? { visits: { ...visits, ...rest } } : rest) };
  }
  const isLast = visits === undefined || visits.pass === PASSES_MAX || (visits.pass > 1 && rows === visits.rowsBefore);
  if (isLast) return { ...progress, rows, phase: 'cleanup' };
  // The next batch finds the range, because this transaction's snapshot is older than its callbacks.
  return { ...progress, rows, visits: { id: visits.id, pass: visits.pass + 1, rowsBefore: rows } };
}

/** `home` is a metadata key of the migrations' table, so no stored `id` leads out of its namespace. */
function markersOf(home: Uint8Array, id: string): Uint8Array {
  return concatBytes(home, utf8(`/${id}/`));
}

function markerOf(prefix: Uint8Array, key: Uint8Array): Uint8Array {
  return concatBytes(prefix, createHash('sha256').update(key).digest().subarray(0, MARKER_HASH_BYTES));
}

/** Call only after the step has taken effect or was cancelled. */
export async function deleteMarkers(client: TableClient, id: string, home: Uint8Array): Promise<void> {
  const prefix = markersOf(home, id);
  for (let from: Uint8Array | undefined = prefix; from !== undefined;) {
    const range = { start: from, end: prefixEnd(prefix), limit: MARKERS_AT_ONCE, keyOnly: true };
    from = await client.transaction(async (txn): Promise<Uint8Array | undefined> => {
      const keys = await Array.fromAsync(txn.scan(range), ({ key }) => key);
      for (const key of keys) await txn.delete(key);
      return keys[MARKERS_AT_ONCE - 1];
    });
  }
}
