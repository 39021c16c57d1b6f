/**
 * Gets timestamps from PD's timestamp oracle (TSO). Callers in one event-loop iteration share a request, and callers
 * that arrive while it is in flight are batched into the next one, so batches grow with the load. The next request waits
 * at most {@link PIPELINE_AFTER_MS} for the response, so a timestamp from a distant PD takes one round trip, not two.
 *
 * A PD in the same process grants timestamps synchronously, and the stream is used only when its oracle has to wait.
 *
 * Invariants: timestamps are issued in request order and strictly increase. If the stream breaks, its callers are
 * retried in the next request.
 */

import { assert } from '@tessera/base';
import { PD_ISOLATED } from '@tessera/codec/error-texts';
import { composeTimestamp } from '@tessera/codec/timestamp';
import { backoffMs, IterationQuota, type Timer } from '@tessera/env';
import { type ClientReceiver, type ClientStream, GrpcError, Status } from '@tessera/grpc';
import * as pdpb from '@tessera/proto/pdpb';
import { type Caller, describeFailure, RETRY, toPdError } from './caller.ts';
import { PdError } from './errors.ts';
import type { Members } from './members.ts';
import type { DirectTso, PdEnv } from './options.ts';
import { type TsoTime, timeOf } from './tso-time.ts';

/** client-go's batch limit. PD issues at most 2^18 timestamps per physical tick. */
const MAX_BATCH = 10_000;
/** The maximum number of waiting callers. An application that exceeds it is starting transactions without bound. */
const MAX_WAITING = 100_000;

/** The resolution of timers. A PD on the same network responds sooner, and then has one request in flight. */
const PIPELINE_AFTER_MS = 1;
/** This covers a round trip across a continent, and limits what a PD that has stalled must queue. */
const MAX_IN_FLIGHT = 64;

const SILENCE_MS = 1000;
/** A loop that awaits nothing but synchronous timestamps yields to the event loop after this many. */
const DIRECT_PER_ITERATION = 1024;

interface Waiter {
  /** The number of consecutive timestamps. */
  readonly count: number;
  readonly deadlineMs: number;
  readonly resolve: (timestamp: bigint) => void;
  readonly reject: (error: PdError) => void;
}

interface Request {
  /** The number of callers, and of their timestamps. */
  readonly callers: number;
  readonly count: number;
  readonly sentAtMs: number;
}

export interface TsoStats {
  readonly requests: number;
  readonly timestamps: number;
  /** The number of callers that are currently waiting. */
  readonly waiting: number;
}

export class TsoClient {
  readonly #env: PdEnv;
  readonly #members: Members;
  readonly #caller: Caller;
  readonly #attemptTimeoutMs: number;
  /** Waiting callers in arrival order. The first `#sent` of them are in requests in flight. */
  #waiters: Waiter[] = [];
  #sent = 0;
  /** The requests in flight, oldest first. PD responds in this order. */
  #inFlight: Request[] = [];
  #pipelineTimer: Timer | undefined;
  #stream: ClientStream<pdpb.TsoRequestInit> | undefined;
  /** The receiver of the current stream. Events from earlier streams are ignored. */
  #receiver: ClientReceiver<pdpb.TsoResponse> | undefined;
  /** True if a flush is scheduled for the end of this event-loop iteration. */
  #scheduled = false;
  #recovering = false;
  #watchdog: Timer | undefined;
  #last = 0n;
  #time: TsoTime | undefined;
  #requests = 0;
  #timestamps = 0;
  readonly #direct: DirectTso | undefined;
  readonly #directGrants: IterationQuota;

  constructor(env: PdEnv, members: Members, caller: Caller, attemptTimeoutMs: number, direct?: DirectTso) {
    this.#direct = direct;
    this.#directGrants = new IterationQuota(env.tasks, DIRECT_PER_ITERATION);
    this.#env = env;
    this.#members = members;
    this.#caller = caller;
    this.#attemptTimeoutMs = attemptTimeoutMs;
  }

  /** The latest timestamp that the stream has delivered, or 0. */
  get last(): bigint {
    return this.#last;
  }

  get time(): TsoTime | undefined {
    return this.#time;
  }

