/** A PD and a store in one process on in-memory ports, for tests. Time advances only when the test advances it. */
import type { LogFields, Logger } from '@tessera/base';
import type { KvEngine } from '@tessera/engine';
import { createMemoryEnv, type MemoryEnv } from '@tessera/env/memory';
import { type ClientStream, GrpcClient, type GrpcError } from '@tessera/grpc';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import * as tikvpb from '@tessera/proto/tikvpb';
import { defaultStoreConfig } from '../config/config.ts';
import type { StoreConfig } from '../config/items.ts';
import type { StoreOptions } from '../core/common/store-options.ts';
import { createStore, type Store } from '../create-store.ts';
import { TestPd } from './test-pd.ts';

/** Collects lines in the form `LEVEL message {fields}`. */
export class MemoryLog implements Logger {
  readonly lines: string[];

  constructor(lines: string[] = []) {
    this.lines = lines;
  }

  #add(level: string, message: string, fields?: LogFields): void {
    this.lines.push(
      `${level} ${message} ${JSON.stringify(fields ?? {}, (_, v) => (typeof v === 'bigint' ? `${v}` : v))}`,
    );
  }

  info = (message: string, fields?: LogFields): void => this.#add('INFO', message, fields);
  warn = (message: string, fields?: LogFields): void => this.#add('WARN', message, fields);
  error = (message: string, fields?: LogFields): void => this.#add('ERROR', message, fields);
  child = (): Logger => this;
}

const STORE_ADDR = '127.0.0.1:20160';

/**
 * An engine that test stores use instead of the LSM engine. `src/suite-on-*.test.ts` run the whole suite on each one.
 */
export interface OtherEngine {
  readonly name: string;
  open(): Promise<KvEngine>;
  /** Lets the engine's threads report their completions. */
  yield?(): Promise<void>;
}

let other: OtherEngine | undefined;
/** Opening another engine takes real time, during which virtual time must not advance. */
let opening: Promise<KvEngine> | undefined;

/** Makes all later test stores in this process use `engine`. */
export function runOn(engine: OtherEngine): void {
  other = engine;
}

/** Returns the options for a test that requires the LSM engine: its files, blob files, encryption or metrics. */
export function lsmOnly(): { readonly skip?: string } {
  return other === undefined ? {} : { skip: `requires the LSM engine, not ${other.name}` };
}

/** Waits until all pending in-memory work has completed. All of it runs as microtasks. */
export async function settle(): Promise<void> {
  // The store that waits for the engine reports a failure.
  await opening?.catch(() => {});
  await other?.yield?.();
  for (let i = 0; i < 500; i++) await undefined;
}

export class TestCluster {
  readonly log = new MemoryLog();
  readonly env: MemoryEnv;
  readonly pd: TestPd;
  readonly #closers: (() => Promise<void> | void)[] = [];
  /** Keyed by data directory, so that a restarted store finds its data. */
  readonly #engines = new Map<string, KvEngine>();

  constructor(parts: Partial<MemoryEnv> = {}) {
    this.env = createMemoryEnv({ log: this.log, ...parts });
    this.pd = new TestPd(this.env);
  }

  async startPd(): Promise<void> {
    await this.pd.start();
    this.#closers.push(() => this.pd.stop());
  }

  async startStore(changes: Partial<StoreConfig> = {}, options: StoreOptions = {}): Promise<Store> {
    const config = defaultStoreConfig({ 'storage.data-dir': '/store', 'pd.endpoints': [this.pd.address], ...changes });
    const engine = await this.#engineOf(config['storage.data-dir'], changes);
    const store = await createStore(this.env, config, {
      processMetrics: false,
      ...(engine !== undefined && { engine }),
      ...options,
    });
    this.#closers.push(() => store.close());
    return store;
  }

  /** Returns undefined if the store should open the configured engine itself. */
  async #engineOf(dataDir: string, changes: Partial<StoreConfig>): Promise<KvEngine | undefined> {
    if (other === undefined || changes['storage.kv-engine'] !== undefined) return undefined;
    const known = this.#engines.get(dataDir);
    if (known !== undefined) return known;
    opening = other.open();
    const engine = await opening;
    this.#closers.unshift(() => engine.close());
    this.#engines.set(dataDir, engine);
    return engine;
  }

  client(address = STORE_ADDR): GrpcClient {
    const port = Number(address.split(':')[1]);
    const client = new GrpcClient({ ...this.env, host: '127.0.0.1', port });
    this.#closers.push(() => client.close());
    return client;
  }

  /** The context of a request to the region that holds all keys. */
  context(changes: kvrpcpb.ContextInit = {}): kvrpcpb.ContextInit {
    const { region, leader } = this.pd;
    return { regionId: region?.id, regionEpoch: region?.regionEpoch, peer: leader, ...changes };
  }

  /** Advances time in steps that are small enough for responses to keep up. */
  async advance(durationMs: number): Promise<void> {
    for (let passed = 0; passed < durationMs; passed += 1000) {
      await settle();
      this.env.clock.advance(1000);
    }
    await settle();
  }

  /** Advances time until `operation` settles. */
  async withTime<T>(operation: Promise<T>, stepMs = 100): Promise<T> {
    let settled = false;
    const done = (): void => {
      settled = true;
    };
    operation.then(done, done);
    for (let i = 0; i < 2000 && !settled; i++) {
      await settle();
      if (!settled) this.env.clock.advance(stepMs);
    }
    return operation;
  }

  async close(): Promise<void> {
    for (const close of this.#closers.splice(0).reverse()) await this.withTime(Promise.resolve(close()), 1000);
  }
}

/** A BatchCommands stream that records what it receives. */
export class TestBatch {
  readonly frames: tikvpb.BatchCommandsResponse[] = [];
  error: GrpcError | undefined;
  ended = false;
  readonly stream: ClientStream<tikvpb.BatchCommandsRequestInit>;

  constructor(client: GrpcClient, metadata: ReadonlyMap<string, string> = new Map()) {
    const receiver = {
      message: (frame: tikvpb.BatchCommandsResponse) => void this.frames.push(frame),
      end: (error: GrpcError | undefined) => {
        this.error = error;
        this.ended = true;
      },
    };
    this.stream = client.stream(tikvpb.Tikv.BatchCommands, receiver, { metadata });
  }

  async send(commands: readonly tikvpb.BatchCommandsRequest_RequestInit['cmd'][], firstId = 1): Promise<void> {
    this.stream.send({ requests: commands.map((cmd) => ({ cmd })), requestIds: commands.map((_, i) => firstId + i) });
    await settle();
  }

  /** The responses of all frames, by request id. */
  get answers(): Map<number, tikvpb.BatchCommandsResponse_Response['cmd']> {
    return new Map(this.frames.flatMap((f) => f.requestIds.map((id, i) => [id, f.responses[i]?.cmd] as const)));
  }
}
