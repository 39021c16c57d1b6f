/**
 * The client's part of MVCC garbage collection, for clusters in which TiDB does not run it. The client chooses a safe
 * point, resolves all older locks and reports the safe point to PD. The stores then collect old versions automatically.
 *
 * The safe point never passes a service safe point or GC barrier in PD, which includes the holds of clients
 * (`gc-holds.ts`), or a transaction with live locks.
 */
import { equalBytes, fromUtf8, isBeforeEnd, prefixEnd, successor, utf8 } from '@tessera/base';
import { composeTimestamp, physicalMsOf, TS_MAX } from '@tessera/codec';
import { ifUnimplemented, PdError } from '@tessera/pd-client';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import * as pdpb from '@tessera/proto/pdpb';
import { AbortedError, InvalidArgumentError, RequestRejectedError } from '../common/errors.ts';
import { advise, CALL_RULES, OptionCheck } from '../common/option-check.ts';
import { type StoreRange, visitRange } from '../routing/fan-out.ts';
import { fatalPdError } from '../routing/locate.ts';
import type { CallOptions } from '../routing/router.ts';
import { type Lock, Locked } from './key-errors.ts';
import type { Operation } from './operation.ts';
import type { TxnContext } from './txn-context.ts';

export interface GcOptions extends CallOptions {
  /** Versions that were overwritten before this timestamp may be removed. Default: `keepMs` ago. */
  readonly safePoint?: bigint;
  /** How far back snapshots remain readable. Default: 10 minutes. */
  readonly keepMs?: number;
  /** The ID of a keyspace that has its own garbage collection. Default: all keys outside such keyspaces. */
  readonly keyspaceId?: number;
}

export interface ResolveLocksOptions extends CallOptions {
  /** In API V2, resolves the locks of all keyspaces and of API V1 clients instead of only the client's own. */
  readonly allKeyspaces?: boolean;
}

export interface GcResult {
  /** The safe point now stored in PD. Stores start collecting within half a minute, once all clients know it. */
  readonly safePoint: bigint;
  readonly resolvedLocks: number;
}

const DEFAULT_KEEP_MS = 10 * 60_000;
const DEFAULT_TIMEOUT_MS = 10 * 60_000;
const LOCKS_A_PAGE = 1024; // DRAWN: 2, 5
/** The service ID that TiDB and PD use for the garbage collector itself. Its entry never expires. */
const GC_WORKER = utf8('gc_worker');
const FOR_EVER_SECONDS = 2n ** 63n - 1n;
/** The etcd keys in which TiDB servers publish their oldest transactions, and from which client-go reads the safe point. */
const MIN_START_TS = utf8('/tidb/server/minstartts/');
const SAVED_SAFE_POINT = utf8('/tidb/store/gcworker/saved_safe_point');
/** PD's value for "no keyspace", which its Go client calls `NullKeyspaceID`. */
const NULL_KEYSPACE_ID = 0xffff_ffff;

/**
 * `collected` must reach every key that the safe point applies to. Once a primary's commit record is collected, any
 * remaining secondary lock would appear to be uncommitted.
 */
export async function collectGarbage(
  context: TxnContext,
  collected: TxnContext,
  options: GcOptions,
): Promise<GcResult> {
  const { keepMs = DEFAULT_KEEP_MS, keyspaceId } = options;
  if (Number.isNaN(Number(keepMs)))
    throw new InvalidArgumentError(`keepMs must be a number of milliseconds, not ${keepMs}`);
  if (keepMs < 0) throw new InvalidArgumentError(`keepMs must not be negative, not ${keepMs}`);
  const operation = context.operation('gc', { timeoutMs: DEFAULT_TIMEOUT_MS, ...options });
  const now = await context.timestamp(operation);
  const wanted = options.safePoint ?? composeTimestamp(Math.max(0, physicalMsOf(now) - Math.ceil(keepMs)), 0);
  if (wanted > now)
    throw new InvalidArgumentError(`the safe point ${wanted} must not be in the future (the cluster is at ${now})`);
  try {
    const pd = new GcPd(context, keyspaceId, operation);
    await pd.checkScope();
    // Locks are resolved even where a service still needs the versions, because a log backup waits for these
    // transactions to finish. Later commits are above `wanted`, because the lock scan raises the stores' max timestamp
    // to it.
    const { oldestAlive, resolvedLocks } = await resolveLocks(collected, collected.keys, wanted, operation);
    // Reads below the announced safe point are rejected, even those of a live transaction.
    const target = oldestAlive <= wanted ? oldestAlive - 1n : wanted;
    await context.holds.protect(target);
    const allowed = await pd.announce(target);
    const safePoint = await pd.advance(allowed < target ? allowed : target);
    if (await pd.appliesTo(context.keyspaceId)) context.safePoints.learn(safePoint);
    return { safePoint, resolvedLocks };
  } catch (error) {
    // Without this check, an abort would be reported as a closed client.
    if (options.signal?.aborted === true) throw new AbortedError('gc was aborted', { cause: error });
    throw error instanceof PdError ? (fatalPdError(error, 'gc') ?? refused(error)) : error;
  }
}

