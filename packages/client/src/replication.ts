/** The operations with which `tessera copy` reads one database and writes another. Applications do not load this file. */
import { fromUtf8 } from '@tessera/base';
import type { ChangeReader, KvPair, Lock, Snapshot } from '@tessera/client-core';
import {
  type FetchPage,
  PAGE_BYTES,
  PipelinedTransaction,
  rangeOf,
  readChanges,
  resolveLocks,
  type WatchContext,
  walk,
  withStop,
} from '@tessera/client-core';
import { RequestRejectedError } from '@tessera/client-core/errors';
import { earlierTs, laterTs, TS_MAX } from '@tessera/codec';
import { sleep } from '@tessera/env';
import type { TableClient } from '@tessera/tables';
import { metadataKey } from '@tessera/tables';
import { storedTables } from '@tessera/tables/catalog';

export type { ChangeReader, PipelinedTransaction };

/** Most transactions that hold locks finish within a few milliseconds. */
const LOCK_POLL_MS = 20;
/** The locks of one large transaction can take this long to resolve. */
const RESOLVE_TIMEOUT_MS = 3600_000;
/** Writes are paused while the locks are scanned, so the stores have little else to do. */
const LOCK_SCANS_PER_STORE = 1024;
/** TiKV limits a page only by its number of keys, which therefore adapts to the size of the values. */
const PAGE_KEYS_FIRST = 32;
const PAGE_KEYS_MAX = 65_536;
/** Pages grow while they arrive within this time, so that they do not time out on a slow link. */
const PAGE_MS = 2000;

export class Replication {
  readonly #client: TableClient;
  readonly #context: WatchContext;

  constructor(client: TableClient, context: WatchContext) {
    this.#client = client;
    this.#context = context;
  }

  /** Reads the changes of all keyspaces after `fromTs`, with their prefixes. The client must have unprefixed keys. */
  changes(kind: 'txn' | 'raw', fromTs: bigint, signal: AbortSignal): ChangeReader {
    return readChanges(this.#context, kind, fromTs, signal);
  }

  /** Reads a range in pages of up to `bytesMax`. A region yields one page for each round trip, so they should be large. */
  async *pages(
    snapshot: Snapshot,
    bounds: Parameters<typeof rangeOf>[1],
    bytesMax: number,
    signal: AbortSignal,
  ): AsyncGenerator<readonly KvPair[], void, undefined> {
    const { txn, env } = this.#context;
    const bytesMin = Math.min(PAGE_BYTES, bytesMax);
    let [keys, bytes, pairBytes] = [PAGE_KEYS_FIRST, bytesMin, 1];
    const fetchPage: FetchPage = async (range, _, stop, pageBytes) => {
      const operation = txn.operation('scan', { signal });
      const limit = Math.min(keys, Math.ceil(pageBytes / pairBytes));
      const beganMs = env.clock.monotonicMs();
      try {
        const shape = { limit, pageBytes, reverse: false, keyOnly: false };
        const page = await snapshot.page(range, shape, operation.with(withStop(operation.limits, stop)));
        const { pairs } = page;
        if (pairs.length === 0) return page;
        pairBytes = pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 1) / pairs.length;
        keys = Math.min(PAGE_KEYS_MAX, Math.max(keys, 16 * pairs.length));
        const isFast = env.clock.monotonicMs() - beganMs < PAGE_MS;
        bytes = isFast
          ? Math.min(bytesMax, bytes + Math.floor(pairBytes * pairs.length))
          : Math.max(bytesMin, bytes >> 1);
        return page;
      } catch (error) {
        // A store rejects a response that is too large, which happens where large values follow small ones.
        if (!(error instanceof RequestRejectedError) || limit === 1) throw error;
        keys = Math.ceil(limit / 16);
        return await fetchPage(range, keys, stop, pageBytes);
      }
    };
    const range = rangeOf(txn.keys, bounds);
    const limit = Number.POSITIVE_INFINITY;
    const plan = { range, reverse: false, limit, pageSize: PAGE_KEYS_MAX, pageBytes: () => bytes, snapshot };
    for await (const { pairs } of walk(txn.route, plan, fetchPage)) yield pairs;
  }

  async begin(bufferBytes: number, signal: AbortSignal): Promise<PipelinedTransaction> {
    const { txn } = this.#context;
    const operation = txn.operation('begin', { signal });
    const both = await Promise.all([txn.timestamp(operation), txn.timestamp(operation)]);
    const [readTs, startTs] = [earlierTs(...both), laterTs(...both)];
    return new PipelinedTransaction(txn, { readTs, startTs, bufferBytes, signal });
  }

  /**
   * Waits until every transaction that has prewritten a key has committed or rolled back. It ignores pessimistic locks,
   * which carry no data. The stores must reject new prewrites meanwhile.
   */
  async awaitLocks(signal: AbortSignal): Promise<void> {
    const { txn, env } = this.#context;
    const hasData = ({ isPessimistic }: Lock): boolean => !isPessimistic;
    for (;;) {
      const operation = txn.operation('resolve locks', { signal, timeoutMs: RESOLVE_TIMEOUT_MS });
      const { oldestAlive } = await resolveLocks(
        txn,
        txn.keys,
        await txn.timestamp(operation),
        operation,
        hasData,
        LOCK_SCANS_PER_STORE,
      );
      if (oldestAlive === TS_MAX) return;
      await sleep(env.clock, LOCK_POLL_MS, signal);
    }
  }

  /** Advances the sequence of every table that generates IDs by `count`. */
  async skipGeneratedIds(count: bigint, signal: AbortSignal): Promise<void> {
    for (const { id, columns } of await storedTables(this.#client, { signal })) {
      if (!columns.some(({ generated }) => generated === 'increment')) continue;
      const key = metadataKey(id, 'sequence');
      await this.#client.transaction(
        async (txn) => {
          const reserved = await txn.get(key);
          const last = reserved === undefined ? '0' : fromUtf8(reserved);
          // What the user of one table has stored must not fail the promotion of the database.
          if (/^-?\d+$/.test(last)) await txn.put(key, `${BigInt(last) + count}`);
        },
        { signal },
      );
    }
  }
}
