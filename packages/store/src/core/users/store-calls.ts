/**
 * Sends lock-related commands to region leaders with the rights of the cluster. The store uses this to verify what a
 * user claims about a transaction whose keys are in other regions.
 *
 * This is a cold path that runs only when a reader encounters a lock, so regions are looked up in PD and not cached.
 */

import {
  compareBytes,
  concatBytes,
  EMPTY_BYTES,
  type Logger,
  must,
  prefixEnd,
  successor,
  TesseraError,
} from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import { type Env, sleep } from '@tessera/env';
import { type Credentials, GrpcClient, GrpcError, storeIdentity } from '@tessera/grpc';
import type { PdClient, PdRegion } from '@tessera/pd-client';
import type { Method } from '@tessera/proto';
import type * as errorpb from '@tessera/proto/errorpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type * as metapb from '@tessera/proto/metapb';
import { Tessera } from '@tessera/proto/tesserapb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { Reply, TxnStorage } from '@tessera/storage';
import { parseAddress } from '../../config/config.ts';

const TIMEOUT_MS = 2000;
/** The client retries its whole request, so a few attempts are enough to ride out a split or a leader transfer. */
const ATTEMPTS = 4;
const RETRY_MS = 50;
const LOCKS_PER_PAGE = 256; // DRAWN: 2

type LocalCommand =
  'checkTxnStatus' | 'checkSecondaryLocks' | 'resolveLock' | 'pessimisticRollback' | 'scanLock' | 'scanRangeLocks';

const LOCAL_COMMANDS: Readonly<Record<string, LocalCommand>> = {
  [Tikv.KvCheckTxnStatus.path]: 'checkTxnStatus',
  [Tikv.KvCheckSecondaryLocks.path]: 'checkSecondaryLocks',
  [Tikv.KvResolveLock.path]: 'resolveLock',
  [Tikv.KVPessimisticRollback.path]: 'pessimisticRollback',
  [Tikv.KvScanLock.path]: 'scanLock',
  [Tessera.ScanRangeLocks.path]: 'scanRangeLocks',
};

interface Request {
  readonly context?: kvrpcpb.ContextInit | undefined;
}

interface Response {
  readonly regionError: errorpb.Error | undefined;
}

/** The region rejected a command. */
export class RegionRejection extends Error {
  readonly regionError: errorpb.Error;

  constructor(regionError: errorpb.Error) {
    super(regionError.message);
    this.regionError = regionError;
  }
}

/** The reason reaches the client in a ServerIsBusy error. */
export function unverifiable(reason: string, cause?: unknown): Error {
  return new TesseraError('KV:Store:Unverifiable', reason, { cause });
}

interface StoreCallsOptions {
  readonly env: Pick<Env, 'network' | 'clock' | 'tasks'>;
  readonly log: Logger;
  readonly pd: PdClient;
  readonly credentials: Credentials;
}

export class StoreCalls {
  readonly #options: StoreCallsOptions;
  readonly #clients = new Map<number, GrpcClient>();
  #local: { readonly storeId: number; readonly txn: TxnStorage } | undefined;
  #isClosed = false;

  constructor(options: StoreCallsOptions) {
    this.#options = options;
  }

  /** Commands for this store bypass the network: a store cannot always reach its own advertised address. */
  serveLocally(storeId: number, txn: TxnStorage): void {
    this.#local = { storeId, txn };
  }

  /** Sends a command once to the peer in its context. Rejects with {@link RegionRejection} on a region error. */
  async send<Q, QI extends Request, R extends Response, RI>(method: Method<Q, QI, R, RI>, request: QI): Promise<R> {
    const local = this.#local;
    const storeId = request.context?.peer?.storeId ?? 0;
    // The region rejects a request that names no peer.
    const response = await (local !== undefined && (storeId === local.storeId || storeId === 0)
      ? this.#runLocally(local.txn, method, request)
      : this.#sendTo(storeId, method, request));
    if (response.regionError !== undefined) throw new RegionRejection(response.regionError);
    return response;
  }

  #runLocally<Q, QI, R, RI>(txn: TxnStorage, method: Method<Q, QI, R, RI>, request: QI): Promise<R> {
    const name = must(LOCAL_COMMANDS[method.path], 'a lock-related command');
    return new Promise((resolve) => {
      const reply: Reply<RI> = {
        receivedMs: this.#options.env.clock.monotonicMs(),
        // Encoding copies the bytes, which are only borrowed.
        done: (response) => resolve(method.response.decode(method.response.encode(response))),
        doneEncoded: (fields, before = []) => resolve(method.response.decode(concatBytes(...before, fields))),
      };
      txn[name](method.request.decode(method.request.encode(request)) as never, reply as never);
    });
  }

  async #sendTo<Q, QI, R, RI>(storeId: number, method: Method<Q, QI, R, RI>, request: QI): Promise<R> {
    const client = this.#clients.get(storeId) ?? (await this.#connect(storeId));
    try {
      return await client.unary(method, request, { timeoutMs: TIMEOUT_MS });
    } catch (error) {
      // The store may have a new address.
      if (this.#clients.get(storeId) === client) this.#clients.delete(storeId);
      client.close();
      throw error;
    }
  }

