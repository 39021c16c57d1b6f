/**
 * Runs the initial scans of new subscriptions, a few at a time. Each subscription takes a snapshot of its region, joins
 * the region's feed in the same event-loop iteration, and receives the earlier changes.
 *
 * Streams take turns. A scan that waits for its subscriber does not count towards the store's concurrency, but only
 * towards that of its stream, so a slow subscriber delays only itself.
 */
import { earlierEnd, laterStart, must } from '@tessera/base';
import { dataEndKey, dataKey, RAW_KEY_BYTE } from '@tessera/codec';
import { type Clock, RateLimiter, type Tasks } from '@tessera/env';
import type { ErrorInit } from '@tessera/proto/cdcpb';
import { Context } from '@tessera/proto/kvrpcpb';
import type { RaftStoreApi, RegionKv } from '@tessera/raftstore';
import type { ReadGrant, RegionSnapshot, TxnStorage } from '@tessera/storage';
import { type FailureLog, isolate } from '../../core/common/isolation.ts';
import type { FeedStream } from './feed-stream.ts';
import { IncrementalScan } from './incremental-scan.ts';
import { feedError, permanentError, scanError } from './region-error.ts';
import type { FeedOutput, Subscription } from './subscription.ts';

export interface ScanConfig {
  scansMax: number;
  /** The rate limit for the changes that scans find. */
  scanBytesPerSecond: number;
}

export interface ScanQueueOptions {
  readonly clock: Clock;
  readonly failures: FailureLog;
  readonly store: RaftStoreApi;
  readonly kv: RegionKv;
  readonly txn: Pick<TxnStorage, 'gcThreshold'>;
  readonly config: Readonly<ScanConfig>;
  readonly tasks: Tasks;
  /** From this call on, the subscription receives the writes that follow the snapshot. */
  join(subscription: Subscription, snapshot: RegionSnapshot): void;
  leave(subscription: Subscription, error: ErrorInit): void;
  /** Passes the irregular history since its checkpoint to a subscription that has joined. */
  loadGaps(subscription: Subscription): Promise<void>;
}

/** A scan waits this long for its subscriber, because its snapshot keeps memtables and SST files from being freed. */
const BLOCKED_MS_MAX = 60_000;
/** The range of raw keys in API V2. */
const RAW_FROM = Uint8Array.of(RAW_KEY_BYTE);
const RAW_TO = Uint8Array.of(0x73);

/** The scans of one stream. */
interface Lane {
  /** In FIFO order. */
  readonly waiting: Subscription[];
  started: number;
  /** The number of started scans that are waiting for the subscriber to read. */
  blocked: number;
}

export class ScanQueue {
  readonly #options: ScanQueueOptions;
  /** In the order of their turns. */
  readonly #lanes = new Map<FeedOutput, Lane>();
  readonly #limiter: RateLimiter;
  #closed = false;
  /** The number of scans that have started and are not blocked. */
  running = 0;

  constructor(options: ScanQueueOptions) {
    this.#options = options;
    this.#limiter = new RateLimiter(options.clock, options.config.scanBytesPerSecond);
  }

  get waiting(): number {
    return [...this.#lanes.values()].reduce((sum, { waiting, blocked }) => sum + waiting.length + blocked, 0);
  }

  /** Returns the number of unfinished scans that compete with those of the stream. */
  pendingFor(stream: FeedOutput): number {
    let pending = 0;
    for (const [other, { waiting, started, blocked }] of this.#lanes)
      if (other === stream || blocked === 0) pending += waiting.length + started;
    return pending;
  }

  add(subscription: Subscription): void {
    const { output } = subscription.options;
    const lane = this.#lanes.get(output) ?? { waiting: [], started: 0, blocked: 0 };
    this.#lanes.set(output, lane);
    lane.waiting.push(subscription);
    this.#next();
  }

  close(): void {
    this.#closed = true;
    this.#limiter.close();
  }

  #next(): void {
    const { scansMax } = this.#options.config;
    // The iteration reaches a lane again after it has moved to the end.
    for (const [output, lane] of this.#lanes) {
      if (this.#closed || this.running >= scansMax) return;
      const subscription = lane.started < scansMax ? lane.waiting.shift() : undefined;
      if (subscription === undefined && lane.started > 0) continue;
      this.#lanes.delete(output);
      if (subscription === undefined) continue;
      this.#lanes.set(output, lane);
      if (subscription.ended) continue;
      this.running++;
      lane.started++;
      void this.#scan(subscription).finally(() => {
        this.running--;
        lane.started--;
        this.#next();
      });
    }
  }

