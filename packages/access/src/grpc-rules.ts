/**
 * The authorization rules for the gRPC methods of stores and PD. A method without a rule is available only to servers,
 * and a test fails until it has one.
 */

import { ALL_KEYS, latin1, utf8 } from '@tessera/base';
import { CLIENT_HOLD_PREFIX, PD_KEYS } from '@tessera/codec';
import type { AnyMethod } from '@tessera/grpc';
import type { MessageType, Method } from '@tessera/proto';
import { Backup } from '@tessera/proto/backup';
import { ChangeData, ChangeDataRequest_KvAPI } from '@tessera/proto/cdcpb';
import { Deadlock } from '@tessera/proto/deadlock';
import { Debug } from '@tessera/proto/debugpb';
import { Diagnostics } from '@tessera/proto/diagnosticspb';
import { Cluster, KV, Lease, Maintenance, Watch } from '@tessera/proto/etcdserverpb';
import { Health } from '@tessera/proto/grpc.health.v1';
import { ImportSST } from '@tessera/proto/import_sstpb';
import { Keyspace } from '@tessera/proto/keyspacepb';
import type { RawBatchPutRequest, RawCASRequest, RawPutRequest, ReadCheck } from '@tessera/proto/kvrpcpb';
import { LogBackup } from '@tessera/proto/logbackup';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { RangeCommand, type RangeFenceStep } from '@tessera/proto/metapb';
import { PD } from '@tessera/proto/pdpb';
import { Peer } from '@tessera/proto/pdpeer';
import { RecoverData } from '@tessera/proto/recover_data';
import { ResourceManager } from '@tessera/proto/resource_manager';
import { ResourceMeteringPubSub } from '@tessera/proto/resource_usage_agent';
import { LogRestore } from '@tessera/proto/tesseraimport';
import { type RawAtomicRequest, Repair, Tessera, UserList } from '@tessera/proto/tesserapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { TraceRecordPubSub } from '@tessera/proto/tracepb';
import { covers, type KeyOrRange, type Need, type Role, type Rule } from './decision.ts';
import { between, encodedBetween, mutations, ofParts, one, ranges, rawWrite, scanned, several } from './key-ranges.ts';
import { plans } from './plan-keys.ts';

/** Describes how to decode a request and extract its keys. */
export interface KeyedRequest<Q = object> {
  readonly type: MessageType<Q, never>;
  readonly keysOf: (request: Q) => readonly KeyOrRange[];
  readonly responseType: MessageType<object, object>;
}

export interface GrpcRule extends Rule {
  readonly keyed: KeyedRequest | undefined;
}

export type GrpcRules = ReadonlyMap<string, GrpcRule>;
type Row = readonly [path: string, rule: GrpcRule];

function rows(need: Need, ...methods: readonly AnyMethod[]): Row[] {
  return methods.map(({ path }) => [path, { need, keyed: undefined }]);
}

function keyed<Q, QI, R, RI>(
  need: Role,
  method: Method<Q, QI, R, RI>,
  keysOf: (request: Q) => readonly KeyOrRange[],
  isOpen?: Rule['isOpen'],
): Row {
  const request = { type: method.request, keysOf, responseType: method.response };
  // The table mixes message types; each row's parts were checked against each other here.
  return [method.path, { need, isKeyed: true, isOpen, keyed: request as unknown as KeyedRequest }];
}

