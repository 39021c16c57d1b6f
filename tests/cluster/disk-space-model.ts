/**
 * Runs a drawn load with outages on three stores in virtual time, with scaled-down thresholds, and checks what their disks
 * hold. Every history must also leave the data that a model predicts.
 *
 * - The raft log stays within its bound after every write.
 * - After garbage collection, the data files shrink to the manual's bound within the manual's time.
 * - An idle store stops writing, also while another one is down.
 * - With encryption, no file of a store or of PD contains a key or a value. If it is enabled later, that holds after a
 *   manual compaction.
 *
 * Run more seeds with `npm run suite -- disk-space [SEED] --minutes N`.
 */
import assert from 'node:assert/strict';
import { fromUtf8, must, Prng, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk, withTime } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import { DB, Debug } from '@tessera/proto/debugpb';
import type { Store } from '../../tools/package/server.ts';
import { InProcessCluster, type Settings } from '../support/in-process-cluster.ts';
import { filesContaining } from '../support/raw-files.ts';
import { runSeeds } from '../support/seeds.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const PURGE_BYTES = 2 * MIB;
const SEGMENT_BYTES = PURGE_BYTES / 8;
/** The manual's bound: the threshold and five spare files. The rest allows for `EXTENT` and encryption headers. */
const LOG_BYTES_MAX = PURGE_BYTES + 5 * SEGMENT_BYTES + 64 * KIB;
/** The load writes this much per step. Relative to the default threshold, that is over 150 MiB per second. */
const STEP_BYTES = 64 * KIB;
const STEP_MS = 200;
/** An idle store must write nothing for this long, within `SETTLE_MS` after the load. */
const QUIET_MS = 15_000;
const SETTLE_MS = 120_000;
const SST_BYTES = 64 * KIB;
/** The manual's 20 MiB are two and a half SST files, and its thirty minutes are six check intervals. */
const SLACK_BYTES = 2.5 * SST_BYTES;
const CHECK_MS = 2000;
const RECLAIM_MS = 6 * CHECK_MS;
/** A store polls the safe point, and applies it only after clients have had time to learn it. */
const SAFE_POINT_DELAY_MS = 30_000;
const SHORT_TTL_SECONDS = 5;
const DATA_DIRECTORY = '/store';
const MASTER_KEY_FILE = '/master.key';
const ENCRYPTION = {
  'security.encryption.data-encryption-method': 'aes256-ctr',
  'security.encryption.data-key-rotation-period': '1m',
  'security.encryption.master-key.type': 'file',
  'security.encryption.master-key.path': MASTER_KEY_FILE,
};
/** Every key and every value starts with these strings, so that a search of the files finds them. */
const KEY_MARK = 'user-key/';
const VALUE_MARK = 'user-value/';

const APIS = [
  { api: 'V1', isRaw: true },
  { api: 'V2', isRaw: false },
  { api: 'V2', isRaw: true },
  { api: 'V1', isRaw: false },
  { api: 'V1ttl', isRaw: true },
] as const;

/** Five consecutive seeds cover all APIs. */
function drawPlan(seed: number, prng: Prng) {
  const { api, isRaw } = must(APIS[seed % APIS.length], 'an API');
  const valueBytes = prng.pick([4 * KIB, 20 * KIB, 60 * KIB]);
  return {
    api,
    isRaw,
    valueBytes,
    /** The share of the values that are short enough to be stored in their write records. */
    shortShare: prng.pick([0, 0.3, 0.6]),
    compressibleShare: prng.pick([0, 0.5, 1]),
    order: prng.pick(['ascending', 'descending', 'random', 'skewed'] as const),
    keys: Math.ceil(prng.pick([MIB / 2, 2 * MIB]) / valueBytes),
    deleteShare: prng.pick([0, 0.1, 0.4]),
    ttlShare: isRaw && api !== 'V1' ? prng.pick([0.3, 0.9]) : 0,
    regions: prng.pick([1, 4, 24]),
    /** Without compression, compressible values fill the raft log too. */
    compresses: seed % 3 === 0,
    isEncrypted: prng.chance(0.5),
    /** One phase is an outage that exceeds the bound of the log. `down` is the index of the store that is stopped. */
    phases: [
      { bytes: prng.pick([MIB / 4, MIB]), down: prng.chance(0.25) ? undefined : prng.int(0, 3) },
      { bytes: 4 * MIB, down: prng.int(0, 3) },
    ],
  };
}

