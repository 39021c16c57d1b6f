/**
 * Random histories through the real driver. Several clients have requests in flight, reads wait for leadership, writes
 * are applied late or never, leader changes lose the in-memory locks, and data must be loaded from disk.
 *
 * The region applies writes in submission order, like a Raft log. In a leader change, a suffix of the unapplied writes
 * is lost and the rest is applied. All their senders get StaleCommand, so they cannot know the outcome.
 */
import assert from 'node:assert/strict';
import type { Prng } from '@tessera/base';
import { utf8 } from '@tessera/base';
import { type KvEngine, WriteBatch } from '@tessera/engine';
import { MemoryEngine } from '@tessera/engine/testing/memory-engine';
import { kvrpcpb, metapb } from '../../common/messages.ts';
import type {
  RaftKv,
  ReadGrant,
  RegionError,
  RegionRejection,
  RegionSnapshot,
  WriteListener,
} from '../../common/raft-kv.ts';
import { notLeader, staleCommand } from '../../common/region-errors.ts';
import { client, KEYS } from '../../txn/testing/history.ts';
import { Fixture, type Mode, type Pending, type StoreApi } from '../../txn/testing/history-client.ts';
import { MissingSnapshot } from '../../txn/testing/missing-snapshot.ts';
import { type Changes, mutationsOf, TxnFixture } from '../../txn/testing/txn-fixture.ts';
import { settle, TxnRig } from './txn-rig.ts';

interface Proposal {
  readonly batch: WriteBatch;
  readonly listener: WriteListener;
}

/** A region that this store leads most of the time. */
class FaultyRegion implements RaftKv {
  readonly engine: KvEngine;
  readonly region = Object.assign(new metapb.Region(), { id: 2 });
  readonly #prng: Prng;
  readonly #misses: boolean;
  readonly reads: (() => void)[] = [];
  readonly proposals: Proposal[] = [];
  term = 6;
  leads = true;

  constructor(engine: KvEngine, prng: Prng, misses: boolean) {
    this.engine = engine;
    this.#prng = prng;
    this.#misses = misses;
  }

  check(): RegionError | undefined {
    return this.leads ? undefined : notLeader(2, undefined);
  }

  changesRange(): boolean {
    return false;
  }

