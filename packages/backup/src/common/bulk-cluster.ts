/**
 * Access to regions and stores for bulk operations. Regions are never cached: `visit` looks them up in batches when it
 * begins, and again for whatever a request has left.
 */

import {
  ALL_KEYS,
  compareBytes,
  describeError,
  earlierEnd,
  endsNoLater,
  ignoreFault,
  isBeforeEnd,
  type KeyRange,
  partitionPoint,
  TesseraError,
  unionOf,
} from '@tessera/base';
import { type Client, ClientError, ClosedError, RequestRejectedError } from '@tessera/client';
import { openChannel } from '@tessera/client/channels';
import {
  clockOf,
  keyLayoutOf,
  type RangeFence,
  timeoutOf,
  visitRegions,
  withRangeFence,
} from '@tessera/client/extension';
import { encodeBytes, findEncodedEnd } from '@tessera/codec';
import { FENCE_LOST } from '@tessera/codec/error-texts';
import { backoffMs, type Clock, sleep } from '@tessera/env';
import { type GrpcClient, GrpcError, Status, storeIdentity } from '@tessera/grpc';
import { type PdRegion, parseEndpoint } from '@tessera/pd-client';
import type { ContextInit } from '@tessera/proto/kvrpcpb';
import { type Peer, RangeCommand, type Region } from '@tessera/proto/metapb';
import { BackupError } from './backup-error.ts';
import { hasCommitRecords } from './inventory.ts';

/** The number of regions in one request to PD. */
const PAGE = 1024; // DRAWN: 2
/** The maximum number of concurrent requests of one visit, however many stores there are. */
const VISITS_MAX = 1024; // DRAWN: 2
const RETRY = { baseMs: 100, capMs: 3000 };
/** Leader changes, store restarts and splits finish within this time. Anything longer needs an operator. */
const WAIT_LIMIT_MS = 180_000;
/** The time in which the default keepalive detects a frozen server. */
const KEEPALIVE_MS = 13_000;
const NO_LEADER = 'PD reports no leader for the region';
const COMMANDS = { flashback: RangeCommand.Flashback, import: RangeCommand.Import, restore: RangeCommand.Restore };

/** A round trip of up to this time may be spent on CPUs rather than on a network. */
export const NEARBY_MS = 10;

export interface LedRegion {
  readonly region: Region;
  readonly leader: Peer;
}

/** A region with the parts of the visited ranges that it contains, in key order. */
export interface RegionPart extends LedRegion {
  readonly ranges: readonly KeyRange[];
}

export interface VisitOptions {
  /** The beginning of an error message. */
  readonly what: string;
  /** Whether the ranges have raw keys, transactional keys, or keys in the form of region boundaries. */
  readonly form: 'raw' | 'txn' | 'boundary';
  /** The maximum number of concurrent calls for the regions that one store leads. */
  readonly perStore: number;
  /** The maximum number of regions in one call. Default: 1. */
  readonly batchSize?: number;
  readonly signal?: AbortSignal | undefined;
  /** Called before the first request, with the ranges divided at region boundaries and the number of leading stores. */
  readonly planned?: (ranges: readonly KeyRange[], stores: number) => void;
}

/** The options of a step that changes keys. */
export interface ChangeOptions {
  readonly signal?: AbortSignal | undefined;
  /** Absent for raw keys, and in a database that has no other writers. */
  readonly fence?: RangeFence | undefined;
}

interface Failures {
  readonly sinceMs: number;
  readonly count: number;
}

interface LocatedPart {
  /** Undefined while PD knows no region or no leader for the ranges. */
  readonly found: LedRegion | undefined;
  readonly ranges: KeyRange[];
  readonly failures?: Failures;
}

/** `fence` is that of a request that changes transactional keys. */
export function regionContextOf({ region, leader }: LedRegion, fence?: RangeFence): ContextInit {
  return { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader, rangeFence: fence?.token };
}

export class BulkCluster implements Disposable {
  readonly client: Client;
  readonly clock: Clock;
  readonly #waitLimitMs: number;
  readonly #stores = new Map<number, Promise<GrpcClient>>();

