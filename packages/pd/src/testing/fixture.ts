/** An in-memory PD with a client, for the tests of this package. */
import assert from 'node:assert/strict';
import { type Logger, silentLogger } from '@tessera/base';
import { createMemoryEnv, type MemoryDisk, type MemoryEnv } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { type CallOptions, GrpcClient, GrpcError, type Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { defaultPdConfig } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import type { Pd } from '../pd-api.ts';
import { createPd } from './create-pd.ts';

export const STORE: metapb.StoreInit = { id: 1, address: '127.0.0.1:20160', version: '8.5.4' };
export const REGION: metapb.RegionInit = {
  id: 2,
  regionEpoch: { version: 1, confVer: 1 },
  peers: [{ id: 3, storeId: 1 }],
};

const PASS_STEP_MS = 10_000;
/** All in-memory work completes between two tasks of the real event loop. */
const eventLoop = createNodeEnv({ log: silentLogger }).tasks;

export class Fixture {
  env: MemoryEnv;
  readonly config: PdConfig;
  pd!: Pd;
  client!: GrpcClient;
  readonly #log: Logger;
  #create = createPd;

  private constructor(changes: Partial<PdConfig>, log: Logger, disk: MemoryDisk | undefined) {
    this.env = createMemoryEnv({ log, ...(disk !== undefined && { disk }) });
    this.#log = log;
    this.config = defaultPdConfig({ 'data-dir': 'pd', 'client-urls': 'http://127.0.0.1:2379', ...changes });
  }

  static async start(changes: Partial<PdConfig> = {}, log: Logger = silentLogger, disk?: MemoryDisk): Promise<Fixture> {
    const fixture = new Fixture(changes, log, disk);
    await fixture.open();
    return fixture;
  }

  /** Starts a PD that `create` assembles, with one store and one region. */
  static async assembledBy(create: typeof createPd, changes: Partial<PdConfig> = {}): Promise<Fixture> {
    const fixture = new Fixture(changes, silentLogger, undefined);
    fixture.#create = create;
    await fixture.open();
    await fixture.call(pdpb.PD.Bootstrap, { store: STORE, region: REGION });
    return fixture;
  }

  /** Starts PD with one store and one region that covers all keys. The split checker is paused until a restart. */
  static async bootstrapped(changes: Partial<PdConfig> = {}): Promise<Fixture> {
    const fixture = await Fixture.splitting(changes);
    await fixture.http('/pd/api/v1/checker/split', 'POST', { delay: 1_000_000 });
    return fixture;
  }

  /** Like {@link bootstrapped}, but PD splits the region at keyspace boundaries. */
  static async splitting(changes: Partial<PdConfig> = {}): Promise<Fixture> {
    const fixture = await Fixture.start(changes);
    const response = await fixture.call(pdpb.PD.Bootstrap, { store: STORE, region: REGION });
    assert.equal(response.header?.error, undefined);
    return fixture;
  }

  async open(): Promise<void> {
    const { network, clock, tasks } = this.env;
    this.pd = await this.#create(this.env, this.config);
    // Disable keepalives, because tests advance the clock in jumps, which would look like an unresponsive server.
    const address = { host: '127.0.0.1', port: 2379, keepaliveMs: 0 };
    this.client = new GrpcClient({ network, clock, tasks, log: this.#log, ...address });
  }

  async close(): Promise<void> {
    this.client.close();
    await this.pd.close();
  }

  async restart(): Promise<void> {
    await this.close();
    await this.open();
  }

  /** Like {@link restart}, but simulates a power loss, so only synced data survives. */
  async crash(): Promise<void> {
    const disk = this.env.disk.afterCrash();
    await this.close();
    this.env = createMemoryEnv({ ...this.env, disk });
    await this.open();
  }

  /** Advances the clock in steps, with a call after each step so that the connection stays alive. */
  async pass(durationMs: number): Promise<void> {
    for (let left = durationMs; left > 0; left -= PASS_STEP_MS) {
      this.env.clock.advance(Math.min(left, PASS_STEP_MS));
      await this.raw(pdpb.PD.GetMembers, {});
      // A background write that is still in flight at the next step would look like a stalled disk.
      await new Promise<void>((resolve) => eventLoop.defer(resolve));
    }
  }

  get header(): pdpb.RequestHeaderInit {
    return { clusterId: this.pd.clusterId };
  }

  /** Makes a unary call with the correct cluster ID in its header. */
  call<Q, QI extends { header?: unknown }, R, RI>(
    method: Method<Q, QI, R, RI>,
    request: Omit<QI, 'header'>,
    options: CallOptions = {},
  ): Promise<R> {
    return this.client.unary(method, { header: this.header, ...request } as unknown as QI, options);
  }

  /** Makes a unary call without adding a header. */
  raw<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI): Promise<R> {
    return this.client.unary(method, request);
  }

  stream<Q, QI, R, RI>(method: Method<Q, QI, R, RI>): TestStream<QI, R> {
    return new TestStream(this, method);
  }

  async http(path: string, method = 'GET', body?: unknown): Promise<{ status: number; json: unknown }> {
    const response = await this.env.network.request(
      `http://127.0.0.1:2379${path}`,
      body === undefined ? { method } : { method, body: JSON.stringify(body) },
    );
    const text = Buffer.from(response.body).toString();
    return { status: response.status, json: text === '' ? undefined : JSON.parse(text) };
  }
}

/** A streaming call whose messages are read one by one. */
export class TestStream<QI, R> {
  readonly received: R[] = [];
  readonly #stream: { send(message: QI): void; halfClose(): void; cancel(): void; pause(): void; resume(): void };
  #ended = false;
  #error: GrpcError | undefined;
  #wake: (() => void)[] = [];

  constructor(fixture: Fixture, method: Method<unknown, QI, R, unknown>) {
    this.#stream = fixture.client.stream(method, {
      message: (response) => {
        this.received.push(response);
        this.#notify();
      },
      end: (error) => {
        this.#ended = true;
        this.#error = error;
        this.#notify();
      },
    });
  }

  #notify(): void {
    for (const wake of this.#wake.splice(0)) wake();
  }

  send(message: QI): void {
    this.#stream.send(message);
  }

  halfClose(): void {
    this.#stream.halfClose();
  }

  cancel(): void {
    this.#stream.cancel();
  }

  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  /** Returns the next message. Rejects if the call has ended. */
  async next(): Promise<R> {
    while (this.received.length === 0) {
      if (this.#ended) throw this.#error ?? new Error('the stream ended');
      await new Promise<void>((resolve) => this.#wake.push(resolve));
    }
    return this.received.shift() as R;
  }

  async ask(message: QI): Promise<R> {
    this.send(message);
    return this.next();
  }

  /** Waits for the call to end, and returns its error or undefined for OK. */
  async ended(): Promise<GrpcError | undefined> {
    while (!this.#ended) await new Promise<void>((resolve) => this.#wake.push(resolve));
    return this.#error;
  }
}

export async function rejectsWith(promise: Promise<unknown>, status: Status, message: RegExp | string): Promise<void> {
  await assert.rejects(promise, (error) => {
    assert.ok(error instanceof GrpcError, String(error));
    assert.equal(error.status, status, error.message);
    if (typeof message === 'string') assert.equal(error.message, message);
    else assert.match(error.message, message);
    return true;
  });
}
