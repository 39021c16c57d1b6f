/**
 * Serves the lock-resolution commands of a restricted user, which is a user that may not write all keys.
 *
 * In TiKV's protocol the client tells the store what time it is and how a transaction ended. Here the store believes
 * that only for keys that the user may write. For all other keys it does what the request asks only if PD's time and
 * the transaction's primary key confirm it. Official clients send only requests that pass these checks.
 *
 * KvResolveLock is verified for every user, even for its own keys. Clients cache outcomes by start timestamp, so a
 * writer who reuses another transaction's timestamp could otherwise make a privileged client apply the wrong outcome.
 */

import { grantsFor, mayWrite, type Verdict, type Who } from '@tessera/access';
import { equalBytes, latin1, startsWith } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import { PERMISSION_DENIED } from '@tessera/codec/error-texts';
import type { Tasks } from '@tessera/env';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { type ScanRangeLocksRequest, Tessera } from '@tessera/proto/tesserapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { holdersOf, type StoreCalls, unverifiable } from './store-calls.ts';
import { isPessimistic, type Outcome, type Trace, TxnOutcomes } from './txn-outcomes.ts';

type Lock = kvrpcpb.LockInfo;

/** Keys that are inspected between two yields to the event loop: about a millisecond of work. */
const KEYS_PER_STEP = 64; // DRAWN: 1

/** Readers encounter live locks often, so the search that permits a push covers only this many regions per prefix. */
const PUSH_SEARCH_REGIONS = 8;

/** Runs a search through many regions. Concurrent searches with the same `id` share one result. */
export type Search = (id: string, search: () => Promise<boolean>) => Promise<boolean>;

export interface LockRequestOptions {
  readonly stores: StoreCalls;
  readonly tasks: Tasks;
  readonly who: Who;
  readonly context: kvrpcpb.Context | undefined;
  /** A timestamp that PD issued after the request arrived. */
  readonly now: bigint;
  readonly search: Search;
}

/** One request. Its methods reject when a region is unavailable. */
export class LockRequest {
  readonly #options: LockRequestOptions;
  readonly #stores: StoreCalls;
  readonly #context: kvrpcpb.ContextInit;
  readonly #outcomes: TxnOutcomes;
  readonly #known = new Map<string, Outcome>();

  constructor(options: LockRequestOptions) {
    this.#options = options;
    this.#stores = options.stores;
    // Decisions must be based on the leader's current data.
    this.#context = { ...options.context, staleRead: false, replicaRead: false };
    this.#outcomes = new TxnOutcomes(options.stores, this.#context, options.now);
  }