const RAW: readonly Row[] = [
  keyed('read', Tikv.RawGet, one),
  keyed('read', Tikv.RawBatchGet, several),
  keyed('read', Tikv.RawScan, scanned),
  keyed('read', Tikv.RawBatchScan, ranges),
  keyed('read', Tikv.RawGetKeyTTL, one),
  keyed('read', Tikv.RawChecksum, ranges),
  keyed('write', Tikv.RawPut, rawWrite<RawPutRequest>(one)),
  keyed(
    'write',
    Tikv.RawBatchPut,
    rawWrite<RawBatchPutRequest>(({ pairs }) => ofParts(pairs)),
  ),
  keyed('write', Tikv.RawDelete, one),
  keyed('write', Tikv.RawBatchDelete, several),
  keyed('write', Tikv.RawDeleteRange, between),
  keyed('write', Tikv.RawCompareAndSwap, rawWrite<RawCASRequest>(one)),
  keyed('write', Tikv.RawCoprocessor, ranges),
  keyed(
    'write',
    Tessera.RawAtomic,
    rawWrite<RawAtomicRequest>(({ comparisons, writes }) => [...ofParts(comparisons), ...ofParts(writes)]),
  ),
];

const ANY_KEYS = (): readonly KeyOrRange[] => [];

/**
 * A reader must be able to resolve the locks of a crashed client, whose other keys may be outside the reader's
 * prefixes. These methods therefore accept any key, and the store's screen limits their effect (see `screen.ts`).
 */
const LOCKS: readonly Row[] = [
  keyed('read', Tikv.KvCheckTxnStatus, ANY_KEYS),
  keyed('read', Tikv.KvCheckSecondaryLocks, ANY_KEYS),
  keyed('read', Tikv.KvResolveLock, ANY_KEYS),
  keyed('read', Tikv.KVPessimisticRollback, ANY_KEYS),
  keyed('read', Tikv.KvScanLock, between),
];

/** A fence for a flashback, an import or a restore can also hold back the watches of its whole region. */
function fenced(step: RangeFenceStep | undefined): KeyOrRange[] {
  if (step === undefined) return [];
  const isLocal = step.command === RangeCommand.Deletion || step.command === RangeCommand.Transaction;
  return isLocal ? ranges(step) : between(ALL_KEYS);
}

const asRead = (range: KeyOrRange): KeyOrRange => ({ ...range, isRead: true });

function checked(check: ReadCheck | undefined): KeyOrRange[] {
  return check === undefined ? [] : [...several(check), ...ranges(check)].map(asRead);
}

const TXN: readonly Row[] = [
  keyed('read', Tikv.KvGet, one),
  keyed('read', Tikv.KvBatchGet, several),
  keyed('read', Tikv.KvBufferBatchGet, several),
  keyed('read', Tikv.KvScan, scanned),
  keyed('read', Tikv.MvccGetByKey, one),
  keyed('read', Tikv.Coprocessor, plans),
  keyed('read', Tikv.CoprocessorStream, plans),
  keyed('read', Tessera.CheckReads, ({ check }) => checked(check)),
  keyed('write', Tikv.KvPrewrite, (request) => [...mutations(request), ...checked(request.readCheck)]),
  keyed('write', Tikv.KvFlush, mutations),
  keyed('write', Tikv.KvPessimisticLock, (request) =>
    mutations(request).map((key) => (request.waitOnly ? asRead(key) : key)),
  ),
  keyed('write', Tikv.KvCommit, several),
  keyed('write', Tikv.KvCleanup, one),
  keyed('write', Tikv.KvBatchRollback, several),
  keyed('write', Tikv.KvTxnHeartBeat, ({ primaryLock }) => [{ start: primaryLock, end: undefined }]),
  keyed('write', Tikv.KvDeleteRange, (request) => [...between(request), ...fenced(request.context?.rangeFence)]),
  keyed('write', Tessera.FenceRange, ({ step }) => fenced(step)),
  keyed('write', Tessera.ScanRangeLocks, ranges),
  ...rows('read', Tikv.MvccGetByStartTs, Tikv.GetLockWaitInfo),
];

