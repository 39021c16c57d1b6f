/**
 * Executes raw write commands. A compare-and-swap or an atomic batch is a *decision*: it holds the latches of its keys
 * from its read until its write is applied. No blind write may come between the two, with or without `for_cas`:
 *
 *   - A decision first waits for the blind writes of its keys that are in flight (`writes-in-flight.ts`).
 *   - A blind write of a latched key queues for the latch, and releases it as soon as it is in flight.
 *   - A range deletion has no latches. It makes the decisions in its range that have not proposed yet read again.
 *
 * Other blind writes are proposed directly.
 */
import { EMPTY_BYTES, type KeyRange, must } from '@tessera/base';
import { BlockMiss, retryRead, WriteBatch } from '@tessera/engine';
import type * as tesserapb from '@tessera/proto/tesserapb';
import type { CausalTs } from '../causal-ts/causal-ts.ts';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import { type Latched, Latches, type LatchJob } from '../common/latches.ts';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError, RegionRejection, RegionSnapshot, WriteListener, WriteStages } from '../common/raft-kv.ts';
import {
  deadlineExceeded,
  rawMaxTsNotSynced,
  schedulerIsBusy,
  staleCommand,
  unavailableReplica,
} from '../common/region-errors.ts';
import { noteBlindWrite, type Reply } from '../common/reply.ts';
import { type DriverOptions, isLate } from '../read-pool/driver.ts';
import { atomicKeys, checkAtomic, runAtomic } from './atomic.ts';
import { checkCompareAndSwap, compareAndSwap } from './compare-and-swap.ts';
import type { RawRequest } from './point-reads.ts';
import type { RawEnv } from './raw-command.ts';
import { faultText } from './read-driver.ts';
import type { RawWrite, WriteOutcome } from './writes.ts';
import { containsAny, WriteInFlight, WritesInFlight } from './writes-in-flight.ts';

/** A waiting command retains up to 64 KiB of received bytes, so this limit corresponds to 256 MiB. */
const LATCH_JOBS_MAX = 4096; // DRAWN: 16

const WRITTEN: WriteOutcome = {};

/** The source of version timestamps for API V2. */
export interface RawVersions {
  readonly causalTs: CausalTs;
  /** Returns the term in which this store leads the region and has timestamps above those of earlier leaders, or 0. */
  syncedTerm(regionId: number): number;
}

/** A timestamp and the term in which it is valid, or the reason why none is available. */
type StampGrant =
  | { readonly kind: 'stamp'; readonly stamp: Uint8Array; readonly term: number }
  | { readonly kind: 'refused'; readonly error: RegionError }
  | { readonly kind: 'wait' };

const NO_STAMP = { kind: 'stamp', stamp: EMPTY_BYTES, term: 0 } as const;
const WAIT = { kind: 'wait' } as const;

/** Receives the outcome of a write. */
interface WriteOwner extends WriteListener {
  /** Called with an error message if the write failed before it was proposed. */
  failed(text: string): void;
}

// HOT
export class WriteDriver {
  readonly env: RawEnv;
  readonly options: DriverOptions;
  readonly versions: RawVersions | undefined;
  readonly latches: Latches;
  readonly inFlight = new WritesInFlight();
  /** The decisions that have begun to read and have not proposed yet. */
  readonly reading = new Set<{ readonly keys: readonly Uint8Array[]; isOutdated: boolean }>();
  readonly #batch = new WriteBatch();

  constructor(env: RawEnv, options: DriverOptions, versions: RawVersions | undefined) {
    this.env = env;
    this.options = options;
    this.versions = versions;
    this.latches = new Latches(LATCH_JOBS_MAX, options.tasks.short);
  }

  write<Q extends RawRequest>(command: RawWrite<Q>, request: Q, reply: Reply<WriteOutcome>): void {
    const failure = command.check(request, this.env);
    if (failure !== undefined) {
      reply.done(failure);
      return;
    }
    if (isLate(request.context, reply.receivedMs, this.options.clock)) {
      reply.done({ regionError: deadlineExceeded() });
      return;
    }
    const write = new BlindWrite(this, command, request, reply);
    if (this.latches.size === 0) {
      write.start();
      return;
    }
    const target = command.target(request);
    if ('startKey' in target) {
      for (const decision of this.reading) decision.isOutdated ||= containsAny(target, decision.keys);
      write.start();
    } else if (!this.latches.isAnyTaken(target)) write.start();
    else if (!this.latches.acquire(target, write)) reply.done({ regionError: schedulerIsBusy() });
  }

  compareAndSwap(request: kvrpcpb.RawCASRequest, reply: Reply<kvrpcpb.RawCASResponseInit>): void {
    const failure = checkCompareAndSwap(request, this.env);
    const keys = [request.key];
    if (failure !== undefined) {
      reply.done({ error: failure });
    } else if (!this.latches.acquire(keys, new LatchedDecision(this, SWAP, request, keys, reply))) {
      reply.done({ regionError: schedulerIsBusy() });
    }
  }

