/** The batches of `updateEntries`. The key-value API supplies the key range and the meaning of its values. */
import { concatBytes, fromHex, must, successor, toHex } from '@tessera/base';
import type { KvPair, StoreRange, Transaction, TxnContext } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import type { Progress } from './migration-record.ts';
import { BATCH_BYTES, BATCH_MS, BATCH_ROWS, failureOf } from './row-rewrite.ts';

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

/** The pass ends at the last key that exists when it begins, so writers cannot keep it running. */
export async function entryRange<Tx>(txn: Transaction, { prefix, range }: EntryWalk<Tx>): Promise<Progress['range']> {
  const suffixOf = (key: Uint8Array): string => toHex(key.subarray(prefix.length));
  for await (const { key } of txn.scan({ ...range, reverse: true, limit: 1, keyOnly: true })) {
    return [suffixOf(range.start), suffixOf(successor(key))];
  }
  return undefined;
}

/** Visits the next entries. Each further `attempt` visits half as many. Throws RewriteFailure. */
export async function visitBatch<Tx>(
  { core, env }: TxnContext,
  txn: Transaction,
  tx: Tx,
  walk: EntryWalk<Tx>,
  { range, ...progress }: Progress,
  attempt: number,
): Promise<Progress> {
  const [first, last] = must(range, 'a pass over entries has a range');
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
  const endMs = env.clock.monotonicMs() + BATCH_MS;
  let [count, next] = [0, end];
  for (const pair of pairs) {
    next = successor(pair.key);
    try {
      await walk.visit(tx, pair);
      const [ahead] = txn.readView({ start: next, end }).writes;
      if (ahead !== undefined) {
        throw new InvalidArgumentError(
          `the callback wrote ${walk.describe(ahead.key)}, which the step would visit later; write to another prefix`,
        );
      }
    } catch (cause) {
      throw failureOf(walk.describe(pair.key), cause);
    }
    count++;
    if (env.clock.monotonicMs() >= endMs) break;
  }
  // A callback that only copies an entry must not miss a concurrent change of it.
  await txn.lockKeys(pairs.slice(0, count).map(({ key }) => key));
  const start =
    count === pairs.length && count < limit && sizeBytes <= BATCH_BYTES
      ? last
      : toHex(next.subarray(walk.prefix.length));
  return { ...progress, rows: progress.rows + count, ...(start !== last && { range: [start, last] }) };
}