  async #awaitRoom(stream: FeedStream, subscription: Subscription): Promise<void> {
    let room = stream.room();
    if (room === undefined) return;
    const lane = must(this.#lanes.get(stream), 'a stream with a started scan has a lane');
    this.running--;
    lane.blocked++;
    this.#next();
    const { clock, leave } = this.#options;
    const congested = { regionId: subscription.options.regionId };
    const timer = clock.setTimer(BLOCKED_MS_MAX, () => leave(subscription, { congested }));
    for (; room !== undefined && !subscription.ended; room = stream.room()) await room;
    timer.cancel();
    lane.blocked--;
    this.running++;
  }

  /** Never rejects. */
  async #scan(subscription: Subscription): Promise<void> {
    const { regionId } = subscription.options;
    let region: RegionSnapshot | undefined;
    try {
      region = await this.#begin(subscription);
      if (region !== undefined) await this.#send(subscription, region);
    } catch (error) {
      if (!this.#closed) this.#options.failures.report(regionId, 'the initial scan of a change feed failed', error);
      this.#options.leave(subscription, scanError(regionId, error));
    } finally {
      region?.release();
    }
  }

  /**
   * Takes a snapshot at the leader and joins the region's feed in the same event-loop iteration. Resolves with
   * undefined if the subscription has ended.
   */
  #begin(subscription: Subscription): Promise<RegionSnapshot | undefined> {
    const { kv, store } = this.#options;
    const { regionId, regionVersion } = subscription.options;
    const peer = store.replicas.get(regionId);
    const context = new Context();
    context.regionId = regionId;
    const meta = peer?.region.peers.find(({ id }) => id === peer.peerId);
    Object.assign(context, { peer: meta, regionEpoch: { confVer: 0, version: regionVersion } });
    return new Promise((resolve, reject) => {
      const granted = (grant: Exclude<ReadGrant, { kind: 'wait' }>): void => {
        if (subscription.ended) resolve(undefined);
        else if (grant.kind === 'refused') {
          this.#options.leave(subscription, feedError(regionId, grant.error));
          resolve(undefined);
        } else {
          this.#options.join(subscription, grant);
          grant.retain();
          resolve(grant);
        }
      };
      const grant = kv.read(context);
      // Raftstore calls back while it is processing its own events.
      if (grant.kind === 'wait') grant.onReady((ready) => isolate({ abort: reject }, () => granted(ready)));
      else granted(grant);
    });
  }

  /** Sends the changes up to the snapshot, followed by INITIALIZED. */
  async #send(subscription: Subscription, region: RegionSnapshot): Promise<void> {
    const { options } = subscription;
    const stream = options.output as FeedStream;
    if (options.kind !== 'live-raw') {
      const { checkpointTs: since, oldValues } = options;
      const raw = options.kind === 'raw';
      const range = rangeOf(subscription, region);
      const keys = { startKey: range.lower.subarray(1), endKey: range.upper.subarray(1) };
      // A subscriber without a checkpoint has no earlier state from which a deletion could be missing.
      const rejection = since === 0n ? undefined : this.#options.txn.gcThreshold.rejectionOf(since, keys);
      if (rejection !== undefined) return this.#options.leave(subscription, permanentError(rejection));
      if (options.supportsGapEvents) await this.#options.loadGaps(subscription);
      if (subscription.ended) return;
      const scan = new IncrementalScan(region, { ...range, since, oldValues, raw });
      while (!scan.done) {
        await this.#awaitRoom(stream, subscription);
        if (subscription.ended) return;
        await this.#pace(await sendPage(scan, subscription, stream));
      }
      if (subscription.ended) return;
    }
    stream.initialized(subscription);
    subscription.state = 'live';
  }

  /**
   * Applies the rate limit. It also yields regularly, because a subscriber may scan a thousand regions with few
   * changes.
   */
  async #pace(bytes: number): Promise<void> {
    this.#limiter.set(this.#options.config.scanBytesPerSecond);
    if (bytes > 0) await this.#limiter.take(bytes);
    await this.#options.tasks.background.yield();
  }
}

/** Returns the size of the rows. They are not retained while the scan waits. */
async function sendPage(scan: IncrementalScan, subscription: Subscription, stream: FeedStream): Promise<number> {
  const rows = (await scan.next()).filter((row) => subscription.wants(row));
  if (!subscription.ended) stream.scanned(subscription, rows);
  return rows.reduce((sum, row) => sum + row.sizeBytes, 0);
}

/** Returns the intersection of the region and the subscribed range. */
function rangeOf({ options }: Subscription, { region }: RegionSnapshot) {
  let lower = laterStart(options.startKey, region.startKey);
  let upper = earlierEnd(options.endKey, region.endKey);
  if (options.kind === 'raw') {
    lower = laterStart(lower, RAW_FROM);
    upper = earlierEnd(upper, RAW_TO);
  }
  return { lower: dataKey(lower), upper: dataEndKey(upper) };
}
