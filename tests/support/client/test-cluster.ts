/**
 * A fake TiKV cluster for client tests: PD and stores that use real gRPC over an in-memory network. The stores share
 * one map of data, because replication is invisible to the client. They validate requests in TiKV's order and return
 * its errors. Tests can split and move regions, stop stores and inject any response.
 */

import { fromLatin1, latin1, type Prng, utf8 } from '@tessera/base';
import { type Client, type ConnectOptions, connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { createMemoryEnv, type MemoryEnv } from '@tessera/env/memory';
import { TestPd } from '@tessera/pd-client/testing';
import type * as errorpb from '@tessera/proto/errorpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type * as metapb from '@tessera/proto/metapb';
import type { StorageApi } from '@tessera/storage';
import type { ClusterRegion, Inject, Stored } from './cluster-state.ts';
import { TestStore } from './test-store.ts';
import { TestTxn } from './test-txn.ts';

// The tests of `client-core` and `tables` cannot import `client`, which is in a higher layer.
export type { Injection } from './cluster-state.ts';
export type { Client };

export class TestCluster {
  readonly env: MemoryEnv;
  readonly pd: TestPd;
  readonly stores: TestStore[] = [];
  readonly data = new Map<string, Stored>();
  regions: ClusterRegion[] = [];
  inject: Inject = () => undefined;
  readonly txn: TestTxn;
  readonly #clients: Client[] = [];
  #nextId = 1;

  private constructor(env: MemoryEnv, pd: TestPd, api: StorageApi) {
    this.env = env;
    this.pd = pd;
    this.txn = new TestTxn(this, api);
  }

  /** Starts a cluster in which every store has a replica of every region, and store 1 is the leader. */
  static async start({
    stores = 1,
    splits = [] as readonly string[],
    txnSplits = [] as readonly string[],
    api = 'V1' as StorageApi,
  } = {}): Promise<TestCluster> {
    const env = createMemoryEnv();
    const cluster = new TestCluster(env, await TestPd.start(env), api);
    cluster.pd.now = () => Math.floor(env.clock.wallMs());
    for (let id = 1; id <= stores; id++) {
      const store = new TestStore(cluster, id, 20_159 + id);
      cluster.stores.push(store);
      await store.start();
      cluster.pd.stores.set(id, { id, address: store.address });
    }
    const id = cluster.#nextId++;
    const region = { id, start: '', end: '', version: 1, leaderStore: 1, peers: cluster.#peersOf(id) };
    cluster.regions = [region];
    for (const key of splits) cluster.split(key);
    for (const key of txnSplits) cluster.split(latin1(encodeBytes(utf8(key))));
    cluster.reportToPd();
    cluster.txn.lead();
    return cluster;
  }

  async client(options: Partial<ConnectOptions> = {}): Promise<Client> {
    const client = await connect({ pdEndpoints: this.pd.endpoints, env: this.env, ...options });
    this.#clients.push(client);
    return client;
  }

  store(id: number): TestStore {
    const store = this.stores[id - 1];
    if (store === undefined) throw new Error(`no store ${id}`);
    return store;
  }

  regionOf(key: string): ClusterRegion {
    const region = this.regions.find(({ start, end }) => start <= key && (end === '' || key < end));
    if (region === undefined) throw new Error(`no region for ${key}`);
    return region;
  }

  /** Splits a region. The right part keeps the ID, as is TiKV's default. Call {@link reportToPd} to update PD. */
  split(key: string): void {
    const right = this.regionOf(key);
    const id = this.#nextId++;
    const left = { ...right, id, end: key, version: right.version + 1, peers: this.#peersOf(id) };
    right.start = key;
    right.version++;
    this.regions.splice(this.regions.indexOf(right), 0, left);
    this.txn.lead();
  }

  /** Splits the region of `key` there, merges it with its left neighbor, or moves its leader. PD learns of it. */
  disturb(random: Prng, key: string): void {
    const region = this.regionOf(key);
    const at = this.regions.indexOf(region);
    const change = random.pick(['split', 'merge', 'move']);
    if (change === 'split' && region.start !== key) this.split(key);
    else if (change === 'merge' && at > 0) {
      const [left] = this.regions.splice(at - 1, 1) as [ClusterRegion];
      region.start = left.start;
      region.version = Math.max(region.version, left.version) + 1;
    } else region.leaderStore = random.pick(region.peers).storeId ?? region.leaderStore;
    this.txn.lead();
    this.reportToPd();
  }

  reportToPd(): void {
    this.pd.regions = this.regions.map((region) => ({
      region: this.meta(region),
      leader: region.peers.find(({ storeId }) => storeId === region.leaderStore),
    }));
  }

  meta({ id, start, end, version, peers }: ClusterRegion): metapb.RegionInit & { readonly id: number } {
    const regionEpoch = { version, confVer: peers.length };
    return { id, startKey: fromLatin1(start), endKey: fromLatin1(end), regionEpoch, peers };
  }

  /** Returns the region error of the first check that fails, in TiKV's order, or undefined. */
  check(storeId: number, context: kvrpcpb.Context | undefined, key: string | undefined): errorpb.ErrorInit | undefined {
    const region = this.regions.find(({ id }) => id === context?.regionId);
    if (context === undefined || region === undefined) {
      return { message: 'region not found', regionNotFound: { regionId: context?.regionId } };
    }
    const requested = context.peer?.storeId;
    if (requested !== storeId) {
      return { message: 'store mismatch', storeNotMatch: { requestStoreId: requested, actualStoreId: storeId } };
    }
    if (region.leaderStore !== storeId && !context.replicaRead && !context.staleRead) {
      const leader = region.peers.find((peer) => peer.storeId === region.leaderStore);
      return { message: 'not leader', notLeader: { regionId: region.id, leader } };
    }
    if (context.regionEpoch?.version !== region.version) {
      const currentRegions = this.regions.filter((r) => r.version >= region.version).map((r) => this.meta(r));
      return { message: 'epoch not match', epochNotMatch: { currentRegions } };
    }
    if (key === undefined) return undefined;
    const inside = region.start <= key && (region.end === '' || key < region.end);
    return inside ? undefined : { message: 'key not in region', keyNotInRegion: { regionId: region.id } };
  }

  /** Writes keys directly, without a client. */
  load(keys: Iterable<string>): void {
    for (const key of keys) this.data.set(key, { value: fromLatin1(`value of ${key}`), expiresMs: 0 });
  }

  live(key: Uint8Array): Stored | undefined {
    const stored = this.data.get(latin1(key));
    return stored === undefined || (stored.expiresMs > 0 && stored.expiresMs <= this.env.clock.wallMs())
      ? undefined
      : stored;
  }

  /** Runs everything that does not wait for a timer: microtasks, deferred work and in-memory network traffic. */
  async settle(): Promise<void> {
    for (let i = 0; i < 200; i++) await null;
  }

  /** Advances virtual time timer by timer until `promise` settles, for at most `limitMs`. */
  async until<T>(promise: Promise<T>, limitMs = 60_000): Promise<T> {
    let done = false;
    const mark = (): void => {
      done = true;
    };
    promise.then(mark, mark);
    const endMs = this.env.clock.monotonicMs() + limitMs;
    for (;;) {
      await this.settle();
      if (done || this.env.clock.monotonicMs() >= endMs || !this.env.clock.advanceToNextTimer()) break;
    }
    if (!done) throw new Error(`still pending after ${limitMs} ms`);
    return await promise;
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) await client.close();
    for (const store of this.stores) await store.stop();
    for (const member of this.pd.members) await member.stop();
  }

  #peersOf(regionId: number): metapb.PeerInit[] {
    return this.stores.map(({ id }) => ({ id: regionId * 100 + id, storeId: id }));
  }
}