function refused(error: PdError): RequestRejectedError {
  return new RequestRejectedError(`gc: ${error.message}`, { cause: error });
}

/** `oldestAlive` is the start timestamp of the oldest live transaction found, or {@link TS_MAX} if there was none. */
interface Resolved {
  readonly oldestAlive: bigint;
  readonly resolvedLocks: number;
}

/** Resolves the locks in the range that started at or before `upTo`, except those of live transactions. */
export async function resolveLocks(
  context: TxnContext,
  range: StoreRange,
  upTo: bigint,
  operation: Operation,
  isRelevant: (lock: Lock) => boolean = () => true,
  regionsPerStore?: number,
): Promise<Resolved> {
  const resolve = (part: StoreRange): Promise<Resolved> => resolveRange(context, part, upTo, operation, isRelevant);
  const parts = await visitRange(context.route, 'KvScanLock', range, operation.limits, resolve, regionsPerStore);
  let [oldestAlive, resolvedLocks] = [TS_MAX, 0];
  for (const part of parts) {
    resolvedLocks += part.resolvedLocks;
    if (part.oldestAlive < oldestAlive) oldestAlive = part.oldestAlive;
  }
  return { oldestAlive, resolvedLocks };
}

/** Resolves the locks in the range of one region, which may have split since the range was computed. */
async function resolveRange(
  context: TxnContext,
  range: StoreRange,
  upTo: bigint,
  operation: Operation,
  isRelevant: (lock: Lock) => boolean,
): Promise<Resolved> {
  let oldestAlive = TS_MAX;
  let resolvedLocks = 0;
  for (let rest: StoreRange | undefined = range; rest !== undefined;) {
    const page = await scanLocks(context, rest, upTo, operation);
    const locks = page.locks.filter(isRelevant);
    const alive = await context.resolver.end(locks, operation);
    resolvedLocks += locks.length - alive.length;
    for (const { startTs } of alive) if (startTs < oldestAlive) oldestAlive = startTs;
    rest = page.rest;
  }
  return { oldestAlive, resolvedLocks };
}

interface LockPage {
  readonly locks: readonly Lock[];
  readonly rest: StoreRange | undefined;
}

export async function scanLocks(
  context: TxnContext,
  range: StoreRange,
  maxVersion: bigint,
  operation: Operation,
  limit: number = LOCKS_A_PAGE,
): Promise<LockPage> {
  const { router, keys, commands, resolver } = context;
  for (;;) {
    const request = { maxVersion, startKey: range.start, endKey: range.end, limit };
    const place = { key: keys.regionKey(range.start) };
    const answer = await router.run(commands.scanLock, request, place, operation.limits);
    if (typeof answer === 'symbol') continue;
    if (answer instanceof Locked) {
      await resolver.resolve(answer.locks, operation);
      await operation.pause('txnLockFast', 'a lock is being written');
      continue;
    }
    const { region, endsShared } = answer;
    let { locks } = answer;
    const last = limit > 0 && locks.length >= limit ? locks.at(-1) : undefined;
    if (last !== undefined && endsShared) {
      const only = { start: last.key, end: successor(last.key) };
      const whole = await scanLocks(context, only, maxVersion, operation, 0);
      locks = [...locks.filter(({ key }) => !equalBytes(key, last.key)), ...whole.locks];
    }
    if (last === undefined && region.end === '') return { locks, rest: undefined };
    const start = last === undefined ? keys.endOf(region.end) : successor(last.key);
    const isDone = !isBeforeEnd(start, range.end);
    return { locks, rest: isDone ? undefined : { start, end: range.end } };
  }
}

/** Wraps PD's two safe point APIs: the newer one with GC barriers, and the older one with service safe points. */
class GcPd {
  readonly #context: TxnContext;
  readonly #keyspaceId: number | undefined;
  readonly #operation: Operation;
  #isOld = false;

  constructor(context: TxnContext, keyspaceId: number | undefined, operation: Operation) {
    this.#context = context;
    this.#keyspaceId = keyspaceId;
    this.#operation = operation;
  }