  read(): ReadGrant {
    if (this.#prng.chance(0.7)) return this.#grant();
    return { kind: 'wait', onReady: (callback) => this.reads.push(() => callback(this.#grant())) };
  }

  readLocal(): RegionSnapshot | RegionRejection {
    return this.#grant();
  }

  #grant(): RegionSnapshot | RegionRejection {
    const error = this.check();
    if (error !== undefined) return { kind: 'refused', error };
    const inner = this.engine.snapshot();
    const data = this.#misses ? new MissingSnapshot(inner, this.#prng) : inner;
    const { engine, region, term } = this;
    return {
      kind: 'snapshot',
      engine,
      data,
      region,
      appliedIndex: 0,
      term,
      flow: { keysRead: 0, bytesRead: 0, timedMs: 0, offLoopMs: 0 },
      retain: () => {},
      release: () => {},
    };
  }

  write(_context: kvrpcpb.Context, batch: WriteBatch, listener: WriteListener, term = 0): void {
    const error = this.check() ?? (term !== 0 && term !== this.term ? staleCommand() : undefined);
    if (error !== undefined) {
      listener.written(error);
      return;
    }
    const copy = new WriteBatch();
    copy.append(batch);
    this.proposals.push({ batch: copy, listener });
  }

  applyOne(): void {
    const proposal = this.proposals.shift();
    if (proposal === undefined) return;
    this.engine.write(proposal.batch);
    proposal.listener.written(undefined);
  }

  /** Completes everything in flight. Some of the writes take effect. */
  loseLeader(): void {
    this.leads = false;
    const kept = this.#prng.int(0, this.proposals.length + 1);
    for (const [i, { batch, listener }] of this.proposals.splice(0).entries()) {
      if (i < kept) this.engine.write(batch);
      listener.written(staleCommand());
    }
  }
}

/** The store's commands as a client sends them. */
class DriverApi implements StoreApi {
  readonly #rig: TxnRig<FaultyRegion>;

  constructor(rig: TxnRig<FaultyRegion>) {
    this.#rig = rig;
  }

  get(key: string, version: bigint, resolvedLocks: readonly bigint[]): Pending<kvrpcpb.GetResponse> {
    return this.#rig.get(key, version, { resolvedLocks });
  }

  prewrite(startTs: bigint, primary: string, more: kvrpcpb.PrewriteRequestInit): Pending<kvrpcpb.PrewriteResponse> {
    return this.#rig.prewrite(startTs, primary, {}, more);
  }

  commit(startTs: bigint, commitTs: bigint, keys: readonly string[]): Pending<kvrpcpb.CommitResponseInit> {
    return keys.length === 0 ? { value: {} } : this.#rig.commit(startTs, commitTs, keys);
  }

  rollback(startVersion: bigint, keys: readonly string[]): Pending<kvrpcpb.BatchRollbackResponse> {
    const init = { startVersion, keys: keys.map(utf8) };
    const [Q, R] = [kvrpcpb.BatchRollbackRequest, kvrpcpb.BatchRollbackResponse];
    return this.#rig.send(Q, R, (s, q, a) => s.batchRollback(q, a), init);
  }

  lock(
    startTs: bigint,
    forUpdateTs: bigint,
    primary: string,
    keys: readonly string[],
    more: kvrpcpb.PessimisticLockRequestInit,
  ): Pending<kvrpcpb.PessimisticLockResponse> {
    return this.#rig.lock(startTs, forUpdateTs, keys, { ...more, primaryLock: utf8(primary) });
  }

  pessimisticRollback(
    startVersion: bigint,
    forUpdateTs: bigint,
    keys: readonly string[],
  ): Pending<kvrpcpb.PessimisticRollbackResponse> {
    const init = { startVersion, forUpdateTs, keys: keys.map(utf8) };
    const [Q, R] = [kvrpcpb.PessimisticRollbackRequest, kvrpcpb.PessimisticRollbackResponse];
    return this.#rig.send(Q, R, (s, q, a) => s.pessimisticRollback(q, a), init);
  }

  status(
    lockTs: bigint,
    primary: string,
    callerStartTs: bigint,
    currentTs: bigint,
    more: kvrpcpb.CheckTxnStatusRequestInit,
  ): Pending<kvrpcpb.CheckTxnStatusResponse> {
    const init = { lockTs, primaryKey: utf8(primary), callerStartTs, currentTs, rollbackIfNotExist: true, ...more };
    const [Q, R] = [kvrpcpb.CheckTxnStatusRequest, kvrpcpb.CheckTxnStatusResponse];
    return this.#rig.send(Q, R, (s, q, a) => s.checkTxnStatus(q, a), init);
  }

  checkSecondaries(startVersion: bigint, keys: readonly string[]): Pending<kvrpcpb.CheckSecondaryLocksResponseInit> {
    const init = { startVersion, keys: keys.map(utf8) };
    const [Q, R] = [kvrpcpb.CheckSecondaryLocksRequest, kvrpcpb.CheckSecondaryLocksResponse];
    const answer = this.#rig.send(Q, R, (s, q, a) => s.checkSecondaryLocks(q, a), init);
    return {
      /** On the wire "none" and "no such field" are the same. */
      get value(): kvrpcpb.CheckSecondaryLocksResponseInit | undefined {
        const { value } = answer;
        if (value === undefined) return undefined;
        const { locks, commitTs, regionError } = value;
        if (regionError !== undefined) return { regionError };
        if (commitTs !== 0n) return { commitTs };
        return locks.length === 0 && keys.length > 0 ? {} : { locks };
      },
    };
  }

  resolve(init: kvrpcpb.ResolveLockRequestInit): Pending<kvrpcpb.ResolveLockResponse> {
    const [Q, R] = [kvrpcpb.ResolveLockRequest, kvrpcpb.ResolveLockResponse];
    return this.#rig.send(Q, R, (s, q, a) => s.resolveLock(q, a), init);
  }

  flush(
    startTs: bigint,
    generation: number,
    primary: string,
    changes: Changes,
    more: kvrpcpb.FlushRequestInit,
  ): Pending<kvrpcpb.FlushResponse> {
    const init = { startTs, generation, primaryKey: utf8(primary), mutations: mutationsOf(changes), ...more };
    const [Q, R] = [kvrpcpb.FlushRequest, kvrpcpb.FlushResponse];
    return this.#rig.send(Q, R, (s, q, a) => s.flush(q, a), init);
  }
}

/** Plays the seed's history and then resolves every lock. With `inSteps`, commands yield after each key. */
export async function playDriver(
  prng: Prng,
  modes: readonly Mode[],
  faults: boolean,
  inSteps = false,
): Promise<Fixture> {
  const engine = new MemoryEngine();
  const region = new FaultyRegion(engine, prng, prng.chance(0.3));
  const rig = new TxnRig(region, { longKeys: inSteps ? 1 : undefined });
  const store = new TxnFixture(engine);
  const fixture = new Fixture(prng, KEYS.slice(0, prng.int(1, KEYS.length + 1)), store, new DriverApi(rig));
  fixture.waits = true;
  const game = new Game(fixture, rig, region, faults, inSteps);
  await game.lead();
  const clients = Array.from({ length: prng.int(2, 6) }, () => client(fixture, modes));
  for (let step = 0; step < 600; step++) {
    const i = prng.int(0, clients.length);
    if (faults && prng.chance(0.01)) clients[i] = client(fixture, modes);
    else clients[i]?.next();
    await game.step();
  }
  await game.settle();
  return fixture;
}

class Game {
  readonly #fixture: Fixture;
  readonly #rig: TxnRig<FaultyRegion>;
  readonly #region: FaultyRegion;
  readonly #faults: boolean;
  readonly #inSteps: boolean;

  constructor(fixture: Fixture, rig: TxnRig<FaultyRegion>, region: FaultyRegion, faults: boolean, inSteps: boolean) {
    this.#fixture = fixture;
    this.#rig = rig;
    this.#region = region;
    this.#faults = faults;
    this.#inSteps = inSteps;
  }

  async lead(): Promise<void> {
    this.#region.term++;
    this.#region.leads = true;
    this.#rig.oracle = this.#fixture.tso();
    this.#rig.storage.observer.leaderChanged(this.#region.region, 1, 1, this.#region.term);
    await settle();
  }

  /** Advances the simulation by one step. */
  async step(): Promise<void> {
    const { prng } = this.#fixture;
    const region = this.#region;
    if (region.reads.length > 0 && prng.chance(0.5)) region.reads.splice(prng.int(0, region.reads.length), 1)[0]?.();
    if (prng.chance(0.5)) region.applyOne();
    if (this.#inSteps) for (let i = prng.int(0, 5); i > 0; i--) this.#rig.deferred.shift()?.();
    else if (prng.chance(0.3)) this.#rig.runDeferred();
    if (prng.chance(0.2)) this.#rig.clock.advance(prng.int(1, 60));
    if (this.#faults) {
      if (prng.chance(0.02)) this.#fixture.passTime();
      if (prng.chance(0.03)) this.#fixture.redeliver();
      if (prng.chance(0.01) && region.leads) {
        region.loseLeader();
        this.#rig.storage.observer.leaderChanged(region.region, 1, 2, region.term + 1);
      } else if (!region.leads && prng.chance(0.2)) {
        await this.lead();
      }
    }
    await settle();
  }

  /** Resolves every lock that is left, as a reader that comes much later would. */
  async settle(): Promise<void> {
    const fixture = this.#fixture;
    if (!this.#region.leads) await this.lead();
    await this.#drain();
    fixture.passTime();
    for (let round = 0; ; round++) {
      const answer = this.#rig.scanLock(fixture.tso());
      await this.#drain();
      const { locks, error } = answer.now;
      assert.equal(error, undefined);
      if (locks.length === 0) return;
      assert.ok(round < 100, 'locks can be resolved');
      for (const lock of locks) for (const _ of fixture.resolve(lock, 0n, [])) await this.#drain();
    }
  }

  /** Runs until nothing is in flight. */
  async #drain(): Promise<void> {
    const region = this.#region;
    for (let i = 0; i < 50; i++) {
      for (const go of region.reads.splice(0)) go();
      while (region.proposals.length > 0) region.applyOne();
      this.#rig.runDeferred();
      this.#rig.clock.advance(100);
      await settle();
    }
  }
}
