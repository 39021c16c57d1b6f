/**
 * PD and stores in the process of a test, started through `tessera-kv/server` as an application starts them. Other fixtures
 * exist only for other subjects: raft alone, fake stores, the simulator, and real processes.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { must, silentLogger } from '@tessera/base';
import type { RawApi } from '@tessera/codec';
import type { Env } from '@tessera/env';
import {
  createNodeEnv,
  createPd,
  createStore,
  type Pd,
  parsePdConfig,
  parseStoreConfig,
  type Store,
  type StoreOptions,
} from '../../tools/package/server.ts';

/** Config keys with their values, in the forms that a config file accepts. */
export type Settings = Readonly<Record<string, unknown>>;

export interface ClusterOptions {
  /**
   * Ports with an in-memory network, on which PD listens at port 2379 and the stores from port 20160 on. The test advances
   * a manual clock itself. Default: real time, free ports on loopback, and a temporary directory.
   */
  readonly env?: Env;
  /** Contains the data directories of the servers. */
  readonly directory?: string;
  /** Default: 1. */
  readonly stores?: number;
  readonly api?: RawApi;
  readonly pdConfig?: Settings;
  readonly storeConfig?: Settings;
}

export class InProcessCluster implements AsyncDisposable {
  readonly pds: Pd[] = [];
  readonly stores: Store[] = [];
  readonly #options: ClusterOptions;
  readonly #env: Env;
  #directory: string | undefined;
  #isTemporary = false;

  /** Starts no server, for a test that adds them itself. */
  constructor(options: ClusterOptions = {}) {
    this.#options = options;
    this.#env = options.env ?? createNodeEnv({ log: silentLogger });
    this.#directory = options.directory ?? (options.env && '/');
  }

  static async start(options: ClusterOptions = {}): Promise<InProcessCluster> {
    await using starting = new AsyncDisposableStack();
    const cluster = starting.use(new InProcessCluster(options));
    await cluster.addPd();
    for (let i = 0; i < (options.stores ?? 1); i++) await cluster.addStore();
    starting.move();
    return cluster;
  }

  get pdUrl(): string {
    return must(this.pds[0], 'PD has started').clientUrl;
  }

  storeDirectory(index = 0): string {
    return join(must(this.#directory, 'PD has started'), `store-${index}`);
  }

  async addPd(changes: Settings = {}, env = this.#env): Promise<Pd> {
    this.#isTemporary ||= this.#directory === undefined;
    this.#directory ??= await mkdtemp(join(tmpdir(), 'tessera-cluster-'));
    const defaults = { 'data-dir': join(this.#directory, 'pd'), 'client-urls': `http://${this.#address(2379)}` };
    const pd = await createPd(env, parsePdConfig('', { ...defaults, ...this.#options.pdConfig, ...changes }));
    this.pds.push(pd);
    return pd;
  }

  async addStore(
    changes: Settings = {},
    { env = this.#env, ...options }: StoreOptions & { env?: Env } = {},
  ): Promise<Store> {
    const { api = 'V1', storeConfig } = this.#options;
    const index = this.stores.length;
    const config = parseStoreConfig('', {
      'server.addr': this.#address(20_160 + index),
      'server.status-addr': this.#options.env === undefined ? '127.0.0.1:0' : '',
      'storage.data-dir': this.storeDirectory(index),
      'storage.api-version': api === 'V2' ? 2 : 1,
      'storage.enable-ttl': api !== 'V1',
      'pd.endpoints': [this.pdUrl],
      ...storeConfig,
      ...changes,
    });
    const store = await createStore(env, config, { processMetrics: false, ...options });
    this.stores.push(store);
    return store;
  }

  #address(portInMemory: number): string {
    return `127.0.0.1:${this.#options.env === undefined ? 0 : portInMemory}`;
  }

  /** Stops all servers. Unless the directory was temporary, servers that are added afterwards find their data. */
  async close(): Promise<void> {
    await Promise.all(this.stores.splice(0).map((store) => store.close()));
    await Promise.all(this.pds.splice(0).map((pd) => pd.close()));
    if (this.#isTemporary) await rm(must(this.#directory, 'it was created'), { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