  /** Rejects unless the safe point can be advanced for exactly the requested keys. */
  async checkScope(): Promise<void> {
    const id = this.#keyspaceId;
    if (id === undefined) return;
    const state = await this.#context.pd.getGcState(id, this.#limits).catch(ifUnimplemented);
    if (state?.isKeyspaceLevelGc === true) return;
    const reason =
      state === undefined ? 'PD lacks the method GetGCState' : 'its gc_management_type is not keyspace_level';
    throw new RequestRejectedError(
      `gc: keyspace ${id} has no garbage collection of its own, because ${reason}. Omit keyspaceId to collect the whole cluster`,
    );
  }

  /** Whether the advanced safe point is the one that readers of this keyspace obey. */
  async appliesTo(keyspaceId: number | undefined): Promise<boolean> {
    if (this.#keyspaceId !== undefined || keyspaceId === undefined) return keyspaceId === this.#keyspaceId;
    return this.#isOld || !(await this.#context.pd.getGcState(keyspaceId, this.#limits)).isKeyspaceLevelGc;
  }

  /** Announces that no new read may start below `target`. Returns the highest safe point that other services allow. */
  async announce(target: bigint): Promise<bigint> {
    try {
      return await this.#raise('txnSafePoint', target);
    } catch (error) {
      // The older methods can only advance the safe point of the whole cluster.
      if (this.#keyspaceId !== undefined) throw error;
      ifUnimplemented(error);
    }
    this.#isOld = true;
    return await this.#announceAsService(target);
  }

  /** Takes the steps of AdvanceTxnSafePoint one by one. */
  async #announceAsService(target: bigint): Promise<bigint> {
    const { pd } = this.#context;
    const read = async (key: Uint8Array): Promise<bigint[]> => {
      const { kvs } = await pd.call(MetaStorage.Get, { key, rangeEnd: prefixEnd(key) }, this.#limits);
      return kvs.map(({ value }) => BigInt(fromUtf8(value)));
    };
    let allowed = target;
    for (const ts of await read(MIN_START_TS)) if (ts > 0n && ts < allowed) allowed = ts;
    const { minSafePoint } = await pd.updateServiceGcSafePoint(GC_WORKER, FOR_EVER_SECONDS, allowed, this.#limits);
    if (minSafePoint < allowed) allowed = minSafePoint;
    const [saved = 0n] = await read(SAVED_SAFE_POINT);
    if (allowed > saved)
      await pd.call(MetaStorage.Put, { key: SAVED_SAFE_POINT, value: utf8(`${allowed}`) }, this.#limits);
    return allowed;
  }

  /** Advances the GC safe point, below which stores may collect. Returns the safe point now in effect. */
  async advance(target: bigint): Promise<bigint> {
    const { pd } = this.#context;
    if (this.#isOld) return await pd.updateGcSafePoint(target, this.#limits);
    return await this.#raise('gcSafePoint', target);
  }

  /** Safe points only increase, and PD rejects a lower one. A concurrent collector may pass `target` at any time. */
  async #raise(name: 'txnSafePoint' | 'gcSafePoint', target: bigint): Promise<bigint> {
    const { pd } = this.#context;
    const read = async (): Promise<bigint> => (await pd.getGcState(this.#keyspaceId, this.#limits))[name];
    const before = await read();
    if (target <= before) return before;
    const request = { keyspaceScope: this.#scope, target };
    try {
      return name === 'txnSafePoint'
        ? (await pd.call(pdpb.PD.AdvanceTxnSafePoint, request, this.#limits)).newTxnSafePoint
        : (await pd.call(pdpb.PD.AdvanceGCSafePoint, request, this.#limits)).newGcSafePoint;
    } catch (error) {
      const after = error instanceof PdError && error.kind === 'refused' ? await read() : before;
      if (target <= after) return after;
      throw error;
    }
  }

  get #scope(): pdpb.KeyspaceScopeInit {
    return { keyspace: { kind: 'keyspaceId', value: this.#keyspaceId ?? NULL_KEYSPACE_ID } };
  }

  get #limits() {
    return { timeoutMs: Math.max(1, this.#operation.leftMs), signal: this.#operation.limits.signal };
  }
}

export const GC_OPTIONS = new OptionCheck<GcOptions>(
  { ...CALL_RULES, safePoint: true, keepMs: true, keyspaceId: true },
  advise(
    'keep keepMs keepSeconds keepVersionsMs lifeTime lifeTimeMs safePoint olderThan before',
    'use keepMs or safePoint',
  ),
);
export const RESOLVE_LOCKS_OPTIONS = new OptionCheck<ResolveLocksOptions>({ ...CALL_RULES, allKeyspaces: true });
