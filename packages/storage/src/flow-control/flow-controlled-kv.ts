/**
 * A `RaftKv` that applies flow control to writes: they pass immediately, wait in a queue or are rejected with
 * ServerIsBusy. A write that the controller cannot admit yet waits as well, and is rejected only if that takes too
 * long, because the client would otherwise send its bytes again and again. Reads are not affected. Writes that unblock
 * other transactions (rollbacks, lock resolution) use `direct`.
 */
import { Hook, probe } from '@tessera/base';
import { type EngineSignals, WriteBatch } from '@tessera/engine';
import type { Clock, Timer } from '@tessera/env';
import type { ReadIndexRequestInit } from '@tessera/proto/raft_cmdpb';
import type { kvrpcpb, metapb } from '../common/messages.ts';
import type {
  RaftKv,
  ReadGrant,
  RegionError,
  RegionRejection,
  RegionSnapshot,
  WriteListener,
} from '../common/raft-kv.ts';
import { deadlineExceeded, storeIsClosing } from '../common/region-errors.ts';
import { type FlowControlConfig, FlowController, REFUSED, shortened, WAIT_MS_MAX } from './flow-controller.ts';

/** The interval at which the engine's signals are sampled while writes arrive or wait. */
const OBSERVE_MS = 50;
/** They are also sampled after this many bytes, because several small memtables can fill up within one interval. */
const OBSERVE_BYTES = 512 * 1024; // DRAWN: 512
/** Limits the memory of queued batches, which are copies. Corresponds to TiKV's scheduler-pending-write-threshold. */
const WAITING_BYTES_MAX = 100 * 1024 * 1024; // DRAWN: 16_384

const UNADMITTED = Number.POSITIVE_INFINITY;

interface Waiting {
  readonly sinceMs: number;
  /** Infinity until the controller has admitted the write. */
  dueMs: number;
  isRejected: boolean;
  readonly deadlineMs: number;
  readonly context: kvrpcpb.Context;
  readonly batch: WriteBatch;
  readonly listener: WriteListener;
  readonly term: number | undefined;
}

export interface FlowControlledKvOptions {
  readonly kv: RaftKv;
  readonly clock: Clock;
  signals(): EngineSignals;
  readonly config: FlowControlConfig;
}

// HOT: every write passes here.
export class FlowControlledKv implements RaftKv {
  /** The underlying `RaftKv`, without flow control. */
  readonly direct: RaftKv;
  readonly controller: FlowController;
  /** Called when a write leaves the queue. */
  readonly stalled = new Hook<(delayMs: number) => void>();
  readonly #options: FlowControlledKvOptions;
  /** In arrival order, which is also the order of their due times. */
  readonly #waiting: Waiting[] = [];
  #waitingBytes = 0;
  #timer: Timer | undefined;
  #observedMs = Number.NEGATIVE_INFINITY;
  #unobservedBytes = 0;
  #closed = false;

  constructor(options: FlowControlledKvOptions) {
    this.#options = options;
    this.direct = options.kv;
    this.controller = new FlowController(options.config);
  }

  /** The total size of the queued writes. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  check(context: kvrpcpb.Context): RegionError | undefined {
    return this.direct.check(context);
  }

  changesRange(regionId: number): boolean {
    return this.direct.changesRange(regionId);
  }

  read(context: kvrpcpb.Context, lockCheck?: ReadIndexRequestInit, readTs?: bigint): ReadGrant {
    return this.direct.read(context, lockCheck, readTs);
  }

  readLocal(context: kvrpcpb.Context, readTs?: bigint): RegionSnapshot | RegionRejection {
    return this.direct.readLocal(context, readTs);
  }

  setFlashback(context: kvrpcpb.Context, startTs: bigint, listener: WriteListener): void {
    if (this.direct.setFlashback === undefined)
      listener.written({ message: 'flashback is not supported by this store' });
    else this.direct.setFlashback(context, startTs, listener);
  }

  stepFence(context: kvrpcpb.Context, step: metapb.RangeFenceStepInit, listener: WriteListener): void {
    if (this.direct.stepFence === undefined) listener.written({ message: 'this store has no range fences' });
    else this.direct.stepFence(context, step, listener);
  }

  write(context: kvrpcpb.Context, batch: WriteBatch, listener: WriteListener, term?: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    const { controller } = this;
    this.#unobservedBytes += batch.sizeBytes;
    if (nowMs - this.#observedMs >= OBSERVE_MS || this.#unobservedBytes >= OBSERVE_BYTES) this.#observe(nowMs);
    const isBlocked = controller.isBlocked(nowMs) || this.#waiting.at(-1)?.dueMs === UNADMITTED;
    const waitMs = isBlocked ? UNADMITTED : controller.admit(batch.sizeBytes, nowMs);
    if (waitMs === 0 && this.#waiting.length === 0) {
      this.direct.write(context, batch, listener, term);
      return;
    }
    if (this.#closed) listener.written(storeIsClosing());
    else if (waitMs === REFUSED || this.#waitingBytes + batch.sizeBytes > WAITING_BYTES_MAX) {
      listener.written(tooMuchToDo(controller.reason));
    } else this.#wait(nowMs, waitMs, context, batch, listener, term);
  }

  /** Fails the queued writes. Later writes are rejected if they would have to wait. */
  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    for (const { listener } of this.#waiting.splice(0)) listener.written(storeIsClosing());
    this.#waitingBytes = 0;
  }

