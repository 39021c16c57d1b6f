/**
 * Watches a key range across all its regions:
 *
 *   range -> one span for each region -> one or more EventFeed streams for each store -> the changes of each span
 *         -> a change is delivered, in commit order, when the lowest resolved timestamp of all spans has passed it
 *
 * If the region of a span splits or moves, or its store fails, the span subscribes again from its own resolved
 * timestamp. The spans are always sorted and cover the range completely.
 *
 * Unread changes pause the streams. The stores buffer a limited amount and then end the subscriptions as congested,
 * after which the spans subscribe again. The watch fails if the changes that wait for the slowest region exceed their
 * limit.
 */

import { assert, describeError, fromLatin1 } from '@tessera/base';
import type { Env, Timer } from '@tessera/env';
import { type GrpcError, Status } from '@tessera/grpc';
import * as cdcpb from '@tessera/proto/cdcpb';
import * as errorpb from '@tessera/proto/errorpb';
import { ExtraOp } from '@tessera/proto/kvrpcpb';
import type * as metapb from '@tessera/proto/metapb';
import {
  ClientError,
  ClosedError,
  DeadlineExceededError,
  OverloadedError,
  RequestRejectedError,
  WatchTooFarBehindError,
} from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import type { ValueSlab } from '../common/value-slab.ts';
import { RetryBudget } from '../routing/budget.ts';
import { fatalPdError } from '../routing/locate.ts';
import { type BackoffClass, reactTo } from '../routing/reaction.ts';
import type { CachedRegion } from '../routing/region-cache.ts';
import type { Router } from '../routing/router.ts';
import type { StoreTransport } from '../routing/store-transport.ts';
import { parseTooOld } from '../txn/key-errors.ts';
import { CHANGE_BYTES, type Found } from './change.ts';
import { ChangeQueue } from './change-queue.ts';
import { FeedCall, type FeedCallOwner, LIVE_RAW, MULTIPLEXING } from './feed-call.ts';
import { Span, type SpanHost } from './span.ts';
import { StuckLocks } from './stuck-locks.ts';
import type { Place } from './token.ts';

export interface WatcherOptions {
  readonly env: Pick<Env, 'clock' | 'random' | 'tasks' | 'log'>;
  readonly router: Router;
  readonly clusterId: bigint;
  readonly keys: KeySpace;
  /** The watches of a client share it, because there can be thousands. */
  readonly slab: ValueSlab;
  /** The watched range, in region keys. */
  readonly start: string;
  readonly end: string;
  readonly kind: 'txn' | 'raw' | 'live-raw';
  readonly order: 'commit' | 'key';
  readonly previous: boolean;
  readonly maxBufferBytes: number;
  /** Whether a change can be missed until all regions are subscribed, as for raw keys without a start position. */
  readonly awaitsSubscriptions: boolean;
  readonly skipsUnprovenGaps: boolean;
  /** Rejects if changes since `ts` may have been garbage collected. */
  check(ts: bigint): Promise<void>;
  /** Called when the watch has ended, for any reason. */
  ended(): void;
  /** Estimates the time that has passed since `ts`. */
  ageMs(ts: bigint): number;
  /** Resolves the locks of crashed clients, which hold the resolved timestamp back. */
  resolveLocks(span: { readonly start: string; readonly end: string }, ts: bigint): Promise<void>;
}

/** TiKV derives the client's capabilities from this version. The suffix makes Tessera stores also send gaps. */
const TICDC_VERSION = '8.5.0+tessera';

interface Follower {
  region: CachedRegion | undefined;
  peer: metapb.Peer | undefined;
  /** The backoff between attempts. It is reset when an initial scan completes. */
  budget: RetryBudget;
  timer: Timer | undefined;
  /** Whether the span was subscribed before. In API V1, raw changes between two subscriptions are lost. */
  again: boolean;
}

