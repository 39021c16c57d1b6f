/**
 * Routes each call to the replica that should serve it, and retries it after region errors until it is settled.
 *
 *   start -> dispatch -> [region cached? store known?] -> connection -> answered -> settle
 *               ^              | no: PD (locate)                          | region error
 *               +--- backoff --+------------- react (reaction.ts) <-------+
 *
 * Invariants: every call is settled exactly once. While it is pending, it is in the deadline wheel and counts against
 * the limit of calls in flight. Every retry is charged to the call's budget, so no call outlives its deadline.
 *
 * HOT: dispatch, answered and settle run once per call and allocate nothing.
 */

import { AssertionError, describeError, reportUnexpected } from '@tessera/base';
import { DeadlineWheel, type Env } from '@tessera/env';
import { type DirectStore, type GrpcError, Status } from '@tessera/grpc';
import type { Endpoint, PdClient } from '@tessera/pd-client';
import type * as errorpb from '@tessera/proto/errorpb';
import type * as metapb from '@tessera/proto/metapb';
import {
  AbortedError,
  ClientError,
  ClosedError,
  InvalidArgumentError,
  OverloadedError,
  RequestRejectedError,
} from '../common/errors.ts';
import { addUnanswered, UNANSWERED_MS_MAX } from '../common/unanswered.ts';
import { Backoffs } from './backoffs.ts';
import { RetryBudget } from './budget.ts';
import {
  type AnyCall,
  type CallLimits,
  type CallOwner,
  type CallTarget,
  type Command,
  MOVED,
  type Moved,
  RegionCall,
  type RegionRequest,
  type RegionResponse,
} from './call.ts';
import { ClusterMap } from './cluster-map.ts';
import { fatalPdError, locate } from './locate.ts';
import { MovedLeaders } from './moved-leaders.ts';
import { outOfTime, undetermined } from './outcome.ts';
import { type BackoffClass, reactTo } from './reaction.ts';
import type { CachedRegion, ContextBase } from './region-cache.ts';
import type { Place } from './region-loader.ts';
import { RequestUnits } from './request-units.ts';
import type { CallSink, StoreTransport } from './store-transport.ts';

/** The default limit of calls in flight. Each takes about 1 KiB, excluding its keys and values. */
const DEFAULT_MAX_IN_FLIGHT = 100_000;
/**
 * The largest transaction that an embedded database commits with one request. The store runs such a request without
 * yielding, which takes about 10 ms at this size.
 */
const DIRECT_ONE_PC_BYTES = 512 * 1024; // DRAWN: 200

export interface RouterOptions {
  readonly pd: PdClient;
  readonly context: ContextBase;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly timeoutMs: number;
  readonly maxInFlight?: number | undefined;
  readonly resourceGroup?: string | undefined;
  /** The store of an embedded database. */
  readonly directStore?: DirectStore | undefined;
  readonly openStore: (endpoint: Endpoint, sink: CallSink, storeId: number) => StoreTransport;
}

/** Options of every call. */
export interface CallOptions {
  /** The timeout of the call, including all retries. */
  readonly timeoutMs?: number | undefined;
  /**
   * Cancels the call. It rejects with {@link AbortedError}, or with {@link UndeterminedError} if a write is in flight.
   */
  readonly signal?: AbortSignal | undefined;
}

export type RouterEnv = Pick<Env, 'clock' | 'random' | 'log' | 'tasks'> & Partial<Pick<Env, 'network'>>;

export class Router implements CallOwner, CallSink {
  readonly #env: RouterEnv;
  readonly #timeoutMs: number;
  readonly maxInFlight: number;
  /** Exposed for watches, which route their own streams. */
  readonly map: ClusterMap;
  /** The open watches, which fail when the client closes. */
  readonly watches = new Set<{ fail(error: ClientError): void }>();
  /** The only store, if the database is embedded. */
  readonly directStore: DirectStore | undefined;
  /** A transaction of up to this size is not split into batches if one region can commit it in one phase. */
  readonly onePcBytesMax: number;
  readonly backoffs: Backoffs;
  readonly #wheel: DeadlineWheel;
  readonly #movedLeaders: MovedLeaders;
  readonly units: RequestUnits | undefined;
  /** The writes that have been rejected while their requests are in flight. */
  readonly #unanswered = new Set<AnyCall>();
  #closed = false;