  get stats(): TsoStats {
    return { requests: this.#requests, timestamps: this.#timestamps, waiting: this.#waiters.length };
  }

  /** Like {@link next}, but returns undefined unless a PD in this process grants the timestamps immediately. */
  tryNext(count: number): bigint | undefined {
    if (this.#direct === undefined || this.#waiters.length > 0 || this.#caller.closed) return undefined;
    return this.#directGrants.take(1) ? this.#takeDirect(count) : undefined;
  }

  #takeDirect(count: number): bigint | undefined {
    const first = this.#direct?.(count);
    if (first === undefined) return undefined;
    this.#timestamps += count;
    this.#time = undefined;
    return first;
  }

  /** Serves the waiting callers in order, for as long as the oracle in this process grants their timestamps. */
  #serveDirect(): void {
    let served = 0;
    for (const waiter of this.#waiters) {
      const first = this.#takeDirect(waiter.count);
      if (first === undefined) break;
      waiter.resolve(first);
      served++;
    }
    this.#waiters.splice(0, served);
  }

  /** Allocates `count` consecutive timestamps and returns the first. */
  next(timeoutMs: number, count = 1): Promise<bigint> {
    assert(count > 0 && count <= MAX_BATCH, 'the timestamps of one caller must fit in one request');
    const granted = this.tryNext(count);
    if (granted !== undefined) return Promise.resolve(granted);
    return new Promise((resolve, reject) => {
      if (this.#caller.closed) {
        reject(new PdError('aborted', 'the PD client is closed'));
      } else if (this.#waiters.length >= MAX_WAITING) {
        reject(new PdError('unavailable', `more than ${MAX_WAITING} callers are waiting for timestamps`));
      } else {
        this.#waiters.push({ count, deadlineMs: this.#env.clock.monotonicMs() + timeoutMs, resolve, reject });
        this.#schedule();
      }
    });
  }

  close(): void {
    this.#watchdog?.cancel();
    this.#watchdog = undefined;
    this.#dropStream();
    this.#reject(this.#waiters, new PdError('aborted', 'the PD client is closed'));
    this.#waiters = [];
  }

