/**
 * The clusters of the backup model: embedded databases, or PD with several stores, on in-memory disks and virtual time.
 * All of them share one backup storage, and each can lose power.
 */

import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { compactStore, type Place } from '@tessera/backup';
import { EMPTY_BYTES, fromUtf8, must, Prng, utf8 } from '@tessera/base';
import { type Client, type ConnectOptions, connect } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { portsOf } from '@tessera/client/extension';
import { openEmbedded } from '@tessera/embedded';
import { type Disk, DiskError, type Env, sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk } from '@tessera/env/memory';
import { openStorage, storageOf } from '@tessera/external-storage';
import { GrpcServer } from '@tessera/grpc';
import { PdClient } from '@tessera/pd-client';
import { PeerRole } from '@tessera/proto/metapb';
import { hashInline } from '../../sim/clusters/features.ts';
import { InProcessCluster, type Settings } from '../support/in-process-cluster.ts';

export type Api = 'V1' | 'V1ttl' | 'V2';

const PD = '127.0.0.1:2379';
const STORAGE_ROOT = '/backups/';
/** An operation that takes this long in virtual time is considered to hang. */
const HANG_MS = 20 * 60_000;
/** Stores poll the GC safe point every 10 s, and use it at the first poll that is at least 15 s later. */
const GC_DELAY_MS = 32_000;
export const LOG_FLUSH_MS = 2000;
/** The keyspaces of every API V2 cluster. */
export const KEYSPACES = ['shop', 'DEFAULT'] as const;
/** The index of the API V1 client of an API V2 cluster, after the clients of the keyspaces. */
export const V1_CLIENT = KEYSPACES.length;

const SINCE_9 = 'GCStates?|AdvanceGCSafePoint|AdvanceTxnSafePoint|GCBarrier|QueryRegion|UserList/Get';
const SINCE_8 = `${SINCE_9}|BatchScanRegions|MetaStorage/Delete`;
const SINCE_7 = `${SINCE_8}|MetaStorage/.*|SafePointV2|GetAllKeyspaces|GetClusterInfo|GetMinTS|ResourceManager/.*`;
/** The gRPC methods that each release of TiKV's PD lacks. */
export const MISSING_METHODS = { current: '^', '8.5': SINCE_9, '7.5': SINCE_8, '6.5': SINCE_7 } as const;
export type PdRelease = keyof typeof MISSING_METHODS;

/** Makes all servers of this process respond to the matching methods with UNIMPLEMENTED, until it is disposed. */
export function withoutMethods(methods: string): Disposable {
  const { find } = GrpcServer.prototype;
  const pattern = new RegExp(`(${methods})$`);
  GrpcServer.prototype.find = function (path) {
    return pattern.test(path) ? undefined : find.call(this, path);
  };
  return { [Symbol.dispose]: () => void Object.assign(GrpcServer.prototype, { find }) };
}

export type Open = (api: Api, storeConfig?: Record<string, unknown>, stores?: number) => Promise<ModelCluster>;

/** Runs `work` on virtual time, and closes the clusters that it has opened. */
export async function simulate(work: (simulation: Simulation, open: Open) => Promise<void>): Promise<void> {
  const simulation = new Simulation(1);
  const clusters: ModelCluster[] = [];
  const open: Open = async (api, storeConfig, stores) => {
    const cluster = new ModelCluster(simulation, api, stores);
    clusters.push(cluster);
    await cluster.open(storeConfig);
    return cluster;
  };
  try {
    await simulation.run(work(simulation, open));
  } finally {
    for (const cluster of clusters) await simulation.run(cluster.close());
  }
}

/** Virtual time and the backup storage. */
export class Simulation {
  readonly clock = new ManualClock();
  readonly storageDisk = new MemoryDisk({ clock: this.clock });
  readonly prng: Prng;
  /** Selects the paths of the backup storage that the clusters cannot access. */
  isBroken: (path: string) => boolean = () => false;
  /** Selects the files of the backup storage that the clusters can list, but not open. */
  isUnreadable: (path: string) => boolean = () => false;
  /** While the storage is unmounted, the clusters see this empty directory instead. */
  mountPoint: MemoryDisk | undefined;
  #locations = 0;

  constructor(seed: number) {
    this.prng = new Prng(seed);
  }

  /** Advances the clock whenever nothing else can run, until `work` settles. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    work.then(done, done);
    // While the thread pool works, the clock of an idle database would race to the deadline.
    using _ = hashInline();
    const deadlineMs = this.clock.monotonicMs() + HANG_MS;
    for (await setImmediate(); !isDone; await setImmediate()) {
      if (this.clock.monotonicMs() > deadlineMs) throw new Error('the operation hangs');
      this.clock.advanceToNextTimer();
    }
    return await work;
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.clock, ms);
  }

  unmount(): MemoryDisk {
    this.mountPoint = new MemoryDisk({ clock: this.clock });
    return this.mountPoint;
  }

  mount(): void {
    this.mountPoint = undefined;
  }

  newLocation(name: string, cipher?: Place['cipher']): Place {
    const place = storageOf(`${STORAGE_ROOT}${name}-${this.#locations++}`);
    const storage = openStorage({ disk: this.storageDisk, clock: this.clock }, place);
    return { place, storage, cipher, random: new Prng(this.prng.u32()) };
  }
}

export interface ClusterSettings {
  readonly storeConfig?: Settings;
  /** An embedded database ignores it. */
  readonly pdConfig?: Settings;
}

