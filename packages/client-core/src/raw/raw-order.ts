/**
 * Applies the call order (`common/call-order.ts`) to raw calls, and combines the puts, deletes and gets that wait for one key.
 *
 * Combined calls take effect at one instant, so a get among them returns the value of the write before it. In API V1, one
 * RawBatchPut carries all values in order, and a watch reports each. That is impossible for deletes, and in API V2, where the
 * values would share one version. There, each write is combined only with the gets behind it.
 */
import { copyBytes, latin1 } from '@tessera/base';
import type { Clock } from '@tessera/env';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { type CallKeys, CallOrder, type Combiner, type RunningCall } from '../common/call-order.ts';
import { OverloadedError, RefusedError } from '../common/errors.ts';
import type { CallLimits } from '../routing/call.ts';
import type { Route } from '../routing/fan-out.ts';
import type { CallOptions } from '../routing/router.ts';
import type { RawCommands } from './raw-commands.ts';

/** The limits of one combined request. The size is an eighth of the default `raft-entry-max-size`. */
const COMBINED_CALLS_MAX = 1024; // DRAWN: 2, 3
const COMBINED_BYTES_MAX = 1024 * 1024; // DRAWN: 200
/** Each such pair of a batch becomes a call of its own. */
const HOT_PAIRS_MAX = 16;

/** The request of a get, a put or a delete. Only writes have `forCas`, and only puts have a value. */
export interface PointRequest {
  readonly key: Uint8Array;
  readonly cf: string;
  readonly forCas?: boolean;
  readonly value?: Uint8Array | undefined;
  readonly ttl?: number | undefined;
}

const isWrite = ({ forCas }: PointRequest): boolean => forCas !== undefined;
const sizeOf = ({ key, value }: PointRequest): number => key.length + (value?.length ?? 0);

export class RawOrder implements Combiner<PointRequest> {
  readonly #route: Route;
  readonly #commands: RawCommands;
  readonly #order: CallOrder<PointRequest>;

  constructor(clock: Clock, route: Route, commands: RawCommands) {
    this.#route = route;
    this.#commands = commands;
    this.#order = new CallOrder(clock, route.router.limits({}).timeoutMs, { combiner: this });
  }

  get waiting(): number {
    return this.#order.waiting;
  }

  /** Returns the pairs of a batch that would make the whole batch wait, if they are few enough to be written separately. */
  hotPairs<Pair extends { readonly key: Uint8Array }>(pairs: readonly Pair[]): readonly Pair[] {
    if (!this.#order.hasWrites) return [];
    const hot = pairs.filter(({ key }) => this.#order.isBeingWritten(latin1(key)));
    const { inFlight, maxInFlight } = this.#route.router;
    return hot.length <= HOT_PAIRS_MAX && 2 * (inFlight + this.waiting + hot.length) < maxInFlight ? hot : [];
  }

  /** Calls `send` after the earlier calls on the same store keys. A call with a `request` may be combined instead. */
  run<T>(
    kind: 'read' | 'write',
    keys: CallKeys,
    options: CallOptions,
    send: (limits: CallLimits) => Promise<T>,
    request?: PointRequest,
  ): Promise<T> {
    const { router } = this.#route;
    const limits = router.limits(options);
    if (router.inFlight + this.waiting >= router.maxInFlight)
      return Promise.reject(new OverloadedError(router.maxInFlight));
    const work = ({ creditMs }: RunningCall): Promise<T> =>
      send(creditMs === 0 ? limits : { ...limits, deadlineMs: limits.deadlineMs + creditMs });
    return this.#order.run(kind, keys, work, options, request && { item: request });
  }

  count(queue: Iterable<PointRequest>): number {
    const requests: PointRequest[] = [];
    const { units } = this.#route.router;
    let unitsLeft = units?.available ?? 0;
    let bytes = 0;
    let isBatch = this.#route.keys.apiVersion !== kvrpcpb.APIVersion.V2;
    for (const request of queue) {
      if (isWrite(request)) {
        isBatch &&= request.value !== undefined;
        if (!isBatch && requests.length > 0) break;
      }
      bytes += sizeOf(request);
      unitsLeft -= units?.priceOf(isWrite(request), sizeOf(request)) ?? 0;
      if (unitsLeft < 0 || bytes > COMBINED_BYTES_MAX || request.cf !== (requests[0] ?? request).cf) break;
      if (requests.push(request) === COMBINED_CALLS_MAX) break;
    }
    return requests.length;
  }

  async send(requests: readonly PointRequest[], limits: CallLimits): Promise<unknown[] | undefined> {
    const { router, keys } = this.#route;
    const writes = requests.filter(isWrite);
    const { key, cf, value, ttl = 0 } = writes.at(-1) as PointRequest;
    const forCas = writes.some((write) => write.forCas);
    const target = { key: keys.regionKey(key), sizeBytes: writes.reduce((sum, write) => sum + sizeOf(write), 0) };
    try {
      if (value === undefined) await router.run(this.#commands.delete, { key, cf, forCas }, target, limits);
      else {
        const pairs = writes.map((write) => ({ key, value: write.value }));
        const ttls = writes.map((write) => write.ttl ?? 0);
        await router.run(this.#commands.batchPut, { pairs, cf, forCas, ttl, ttls }, target, limits);
      }
    } catch (error) {
      // The store may have rejected only one of the writes, or their total size.
      if (error instanceof RefusedError) return undefined;
      throw error;
    }
    const replicas = router.map.region(target)?.peers.length ?? 1;
    router.units?.payForCombined(requests.length - writes.length, (writes.length - 1) * replicas);
    let current: Uint8Array | undefined;
    return requests.map((request) => {
      if (!isWrite(request)) return current && copyBytes(current);
      current = request.value;
      return undefined;
    });
  }
}
