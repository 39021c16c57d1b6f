/**
 * A whole cluster on virtual time without random faults. Tests of PD and stores together take seconds instead of
 * minutes.
 */

import { must, Prng, silentLogger } from '@tessera/base';
import { type Client, type ClientEnv, connect } from '@tessera/client';
import type { Network } from '@tessera/env';
import { countedTasks } from '@tessera/env/memory';
import type { PdConfig } from '@tessera/pd';
import type { StoreConfig, StoreOptions } from '@tessera/store';
import { Links } from '../world/links.ts';
import { Scheduler } from '../world/scheduler.ts';
import { MachineClock, SimClock } from '../world/sim-clock.ts';
import { SimInternet } from '../world/sim-internet.ts';
import { SimProcess } from '../world/sim-process.ts';
import { hostOf } from '../world/sim-socket.ts';
import {
  memberConfig,
  type NodeOptions,
  PD_ID,
  PD_PORT,
  type ProductNode,
  ProductPd,
  ProductStore,
  pdEndpoints,
  pdMachines,
  StoreRegistry,
} from './product-nodes.ts';

export const CLIENT_ID = 200;
const START_MS = 60_000;
const JITTER_MS = 0.1;

export interface CalmOptions {
  readonly seed: number;
  readonly pd?: Partial<PdConfig>;
  /** The number of PD members. Default 1. */
  readonly pds?: number;
  /** The number of stores that start with the cluster. By default, all do. */
  readonly started?: number;
  /** One for each store. The stores run on the machines 1, 2, ... in this order. */
  readonly stores: readonly Partial<StoreConfig>[];
  readonly optionsOf?: (machine: number) => StoreOptions;
}

export class CalmCluster {
  readonly scheduler = new Scheduler();
  readonly prng: Prng;
  readonly #process = new SimProcess(this.scheduler);
  readonly #links: Links;
  readonly #internet: SimInternet;
  readonly #network: Network;
  readonly pds: readonly ProductPd[];
  readonly #stores: ProductStore[] = [];
  #client: Client | undefined;
  #clientMachines = 0;
  #failure: unknown;

