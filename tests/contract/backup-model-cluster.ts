/**
 * The clusters of the backup model: embedded databases on in-memory disks and virtual time. All of them share one
 * backup storage, and each can lose power.
 */
import { setImmediate } from 'node:timers/promises';
import type { Place } from '@tessera/backup';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { type Disk, sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk } from '@tessera/env/memory';
import { openStorage, storageOf } from '@tessera/external-storage';

export type Api = 'V1' | 'V1ttl' | 'V2';

const PD = '127.0.0.1:2379';
const STORAGE_ROOT = '/backups/';
/** An operation that takes this long in virtual time is considered to hang. */
const HANG_MS = 20 * 60_000;
export const LOG_FLUSH_MS = 2000;
/** The keyspaces of every API V2 cluster. */
export const KEYSPACES = ['shop', 'DEFAULT'] as const;

/** Virtual time and the backup storage. */
export class Simulation {
  readonly clock = new ManualClock();
  readonly storageDisk = new MemoryDisk({ clock: this.clock });
  readonly prng: Prng;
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

  newLocation(name: string, cipher?: Place['cipher']): Place {
    const place = storageOf(`${STORAGE_ROOT}${name}-${this.#locations++}`);
    const storage = openStorage({ disk: this.storageDisk, clock: this.clock }, place);
    return { place, storage, cipher, random: new Prng(this.prng.u32()) };
  }
}

export class ModelCluster {
  readonly api: Api;
  readonly #simulation: Simulation;
  #disk: MemoryDisk;
  #power = { isOn: true };
  /** One client for each keyspace. The first one owns the database. */
  #clients: Client[] = [];

  constructor(simulation: Simulation, api: Api) {
    this.#simulation = simulation;
    this.api = api;
    this.#disk = new MemoryDisk({ clock: simulation.clock });
  }

  client(keyspace = 0): Client {
    return this.#clients[keyspace] as Client;
  }

  async open(config: Readonly<Record<string, unknown>> = {}): Promise<void> {
    const { clock, prng } = this.#simulation;
    const env = { ...createMemoryEnv({ clock, seed: prng.u32() }), disk: this.#diskWithStorage() };
    const storeConfig = { ...config, 'log-backup.max-flush-interval': `${LOG_FLUSH_MS}ms` };
    if (this.api !== 'V2') {
      this.#clients = [await openEmbedded('/data', { env, storeConfig, enableTtl: this.api === 'V1ttl' })];
      return;
    }
    const database = await openEmbedded('/data', { env, storeConfig, apiVersion: 2, keyspace: KEYSPACES[0] });
    this.#clients = [database, await connect({ pdEndpoints: [PD], env: database.world.env, apiVersion: 2 })];
  }

  async close(): Promise<void> {
    for (const client of this.#clients.splice(0).reverse()) await client.close();
  }

  /** Restarts from what was synced to disk. The old process cannot reach the backup storage while it shuts down. */
  async crash(): Promise<void> {
    this.#power.isOn = false;
    this.#power = { isOn: true };
    this.#disk = this.#disk.afterCrash();
    await this.close();
    await this.open();
  }

  /** Posts to PD's HTTP API, and returns whether PD accepted the request. */
  async post(path: string, body: object): Promise<boolean> {
    const request = { method: 'POST', body: utf8(JSON.stringify(body)), timeoutMs: 60_000 };
    const response = await this.client().world.env.network.request(`http://${PD}/pd/api/v1/${path}`, request);
    return response.status === 200;
  }

  async scan(keyspace: number, isRaw: boolean): Promise<Map<string, string>> {
    const client = this.client(keyspace);
    const found = new Map<string, string>();
    const pairs = isRaw ? client.raw.scan() : (await client.snapshot()).scan();
    for await (const { key, value } of pairs) found.set(fromUtf8(key), fromUtf8(value));
    return found;
  }

  #diskWithStorage(): Disk {
    const own = this.#disk;
    const power = this.#power;
    const at = async (path: string): Promise<Disk> => {
      if (!`${path}/`.startsWith(STORAGE_ROOT)) return own;
      if (!power.isOn) throw new Error('the machine has lost power');
      return this.#simulation.storageDisk;
    };
    return {
      open: async (path, mode) => (await at(path)).open(path, mode),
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
