/**
 * Serves debugpb.Debug, which `tikv-ctl --host` uses to inspect a running store. All reads use the local replica,
 * whether or not it is the leader.
 *
 * Fail points and `ResetToVersion` are not implemented, because Tessera has neither feature.
 */
import { concatBytes, copyBytes, describeError, EMPTY_BYTES, type Logger, nameHint, toHex } from '@tessera/base';
import { applyStateKey, dataEndKey, dataKey, regionStateKey } from '@tessera/codec';
import { CF, CF_NAMES, COLUMN_FAMILIES, type ColumnFamily, LsmEngine, runRead } from '@tessera/engine';
import type { MemoryShare } from '@tessera/env';
import { GrpcError, type GrpcServerApi, PushedStream, type ServerCall, Status } from '@tessera/grpc';
import * as debugpb from '@tessera/proto/debugpb';
import { Entry } from '@tessera/proto/eraftpb';
import { APIVersion } from '@tessera/proto/kvrpcpb';
import { RaftApplyState, RegionLocalState } from '@tessera/proto/raft_serverpb';
import { GetChecksumsRequest, GetChecksumsResponse, Repair } from '@tessera/proto/tesserapb';
import type { RaftStoreApi, Replica } from '@tessera/raftstore';
import type { TxnStorage } from '@tessera/storage';
import type { OnlineConfig } from '../../config/online-config.ts';
import { flashbackRegion } from './flashback-region.ts';
import type { RegionConsistency } from './region-consistency.ts';
import { scanMvcc } from './scan-mvcc.ts';

export interface DebugParts {
  readonly store: RaftStoreApi;
  readonly clusterId: bigint;
  readonly online: OnlineConfig;
  readonly log: Logger;
  readonly txn: TxnStorage;
  readonly responses: MemoryShare;
  readonly consistency: RegionConsistency;
  /** Returns the response body of GET /metrics. */
  readonly metrics: () => Promise<string>;
  /** Rewrites the data files that do not use the current data key. */
  readonly reencrypt: () => Promise<void>;
}

const notFound = (what: string): GrpcError => new GrpcError(Status.NOT_FOUND, `not found ${what}`);
const invalid = (why: string): GrpcError => new GrpcError(Status.INVALID_ARGUMENT, `invalid argument: ${why}`);

/** An empty name means the default column family. */
function familyOf(name: string): ColumnFamily {
  const cf = COLUMN_FAMILIES.find((one) => CF_NAMES[one] === (name || 'default'));
  if (cf === undefined) {
    const hint = nameHint(
      name,
      COLUMN_FAMILIES.map((one) => CF_NAMES[one]),
      'column families',
    );
    throw invalid(`there is no column family "${name}"; ${hint}`);
  }
  return cf;
}

export class DebugService {
  readonly #parts: DebugParts;

  constructor(parts: DebugParts) {
    this.#parts = parts;
  }

  register(server: GrpcServerApi): void {
    const { Debug } = debugpb;
    registerUnary(server, Debug.Get, debugpb.GetRequest, debugpb.GetResponse, (request) => this.#get(request));
    registerUnary(server, Debug.RaftLog, debugpb.RaftLogRequest, debugpb.RaftLogResponse, (request) =>
      this.#raftLog(request),
    );
    registerUnary(server, Debug.RegionInfo, debugpb.RegionInfoRequest, debugpb.RegionInfoResponse, (request) =>
      this.#regionInfo(request.regionId),
    );
    registerUnary(server, Debug.RegionSize, debugpb.RegionSizeRequest, debugpb.RegionSizeResponse, (request) =>
      this.#regionSize(request),
    );
    registerUnary(server, Debug.Compact, debugpb.CompactRequest, debugpb.CompactResponse, (request) =>
      this.#compact(request),
    );
    registerUnary(server, Debug.GetMetrics, debugpb.GetMetricsRequest, debugpb.GetMetricsResponse, async () => ({
      prometheus: await this.#parts.metrics(),
      storeId: this.#parts.store.storeId,
    }));
    registerUnary(
      server,
      Debug.ModifyTikvConfig,
      debugpb.ModifyTikvConfigRequest,
      debugpb.ModifyTikvConfigResponse,
      (request) => this.#configure(request),
    );
    registerUnary(
      server,
      Debug.GetRegionProperties,
      debugpb.GetRegionPropertiesRequest,
      debugpb.GetRegionPropertiesResponse,
      (request) => ({
        props: this.#properties(request.regionId),
      }),
    );
    registerUnary(
      server,
      Debug.GetRangeProperties,
      debugpb.GetRangePropertiesRequest,
      debugpb.GetRangePropertiesResponse,
      (request) => ({
        properties: this.#rangeProperties(request.startKey, request.endKey),
      }),
    );
    this.#registerStore(server);
    this.#registerScan(server);
    this.#registerConsistency(server);
  }

  #registerConsistency(server: GrpcServerApi): void {
    const { consistency } = this.#parts;
    registerUnary(
      server,
      debugpb.Debug.CheckRegionConsistency,
      debugpb.RegionConsistencyCheckRequest,
      debugpb.RegionConsistencyCheckResponse,
      async ({ regionId }) => {
        await consistency.check(regionId);
        return {};
      },
    );
    registerUnary(server, Repair.GetChecksums, GetChecksumsRequest, GetChecksumsResponse, async (request) => ({
      families: await consistency.checksums(request),
    }));
  }

