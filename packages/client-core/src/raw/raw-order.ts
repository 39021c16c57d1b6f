/**
 * Orders raw calls by latches (`common/latches.ts`), and batches the puts, deletes and gets that wait for one key.
 *
 * A write that is granted its latch also sends the calls behind it. They stay in the queue, and find their results when
 * they reach its head. A batch takes effect at one instant, so a get in it returns the value of the write before it. In API
 * V1, one RawBatchPut carries all values in order, and a watch reports each. That is impossible for deletes, and in API V2,
 * where the values would share one version. There, a write is batched only with the gets behind it.
 */
import { copyBytes } from '@tessera/base';
import type { Clock } from '@tessera/env';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { type CallbackGuard, strayCall } from '../common/callback-guard.ts';
import { type ClientError, OverloadedError, RequestRejectedError, UndeterminedError } from '../common/errors.ts';
import { type CallKeys, type Latch, Latches, type Payload, withinLimits } from '../common/latches.ts';
import { addUnanswered, unansweredOf } from '../common/unanswered.ts';
import type { CallLimits } from '../routing/call.ts';
import type { Route } from '../routing/fan-out.ts';
import { throwDetermined } from '../routing/outcome.ts';
import type { CallOptions } from '../routing/router.ts';
import type { RawCommands } from './raw-commands.ts';

/** The limits of one batch. The size is an eighth of the default `raft-entry-max-size`. */
const BATCH_CALLS_MAX = 1024; // DRAWN: 2, 3
const BATCH_BYTES_MAX = 1024 * 1024; // DRAWN: 200
/** Each such pair of a `batchPut` becomes a call of its own. */
const HOT_PAIRS_MAX = 16;

/** The request of a get, a put or a delete. Only writes have `forCas`, and only puts have a value. */
export interface PointRequest {
  readonly key: Uint8Array;
  readonly cf: string;
  readonly forCas?: boolean;
  readonly value?: Uint8Array | undefined;
  readonly ttl?: number | undefined;
}

interface PointCall extends Payload {
  readonly request: PointRequest;
  readonly limits: CallLimits;
  /** It is `rejected` if no write of the batch has taken effect, and each call must run alone. */
  batch: { readonly sent: Promise<void>; error?: ClientError } | 'rejected' | undefined;
  /** What a get in a batch returns. */
  result: Uint8Array | undefined;
}

const isWrite = ({ forCas }: PointRequest): boolean => forCas !== undefined;
const sizeOf = ({ key, value }: PointRequest): number => key.length + (value?.length ?? 0);

export class RawOrder {
  readonly #clock: Clock;
  readonly #route: Route;
  readonly #commands: RawCommands;
  readonly #latches: Latches;
  readonly #guard: CallbackGuard;

  constructor(clock: Clock, route: Route, commands: RawCommands, guard: CallbackGuard) {
    this.#guard = guard;
    this.#clock = clock;
    this.#route = route;
    this.#commands = commands;
    this.#latches = new Latches(clock, route.router.limits({}).timeoutMs);
  }

  get waiting(): number {
    return this.#latches.waiting;
  }

