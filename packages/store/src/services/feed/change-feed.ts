/**
 * The change feed service of a store (`cdcpb.ChangeData`). It manages subscriptions, schedules their initial scans, and
 * advances their resolved timestamps.
 *
 *   request -> validation -> scan queue -> a snapshot at the leader, then the region's entries (region-feed.ts)
 *   each round (resolve-rounds.ts): take a timestamp -> a quorum confirms the leadership -> send resolved timestamps
 *
 * The feed of a region ends when the region splits, merges or changes its leader. Subscribers receive the reason,
 * locate the region again, and continue from their last resolved timestamp. The errors and the order of the checks are
 * TiKV's (`endpoint.rs` of its cdc component).
 */
import { EMPTY_BYTES, type KeyRange, type Logger, rangeCovers } from '@tessera/base';
import { logicalOf, type RawApi } from '@tessera/codec';
import type { Clock, MemoryShare, Tasks } from '@tessera/env';
import { type GrpcServerApi, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import {
  type HistoryRecords,
  hasLostRecords,
  isInGap,
  isLossyRecovery,
  type RangeRecord,
  type Restart,
} from '@tessera/history';
import * as cdcpb from '@tessera/proto/cdcpb';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import { ExtraOp } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { Observer, RaftStoreApi, RegionKv } from '@tessera/raftstore';
import { epochNotMatch, notLeader, type RegionSnapshot, type TxnStorage } from '@tessera/storage';
import { FailureLog, type Isolated, isolate } from '../../core/common/isolation.ts';
import { overlapsRegion, type RangeDeleter } from '../../core/history/range-deleter.ts';
import type { ResolvedTs } from '../resolved-ts/resolved-ts.ts';
import { FeedQuota } from './feed-quota.ts';
import { FeedStream, featuresOf } from './feed-stream.ts';
import { feedError, scanError } from './region-error.ts';
import { RegionFeed } from './region-feed.ts';
import { ResolveRounds } from './resolve-rounds.ts';
import { type ScanConfig, ScanQueue } from './scan-queue.ts';
import { rangeOfSst } from './sst-range.ts';
import { type FeedKind, Subscription } from './subscription.ts';

export interface ChangeFeedConfig extends ScanConfig {
  minTsIntervalMs: number;
  /** The maximum number of subscriptions whose initial scan is waiting or running. */
  pendingScansMax: number;
  /** `cdc.sink-memory-quota` */
  bufferBytesMax: number;
}

export interface ChangeFeedOptions {
  /** Records what the regions hold. */
  readonly memory: MemoryShare;
  readonly clock: Clock;
  readonly log: Logger;
  readonly clusterId: bigint;
  readonly api: RawApi;
  readonly store: RaftStoreApi;
  readonly kv: RegionKv;
  readonly txn: TxnStorage;
  readonly ranges: RangeDeleter;
  readonly history: HistoryRecords;
  readonly resolvedTs: ResolvedTs;
  /** Returns a timestamp below all later writes. */
  readonly timestamp: () => Promise<bigint>;
  /** Returns the size of the writes that flow control is holding back. They already have their timestamps. */
  readonly heldBytes: () => number;
  readonly config: Readonly<ChangeFeedConfig>;
  readonly streams: Set<{ stop(): void }>;
  readonly tasks: Tasks;
}

/** An unresponsive store must not delay the resolved timestamps of other regions for longer than this. */
const CONFIRM_TIMEOUT_MS = 1000;
/** The suffix of the version that Tessera's client sends. */
const OWN_CLIENT = '+tessera';
const SILENT: StreamReceiver = { message: () => {}, halfClosed: () => {} };

export class ChangeFeed implements Observer, Isolated {
  readonly #options: ChangeFeedOptions;
  readonly #feeds = new Map<number, RegionFeed>();
  readonly #streams = new Set<FeedStream>();
  readonly #quota = new FeedQuota({
    quotaBytes: () => this.#options.config.bufferBytesMax,
    regionsChanged: (deltaBytes) => this.#options.memory.add(deltaBytes),
    regions: () => this.#feeds.values(),
    streams: () => this.#streams,
  });
  readonly #scans: ScanQueue;
  readonly #rounds: ResolveRounds;
  readonly #failures: FailureLog;
  #closed = false;
  /** The timestamp of the last round, for metrics. */
  resolvedTs = 0n;

  get quotaBytes(): number {
    return this.#options.config.bufferBytesMax;
  }

  constructor(options: ChangeFeedOptions) {
    this.#options = options;
    this.#failures = new FailureLog(options.log);
    options.ranges.onDeleted = (range) =>
      isolate(this, () => {
        for (const feed of this.#feeds.values()) if (overlapsRegion(range, feed.region)) feed.rangeDeleted(range);
      });
    this.#rounds = new ResolveRounds({
      clock: options.clock,
      intervalMs: () => options.config.minTsIntervalMs,
      regions: () => this.#feeds.size,
      settle: () => this.#settle(),
    });
    this.#scans = new ScanQueue({
      ...options,
      failures: this.#failures,
      loadGaps: (subscription) => this.#loadGaps(subscription),
      join: (subscription, snapshot) => this.#join(subscription, snapshot),
      leave: (subscription, error) => this.#leave(subscription, error),
    });
  }

  get stats() {
    let bufferedBytes = 0;
    for (const stream of this.#streams) bufferedBytes += stream.bufferedBytes;
    const { running: scans, waiting: waitingScans } = this.#scans;
    return {
      regions: this.#feeds.size,
      streams: this.#streams.size,
      scans,
      waitingScans,
      pendingBytes: this.#quota.regionBytes,
      bufferedBytes,
    };
  }

  /** Advances the resolved timestamps as often as possible for a while. */
  hurry(): void {
    this.#rounds.hurry();
  }

  register(server: GrpcServerApi): void {
    const open = (call: ServerCall, features: ReadonlySet<string>): StreamReceiver => {
      const stream = new FeedStream(call, this.#requests, features);
      this.#streams.add(stream);
      this.#options.streams.add(stream);
      return stream;
    };
    server.stream(cdcpb.ChangeData.EventFeed, (call) => open(call, new Set()));
    server.stream(cdcpb.ChangeData.EventFeedV2, (call) => {
      const { features, unknown } = featuresOf(call);
      if (unknown === '') return open(call, features);
      call.finish(Status.UNIMPLEMENTED, unknown);
      return SILENT;
    });
  }

  close(): void {
    this.#closed = true;
    this.#rounds.close();
    this.#scans.close();
    for (const stream of [...this.#streams]) stream.stop();
  }

  readonly #requests = {
    register: (stream: FeedStream, request: cdcpb.ChangeDataRequest): void => this.#subscribe(stream, request),
    deregister: (stream: FeedStream, requestId: number, regionId: number): void => {
      for (const one of [...stream.subscriptions.values()]) {
        const { options } = one;
        if (options.requestId !== requestId || (regionId !== 0 && options.regionId !== regionId)) continue;
        this.#leave(one, { regionNotFound: { regionId: options.regionId } });
      }
    },
    closed: (stream: FeedStream): void => {
      for (const one of [...stream.subscriptions.values()]) this.#leave(one);
      this.#streams.delete(stream);
      this.#options.streams.delete(stream);
    },
    quota: this.#quota,
    defer: (task: () => void): void => this.#options.tasks.defer(() => isolate(this, task)),
  };

  abort(error: unknown): void {
    this.#failures.report(0, 'the change feed failed; all subscribers must register again', error);
    this.failed();
  }

  #leave(subscription: Subscription, error?: cdcpb.ErrorInit): void {
    subscription.end(error);
    this.#feeds.get(subscription.options.regionId)?.remove(subscription);
  }

  // ---- subscribing

  #subscribe(stream: FeedStream, request: cdcpb.ChangeDataRequest): void {
    const { regionId, requestId, kvApi, checkpointTs, startKey, endKey, filterLoop, extraOp, regionEpoch } = request;
    const { api, clusterId, config, store } = this.#options;
    const kind = kindOf(kvApi, api, stream);
    const subscription = new Subscription({
      output: stream,
      regionId,
      requestId,
      kind: kind ?? 'txn',
      checkpointTs,
      startKey,
      endKey,
      filterLoop,
      oldValues: extraOp === ExtraOp.ReadOldValue,
      regionVersion: regionEpoch?.version ?? 0,
      supportsGapEvents: request.header?.ticdcVersion.endsWith(OWN_CLIENT) === true,
    });
    const refuse = (error: cdcpb.ErrorInit): void => stream.error(subscription, error);
    const named = request.header?.clusterId ?? 0n;
    if (stream.namesCluster && named !== clusterId) {
      refuse({ clusterIdMismatch: { current: clusterId, request: named } });
    } else if (kind === undefined) refuse({ compatibility: { requiredVersion: '6.2.0' } });
    else if (this.#scans.pendingFor(stream) >= config.pendingScansMax) {
      refuse({ serverIsBusy: { reason: 'too many pending incremental scans' } });
    } else if (store.replicas.get(regionId) === undefined) refuse({ regionNotFound: { regionId } });
    else if (stream.subscriptions.has(FeedStream.key(requestId, regionId))) {
      refuse({ duplicateRequest: { regionId } });
    } else {
      stream.subscriptions.set(FeedStream.key(requestId, regionId), subscription);
      this.#scans.add(subscription);
    }
  }

  #join(subscription: Subscription, snapshot: RegionSnapshot): void {
    const { region, appliedIndex } = snapshot;
    let feed = this.#feeds.get(region.id);
    if (feed !== undefined && subscription.options.kind !== 'live-raw' && !feed.knowsLocks) {
      feed.end({ epochNotMatch: {} });
      feed = undefined;
    }
    if (feed === undefined) {
      feed = this.#newFeed(region);
      this.#feeds.set(region.id, feed);
      this.#options.store.commands.listenTo(region.id, feed);
      void this.#learnLocks(feed, snapshot);
      this.#rounds.arm();
    }
    feed.subscriptions.add(subscription);
    subscription.begin(region, appliedIndex);
  }

  /** What this store executes after the subscription has joined arrives through `onDeleted` and {@link arrived}. */
  async #loadGaps(subscription: Subscription): Promise<void> {
    const { history, timestamp } = this.#options;
    const { checkpointTs, kind } = subscription.options;
    const [deletions, ingestions, restores, restarts] = await Promise.all([
      history.deletions.since(checkpointTs),
      history.ingestions.since(checkpointTs),
      history.restoresSince(checkpointTs, kind === 'raw'),
      history.restartsSince(checkpointTs),
      // This discards the store's prefetched timestamps, so every later raw write is after the checkpoint.
      kind === 'raw' && timestamp(),
    ]);
    // The subscriber has seen changes that this timeline does not have.
    for (const fork of restarts.filter((one) => isLeftBehind(one, checkpointTs)))
      subscription.addGap(EMPTY_BYTES, EMPTY_BYTES, fork.gapEndTs, hasLostRecords(fork));
    for (const { startKey, endKey, writtenTs } of restores) subscription.addGap(startKey, endKey, writtenTs);
    // A former leader's request with an unknown outcome has been applied here by now, or never will be.
    const isReported = (one: RangeRecord): boolean =>
      restores.some((restore) => one.endTs <= restore.writtenTs && rangeCovers(restore, one));
    const records = [...deletions, ...ingestions].filter((one) => !isReported(one));
    const now = records.every(({ completed }) => completed) ? 0n : await timestamp();
    for (const { startKey, endKey, endTs, completed } of records) {
      subscription.addGap(startKey, endKey, completed || endTs < now ? endTs : now);
    }
  }

  #newFeed(region: Region): RegionFeed {
    const { store, kv, api } = this.#options;
    const regionId = region.id;
    return new RegionFeed({
      region,
      api,
      quota: this.#quota,
      defer: this.#requests.defer,
      pause: () => this.#options.tasks.background.yield(),
      changesDelivered: this.#rounds.changesDelivered,
      failed: (error) => this.#failures.report(regionId, 'the change feed of a region failed', error),
      snapshot: () => kv.localSnapshot(regionId),
      ended: (feed) => {
        if (this.#feeds.get(regionId) === feed) this.#feeds.delete(regionId);
        store.commands.stopListening(regionId, feed);
      },
    });
  }

  async #learnLocks(feed: RegionFeed, snapshot: RegionSnapshot): Promise<void> {
    try {
      await feed.begin(snapshot);
    } catch (error) {
      this.#failures.report(feed.regionId, 'the initial scan of a change feed failed', error);
      feed.end(scanError(feed.regionId, error));
    }
  }

  // ---- resolved timestamps

  async #settle(): Promise<void> {
    try {
      await this.#advance();
      this.#failures.clear(0);
    } catch (error) {
      if (!this.#closed) this.#failures.report(0, 'failed to advance the resolved timestamp of change feeds', error);
    }
  }

  async #advance(): Promise<void> {
    const { store, tasks, txn, ranges, resolvedTs, timestamp, heldBytes } = this.#options;
    const ts = await timestamp();
    for (const { regionId, term } of await resolvedTs.confirm(ts, this.#feeds.keys(), CONFIRM_TIMEOUT_MS)) {
      if (!tasks.raft.mayRun()) await tasks.raft.yield();
      const feed = this.#feeds.get(regionId);
      const peer = store.replicas.establishedLeader(regionId);
      if (feed === undefined || peer?.term !== term) continue;
      const isQuiet = store.replicas.hasNoWritesInFlight(regionId) && heldBytes() === 0;
      const limit = ranges.limitResolvedTs(peer.region, ts);
      feed.settle(txn.settle(peer.region, limit), isQuiet ? limit : undefined);
    }
    this.resolvedTs = ts;
  }

  // ---- region events

  regionChanged(region: Region): void {
    const feed = this.#feeds.get(region.id);
    if (feed === undefined || feed.region.regionEpoch?.version === region.regionEpoch?.version) return;
    const { store } = this.#options;
    if (feed.followsOnlyRaw && rangeCovers(feed.region, region)) {
      // The remaining keys are about to become new regions: see `split`.
      feed.region = region;
      return;
    }
    feed.end(() => {
      return feedError(region.id, epochNotMatch(undefined, region, store.replicas.withSiblings(region.id)));
    });
  }

  /** Raw keys of API V1 have no history to resume from, so their subscriptions extend to all regions of a split. */
  split(derived: Region, created: readonly Region[]): void {
    const parent = this.#feeds.get(derived.id);
    if (parent?.followsOnlyRaw !== true) return;
    for (const region of created) {
      const peer = this.#options.store.replicas.get(region.id);
      if (peer === undefined) {
        parent.end({ epochNotMatch: {} });
        return;
      }
      const feed = this.#newFeed(region);
      feed.beginWithoutLocks();
      for (const subscription of parent.subscriptions) {
        // The new region has its own raft log, with unrelated indexes.
        subscription.fromIndex = 0;
        feed.subscriptions.add(subscription);
      }
      this.#feeds.set(region.id, feed);
      this.#options.store.commands.listenTo(region.id, feed);
    }
  }

  ingested({ id }: Region, tables: readonly SSTMeta[]): void {
    for (const table of tables) this.arrived(id, rangeOfSst(table));
  }

  /** These versions can be older than the resolved timestamp, so subscribers receive a gap and read the range again. */
  arrived(regionId: number, { startKey, endKey }: KeyRange): void {
    this.#feeds.get(regionId)?.missed(startKey, endKey);
  }

  /** Keys may have vanished or returned. The event does not name their regions, and is rare. */
  lossAccepted(): void {
    for (const feed of this.#feeds.values()) feed.missed(EMPTY_BYTES, EMPTY_BYTES);
  }

  leaderChanged(region: Region, peerId: number, leader: number): void {
    if (leader === peerId) return;
    // The regions of a split first elect a leader, which is usually on this store.
    if (leader === 0 && this.#feeds.get(region.id)?.knowsLocks === false) return;
    const known = region.peers.find(({ id }) => id === leader);
    this.#feeds.get(region.id)?.end(feedError(region.id, notLeader(region.id, known)));
  }

  destroyed(regionId: number): void {
    this.#failures.clear(regionId);
    this.#feeds.get(regionId)?.end({ regionNotFound: { regionId } });
  }

  failed(): void {
    for (const feed of [...this.#feeds.values()]) feed.end({ regionNotFound: { regionId: feed.regionId } });
  }
}

/** Whether the subscriber's checkpoint is on another timeline. A date may be a time at which the cluster was only stopped. */
function isLeftBehind(restart: Restart, checkpointTs: bigint): boolean {
  const isDate = logicalOf(checkpointTs + 1n) === 0;
  return isInGap(restart, checkpointTs) && (!isDate || isLossyRecovery(restart));
}

/** Returns undefined for a kind of feed that the store does not support. TiKV rejects the same requests. */
function kindOf(kvApi: number, api: RawApi, stream: FeedStream): FeedKind | undefined {
  if (kvApi === cdcpb.ChangeDataRequest_KvAPI.TiDB) return 'txn';
  if (kvApi !== cdcpb.ChangeDataRequest_KvAPI.RawKV) return undefined;
  if (api === 'V2') return 'raw';
  return stream.followsLiveRaw ? 'live-raw' : undefined;
}
