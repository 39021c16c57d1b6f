/** A fake PD for the tests of clients. It serves the stores and regions that the test provides, and schedules nothing. */

import type { Env } from '@tessera/env';
import { type GrpcServer, type ServerCall, Status } from '@tessera/grpc';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { FakePd, FakePdMember } from './fake-pd.ts';

export interface TestRegion {
  readonly region: metapb.RegionInit & { readonly id: number };
  readonly leader?: metapb.PeerInit | undefined;
}

export class TestPd extends FakePd {
  readonly stores = new Map<number, metapb.StoreInit>();
  /** In key order. */
  regions: TestRegion[] = [];
  txnSafePoint = 0n;
  bootstrapped = false;
  /** The heartbeat streams of stores, on which commands are pushed. */
  readonly heartbeats: ServerCall[] = [];
  readonly received: pdpb.RegionHeartbeatRequest[] = [];

  /** Starts members on consecutive ports from `firstPort`. The first member is the leader. */
  static async start(env: Env, { members = 1, firstPort = 2379, clusterId = 42n } = {}): Promise<TestPd> {
    const pd = new TestPd(env, clusterId);
    for (let i = 0; i < members; i++) {
      const member = new FakePdMember(pd, firstPort + i);
      await member.start();
      pd.members.push(member);
    }
    return pd;
  }

  register(member: FakePdMember, server: GrpcServer): void {
    member.unary(pdpb.PD.IsBootstrapped, () => ({ bootstrapped: this.bootstrapped }));
    member.unary(pdpb.PD.GetStore, ({ storeId }) => ({ store: this.stores.get(storeId) }));
    member.unary(pdpb.PD.PutStore, ({ store }) => {
      if (store !== undefined) this.stores.set(store.id, store);
      return {};
    });
    member.unary(pdpb.PD.GetAllStores, () => ({ stores: [...this.stores.values()] }));
    this.#registerRegions(member);
    member.unary(keyspacepb.Keyspace.LoadKeyspace, ({ name }) => ({
      keyspace: { keyspace: { kind: 'id' as const, value: 7 }, name },
    }));
    this.#registerGc(member);
    this.#registerHeartbeats(member, server);
  }

  /** Registers the current and the legacy safe point methods. No barrier ever holds a safe point back. */
  #registerGc(member: FakePdMember): void {
    member.unary(pdpb.PD.GetGCState, () => ({
      gcState: { txnSafePoint: this.txnSafePoint, gcSafePoint: this.gcSafePoint },
    }));
    member.unary(pdpb.PD.AdvanceTxnSafePoint, ({ target }) => {
      this.txnSafePoint = target;
      return { newTxnSafePoint: target };
    });
    member.unary(pdpb.PD.AdvanceGCSafePoint, ({ target }) => {
      this.gcSafePoint = target;
      return { newGcSafePoint: target };
    });
    member.unary(pdpb.PD.UpdateServiceGCSafePoint, ({ safePoint }) => {
      this.txnSafePoint = safePoint;
      return { minSafePoint: safePoint };
    });
    member.unary(MetaStorage.Get, () => ({}));
    member.unary(MetaStorage.Put, () => ({}));
    member.unary(pdpb.PD.UpdateGCSafePoint, ({ safePoint }) => {
      if (safePoint > this.gcSafePoint) this.gcSafePoint = safePoint;
      return { newSafePoint: this.gcSafePoint };
    });
  }

  #registerRegions(member: FakePdMember): void {
    const empty = new Uint8Array(0);
    const startOf = ({ region }: TestRegion): Uint8Array => region.startKey ?? empty;
    const endOf = ({ region }: TestRegion): Uint8Array => region.endKey ?? empty;
    const holds = (region: TestRegion, key: Uint8Array): boolean =>
      Buffer.compare(startOf(region), key) <= 0 &&
      (endOf(region).length === 0 || Buffer.compare(key, endOf(region)) < 0);
    member.unary(pdpb.PD.GetRegion, ({ regionKey }) => this.regions.find((r) => holds(r, regionKey)) ?? {});
    member.unary(pdpb.PD.GetPrevRegion, ({ regionKey }) => {
      const index = this.regions.findIndex((r) => holds(r, regionKey));
      return this.regions[index - 1] ?? {};
    });
    member.unary(pdpb.PD.GetRegionByID, ({ regionId }) => {
      return this.regions.find(({ region }) => region.id === regionId) ?? {};
    });
    member.unary(pdpb.PD.ScanRegions, ({ startKey, endKey, limit }) => {
      const found = this.regions.filter(
        (r) =>
          (endOf(r).length === 0 || Buffer.compare(startKey, endOf(r)) < 0) &&
          (endKey.length === 0 || Buffer.compare(startOf(r), endKey) < 0),
      );
      return { regions: limit > 0 ? found.slice(0, limit) : found };
    });
  }

  #registerHeartbeats(member: FakePdMember, server: GrpcServer): void {
    server.stream(pdpb.PD.RegionHeartbeat, (call) => {
      this.heartbeats.push(call);
      return {
        message: (bytes) => {
          if (!member.isLeader) return call.finish(Status.UNAVAILABLE, 'not leader');
          this.received.push(pdpb.RegionHeartbeatRequest.decode(bytes));
        },
        halfClosed: () => call.finish(),
      };
    });
  }

  /** Sends a scheduling command to every connected store. */
  push(response: Omit<pdpb.RegionHeartbeatResponseInit, 'header'>): void {
    for (const call of this.heartbeats) {
      call.send(pdpb.RegionHeartbeatResponse, { ...response, header: { clusterId: this.clusterId } });
    }
  }
}
