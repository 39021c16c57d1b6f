/**
 * A fake PD for the tests of stores. It records what they report, keeps its state across restarts, and does no
 * scheduling.
 */

import { compareBytes } from '@tessera/base';
import type { Env, TlsOptions } from '@tessera/env';
import type { GrpcServer, ServerCall } from '@tessera/grpc';
import { FakePd, FakePdMember } from '@tessera/pd-client/testing/fake-pd';
import * as meta from '@tessera/proto/meta_storagepb';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';

export class TestPd extends FakePd {
  readonly stores = new Map<number, { readonly store: metapb.Store; stats: pdpb.StoreStats | undefined }>();
  region: metapb.Region | undefined;
  leader: metapb.Peer | undefined;
  /** After this many responses, requests are received but get no response. */
  answersLeft = Number.POSITIVE_INFINITY;
  /** The bucket reports, in order of arrival. */
  readonly buckets: metapb.Buckets[] = [];
  storeHeartbeats = 0;
  /** If set, splits are rejected with this message. */
  splitRejection: string | undefined;
  /** The contents of the meta storage, which clients can watch. */
  readonly metadata: meta.KeyValueInit[] = [];
  readonly #watchers = new Set<ServerCall>();
  /** The latest heartbeat by region. */
  readonly heartbeats = new Map<number, pdpb.RegionHeartbeatRequest>();
  /** The stream on which each region's latest heartbeat arrived. */
  readonly #senders = new Map<number, ServerCall>();
  readonly #member: FakePdMember;

