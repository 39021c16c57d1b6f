/**
 * Access to regions and stores for work that proceeds region by region. Regions are never cached: each lookup goes to
 * PD.
 */

import {
  ALL_KEYS,
  compareBytes,
  describeError,
  ignoreFault,
  isBeforeEnd,
  type KeyRange,
  TesseraError,
} from '@tessera/base';
import type { Client } from '@tessera/client';
import { openChannel } from '@tessera/client/channels';
import { clockOf, keyLayoutOf, timeoutOf } from '@tessera/client/extension';
import { encodeBytes, findEncodedEnd } from '@tessera/codec';
import { backoffMs, type Clock, sleep } from '@tessera/env';
import { type GrpcClient, GrpcError, Status } from '@tessera/grpc';
import { parseEndpoint } from '@tessera/pd-client';
import type { ContextInit } from '@tessera/proto/kvrpcpb';
import type { Peer, Region } from '@tessera/proto/metapb';
import { BackupError } from './backup-error.ts';
import { hasCommitRecords } from './inventory.ts';

/** The number of regions in one request to PD. */
const PAGE = 256;
const RETRY = { baseMs: 100, capMs: 3000 };
/** Leader changes, store restarts and splits finish within this time. Anything longer needs an operator. */
const WAIT_LIMIT_MS = 180_000;
/** The time in which the default keepalive detects a frozen server. */
const KEEPALIVE_MS = 13_000;

export interface LedRegion {
  readonly region: Region;
  readonly leader: Peer;
}

export function regionContextOf({ region, leader }: LedRegion): ContextInit {
  return { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader };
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
    return openChannel(this.client, endpoint, { ...keepalive, limits: { streamBufferBytes: 192 * 1024 } });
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
    if (found === undefined) throw new Retry('PD reports no leader for the region');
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
    for (let from = start; ; ) {
      const page = await this.client.pd.scanRegions(from, end, PAGE);
      for (const { region } of page) if (region.id !== all.at(-1)?.id) all.push(region);
      const last = page.at(-1)?.region;
      if (last === undefined || last.endKey.length === 0 || page.length < PAGE) return all;
      from = last.endKey;
    }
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

  /** Divides `range` at the current region boundaries. The parts cover it even if PD has not learned of a split yet. */
  async partsOf(range: KeyRange, isRaw: boolean): Promise<KeyRange[]> {
    const parts: KeyRange[] = [];
    let { startKey } = range;
    for (const region of await this.regions(this.border(startKey, isRaw), this.border(range.endKey, isRaw))) {
      const endKey = keyLayoutOf(this.client).keyOfBoundary(region.endKey, isRaw);
      if (!isBeforeEnd(endKey, range.endKey)) break;
      // This is the last region, or a region of raw keys that has no room for a transactional key.
      if (compareBytes(endKey, startKey) <= 0) continue;
      parts.push({ startKey, endKey });
      startKey = endKey;
    }
    return [...parts, { startKey, endKey: range.endKey }];
  }

  /** Repeats `work` with exponential backoff for as long as it throws {@link Retry}. */
  async retrying<T>(what: string, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const sinceMs = this.clock.monotonicMs();
    for (let attempt = 0; ; attempt++) {
      signal?.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        if (!(error instanceof Retry)) throw error;
        signal?.throwIfAborted();
        // Callers wrap whatever a request has thrown, but only a fault of the environment can pass with time.
        if (typeof error.why !== 'string' && !(error.why instanceof TesseraError)) throw error.why;
        if (isRefusal(error.why)) throw new BackupError('Backup:Refused', `${what}: ${error.message}`, error);
        if (error.why instanceof GrpcError && error.why.status === Status.UNIMPLEMENTED) {
          const text = `${what}: a store runs a release that does not support this request, so upgrade it first (${error.message})`;
          throw new BackupError('Backup:Refused', text, error);
        }
        if (this.clock.monotonicMs() - sinceMs > this.#waitLimitMs) {
          throw new BackupError('Backup:Failed', `${what}: ${error.message}`, error);
        }
      }
      await sleep(this.clock, backoffMs(RETRY, attempt), signal);
    }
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
export class Retry extends Error {
  readonly why: unknown;

  constructor(why: unknown) {
    super(typeof why === 'string' ? why : describeError(why));
    this.why = why;
  }
}

/** Authentication and authorization errors are not transient. */
function isRefusal(why: unknown): boolean {
  return why instanceof GrpcError && (why.status === Status.PERMISSION_DENIED || why.status === Status.UNAUTHENTICATED);
}
