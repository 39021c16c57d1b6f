/**
 * The placement driver (PD) client that stores, the key-value client and tools use. It also works with TiKV's PD.
 *
 * Methods reject only with {@link PdError}. IDs are numbers, and timestamps and cluster IDs are bigints. Keys are
 * region keys: memcomparable for transactions and API V2, and unencoded for raw keys in API V1. Byte fields of
 * responses are views into the receive buffer.
 */
import { EMPTY_BYTES, endsNoLater, type KeyRange } from '@tessera/base';
import { orAborted } from '@tessera/env';
import type { Method } from '@tessera/proto';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import type { KeyValue } from '@tessera/proto/meta_storagepb';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import type * as replication_modepb from '@tessera/proto/replication_modepb';
import { BucketReports } from './bucket-reports.ts';
import { Caller, type PdRequest, type PdResponse } from './caller.ts';
import type { Endpoint } from './endpoint.ts';
import { PdError } from './errors.ts';
import { follow } from './follow.ts';
import { Members } from './members.ts';
import {
  DEFAULT_ATTEMPT_TIMEOUT_MS,
  type PdCallOptions,
  type PdClientOptions,
  type PdEnv,
  type PdProgress,
} from './options.ts';
import type { PdRegion, PdStore, ServiceSafePoint } from './pd-types.ts';
import { type RegionHeartbeatEvents, RegionHeartbeats } from './region-heartbeats.ts';
import { TsoClient, type TsoStats } from './tso.ts';
import type { TsoTime } from './tso-time.ts';

export class PdClient {
  readonly #env: PdEnv;
  readonly #members: Members;
  readonly #caller: Caller;
  readonly #tso: TsoClient;
  readonly #directTime: PdClientOptions['directTsoTime'];
  readonly #heartbeats: RegionHeartbeats[] = [];
  readonly #buckets: BucketReports;

  private constructor(env: PdEnv, options: PdClientOptions) {
    this.#env = env;
    this.#members = new Members(env, options);
    this.#caller = new Caller(env, options, this.#members);
    this.#buckets = new BucketReports(this.#members, this.#caller);
    const attemptTimeoutMs = options.attemptTimeoutMs ?? DEFAULT_ATTEMPT_TIMEOUT_MS;
    this.#tso = new TsoClient(env, this.#members, this.#caller, attemptTimeoutMs, options.directTso);
    this.#directTime = options.directTsoTime;
  }

  /** Returns a client that connects with its first call. `options.clusterId` guards against the wrong cluster. */
  static create(env: PdEnv, options: PdClientOptions & { readonly clusterId: bigint }): PdClient {
    return new PdClient(env, options);
  }

