/**
 * Reads transactional keys for diagnostic tools. Unlike a snapshot, it reports locks instead of waiting for them or
 * resolving them. All keys in arguments and results are user keys.
 */
import { copyBytes, EMPTY_BYTES, startsWith } from '@tessera/base';
import type {
  CachedRegion,
  CallOptions,
  Command,
  KvPair,
  Open,
  Operation,
  Page,
  RegionRequest,
  RegionResponse,
  ScanRequest,
  TxnContext,
} from '@tessera/client-core';
import { type KeySelector, keyFailure, rangeOf, walk } from '@tessera/client-core';
import { RequestRejectedError } from '@tessera/client-core/errors';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';

export interface InspectedLock {
  readonly key: Uint8Array;
  readonly primary: Uint8Array;
  readonly startTs: bigint;
  readonly ttlMs: number;
  readonly txnSize: number;
  readonly type: kvrpcpb.Op;
}

/** A key with its value, or with the lock that hides the value. */
export interface InspectedEntry extends KvPair {
  readonly lock?: InspectedLock;
}

export interface KeyVersion {
  readonly type: kvrpcpb.Op;
  readonly startTs: bigint;
  readonly commitTs: bigint;
  readonly value: Uint8Array;
}

export interface KeyHistory {
  /** Newest first. */
  readonly versions: readonly KeyVersion[];
  readonly lock: InspectedLock | undefined;
}

interface LockPage {
  readonly locks: readonly InspectedLock[];
  readonly region: CachedRegion;
}

export class Inspector {
  readonly #context: TxnContext;

  constructor(context: TxnContext) {
    this.#context = context;
  }

  /** Returns the first `limit` keys of a range at the current timestamp. */
  async scan(range: KeySelector, limit: number, options: CallOptions = {}): Promise<InspectedEntry[]> {
    const { keys, commands } = this.#context;
    const operation = this.#context.operation('scan', options);
    const version = await this.#context.timestamp(operation);
    const command: Command<ScanRequest, kvrpcpb.ScanResponse, Page | 'blocked'> = {
      ...commands.scan,
      output: ({ error, pairs }, { region, request }) => {
        if (error?.locked !== undefined) return 'blocked';
        const failure = error ?? pairs.find((pair) => pair.error !== undefined && !pair.error.locked)?.error;
        if (failure !== undefined) return keyFailure('KvScan', keys, failure);
        const entries = pairs.map((pair) => this.#entryOf(pair));
        const last = entries.length >= (request.limit ?? 0) ? entries.at(-1) : undefined;
        return { pairs: entries, region: region as CachedRegion, last: last && keys.storeKey(last.key) };
      },
    };
    const plan = { range: rangeOf(keys, range), reverse: false, limit, pageSize: limit };
    const steps = walk(this.#context.route, plan, ({ start, end }, pageLimit) => {
      const request = { startKey: start, endKey: end, lower: start, upper: end, limit: pageLimit, version };
      return this.#runUnblocked(command, request, start, operation);
    });
    const entries: InspectedEntry[] = [];
    for await (const { pairs } of steps) entries.push(...pairs);
    return entries;
  }

  /** Returns all MVCC versions of a key, and its lock. */
  history(key: Uint8Array, options: CallOptions = {}): Promise<KeyHistory> {
    const command: Command<Open<kvrpcpb.MvccGetByKeyRequestInit>, kvrpcpb.MvccGetByKeyResponse, KeyHistory> = {
      name: 'MvccGetByKey',
      kind: undefined,
      method: Tikv.MvccGetByKey,
      effect: 'read',
      output: ({ error, info }) =>
        error === '' ? this.#historyOf(key, info) : new RequestRejectedError(`MvccGetByKey: ${error}`),
    };
    const storeKey = this.#context.keys.storeKey(key);
    return this.#run(command, { key: storeKey }, storeKey, this.#context.operation('history', options));
  }