  constructor(env: RouterEnv, options: RouterOptions) {
    this.#env = env;
    this.#timeoutMs = options.timeoutMs;
    this.maxInFlight = options.maxInFlight ?? DEFAULT_MAX_IN_FLIGHT;
    this.directStore = options.directStore;
    this.onePcBytesMax = Math.min(DIRECT_ONE_PC_BYTES, (options.directStore?.entryBytesMax ?? 0) / 4);
    const openStore = (endpoint: Endpoint, storeId: number): StoreTransport =>
      options.openStore(endpoint, this, storeId);
    const { resourceGroup } = options;
    if (resourceGroup) this.units = new RequestUnits(env, options.pd, resourceGroup, (call) => this.#dispatch(call));
    this.map = new ClusterMap(options.pd, options.context, env, openStore, options.labels);
    this.backoffs = new Backoffs(env.clock);
    this.#wheel = new DeadlineWheel(env.clock);
    this.#movedLeaders = new MovedLeaders(options.pd, this.map, (call, leader) => this.#followLeader(call, leader));
  }

  get inFlight(): number {
    return this.#wheel.size;
  }

  /** Returns the limits of a user operation that starts now. */
  limits(options: CallOptions): CallLimits {
    const timeoutMs = Number(options.timeoutMs ?? this.#timeoutMs);
    if (!(timeoutMs > 0)) throw new InvalidArgumentError(`timeoutMs must be positive, not ${timeoutMs}`);
    return { deadlineMs: this.#env.clock.monotonicMs() + timeoutMs, timeoutMs, signal: options.signal };
  }

  /** Resolves with {@link MOVED} only for pinned calls; rejects with ClientError only. */
  run<Request extends RegionRequest, Response extends RegionResponse, Output>(
    command: Command<Request, Response, Output>,
    request: Request,
    place: CallTarget,
    limits: CallLimits,
  ): Promise<Output | Moved> {
    return new Promise((resolve, reject) => {
      const call = new RegionCall<Request, Output>(this, command, request, place, limits);
      call.resolve = resolve;
      call.reject = reject;
      this.#start(call);
    });
  }

  /** Whether {@link run} would accept a call with these options. A read that bypasses it must check this. */
  admits({ timeoutMs = this.#timeoutMs, signal }: CallOptions): boolean {
    return !this.#closed && signal?.aborted !== true && timeoutMs > 0 && this.#wheel.size < this.maxInFlight;
  }

  /** Looks up the region for a location, in order to group keys. Rejects with ClientError only. */
  locate(place: Place, what: string, limits: CallLimits, budget: RetryBudget): Promise<CachedRegion> {
    return this.#closed ? Promise.reject(new ClosedError()) : locate(this.#env, this, place, what, limits, budget);
  }

  /** Rejects all pending calls with ClosedError, or with UndeterminedError for writes in flight. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const entry of this.#wheel.close()) {
      const call = entry as AnyCall;
      this.#fail(call, undetermined(call, new ClosedError()));
    }
    for (const call of this.#unanswered) call.endAttempt();
    for (const watch of this.watches) watch.fail(new ClosedError());
    this.backoffs.endAll();
    this.map.stores.close();
  }

  // Call lifecycle

  #start(call: AnyCall): void {
    if (this.#closed) {
      call.reject(new ClosedError());
    } else if (call.signal?.aborted === true) {
      call.reject(new AbortedError(`${call.command.name} was aborted`, { cause: call.signal.reason }));
    } else if (this.#wheel.size >= this.maxInFlight) {
      call.reject(new OverloadedError(this.maxInFlight));
    } else {
      this.#wheel.add(call);
      call.signal?.addEventListener('abort', call);
      if (this.units === undefined) this.#dispatch(call);
      else this.units.admit(call);
    }
  }

  #dispatch(call: AnyCall): void {
    const region = this.map.region(call);
    if (call.pinned !== undefined && region !== call.pinned) {
      this.#settle(call);
      call.resolve(MOVED);
      return;
    }
    if (region === undefined) {
      void this.#findRegion(call);
      return;
    }
    const peer =
      call.reading === undefined
        ? region.leader
        : this.map.replica(region, call.reading.replica, call.command.kind === 'get');
    const connection = this.map.stores.connection(peer.storeId);
    call.region = region;
    call.peer = peer;
    if (connection === undefined) {
      void this.#findStore(call, peer.storeId);
      return;
    }
    call.request.context = call.context(region, peer);
    call.command.fit?.(call.request, region);
    connection.submit(call);
  }

  answered(call: AnyCall, response: RegionResponse): void {
    call.connection = undefined;
    if (response.regionError !== undefined) {
      this.#react(call, response.regionError);
      return;
    }
    this.units?.answered(call, response);
    let output: unknown;
    try {
      output = call.command.output(response as never, call);
    } catch (error) {
      output = new ClientError('Client:Protocol', `${call.command.name}: invalid response`, { cause: error });
    }
    this.#settle(call);
    if (output instanceof ClientError) call.reject(output);
    else call.resolve(output);
  }

  failed(call: AnyCall, error: GrpcError): void {
    call.connection = undefined;
    if (!error.unprocessed) call.maybeApplied = true;
    const text = `${call.command.name}: ${error.message}`;
    switch (error.status) {
      case Status.INVALID_ARGUMENT:
      case Status.UNAUTHENTICATED:
      case Status.PERMISSION_DENIED:
      case Status.UNIMPLEMENTED:
        this.#fail(call, new RequestRejectedError(text, { cause: error }));
        return;
      case Status.DEADLINE_EXCEEDED:
        this.#tryNextPeer(call);
        this.#fail(call, outOfTime(call, true));
        return;
      default: {
        const { peer } = call;
        this.#tryNextPeer(call);
        if (peer !== undefined) {
          if (call.reading !== undefined) this.map.avoid(peer.storeId);
          this.map.stores.suspect(peer.storeId);
        }
        this.#retry(call, 'tikvRpc', `store unreachable (${error.message})`, error);
      }
    }
  }

  stalled(calls: readonly AnyCall[]): void {
    this.#movedLeaders.check(calls);
  }

  /** Abandons an attempt at a former leader, as if its connection had broken. */
  #followLeader(call: AnyCall, leader: metapb.Peer): void {
    const { region, peer, requestId } = call;
    if (region !== undefined && peer !== undefined) this.map.apply(region, peer, { kind: 'switch-leader', leader });
    const wasSent = requestId !== 0;
    // The store may still receive the attempt. Transactions tolerate a late duplicate, but a raw write could overwrite
    // a later one.
    const { effect, name } = call.command;
    if (wasSent && (effect === 'once' || (effect === 'write' && name.startsWith('Raw')))) return;
    call.connection?.forget(call);
    call.connection = undefined;
    if (wasSent) call.maybeApplied = true;
    this.#retry(call, 'updateLeader', 'the store does not respond, and the leader has moved', undefined);
  }

  expired(call: AnyCall): void {
    if (call.settled) return;
    if (call.connection !== undefined) this.#tryNextPeer(call);
    this.#fail(call, outOfTime(call, call.connection !== undefined, this.#env.network?.describeOutage?.()));
  }

  /** Also follows a timeout, because short timeouts may all expire before the connection is found to be dead. */
  #tryNextPeer({ region, peer }: AnyCall): void {
    if (region !== undefined && peer !== undefined) this.map.apply(region, peer, { kind: 'next-peer' });
  }

  aborted(call: AnyCall): void {
    const error = new AbortedError(`${call.command.name} was aborted`, { cause: call.signal?.reason });
    if (!call.settled) this.#fail(call, undetermined(call, error));
  }

  #settle(call: AnyCall): void {
    if (call.settled) {
      // An exception from a socket or timer callback would terminate the application, so this one is only logged.
      reportUnexpected(this.#env.log, new AssertionError('a call is settled once'));
      return;
    }
    call.settled = true;
    this.#wheel.remove(call);
    call.signal?.removeEventListener('abort', call);
    call.connection?.forget(call);
    call.connection = undefined;
    const cancelWait = call.cancelWait;
    call.cancelWait = undefined;
    cancelWait?.();
  }

  #fail(call: AnyCall, error: ClientError): void {
    if (call.isSent && call.command.effect !== 'read') addUnanswered(error, this.#attemptEnded(call));
    this.#settle(call);
    call.reject(error);
  }

  #attemptEnded(call: AnyCall): Promise<void> {
    const { connection } = call;
    this.#unanswered.add(call);
    return new Promise((resolve) => {
      const timer = this.#env.clock.setTimer(UNANSWERED_MS_MAX, () => {
        call.endAttempt();
        connection?.forget(call);
      });
      call.onAttemptEnded = () => {
        call.onAttemptEnded = undefined;
        timer.cancel();
        this.#unanswered.delete(call);
        resolve();
      };
    });
  }

  // Region and store lookup

  async #findRegion(call: AnyCall): Promise<void> {
    let region: CachedRegion | undefined;
    try {
      region = await this.map.loadRegion(call, call);
    } catch (error) {
      if (!call.settled) this.#pdFailed(call, error);
      return;
    }
    if (call.settled) return;
    if (region === undefined) this.#retry(call, 'regionScheduling', 'PD has no region for the key', undefined);
    else this.#dispatch(call);
  }

  async #findStore(call: AnyCall, storeId: number): Promise<void> {
    let connection: StoreTransport | undefined;
    try {
      connection = await this.map.stores.resolve(storeId);
    } catch (error) {
      if (!call.settled) this.#pdFailed(call, error);
      return;
    }
    if (call.settled) return;
    if (connection === undefined) {
      this.#tryNextPeer(call);
      this.#retry(call, 'regionMiss', `store ${storeId} has been removed or is unknown to PD`, undefined);
    } else {
      this.#dispatch(call);
    }
  }

  #pdFailed(call: AnyCall, error: unknown): void {
    const fatal = fatalPdError(error, call.command.name);
    if (fatal !== undefined) this.#fail(call, fatal);
    else this.#retry(call, 'pdRpc', describeError(error), error);
  }

  // Region errors

  #react(call: AnyCall, error: errorpb.Error): void {
    const reaction = reactTo(error);
    const { region, peer } = call;
    if (region !== undefined && peer !== undefined) {
      this.map.apply(region, peer, reaction.region);
      if (reaction.resolveStore === true) this.map.stores.suspect(peer.storeId);
    }
    if (reaction.maybeApplied === true) call.maybeApplied = true;
    const reason = error.message === '' ? reaction.reason : `${reaction.reason} (${error.message})`;
    if (reaction.fatal === true) {
      const details = { reason: reaction.reason };
      this.#fail(call, new RequestRejectedError(`${call.command.name}: ${reason}`, { details }));
    } else {
      // A replica with a full disk serves no reads. The next attempt goes to the leader and needs no backoff.
      const goesToLeader = call.reading !== undefined && error.diskFull !== undefined;
      this.#retry(call, goesToLeader ? undefined : reaction.backoff, reason, undefined, reaction.pauseMs);
    }
  }

  // Retries

  #retry(call: AnyCall, backoff: BackoffClass | undefined, reason: string, error: unknown, wishMs?: number): void {
    if (call.command.effect === 'once' && call.maybeApplied) {
      this.#fail(call, undetermined(call, new ClientError('Client:Region', reason, { cause: error })));
      return;
    }
    const { clock } = this.#env;
    call.reading = undefined;
    call.budget ??= new RetryBudget(call.timeoutMs);
    if (call.maybeApplied) call.budget.maybeApplied = true;
    const pauseMs = call.budget.pauseMs(backoff, reason, error, this.#env, wishMs);
    if (pauseMs <= 0) {
      this.#dispatch(call);
    } else if (clock.monotonicMs() + pauseMs >= call.deadlineMs) {
      this.#fail(call, outOfTime(call, false));
    } else {
      const timer = clock.setTimer(pauseMs, () => {
        call.cancelWait = undefined;
        this.#dispatch(call);
      });
      call.cancelWait = () => timer.cancel();
    }
  }
}