  /** Connects and resolves when a leader is known. Retries until the timeout. */
  static async connect(env: PdEnv, options: PdClientOptions, call: PdCallOptions = {}): Promise<PdClient> {
    const client = new PdClient(env, options);
    const deadlineMs = env.clock.monotonicMs() + (call.timeoutMs ?? client.#caller.timeoutMs);
    try {
      await client.#caller.retry(async () => {}, 'connect to PD', deadlineMs, call.signal);
    } catch (error) {
      client.close();
      throw error;
    }
    return client;
  }

  get clusterId(): bigint {
    return this.#members.clusterId;
  }

  /** The leader's `host:port`, or undefined during leader discovery. */
  get leaderAddress(): string | undefined {
    return this.#members.leaderAddress;
  }

  /** @internal What this client has seen of PD, and the addresses at which it looks for PD. */
  get progress(): PdProgress & { readonly addresses: readonly string[] } {
    return { generation: this.#members.generation, timestamp: this.#tso.last, addresses: this.#members.addresses };
  }

  /** @internal Queries all endpoints for the leader, even if one is known. A later generation of PD replaces it. */
  rediscover(): Promise<void> {
    return this.#members.refresh();
  }

  /** Closes the client. Pending calls reject with kind 'aborted'. Idempotent. */
  close(): void {
    this.#caller.close();
    for (const stream of this.#heartbeats) stream.close();
    this.#buckets.close();
    this.#tso.close();
    this.#members.close();
  }

  /**
   * Makes any unary PD call. Fills in the header, finds the leader, retries, and throws errors in the response header.
   */
  call<Q, QI extends PdRequest, R extends PdResponse, RI>(
    method: Method<Q, QI, R, RI>,
    request: QI,
    options?: PdCallOptions,
  ): Promise<R> {
    return this.#caller.call(method, request, options);
  }

  /** Like {@link call}, for the methods of etcd and of the resource manager, whose messages lack PD's header. */
  callWithoutHeader<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI, options?: PdCallOptions): Promise<R> {
    const typed = method as unknown as Method<Q, PdRequest, R & PdResponse, RI>;
    return this.#caller.call(typed, request as PdRequest, options);
  }

  // Cluster and stores

  async isBootstrapped(options?: PdCallOptions): Promise<boolean> {
    return (await this.call(pdpb.PD.IsBootstrapped, {}, options)).bootstrapped;
  }

  /**
   * Bootstraps the cluster. Rejects with type ALREADY_BOOTSTRAPPED if it was already bootstrapped, possibly by an
   * earlier attempt of this call whose response was lost. To find out, compare PD's first region with `region`.
   */
  async bootstrap(
    store: metapb.StoreInit,
    region: metapb.RegionInit,
    options?: PdCallOptions,
  ): Promise<replication_modepb.ReplicationStatus | undefined> {
    return (await this.call(pdpb.PD.Bootstrap, { store, region }, options)).replicationStatus;
  }

  /** Allocates `count` consecutive IDs and returns the first. */
  async allocId(count = 1, options?: PdCallOptions): Promise<number> {
    const last = (await this.call(pdpb.PD.AllocID, { count }, options)).id;
    return last - count + 1;
  }

  async putStore(
    store: metapb.StoreInit,
    options?: PdCallOptions,
  ): Promise<replication_modepb.ReplicationStatus | undefined> {
    return (await this.call(pdpb.PD.PutStore, { store }, options)).replicationStatus;
  }

  /** Returns a store, even a tombstone. Rejects with type UNKNOWN if PD has never seen the ID. */
  async getStore(storeId: number, options?: PdCallOptions): Promise<PdStore> {
    const { store, stats } = await this.call(pdpb.PD.GetStore, { storeId }, options);
    if (store === undefined) throw new PdError('failed', `the PD response does not contain store ${storeId}`);
    return { store, stats };
  }

  async getAllStores({
    excludeTombstoneStores = false,
    ...options
  }: PdCallOptions & { readonly excludeTombstoneStores?: boolean } = {}): Promise<readonly metapb.Store[]> {
    return (await this.call(pdpb.PD.GetAllStores, { excludeTombstoneStores }, options)).stores;
  }

  storeHeartbeat(
    stats: pdpb.StoreStatsInit,
    {
      storeReport,
      drAutosyncStatus,
      load,
      ...options
    }: PdCallOptions & Pick<pdpb.StoreHeartbeatRequestInit, 'storeReport' | 'drAutosyncStatus' | 'load'> = {},
  ): Promise<pdpb.StoreHeartbeatResponse> {
    return this.call(pdpb.PD.StoreHeartbeat, { stats, storeReport, drAutosyncStatus, load }, options);
  }

  /** Returns the PD members and their leader, as the leader sees them. */
  getMembers(options?: PdCallOptions): Promise<pdpb.GetMembersResponse> {
    return this.call(pdpb.PD.GetMembers, {}, options);
  }

  /** Returns the leader's address after it has responded. Unlike {@link leaderAddress}, it waits out a discovery. */
  findLeader({ timeoutMs = this.#caller.timeoutMs, signal }: PdCallOptions = {}): Promise<Endpoint> {
    const attempt = async (attemptMs: number): Promise<Endpoint> => {
      // Another call that fails while this one is in flight makes the client forget the leader.
      const { endpoint, channel } = this.#members.requireLeader();
      const request = { header: this.#caller.header() };
      this.#caller.check(await channel.unary(pdpb.PD.GetMembers, request, { timeoutMs: attemptMs, signal }));
      return endpoint;
    };
    return this.#caller.retry(attempt, 'find the PD leader', this.#env.clock.monotonicMs() + timeoutMs, signal);
  }

  // Regions

  /** Returns the region that contains `key`, or undefined if PD knows none. */
  async getRegion(key: Uint8Array, options?: PdCallOptions): Promise<PdRegion | undefined> {
    return toRegion(await this.call(pdpb.PD.GetRegion, { regionKey: key }, options));
  }

  /** Returns the region before the one that contains `key`. */
  async getPrevRegion(key: Uint8Array, options?: PdCallOptions): Promise<PdRegion | undefined> {
    return toRegion(await this.call(pdpb.PD.GetPrevRegion, { regionKey: key }, options));
  }

  async getRegionById(regionId: number, options?: PdCallOptions): Promise<PdRegion | undefined> {
    return toRegion(await this.call(pdpb.PD.GetRegionByID, { regionId }, options));
  }

  /**
   * Returns regions in key order, starting with the one that contains `startKey`. An empty `endKey` means no upper
   * bound, and a `limit` of 0 means no limit.
   */
  async scanRegions(
    startKey: Uint8Array,
    endKey: Uint8Array,
    limit: number,
    options?: PdCallOptions,
  ): Promise<readonly PdRegion[]> {
    const response = await this.call(pdpb.PD.ScanRegions, { startKey, endKey, limit }, options);
    if (response.regions.length > 0) return response.regions.flatMap((region) => toRegion(region) ?? []);
    // PDs before 4.0 fill only the parallel lists.
    const { regionMetas, leaders } = response;
    return regionMetas.map((region, i) => ({ region, leader: known(leaders[i]), downPeers: [], pendingPeers: [] }));
  }

  /** Yields the regions of a range of region boundaries in key order. After a merge, a page may repeat the last region. */
  async *regionPages({ startKey, endKey }: KeyRange, limit: number): AsyncGenerator<readonly PdRegion[]> {
    for (let from = startKey; ;) {
      const page = await this.scanRegions(from, endKey, limit);
      yield page;
      from = page.at(-1)?.region.endKey ?? EMPTY_BYTES;
      if (endsNoLater(endKey, from)) return;
    }
  }

  async askBatchSplit(
    region: metapb.RegionInit,
    splitCount: number,
    reason: pdpb.SplitReason,
    options?: PdCallOptions,
  ): Promise<readonly pdpb.SplitID[]> {
    return (await this.call(pdpb.PD.AskBatchSplit, { region, splitCount, reason }, options)).ids;
  }

  async reportBatchSplit(regions: readonly metapb.RegionInit[], options?: PdCallOptions): Promise<void> {
    await this.call(pdpb.PD.ReportBatchSplit, { regions }, options);
  }

  /** Opens a store's region heartbeat stream, which reconnects until it or the client is closed. */
  regionHeartbeats(events: RegionHeartbeatEvents): RegionHeartbeats {
    const stream = new RegionHeartbeats(this.#env, this.#members, this.#caller, events);
    this.#heartbeats.push(stream);
    return stream;
  }

  /** Reports the bucket statistics of a region. If PD is unreachable, the report for this period is dropped. */
  reportBuckets(buckets: metapb.BucketsInit, regionEpoch: metapb.RegionEpochInit | undefined): void {
    this.#buckets.send(buckets, regionEpoch);
  }

  /**
   * Calls `take` with all metadata under `prefix`, initially and after each change, until `signal` aborts or the client
   * closes.
   */
  async follow(prefix: string, take: (pairs: readonly KeyValue[]) => void, signal: AbortSignal): Promise<void> {
    await follow(this.#env, { members: this.#members, caller: this.#caller }, prefix, take, signal);
  }

  // Timestamps and garbage collection

  /** Returns a timestamp that is greater than every timestamp that PD has issued to any client before. */
  getTimestamp(options?: PdCallOptions): Promise<bigint> {
    return this.getTimestamps(1, options);
  }

  /** Returns a timestamp if a PD in the same process can allocate one without waiting. */
  tryTimestamp(): bigint | undefined {
    return this.#tso.tryNext(1);
  }

  /** @internal Describes the latest timestamp, if there is one. */
  get tsoTime(): TsoTime | undefined {
    return this.#tso.time ?? this.#directTime?.();
  }

  /** Allocates `count` consecutive timestamps, at most 10,000, and returns the first. */
  getTimestamps(count: number, { timeoutMs, signal }: PdCallOptions = {}): Promise<bigint> {
    const granted = this.#tso.next(timeoutMs ?? this.#caller.timeoutMs, count);
    if (signal === undefined) return granted;
    return orAborted(granted, signal).catch((error: unknown) => {
      throw signal.aborted ? new PdError('aborted', 'Tso: aborted', { cause: signal.reason }) : error;
    });
  }

  /** The number of leader discoveries, in total and by outcome. */
  get leaderSearches(): Readonly<Record<string, number>> {
    return this.#members.searches;
  }

  get tsoStats(): TsoStats {
    return this.#tso.stats;
  }

  async getGcSafePoint(options?: PdCallOptions): Promise<bigint> {
    return (await this.call(pdpb.PD.GetGCSafePoint, {}, options)).safePoint;
  }

  /** Advances the GC safe point, which never moves backward, and returns the current one. */
  async updateGcSafePoint(safePoint: bigint, options?: PdCallOptions): Promise<bigint> {
    return (await this.call(pdpb.PD.UpdateGCSafePoint, { safePoint }, options)).newSafePoint;
  }

  /**
   * Sets a service safe point, or removes it if `ttlSeconds` <= 0. Returns the service with the minimum safe point,
   * which may be a different service.
   */
  async updateServiceGcSafePoint(
    serviceId: Uint8Array,
    ttlSeconds: bigint,
    safePoint: bigint,
    options?: PdCallOptions,
  ): Promise<ServiceSafePoint> {
    const request = { serviceId, ttl: ttlSeconds, safePoint };
    const response = await this.call(pdpb.PD.UpdateServiceGCSafePoint, request, options);
    return { serviceId: response.serviceId, ttlSeconds: response.ttl, minSafePoint: response.minSafePoint };
  }

  /** Returns the GC state of the cluster or of one keyspace. Rejects with kind 'unimplemented' on PD before 8.5.4. */
  async getGcState(keyspaceId?: number, options?: PdCallOptions): Promise<pdpb.GCState> {
    const keyspace = { kind: 'keyspaceId', value: keyspaceId ?? NULL_KEYSPACE_ID } as const;
    const { gcState } = await this.call(pdpb.PD.GetGCState, { keyspaceScope: { keyspace } }, options);
    if (gcState === undefined) throw new PdError('failed', 'the PD response does not contain a GC state');
    return gcState;
  }

  /** Returns the metadata of a keyspace. Rejects with type ENTRY_NOT_FOUND if it does not exist. */
  async loadKeyspace(name: string, options?: PdCallOptions): Promise<keyspacepb.KeyspaceMeta> {
    const { keyspace } = await this.call(keyspacepb.Keyspace.LoadKeyspace, { name }, options);
    if (keyspace === undefined) throw new PdError('failed', `the PD response does not contain keyspace ${name}`);
    return keyspace;
  }
}

/** The ID that means "no keyspace". It is `NullKeyspaceID` in PD's Go client. */
const NULL_KEYSPACE_ID = 0xffff_ffff;

/** PD indicates that a region has no leader by omitting the peer or leaving it empty. */
function known(peer: metapb.Peer | undefined): metapb.Peer | undefined {
  return peer === undefined || peer.id === 0 ? undefined : peer;
}

function toRegion(response: pdpb.GetRegionResponse | pdpb.Region): PdRegion | undefined {
  const { region, leader, downPeers, pendingPeers } = response;
  return region === undefined ? undefined : { region, leader: known(leader), downPeers, pendingPeers };
}