/** `hasPlainRawKeys` is true if raw change feeds use unencoded keys, as they do in API V1. */
export function storeRules(hasPlainRawKeys: boolean): GrpcRules {
  const feed = (method: typeof ChangeData.EventFeed | typeof ChangeData.EventFeedV2): Row =>
    keyed('read', method, (request) => {
      // Only a registration reads keys. The other messages affect nothing but the subscriptions of their own stream.
      if ((request.request?.kind ?? 'register') !== 'register') return [];
      const isPlain = hasPlainRawKeys && request.kvApi === ChangeDataRequest_KvAPI.RawKV;
      return isPlain ? between(request) : encodedBetween(request);
    });
  return new Map([
    ...rows('open', Health.Check, Health.List, Health.Watch),
    ...RAW,
    ...TXN,
    ...LOCKS,
    feed(ChangeData.EventFeed),
    feed(ChangeData.EventFeedV2),
    // Each request in the batch is authorized separately.
    ...rows('user', Tikv.BatchCommands),
    ...rows('user', Tikv.GetHealthFeedback, Tikv.GetStoreSafeTS, Tikv.BroadcastTxnStatus, TraceRecordPubSub.Subscribe),
    ...rows('admin', Tikv.SplitRegion, Tikv.UnsafeDestroyRange, Deadlock.GetWaitForEntries),
    ...rows('admin', Tikv.KvPrepareFlashbackToVersion, Tikv.KvFlashbackToVersion, Tessera.RefreshWriteFence),
    ...rows('admin', ...Object.values(Debug), ...Object.values(Diagnostics)),
    // These services read and write the files and buckets that the request names.
    ...rows('admin', ...Object.values(Backup), ...Object.values(ImportSST), ...Object.values(LogBackup)),
    ...rows('admin', ...Object.values(RecoverData), LogRestore.ApplyDeletions),
    // Resource group tags identify the statements of all users.
    ...rows('admin', ResourceMeteringPubSub.Subscribe),
    ...rows('cluster', Tikv.Raft, Tikv.BatchRaft, Tikv.Snapshot, Tikv.ReadIndex, Tikv.CheckLeader, Deadlock.Detect),
    ...rows('cluster', Repair.FetchRange, Repair.GetChecksums, Repair.Survey, Repair.Witness),
  ]);
}

/** The methods that clients need to locate data, get timestamps and learn the GC safe point. */
const DISCOVERY: readonly Row[] = [
  ...rows('user', PD.GetMembers, PD.GetClusterInfo, PD.IsBootstrapped, PD.GetClusterConfig, PD.IsSnapshotRecovering),
  // client-go uses this every 30 s to update the endpoints from which it reads the GC safe point.
  ...rows('user', Cluster.MemberList),
  ...rows('user', PD.Tso, PD.GetMinTS, PD.GetStore, PD.GetAllStores),
  ...rows(
    'user',
    PD.GetRegion,
    PD.GetPrevRegion,
    PD.GetRegionByID,
    PD.QueryRegion,
    PD.ScanRegions,
    PD.BatchScanRegions,
  ),
  ...rows('user', PD.GetGCSafePoint, PD.GetGCSafePointV2, PD.GetAllGCSafePointV2, PD.WatchGCSafePointV2),
  ...rows('user', PD.GetGCState, PD.GetAllKeyspacesGCStates, PD.GetExternalTimestamp),
  ...rows('user', Keyspace.LoadKeyspace, Keyspace.LoadKeyspaceByID, Keyspace.GetAllKeyspaces, Keyspace.WatchKeyspaces),
  ...rows('user', ResourceManager.ListResourceGroups, ResourceManager.GetResourceGroup),
  ...rows('user', ResourceManager.AcquireTokenBuckets),
];

/** Returns the key or key range of an etcd request. */
const ofEtcd = ({ key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }): KeyOrRange[] => [
  { start: key, end: rangeEnd.length === 0 ? undefined : rangeEnd },
];

const SAFE_POINT_KEY = /^(\/keyspaces\/tidb\/\d+)?\/tidb\/store\/gcworker\/saved_safe_point$/;

/** client-go reads the GC safe point from etcd. A range is open only if it can contain no other key. */
function isSafePoint({ start, end }: KeyOrRange): boolean {
  const key = latin1(start);
  return SAFE_POINT_KEY.test(key) && (end === undefined || latin1(end) === `${key}\0`);
}