  atomic(request: tesserapb.RawAtomicRequest, reply: Reply<tesserapb.RawAtomicResponseInit>): void {
    const failure = checkAtomic(request, this.env);
    const keys = atomicKeys(request);
    if (failure !== undefined) reply.done({ error: failure });
    else if (keys.length === 0) reply.done({ succeed: true });
    else if (!this.latches.acquire(keys, new LatchedDecision(this, ATOMIC, request, keys, reply))) {
      reply.done({ regionError: schedulerIsBusy() });
    }
  }

  propose<Q extends RawRequest>(command: RawWrite<Q>, request: Q, owner: WriteOwner, receivedMs: number): void {
    const grant = command.isStamped ? this.stamp(request) : NO_STAMP;
    if (grant.kind === 'refused') {
      owner.written(grant.error);
    } else if (grant.kind === 'wait') {
      this.awaitStamp(request, owner, receivedMs, () => this.propose(command, request, owner, receivedMs));
    } else {
      const batch = this.#batch;
      batch.clear();
      command.build(request, this.env, batch, grant.stamp);
      // Propose in the timestamp's term. After a leader change, the timestamp could be below a version that was already
      // read.
      this.options.kv.write(request.context ?? EMPTY_CONTEXT, batch, owner, grant.term);
      // A large batch frees its buffer.
      batch.clear();
    }
  }

  /**
   * The timestamp is valid until the next call. Propose in the same event-loop iteration, so that versions reach the
   * log in order.
   */
  stamp({ context }: RawRequest): StampGrant {
    const { versions } = this;
    if (versions === undefined) return NO_STAMP;
    const term = versions.syncedTerm(context?.regionId ?? 0);
    if (term === 0) {
      const error = this.options.kv.check(context ?? EMPTY_CONTEXT);
      return { kind: 'refused', error: error ?? rawMaxTsNotSynced(context?.regionId ?? 0) };
    }
    const stamp = versions.causalTs.take();
    return stamp === undefined ? WAIT : { kind: 'stamp', stamp, term };
  }

  awaitStamp({ context }: RawRequest, owner: WriteOwner, receivedMs: number, again: () => void): void {
    const waits = this.versions?.causalTs.wait((failure) => {
      if (failure !== undefined) owner.failed(failure);
      else if (isLate(context, receivedMs, this.options.clock)) owner.written(deadlineExceeded());
      else again();
    });
    if (waits !== true) owner.written(schedulerIsBusy());
  }
}

class BlindWrite<Q extends RawRequest> extends WriteInFlight implements LatchJob, WriteOwner {
  latched: Latched | undefined;
  readonly #driver: WriteDriver;
  readonly #command: RawWrite<Q>;
  readonly #request: Q;
  readonly #reply: Reply<WriteOutcome>;

  constructor(driver: WriteDriver, command: RawWrite<Q>, request: Q, reply: Reply<WriteOutcome>) {
    super();
    this.#driver = driver;
    this.#command = command;
    this.#request = request;
    this.#reply = reply;
  }

  override target(): readonly Uint8Array[] | KeyRange {
    return this.#command.target(this.#request);
  }