  async checkTxnStatus(request: kvrpcpb.CheckTxnStatusRequest): Promise<Verdict> {
    const { who, now } = this.#options;
    const { primaryKey, lockTs } = request;
    if (lockTs > now) return futureTimestamp(lockTs, now);
    const timed = {
      ...request,
      context: this.#context,
      currentTs: notAfter(request.currentTs, now),
      callerStartTs: request.callerStartTs === TS_MAX ? TS_MAX : notAfter(request.callerStartTs, now),
    };
    const send = (changes: kvrpcpb.CheckTxnStatusRequestInit): Promise<kvrpcpb.CheckTxnStatusResponse> =>
      this.#stores.send(Tikv.KvCheckTxnStatus, { ...timed, ...changes });
    // A writer ends its own transaction with the maximum timestamp, which does not advance max_ts.
    if (mayWrite(who, primaryKey))
      return { response: await send(request.currentTs === TS_MAX ? { currentTs: TS_MAX } : {}) };

    // With the flag `resolvingPessimisticLock`, a missing lock is reported without writing a rollback record.
    const rollbackIfNotExist = request.rollbackIfNotExist && request.resolvingPessimisticLock;
    const careful = { verifyIsPrimary: true, forceSyncCommit: false, rollbackIfNotExist };
    const mayPush = timed.callerStartTs === 0n || timed.callerStartTs === TS_MAX || this.#mayRead(primaryKey);
    const response = await send(mayPush ? careful : { ...careful, callerStartTs: 0n });
    if (request.rollbackIfNotExist && response.error?.txnNotFound !== undefined) {
      const isOrphan = (lock: Lock): boolean =>
        equalBytes(lock.primaryLock, primaryKey) && this.#outcomes.isExpired(lock);
      if (await this.#seesLock(lockTs, `primary ${latin1(primaryKey)}`, isOrphan)) {
        return { response: await send({ ...careful, rollbackIfNotExist: true }) };
      }
      // The lock may have been removed meanwhile. Clients repeat this request without a pause after TxnNotFound, but
      // read the key again if the transaction is reported as alive.
      const lockInfo = { key: primaryKey, primaryLock: primaryKey, lockVersion: lockTs, lockTtl: 1 };
      const again = await send(careful);
      return { response: again.error?.txnNotFound === undefined ? again : { lockTtl: 1, lockInfo } };
    }
    const primary = response.lockInfo;
    if (request.forceSyncCommit && primary?.useAsyncCommit === true && this.#outcomes.isExpired(primary)) {
      const hasFallenBack = (await this.#outcomes.ofAsyncCommit(primary)) === 'fell back';
      if (hasFallenBack) return { response: await send({ ...careful, forceSyncCommit: true }) };
    }
    if (!mayPush && primary?.useAsyncCommit === false) {
      // Pushing min_commit_ts makes the transaction retry its commit, so only a user that it blocks may do that. If the
      // short search finds no lock, the reader waits for the transaction instead.
      const isPushed = primary.minCommitTs > timed.callerStartTs;
      const blocks = (lock: Lock): boolean => equalBytes(lock.primaryLock, primaryKey);
      if (isPushed || (await this.#hasLock(lockTs, blocks, PUSH_SEARCH_REGIONS)))
        return { response: await send(careful) };
    }
    return { response };
  }

  /** The command rolls back a key that was not prewritten, which is right only for an expired async commit. */
  async checkSecondaryLocks({ keys, startVersion }: kvrpcpb.CheckSecondaryLocksRequest): Promise<Verdict> {
    const { who, now } = this.#options;
    if (startVersion > now) return futureTimestamp(startVersion, now);
    const foreign = keys.filter((key) => !mayWrite(who, key));
    const missing = await this.#notPrewritten(foreign, startVersion);
    if (missing.length > 0) {
      const listsMissing = async (lock: Lock): Promise<boolean> => {
        const primary = await this.#outcomes.primaryOf(lock);
        if (typeof primary === 'string' || !primary.useAsyncCommit || !this.#outcomes.isExpired(primary)) return false;
        const listed = new Set(primary.secondaries.map((key) => latin1(key)));
        return missing.every((key) => listed.has(latin1(key)));
      };
      const id = `secondaries ${JSON.stringify(missing.map((key) => latin1(key)))}`;
      const isAbandoned = await this.#seesLock(startVersion, id, listsMissing);
      // Another client may have resolved the transaction during the search.
      if (!isAbandoned && (await this.#notPrewritten(missing, startVersion)).length > 0) {
        return this.#denied('KvCheckSecondaryLocks', startVersion, 'it is not an expired async commit of these keys');
      }
    }
    const request = { context: this.#context, keys, startVersion };
    return { response: await this.#stores.send(Tikv.KvCheckSecondaryLocks, request) };
  }

  async resolveLock(request: kvrpcpb.ResolveLockRequest): Promise<Verdict> {
    const { who } = this.#options;
    const { keys, startVersion, commitVersion, txnInfos } = request;
    const isSingle = startVersion > 0n || keys.length > 0;
    const claims = new Map(
      isSingle ? [[startVersion, commitVersion]] : txnInfos.map(({ txn, status }) => [txn, status]),
    );
    let denial: string | undefined;
    for await (const page of this.#locks(keys, [...claims.keys()])) {
      for (const [startTs, locks] of Map.groupBy(page, (lock) => lock.lockVersion)) {
        const claim = claims.get(startTs) ?? 0n;
        const resolved: Uint8Array[] = [];
        const released: Lock[] = [];
        for (const lock of locks) {
          const isWritable = mayWrite(who, lock.key) && mayWrite(who, lock.primaryLock);
          const outcome = await (isWritable ? this.#outcomeForWriter(lock, claim) : this.#outcomeOf(lock));
          if (!isWritable && isPessimistic(lock) && outcome !== 'alive') released.push(lock);
          else if (outcome === claim) resolved.push(lock.key);
          else if (isWritable) denial ??= contradiction(startTs, outcome);
          else denial ??= this.#denied('KvResolveLock', startTs, describe(outcome));
        }
        const error = (await this.#resolve(resolved, startTs, claim)) ?? (await this.#release(released));
        if (error !== undefined) return { response: { error } };
      }
    }
    return denial ?? { response: {} };
  }

  async pessimisticRollback({ keys, startVersion, forUpdateTs }: kvrpcpb.PessimisticRollbackRequest): Promise<Verdict> {
    let denial: string | undefined;
    for await (const page of this.#locks(keys, [startVersion])) {
      const released: Lock[] = [];
      for (const lock of page) {
        if (!isPessimistic(lock) || lock.lockForUpdateTs > forUpdateTs) continue;
        if (mayWrite(this.#options.who, lock.key) || (await this.#outcomeOf(lock)) !== 'alive') released.push(lock);
        else denial ??= this.#denied('KVPessimisticRollback', startVersion, describe('alive'));
      }
      const error = await this.#release(released);
      if (error !== undefined) return { response: { errors: [error] } };
    }
    return denial ?? { response: {} };
  }

  /** No lock is newer than PD's time, so limiting `max_version` does not change the result. */
  async scanLock(request: kvrpcpb.ScanLockRequest): Promise<Verdict> {
    const { now } = this.#options;
    if (request.maxVersion <= now) return undefined;
    return { response: await this.#stores.send(Tikv.KvScanLock, { ...request, maxVersion: now }) };
  }

  /**
   * A transaction that has written the user's range may also have locks on keys that the user may not read. The store
   * resolves those itself, and names only the transaction if it is still in progress.
   */
  async scanRangeLocks(request: ScanRangeLocksRequest): Promise<Verdict> {
    for (;;) {
      const response = await this.#stores.send(Tessera.ScanRangeLocks, { ...request, context: this.#context });
      const foreign = response.locks.flatMap(holdersOf).filter(({ key }) => !this.#mayRead(key));
      if (foreign.length === 0) return { response };
      for (const lock of foreign) {
        const { key, lockVersion } = lock;
        const outcome = await this.#outcomeOf(lock);
        if (outcome === 'alive') return { response: { error: { locked: { lockVersion } } } };
        const error = await this.#resolve([key], lockVersion, outcome);
        if (error !== undefined) throw unverifiable(`cannot resolve a lock of transaction ${lockVersion}`);
      }
    }
  }

  /**
   * The locks of the transactions on `keys`. Without keys: their locks in the region on keys that the user may read.
   */
  async *#locks(keys: readonly Uint8Array[], startTimestamps: readonly bigint[]): AsyncGenerator<readonly Lock[]> {
    const { now } = this.#options;
    const wanted = new Set(startTimestamps.filter((startTs) => startTs <= now));
    const [first] = wanted;
    if (first === undefined) return;
    if (keys.length > 0) {
      yield (await this.#traces(keys, first)).filter((trace) => typeof trace !== 'string');
      return;
    }
    let newest = first;
    for (const startTs of wanted) if (startTs > newest) newest = startTs;
    for await (const page of this.#stores.locksOfRegion(this.#context, newest)) {
      yield page.filter(({ key, lockVersion }) => wanted.has(lockVersion) && this.#mayRead(key));
    }
  }

  async #traces(keys: readonly Uint8Array[], startTs: bigint): Promise<Trace[]> {
    const traces: Trace[] = [];
    for (let at = 0; at < keys.length; at += KEYS_PER_STEP) {
      if (at > 0) await this.#options.tasks.long.yield();
      const step = keys.slice(at, at + KEYS_PER_STEP);
      traces.push(...(await Promise.all(step.map((key) => this.#outcomes.traceOn(key, startTs)))));
    }
    return traces;
  }

  async #notPrewritten(keys: readonly Uint8Array[], startTs: bigint): Promise<Uint8Array[]> {
    const traces = await this.#traces(keys, startTs);
    return keys.filter((_, i) => {
      const trace = traces[i] as Trace;
      return typeof trace === 'string' ? trace === 'nothing' : isPessimistic(trace);
    });
  }

  async #outcomeOf(lock: Lock, outcomes = this.#outcomes): Promise<Outcome> {
    const question = `${outcomes === this.#outcomes} ${isPessimistic(lock)} ${outcomes.isExpired(lock)}`;
    const id = `${lock.lockVersion} ${question} ${latin1(lock.primaryLock)}`;
    const outcome = this.#known.get(id) ?? (await outcomes.of(lock));
    this.#known.set(id, outcome);
    return outcome;
  }

  /**
   * A user who may write a transaction's keys need not wait for its TTL: a pipelined transaction rolls itself back with
   * KvResolveLock, and garbage collection decides async commits. The decision is still taken at the primary key.
   */
  async #outcomeForWriter(lock: Lock, claim: bigint): Promise<Outcome> {
    if (isPessimistic(lock)) return claim;
    const outcome = await this.#outcomeOf(lock);
    if (outcome !== 'alive' || (claim !== 0n && !lock.useAsyncCommit)) return outcome;
    return await this.#outcomeOf(lock, new TxnOutcomes(this.#stores, this.#context, TS_MAX));
  }

  /**
   * A request to roll back a key that has no lock does not say which lock made the client send it. If the client is
   * honest, that lock is on a key that the user may read, so the store searches there.
   */
  #seesLock(startTs: bigint, id: string, accept: (lock: Lock) => boolean | Promise<boolean>): Promise<boolean> {
    return this.#options.search(`${startTs} ${id}`, () => this.#hasLock(startTs, accept, Number.POSITIVE_INFINITY));
  }

  async #hasLock(
    startTs: bigint,
    accept: (lock: Lock) => boolean | Promise<boolean>,
    regionsMax: number,
  ): Promise<boolean> {
    for (const { prefix } of grantsFor(this.#options.who, 'read')) {
      if (await this.#stores.hasLock(this.#context, prefix, startTs, accept, regionsMax)) return true;
    }
    return false;
  }

  #mayRead(key: Uint8Array): boolean {
    return grantsFor(this.#options.who, 'read').some(({ prefix }) => startsWith(key, prefix));
  }

  async #resolve(
    keys: Uint8Array[],
    startVersion: bigint,
    commitVersion: bigint,
  ): Promise<kvrpcpb.KeyErrorInit | undefined> {
    if (keys.length === 0) return undefined;
    const request = { context: this.#context, keys, startVersion, commitVersion };
    const { error } = await this.#stores.send(Tikv.KvResolveLock, request);
    // The debug information contains values, and the key may be outside the user's prefixes.
    return error && { ...error, debugInfo: undefined };
  }

  /** Releases pessimistic locks of one transaction. A lock that was prewritten or acquired again meanwhile remains. */
  async #release(locks: readonly Lock[]): Promise<kvrpcpb.KeyErrorInit | undefined> {
    for (const [forUpdateTs, group] of Map.groupBy(locks, (lock) => lock.lockForUpdateTs)) {
      const keys = group.map(({ key }) => key);
      const request = { context: this.#context, keys, startVersion: group[0]?.lockVersion, forUpdateTs };
      const { errors } = await this.#stores.send(Tikv.KVPessimisticRollback, request);
      if (errors.length > 0) return errors[0];
    }
    return undefined;
  }

  #denied(method: string, startTs: bigint, reason: string): string {
    const { name } = this.#options.who;
    return `${PERMISSION_DENIED.text}${method} cannot change transaction ${startTs}: ${reason}, and user ${name} may not write its keys`;
  }
}

function notAfter(ts: bigint, limit: bigint): bigint {
  if (ts > limit) return limit;
  return ts;
}

function contradiction(startTs: bigint, outcome: Outcome): string {
  return `${PERMISSION_DENIED.text}KvResolveLock contradicts the primary key of transaction ${startTs}: ${describe(outcome)}`;
}

function describe(outcome: Outcome): string {
  if (outcome === 'alive') return 'it is still in progress';
  return outcome === 0n ? 'it was rolled back' : `it was committed at ${outcome}`;
}

export function futureTimestamp(ts: bigint, now: bigint): string {
  return `${PERMISSION_DENIED.text}timestamp ${ts} is in the future (PD is at ${now}); use a timestamp that PD has issued`;
}
