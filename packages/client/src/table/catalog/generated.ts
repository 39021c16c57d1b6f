/**
 * Generated column values. A table has one sequence, from which each client reserves blocks of ids in transactions of
 * their own, so that concurrent inserts do not conflict. Blocks are as small as possible and grow only while they are
 * used up quickly, which keeps the gaps after a restart small.
 */
import { fromUtf8 } from '@tessera/base';
import { orAborted } from '@tessera/env';
import { AbortedError } from '../../common/errors.ts';
import type { CallOptions } from '../../routing/router.ts';
import type { TxnEnv } from '../../txn/txn-context.ts';
import type { Layout } from '../definition/layout.ts';
import { metadataKey, rangeOfPrefix, readOrderedInt } from '../definition/table-keys.ts';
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
  #reserving: Promise<void> | undefined;

  constructor(client: TableClient, env: TxnEnv) {
    this.#client = client;
    this.#env = env;
  }

  /** Returns the first of `count` consecutive ids. */
  async take(layout: Layout, count: number, options: CallOptions): Promise<bigint> {
    while (this.#end - this.#next < count) {
      // The failure of another call, such as its timeout, is not this call's failure.
      if (this.#reserving !== undefined) await awaitOther(this.#reserving, options);
      else {
        const reserving = this.#reserve(layout, count, options).finally(() => (this.#reserving = undefined));
        this.#reserving = reserving.catch(() => {});
        await reserving;
      }
    }
    const first = this.#next;
    this.#next += BigInt(count);
    return first;
  }

  /** Skips the ids up to one that the application has chosen itself. */
  observe(id: bigint): void {
    if (id >= this.#next) this.#next = id + 1n;
  }

  /** Abandons the current block, because another client has inserted a row with one of its ids. */
  discard(): void {
    this.#end = this.#next;
  }

  async #reserve(layout: Layout, count: number, options: CallOptions): Promise<void> {
    const isBusy = this.#env.clock.monotonicMs() - this.#reservedMs < BUSY_MS;
    this.#blockSize = isBusy ? Math.min(2 * this.#blockSize, BLOCK_MAX) : 1;
    const size = BigInt(Math.max(count, this.#blockSize));
    const key = metadataKey(layout.id, 'sequence');
    // Locking queues the clients, which would otherwise exhaust their attempts on this one key.
    const first = await this.#client.transaction(
      async (txn) => {
        const reserved = await txn.getForUpdate(key);
        let next = reserved === undefined ? 1n : BigInt(fromUtf8(reserved)) + 1n;
        // Rows that were imported, or inserted with an explicit id, advance the sequence.
        for await (const row of txn.scan({
          ...rangeOfPrefix(layout.rowPrefix),
          reverse: true,
          limit: 1,
          keyOnly: true,
        })) {
          this.observe(readOrderedInt(row.key, layout.rowPrefix.length));
        }
        if (next < this.#next) next = this.#next;
        await txn.put(key, String(next + size - 1n));
        return next;
      },
      { ...options, ...LOCKING },
    );
    this.observe(first - 1n);
    this.#end = first + size;
    this.#reservedMs = this.#env.clock.monotonicMs();
  }
}

async function awaitOther(reserving: Promise<void>, { signal }: CallOptions): Promise<void> {
  try {
    await orAborted(reserving, signal);
  } catch (cause) {
    throw new AbortedError('insert was aborted', { cause });
  }
}