  /** Returns the pairs that would make a whole `batchPut` wait, if they are few enough to be written separately. */
  hotPairs<Pair extends { readonly key: Uint8Array }>(pairs: readonly Pair[]): readonly Pair[] {
    if (!this.#latches.hasWrites) return [];
    const hot = pairs.filter(({ key }) => this.#latches.writeOf([key]) !== undefined);
    const { inFlight, maxInFlight } = this.#route.router;
    return hot.length <= HOT_PAIRS_MAX && 2 * (inFlight + this.waiting + hot.length) < maxInFlight ? hot : [];
  }

  /** Calls `send` after the earlier calls on the same store keys. A call with a `request` may be batched instead. */
  run<T>(
    kind: 'read' | 'write',
    keys: CallKeys,
    options: CallOptions,
    send: (limits: CallLimits) => Promise<T>,
    request?: PointRequest,
  ): Promise<T> {
    if (this.#guard.current !== undefined) return Promise.reject(strayCall('a method of client.raw'));
    const { router } = this.#route;
    const { waiting } = this;
    const limits = router.limits(options);
    if (router.inFlight + waiting >= router.maxInFlight) return Promise.reject(new OverloadedError(router.maxInFlight));
    const call: PointCall | undefined = request && { tags: 0, request, limits, batch: undefined, result: undefined };
    const work = (latch: Latch): Promise<T> => {
      const own = latch.creditMs === 0 ? limits : { ...limits, deadlineMs: limits.deadlineMs + latch.creditMs };
      if (call !== undefined && call.batch === undefined && latch.isWrite && this.waiting > 0) this.#batch(call, latch);
      if (typeof call?.batch !== 'object') return send(own);
      const timeoutMs = options.timeoutMs && Math.max(1, Math.ceil(own.deadlineMs - this.#clock.monotonicMs()));
      return withinLimits(this.#clock, call.batch.sent, { signal: own.signal, timeoutMs }).then(
        () => (call.batch === 'rejected' ? send(own) : (call.result as T)),
        (error: ClientError) => fail(call, error),
      );
    };
    const result = this.#latches.run(kind, keys, work, options, call);
    return call === undefined || this.waiting === waiting ? result : result.catch((error) => fail(call, error));
  }

  /** Sends `first` together with the calls behind it, if one request can carry them. */
  #batch(first: PointCall, latch: Latch): void {
    const { router, keys } = this.#route;
    const priceOf = (request: PointRequest): number => router.units?.priceOf(isWrite(request), sizeOf(request)) ?? 0;
    const takesPuts = keys.apiVersion !== kvrpcpb.APIVersion.V2 && first.request.value !== undefined;
    const calls = [first];
    let unitsLeft = (router.units?.available ?? 0) - priceOf(first.request);
    let bytes = sizeOf(first.request);
    for (const { payload } of this.#latches.queueBehind(latch)) {
      const call = payload as PointCall | undefined;
      if (call === undefined || call.batch !== undefined || call.request.cf !== first.request.cf) break;
      if (isWrite(call.request) && !(takesPuts && call.request.value !== undefined)) break;
      bytes += sizeOf(call.request);
      unitsLeft -= priceOf(call.request);
      if (unitsLeft < 0 || bytes > BATCH_BYTES_MAX || calls.push(call) === BATCH_CALLS_MAX) break;
    }
    if (calls.length === 1) return;
    const batch: PointCall['batch'] = { sent: this.#send(calls) };
    batch.sent.catch((error: ClientError) => (batch.error = error));
    for (const call of calls) call.batch = batch;
  }

  async #send(calls: readonly PointCall[]): Promise<void> {
    const { router, keys } = this.#route;
    const writes = calls.map(({ request }) => request).filter(isWrite);
    const { key, cf, value, ttl = 0 } = writes.at(-1) as PointRequest;
    const forCas = writes.some((write) => write.forCas);
    const target = { key: keys.regionKey(key), sizeBytes: writes.reduce((sum, write) => sum + sizeOf(write), 0) };
    // Each call observes its own signal and deadline.
    const limits = router.limits({ timeoutMs: Math.max(...calls.map((call) => call.limits.timeoutMs)) });
    try {
      if (value === undefined) await router.run(this.#commands.delete, { key, cf, forCas }, target, limits);
      else {
        const pairs = writes.map((write) => ({ key, value: write.value }));
        const ttls = writes.map((write) => write.ttl ?? 0);
        await router.run(this.#commands.batchPut, { pairs, cf, forCas, ttl, ttls }, target, limits);
      }
    } catch (error) {
      // The store may have rejected only one of the writes, or their total size.
      if (!(error instanceof RequestRejectedError)) throw error;
      for (const call of calls) call.batch = 'rejected';
      return;
    }
    const replicas = router.map.region(target)?.peers.length ?? 1;
    router.units?.payForCombined(calls.length - writes.length, (writes.length - 1) * replicas);
    let current: Uint8Array | undefined;
    for (const call of calls) {
      if (isWrite(call.request)) current = call.request.value;
      else call.result = current && copyBytes(current);
    }
  }
}

/** A call in a batch has been sent, even if it is aborted or times out before it reaches the head of the queue. */
function fail({ batch, request }: PointCall, own: ClientError): never {
  if (typeof batch !== 'object') throw own;
  const error = batch.error ?? own;
  if (!isWrite(request)) throwDetermined(error);
  if (error === batch.error || error instanceof UndeterminedError) throw error;
  const undetermined = new UndeterminedError(`outcome unknown (${error.message})`, { cause: error });
  addUnanswered(undetermined, batch.sent.catch(unansweredOf));
  throw undetermined;
}
