/**
 * Safe points for MVCC garbage collection. The old and the new API share one model:
 *
 *      gc_safe_point <= txn_safe_point <= min(barriers)
 *
 * Clients reject reads below the txn safe point. Stores may delete versions below the GC safe point.
 *
 * Barriers (new API) and service safe points (old API) are the same records, stored under TiKV PD's paths. They hold
 * back the txn safe point until they expire. The service "gc_worker" is the old API's name for the txn safe point
 * itself. TiDB servers that predate the new API write the start timestamp of their oldest transaction to etcd, and that
 * value acts as a barrier too.
 *
 * No service can renew its barrier while PD is stopped or suspended, so that time does not count against a TTL.
 *
 * The TTL of the barrier that the watches of an embedded database set before it becomes idle begins when it is awake again.
 *
 * The state is small, so it is read from the key-value store on every call and cannot become stale.
 */

import { assert, latin1 } from '@tessera/base';
import { CLIENT_HOLD_TTL_SECONDS } from '@tessera/codec';
import { composeTimestamp, laterTs } from '@tessera/codec/timestamp';
import type { Clock } from '@tessera/env';
import { type Keys, tidbKeys } from '../state/keys.ts';
import { type PdStorage, readHex, type Write } from '../state/pd-storage.ts';
import { Failure, unknown } from './failure.ts';
import {
  type Barrier,
  FOREVER,
  formatBarrier,
  formatGcSafePoint,
  GC_WORKER,
  isClientHold,
  isIdleWatchHold,
  parseBarrier,
  readDecimal,
  WATCH_HOLD_PREFIX,
} from './gc-records.ts';

/** The scope of GC state: the whole cluster (`undefined`), or the ID of a keyspace with its own GC. */
export type GcScope = number | undefined;

export interface GcState {
  readonly txnSafePoint: bigint;
  readonly gcSafePoint: bigint;
  readonly barriers: readonly Barrier[];
}

export interface ServiceSafePoint {
  readonly serviceId: string;
  /** {@link FOREVER} if the safe point never expires. */
  readonly ttlSeconds: bigint;
  readonly safePoint: bigint;
}

/** This limit keeps a client that generates IDs from filling PD's storage. The holds of clients count separately. */
const MAX_BARRIERS = 10_000;
const MAX_ID_BYTES = 512;
const WRITES_MAX = 128;
/** The interval at which the leader must call {@link Gc.tick}. */
export const GC_TICK_MS = 20_000;
/** A longer time between two ticks means that PD was not running. */
const PAUSE_SECONDS = 60;
/** Clients that were suspended together with PD renew their holds within seconds. */
const CLIENT_GRACE_SECONDS = 10; // DRAWN: 0

export class Gc {
  readonly #storage: PdStorage;
  readonly #keys: Keys;
  readonly #clock: Clock;
  readonly #maxWaitMs: () => number;
  /** The Unix time at which PD was last known to run. */
  #runningSeconds: number;

  /** `maxWaitMs` returns `gc.max-wait-time`. */
  constructor(storage: PdStorage, keys: Keys, clock: Clock, maxWaitMs: () => number) {
    this.#maxWaitMs = maxWaitMs;
    this.#storage = storage;
    this.#keys = keys;
    this.#clock = clock;
    this.#runningSeconds = this.#nowSeconds();
  }

  /** Call this before the leader serves. `stoppedMs` is the Unix time until which the previous leader has run. */
  resume(stoppedMs: number): Promise<void> {
    if (stoppedMs > 0) this.#runningSeconds = Math.floor(stoppedMs / 1000);
    return this.#storage.change(() => this.#age(0));
  }