  /** Returns the locks from the key `start` on. `isComplete` is false if the scan stopped at one of its limits. */
  async locks(
    start: Uint8Array,
    limits: { readonly locks: number; readonly regions: number },
    options: CallOptions = {},
  ): Promise<{ readonly locks: readonly InspectedLock[]; readonly isComplete: boolean }> {
    const { keys, commands } = this.#context;
    const operation = this.#context.operation('locks', options);
    const maxVersion = await this.#context.timestamp(operation);
    const command: Command<Open<kvrpcpb.ScanLockRequestInit>, kvrpcpb.ScanLockResponse, LockPage | 'blocked'> = {
      ...commands.scanLock,
      output: ({ error, locks }, { region }) => {
        if (error?.locked !== undefined) return 'blocked';
        if (error !== undefined) return keyFailure('KvScanLock', keys, error);
        return { locks: locks.map((lock) => this.#lockOf(lock)), region: region as CachedRegion };
      },
    };
    const locks: InspectedLock[] = [];
    let startKey = keys.storeKey(start);
    for (let scanned = 0; scanned < limits.regions; scanned++) {
      const request = { startKey, endKey: keys.end, maxVersion, limit: limits.locks - locks.length };
      const page = await this.#runUnblocked(command, request, startKey, operation);
      locks.push(...page.locks);
      if (locks.length >= limits.locks) break;
      startKey = keys.endOf(page.region.end);
      if (startKey.length === 0 || !startsWith(startKey, keys.start)) return { locks, isComplete: true };
    }
    return { locks, isComplete: false };
  }

  /** A prewrite holds its keys in memory until its locks are written, and blocks a whole scan for that long. */
  async #runUnblocked<Request extends RegionRequest, Response extends RegionResponse, Output>(
    command: Command<Request, Response, Output | 'blocked'>,
    request: Request,
    storeKey: Uint8Array,
    operation: Operation,
  ): Promise<Output> {
    for (;;) {
      const output = await this.#run(command, request, storeKey, operation);
      if (output !== 'blocked') return output;
      await operation.pause('txnLockFast', 'a transaction is writing its locks');
    }
  }

  #run<Request extends RegionRequest, Response extends RegionResponse, Output>(
    command: Command<Request, Response, Output>,
    request: Request,
    storeKey: Uint8Array,
    { limits }: Operation,
  ): Promise<Output> {
    const { router, keys } = this.#context;
    // Only pinned calls settle with MOVED.
    return router.run(command, request, { key: keys.regionKey(storeKey) }, limits) as Promise<Output>;
  }

  #userKey(storeKey: Uint8Array): Uint8Array {
    return copyBytes(this.#context.keys.userKey(storeKey));
  }

  #entryOf({ key, value, error }: kvrpcpb.KvPair): InspectedEntry {
    if (error?.locked === undefined) return { key: this.#userKey(key), value: copyBytes(value) };
    const lock = this.#lockOf(error.locked);
    return { key: lock.key, value: EMPTY_BYTES, lock };
  }

  #lockOf({ key, primaryLock, lockVersion, lockTtl, txnSize, lockType }: kvrpcpb.LockInfo): InspectedLock {
    const primary = this.#userKey(primaryLock);
    return { key: this.#userKey(key), primary, startTs: lockVersion, ttlMs: lockTtl, txnSize, type: lockType };
  }

  #historyOf(key: Uint8Array, info: kvrpcpb.MvccInfo | undefined): KeyHistory {
    const longValues = new Map(info?.values.map(({ startTs, value }) => [startTs, value]));
    const versions = (info?.writes ?? []).map(({ type, startTs, commitTs, shortValue }): KeyVersion => {
      const value = shortValue.length > 0 ? shortValue : (longValues.get(startTs) ?? EMPTY_BYTES);
      return { type, startTs, commitTs, value: type === kvrpcpb.Op.Put ? copyBytes(value) : EMPTY_BYTES };
    });
    versions.sort((a, b) => (a.commitTs < b.commitTs ? 1 : -1));
    if (info?.lock === undefined) return { versions, lock: undefined };
    const { primary, startTs, ttl, txnSize, type } = info.lock;
    return { versions, lock: { key, primary: this.#userKey(primary), startTs, ttlMs: ttl, txnSize, type } };
  }
}
