/** The services of one client that its tables and the key-value API (`packages/kv`) share. */

import { setMaxListeners } from 'node:events';
import type { Env } from '@tessera/env';
import type { DirectStore } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import { BatchSizer } from './batch-sizer.ts';
import { CallbackGuard } from './callback-guard.ts';
import { DatabaseClock } from './database-clock.ts';
import { Latches } from './latches.ts';
import { SchemaLeases } from './schema-leases.ts';
import { Sweeper } from './sweeper.ts';
import { uuidGenerator } from './uuid.ts';
import { reserveArguments } from './write-memory.ts';

export class ClientCore {
  readonly clock: DatabaseClock;
  readonly sweeper: Sweeper;
  readonly order: Latches;
  readonly guard: CallbackGuard = new CallbackGuard();
  readonly schemaLeases: SchemaLeases = new SchemaLeases();
  readonly newUuid: () => string;
  /** Aborted with ClosedError when the client closes. */
  readonly closed: AbortSignal;
  readonly #store: DirectStore | undefined;
  #batchSizeMax: number | undefined;

  constructor(
    env: Pick<Env, 'clock' | 'random' | 'log'>,
    pd: PdClient,
    timeoutMs: number,
    closed: AbortSignal,
    store: DirectStore | undefined,
  ) {
    // Each sweep and each lease listens to the signal.
    setMaxListeners(0, closed);
    this.clock = new DatabaseClock(pd, env.clock);
    this.sweeper = new Sweeper(env, closed);
    this.order = new Latches(env.clock, timeoutMs, false, () => this.guard.lockedKeys());
    this.newUuid = uuidGenerator(env.clock, env.random);
    this.closed = closed;
    this.#store = store;
  }

  /** Reserves the memory of a call's copied arguments in an embedded database, or throws OverloadedError. */
  reserveArguments(bytes: number): Disposable | undefined {
    return reserveArguments(this.#store, bytes);
  }

  /** Returns the size to use for a page or batch. No result may depend on it. */
  batchSize(preferred: number): number {
    return this.#batchSizeMax === undefined ? preferred : Math.min(preferred, this.#batchSizeMax);
  }

  /**
   * Large values may follow small ones at any time. An embedded database therefore always reads few at once, which would
   * cost a cluster too many round trips.
   */
  newBatchSizer(): BatchSizer {
    return new BatchSizer(this.batchSize(this.#store === undefined ? 256 : 16));
  }

  /** Makes all pages and batches small, so that tests cross their boundaries with little data. */
  limitBatchSize(sizeMax: number | undefined): void {
    this.#batchSizeMax = sizeMax;
  }
}