export class Watcher implements FeedCallOwner, SpanHost {
  readonly queue: ChangeQueue;
  readonly keys: KeySpace;
  readonly slab: ValueSlab;
  readonly atOnce: boolean;
  readonly previous: boolean;
  readonly skipsUnprovenGaps: boolean;
  waitingBytes = 0;
  /** The watch delivers the changes after this timestamp. */
  readonly beganAt: bigint;
  /** Resolves when no later change can be missed. */
  readonly covered: Promise<void>;
  readonly #covers = Promise.withResolvers<void>();
  readonly #options: WatcherOptions;
  #spans: Span[] = [];
  readonly #followers = new Map<Span, Follower>();
  readonly #calls = new Set<FeedCall>();
  /** The stores that support only `EventFeed`. */
  readonly #oldStores = new Set<number>();
  #reportedTs: bigint;
  #from: Place;
  #releaseDue = false;
  #paused = false;
  readonly #stuckLocks: StuckLocks | undefined;
  #ended = false;

  constructor(options: WatcherOptions, from: Place) {
    this.#options = options;
    this.keys = options.keys;
    this.slab = options.slab;
    this.atOnce = options.order === 'key';
    this.previous = options.previous;
    this.skipsUnprovenGaps = options.skipsUnprovenGaps;
    this.#from = from;
    this.beganAt = from.ts;
    this.covered = this.#covers.promise;
    this.covered.catch(() => {});
    if (!options.awaitsSubscriptions) this.#covers.resolve();
    this.#reportedTs = from.key === undefined ? from.ts : from.ts - 1n;
    this.queue = new ChangeQueue(from, !this.atOnce, () => this.#flow());
    const { start, end } = options;
    const all = new Span(this, start, end, this.#reportedTs);
    this.#spans = [all];
    this.#follow(all);
    void this.#place(all);
    if (options.kind === 'txn') {
      this.#stuckLocks = new StuckLocks(options.env.clock, () => this.#spans, options.resolveLocks, options.ageMs);
    }
    options.router.watches.add(this);
  }

  /** Every change up to this timestamp has been queued. */
  get reportedTs(): bigint {
    return this.#reportedTs;
  }

  close(): void {
    this.#end();
    this.#covers.reject(new ClosedError());
    this.queue.close();
  }

  fail(error: unknown): void {
    if (this.#ended) return;
    this.#end();
    this.#covers.reject(error);
    this.queue.fail(error);
  }

  #end(): void {
    this.#ended = true;
    this.#options.ended();
    this.#options.router.watches.delete(this);
    this.#stuckLocks?.close();
    for (const { timer } of this.#followers.values()) timer?.cancel();
    for (const call of this.#calls) call.close();
    this.#calls.clear();
  }

  // ---- locating regions

  #follow(span: Span, again = false): Follower {
    const follower: Follower = {
      region: undefined,
      peer: undefined,
      timer: undefined,
      again,
      budget: new RetryBudget(Number.POSITIVE_INFINITY),
    };
    this.#followers.set(span, follower);
    return follower;
  }

  /** Subscribes at the leader of the span's region, and splits the span at the region's end. Never rejects. */
  async #place(first: Span): Promise<void> {
    const { router, end } = this.#options;
    let span: Span | undefined = first;
    try {
      while (span !== undefined) {
        const follower = this.#followers.get(span);
        if (follower === undefined || this.#ended) return;
        await this.#options.check(span.resolvedTs);
        const place = { key: span.start, ahead: end };
        const region = await router.locate(place, 'watch', router.limits({}), follower.budget);
        const { map } = router;
        const peer = region.leader;
        const connection = map.stores.connection(peer.storeId) ?? (await map.stores.resolve(peer.storeId));
        if (this.#ended || this.#followers.get(span) !== follower) return;
        Object.assign(follower, { region, peer });
        if (connection === undefined) {
          map.apply(region, peer, { kind: 'next-peer' });
          this.#later(span, 'regionMiss', `store ${peer.storeId} has been removed`);
          return;
        }
        const rest = this.#fit(span, region);
        this.#subscribe(span, region, peer.storeId, connection);
        span = rest;
      }
    } catch (error) {
      if (span === undefined || this.#ended) return;
      const isTransient = error instanceof DeadlineExceededError || error instanceof OverloadedError;
      const fatal = error instanceof ClientError ? error : fatalPdError(error, 'watch');
      if (isTransient || fatal === undefined) this.#later(span, 'pdRpc', describeError(error));
      else this.fail(fatal);
    }
  }

  /**
   * Fits the span to its region, by splitting it or by absorbing neighbours that have no subscription. Returns the part
   * that was split off, if any.
   */
  #fit(span: Span, region: CachedRegion): Span | undefined {
    const at = this.#spans.indexOf(span);
    const { start, end } = this.#options;
    assert(span.start === (this.#spans[at - 1]?.end ?? start), 'a span starts where the previous one ends');
    assert(span.end === (this.#spans[at + 1]?.start ?? end), 'a span ends where the next one starts');
    if (region.end !== '' && (span.end === '' || span.end > region.end)) {
      const rest = span.cut(region.end);
      this.#spans.splice(at + 1, 0, rest);
      this.#follow(rest, this.#followers.get(span)?.again);
      return rest;
    }
    for (let next = this.#spans[at + 1]; next !== undefined; next = this.#spans[at + 1]) {
      const follower = this.#followers.get(next);
      const isWithin = region.end === '' || (next.end !== '' && next.end <= region.end);
      if (follower?.timer === undefined || !isWithin) break;
      follower.timer.cancel();
      this.#followers.delete(next);
      this.#spans.splice(at + 1, 1);
      assert(span.end === next.start, 'only adjacent spans are joined');
      span.absorb(next);
    }
    return undefined;
  }

  #open(storeId: number, connection: StoreTransport): FeedCall {
    const isOld = this.#oldStores.has(storeId);
    const features = this.#options.kind === 'live-raw' ? LIVE_RAW : MULTIPLEXING;
    const call = new FeedCall(storeId, connection, isOld ? undefined : features, this);
    this.#calls.add(call);
    if (this.#paused) call.pause();
    return call;
  }

  #subscribe(span: Span, region: CachedRegion, storeId: number, connection: StoreTransport): void {
    const { clusterId, kind, previous } = this.#options;
    let call: FeedCall | undefined;
    for (const one of this.#calls) {
      if (one.storeId === storeId && !one.ended && !one.has(region.id)) call ??= one;
    }
    call ??= this.#open(storeId, connection);
    const { TiDB, RawKV } = cdcpb.ChangeDataRequest_KvAPI;
    call.follow(span, {
      header: { clusterId, ticdcVersion: TICDC_VERSION },
      regionId: region.id,
      regionEpoch: region.epoch,
      checkpointTs: span.resolvedTs,
      startKey: fromLatin1(span.start),
      endKey: fromLatin1(span.end),
      requestId: 1,
      extraOp: previous ? ExtraOp.ReadOldValue : ExtraOp.Noop,
      request: { kind: 'register', value: {} },
      kvApi: kind === 'txn' ? TiDB : RawKV,
    });
  }

  /** Subscribes the span again after a backoff. */
  #later(span: Span, backoff: BackoffClass, reason: string): void {
    const follower = this.#followers.get(span);
    if (follower === undefined || this.#ended) return;
    const { clock, log } = this.#options.env;
    log.debug?.('a watch is locating its region again', { reason });
    const pauseMs = follower.budget.pauseMs(backoff, reason, undefined, this.#options.env);
    follower.timer?.cancel();
    follower.timer = clock.setTimer(Math.max(1, pauseMs), () => {
      follower.timer = undefined;
      void this.#place(span);
    });
  }

  // ---- events of the streams

  lost(span: Span, error: cdcpb.Error): void {
    const { region, peer } = this.#followers.get(span) ?? {};
    span.reset();
    if (error.compatibility !== undefined) {
      // Tessera stores also use this field for the description of a permanent failure.
      const { requiredVersion: text } = error.compatibility;
      const reason = /^\d/.test(text)
        ? `the store does not support this kind of watch (requires version ${text})`
        : text;
      this.fail(parseTooOld(text) ?? new RequestRejectedError(`watch: ${reason}`));
    } else if (error.clusterIdMismatch !== undefined)
      this.fail(new RequestRejectedError('watch: the store belongs to another cluster'));
    else if (error.congested !== undefined) this.#later(span, 'regionScheduling', 'Congested');
    else if (region !== undefined && peer !== undefined) {
      const { notLeader, epochNotMatch, regionNotFound, serverIsBusy } = error;
      const reaction = reactTo(
        Object.assign(new errorpb.Error(), { notLeader, epochNotMatch, regionNotFound, serverIsBusy }),
      );
      this.#options.router.map.apply(region, peer, reaction.region);
      this.#later(span, reaction.backoff ?? 'regionMiss', reaction.reason);
    }
  }

  broken(call: FeedCall, error: GrpcError, spans: readonly Span[]): void {
    this.#calls.delete(call);
    if (this.#ended) return;
    const { router, kind } = this.#options;
    if (error.status === Status.UNIMPLEMENTED) {
      if (kind === 'live-raw' || this.#oldStores.has(call.storeId)) {
        const what = kind === 'live-raw' ? 'watching raw keys of API V1 requires Tessera stores' : error.message;
        this.fail(new RequestRejectedError(`watch: ${what}`, { cause: error }));
        return;
      }
      this.#oldStores.add(call.storeId);
    } else router.map.stores.suspect(call.storeId);
    for (const span of spans) {
      const { region, peer } = this.#followers.get(span) ?? {};
      span.reset();
      if (error.status !== Status.UNIMPLEMENTED && region !== undefined && peer !== undefined) {
        router.map.apply(region, peer, { kind: 'next-peer' });
      }
      this.#later(span, 'tikvRpc', error.message);
    }
  }

  received(settled: boolean): void {
    const { maxBufferBytes, env } = this.#options;
    if (this.waitingBytes > maxBufferBytes) this.fail(new WatchTooFarBehindError(maxBufferBytes));
    if (!settled || this.#releaseDue || this.#ended) return;
    this.#releaseDue = true;
    env.tasks.defer(() => {
      this.#releaseDue = false;
      if (!this.#ended) this.#release();
    });
  }

  initialized(span: Span): void {
    const follower = this.#followers.get(span);
    if (follower === undefined) return;
    follower.budget = new RetryBudget(Number.POSITIVE_INFINITY);
    // GC may have advanced between the earlier check and the scan.
    this.#options.check(span.resolvedTs).catch((error: unknown) => this.fail(error));
    if (!this.#ended) this.#stuckLocks?.initialized(span);
    if (this.#options.awaitsSubscriptions && this.#spans.every((one) => one.initialized)) this.#covers.resolve();
    if (this.#options.kind !== 'live-raw') return;
    if (follower.again) {
      const [start, end] = [fromLatin1(span.start), fromLatin1(span.end)];
      this.found([{ change: { kind: 'gap', start, end }, commitTs: 0n, key: span.start, sizeBytes: CHANGE_BYTES }]);
    }
    follower.again = true;
  }

  // ---- delivery

  found(changes: readonly Found[]): void {
    this.queue.push(changes);
    this.#flow();
  }

  /** Queues the changes up to the lowest resolved timestamp of all spans. */
  #release(): void {
    let least: bigint | undefined;
    for (const { resolvedTs } of this.#spans) if (least === undefined || resolvedTs < least) least = resolvedTs;
    if (least === undefined || least <= this.#reportedTs) return;
    this.#reportedTs = least;
    if (!this.atOnce) {
      const upTo = least;
      const { ts, key } = this.#from;
      const changes = this.#spans.flatMap((span) => span.takeUpTo(upTo));
      const isNew = (one: Found): boolean => key === undefined || one.commitTs !== ts || one.key > key;
      this.found(changes.filter(isNew).sort(inOrder));
    }
    this.queue.mark(least);
  }

  /** Pauses the streams while the reader is behind, and resumes them when it has caught up. */
  #flow(): void {
    const { bytes } = this.queue;
    const { maxBufferBytes } = this.#options;
    if (this.#paused ? bytes >= maxBufferBytes / 4 : bytes < maxBufferBytes / 2) return;
    this.#paused = !this.#paused;
    for (const call of this.#calls) {
      if (this.#paused) call.pause();
      else call.resume();
    }
  }
}

/** Orders changes by commit timestamp, then by key. */
function inOrder(a: Found, b: Found): number {
  if (a.commitTs !== b.commitTs) return a.commitTs < b.commitTs ? -1 : 1;
  return a.key < b.key ? -1 : a.key > b.key ? 1 : 0;
}