  constructor(client: Client, waitLimitMs: number = timeoutOf(client, WAIT_LIMIT_MS)) {
    this.client = client;
    this.clock = clockOf(client);
    this.#waitLimitMs = waitLimitMs;
  }

  /** Converts a key to the form of a region boundary. Boundaries are encoded keys, except for raw keys in API V1. */
  border(key: Uint8Array, isRaw: boolean): Uint8Array {
    return key.length === 0 || (isRaw && keyLayoutOf(this.client).apiVersion !== 2) ? key : encodeBytes(key);
  }

  /** Returns the shortest time of a few requests to PD. */
  async roundTripMs(): Promise<number> {
    let leastMs = Number.POSITIVE_INFINITY;
    for (let i = 0; i < 3; i++) {
      const beganMs = this.clock.monotonicMs();
      await this.client.pd.getTimestamp();
      leastMs = Math.min(leastMs, this.clock.monotonicMs() - beganMs);
    }
    return Math.round(leastMs);
  }

  store(storeId: number): Promise<GrpcClient> {
    const known = this.#stores.get(storeId);
    if (known !== undefined) return known;
    const opened = this.#open(storeId);
    this.#stores.set(storeId, opened);
    opened.catch(() => this.#stores.delete(storeId));
    return opened;
  }

  async #open(storeId: number): Promise<GrpcClient> {
    const { store } = await this.client.pd.getStore(storeId);
    const endpoint = parseEndpoint(store.address);
    if (endpoint === undefined)
      throw new BackupError('Backup:Failed', `store ${storeId} has an invalid address: ${store.address}`);
    // A frozen store is detected by the TLS handshake or a keepalive ping, which must not take much longer than the caller waits.
    const keepalive = this.#waitLimitMs < KEEPALIVE_MS && {
      connectTimeoutMs: 1.1 * this.#waitLimitMs,
      keepaliveMs: 0.6 * this.#waitLimitMs,
      keepaliveTimeoutMs: 0.5 * this.#waitLimitMs,
    };
    // The small buffer keeps an upload close to the store's flow-control window, because queued data is copied twice.
    return openChannel(this.client, endpoint, {
      ...keepalive,
      addressee: storeIdentity(storeId),
      limits: { streamBufferBytes: 192 * 1024 },
    });
  }

  /** Runs `call` with the connection to a store. If it fails, the connection is dropped and {@link Retry} is thrown. */
  async call<R>(storeId: number, call: (store: GrpcClient) => Promise<R>): Promise<R> {
    try {
      return await call(await this.store(storeId));
    } catch (error) {
      if (error instanceof BackupError || error instanceof Retry) throw error;
      this.suspect(storeId);
      throw new Retry(error);
    }
  }

  /** Drops the connection to a store that did not respond, because its address may have changed. */
  suspect(storeId: number): void {
    const known = this.#stores.get(storeId);
    this.#stores.delete(storeId);
    void known?.then((client) => client.close()).catch(ignoreFault);
  }

  /** Returns the region that contains `border`, or undefined while PD knows no such region or no leader. */
  async regionAt(border: Uint8Array): Promise<LedRegion | undefined> {
    const found = await this.client.pd.getRegion(border);
    return found?.leader === undefined ? undefined : { region: found.region, leader: found.leader };
  }

  /** Like `regionAt`, but throws {@link Retry} if there is no leader. */
  async ledRegionAt(border: Uint8Array): Promise<LedRegion> {
    const found = await this.regionAt(border);
    if (found === undefined) throw new Retry(NO_LEADER);
    return found;
  }

  /**
   * Like `ledRegionAt`, for a key. The empty transactional key is encoded too, because regions of raw keys may precede
   * it, and their end keys cannot be decoded.
   */
  regionOf(key: Uint8Array, isRaw: boolean): Promise<LedRegion> {
    return this.ledRegionAt(isRaw ? this.border(key, true) : encodeBytes(key));
  }

  async regions(start: Uint8Array, end: Uint8Array): Promise<Region[]> {
    const all: Region[] = [];
    for await (const page of this.client.pd.regionPages({ startKey: start, endKey: end }, PAGE)) {
      for (const { region } of page) if (region.id !== all.at(-1)?.id) all.push(region);
    }
    return all;
  }

  /**
   * Whether a cluster of API V1 has been split at raw keys and has no transactional data. TiKV cannot decode such
   * boundaries, so it must not receive requests for transactional ranges.
   */
  async isRawOnly(): Promise<boolean> {
    const regions = await this.regions(ALL_KEYS.startKey, ALL_KEYS.endKey);
    const hasRawBoundary = regions.some(({ endKey }) => endKey.length > 0 && findEncodedEnd(endKey) !== endKey.length);
    return hasRawBoundary && !(await hasCommitRecords(this.client));
  }

  /** Divides disjoint ranges of transactional keys at the current region boundaries. */
  async partsOf(ranges: readonly KeyRange[]): Promise<KeyRange[]> {
    return (await this.#locate(ranges, 'txn')).flatMap((part) => part.ranges);
  }

  /** Divides disjoint ranges at region boundaries. The parts cover exactly the ranges, whatever PD reports. */
  async #locate(ranges: readonly KeyRange[], form: VisitOptions['form']): Promise<LocatedPart[]> {
    const layout = keyLayoutOf(this.client);
    const keyOf = (border: Uint8Array) => (form === 'boundary' ? border : layout.keyOfBoundary(border, form === 'raw'));
    const borderOf = (key: Uint8Array) => (form === 'boundary' ? key : this.border(key, form === 'raw'));
    const sorted = ranges
      .filter(({ startKey, endKey }) => isBeforeEnd(startKey, endKey))
      .sort((a, b) => compareBytes(a.startKey, b.startKey));
    const end = borderOf((sorted.at(-1) ?? ALL_KEYS).endKey);
    const parts: LocatedPart[] = [];
    let page: readonly PdRegion[] = [];
    for (const range of sorted) {
      for (let { startKey } = range; ;) {
        // The empty transactional key is encoded too, because regions of raw keys may precede it.
        const border = form === 'txn' ? encodeBytes(startKey) : borderOf(startKey);
        const search = (): PdRegion | undefined =>
          page[partitionPoint(page.length, (i) => !isBeforeEnd(border, (page[i] as PdRegion).region.endKey))];
        if (search() === undefined) page = await this.client.pd.scanRegions(border, end, PAGE);
        const { region, leader } = search() ?? {};
        const isKnown = region !== undefined && compareBytes(region.startKey, border) <= 0;
        const next = region === undefined ? range.endKey : keyOf(isKnown ? region.endKey : region.startKey);
        const endKey = isBeforeEnd(startKey, next) ? earlierEnd(next, range.endKey) : range.endKey;
        const found = isKnown && leader !== undefined ? { region, leader } : undefined;
        if (found === undefined || parts.at(-1)?.found?.region !== region) parts.push({ found, ranges: [] });
        parts.at(-1)?.ranges.push({ startKey, endKey });
        if (endsNoLater(range.endKey, endKey)) break;
        startKey = endKey;
      }
    }
    return parts;
  }

  /**
   * Calls `work` for the regions of disjoint ranges, on all stores at once. The regions of one call have their leaders on
   * one store. A call that has made progress returns the ranges that remain. One that has not throws {@link Retry}.
   */
  async visit(
    ranges: readonly KeyRange[],
    options: VisitOptions,
    work: (parts: readonly [RegionPart, ...RegionPart[]]) => Promise<readonly KeyRange[]>,
  ): Promise<void> {
    const { what, form, signal, perStore, batchSize } = options;
    const storeOf = ({ found }: LocatedPart): number => found?.leader.storeId ?? 0;
    const visit = async (parts: readonly [LocatedPart, ...LocatedPart[]]): Promise<LocatedPart[]> => {
      signal?.throwIfAborted();
      const { sinceMs, count } = parts[0].failures ?? { sinceMs: this.clock.monotonicMs(), count: 0 };
      try {
        const [first, ...others] = parts.flatMap(({ found, ranges }) => (found ? { ...found, ranges } : []));
        if (first === undefined) throw new Retry(NO_LEADER);
        return await this.#locate(await work([first, ...others]), form);
      } catch (error) {
        await this.#backOff(what, error, { sinceMs, count }, signal);
        const again = await this.#locate(
          parts.flatMap((part) => part.ranges),
          form,
        );
        return again.map((part) => ({ ...part, failures: { sinceMs, count: count + 1 } }));
      }
    };
    const all = await this.#locate(ranges, form);
    options.planned?.(
      all.flatMap((part) => part.ranges),
      new Set(all.map(storeOf)).size,
    );
    const failures = await visitRegions(all, { storeOf, perStore, total: VISITS_MAX, batchSize, visit });
    if (failures.length > 0) throw failures[0];
  }

  /** Runs `work` while no transaction can write the ranges of transactional keys. It runs again if the fence lapses. */
  async fenced<T>(
    command: keyof typeof COMMANDS,
    ranges: readonly KeyRange[],
    signal: AbortSignal | undefined,
    work: (fence: RangeFence) => Promise<T>,
  ): Promise<T> {
    const limits = { timeoutMs: this.#waitLimitMs, signal };
    const options = { name: command, command: COMMANDS[command], ranges: unionOf(ranges), limits };
    try {
      return await withRangeFence(this.client, options, work);
    } catch (error) {
      if (!(error instanceof ClientError) || error instanceof ClosedError) throw error;
      signal?.throwIfAborted();
      throw new BackupError(
        error instanceof RequestRejectedError ? 'Backup:Refused' : 'Backup:Failed',
        error.message,
        error,
      );
    }
  }

  /** Repeats `work` with exponential backoff for as long as it throws {@link Retry}. */
  async retrying<T>(what: string, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const sinceMs = this.clock.monotonicMs();
    for (let count = 0; ; count++) {
      signal?.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        await this.#backOff(what, error, { sinceMs, count }, signal);
      }
    }
  }

  /** Waits before the next attempt, or throws if there must be none. */
  async #backOff(what: string, error: unknown, { sinceMs, count }: Failures, signal?: AbortSignal): Promise<void> {
    if (!(error instanceof Retry)) throw error;
    signal?.throwIfAborted();
    // Callers wrap whatever a request has thrown, but only a fault of the environment can pass with time.
    if (typeof error.why !== 'string' && !(error.why instanceof TesseraError)) throw error.why;
    if (FENCE_LOST.isIn(error.message)) throw new BackupError('Backup:Failed', `${what}: ${error.message}`, error);
    if (isRefusal(error.why)) throw new BackupError('Backup:Refused', `${what}: ${error.message}`, error);
    if (error.why instanceof GrpcError && error.why.status === Status.UNIMPLEMENTED) {
      const text = `${what}: a store runs a release that does not support this request, so upgrade it first (${error.message})`;
      throw new BackupError('Backup:Refused', text, error);
    }
    if (this.clock.monotonicMs() - sinceMs > this.#waitLimitMs) {
      throw new BackupError('Backup:Failed', `${what}: ${error.message}`, error);
    }
    await sleep(this.clock, backoffMs(RETRY, count), signal);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  close(): void {
    for (const store of this.#stores.values()) void store.then((client) => client.close()).catch(ignoreFault);
    this.#stores.clear();
  }
}

/** A transient failure, after which the request is repeated. */
export class Retry extends TesseraError {
  readonly why: unknown;

  constructor(why: unknown) {
    super('Backup:Failed', typeof why === 'string' ? why : describeError(why));
    this.why = why;
  }
}

/** Authentication and authorization errors are not transient. */
function isRefusal(why: unknown): boolean {
  return why instanceof GrpcError && (why.status === Status.PERMISSION_DENIED || why.status === Status.UNAUTHENTICATED);
}
