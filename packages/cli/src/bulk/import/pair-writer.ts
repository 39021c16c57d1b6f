/** Writes the key-value pairs of an import: large batches by SST ingestion, and a small import by ordinary writes. */

import type { LoadOptions, Pair, PairLoader } from '@tessera/backup';
import { latin1, runConcurrently, TesseraError } from '@tessera/base';
import type { Client } from '@tessera/client';
import { clockOf } from '@tessera/client/extension';

import type { Clock } from '@tessera/env';

/** The size of a batch. Below it, ordinary writes are as fast as SST ingestion. */
const LOAD_BYTES = 32 * 1024 * 1024;
/** Bounds the memory of a batch of tiny pairs, each of which costs a few hundred bytes as objects. */
const LOAD_PAIRS = 1_000_000;
const TXN_PAIRS = 500;
/** Transactions run concurrently, because each spends most of its time waiting for disks. */
const TXNS_AT_ONCE = 8;
/**
 * Ingestion needs every replica. A restarting store is back within this time, and ordinary writes need only a quorum.
 */
const WAIT_LIMIT_MS = 30_000;
/** The transactions that use the keys of a batch wait with it. */
const FENCED_WAIT_LIMIT_MS = 5000;
/** After a failure, SST ingestion is tried again when this time has passed. */
const WITHOUT_TABLES_MS = 120_000;

export interface PairWriterOptions extends Pick<LoadOptions, 'raw' | 'ttlSeconds' | 'signal'> {
  /** Called with the reason when the writer falls back to ordinary writes. */
  readonly slower: (why: string) => void;
}

export class PairWriter {
  pairs = 0;
  bytes = 0;
  readonly #client: Client;
  readonly #options: PairWriterOptions;
  readonly #loader: Pick<PairLoader, 'load' | 'close'>;
  readonly #clock: Clock;
  #waiting: Pair[] = [];
  #waitingBytes = 0;
  #tablesFromMs = Number.NEGATIVE_INFINITY;

  constructor(client: Client, options: PairWriterOptions, loader: Pick<PairLoader, 'load' | 'close'>) {
    this.#client = client;
    this.#options = options;
    this.#loader = loader;
    this.#clock = clockOf(client);
  }

  static async open(client: Client, options: PairWriterOptions): Promise<PairWriter> {
    const { PairLoader } = await import('@tessera/backup');
    const waitLimitMs = options.raw === true ? WAIT_LIMIT_MS : FENCED_WAIT_LIMIT_MS;
    return new PairWriter(client, options, new PairLoader(client, { ...options, waitLimitMs }));
  }

  /** Returns true when the batch is full and {@link load} must be called. */
  add(pair: Pair): boolean {
    this.#waiting.push(pair);
    this.#waitingBytes += pair.key.length + pair.value.length;
    return this.#waitingBytes >= LOAD_BYTES || this.#waiting.length >= LOAD_PAIRS;
  }

  /** Adds the pairs, and loads each batch that they fill. `onLoaded` receives the total size of the loaded batches. */
  async addAll(pairs: Iterable<Pair>, onLoaded?: (bytes: number) => void): Promise<void> {
    for (const pair of pairs) {
      if (!this.add(pair)) continue;
      await this.load();
      onLoaded?.(this.bytes);
    }
  }

  async load(): Promise<void> {
    const pairs = this.#take();
    if (this.#clock.monotonicMs() >= this.#tablesFromMs) {
      try {
        await this.#loader.load(pairs);
        return;
      } catch (error) {
        const code = error instanceof TesseraError ? error.code : undefined;
        if (code !== 'Backup:Failed' && code !== 'Backup:Refused') throw error;
        this.#options.slower((error as TesseraError).message);
        // A rejection is permanent: for example, the user may write but not ingest SST files.
        const isPermanent = code === 'Backup:Refused';
        this.#tablesFromMs = isPermanent ? Number.POSITIVE_INFINITY : this.#clock.monotonicMs() + WITHOUT_TABLES_MS;
      }
    }
    await this.#write(pairs);
  }

  #take(): Pair[] {
    const waiting = this.#waiting;
    this.pairs += waiting.length;
    this.bytes += this.#waitingBytes;
    this.#waiting = [];
    this.#waitingBytes = 0;
    return waiting;
  }

  async finish(): Promise<void> {
    if (this.pairs > 0) await this.load();
    else await this.#write(this.#take());
  }

  async #write(all: readonly Pair[]): Promise<void> {
    const { raw = false, ttlSeconds, signal } = this.#options;
    // Concurrent writes have no order, so only the last pair of each key is written.
    const pairs = [...new Map(all.map((pair) => [latin1(pair.key), pair])).values()];
    if (raw) {
      const ttl = ttlSeconds === undefined ? {} : { ttlSeconds };
      await this.#client.raw.batchPut(
        pairs.map(({ key, value }) => [key, value] as const),
        ttl,
      );
      return;
    }
    const groups = Array.from({ length: Math.ceil(pairs.length / TXN_PAIRS) }, (_, i) =>
      pairs.slice(i * TXN_PAIRS, (i + 1) * TXN_PAIRS),
    );
    await runConcurrently(groups, TXNS_AT_ONCE, async (group) => {
      signal?.throwIfAborted();
      await this.#client.transaction(async (txn) => {
        for (const { key, value } of group) await txn.put(key, value);
      });
    });
  }

  close(): void {
    this.#loader.close();
  }
}