  private constructor({ seed, pd, pds, stores }: CalmOptions) {
    this.prng = new Prng(seed);
    this.#links = new Links(this.scheduler, new Prng(this.prng.u32()), 1, 0);
    this.#internet = new SimInternet(this.scheduler, this.#links, new Prng(this.prng.u32()));
    this.#network = this.#internet.networkOf(CLIENT_ID, this.#process);
    this.pds = pdMachines(pds).map((id) => new ProductPd(this.#nodeOptions(id), { ...pd, ...memberConfig(id, pds) }));
    const sizes = { memtableBytes: 2 ** 20, segmentBytes: 2 ** 20, raftstore: {} };
    for (const [i, config] of stores.entries()) {
      this.#stores.push(new ProductStore({ ...this.#nodeOptions(i + 1), pds: pdEndpoints(pds) }, config, sizes, {}));
    }
  }

  #nodeOptions(id: number): NodeOptions {
    return {
      id,
      scheduler: this.scheduler,
      prng: new Prng(this.prng.u32()),
      diskSpeed: { latencyMs: 0.1, hiccup: 0 },
      clock: new MachineClock(this.scheduler, 1, 0),
      internet: this.#internet,
      failed: (_: ProductNode, error: unknown) => {
        this.#failure ??= error;
      },
    };
  }

  /** Starts the cluster and connects a client. Stores join one at a time, so their ids are predictable. */
  static async start(options: CalmOptions): Promise<CalmCluster> {
    const cluster = new CalmCluster(options);
    await cluster.pdComesBack();
    const registry = new StoreRegistry();
    for (const store of cluster.#stores.slice(0, options.started))
      await cluster.wait(store.start(registry, options.optionsOf?.(store.id)));
    const env = cluster.#envOf(cluster.#network, cluster.#process);
    cluster.#client = await cluster.wait(connect({ pdEndpoints: pdEndpoints(options.pds), env }));
    return cluster;
  }

  #envOf(network: Network, process: SimProcess): ClientEnv {
    const clock = new SimClock(new MachineClock(this.scheduler, 1, 0), process);
    const tasks = countedTasks((task) => process.after(0, 'task', task));
    return { clock, tasks, network, random: this.prng, log: silentLogger };
  }

  /** Starts a process on a further machine, whose round trips to all servers take `roundTripMs` longer. */
  addClientMachine(roundTripMs: number): { readonly env: ClientEnv; readonly process: SimProcess } {
    const id = CLIENT_ID + ++this.#clientMachines;
    for (const server of [...this.pds, ...this.#stores]) {
      this.#links.slow(id, server.id, roundTripMs / 2, Infinity);
      this.#links.slow(server.id, id, roundTripMs / 2, Infinity);
    }
    const process = new SimProcess(this.scheduler);
    return { env: this.#envOf(this.#internet.networkOf(id, process), process), process };
  }

  get client(): Client {
    return must(this.#client, 'the client is connected');
  }

  /** Returns the store that runs on `machine`. */
  store(machine: number): ProductStore {
    return must(this.#stores[machine - 1], 'a store runs on this machine');
  }

  /** Advances virtual time by `forMs`, or until `done` is true. Returns whether `done` became true. */
  async pass(forMs: number, done: () => boolean = () => false): Promise<boolean> {
    await this.scheduler.run(this.scheduler.nowMs + forMs, () => this.#failure !== undefined || done());
    if (this.#failure !== undefined) throw this.#failure;
    return done();
  }

  /** Advances virtual time until the promise settles. */
  async wait<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const settle = (): void => {
      settled = true;
    };
    promise.then(settle, settle);
    // Without this event, time could advance before the code has scheduled its first event.
    this.scheduler.after(0, () => undefined);
    if (!(await this.pass(START_MS, () => settled))) throw new Error('nothing came of it within a minute');
    return await promise;
  }

  /** Runs `task` periodically on the client's machine. */
  every(intervalMs: number, task: () => void): void {
    this.#process.after(intervalMs, 'timer', () => {
      task();
      this.every(intervalMs, task);
    });
  }

  /** Calls PD's HTTP API. */
  async http<T>(path: string, body?: unknown, method = body === undefined ? 'GET' : 'POST'): Promise<T> {
    const init = body === undefined ? { method } : { method, body: JSON.stringify(body) };
    const url = `http://${hostOf(PD_ID)}:${PD_PORT}/pd/api/v1${path}`;
    const response = await this.wait(this.#network.request(url, init));
    const text = Buffer.from(response.body).toString();
    if (response.status !== 200) throw new Error(`${path}: ${response.status} ${text}`);
    return JSON.parse(text) as T;
  }

  /** Requests a page from an HTTP port of a machine. */
  async page(machine: number, port: number, path: string): Promise<{ status: number; text: string }> {
    const { status, body } = await this.wait(this.#network.request(`http://${hostOf(machine)}:${port}${path}`, {}));
    return { status, text: Buffer.from(body).toString() };
  }

  /** Partitions the network between `machine` and each of `others`. PD runs on the machine `PD_ID`. */
  partition(machine: number, others: readonly number[], forMs: number): void {
    for (const other of others) {
      this.#links.cut(machine, other, forMs);
      this.#links.cut(other, machine, forMs);
    }
  }

  /** Drops the traffic from each of `others` to `machine`, but not in the opposite direction. */
  deafen(machine: number, others: readonly number[], forMs: number): void {
    for (const other of others) this.#links.cut(other, machine, forMs);
  }

  /** Gives every link this round-trip time with little jitter, and makes the syncs of all stores take `syncMs` longer. */
  setLatency(roundTripMs: number, syncMs: number): void {
    this.#links.baseMs = roundTripMs / 2;
    this.#links.usualMs = JITTER_MS;
    for (const { diskSpeed } of this.#stores) diskSpeed.fault = { operations: 'syncs', path: '/', delayMs: syncMs };
  }

  /** Kills PD. It stays down until {@link pdComesBack}. */
  pdGoes(): void {
    for (const pd of this.pds) pd.kill();
  }

  async pdComesBack(): Promise<void> {
    await this.wait(Promise.all(this.pds.map((pd) => pd.start())));
  }

  async close(): Promise<void> {
    await this.wait(this.client.close());
    this.#process.kill();
    for (const store of this.#stores) await this.wait(store.close());
    for (const pd of this.pds) await this.wait(pd.close());
  }
}
