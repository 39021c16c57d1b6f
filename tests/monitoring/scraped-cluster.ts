/**
 * A cluster in virtual time whose metrics are scraped as Prometheus would. A test causes a condition on the machine of a
 * server, such as a slow disk, and the server notices it through its ports. Half an hour takes seconds.
 */
import { setImmediate as nextIteration } from 'node:timers/promises';
import { fromUtf8, must, toHex, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { type Disk, type DiskFile, type Env, type Network, type Socket, sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk } from '@tessera/env/memory';
import { createPd, createStore, parsePdConfig, parseStoreConfig } from '../../tools/package/server.ts';
import type { Settings } from '../support/in-process-cluster.ts';

export const SCRAPE_MS = 15_000;
export const MINUTE = 60_000;
export const GIB = 1024 ** 3;
const STEP_MS = 20;

/** A server and its machine. Tests assign the fields that describe the machine. */
export class Server {
  /** The time that a sync takes, and that a write or a read of an SST file takes. */
  syncMs = 0;
  sstWriteMs = 0;
  sstReadMs = 0;
  /** Whether the next SST file that is read is corrupt. */
  corruptsSstFile = false;
  /** The delay of everything that the server sends. */
  sendMs = 0;
  clockOffsetMs = 0;
  /** The machine's four cores are used by the event loop, by the server's other threads, and by other programs. */
  busyCores = 0.1;
  helperCores = 0.15;
  otherCores = 0;
  usedBytes = GIB / 4;
  readonly job: 'pd' | 'tikv';
  readonly name: string;
  /** The port of gRPC. */
  readonly port: number;
  readonly metricsUrl: string;
  /** The ID of a store. */
  id = 0;
  readonly #env: Env;
  readonly #config: Settings;
  #running: { close(): Promise<void> } | undefined;
  #corruptPath: string | undefined;
  readonly #cpu = { atMs: 0, busy: 0, process: 0, idle: 0 };

  constructor(job: 'pd' | 'tikv', index: number, shared: Env, config: Settings) {
    this.job = job;
    this.name = `${job}-${index}`;
    this.port = job === 'pd' ? 2379 + 10 * index : 20_160 + index;
    this.metricsUrl = `http://127.0.0.1:${job === 'pd' ? this.port : this.port + 20}/metrics`;
    this.#config = config;
    const { clock } = shared;
    const none = async () => [];
    this.#env = {
      ...shared,
      clock: overriding(clock, { wallMs: () => clock.wallMs() + this.clockOffsetMs }),
      disk: this.#disk(new MemoryDisk({ clock })),
      network: this.#network(shared.network),
      memory: { totalBytes: 16 * GIB, usedBytes: () => this.usedBytes, collect: () => {} },
      machine: {
        hardware: none,
        load: none,
        system: none,
        fileSystemId: async () => undefined,
        cpuQuota: () => 4,
        processCpuSeconds: () => this.#cpuSeconds().process,
        idleCpuSeconds: () => this.#cpuSeconds().idle,
      },
    };
  }

  /** `changes` apply to a store, for this start only. */
  async start(changes: Settings = {}): Promise<void> {
    const address = `127.0.0.1:${this.port}`;
    if (this.job === 'pd') {
      const urls = { 'client-urls': `http://${address}`, 'peer-urls': `http://127.0.0.1:${this.port + 1}` };
      const config = parsePdConfig('', { name: this.name, 'data-dir': '/pd', ...urls, ...this.#config });
      this.#running = await createPd(this.#env, config);
      return;
    }
    const ports = { 'server.addr': address, 'server.status-addr': new URL(this.metricsUrl).host };
    const config = parseStoreConfig('', { 'storage.data-dir': '/store', ...ports, ...this.#config, ...changes });
    const store = await createStore(this.#env, config, { cpuSeconds: () => this.#cpuSeconds().busy });
    this.id = store.id;
    this.#running = store;
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.close();
  }

  #cpuSeconds(): { readonly busy: number; readonly process: number; readonly idle: number } {
    const cpu = this.#cpu;
    const seconds = (this.#env.clock.monotonicMs() - cpu.atMs) / 1000;
    cpu.atMs += seconds * 1000;
    cpu.busy += seconds * this.busyCores;
    cpu.process += seconds * (this.busyCores + this.helperCores);
    cpu.idle += seconds * (4 - this.busyCores - this.helperCores - this.otherCores);
    return cpu;
  }

  #disk(disk: Disk): Disk {
    const delay = async (ms: number): Promise<void> => (ms > 0 ? sleep(this.#env.clock, ms) : undefined);
    const faulty = (file: DiskFile): DiskFile => {
      const isSst = file.path.includes('.sst');
      return overriding(file, {
        readNow: undefined,
        writeDurably: undefined,
        sync: () => delay(this.syncMs).then(() => file.sync()),
        write: (bytes, position) => delay(isSst ? this.sstWriteMs : 0).then(() => file.write(bytes, position)),
        read: async (target, position) => {
          await delay(isSst ? this.sstReadMs : 0);
          const length = await file.read(target, position);
          if (isSst && this.corruptsSstFile) this.#corruptPath ??= file.path;
          if (file.path === this.#corruptPath) target.fill(0x55, 0, 8);
          return length;
        },
      });
    };
    return overriding(disk, { open: async (path, mode) => faulty(await disk.open(path, mode)) });
  }

  #network(network: Network): Network {
    const slow = (socket: Socket): Socket => {
      let queued = 0;
      return overriding(socket, {
        write: (bytes, done) => {
          if (this.sendMs === 0 && queued === 0) return socket.write(bytes, done);
          const copy = bytes.slice();
          queued++;
          this.#env.clock.setTimer(this.sendMs, () => {
            queued--;
            socket.write(copy, done);
          });
        },
      });
    };
    return overriding(network, {
      connect: async (options) => slow(await network.connect(options)),
      listen: ({ onSocket, ...options }) =>
        network.listen({ ...options, ...(onSocket && { onSocket: (socket: Socket) => onSocket(slow(socket)) }) }),
    });
  }
}

/** Returns an object that behaves as `target`, except for the members of `changes`. */
function overriding<T extends object>(target: T, changes: { [K in keyof T]?: T[K] | undefined }): T {
  return new Proxy(target, {
    get(_, key) {
      const value: unknown = key in changes ? Reflect.get(changes, key) : Reflect.get(target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

export interface ScrapedOptions {
  readonly pds?: number;
  readonly pdConfig?: Settings;
  readonly storeConfig?: Settings;
}

/** Three stores, and one PD member or more. */
export class ScrapedCluster {
  readonly env = createMemoryEnv({ clock: new ManualClock() });
  readonly pds: readonly [Server, ...Server[]];
  readonly stores: readonly [Server, Server, Server];
  /** The samples of each scrape by series, with the labels `job` and `instance`. A stopped server has none. */
  readonly scrapes: ReadonlyMap<string, number>[] = [];
  readonly #endpoints: string[];
  #client: Client | undefined;
  #isOver = false;

  private constructor({ pds = 1, pdConfig, storeConfig }: ScrapedOptions) {
    const members = Array.from({ length: pds }, (_, i) => `pd-${i}=http://127.0.0.1:${2380 + 10 * i}`);
    const ofPd = { 'initial-cluster': members.join(), 'gc.enable': true, ...pdConfig };
    const pd = (i: number): Server => new Server('pd', i, this.env, ofPd);
    this.pds = [pd(0), ...members.slice(1).map((_, i) => pd(i + 1))];
    this.#endpoints = this.pds.map(({ port }) => `127.0.0.1:${port}`);
    const ofStore = { 'pd.endpoints': this.#endpoints, 'storage.reserve-space': '0', ...storeConfig };
    const store = (i: number): Server => new Server('tikv', i, this.env, ofStore);
    this.stores = [store(0), store(1), store(2)];
  }

  /** Runs `work` on a cluster whose regions have three replicas, and returns the scrapes of that time. */
  static async run(options: ScrapedOptions, work: (cluster: ScrapedCluster) => Promise<void>) {
    const cluster = new ScrapedCluster(options);
    let isDone = false;
    const running = cluster.#run(work).finally(() => {
      isDone = true;
    });
    running.catch(() => {});
    while (!isDone) {
      await nextIteration();
      // Loading a module takes real time.
      if (!process.getActiveResourcesInfo().includes('FSReqPromise')) cluster.env.clock.advance(STEP_MS);
    }
    await running;
    return cluster.scrapes;
  }

  async #run(work: (cluster: ScrapedCluster) => Promise<void>): Promise<void> {
    try {
      await Promise.all(this.pds.map((pd) => pd.start()));
      for (const store of this.stores) await store.start();
      this.#client = await connect({ pdEndpoints: this.#endpoints, env: this.env });
      const missing = () => this.api<{ count: number }>('/pd/api/v1/regions/check/miss-peer');
      do await this.sleep(15_000);
      while ((await missing()).count > 0);
      this.repeat(SCRAPE_MS, async () => void this.scrapes.push(await this.scrape()));
      await work(this);
    } finally {
      this.#isOver = true;
      await this.#client?.close();
      await Promise.all(this.stores.map((store) => store.stop()));
      await Promise.all(this.pds.map((pd) => pd.stop()));
    }
  }

  get client(): Client {
    return must(this.#client, 'the cluster has started');
  }

  async scrape(): Promise<ReadonlyMap<string, number>> {
    const samples = new Map<string, number>();
    for (const { job, name, metricsUrl } of [...this.pds, ...this.stores]) {
      const response = await this.env.network.request(metricsUrl).catch(() => undefined);
      if (response?.status !== 200) continue;
      for (const [, metric, labels, value] of fromUtf8(response.body).matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
        samples.set(`${metric}{job="${job}",instance="${name}"${labels ? `,${labels}` : ''}}`, Number(value));
      }
    }
    return samples;
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.env.clock, durationMs);
  }

  /** Starts `work` at intervals until the run is over, without waiting for it. Failures are expected under faults. */
  repeat(intervalMs: number, work: (round: number) => Promise<unknown>): void {
    const next = (round: number): void => {
      if (this.#isOver) return;
      work(round).catch(() => {});
      this.env.clock.setTimer(intervalMs, () => next(round + 1));
    };
    next(0);
  }

  /** Calls PD's HTTP API. A body makes it a POST. */
  async api<T>(path: string, body?: object): Promise<T> {
    const init = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await this.env.network.request(`http://127.0.0.1:${this.pds[0].port}${path}`, init);
    if (response.status !== 200) throw new Error(`${path}: ${fromUtf8(response.body)}`);
    return JSON.parse(fromUtf8(response.body)) as T;
  }

  /** Splits the regions at the keys that {@link keyOf} returns for the numbers below `count`. */
  async split(count: number): Promise<void> {
    const keys = Array.from({ length: count }, (_, i) => toHex(encodeBytes(utf8(keyOf(i)))));
    await this.api('/pd/api/v1/regions/split', { split_keys: keys, retry_limit: 5 });
  }

  put(key: string, value: string | Uint8Array = 'value'): Promise<void> {
    return this.client.transaction(async (txn) => txn.put(key, value));
  }
}

export function keyOf(number: number): string {
  return `key-${String(number).padStart(6, '0')}`;
}

/** Returns the sum of the series of a metric whose labels contain all `parts`, or undefined if there is none. */
export function sumOf(scrape: ReadonlyMap<string, number>, name: string, ...parts: string[]): number | undefined {
  const found = [...scrape].filter(([key]) => key.startsWith(`${name}{`) && parts.every((part) => key.includes(part)));
  return found.length === 0 ? undefined : found.reduce((sum, [, value]) => sum + value, 0);
}