  async #connect(storeId: number): Promise<GrpcClient> {
    const { env, log, pd, credentials } = this.#options;
    const { store } = await pd.getStore(storeId, { timeoutMs: TIMEOUT_MS });
    const address = parseAddress(store.address);
    if (address === undefined) throw unverifiable(`store ${storeId} has the invalid address "${store.address}"`);
    if (this.#isClosed) throw unverifiable(STORE_IS_STOPPING.text);
    const { network, clock, tasks } = env;
    const addressee = storeIdentity(storeId);
    const client =
      this.#clients.get(storeId) ??
      new GrpcClient({ network, clock, tasks, log, addressee, ...address, ...credentials });
    this.#clients.set(storeId, client);
    return client;
  }

  /**
   * Runs `work` with a context for the leader of the region that contains the encoded key, and retries after a region
   * error. `origin` is the context of the user's request, which supplies the API version and keyspace.
   */
  async atLeader<T>(
    encodedKey: Uint8Array,
    origin: kvrpcpb.ContextInit,
    work: (context: kvrpcpb.ContextInit, region: metapb.Region) => Promise<T>,
  ): Promise<T> {
    const { env, pd } = this.#options;
    let hint: metapb.Peer | undefined;
    for (let attempt = 1; ; attempt++) {
      const found: PdRegion | undefined = await pd.getRegion(encodedKey, { timeoutMs: TIMEOUT_MS });
      const peer = hint ?? found?.leader ?? found?.region.peers[0];
      if (found === undefined || peer === undefined) throw unverifiable('PD knows no region for a key');
      const { region } = found;
      const { apiVersion, keyspace } = origin;
      try {
        return await work({ regionId: region.id, regionEpoch: region.regionEpoch, peer, apiVersion, keyspace }, region);
      } catch (error) {
        if (!(error instanceof RegionRejection || error instanceof GrpcError)) throw error;
        // The client must not receive the error of another region: it would apply it to its own.
        if (attempt === ATTEMPTS) throw unverifiable(`region ${region.id} is unavailable: ${error.message}`, error);
        hint = error instanceof RegionRejection ? error.regionError.notLeader?.leader : undefined;
      }
      await sleep(env.clock, RETRY_MS * attempt);
    }
  }

  /**
   * The locks of one region that began at or before `maxVersion`, in pages. A shared lock appears once for each holder.
   * `startKey` is empty or inside the region.
   */
  async *locksOfRegion(
    context: kvrpcpb.ContextInit,
    maxVersion: bigint,
    startKey: Uint8Array = EMPTY_BYTES,
    endKey: Uint8Array = EMPTY_BYTES,
  ): AsyncGenerator<readonly kvrpcpb.LockInfo[]> {
    const { clock, tasks } = this.#options.env;
    // A page can end among the holders of a shared lock, so the next page begins with the last key again.
    for (let from = startKey, limit = LOCKS_PER_PAGE, failures = 0; ;) {
      const request = { context, maxVersion, startKey: from, endKey, limit };
      const { error, locks } = await this.send(Tikv.KvScanLock, request);
      if (error !== undefined) {
        // `locked` reports a prewrite that is still in flight.
        if (error.locked === undefined || ++failures === ATTEMPTS)
          throw unverifiable(`cannot scan locks: ${error.abort}`);
        await sleep(clock, RETRY_MS);
        continue;
      }
      const page = locks.flatMap(holdersOf);
      yield page;
      const last = locks.at(-1);
      if (last === undefined || page.length < limit) return;
      if (locks.length === 1) limit *= 2;
      from = last.sharedLockInfos.length > 0 ? last.key : successor(last.key);
      await tasks.long.yield();
    }
  }

  /** Searches up to `regionsMax` regions under `prefix` for a lock of the transaction that `accept` agrees to. */
  async hasLock(
    origin: kvrpcpb.ContextInit,
    prefix: Uint8Array,
    startTs: bigint,
    accept: (lock: kvrpcpb.LockInfo) => boolean | Promise<boolean>,
    regionsMax: number,
  ): Promise<boolean> {
    const endKey = prefix.length === 0 ? EMPTY_BYTES : prefixEnd(prefix);
    const first = prefix.length === 0 ? EMPTY_BYTES : encodeBytes(prefix);
    for (let at = first, regions = 0; regions < regionsMax; regions++) {
      const next = await this.atLeader(at, origin, async (context, region) => {
        const startKey = compareBytes(region.startKey, first) <= 0 ? prefix : EMPTY_BYTES;
        for await (const page of this.locksOfRegion(context, startTs, startKey, endKey)) {
          for (const lock of page) if (lock.lockVersion === startTs && (await accept(lock))) return undefined;
        }
        return region.endKey;
      });
      if (next === undefined) return true;
      if (next.length === 0 || (endKey.length > 0 && compareBytes(next, encodeBytes(endKey)) >= 0)) return false;
      at = next;
    }
    return false;
  }

  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }
}

/** The lock itself, or one lock for each transaction that shares it. */
export function holdersOf(lock: kvrpcpb.LockInfo): readonly kvrpcpb.LockInfo[] {
  return lock.sharedLockInfos.length > 0 ? lock.sharedLockInfos : [lock];
}
