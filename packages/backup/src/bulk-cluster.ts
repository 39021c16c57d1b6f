/** Regions and stores for work that goes by regions, not by keys: each store by its own connection, each region asked of PD anew. */
import { compareBytes, describeError } from '@tessera/base';
import type { Client } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { type Clock, sleep } from '@tessera/env';
import { GrpcClient, GrpcError, Status } from '@tessera/grpc';
import { parseEndpoint } from '@tessera/pd-client';
import type { Peer, Region } from '@tessera/proto/metapb';
import { BackupError } from './bulk-error.ts';

/** Regions asked for at once. */
const PAGE = 256;
const PAUSE_MIN_MS = 100;
const PAUSE_MAX_MS = 3000;
/** Leaders move, stores start anew, regions split: whatever takes longer needs a person. */
const PATIENCE_MS = 180_000;

export interface UserRange {
  readonly startKey: Uint8Array;
  /** Empty: open. */
  readonly endKey: Uint8Array;
}

export interface LedRegion {
  readonly region: Region;
  readonly leader: Peer;
}

export class BulkCluster {
  readonly client: Client;
  readonly clock: Clock;
  readonly #patienceMs: number;
  readonly #stores = new Map<number, Promise<GrpcClient>>();

  constructor(client: Client, patienceMs = PATIENCE_MS) {
    this.client = client;
    this.clock = client.world.env.clock;
    this.#patienceMs = patienceMs;
  }

  /** Regions lie in the order of encoded keys, except those of raw pairs in API V1. */
  border(key: Uint8Array, isRaw: boolean): Uint8Array {
    return key.length === 0 || (isRaw && this.client.world.apiVersion !== 2) ? key : encodeBytes(key);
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
    const { env, credentials } = this.client.world;
    const { store } = await this.client.pd.getStore(storeId);
    const endpoint = parseEndpoint(store.address);
    if (endpoint === undefined)
      throw new BackupError('Backup:Failed', `store ${storeId} has no address that can be used: ${store.address}`);
    const { host, port } = endpoint;
    // What an upload sends ahead of the store's window is copied into a queue and out of it again: so it is never far ahead.
    return new GrpcClient({ ...env, host, port, ...credentials, limits: { streamBufferBytes: 192 * 1024 } });
  }

  /** It did not answer: it may have another address now. */
  doubt(storeId: number): void {
    const known = this.#stores.get(storeId);
    this.#stores.delete(storeId);
    void known?.then((client) => client.close()).catch(() => {});
  }

  /** The region that holds a border, with its leader; undefined while PD knows none. */
  async regionAt(border: Uint8Array): Promise<LedRegion | undefined> {
    const found = await this.client.pd.getRegion(border);
    return found?.leader === undefined ? undefined : { region: found.region, leader: found.leader };
  }

  /** The same for a key. The empty one is encoded, too: regions of raw pairs may lie before it, and their ends are no keys. */
  regionOf(key: Uint8Array, isRaw: boolean): Promise<LedRegion | undefined> {
    return this.regionAt(isRaw ? this.border(key, true) : encodeBytes(key));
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

  /** All of `range`, cut where regions end now. Right after a split PD may not know a region yet: its keys are in a part all the same. */
  async partsOf(range: UserRange, isRaw: boolean): Promise<UserRange[]> {
    const parts: UserRange[] = [];
    let { startKey } = range;
    for (const region of await this.regions(this.border(startKey, isRaw), this.border(range.endKey, isRaw))) {
      const endKey = this.client.world.keyOfBorder(region.endKey, isRaw);
      if (range.endKey.length > 0 && compareBytes(endKey, range.endKey) >= 0) break;
      // The last region, or one of raw pairs, beside which no other key has room.
      if (compareBytes(endKey, startKey) <= 0) continue;
      parts.push({ startKey, endKey });
      startKey = endKey;
    }
    return [...parts, { startKey, endKey: range.endKey }];
  }

  /** Tries again while it throws {@link Retry}, with pauses. */
  async retrying<T>(what: string, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const sinceMs = this.clock.monotonicMs();
    for (let pauseMs = PAUSE_MIN_MS; ; pauseMs = Math.min(pauseMs * 2, PAUSE_MAX_MS)) {
      signal?.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        if (!(error instanceof Retry)) throw error;
        signal?.throwIfAborted();
        if (isRefusal(error.why)) throw new BackupError('Backup:Refused', `${what}: ${error.message}`, error);
        if (error.why instanceof GrpcError && error.why.status === Status.UNIMPLEMENTED) {
          const text = `${what}: a store is of a release that does not offer this, upgrade it first (${error.message})`;
          throw new BackupError('Backup:Refused', text, error);
        }
        if (this.clock.monotonicMs() - sinceMs > this.#patienceMs) {
          throw new BackupError('Backup:Failed', `${what}: ${error.message}`, error);
        }
      }
      await sleep(this.clock, pauseMs);
    }
  }

  close(): void {
    for (const store of this.#stores.values()) void store.then((client) => client.close()).catch(() => {});
    this.#stores.clear();
  }
}

/** It may work in a moment. */
export class Retry extends Error {
  readonly why: unknown;

  constructor(why: unknown) {
    super(typeof why === 'string' ? why : describeError(why));
    this.why = why;
  }
}

/** Whoever lacks a role lacks it in a moment, too. */
function isRefusal(why: unknown): boolean {
  return why instanceof GrpcError && (why.status === Status.PERMISSION_DENIED || why.status === Status.UNAUTHENTICATED);
}
