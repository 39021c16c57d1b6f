/**
 * Keeps the transactional requests of restricted users from affecting the transactions of other users.
 *
 * Such a request can have two kinds of effects beyond its own keys:
 *
 * - It advances the store's max_ts, which determines the commit timestamps of async commit and one-phase commit for
 *   all keys. A future timestamp would hide acknowledged commits from later readers, so the store accepts only
 *   timestamps that PD has issued. One request to PD confirms all timestamps that are waiting.
 * - It resolves locks. See `lock-requests.ts`.
 *
 * This module is loaded only when `security.users` is enabled.
 */
import { mayWrite, type Screen, type Verdict, type Who } from '@tessera/access';
import { describeError, TesseraError } from '@tessera/base';
import { composeTimestamp, FENCE_LEASE_MS_MAX, laterTs, TS_MAX } from '@tessera/codec';
import type { Tasks } from '@tessera/env';
import type { PdClient } from '@tessera/pd-client';
import type { Method } from '@tessera/proto';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { RangeFenceStep } from '@tessera/proto/metapb';
import { Tessera } from '@tessera/proto/tesserapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { futureTimestamp, LockRequest } from './lock-requests.ts';
import { RegionRejection, type StoreCalls, unverifiable } from './store-calls.ts';

export { StoreCalls } from './store-calls.ts';

const PD_TIMEOUT_MS = 2000;
/** Lock-resolution requests of one user in progress. Beyond this limit the user gets ServerIsBusy and retries. */
const LOCK_REQUESTS_MAX = 1024;
/** A search scans the locks of all regions that a user may read. Beyond this limit the user gets ServerIsBusy. */
const SEARCHES_MAX = 4;

type Check = (who: Who, request: never) => Verdict | Promise<Verdict>;

interface Work {
  requests: number;
  readonly searches: Map<string, Promise<boolean>>;
}

export class TxnScreen implements Screen {
  readonly #stores: StoreCalls;
  readonly #pd: PdClient;
  readonly #tasks: Tasks;
  readonly #checks = new Map<string, Check>();
  /** By user name, while the user has lock-resolution requests in progress. */
  readonly #work = new Map<string, Work>();
  /** The newest timestamp that this store has received from PD. */
  #issued = 0n;

