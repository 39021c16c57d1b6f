/**
 * Atomic raw batches, which are written as one entry in the Raft log of one region. The client verifies that all keys
 * are in one region, and verifies it again if the region splits before the request arrives.
 */

import { copyBytes } from '@tessera/base';
import { GrpcError, Status } from '@tessera/grpc';
import type * as tesserapb from '@tessera/proto/tesserapb';
import { Tessera } from '@tessera/proto/tesserapb';
import { CrossRegionError, InvalidArgumentError, RequestRejectedError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import { reserveArguments } from '../common/write-memory.ts';
import { type Command, MOVED, type RegionRequest } from '../routing/call.ts';
import { type OperationLimits, operationLimits } from '../routing/fan-out.ts';
import { type Bytes, toBytes } from '../routing/key-arguments.ts';
import type { CachedRegion } from '../routing/region-cache.ts';
import type { Router } from '../routing/router.ts';
import { type PutOptions, RAW_ATOMIC_OPTIONS, RAW_PUT_OPTIONS, type RawOptions, ttlOf } from './raw-options.ts';
import type { RawOrder } from './raw-order.ts';

/** The result of an {@link AtomicBatch}: whether it was applied, and otherwise which comparison failed. */
export type AtomicResult =
  | { readonly applied: true }
  | {
      readonly applied: false;
      /** The key of the first comparison that failed. */
      readonly key: Uint8Array;
      /** The current value of that key, or undefined if it does not exist. */
      readonly value: Uint8Array | undefined;
    };

type Request = Omit<tesserapb.RawAtomicRequestInit, 'context'> & RegionRequest;

const NAME = 'RawAtomic';

function commandOf(effect: Command<Request, tesserapb.RawAtomicResponse, tesserapb.RawAtomicResponse>['effect']) {
  const command: Command<Request, tesserapb.RawAtomicResponse, tesserapb.RawAtomicResponse> = {
    name: NAME,
    kind: undefined,
    method: Tessera.RawAtomic,
    effect,
    output: (response) => (response.error === '' ? response : new RequestRejectedError(`${NAME}: ${response.error}`)),
  };
  return command;
}

function explain(error: unknown): never {
  const { cause } = error as Error;
  if (!(cause instanceof GrpcError) || cause.status !== Status.UNIMPLEMENTED) throw error;
  throw new RequestRejectedError('this store does not support atomic batches, which are a Tessera extension to TiKV', {
    cause,
  });
}

const BLIND = commandOf('write');
const COMPARING = commandOf('once');

/**
 * Collects writes and comparisons. Create one with {@link RawClient.atomic}, and send it with {@link
 * AtomicBatch.commit}.
 */
export class AtomicBatch {
  readonly #router: Router;
  readonly #keys: KeySpace;
  readonly #order: RawOrder;
  readonly #comparisons: (tesserapb.RawComparisonInit & { readonly key: Uint8Array })[] = [];
  readonly #writes: (tesserapb.RawWriteInit & { readonly key: Uint8Array })[] = [];

  /** @internal */
  constructor(router: Router, keys: KeySpace, order: RawOrder) {
    this.#order = order;
    this.#router = router;
    this.#keys = keys;
  }

  /** Applies the writes only if `key` has this value. Pass undefined to require that the key does not exist. */
  compare(key: Bytes, value: Bytes | undefined): this {
    const storeKey = this.#keys.storeKey(toBytes(key));
    this.#comparisons.push(
      value === undefined ? { key: storeKey, absent: true } : { key: storeKey, value: toBytes(value) },
    );
    return this;
  }

  put(key: Bytes, value: Bytes, options: Pick<PutOptions, 'ttlSeconds'> = {}): this {
    RAW_PUT_OPTIONS.check('atomic.put', options);
    this.#writes.push({ key: this.#keys.storeKey(toBytes(key)), value: toBytes(value), ttl: ttlOf(options) });
    return this;
  }

  delete(key: Bytes): this {
    this.#writes.push({ key: this.#keys.storeKey(toBytes(key)), delete: true });
    return this;
  }

  /**
   * Applies all writes or none. Rejects with {@link CrossRegionError} if the keys span several regions, and with
   * {@link RequestRejectedError} on TiKV stores, which do not support atomic batches.
   */
  async commit(options: RawOptions = {}): Promise<AtomicResult> {
    RAW_ATOMIC_OPTIONS.check('atomic.commit', options);
    // The caller may add to this batch while the request is in flight.
    const [comparisons, writes] = [[...this.#comparisons], [...this.#writes]];
    const { cf = '' } = options;
    const all = [...comparisons, ...writes];
    const [first] = all;
    if (first === undefined) return { applied: true };
    const command = comparisons.length === 0 ? BLIND : COMPARING;
    const sizeBytes = all.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
    using _ = reserveArguments(this.#router.directStore, sizeBytes);
    return await this.#order.run(
      'write',
      () => all.map(({ key }) => key),
      options,
      async (callLimits) => {
        const limits = operationLimits(callLimits);
        for (;;) {
          const pinned = await this.#regionOf(all, limits);
          const request: Request = { comparisons, writes, cf };
          const place = { key: this.#keys.regionKey(first.key), sizeBytes, pinned };
          const response = await this.#router.run(command, request, place, limits).catch(explain);
          if (response !== MOVED) return this.#resultOf(response);
        }
      },
    );
  }

  async #regionOf(all: readonly { readonly key: Uint8Array }[], limits: OperationLimits): Promise<CachedRegion> {
    let region: CachedRegion | undefined;
    for (const { key } of all) {
      const regionKey = this.#keys.regionKey(key);
      if (region?.contains(regionKey) === true) continue;
      const other = await this.#router.locate({ key: regionKey }, NAME, limits, limits.budget);
      if (region !== undefined) {
        throw new CrossRegionError(this.#keys.userKey((all[0] as { key: Uint8Array }).key), this.#keys.userKey(key));
      }
      region = other;
    }
    if (region === undefined) throw new InvalidArgumentError('an atomic batch must have at least one key');
    return region;
  }

  #resultOf({ succeed, failed, absent, value }: tesserapb.RawAtomicResponse): AtomicResult {
    if (succeed) return { applied: true };
    const key = this.#comparisons[failed]?.key ?? new Uint8Array(0);
    return { applied: false, key: copyBytes(this.#keys.userKey(key)), value: absent ? undefined : copyBytes(value) };
  }
}