interface Machine {
  readonly index: number;
  readonly disk: MemoryDisk;
  /** The files that were written since the set was last cleared. */
  readonly written: Set<string>;
  /** Undefined while it is down. */
  store: Store | undefined;
}

interface RegionJson {
  readonly peers: readonly { readonly role?: number }[];
  readonly pending_peers?: readonly unknown[];
}

/** Returns the size of every file below `directory`, by path. */
async function filesOf(disk: MemoryDisk, directory: string): Promise<Map<string, number>> {
  const files = new Map<string, number>();
  for (const name of await disk.list(directory)) {
    const path = `${directory}/${name}`;
    const stat = await disk.stat(path);
    if (stat?.directory === true) for (const [inner, bytes] of await filesOf(disk, path)) files.set(inner, bytes);
    else if (stat !== undefined) files.set(path, stat.sizeBytes);
  }
  return files;
}

async function bytesOf(disk: MemoryDisk, directory: string): Promise<number> {
  return [...(await filesOf(disk, directory)).values()].reduce((sum, bytes) => sum + bytes, 0);
}

export class DiskSpaceModel {
  readonly trace: string[] = [];
  readonly #counts: Map<string, number>;
  readonly #prng: Prng;
  readonly #plan: ReturnType<typeof drawPlan>;
  readonly #clock = new ManualClock();
  /** Its disk is PD's. */
  readonly #env = createMemoryEnv({ clock: this.#clock });
  readonly #cluster: InProcessCluster;
  readonly #machines: readonly Machine[];
  /** What the database holds once the short TTLs have expired. */
  readonly #expected = new Map<string, Uint8Array>();
  #writes = 0;
  #failure: Error | undefined;