  constructor(stores: StoreCalls, pd: PdClient, tasks: Tasks) {
    this.#stores = stores;
    this.#pd = pd;
    this.#tasks = tasks;
    this.#timed(Tikv.KvGet, ({ version }) => version);
    this.#timed(Tikv.KvBatchGet, ({ version }) => version);
    this.#timed(Tikv.KvScan, ({ version }) => version);
    this.#timed(Tikv.Coprocessor, ({ startTs }) => startTs);
    this.#timed(Tikv.CoprocessorStream, ({ startTs }) => startTs);
    this.#timed(Tikv.KvPrewrite, ({ mutations, startVersion, forUpdateTs, readCheck }) => {
      if (readCheck !== undefined) return [startVersion, forUpdateTs, readCheck.commitTs - 1n].reduce(laterTs);
      return mutations.some(reads) ? startVersion : 0n;
    });
    this.#timed(Tessera.CheckReads, ({ check }) => check?.commitTs ?? 0n);
    this.#timed(Tikv.KvFlush, ({ mutations, startTs }) => (mutations.some(reads) ? startTs : 0n));
    this.#timed(Tikv.KvPessimisticLock, ({ mutations, returnValues, checkExistence, forUpdateTs }) =>
      returnValues || checkExistence || mutations.some(reads) ? forUpdateTs : 0n,
    );
    this.#timed(Tikv.KvCleanup, ({ startVersion }) => startVersion);
    this.#timed(Tessera.FenceRange, ({ step }) => latestOf(step));
    this.#timed(Tikv.KvDeleteRange, ({ context }) => context?.rangeFence?.changeTs ?? 0n);
    this.#verified(Tessera.ScanRangeLocks, (served, request) => served.scanRangeLocks(request));
    this.#verified(Tikv.KvCheckTxnStatus, (served, request) => served.checkTxnStatus(request));
    this.#verified(Tikv.KvCheckSecondaryLocks, (served, request) => served.checkSecondaryLocks(request));
    this.#verified(Tikv.KvResolveLock, (served, request) => served.resolveLock(request));
    this.#verified(
      Tikv.KVPessimisticRollback,
      (served, request) => served.pessimisticRollback(request),
      (who, { keys }) => keys.length > 0 && keys.every((key) => mayWrite(who, key)),
    );
    this.#verified(
      Tikv.KvScanLock,
      (served, request) => served.scanLock(request),
      (_, { maxVersion }) => this.#isIssued(maxVersion),
    );
  }

  covers(path: string, isRestricted: boolean): boolean {
    // A forged lock can mislead the client of any user about a transaction's outcome.
    return isRestricted ? this.#checks.has(path) : path === Tikv.KvResolveLock.path;
  }

  check(who: Who, path: string, request: object): Verdict | Promise<Verdict> {
    return this.#checks.get(path)?.(who, request as never);
  }

  /** The maximum timestamp means "latest" and does not advance max_ts. */
  #isIssued(ts: bigint): boolean {
    return ts <= this.#issued || ts === TS_MAX;
  }

  async #now(): Promise<bigint> {
    const now = await this.#pd.getTimestamp({ timeoutMs: PD_TIMEOUT_MS });
    if (now > this.#issued) this.#issued = now;
    return now;
  }

  /** `timestampOf` returns the timestamp to which the request can advance max_ts. */
  #timed<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, timestampOf: (request: Q) => bigint): void {
    this.#checks.set(method.path, (_, request: Q) => {
      const ts = timestampOf(request);
      return this.#isIssued(ts) ? undefined : this.#confirm(ts);
    });
  }

  #confirm(ts: bigint): Promise<Verdict> {
    return this.#now().then((now) => (ts <= now ? undefined : futureTimestamp(ts, now)), retryLater);
  }

  /** `isHarmless` selects the requests that go to their handler unchanged. */
  #verified<Q extends { readonly context: kvrpcpb.Context | undefined }, QI, R, RI>(
    method: Method<Q, QI, R, RI>,
    serve: (served: LockRequest, request: Q) => Promise<Verdict>,
    isHarmless?: (who: Who, request: Q) => boolean,
  ): void {
    this.#checks.set(method.path, (who, request: Q) =>
      isHarmless?.(who, request) === true
        ? undefined
        : this.#serve(who, request.context, (served) => serve(served, request)),
    );
  }

  async #serve(
    who: Who,
    context: kvrpcpb.Context | undefined,
    serve: (served: LockRequest) => Promise<Verdict>,
  ): Promise<Verdict> {
    const work: Work = this.#work.get(who.name) ?? { requests: 0, searches: new Map() };
    this.#work.set(who.name, work);
    const search = (id: string, run: () => Promise<boolean>): Promise<boolean> => {
      const running = work.searches.get(id);
      if (running !== undefined) return running;
      if (work.searches.size >= SEARCHES_MAX)
        throw unverifiable(`user ${who.name} has ${SEARCHES_MAX} lock searches in progress`);
      const started = run().finally(() => work.searches.delete(id));
      work.searches.set(id, started);
      return started;
    };
    try {
      if (++work.requests > LOCK_REQUESTS_MAX) {
        throw unverifiable(`user ${who.name} has ${LOCK_REQUESTS_MAX} lock-resolution requests in progress`);
      }
      const now = await this.#now();
      return await serve(new LockRequest({ stores: this.#stores, tasks: this.#tasks, who, context, now, search }));
    } catch (error) {
      if (error instanceof RegionRejection) return { response: { regionError: error.regionError } };
      // Any other exception fails the request, which logs it.
      if (!(error instanceof TesseraError)) throw error;
      return retryLater(error);
    } finally {
      if (--work.requests === 0) this.#work.delete(who.name);
    }
  }
}

/** Returns the timestamp that PD must have reached. A fence with later ones would outlast its command. */
function latestOf(step: RangeFenceStep | undefined): bigint {
  if (step === undefined) return 0n;
  return [step.ownerTs, step.changeTs, step.leaseTs - composeTimestamp(FENCE_LEASE_MS_MAX, 0)].reduce(laterTs);
}

/** These mutations check that their key does not exist, which counts as a read. */
function reads({ op, assertion }: kvrpcpb.Mutation): boolean {
  return op === kvrpcpb.Op.Insert || op === kvrpcpb.Op.CheckNotExists || assertion === kvrpcpb.Assertion.NotExist;
}

/** A request that cannot be verified is not served. All clients retry after this region error. */
function retryLater(error: unknown): Verdict {
  const reason = `cannot verify the request: ${describeError(error)}`;
  return { response: { regionError: { message: reason, serverIsBusy: { reason } } } };
}