  tick(): Promise<void> {
    // Waiting behind other changes is not a pause.
    if (!this.#hasPaused) this.#runningSeconds = this.#nowSeconds();
    return this.#storage.change(() => this.#age(CLIENT_GRACE_SECONDS));
  }

  /** Without barriers that a pause extends, it does not matter whether the time between two ticks counts as one. */
  get hasBarriers(): boolean {
    return this.#storedBarriers().some(({ key }) => !key.includes(`/${WATCH_HOLD_PREFIX}`));
  }

  #storedBarriers(): ReturnType<PdStorage['list']> {
    const prefixes = [undefined, ...this.keyspacesWithOwnGc()].map((scope) => this.#barrierPrefix(scope));
    return [...prefixes, this.#keys.globalBarrierPrefix].flatMap((prefix) => this.#storage.list(prefix));
  }

  get #hasPaused(): boolean {
    return this.#nowSeconds() - this.#runningSeconds > PAUSE_SECONDS;
  }

  #change<T>(body: () => Promise<T>): Promise<T> {
    return this.#storage.change(async () => {
      if (this.#hasPaused) await this.#age(CLIENT_GRACE_SECONDS);
      else this.#runningSeconds = this.#nowSeconds();
      return await body();
    });
  }

  /** Deletes expired barriers, and extends the others by a pause. Clients have often exited during a pause. */
  async #age(clientGraceSeconds: number): Promise<void> {
    const nowSeconds = this.#nowSeconds();
    const passedSeconds = nowSeconds - this.#runningSeconds;
    const writes: Write[] = [];
    for (const { key, value } of this.#storedBarriers()) {
      const barrier = parseBarrier(value);
      if (barrier?.expiresAt === undefined) continue;
      if (this.#awaitsWaking(barrier)) {
        writes.push(...this.#beginTtl(key, barrier, barrier.expiresAt));
        continue;
      }
      let { expiresAt } = barrier;
      if (
        passedSeconds > PAUSE_SECONDS &&
        expiresAt > this.#runningSeconds &&
        !barrier.id.startsWith(WATCH_HOLD_PREFIX)
      )
        expiresAt = isClientHold(barrier.id)
          ? Math.max(expiresAt, nowSeconds + clientGraceSeconds)
          : expiresAt + passedSeconds;
      if (expiresAt <= nowSeconds) writes.push({ key, value: undefined });
      else if (expiresAt !== barrier.expiresAt)
        writes.push({ key, value: formatBarrier(barrier.id, barrier.ts, expiresAt) });
    }
    // Earlier releases have never deleted a barrier that expired, so there can be any number of them.
    for (let at = 0; at < writes.length; at += WRITES_MAX) await this.#storage.write(writes.slice(at, at + WRITES_MAX));
    this.#runningSeconds = nowSeconds;
  }

  #awaitsWaking({ id }: Barrier): boolean {
    return this.#clock.idle !== undefined && isIdleWatchHold(id);
  }

  /** Replaces the barrier of idle watches by one that expires, unless their idle period is about to begin or still lasts. */
  #beginTtl(key: string, { id, ts }: Barrier, expiresAt: number): Write[] {
    const newExpiry = this.#nowSeconds() + Number(CLIENT_HOLD_TTL_SECONDS);
    if (this.#clock.idle?.isIdle === true || newExpiry - expiresAt < PAUSE_SECONDS) return [];
    const newId = `${WATCH_HOLD_PREFIX}${ts}`;
    return [
      { key: key.slice(0, -id.length) + newId, value: formatBarrier(newId, ts, newExpiry) },
      { key, value: undefined },
    ];
  }

  /** Returns the current state, without expired barriers. */
  state(scope: GcScope): GcState {
    const gcSafePoint = readHex(this.#storage.get(`${this.#keys.gcRoot(scope)}/safe_point`));
    const saved = readHex(this.#storage.get(`${this.#keys.gcRoot(scope)}/txn_safe_point`));
    // TiDB versions that predate the new API advance this key without calling PD, and clients enforce it.
    const published = readDecimal(this.#storage.get(tidbKeys(scope).savedSafePoint)) ?? 0n;
    return {
      gcSafePoint,
      txnSafePoint: laterTs(laterTs(saved, published), gcSafePoint),
      barriers: this.#barriers(this.#barrierPrefix(scope)),
    };
  }

  globalBarriers(): Barrier[] {
    return this.#barriers(this.#keys.globalBarrierPrefix);
  }

  #barrierPrefix(scope: GcScope): string {
    return `${this.#keys.gcRoot(scope)}/safe_point/service/`;
  }

  #barriers(prefix: string): Barrier[] {
    const nowSeconds = this.#nowSeconds();
    const barriers: Barrier[] = [];
    const oldestHoldTs = composeTimestamp(Math.max(0, Math.floor(this.#runningSeconds * 1000 - this.#maxWaitMs())), 0);
    for (const { value } of this.#storage.list(prefix)) {
      const barrier = parseBarrier(value);
      if (barrier === undefined) continue;
      if ((barrier.expiresAt ?? Number.POSITIVE_INFINITY) <= nowSeconds && !this.#awaitsWaking(barrier)) continue;
      // A hold that is too old still protects the newer work of its client.
      barriers.push(isClientHold(barrier.id) ? { ...barrier, ts: laterTs(barrier.ts, oldestHoldTs) } : barrier);
    }
    return barriers;
  }

  /** Advances the txn safe point to `target`, or as far as the barriers allow. */
  advanceTxn(
    scope: GcScope,
    target: bigint,
  ): Promise<Failure | { readonly before: bigint; readonly after: bigint; readonly blocker: string }> {
    return this.#change(async () => {
      const state = this.state(scope);
      const before = state.txnSafePoint;
      if (target < before) {
        return unknown(
          `trying to update txn safe point to a smaller value, current value: ${before}, given: ${target}`,
        );
      }
      const blocker = this.#blocker(state, scope, target);
      if (blocker instanceof Failure) return blocker;
      const after = blocker === undefined ? target : laterTs(blocker.ts, before);
      await this.#saveTxn(scope, after);
      return { before, after, blocker: blocker?.what ?? '' };
    });
  }

  /** Returns what holds the txn safe point below `target`, or undefined if nothing does. */
  #blocker(state: GcState, scope: GcScope, target: bigint): Blocker | Failure | undefined {
    const blockers = [...state.barriers, ...this.globalBarriers()].map(
      ({ id, ts }): Blocker => ({ ts, what: `GC barrier ${JSON.stringify(id)} at ts ${ts}` }),
    );
    const prefix = tidbKeys(scope).minStartTsPrefix;
    for (const { key, value } of this.#storage.list(prefix)) {
      const ts = readDecimal(value);
      // An unparsable value may represent a running transaction, so it is not safe to advance.
      if (ts === undefined) return unknown(`${key} is not a timestamp`);
      if (ts > 0n)
        blockers.push({ ts, what: `the oldest transaction of TiDB ${key.slice(prefix.length)} at ts ${ts}` });
    }
    const first = lowest(blockers);
    return first !== undefined && first.ts < target ? first : undefined;
  }

  /**
   * Writes the values that have changed. Clients read the txn safe point from TiDB's key, of which each keyspace has
   * its own.
   */
  async #saveTxn(scope: GcScope, safePoint: bigint, more: readonly Write[] = []): Promise<void> {
    const { txnSafePoint, barriers } = this.state(scope);
    assert(safePoint >= txnSafePoint, 'the txn safe point never decreases');
    const isPassed = ({ ts }: Barrier): boolean => safePoint > txnSafePoint && safePoint > ts;
    assert(![...barriers, ...this.globalBarriers()].some(isPassed), 'the txn safe point never passes a barrier');
    const writes = [
      ...more,
      { key: `${this.#keys.gcRoot(scope)}/txn_safe_point`, value: safePoint.toString(16) },
      { key: tidbKeys(scope).savedSafePoint, value: safePoint.toString() },
    ].filter(({ key, value }) => !sameText(this.#storage.get(key), value));
    if (writes.length > 0) await this.#storage.write(writes);
  }

  /** TiKV PD stores a keyspace's GC safe point under a separate key, which stores watch, so that key is written too. */
  #writesOfGc(scope: GcScope, safePoint: bigint): Write[] {
    assert(safePoint > this.state(scope).gcSafePoint, 'the GC safe point never decreases');
    const writes: Write[] = [{ key: `${this.#keys.gcRoot(scope)}/safe_point`, value: safePoint.toString(16) }];
    if (scope !== undefined) {
      writes.push({ key: this.#keys.keyspaceGcSafePoint(scope), value: formatGcSafePoint(scope, safePoint) });
    }
    return writes;
  }

  /** Advances the GC safe point to exactly `target`. */
  advanceGc(scope: GcScope, target: bigint): Promise<Failure | { readonly before: bigint; readonly after: bigint }> {
    return this.#change(async () => {
      const state = this.state(scope);
      const before = state.gcSafePoint;
      if (target < before) {
        return unknown(`trying to update GC safe point to a smaller value, current value: ${before}, given: ${target}`);
      }
      if (target > state.txnSafePoint) {
        return unknown(
          `trying to update GC safe point to a too large value, txn safe point: ${state.txnSafePoint}, given: ${target}`,
        );
      }
      if (target > before) await this.#storage.write(this.#writesOfGc(scope, target));
      return { before, after: target };
    });
  }

  /**
   * The old API. It only raises the GC safe point, together with the txn safe point, and never beyond a barrier.
   * Returns the resulting value.
   */
  updateGcSafePoint(safePoint: bigint, scope?: GcScope): Promise<Failure | bigint> {
    return this.#change(async () => {
      const state = this.state(scope);
      const blocker = this.#blocker(state, scope, safePoint);
      if (blocker instanceof Failure) return blocker;
      const allowed = blocker?.ts ?? safePoint;
      if (allowed <= state.gcSafePoint) return state.gcSafePoint;
      await this.#saveTxn(scope, laterTs(allowed, state.txnSafePoint), this.#writesOfGc(scope, allowed));
      return allowed;
    });
  }

  /** Holds the txn safe point at or below `ts` for `ttlSeconds`. A TTL of {@link FOREVER} never expires. */
  setBarrier(scope: GcScope | 'global', id: string, ts: bigint, ttlSeconds: bigint): Promise<Failure | Barrier> {
    return this.#change(async () => {
      const invalid = this.#invalidBarrier(scope, id, ts, ttlSeconds);
      if (invalid !== undefined) return invalid;
      const expiresAt = this.#expiry(
        isClientHold(id) && ttlSeconds > CLIENT_HOLD_TTL_SECONDS ? CLIENT_HOLD_TTL_SECONDS : ttlSeconds,
      );
      await this.#storage.write([{ key: this.#barrierKey(scope, id), value: formatBarrier(id, ts, expiresAt) }]);
      return { id, ts, expiresAt };
    });
  }

  #invalidBarrier(scope: GcScope | 'global', id: string, ts: bigint, ttlSeconds: bigint): Failure | undefined {
    if (id === '' || id.length > MAX_ID_BYTES) return unknown(`barrier id must have 1 to ${MAX_ID_BYTES} characters`);
    if (id === GC_WORKER) return unknown(`barrier id ${GC_WORKER} is reserved`);
    if (ttlSeconds <= 0n) return unknown(`ttl ${ttlSeconds} of barrier ${id} is not positive`);
    const txnSafePoint = scope === 'global' ? this.#highestTxnSafePoint() : this.state(scope).txnSafePoint;
    if (ts < txnSafePoint) {
      return unknown(
        `trying to set a GC barrier ${id} on ts ${ts} which is already behind the txn safe point ${txnSafePoint}`,
      );
    }
    const known = scope === 'global' ? this.globalBarriers() : this.state(scope).barriers;
    return isFull(known, id) ? unknown(`more than ${MAX_BARRIERS} GC barriers`) : undefined;
  }

  #highestTxnSafePoint(): bigint {
    return this.keyspacesWithOwnGc().reduce(
      (highest, id) => laterTs(highest, this.state(id).txnSafePoint),
      this.state(undefined).txnSafePoint,
    );
  }

  /** Deletes a barrier and returns it, or returns undefined if it did not exist. */
  deleteBarrier(scope: GcScope | 'global', id: string): Promise<Barrier | undefined> {
    return this.#change(async () => {
      const key = this.#barrierKey(scope, id);
      const bytes = this.#storage.get(key);
      if (bytes === undefined) return undefined;
      await this.#storage.write([{ key, value: undefined }]);
      return parseBarrier(bytes);
    });
  }

  #barrierKey(scope: GcScope | 'global', id: string): string {
    const prefix = scope === 'global' ? this.#keys.globalBarrierPrefix : this.#barrierPrefix(scope);
    // Clients may use any UTF-8 string as an ID. Storage keys are latin1 strings of those bytes.
    return prefix + Buffer.from(id, 'utf8').toString('latin1');
  }

  /**
   * The old API. Sets the safe point of a service, or removes it if `ttlSeconds` <= 0, and returns the minimum over all
   * services. A safe point below the current minimum is not stored.
   */
  updateService(
    serviceId: string,
    ttlSeconds: bigint,
    safePoint: bigint,
    scope?: GcScope,
  ): Promise<Failure | ServiceSafePoint> {
    return this.#change(async () => {
      if (serviceId === '' || serviceId.length > MAX_ID_BYTES) {
        return unknown(`service id must have 1 to ${MAX_ID_BYTES} characters`);
      }
      if (serviceId === GC_WORKER) return this.#updateGcWorker(ttlSeconds, safePoint, scope);
      const key = this.#barrierKey(scope, serviceId);
      if (ttlSeconds <= 0n) {
        if (this.#storage.get(key) !== undefined) await this.#storage.write([{ key, value: undefined }]);
        return this.minService(scope);
      }
      const known = this.state(scope).barriers;
      if (isFull(known, serviceId)) return unknown(`more than ${MAX_BARRIERS} service safe points`);
      if (safePoint >= this.minService(scope).safePoint) {
        const value = formatBarrier(serviceId, safePoint, this.#expiry(ttlSeconds));
        await this.#storage.write([{ key, value }]);
      }
      return this.minService(scope);
    });
  }

  async #updateGcWorker(ttlSeconds: bigint, safePoint: bigint, scope: GcScope): Promise<Failure | ServiceSafePoint> {
    if (ttlSeconds <= 0n) return unknown('the service safe point of gc_worker cannot be removed');
    if (ttlSeconds !== FOREVER) return unknown('TTL of gc_worker service safe point must be infinity');
    const state = this.state(scope);
    const blocker = this.#blocker(state, scope, safePoint);
    if (blocker instanceof Failure) return blocker;
    await this.#saveTxn(scope, laterTs(blocker?.ts ?? safePoint, state.txnSafePoint));
    return this.minService(scope);
  }

  /** Returns the lowest safe point of all services, including gc_worker (the txn safe point, which never expires). */
  minService(scope?: GcScope): ServiceSafePoint {
    const state = this.state(scope);
    const barrier = lowest(state.barriers);
    // On a tie, report the service, because it is what holds gc_worker back.
    if (barrier !== undefined && barrier.ts <= state.txnSafePoint) {
      return { serviceId: barrier.id, ttlSeconds: this.ttlOf(barrier), safePoint: barrier.ts };
    }
    return { serviceId: GC_WORKER, ttlSeconds: FOREVER, safePoint: state.txnSafePoint };
  }

  /** Returns all service safe points as the old API lists them: the barriers, followed by gc_worker. */
  services(scope?: GcScope): Barrier[] {
    const { barriers, txnSafePoint } = this.state(scope);
    return [...barriers, { id: GC_WORKER, ts: txnSafePoint, expiresAt: undefined }];
  }

  /** Returns the remaining TTL in seconds. */
  ttlOf(barrier: Barrier): bigint {
    return barrier.expiresAt === undefined ? FOREVER : BigInt(Math.max(0, barrier.expiresAt - this.#nowSeconds()));
  }

  /** Returns the keyspaces with their own GC state (`gc_management_type = keyspace_level`). */
  keyspacesWithOwnGc(): number[] {
    const prefix = `${this.#keys.root}/keyspaces/gc/`;
    const ids = new Set<number>();
    for (const { key } of this.#storage.list(prefix)) ids.add(Number.parseInt(key.slice(prefix.length), 10));
    return [...ids];
  }

  #expiry(ttlSeconds: bigint): number | undefined {
    // Treat more than a million years as infinite, so that the expiry time remains a safe integer.
    return ttlSeconds > 31_536_000_000_000n ? undefined : this.#nowSeconds() + Number(ttlSeconds);
  }

  #nowSeconds(): number {
    return Math.floor(this.#clock.wallMs() / 1000);
  }
}

interface Blocker {
  readonly ts: bigint;
  /** A description of what blocks garbage collection. */
  readonly what: string;
}

function isFull(known: readonly Barrier[], newId: string): boolean {
  return known.filter(({ id }) => id !== newId && isClientHold(id) === isClientHold(newId)).length >= MAX_BARRIERS;
}

function lowest<T extends { readonly ts: bigint }>(all: readonly T[]): T | undefined {
  let result: T | undefined;
  for (const each of all) if (result === undefined || each.ts < result.ts) result = each;
  return result;
}

function sameText(bytes: Uint8Array | undefined, value: Uint8Array | string | undefined): boolean {
  return bytes !== undefined && typeof value === 'string' && latin1(bytes) === value;
}

/** The keyspace ID by which the protocol refers to the whole cluster. */
export const NULL_KEYSPACE = 0xffff_ffff;