  #registerStore(server: GrpcServerApi): void {
    const { Debug } = debugpb;
    const { store, clusterId, online, txn } = this.#parts;
    registerUnary(server, Debug.GetStoreInfo, debugpb.GetStoreInfoRequest, debugpb.GetStoreInfoResponse, () => {
      const { current } = online;
      const v1 = current['storage.enable-ttl'] ? APIVersion.V1TTL : APIVersion.V1;
      return { storeId: store.storeId, apiVersion: current['storage.api-version'] === 2 ? APIVersion.V2 : v1 };
    });
    registerUnary(server, Debug.GetClusterInfo, debugpb.GetClusterInfoRequest, debugpb.GetClusterInfoResponse, () => ({
      clusterId,
    }));
    registerUnary(
      server,
      Debug.GetAllRegionsInStore,
      debugpb.GetAllRegionsInStoreRequest,
      debugpb.GetAllRegionsInStoreResponse,
      () => ({
        regions: [...store.replicas.regionIds()].sort((a, b) => a - b),
      }),
    );
    registerUnary(
      server,
      Debug.GetRegionReadProgress,
      debugpb.GetRegionReadProgressRequest,
      debugpb.GetRegionReadProgressResponse,
      ({ regionId }) => {
        const peer = store.replicas.get(regionId);
        if (peer === undefined) return { error: `region ${regionId} is not on this store` };
        const ts = txn.safeTs(regionId);
        return { safeTs: ts, resolvedTs: ts, appliedIndex: peer.applied, regionReadProgressExist: ts > 0n };
      },
    );
    registerUnary(
      server,
      Debug.FlashbackToVersion,
      debugpb.FlashbackToVersionRequest,
      debugpb.FlashbackToVersionResponse,
      async (request) => {
        await flashbackRegion(
          { txn, storeId: store.storeId, nowMs: () => store.nowMs() },
          this.#peer(request.regionId).region,
          request,
        );
        return {};
      },
    );
  }

  /** Keys are in the engine's format, in which data keys begin with `z`. */
  #registerScan(server: GrpcServerApi): void {
    const { engine } = this.#parts.store;
    server.stream(debugpb.Debug.ScanMvcc, (call) => {
      return new PushedStream(call, async (bytes, stream) => {
        try {
          const request = debugpb.ScanMvccRequest.decode(bytes);
          if (request.fromKey.length === 0 || (request.toKey.length === 0 && request.limit === 0)) {
            throw invalid('ScanMvcc requires from_key, and either to_key or limit');
          }
          for await (const found of scanMvcc(engine, this.#parts.responses, request)) {
            call.send(debugpb.ScanMvccResponse, found);
            if (!(await stream.ready())) return;
          }
          call.finish();
        } catch (error) {
          end(call, error);
        }
      });
    });
  }

  #peer(regionId: number): Replica {
    const peer = this.#parts.store.replicas.get(regionId);
    if (peer === undefined) throw notFound(`region ${regionId}`);
    return peer;
  }

  async #read(cf: ColumnFamily, key: Uint8Array): Promise<Uint8Array | undefined> {
    const { engine } = this.#parts.store;
    using snapshot = engine.snapshot();
    return await runRead(engine, snapshot, () => {
      const found = snapshot.get(cf, key);
      return found === undefined ? undefined : copyBytes(found);
    });
  }

  async #get({ db, cf, key }: debugpb.GetRequest): Promise<debugpb.GetResponseInit> {
    if (db !== debugpb.DB.KV) throw invalid('Get supports only the KV database; use RaftLog to read raft entries');
    if (key.length === 0) throw invalid('the key is empty');
    const value = await this.#read(familyOf(cf), key);
    if (value === undefined) throw notFound(`value for key in db KV`);
    return { value };
  }

  async #raftLog({ regionId, logIndex }: debugpb.RaftLogRequest): Promise<debugpb.RaftLogResponseInit> {
    const { raftLog } = this.#parts.store;
    const last = raftLog.lastIndex(regionId) ?? 0;
    const isThere = logIndex <= last && logIndex >= (raftLog.firstIndex(regionId) ?? Number.POSITIVE_INFINITY);
    const [found] = isThere ? await raftLog.load(regionId, logIndex, logIndex + 1) : [];
    if (found === undefined) throw notFound(`raft log for region ${regionId} at index ${logIndex}`);
    return { entry: Entry.decode(concatBytes(found.head ?? EMPTY_BYTES, found.data)) };
  }

  async #regionInfo(regionId: number): Promise<debugpb.RegionInfoResponseInit> {
    const [region, apply] = await Promise.all([
      this.#read(CF.raft, regionStateKey(regionId)),
      this.#read(CF.raft, applyStateKey(regionId)),
    ]);
    if (region === undefined && apply === undefined) throw notFound(`info for region ${regionId}`);
    const log = this.#parts.store.replicas.logStateOf(regionId);
    const raftLocalState = log && { hardState: log.hardState, lastIndex: log.storedIndex };
    return {
      ...(raftLocalState && { raftLocalState }),
      ...(apply && { raftApplyState: RaftApplyState.decode(apply) }),
      ...(region && { regionLocalState: RegionLocalState.decode(region) }),
    };
  }

  #regionSize({ regionId, cfs }: debugpb.RegionSizeRequest): debugpb.RegionSizeResponseInit {
    const { region } = this.#peer(regionId);
    const { engine } = this.#parts.store;
    const entries = cfs.map((cf) => {
      const { rawBytes } = engine.approximateStats(familyOf(cf), dataKey(region.startKey), dataEndKey(region.endKey));
      return { cf, size: rawBytes };
    });
    return { entries };
  }

  /** Resolves when the compaction has finished. An empty bound is unbounded. */
  async #compact({ db, cf, fromKey, toKey }: debugpb.CompactRequest): Promise<debugpb.CompactResponseInit> {
    const { engine } = this.#parts.store;
    if (db !== debugpb.DB.KV) throw invalid('the raft log needs no compaction');
    if (!(engine instanceof LsmEngine))
      throw new GrpcError(Status.UNIMPLEMENTED, 'this storage engine does not support compaction');
    const bound = (key: Uint8Array): Uint8Array | undefined => (key.length === 0 ? undefined : key);
    await engine.compactRange(familyOf(cf), bound(fromKey), bound(toKey));
    // This is the last step of compacting a whole store, so few SST files are left to rewrite.
    if (cf === 'raft' && fromKey.length + toKey.length === 0) await this.#parts.reencrypt();
    return {};
  }

  async #configure({
    configName,
    configValue,
  }: debugpb.ModifyTikvConfigRequest): Promise<debugpb.ModifyTikvConfigResponseInit> {
    try {
      const { online, log } = this.#parts;
      const change = { [configName]: configValue };
      // The response has no field for warnings, so a key without effect must be an error, which `update` throws.
      online.update(change);
      for (const warning of await online.change(change, true)) log.warn?.(warning, { setting: configName });
    } catch (error) {
      throw invalid(describeError(error));
    }
    return {};
  }

  #properties(regionId: number): debugpb.PropertyInit[] {
    const { region } = this.#peer(regionId);
    return [
      { name: 'region.start_key', value: toHex(region.startKey) },
      { name: 'region.end_key', value: toHex(region.endKey) },
      ...this.#rangeProperties(dataKey(region.startKey), dataEndKey(region.endKey)).map(({ key, value }) => ({
        name: key,
        value,
      })),
    ];
  }

  #rangeProperties(start: Uint8Array, end: Uint8Array): { readonly key: string; readonly value: string }[] {
    const { engine } = this.#parts.store;
    return [CF.default, CF.write, CF.lock].flatMap((cf) => {
      const { keys, sizeBytes } = engine.approximateStats(cf, start, end.length === 0 ? undefined : end);
      return [
        { key: `${CF_NAMES[cf]}cf.num_entries`, value: String(keys) },
        { key: `${CF_NAMES[cf]}cf.size_bytes`, value: String(sizeBytes) },
      ];
    });
  }
}

function end(call: ServerCall, error: unknown): void {
  if (error instanceof GrpcError) call.finish(error.status, error.message);
  else call.finish(Status.UNKNOWN, describeError(error));
}

/** Registers a unary method with an asynchronous handler. */
function registerUnary<Q, R>(
  server: GrpcServerApi,
  method: Parameters<GrpcServerApi['unary']>[0],
  request: { decode(bytes: Uint8Array): Q },
  response: Parameters<ServerCall['reply']>[0] & { encode(init: R): Uint8Array },
  work: (request: Q) => R | Promise<R>,
): void {
  server.unary(method, (call, bytes) => {
    const run = async (): Promise<void> => call.reply(response, await work(request.decode(bytes.slice())));
    run().catch((error: unknown) => end(call, error));
  });
}
