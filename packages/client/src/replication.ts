/** The operations with which `tessera copy` reads one database and writes another. Applications do not load this file. */
import { fromUtf8 } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { storedTables } from './table/catalog/catalog.ts';
import type { TableClient } from './table/catalog/table-client.ts';
import { metadataKey } from './table/definition/table-keys.ts';
import { resolveLocks } from './txn/gc.ts';
import type { Lock } from './txn/key-errors.ts';
import { PipelinedTransaction } from './txn/pipelined-transaction.ts';
import type { ChangeReader } from './watch/change-reader.ts';
import { readChanges, type WatchContext } from './watch/open-watch.ts';

export type { ChangeReader, PipelinedTransaction };

/** Most transactions that hold locks finish within a few milliseconds. */
const LOCK_POLL_MS = 20;
/** The locks of one large transaction can take this long to resolve. */
const RESOLVE_TIMEOUT_MS = 3600_000;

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

  async begin(bufferBytes: number, signal: AbortSignal): Promise<PipelinedTransaction> {
    const { txn } = this.#context;
    const operation = txn.operation('begin', { signal });
    const [readTs, startTs] = [await txn.timestamp(operation), await txn.timestamp(operation)];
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
      const { oldestAlive } = await resolveLocks(txn, txn.keys, await txn.timestamp(operation), operation, hasData);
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
          await txn.put(key, `${(reserved === undefined ? 0n : BigInt(fromUtf8(reserved))) + count}`);
        },
        { signal },
      );
    }
  }
}
