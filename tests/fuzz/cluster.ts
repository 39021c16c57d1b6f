/**
 * The cluster under test: a real PD and real stores on the in-memory disk and network. With `isolation.ts`, an address
 * or a path in a fuzzed request therefore cannot reach a real socket or file.
 */

import { describeError, fromUtf8, type Logger, must, type Prng, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { createMemoryEnv, MemoryDisk, type MemoryEnv, MemoryNetwork } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import { Debug } from '@tessera/proto/debugpb';
import { KV } from '@tessera/proto/etcdserverpb';
import { APIVersion, type ContextInit, Op } from '@tessera/proto/kvrpcpb';
import { PD, type Region } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { type EventLoop, Finding } from './event-loop.ts';

export const PD_PORT = 2379;
export const PD_PEER_PORT = 2380;
/** The ports of each further PD member are higher by this much. */
export const PD_PORT_STEP = 10;
export const STORE_PORT = 20_160;
export const STATUS_PORT = 20_180;
const CLUSTER_TOKEN = 'cluster-token-of-the-fuzzer-0123456789';
const TOKEN_PATH = '/cluster-token';
const CALL = { timeoutMs: 5000 };
/** Long enough for an election, in virtual time. */
const PROBE_MS = 60_000;

export interface ClusterShape {
  readonly api: 'V1' | 'V1ttl' | 'V2';
  readonly stores: number;
  readonly pdMembers: number;
  readonly hasUsers: boolean;
}

/** The parts of an ordinary response that report a failure. */
interface Outcome {
  readonly regionError?: { readonly message: string } | undefined;
  readonly error?: unknown;
  readonly errors?: readonly unknown[];
}

export class FuzzCluster {
  readonly loop: EventLoop;
  readonly shape: ClusterShape;
  readonly network: MemoryNetwork;
  /** Those of the PD members, then those of the stores. */
  readonly envs: readonly MemoryEnv[];
  /** Exceptions that a server contained and logged, with their stacks. */
  readonly contained: string[] = [];
  /** As PD reported them at the last {@link refresh}. */
  regions: readonly Region[] = [];
  now = 0n;
  clusterId = 0n;
  /** The token of a user who may write some prefixes. */
  userToken: string | undefined;
  readonly #servers: InProcessCluster;
  #stopped: string | undefined;
  #probes = 0;
  #pdLeaderPort = PD_PORT;
  readonly #clients = new Map<string, GrpcClient>();

  constructor(loop: EventLoop, shape: ClusterShape, random: Prng) {
    this.loop = loop;
    this.shape = shape;
    this.network = new MemoryNetwork(loop.tasks);
    const { clock } = loop;
    const log: Logger = {
      error: (_, fields) => {
        if (typeof fields?.['stack'] === 'string') this.contained.push(fields['stack']);
        if (fields?.['error'] instanceof Error) this.contained.push(fields['error'].stack ?? '');
      },
      child: () => log,
    };
    this.envs = Array.from({ length: shape.pdMembers + shape.stores }, () => {
      const disk = new MemoryDisk({ clock });
      return createMemoryEnv({ clock, tasks: loop.tasks, network: this.network, disk, log, seed: random.u32() });
    });
    this.#servers = new InProcessCluster({ env: must(this.envs[0], 'there is a PD member'), api: shape.api });
  }

  get adminToken(): string | undefined {
    return this.shape.hasUsers ? CLUSTER_TOKEN : undefined;
  }

  get apiVersion(): number {
    return this.shape.api === 'V2' ? APIVersion.V2 : APIVersion.V1;
  }

  /** Adds the keyspace prefix that API V2 requires. */
  key(mode: 'raw' | 'txn', name: string): Uint8Array {
    return Buffer.from(this.shape.api === 'V2' ? `${mode === 'raw' ? 'r' : 'x'}\0\0\0${name}` : name, 'latin1');
  }

  async writeFile(env: MemoryEnv, path: string, bytes: Uint8Array): Promise<void> {
    const file = await env.disk.open(path, 'create');
    await file.write(bytes, 0);
    await file.close();
  }

  async start(): Promise<void> {
    const { hasUsers, pdMembers } = this.shape;
    const [pdEnvs, storeEnvs] = [this.envs.slice(0, pdMembers), this.envs.slice(pdMembers)];
    const security = hasUsers ? { 'security.users': true, 'security.cluster-token-path': TOKEN_PATH } : {};
    if (hasUsers && this.clusterId === 0n) {
      for (const env of this.envs) await this.writeFile(env, TOKEN_PATH, utf8(CLUSTER_TOKEN));
    }
    const url = (port: number, member: number): string => `http://127.0.0.1:${port + member * PD_PORT_STEP}`;
    const members = pdEnvs.map((_, i) => `pd${i}=${url(PD_PEER_PORT, i)}`).join();
    const starting = pdEnvs.map(async (env, i) => {
      const config = {
        ...security,
        ...(pdMembers > 1 && { name: `pd${i}`, 'initial-cluster': members }),

        'client-urls': url(PD_PORT, i),
        'peer-urls': url(PD_PEER_PORT, i),
      };
      const pd = await this.#servers.addPd(config, env);
      this.clusterId = pd.clusterId;
      void pd.stopped.then((error) => {
        if (error !== undefined) this.#stopped ??= `PD stopped: ${describeError(error)}`;
      });
    });
    await Promise.all(starting);
    // A PD that knows stores issues timestamps only when one of them is running.
    if (pdMembers > 1) await this.probePd({ hasStores: false });
    for (const [i, env] of storeEnvs.entries()) {
      const config = {
        ...security,

        'pd.endpoints': [`127.0.0.1:${PD_PORT}`],

        'server.status-addr': `127.0.0.1:${STATUS_PORT + i}`,

        'storage.reserve-space': 0,
      };
      const store = await this.#servers.addStore(config, { env });
      void store.stopped.then((error) => {
        this.#stopped ??= `a store stopped: ${error.stack ?? describeError(error)}`;
      });
    }
  }

  async addUser(): Promise<void> {
    const prefixes = [this.key('raw', 'a'), this.key('txn', 'k'), this.key('txn', 't')];
    const grants = prefixes.map((prefix) => ({ role: 'write', prefix: Buffer.from(prefix).toString('hex') }));
    const { body } = await this.network.request(`http://127.0.0.1:${PD_PORT}/pd/api/v1/users`, {
      method: 'POST',
      headers: { authorization: `Bearer ${CLUSTER_TOKEN}` },
      body: JSON.stringify({ name: 'fuzz', grants }),
    });
    this.userToken = must(/fuzz\.[\w-]+\.[\w-]+/.exec(fromUtf8(body))?.[0], fromUtf8(body));
  }

  async stop(): Promise<void> {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
    await this.#servers.close();
  }

  checkRunning(): void {
    if (this.#stopped !== undefined) throw new Finding(this.#stopped);
  }

  client(port: number, { token = this.adminToken, gzip = false } = {}): GrpcClient {
    const name = `${port} ${token} ${gzip}`;
    let client = this.#clients.get(name);
    if (client === undefined) {
      const env = createMemoryEnv({ clock: this.loop.clock, tasks: this.loop.tasks, network: this.network });
      client = new GrpcClient({ ...env, host: '127.0.0.1', port, token, ...(gzip && { gzipFromBytes: 1 }) });
      this.#clients.set(name, client);
    }
    return client;
  }

  /** Returns the gRPC port of a store, or that of the first store if the id is unknown. */
  portOf(storeId: number | undefined): number {
    return (
      STORE_PORT +
      Math.max(
        0,
        this.#servers.stores.findIndex(({ id }) => id === storeId),
      )
    );
  }

  async timestamp(): Promise<bigint> {
    const header = { clusterId: this.clusterId };
    const { timestamp } = await this.client(this.#pdLeaderPort).unary(PD.Tso, { header, count: 1 }, CALL);
    this.now = (BigInt(timestamp?.physical ?? 0) << 18n) + BigInt(timestamp?.logical ?? 0);
    return this.now;
  }

  async refresh(): Promise<void> {
    const header = { clusterId: this.clusterId };
    const { regions } = await this.client(this.#pdLeaderPort).unary(PD.ScanRegions, { header, limit: 64 }, CALL);
    if (regions.length > 0) this.regions = regions;
  }

  async raftLog(regionIndex: number): Promise<{ term: number; lastIndex: number }> {
    const { region, leader } = this.regions[regionIndex] ?? {};
    const info = this.client(this.portOf(leader?.storeId)).unary(Debug.RegionInfo, { regionId: region?.id }, CALL);
    const state = (await info.catch(() => undefined))?.raftLocalState;
    return { term: state?.hardState?.term ?? 0, lastIndex: state?.lastIndex ?? 0 };
  }

  /** Sends an ordinary request to the leader of a key, and retries it after region errors as a client does. */
  async send<R extends Outcome>(
    regionKey: Uint8Array,
    call: (client: GrpcClient, context: ContextInit) => Promise<R>,
  ): Promise<R> {
    const { clock } = this.loop;
    const header = { clusterId: this.clusterId };
    const endMs = clock.monotonicMs() + PROBE_MS;
    for (;;) {
      const { region, leader } = await this.client(this.#pdLeaderPort).unary(PD.GetRegion, { header, regionKey }, CALL);
      const context = { regionId: region?.id, regionEpoch: region?.regionEpoch, peer: leader };
      const client = this.client(this.portOf(leader?.storeId));
      const response = await call(client, { ...context, apiVersion: this.apiVersion });
      const failure = response.regionError ?? (response.error || response.errors?.[0]);
      if (failure === undefined) return response;
      if (response.regionError === undefined || clock.monotonicMs() >= endMs) {
        const text = JSON.stringify(failure, (_, value) => (typeof value === 'bigint' ? `${value}` : value));
        throw new Finding(`an ordinary request failed: ${text.slice(0, 500)}`);
      }
      await new Promise<void>((resolve) => clock.setTimer(200, resolve));
    }
  }

  async commit(key: Uint8Array, value: Uint8Array): Promise<void> {
    const startVersion = await this.timestamp();
    const prewrite = { mutations: [{ op: Op.Put, key, value }], primaryLock: key, startVersion, lockTtl: 600_000 };
    await this.send(encodeBytes(key), (to, context) => to.unary(Tikv.KvPrewrite, { ...prewrite, context }, CALL));
    const commit = { keys: [key], startVersion, commitVersion: await this.timestamp() };
    await this.send(encodeBytes(key), (to, context) => to.unary(Tikv.KvCommit, { ...commit, context }, CALL));
  }

  /** Checks that raw and transactional requests on keys that the fuzzer never uses succeed with the right result. */
  async probe(): Promise<void> {
    const value = utf8(`value ${this.#probes++}`);
    const expect = (found: Uint8Array): void => {
      if (fromUtf8(found) !== fromUtf8(value)) throw new Finding(`an ordinary read returned "${fromUtf8(found)}"`);
    };
    const raw = this.key('raw', 'probe-raw');
    const rawBound = this.shape.api === 'V2' ? encodeBytes(raw) : raw;
    await this.send(rawBound, (to, context) => to.unary(Tikv.RawPut, { context, key: raw, value }, CALL));
    expect((await this.send(rawBound, (to, context) => to.unary(Tikv.RawGet, { context, key: raw }, CALL))).value);
    if (this.shape.api === 'V1ttl') return;
    const key = this.key('txn', 'probe-txn');
    await this.commit(key, value);
    const version = await this.timestamp();
    const bound = encodeBytes(key);
    expect((await this.send(bound, (to, context) => to.unary(Tikv.KvGet, { context, key, version }, CALL))).value);
    if (this.shape.api === 'V2') return;
    // Raw requests can write to the column families of transactions. That must not break these scans.
    const locks = { maxVersion: version, limit: 256 };
    await this.send(bound, (to, context) => to.unary(Tikv.KvScanLock, { ...locks, context }, CALL));
  }

  /** Checks that PD commits a write and allocates a timestamp, at the latest after an election. */
  async probePd({ hasStores = true } = {}): Promise<void> {
    const { clock } = this.loop;
    const endMs = clock.monotonicMs() + PROBE_MS;
    for (;;) {
      try {
        const { leader } = await this.client(PD_PORT).unary(PD.GetMembers, {}, CALL);
        this.#pdLeaderPort = Number(new URL(must(leader?.clientUrls[0], 'PD has a leader')).port);
        await this.client(PD_PORT).unary(KV.Put, { key: utf8('/probe'), value: utf8(`${this.#probes++}`) }, CALL);
        const before = this.now;
        if (!hasStores || (await this.timestamp()) > before) return;
        throw new Error(`timestamp ${this.now} is not after ${before}`);
      } catch (error) {
        if (clock.monotonicMs() >= endMs) throw new Finding(`PD is stalled: ${describeError(error)}`);
      }
      await new Promise<void>((resolve) => clock.setTimer(200, resolve));
    }
  }

  /**
   * Checks that every server responds. It is all that can be expected after an administrator has changed the cluster.
   */
  async probeLiveness(): Promise<void> {
    await this.client(PD_PORT).unary(PD.GetMembers, {}, CALL);
    for (const { id } of this.#servers.stores) await this.client(this.portOf(id)).unary(Tikv.RawGet, {}, CALL);
  }
}