/** Draws the settings that decide which timestamps PD and the stores use, from their defaults and their limits. */
export function drawSettings(prng: Prng): ClusterSettings {
  const batchSize = prng.pick([1, 100, 10_000]);
  return {
    storeConfig: {
      'causal-ts.alloc-ahead-buffer': prng.pick(['1ms', '3s', '1h']),
      'causal-ts.renew-interval': prng.pick(['1ms', '100ms', '1m']),
      'causal-ts.renew-batch-min-size': batchSize,
      'causal-ts.renew-batch-max-size': prng.pick([batchSize, 10_000]),
      'storage.max-ts.max-drift': prng.pick(['16s', '1m', '1h']),
    },
    pdConfig: { 'tso-save-interval': prng.pick(['100ms', '5s', '5s', '10m']) },
  };
}

export class ModelCluster {
  readonly api: Api;
  readonly #simulation: Simulation;
  #disk: MemoryDisk;
  #power = { isOn: true };
  /** One client for each keyspace. The first one owns the database. */
  #clients: Client[] = [];

  #stores: number;
  readonly #settings: ClusterSettings;
  #servers: InProcessCluster | undefined;
  /** While set, the last store receives no notifications of PD's keys, and these are waiting. */
  #delayed: (() => void)[] | undefined;

  /** With 0 `stores`, the cluster is an embedded database. */
  constructor(simulation: Simulation, api: Api, stores = 0, settings: ClusterSettings = {}) {
    this.#settings = settings;
    this.#stores = stores;
    this.#simulation = simulation;
    this.api = api;
    this.#disk = new MemoryDisk({ clock: simulation.clock });
  }

  get stores(): number {
    return this.#stores;
  }