  constructor(env: Env, port = 2379, tls?: TlsOptions) {
    super(env);
    this.#member = new FakePdMember(this, port, tls);
    this.members.push(this.#member);
    this.lastId = 0;
    this.physicalMs = 1;
    this.intercept = () => (this.answersLeft-- <= 0 ? 'silent' : undefined);
  }

  /** `host:port`. */
  get address(): string {
    return `127.0.0.1:${this.#member.port}`;
  }

  /** Sends an operator step to the leader of a region. */
  instruct(regionId: number, step: pdpb.RegionHeartbeatResponseInit): void {
    const heartbeat = this.heartbeats.get(regionId);
    const header = { clusterId: this.clusterId };
    const { region, leader } = heartbeat ?? {};
    const target = { regionId, regionEpoch: region?.regionEpoch, targetPeer: leader };
    this.#senders.get(regionId)?.send(pdpb.RegionHeartbeatResponse, { header, ...target, ...step });
  }

  /** Replaces all metadata. */
  putMetadata(pairs: readonly meta.KeyValueInit[]): void {
    this.metadata.splice(0, this.metadata.length, ...pairs);
    for (const call of this.#watchers) call.send(meta.WatchResponse, {});
    this.#watchers.clear();
  }

  /** Allocates the next id, as AllocID does. */
  get nextId(): number {
    return ++this.lastId;
  }

  async start(): Promise<void> {
    await this.#member.start();
  }

  /** Closes all connections and forgets the region leaders, as a restart does. */
  async stop(): Promise<void> {
    await this.#member.stop();
    this.leader = undefined;
  }

  register(member: FakePdMember, server: GrpcServer): void {
    this.#registerRegions(member, server);
    member.unary(pdpb.PD.IsSnapshotRecovering, () => ({ marked: false }));
    member.unary(pdpb.PD.IsBootstrapped, () => ({ bootstrapped: this.region !== undefined }));
    member.unary(pdpb.PD.Bootstrap, ({ store, region }) => {
      if (this.region !== undefined) {
        const error = { type: pdpb.ErrorType.ALREADY_BOOTSTRAPPED, message: 'cluster is already bootstrapped' };
        return { header: { clusterId: this.clusterId, error } };
      }
      this.region = region;
      return this.#put(store);
    });
    member.unary(meta.MetaStorage.Get, ({ key, rangeEnd }) => ({
      kvs: this.metadata.filter((pair) => {
        const own = pair.key ?? new Uint8Array(0);
        return compareBytes(own, key) >= 0 && compareBytes(own, rangeEnd) < 0;
      }),
    }));
    member.unary(meta.MetaStorage.Put, ({ key, value }) => {
      const others = this.metadata.filter((pair) => compareBytes(pair.key ?? key, key) !== 0);
      this.metadata.splice(0, this.metadata.length, ...others, { key, value });
      return {};
    });
    member.unary(meta.MetaStorage.Delete, ({ key, rangeEnd }) => {
      const isDeleted = ({ key: own = key }: meta.KeyValueInit): boolean =>
        compareBytes(own, key) === 0 || (compareBytes(own, key) > 0 && compareBytes(own, rangeEnd) < 0);
      this.metadata.splice(0, this.metadata.length, ...this.metadata.filter((pair) => !isDeleted(pair)));
      return {};
    });
    server.stream(meta.MetaStorage.Watch, (call) => ({
      message: () => void this.#watchers.add(call),
      halfClosed: () => undefined,
      cancelled: () => void this.#watchers.delete(call),
    }));
    member.unary(pdpb.PD.GetStore, ({ storeId }) => {
      const { store, stats } = this.stores.get(storeId) ?? {};
      return { store, stats };
    });
    member.unary(pdpb.PD.AskBatchSplit, ({ region, splitCount }) => {
      if (this.splitRejection !== undefined) {
        const error = { type: pdpb.ErrorType.UNKNOWN, message: this.splitRejection };
        return { header: { clusterId: this.clusterId, error } };
      }
      return {
        ids: Array.from({ length: splitCount }, () => ({
          newRegionId: this.nextId,
          newPeerIds: region?.peers.map(() => this.nextId),
        })),
      };
    });
    member.unary(pdpb.PD.ReportBatchSplit, () => ({}));
    member.unary(pdpb.PD.GetAllStores, () => ({ stores: [...this.stores.values()].map(({ store }) => store) }));
    member.unary(pdpb.PD.PutStore, ({ store }) => this.#put(store));
    member.unary(pdpb.PD.StoreHeartbeat, ({ stats }) => {
      this.storeHeartbeats++;
      const known = this.stores.get(stats?.storeId ?? 0);
      if (known?.store.state === metapb.StoreState.Tombstone) return this.#tombstone();
      if (known !== undefined) known.stats = stats;
      return {};
    });
  }

  #tombstone(): object {
    const error = { type: pdpb.ErrorType.STORE_TOMBSTONE, message: 'store is tombstone' };
    return { header: { clusterId: this.clusterId, error } };
  }

  #put(store: metapb.Store | undefined): object {
    if (this.stores.get(store?.id ?? 0)?.store.state === metapb.StoreState.Tombstone) return this.#tombstone();
    if (store !== undefined) this.stores.set(store.id, { store, stats: undefined });
    return {};
  }

  #registerRegions(member: FakePdMember, server: GrpcServer): void {
    const found = () => ({ region: this.region, leader: this.leader });
    member.unary(pdpb.PD.GetRegion, found);
    member.unary(pdpb.PD.GetRegionByID, ({ regionId }) => (regionId === this.region?.id ? found() : {}));
    member.unary(pdpb.PD.ScanRegions, () => ({ regions: [found()] }));
    server.stream(pdpb.PD.RegionHeartbeat, (call) => ({
      message: (bytes) => {
        const heartbeat = pdpb.RegionHeartbeatRequest.decode(new Uint8Array(bytes));
        const { region, leader } = heartbeat;
        if (region === undefined) return;
        this.heartbeats.set(region.id, heartbeat);
        this.#senders.set(region.id, call);
        if (region.id !== this.region?.id) return;
        this.region = region;
        this.leader = leader;
      },
      halfClosed: () => call.finish(),
    }));
    server.stream(pdpb.PD.ReportBuckets, (call) => ({
      message: (bytes) => {
        const { buckets } = pdpb.ReportBucketsRequest.decode(new Uint8Array(bytes));
        if (buckets !== undefined) this.buckets.push(buckets);
      },
      halfClosed: () => call.finish(),
    }));
  }
}