  constructor(seed: number, counts = new Map<string, number>()) {
    this.#counts = counts;
    this.#prng = new Prng(seed);
    this.#plan = drawPlan(seed, this.#prng);
    this.trace.push(JSON.stringify(this.#plan));
    this.#machines = [0, 1, 2].map((index) => {
      const written = new Set<string>();
      const before = (operation: string, path: string): void => {
        if (operation === 'write') written.add(path);
      };
      return { index, written, disk: new MemoryDisk({ clock: this.#clock, before }), store: undefined };
    });
    this.#cluster = new InProcessCluster({ env: this.#env, api: this.#plan.api, storeConfig: this.#storeConfig() });
  }

  #storeConfig(): Settings {
    return {
      'storage.data-dir': DATA_DIRECTORY,
      'storage.reserve-space': '0KiB',
      'raft-engine.purge-threshold': `${PURGE_BYTES / KIB}KiB`,
      'rocksdb.defaultcf.target-file-size-base': `${SST_BYTES / KIB}KiB`,
      ...this.#encryption,
      'raft-engine.batch-compression-threshold': this.#plan.compresses ? '8KiB' : 0,
      'server.grpc-compression-type': this.#plan.compresses ? 'deflate' : 'none',
    };
  }

  get #encryption(): Settings {
    return this.#plan.isEncrypted ? ENCRYPTION : {};
  }

  run(): Promise<void> {
    return withTime(this.#clock, this.#run());
  }

  async #run(): Promise<void> {
    await using cluster = this.#cluster;
    for (const { disk } of [this.#env, ...this.#machines]) {
      const file = await disk.open(MASTER_KEY_FILE, 'create');
      await file.write(utf8(`${'5a'.repeat(32)}\n`), 0);
      await file.close();
    }
    await cluster.addPd(this.#encryption);
    for (const machine of this.#machines) await this.#start(machine);
    const apiVersion = this.#plan.api === 'V2' ? 2 : 1;
    await using client = await connect({ pdEndpoints: [cluster.pdUrl], env: this.#env, apiVersion, timeoutMs: 60_000 });
    await this.#replicated();
    await this.#split(client);
    for (const { bytes, down } of this.#plan.phases) {
      const machine = down === undefined ? undefined : this.#machines[down];
      if (machine !== undefined) await this.#stop(machine);
      await this.#load(client, bytes);
      if (this.#plan.isEncrypted) await this.#checkUnreadable();
      if (bytes > PURGE_BYTES) await this.#checkIdle();
      if (machine !== undefined) await this.#start(machine);
      await this.#load(client, 4 * STEP_BYTES);
      await this.#replicated();
    }
    await sleep(this.#clock, (SHORT_TTL_SECONDS + 1) * 1000);
    await this.#checkAtRest(client);
    assert.ifError(this.#failure);
  }

  // ---- the cluster

  async #start(machine: Machine, changes: Settings = {}): Promise<void> {
    this.#note('start', `store ${machine.index}`);
    const env = { ...this.#env, disk: machine.disk };
    machine.store = await this.#cluster.addStore(
      { ...changes, 'server.addr': `127.0.0.1:${20_160 + machine.index}` },
      { env },
    );
    void machine.store.stopped.then((error) => (this.#failure ??= error));
  }

  async #stop(machine: Machine): Promise<void> {
    this.#note('stop', `store ${machine.index}`);
    if (this.#prng.chance(0.5)) await machine.store?.evictLeaders();
    await machine.store?.close();
    machine.store = undefined;
  }

  async #callPd<T>(path: string, body?: object): Promise<T> {
    const request = body === undefined ? { method: 'GET' } : { method: 'POST', body: utf8(JSON.stringify(body)) };
    const response = await this.#env.network.request(`${this.#cluster.pdUrl}/pd/api/v1/${path}`, {
      ...request,
      timeoutMs: 60_000,
    });
    assert.equal(response.status, 200, fromUtf8(response.body));
    return JSON.parse(fromUtf8(response.body)) as T;
  }

  async #callStores(call: (store: GrpcClient) => Promise<unknown>): Promise<void> {
    for (const { index } of this.#machines) {
      const store = new GrpcClient({ ...this.#env, host: '127.0.0.1', port: 20_160 + index });
      await call(store).finally(() => store.close());
    }
  }

  #configure(configName: string, configValue: string): Promise<void> {
    return this.#callStores((store) => store.unary(Debug.ModifyTikvConfig, { configName, configValue }));
  }

  /** Makes the calls of `ctl store compact all`. */
  async #compact(): Promise<void> {
    for (const cf of ['write', 'default', 'lock', 'raft'])
      await this.#callStores((store) => store.unary(Debug.Compact, { db: DB.KV, cf }));
  }

  async #replicated(): Promise<void> {
    const isWhole = ({ peers, pending_peers = [] }: RegionJson): boolean =>
      peers.filter(({ role = 0 }) => role === 0).length === 3 && pending_peers.length === 0;
    for (let waitedMs = 0; ; waitedMs += 500) {
      const { regions } = await this.#callPd<{ regions: RegionJson[] }>('regions');
      if (regions.length > 0 && regions.every(isWhole)) return;
      assert.ifError(this.#failure);
      assert.ok(waitedMs < SETTLE_MS, `replicas are missing or lag: ${JSON.stringify(regions)}`);
      await sleep(this.#clock, 500);
    }
  }

  async #split(client: Client): Promise<void> {
    const { regions, keys, isRaw, api } = this.#plan;
    const bounds = new Set<string>();
    for (let i = 1; i < regions; i++) {
      const key = client.context.withPrefix(utf8(keyOf(Math.floor((i * keys) / regions))), isRaw);
      bounds.add(Buffer.from(isRaw && api !== 'V2' ? key : encodeBytes(key)).toString('hex'));
    }
    if (bounds.size > 0) await this.#callPd('regions/split', { split_keys: [...bounds] });
    const { count } = await this.#callPd<{ count: number }>('regions');
    assert.ok(count > bounds.size, `${count} regions after ${bounds.size} splits`);
  }

  // ---- the load

  #nextKey(): string {
    const { order, keys } = this.#plan;
    const step = this.#writes++ % keys;
    if (order === 'ascending') return keyOf(step);
    if (order === 'descending') return keyOf(keys - 1 - step);
    return keyOf(Math.floor(keys * this.#prng.float() ** (order === 'skewed' ? 4 : 1)));
  }

  #nextValue(): Uint8Array {
    const { shortShare, compressibleShare } = this.#plan;
    const valueBytes = this.#prng.chance(shortShare) ? 100 : this.#plan.valueBytes;
    const value = new Uint8Array(this.#prng.int(valueBytes / 2, valueBytes * 1.5));
    if (this.#prng.chance(compressibleShare))
      Buffer.from(value.buffer).fill(`{"order":${this.#writes},"status":"shipped"}`);
    else this.#prng.fill(value);
    value.set(utf8(VALUE_MARK));
    return value;
  }

  async #load(client: Client, bytes: number): Promise<void> {
    this.#note('load', `${bytes} bytes`);
    for (let written = 0; written < bytes;) {
      const changes = new Map<string, Uint8Array | undefined>();
      for (let drawn = 0; drawn < STEP_BYTES;) {
        const value = this.#prng.chance(this.#plan.deleteShare) ? undefined : this.#nextValue();
        changes.set(this.#nextKey(), value);
        drawn += value?.length ?? 0;
      }
      for (const value of changes.values()) written += value?.length ?? 0;
      await Promise.all([this.#write(client, changes), sleep(this.#clock, STEP_MS)]);
      await this.#checkLogBound();
    }
  }

  /** An undefined value deletes its key. */
  async #write(client: Client, changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void> {
    const puts = [...changes].filter((change): change is [string, Uint8Array] => change[1] !== undefined);
    const deletes = [...changes.keys()].filter((key) => changes.get(key) === undefined);
    const ttlSeconds = this.#prng.chance(this.#plan.ttlShare)
      ? this.#prng.pick([SHORT_TTL_SECONDS, SHORT_TTL_SECONDS, 1e7])
      : undefined;
    if (this.#plan.isRaw) {
      await Promise.all([
        client.raw.batchPut(puts, ttlSeconds === undefined ? {} : { ttlSeconds }),
        client.raw.batchDelete(deletes),
      ]);
    } else {
      await client.transaction(async (txn) => {
        for (const [key, value] of puts) await txn.put(key, value);
        for (const key of deletes) await txn.delete(key);
      });
    }
    for (const [key, value] of changes) {
      if (value === undefined || ttlSeconds === SHORT_TTL_SECONDS) this.#expected.delete(key);
      else this.#expected.set(key, value);
    }
  }

  // ---- the properties

  /** Checks what must hold after the load, when all stores are up and the short TTLs have expired. */
  async #checkAtRest(client: Client): Promise<void> {
    await this.#configure('raftstore.region-compact-check-interval', `${CHECK_MS}ms`);
    await this.#configure('storage.flush-interval', `${2 * CHECK_MS}ms`);
    if (this.#plan.api === 'V2' || !this.#plan.isRaw) {
      await client.gc({ keepMs: 1000 });
      await sleep(this.#clock, SAFE_POINT_DELAY_MS);
    }
    await sleep(this.#clock, RECLAIM_MS);
    const sizes = await this.#dataBytes();
    await this.#checkIdle();
    await this.#checkLogBound();
    await this.#checkData(client);
    if (this.#plan.isEncrypted) await this.#checkUnreadable();
    await this.#checkSpace(sizes);
    if (!this.#plan.isEncrypted) await this.#encrypt();
    await this.#checkUnreadable();
    await this.#checkData(client);
  }

  #dataBytes(): Promise<number[]> {
    const sizeOf = async ({ disk }: Machine): Promise<number> =>
      [...(await filesOf(disk, `${DATA_DIRECTORY}/db`))].reduce(
        (sum, [path, bytes]) => sum + (/\.(sst|blob)$/.test(path) ? bytes : 0),
        0,
      );
    return Promise.all(this.#machines.map(sizeOf));
  }

  async #checkSpace(sizes: readonly number[]): Promise<void> {
    await this.#configure('rocksdb.defaultcf.titan.discardable-ratio', '0.001');
    await this.#compact();
    await sleep(this.#clock, 1000);
    // The model's size shows that the compaction itself has dropped the garbage.
    const liveBytes = [...this.#expected.values()].reduce((sum, { length }) => sum + length, 0);
    for (const [index, compacted] of (await this.#dataBytes()).entries()) {
      const what = `store ${index} has ${sizes[index]} bytes, ${compacted} after a compaction, and ${liveBytes} are live`;
      this.#note('space', what);
      assert.ok(must(sizes[index], 'a size') <= 1.5 * compacted + SLACK_BYTES, what);
      assert.ok(compacted <= 1.5 * liveBytes + SLACK_BYTES, what);
    }
  }

  /** Follows the manual's procedure for an existing cluster. */
  async #encrypt(): Promise<void> {
    assert.notDeepEqual(await this.#readableFiles(), []);
    await this.#cluster.close();
    await this.#cluster.addPd(ENCRYPTION);
    await Promise.all(this.#machines.map((machine) => this.#start(machine, ENCRYPTION)));
    await this.#compact();
  }

  async #readableFiles(): Promise<string[]> {
    const found: string[] = [];
    for (const { disk } of [this.#env, ...this.#machines]) {
      const directory = disk === this.#env.disk ? '/pd' : DATA_DIRECTORY;
      for (const mark of [KEY_MARK, VALUE_MARK]) found.push(...(await filesContaining(disk, directory, mark)));
    }
    return found;
  }

  async #checkUnreadable(): Promise<void> {
    this.#note('search');
    assert.deepEqual(await this.#readableFiles(), []);
  }

  async #checkLogBound(): Promise<void> {
    for (const { disk, index } of this.#machines) {
      const bytes = await bytesOf(disk, `${DATA_DIRECTORY}/raft-engine`);
      assert.ok(bytes > 0 && bytes <= LOG_BYTES_MAX, `the raft log of store ${index} has ${bytes} bytes`);
      this.#counts.set('largest log', Math.max(bytes, this.#counts.get('largest log') ?? 0));
    }
  }

  async #checkIdle(): Promise<void> {
    this.#note('idle');
    for (let waitedMs = 0, quietMs = 0; quietMs < QUIET_MS; waitedMs += 1000) {
      for (const { written } of this.#machines) written.clear();
      await sleep(this.#clock, 1000);
      const files = this.#machines.flatMap(({ written, index }) => [...written].map((path) => `${index}:${path}`));
      quietMs = files.length === 0 ? quietMs + 1000 : 0;
      assert.ok(files.length === 0 || waitedMs < SETTLE_MS, `idle stores still write ${files.join(', ')}`);
    }
  }

  async #checkData(client: Client): Promise<void> {
    this.#note('compare');
    const reader = this.#plan.isRaw ? client.raw : await client.snapshot();
    const found: string[] = [];
    for await (const { key, value } of reader.scan({ prefix: KEY_MARK })) {
      const expected = this.#expected.get(fromUtf8(key));
      assert.ok(
        expected !== undefined && Buffer.compare(expected, value) === 0,
        `${fromUtf8(key)} differs from the model`,
      );
      found.push(fromUtf8(key));
    }
    assert.deepEqual(found, [...this.#expected.keys()].sort());
  }

  #note(kind: string, detail = ''): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
    this.trace.push(`${this.#clock.monotonicMs()} ms: ${kind} ${detail}`);
  }
}

function keyOf(index: number): string {
  return `${KEY_MARK}${String(index).padStart(6, '0')}`;
}

if (import.meta.main) await runSeeds('disk-space', (seed, counts) => new DiskSpaceModel(seed, counts));
