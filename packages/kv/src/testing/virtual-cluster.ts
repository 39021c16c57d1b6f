// biome-ignore-all lint/style/noRestrictedImports: the test driver waits for a real event-loop iteration
/** A placement driver and a store on an in-memory network, with a clock that only the test advances. */

import { setImmediate } from 'node:timers/promises';
import { coreOf } from '@tessera/client/testing/internals';
import { createMemoryEnv, type MemoryEnv } from '@tessera/env/memory';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { type Database, scopeOf } from '../database.ts';
import { type OpenOptions, open } from '../open.ts';

export class VirtualCluster {
  readonly env: MemoryEnv;
  /** The errors of background work. */
  readonly errors: unknown[] = [];
  readonly #parts = new AsyncDisposableStack();

  readonly #batchSize: number | undefined;

  private constructor(seed: number, batchSize: number | undefined) {
    this.#batchSize = batchSize;
    this.env = createMemoryEnv({ seed });
  }

  /** `batchSize` limits the pages and batches of all handles. */
  static async start(seed = 1, batchSize?: number, api: 'V1' | 'V2' = 'V1'): Promise<VirtualCluster> {
    const cluster = new VirtualCluster(seed, batchSize);
    cluster.#parts.use(await cluster.run(InProcessCluster.start({ env: cluster.env, api })));
    return cluster;
  }

  /** Each handle has its own client, like a process of its own. */
  async open(options: OpenOptions = {}): Promise<Database> {
    const onError = (error: unknown): void => void this.errors.push(error);
    const db = await open('tessera://127.0.0.1:2379', { env: this.env, onError, ...options });
    coreOf(scopeOf(db).context.client).limitBatchSize(this.#batchSize);
    this.#parts.defer(() => db.close());
    return db;
  }

  /** Cuts off a handle as `kill -9` would: nothing that it has begun is completed or released. */
  crash(db: Database): void {
    void scopeOf(db).context.client.close();
  }

  /** Awaits `work`, and advances the clock only while nothing else can run. */
  async run<T>(work: Promise<T>, stepMs = 10): Promise<T> {
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    work.then(done, done);
    const limitMs = this.env.clock.monotonicMs() + 600_000;
    for (await setImmediate(); !isDone; await setImmediate()) {
      if (this.env.clock.monotonicMs() > limitMs) throw new Error('the work did not finish in ten virtual minutes');
      this.env.clock.advance(stepMs);
    }
    return await work;
  }

  /** The stored keys of all namespaces, as section letters. */
  async storedSections(db: Database): Promise<string> {
    let letters = '';
    const snapshot = await scopeOf(db).context.client.snapshot();
    for await (const { key } of snapshot.scan()) letters += String.fromCharCode(key[key.indexOf(0) + 1] as number);
    return letters;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.run(this.#parts.disposeAsync());
  }
}