  get servers(): InProcessCluster {
    return must(this.#servers, 'the cluster is open, and is not embedded');
  }

  get disk(): Disk {
    return this.#disk;
  }

  client(keyspace = 0): Client {
    return this.#clients[keyspace] as Client;
  }

  /** The arguments apply to this start only. */
  async open(config: Settings = {}, pdConfig: Settings = {}): Promise<void> {
    const { clock, prng } = this.#simulation;
    const env = { ...createMemoryEnv({ clock, seed: prng.u32() }), disk: this.#diskWithStorage() };
    const storeConfig = {
      ...this.#settings.storeConfig,
      ...config,
      'log-backup.max-flush-interval': `${LOG_FLUSH_MS}ms`,
    };
    const keys = this.api === 'V2' ? ({ apiVersion: 2, keyspace: KEYSPACES[0] } as const) : {};
    if (this.#stores > 0) await this.#startServers(env, storeConfig, pdConfig);
    this.#clients = [
      await (this.#stores > 0
        ? connect({ pdEndpoints: [PD], env, ...keys })
        : openEmbedded('/data', { env, storeConfig, enableTtl: this.api !== 'V1', ...keys })),
    ];
    if (this.api !== 'V2') return;
    await this.connect({ apiVersion: 2 });
    await this.connect({ apiVersion: 1 });
  }

  async #startServers(env: Env, storeConfig: Settings, pdConfig: Settings): Promise<void> {
    this.#servers = new InProcessCluster({
      env,
      api: this.api,
      pdConfig: this.#settings.pdConfig ?? {},
      storeConfig: { ...storeConfig, 'storage.reserve-space': '0KiB' },
    });
    await this.#servers.addPd({ 'keyspace.pre-alloc': this.api === 'V2' ? [KEYSPACES[0]] : [], ...pdConfig });
    for (let i = 0; i < this.#stores; i++) {
      using _ = i === this.#stores - 1 ? this.#interceptNotifications() : undefined;
      await this.#servers.addStore();
    }
  }

  /** Makes {@link delayNotifications} apply to the store that starts before the result is disposed. */
  #interceptNotifications(): Disposable {
    const { follow } = PdClient.prototype;
    const deliver = (task: () => void): unknown => (this.#delayed === undefined ? task() : this.#delayed.push(task));
    PdClient.prototype.follow = function (prefix, take, signal) {
      const later: typeof take = (pairs) => {
        const copies = pairs.map((pair) => ({ ...pair, key: pair.key.slice(), value: pair.value.slice() }));
        deliver(() => take(copies));
      };
      return follow.call(this, prefix, later, signal);
    };
    return { [Symbol.dispose]: () => void Object.assign(PdClient.prototype, { follow }) };
  }

  /** Keeps one store from learning of changes to the log backup task, until the returned function is called. */
  delayNotifications(): () => void {
    const delayed: (() => void)[] = [];
    this.#delayed = delayed;
    return () => {
      this.#delayed = undefined;
      for (const task of delayed) task();
    };
  }

  /** Returns another client, which is closed with the cluster. */
  async connect(keys: Pick<ConnectOptions, 'apiVersion' | 'keyspace'>): Promise<Client> {
    const client = await connect({ pdEndpoints: [PD], env: portsOf(this.client()), ...keys });
    this.#clients.push(client);
    return client;
  }

  /** A client that was opened without options, like that of a command without flags. */
  get plainClient(): Client {
    return this.client(this.api === 'V2' ? V1_CLIENT : 0);
  }

  /** Waits until the stores use the current safe points, and compacts all their data. */
  async compact(delayMs = GC_DELAY_MS): Promise<void> {
    await this.#simulation.sleep(delayMs);
    for (const { id } of await this.client().pd.getAllStores({ excludeTombstoneStores: true })) {
      for (const cf of ['write', 'default']) await compactStore(this.client(), id, cf);
    }
  }

  async close(): Promise<void> {
    for (const client of this.#clients.splice(0).reverse()) await client.close();
    await this.#servers?.close();
  }

  /** Restarts from what was synced to disk. The old process cannot reach the backup storage while it shuts down. */
  crash(): Promise<void> {
    return this.putBack(this.#disk);
  }

  /** Returns a copy of all directories, as a snapshot of the volume would have them. */
  coldCopy(): MemoryDisk {
    return this.#disk.afterCrash();
  }

  /** With fewer `stores`, the last ones are lost. The settings apply to this start only. */
  async putBack(
    copy: MemoryDisk,
    { stores = this.#stores, storeConfig, pdConfig }: ClusterSettings & { readonly stores?: number } = {},
  ): Promise<void> {
    this.#stores = stores;
    this.#power.isOn = false;
    this.#power = { isOn: true };
    this.#disk = copy.afterCrash();
    await this.close();
    await this.open(storeConfig, pdConfig);
  }

  /** Waits until every region has a voter on each store. */
  async untilReplicated(): Promise<void> {
    for (;;) {
      const regions = await this.client().pd.scanRegions(EMPTY_BYTES, EMPTY_BYTES, 1000);
      const voters = regions.map(({ region }) => region.peers.filter(({ role }) => role === PeerRole.Voter).length);
      if (voters.every((count) => count === this.#stores)) return;
      await this.#simulation.sleep(1000);
    }
  }

  /** A restore needs a target whose timestamps have reached those of the backup. */
  async advanceTimestamps(ts: bigint): Promise<void> {
    assert.ok(await this.post('admin/reset-ts', { tso: `${ts}`, 'force-use-larger': true }));
  }

  async get(path: string): Promise<string> {
    return (await requestPd(this.client(), 'GET', `/pd/api/v1/${path}`)).text;
  }

  /** Posts to PD's HTTP API, and returns whether PD accepted the request. */
  async post(path: string, body: object): Promise<boolean> {
    const request = { method: 'POST', body: utf8(JSON.stringify(body)), timeoutMs: 60_000 };
    const response = await portsOf(this.client()).network.request(`http://${PD}/pd/api/v1/${path}`, request);
    return response.status === 200;
  }

  async scan(keyspace: number, isRaw: boolean): Promise<Map<string, string>> {
    const client = this.client(keyspace);
    const found = new Map<string, string>();
    const pairs = isRaw
      ? client.raw.scan()
      : (await client.snapshot()).scan(keyspace === V1_CLIENT ? { start: 'm', end: 'm~' } : {});
    for await (const { key, value } of pairs) found.set(fromUtf8(key), fromUtf8(value));
    return found;
  }

  #diskWithStorage(): Disk {
    const own = this.#disk;
    const power = this.#power;
    const at = async (path: string): Promise<Disk> => {
      if (!`${path}/`.startsWith(STORAGE_ROOT)) return own;
      if (!power.isOn) throw new DiskError('access', path, 'EIO', 'the machine has lost power');
      if (this.#simulation.isBroken(path)) throw new DiskError('access', path, 'EIO', 'the storage is broken');
      return this.#simulation.mountPoint ?? this.#simulation.storageDisk;
    };
    return {
      open: async (path, mode) => {
        if (this.#simulation.isUnreadable(path)) throw new DiskError('open', path, 'EIO');
        return await (await at(path)).open(path, mode);
      },
      readFile: async (path) => (await at(path)).readFile(path),
      stat: async (path) => (await at(path)).stat(path),
      list: async (path) => (await at(path)).list(path),
      makeDirectory: async (path) => (await at(path)).makeDirectory(path),
      remove: async (path) => (await at(path)).remove(path),
      rename: async (from, to) => (await at(from)).rename(from, to),
      link: async (existing, path) => (await at(existing)).link(existing, path),
      syncDirectory: async (path) => (await at(path)).syncDirectory(path),
      lock: (path) => own.lock(path),
      space: (path) => own.space(path),
    };
  }
}
