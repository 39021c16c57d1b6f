/**
 * Reads and writes single keys for the console. PD knows the leader of each region, so it sends requests there directly
 * and retries after region errors. It neither waits for nor resolves locks, because the console displays them.
 */
import { EMPTY_BYTES, fromLatin1, latin1, prefixEnd, startsWith } from '@tessera/base';
import { encodeBytes, keyAtBorder, keyspacePrefix } from '@tessera/codec';
import type { KeyMode } from '@tessera/dashboard/api';
import { sleep } from '@tessera/env';
import type { Method } from '@tessera/proto';
import type * as errorpb from '@tessera/proto/errorpb';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { PdContext } from '../context.ts';
import { HttpError } from '../http/router.ts';
import type { StoreConnections } from './store-reach.ts';

const ATTEMPTS = 6;
const PAUSE_MS = 150;
const CALL_TIMEOUT_MS = 5000;

interface RegionRequest {
  readonly context?: kvrpcpb.ContextInit;
}

/** A key space: raw or transactional keys, within one keyspace under API V2. */
export class KeySpace {
  readonly #prefix: Uint8Array;
  /** Whether region boundaries hold these keys in memcomparable encoding. */
  readonly #isEncoded: boolean;
  readonly apiVersion: kvrpcpb.APIVersion;

  /** `keyspace` is undefined under API V1. */
  constructor(mode: KeyMode, keyspace: number | undefined) {
    this.#prefix = keyspace === undefined ? EMPTY_BYTES : keyspacePrefix(mode, keyspace);
    this.#isEncoded = mode === 'txn' || keyspace !== undefined;
    this.apiVersion = keyspace === undefined ? kvrpcpb.APIVersion.V1 : kvrpcpb.APIVersion.V2;
  }

  get end(): Uint8Array {
    return this.#prefix.length === 0 ? EMPTY_BYTES : prefixEnd(this.#prefix);
  }

  storeKey(userKey: Uint8Array): Uint8Array {
    return this.#prefix.length === 0 ? userKey : new Uint8Array([...this.#prefix, ...userKey]);
  }

  userKey(storeKey: Uint8Array): Uint8Array {
    return storeKey.subarray(this.#prefix.length);
  }

  /** Returns the user key if `storeKey` belongs to this key space, and `storeKey` unchanged otherwise. */
  ownKey(storeKey: Uint8Array): Uint8Array {
    return startsWith(storeKey, this.#prefix) ? this.userKey(storeKey) : storeKey;
  }

  regionKey(storeKey: Uint8Array): string {
    return latin1(this.#isEncoded ? encodeBytes(storeKey) : storeKey);
  }

  /** Returns the region's end as a request key, or undefined if no key of this key space comes after the region. */
  endOf(region: RegionInfo): Uint8Array | undefined {
    if (region.endKey === undefined) return undefined;
    if (this.end.length > 0 && region.endKey >= this.regionKey(this.end)) return undefined;
    if (!this.#isEncoded) return fromLatin1(region.endKey);
    return keyAtBorder(fromLatin1(region.endKey));
  }
}

export class KeyAccess {
  readonly #pd: PdContext;
  readonly #connections: StoreConnections;

  constructor(pd: PdContext, connections: StoreConnections) {
    this.#pd = pd;
    this.#connections = connections;
  }

  regionOf(space: KeySpace, storeKey: Uint8Array): RegionInfo {
    const region = this.#pd.cluster.regions.tree.byKey(space.regionKey(storeKey));
    if (region === undefined)
      throw new HttpError(
        503,
        'PD knows no region that contains this key; retry after the stores have sent heartbeats',
      );
    return region;
  }

  /**
   * Sends `request` to the leader of the region that contains `storeKey`, and retries after a region error. `request`
   * may be a function of the region.
   */
  async call<Q, QI extends RegionRequest, R extends { readonly regionError: errorpb.Error | undefined }, RI>(
    space: KeySpace,
    storeKey: Uint8Array,
    method: Method<Q, QI, R, RI>,
    request: Omit<QI, 'context'> | ((region: RegionInfo) => Omit<QI, 'context'>),
  ): Promise<R> {
    let problem = '';
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      if (attempt > 0) await sleep(this.#pd.clock, PAUSE_MS * attempt, this.#pd.closing);
      const region = this.regionOf(space, storeKey);
      const { meta, leader } = region;
      if (leader === undefined) {
        problem = `region ${meta.id} has no leader`;
        continue;
      }
      const { id: regionId, regionEpoch } = meta;
      const context = { regionId, regionEpoch, peer: leader, apiVersion: space.apiVersion };
      const body = { ...(typeof request === 'function' ? request(region) : request), context };
      const response = await this.#connections
        .to(leader.storeId)
        .unary(method, body as unknown as QI, { timeoutMs: CALL_TIMEOUT_MS });
      if (response.regionError === undefined) return response;
      problem = response.regionError.message;
    }
    throw new HttpError(503, `the region that contains the key is unavailable: ${problem}`);
  }

  /** Detects API V2. A store reports its API version in the error for a request of the other version. */
  async usesKeyspaces(): Promise<boolean> {
    const { error } = await this.call(new KeySpace('raw', undefined), EMPTY_BYTES, Tikv.RawGet, {});
    return /storage: V2/.test(error);
  }
}