const JAVA_CLIENT_PREFIXES = [utf8('/client/url-mapping/'), utf8('/tiflash/table/sync')];

/** client-java looks up its host mapping in etcd, and polls the progress of TiFlash replicas there. */
function isReadByJavaClient(range: KeyOrRange): boolean {
  return JAVA_CLIENT_PREFIXES.some((prefix) => covers(prefix, range));
}

const RESTORE_PREFIX = utf8(PD_KEYS.txnRestores);
const RESOURCE_GROUP_PREFIX = utf8('resource_group/');

/** Clients read and watch the settings of resource groups. */
function isResourceGroups(range: KeyOrRange): boolean {
  return covers(RESOURCE_GROUP_PREFIX, range);
}

const ofBarrier = ({ barrierId }: { readonly barrierId: string }): KeyOrRange[] => [
  { start: utf8(barrierId), end: undefined },
];

/** Every user may hold GC back for its work in progress. PD limits the age, the TTL and the number of these barriers. */
function isClientHold(id: KeyOrRange): boolean {
  return covers(utf8(CLIENT_HOLD_PREFIX), id);
}

const ADMINISTRATION: readonly Row[] = [
  ...rows('admin', PD.UpdateGCSafePoint, PD.UpdateGCSafePointV2, PD.AdvanceGCSafePoint, PD.AdvanceTxnSafePoint),
  ...rows('admin', PD.UpdateServiceGCSafePoint, PD.UpdateServiceSafePointV2, PD.SetExternalTimestamp),
  keyed('admin', PD.SetGCBarrier, ofBarrier, isClientHold),
  keyed('admin', PD.DeleteGCBarrier, ofBarrier, isClientHold),
  ...rows('admin', PD.SetGlobalGCBarrier, PD.DeleteGlobalGCBarrier),
  ...rows('admin', PD.ScatterRegion, PD.SplitRegions, PD.SplitAndScatterRegions, PD.GetOperator, PD.PutClusterConfig),
  ...rows('admin', PD.StoreGlobalConfig, PD.LoadGlobalConfig, PD.WatchGlobalConfig, Keyspace.UpdateKeyspaceState),
  ...rows('admin', ResourceManager.AddResourceGroup, ResourceManager.ModifyResourceGroup),
  ...rows('admin', ResourceManager.DeleteResourceGroup, ...Object.values(Diagnostics)),
  // The etcd API exposes PD's own metadata, including the user list.
  ...rows('admin', ...Object.values(KV), ...Object.values(Lease), ...Object.values(Watch)),
  ...rows('admin', ...Object.values(Cluster).filter((method) => method !== Cluster.MemberList)),
  ...rows('admin', ...Object.values(Maintenance), ...Object.values(MetaStorage)),
  keyed('admin', KV.Range, ofEtcd, (range) => isSafePoint(range) || isReadByJavaClient(range)),
  keyed('admin', MetaStorage.Get, ofEtcd, (range) => isResourceGroups(range) || covers(RESTORE_PREFIX, range)),
  keyed('admin', MetaStorage.Watch, ofEtcd, isResourceGroups),
];

export const PD_RULES: GrpcRules = new Map([
  ...rows('open', Health.Check, Health.List, Health.Watch),
  ...DISCOVERY,
  ...ADMINISTRATION,
  ...rows(
    'cluster',
    PD.Bootstrap,
    PD.PutStore,
    PD.StoreHeartbeat,
    PD.RegionHeartbeat,
    PD.ReportBuckets,
    PD.SyncRegions,
    PD.AllocID,
  ),
  ...rows('cluster', PD.AskSplit, PD.AskBatchSplit, PD.ReportSplit, PD.ReportBatchSplit, PD.ReportMinResolvedTS),
  ...rows('cluster', UserList.Get, ...Object.values(Peer)),
]);