  #observe(nowMs: number): void {
    this.#observedMs = nowMs;
    this.#unobservedBytes = 0;
    const left = this.controller.observe(this.#options.signals(), nowMs);
    if (left === 1) return;
    for (const waiting of this.#waiting) {
      if (waiting.dueMs !== UNADMITTED) waiting.dueMs = shortened(waiting.dueMs, nowMs, left);
    }
  }

  #wait(
    nowMs: number,
    waitMs: number,
    context: kvrpcpb.Context,
    batch: WriteBatch,
    listener: WriteListener,
    term: number | undefined,
  ): void {
    const copy = new WriteBatch(batch.sizeBytes);
    copy.append(batch);
    // A write that needs no delay of its own must not overtake queued writes.
    const dueMs = Math.max(nowMs + waitMs, this.#waiting.at(-1)?.dueMs ?? 0);
    const limitMs = context.maxExecutionDurationMs;
    const deadlineMs = limitMs > 0 ? nowMs + limitMs : Number.POSITIVE_INFINITY;
    this.#waiting.push({ sinceMs: nowMs, dueMs, isRejected: false, deadlineMs, context, batch: copy, listener, term });
    this.#waitingBytes += copy.sizeBytes;
    probe('flow control delayed a write');
    listener.held?.();
    if (this.#waiting.length === 1) this.#arm(dueMs - nowMs);
  }

  #arm(delayMs: number): void {
    this.#timer = this.#options.clock.setTimer(Math.min(Math.max(1, delayMs), OBSERVE_MS), () => this.#due());
  }

  #admitWaiting(nowMs: number): void {
    let dueMs = nowMs;
    for (const waiting of this.#waiting) {
      if (waiting.dueMs === UNADMITTED) {
        if (this.controller.isBlocked(nowMs) && !hasWaitedEnough(waiting, nowMs)) return;
        const waitMs = this.controller.admit(waiting.batch.sizeBytes, nowMs);
        waiting.isRejected = waitMs === REFUSED;
        waiting.dueMs = Math.max(dueMs, nowMs + waitMs);
      }
      dueMs = Math.max(dueMs, waiting.dueMs);
    }
  }

  #due(): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#observe(nowMs);
    this.#admitWaiting(nowMs);
    let done = 0;
    // Listeners may issue writes, which are appended to the queue during this loop.
    for (; done < this.#waiting.length; done++) {
      const next = this.#waiting[done] as Waiting;
      if (next.dueMs > nowMs || (this.controller.isFull && !hasWaitedEnough(next, nowMs))) break;
      this.#waitingBytes -= next.batch.sizeBytes;
      this.stalled.current?.(nowMs - next.sinceMs);
      if (nowMs >= next.deadlineMs) next.listener.written(deadlineExceeded());
      else if (next.isRejected || this.controller.isFull) next.listener.written(tooMuchToDo(this.controller.reason));
      else {
        this.#unobservedBytes += next.batch.sizeBytes;
        if (this.#unobservedBytes >= OBSERVE_BYTES) this.#observe(nowMs);
        next.listener.throttled?.(nowMs - next.sinceMs);
        this.direct.write(next.context, next.batch, next.listener, next.term);
      }
    }
    this.#waiting.splice(0, done);
    const [first] = this.#waiting;
    if (first !== undefined && !this.#closed) this.#arm(this.controller.isFull ? OBSERVE_MS : first.dueMs - nowMs);
  }
}

function hasWaitedEnough({ sinceMs, deadlineMs }: Waiting, nowMs: number): boolean {
  return nowMs >= Math.min(sinceMs + WAIT_MS_MAX, deadlineMs);
}

/** `reason` in the result is TiKV's, which clients recognize. The message gives the actual cause. */
function tooMuchToDo(reason: string): RegionError {
  const message = reason === '' ? 'scheduler is too busy' : `scheduler is too busy: ${reason}`;
  return { message, serverIsBusy: { reason: 'scheduler is busy' } };
}
