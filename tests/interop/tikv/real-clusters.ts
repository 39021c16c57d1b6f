/**
 * With `node --import`, this module takes the place of the tests' `VirtualCluster` and `TestCluster`. Its classes connect
 * to the running cluster whose PD is at `REAL_PD`, and have only the methods that make sense in real time.
 */
import assert from 'node:assert/strict';
import { registerHooks } from 'node:module';
import { silentLogger } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { createNodeEnv } from '@tessera/env/node';
import { type Database, type OpenOptions, open } from '@tessera/kv';

const PD = process.env['REAL_PD'] ?? assert.fail('REAL_PD is not set to the address of a PD');

registerHooks({
  resolve: (specifier, context, next) =>
    next(/\/(virtual-cluster|client\/test-cluster)\.ts$/.test(specifier) ? import.meta.url : specifier, context),
});

export class VirtualCluster {
  readonly env = createNodeEnv({ log: silentLogger });
  readonly errors: unknown[] = [];
  readonly #handles = new AsyncDisposableStack();

  static async start(): Promise<VirtualCluster> {
    return new VirtualCluster();
  }

  async open(options: OpenOptions = {}): Promise<Database> {
    const onError = (error: unknown): void => void this.errors.push(error);
    return this.#handles.use(await open(`tikv://${PD}`, { onError, ...options }));
  }

  run<T>(work: Promise<T>): Promise<T> {
    return work;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#handles.disposeAsync();
  }
}

export class TestCluster {
  readonly #clients: Client[] = [];
  readonly #splitKeys: string[] = [];
  readonly #splits: Promise<Response>[] = [];

  /** Drops the tables of earlier tests. A table may be referenced by a newer one, which must be dropped first. */
  static async start(): Promise<TestCluster> {
    await using client = await connect({ pdEndpoints: [PD] });
    for (const { name } of (await client.tables()).toSorted((a, b) => b.id - a.id))
      await (await client.table(name)).drop();
    return new TestCluster();
  }

  async client(): Promise<Client> {
    const client = await connect({ pdEndpoints: [PD] });
    this.#clients.push(client);
    return client;
  }

  /** `key` is an encoded key in latin1. */
  split(key: string): void {
    this.#splitKeys.push(Buffer.from(key, 'latin1').toString('hex'));
  }

  /** Starts the splits, which then run concurrently with the test. */
  reportToPd(): void {
    if (this.#splitKeys.length === 0) return;
    const body = JSON.stringify({ split_keys: this.#splitKeys.splice(0) });
    this.#splits.push(fetch(`http://${PD}/pd/api/v1/regions/split`, { method: 'POST', body }));
  }

  until<T>(work: Promise<T>): Promise<T> {
    return work;
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) await client.close();
    for (const response of await Promise.all(this.#splits)) assert.ok(response.ok, await response.text());
  }
}