  #schedule(): void {
    if (this.#scheduled || this.#recovering || this.#pipelineTimer !== undefined) return;
    this.#scheduled = true;
    this.#env.tasks.defer(() => {
      this.#scheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#recovering) return;
    if (this.#direct !== undefined && this.#sent === 0) this.#serveDirect();
    if (this.#waiters.length === this.#sent) return;
    const nowMs = this.#env.clock.monotonicMs();
    if (this.#waitsForResponse(nowMs)) return;
    const stream = this.#stream ?? this.#open();
    if (stream === undefined) return;
    let [callers, count] = [0, 0];
    for (; this.#sent + callers < this.#waiters.length; callers++) {
      const waiter = this.#waiters[this.#sent + callers] as Waiter;
      if (count + waiter.count > MAX_BATCH) break;
      count += waiter.count;
    }
    this.#sent += callers;
    this.#inFlight.push({ callers, count, sentAtMs: nowMs });
    this.#requests++;
    this.#watch();
    stream.send({ header: this.#caller.header(), count });
  }

  /** Whether the next request must wait. If so, a response or a timer flushes again. */
  #waitsForResponse(nowMs: number): boolean {
    const newest = this.#inFlight.at(-1);
    if (newest === undefined) return false;
    // A PD in this process is never distant.
    if (this.#direct !== undefined || this.#inFlight.length >= MAX_IN_FLIGHT) return true;
    const waitMs = newest.sentAtMs + PIPELINE_AFTER_MS - nowMs;
    if (waitMs <= 0) return false;
    this.#pipelineTimer ??= this.#env.clock.setTimer(waitMs, () => {
      this.#pipelineTimer = undefined;
      this.#flush();
    });
    return true;
  }

  #cancelPipelineTimer(): void {
    this.#pipelineTimer?.cancel();
    this.#pipelineTimer = undefined;
  }

  /** Opens the stream. If no leader is known, starts recovery and returns undefined. */
  #open(): ClientStream<pdpb.TsoRequestInit> | undefined {
    const channel = this.#members.leader();
    if (channel === undefined) {
      this.#broken(new PdError('unavailable', 'PD has no leader'));
      return undefined;
    }
    const receiver: ClientReceiver<pdpb.TsoResponse> = {
      message: (response) => {
        if (this.#receiver === receiver) this.#onResponse(response);
      },
      end: (error) => {
        if (this.#receiver === receiver)
          this.#broken(error ?? new GrpcError(Status.UNAVAILABLE, 'PD closed the stream'));
      },
    };
    this.#receiver = receiver;
    this.#stream = channel.stream(pdpb.PD.Tso, receiver);
    return this.#stream;
  }

  #onResponse(response: pdpb.TsoResponse): void {
    try {
      this.#grant(this.#caller.check(response));
    } catch (error) {
      this.#broken(error);
      return;
    }
    if (this.#sent === 0) this.#cancelPipelineTimer();
    if (this.#waiters.length > this.#sent) this.#schedule();
  }

  /** Distributes a response to its callers. The response contains the largest timestamp of the batch. */
  #grant(response: pdpb.TsoResponse): void {
    const { timestamp, count } = response;
    const [request] = this.#inFlight;
    if (timestamp === undefined || count !== request?.count) {
      throw new PdError('failed', `requested ${request?.count ?? 0} timestamps from PD, but got ${count}`);
    }
    const largest = composeTimestamp(timestamp.physical, timestamp.logical);
    let next = largest - BigInt(count - 1);
    const seen = this.#last || (this.#members.seen?.timestamp ?? 0n);
    if (next <= seen) {
      const advice = `Stop this PD if another one has replaced it, and otherwise run "tessera ctl reset-ts ${seen + 1n}"`;
      throw new PdError('failed', `PD's timestamps went backward: ${next} after ${seen}. ${advice}`);
    }
    this.#last = largest;
    this.#time = timeOf(timestamp.physical, response);
    this.#timestamps += count;
    this.#inFlight.shift();
    this.#sent -= request.callers;
    for (const waiter of this.#waiters.splice(0, request.callers)) {
      waiter.resolve(next);
      next += BigInt(waiter.count);
    }
  }

  #broken(error: unknown): void {
    this.#dropStream();
    if (this.#waiters.length === 0 || this.#recovering || this.#caller.closed) return;
    this.#recovering = true;
    void this.#recover(toPdError(error, 'Tso'));
  }

  /** Rediscovers the leader and then retries the callers that are still waiting. Never rejects. */
  async #recover(first: PdError): Promise<void> {
    let failure: PdError | undefined = first;
    for (let retries = 0; failure !== undefined && this.#waiters.length > 0; retries++) {
      if (failure.kind === 'unavailable') this.#rejectExpired(failure);
      else this.#waiters = this.#reject(this.#waiters, failure);
      if (this.#waiters.length === 0) break;
      await this.#caller.pause(backoffMs(RETRY, retries, this.#env.random));
      try {
        await this.#members.refresh();
        failure = undefined;
      } catch (error) {
        failure = toPdError(error, 'Tso');
      }
    }
    this.#recovering = false;
    this.#schedule();
  }

  #rejectExpired(cause: PdError): void {
    const nowMs = this.#env.clock.monotonicMs();
    const expired = this.#waiters.filter((waiter) => waiter.deadlineMs <= nowMs);
    this.#waiters = this.#waiters.filter((waiter) => waiter.deadlineMs > nowMs);
    // A leader that has responded with this reason is not what the operator must look for.
    const text = PD_ISOLATED.isIn(cause.message)
      ? cause.message
      : `Tso: no PD leader responded in time (${describeFailure(cause, 'Tso', this.#members.leaderAddress)})`;
    this.#reject(expired, new PdError('deadline', text, { cause }));
  }

  #reject(waiters: readonly Waiter[], error: PdError): Waiter[] {
    for (const waiter of waiters) waiter.reject(error);
    return [];
  }

  /** Clears the stream before cancelling it, so that the cancellation is not treated as a failure. */
  #dropStream(): void {
    const stream = this.#stream;
    this.#stream = undefined;
    this.#receiver = undefined;
    this.#sent = 0;
    this.#inFlight = [];
    this.#cancelPipelineTimer();
    stream?.cancel();
  }

  /**
   * Arms a single watchdog timer for all requests. A leader that does not respond for longer than an election takes may
   * have been replaced, so the watchdog then queries the other members.
   */
  #watch(): void {
    this.#watchdog ??= this.#env.clock.setTimer(Math.min(SILENCE_MS, this.#attemptTimeoutMs), () => {
      this.#watchdog = undefined;
      const [oldest] = this.#inFlight;
      if (oldest === undefined) return;
      const waitedMs = this.#env.clock.monotonicMs() - oldest.sentAtMs;
      if (waitedMs >= this.#attemptTimeoutMs) this.#broken(new PdError('unavailable', 'Tso: PD is not responding'));
      else this.#watch();
      if (waitedMs >= SILENCE_MS && this.#sent > 0) void this.#askForLeader();
    });
  }

  async #askForLeader(): Promise<void> {
    const asked = this.#members.leaderAddress;
    await this.#members.refresh().catch(() => undefined);
    if (this.#members.leaderAddress !== asked && this.#sent > 0) {
      this.#broken(new PdError('unavailable', 'Tso: the PD leader has changed'));
    }
  }
}