  start(): void {
    const driver = this.#driver;
    driver.inFlight.add(this);
    try {
      driver.propose(this.#command, this.#request, this, this.#reply.receivedMs);
    } catch (thrown) {
      driver.inFlight.remove(this);
      throw thrown;
    }
  }

  /** Called after the write has waited for a latch. */
  run(): void {
    const { options, latches } = this.#driver;
    if (isLate(this.#request.context, this.#reply.receivedMs, options.clock)) this.written(deadlineExceeded());
    else this.start();
    latches.release(this);
  }

  written(error: RegionError | undefined, stages?: WriteStages): void {
    noteBlindWrite(this.#reply, stages);
    this.#end(error === undefined ? WRITTEN : { regionError: error });
  }

  failed(error: string): void {
    this.#end({ error });
  }

  fault(thrown: unknown): void {
    if (this.latched === undefined) throw thrown;
    this.#reply.done({ error: faultText(this.#driver.options.log, thrown) });
    this.#driver.latches.release(this);
  }

  #end(outcome: WriteOutcome): void {
    this.#driver.inFlight.remove(this);
    this.#reply.done(outcome);
  }
}

/** A command whose writes depend on what it reads. `batch` stays empty if there is nothing to write. */
interface Decision<Q extends RawRequest, R extends WriteOutcome> {
  /** May be run again. The response borrows from the snapshot. */
  decide(request: Q, region: RegionSnapshot, env: RawEnv, batch: WriteBatch, stamp: Uint8Array): R;
  /** Returns a response that stays valid after the write invalidates the snapshot. */
  keep(response: R): R;
}

const SWAP: Decision<kvrpcpb.RawCASRequest, kvrpcpb.RawCASResponseInit> = {
  decide: compareAndSwap,
  keep: (response) => {
    const { previousValue } = response;
    return previousValue === undefined ? response : { ...response, previousValue: previousValue.slice() };
  },
};

const ATOMIC: Decision<tesserapb.RawAtomicRequest, tesserapb.RawAtomicResponseInit> = {
  decide: runAtomic,
  keep: (response) => response,
};

/** Reads and writes while it holds the latches of its keys. */
class LatchedDecision<Q extends RawRequest, R extends WriteOutcome> implements LatchJob, WriteOwner {
  latched: Latched | undefined;
  readonly keys: readonly Uint8Array[];
  /** Whether a range deletion that covers one of the keys has started since the read began. */
  isOutdated = false;
  readonly #driver: WriteDriver;
  readonly #decision: Decision<Q, R>;
  readonly #request: Q;
  readonly #reply: Reply<R>;
  readonly #batch = new WriteBatch(256);
  #stamp: Uint8Array = EMPTY_BYTES;
  /** The term in which the timestamp is valid, or 0 for any term. */
  #stampTerm = 0;
  #response: R | undefined;

  constructor(driver: WriteDriver, decision: Decision<Q, R>, request: Q, keys: readonly Uint8Array[], reply: Reply<R>) {
    this.keys = keys;
    this.#driver = driver;
    this.#decision = decision;
    this.#request = request;
    this.#reply = reply;
  }

  run(): void {
    const { clock, kv } = this.#driver.options;
    const { receivedMs } = this.#reply;
    if (isLate(this.#request.context, receivedMs, clock)) {
      this.#end({ regionError: deadlineExceeded() });
      return;
    }
    if (this.#driver.inFlight.waitFor(this.keys, this.#resume)) return;
    this.isOutdated = false;
    this.#driver.reading.add(this);
    const stamp = this.#driver.stamp(this.#request);
    if (stamp.kind === 'refused') {
      this.written(stamp.error);
      return;
    }
    if (stamp.kind === 'wait') {
      this.#driver.awaitStamp(this.#request, this, receivedMs, () => this.run());
      return;
    }
    this.#stamp = stamp.stamp.slice();
    this.#stampTerm = stamp.term;
    const grant = kv.read(this.#request.context ?? EMPTY_CONTEXT);
    if (grant.kind === 'wait') grant.onReady((ready) => this.#runOn(ready));
    else this.#runOn(grant);
  }

  /** It does not run inside the completion of the last write, while the raftstore is applying entries. */
  readonly #resume = (): void => {
    this.#driver.options.tasks.defer(() => {
      try {
        this.run();
      } catch (thrown) {
        this.fault(thrown);
      }
    });
  };

  #runOn(grant: RegionSnapshot | RegionRejection): void {
    if (grant.kind === 'refused') {
      this.#end({ regionError: grant.error });
      return;
    }
    if (this.#stampTerm !== 0 && this.#stampTerm !== grant.term) {
      this.#end({ regionError: staleCommand() });
      return;
    }
    try {
      this.#write(this.#decide(grant), grant.term);
    } catch (thrown) {
      if (thrown instanceof BlockMiss) void this.#runAgain(grant, thrown);
      else this.#end({ error: faultText(this.#driver.options.log, thrown) });
    }
  }

  async #runAgain(region: RegionSnapshot, miss: BlockMiss): Promise<void> {
    region.retain();
    const operation = (): R => {
      const seen = this.#decide(region);
      this.#driver.env.layout.detach();
      return seen;
    };
    try {
      const response = await retryRead(region.engine, region.data, operation, miss);
      this.#write(response, region.term);
    } catch (error) {
      const regionError = unavailableReplica(error, region.region.id);
      this.#end(regionError === undefined ? { error: faultText(this.#driver.options.log, error) } : { regionError });
    } finally {
      region.release();
    }
  }

  #decide(region: RegionSnapshot): R {
    return this.#decision.decide(this.#request, region, this.#driver.env, this.#batch, this.#stamp);
  }

  /** `term` is the term of the snapshot that was read. */
  #write(response: R, term: number): void {
    if (this.#batch.count === 0) {
      this.#end(response);
      return;
    }
    if (this.isOutdated) {
      this.#batch.clear();
      this.#resume();
      return;
    }
    this.#driver.reading.delete(this);
    this.#response = this.#decision.keep(response);
    // Pass the term, because latches are local to this store and another leader may have written the key in between.
    this.#driver.options.kv.write(this.#request.context ?? EMPTY_CONTEXT, this.#batch, this, term);
  }

  written(error: RegionError | undefined, stages?: WriteStages): void {
    noteBlindWrite(this.#reply, stages);
    this.#end(error === undefined ? must(this.#response, 'a completed write has a response') : { regionError: error });
  }

  failed(error: string): void {
    this.#end({ error });
  }

  fault(thrown: unknown): void {
    if (this.latched === undefined) throw thrown;
    this.failed(faultText(this.#driver.options.log, thrown));
  }

  #end(response: R | WriteOutcome): void {
    this.#driver.reading.delete(this);
    this.#reply.done(response as R);
    this.#driver.latches.release(this);
  }
}
