/**
 * Generated column values. A table has one sequence, from which each client reserves blocks of ids in transactions of
 * their own, so that concurrent inserts do not conflict. Blocks are as small as possible and grow only while they are
 * used up quickly, which keeps the gaps after a restart small.
 */
import { fromUtf8 } from '@tessera/base';
import type { CallOptions, Transaction, TxnEnv } from '@tessera/client-core';
import { AbortedError } from '@tessera/client-core/errors';
import { orAborted } from '@tessera/env';
import type { Layout } from '../definition/layout.ts';
import { metadataKey, rangeOfPrefix, readOrderedInt } from '../definition/table-keys.ts';
import type { LiveTable } from './live-table.ts';
import { LOCKING, type TableClient } from './table-client.ts';

const BLOCK_MAX = 4096;
/** A block that is used up within this time is followed by one of twice the size. */
const BUSY_MS = 1000;

export class IdGenerator {
  readonly #client: TableClient;
  readonly #env: TxnEnv;
  /** The reserved ids are `[#next, #end)`. */
  #next = 1n;
  #end = 1n;
  #blockSize = 1;
  #reservedMs = Number.NEGATIVE_INFINITY;
  /** The first id of the current block. */
  #start = 1n;
  /** The number of ids for which calls are waiting. One block serves them all. */
  #wanted = 0;
  /** Resolves when all calls so far have their ids, or have failed. */
  #tail: Promise<unknown> = Promise.resolve();

  constructor(client: TableClient, env: TxnEnv) {
    this.#client = client;
    this.#env = env;
  }

  /** Returns the first of `count` consecutive ids. They ascend in the order of the calls. */
  async take(table: LiveTable, count: number, options: CallOptions): Promise<bigint> {
    const earlier = this.#tail;
    const done = Promise.withResolvers<void>();
    this.#tail = earlier.then(() => done.promise);
    this.#wanted += count;
    try {
      // The failure of another call, such as its timeout, is not this call's failure.
      await awaitOther(earlier, options);
      while (this.#end - this.#next < count) await this.#reserve(table, options);
      const first = this.#next;
      this.#next += BigInt(count);
      return first;
    } finally {
      this.#wanted -= count;
      done.resolve();
    }
  }

  /** Skips the ids up to one that the application has chosen itself. */
  observe(id: bigint): void {
    if (id >= this.#next) this.#next = id + 1n;
  }

  /** Abandons the block of `id`, because another client has inserted a row with one of its ids. */
  discard(id: bigint): void {
    if (id >= this.#start) this.#end = this.#next;
  }

  /** Takes three round trips: a timestamp, all reads, and the commit. */
  async #reserve(table: LiveTable, options: CallOptions): Promise<void> {
    const isBusy = this.#env.clock.monotonicMs() - this.#reservedMs < BUSY_MS;
    this.#blockSize = isBusy ? Math.min(2 * this.#blockSize, BLOCK_MAX) : 1;
    const cached = table.cachedLayout;
    const current = Promise.resolve(table.layout(options));
    current.catch(() => {});
    const { start, end } = await this.#client.transaction(
      async (txn) => {
        txn.lockAtStart();
        let start = await this.#firstFree(txn, cached);
        const layout = await current;
        // The table was dropped and created again.
        if (layout.id !== cached.id) start = await this.#firstFree(txn, layout);
        if (start < this.#next) start = this.#next;
        const end = start + BigInt(Math.max(this.#wanted, this.#blockSize));
        await txn.put(metadataKey(layout.id, 'sequence'), String(end - 1n));
        return { start, end };
      },
      // Locking queues the clients, which would otherwise exhaust their attempts on this one key. It also orders their commits.
      { ...options, ...LOCKING, causalConsistency: true },
    );
    // A block that continues the previous one keeps the ids that were left in it.
    if (start !== this.#end) {
      this.observe(start - 1n);
      this.#start = start;
    }
    this.#end = end;
    this.#reservedMs = this.#env.clock.monotonicMs();
  }

  /** Locks the sequence. Rows that were imported, or inserted with an explicit id, advance it too. */
  async #firstFree(txn: Transaction, { id, rowPrefix }: Layout): Promise<bigint> {
    const [reserved, lastUsed] = await Promise.all([
      txn.getForUpdate(metadataKey(id, 'sequence')),
      largestId(txn, rowPrefix),
    ]);
    const lastReserved = reserved === undefined ? 0n : BigInt(fromUtf8(reserved));
    return (lastUsed > lastReserved ? lastUsed : lastReserved) + 1n;
  }
}

async function largestId(txn: Transaction, rowPrefix: Uint8Array): Promise<bigint> {
  for await (const { key } of txn.scan({ ...rangeOfPrefix(rowPrefix), reverse: true, limit: 1, keyOnly: true }))
    return readOrderedInt(key, rowPrefix.length);
  return 0n;
}

async function awaitOther(reserving: Promise<unknown>, { signal }: CallOptions): Promise<void> {
  try {
    await orAborted(reserving, signal);
  } catch (cause) {
    throw new AbortedError('insert was aborted', { cause });
  }
}
