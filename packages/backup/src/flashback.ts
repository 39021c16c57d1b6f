/**
 * Takes a running cluster, or a range of it, back to an older moment, in place (`KvPrepareFlashbackToVersion`, `KvFlashbackToVersion`):
 *
 *   all regions refuse everybody else -> a commit timestamp above whatever was read -> each region writes its old versions and serves again
 *
 * What was done until a crash stays done: the same call goes on. Until it has, regions that were prepared refuse reads and writes.
 */

import type { Client } from '@tessera/client';
import {
  FlashbackToVersionRequest,
  type FlashbackToVersionResponse,
  PrepareFlashbackToVersionRequest,
  type PrepareFlashbackToVersionResponse,
} from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { Progress } from './back-up.ts';
import { BulkCluster, type LedRegion, Retry, type UserRange } from './bulk-cluster.ts';
import { BulkError } from './bulk-error.ts';
import { checkNotDeletedAfter } from './range-deletions.ts';
import { later, least } from './ranges.ts';
import { SafePoint } from './safe-point.ts';

const REGIONS_AT_ONCE = 8;
/** A region of 100 MiB whose every value changed takes some seconds. */
const CALL_TIMEOUT_MS = 600_000;

export interface FlashbackOptions {
  /** The moment to go back to. */
  readonly version: bigint;
  readonly range?: UserRange | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Regions, each counted twice: when it is prepared, and when it is done. */
  readonly progress?: ((done: Progress) => void) | undefined;
}

export interface FlashbackResult {
  readonly regions: number;
  /** From which on the old values are seen. */
  readonly commitTs: bigint;
}

export async function flashback(client: Client, options: FlashbackOptions): Promise<FlashbackResult> {
  const cluster = new BulkCluster(client);
  try {
    return await new Flashback(cluster, options).run();
  } finally {
    cluster.close();
  }
}

type Outcome = { readonly regionError: { readonly message: string } | undefined; readonly error: string };
type Step = (found: LedRegion, range: UserRange) => Promise<Outcome>;

/** Several ranges lead to one region when it was merged since they were cut. They share one call, until that fails. */
function oncePerRegion(step: Step): Step {
  const calls = new Map<string, Promise<Outcome>>();
  return (found, range) => {
    const id = `${found.region.id}/${found.region.regionEpoch?.version}`;
    const known = calls.get(id);
    if (known !== undefined) return known;
    const call = step(found, range);
    calls.set(id, call);
    const forget = (): boolean => calls.delete(id);
    call.then(({ regionError }) => regionError !== undefined && forget(), forget);
    return call;
  };
}

class Flashback {
  readonly #cluster: BulkCluster;
  readonly #options: FlashbackOptions;
  readonly #range: UserRange;
  #done = 0;
  #total = 0;

  constructor(cluster: BulkCluster, options: FlashbackOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#range = options.range ?? cluster.client.world.range(false);
  }

  async run(): Promise<FlashbackResult> {
    const { pd } = this.#cluster.client;
    const { version } = this.#options;
    const startTs = await pd.getTimestamp();
    if (version >= startTs) throw new BulkError('Backup:Refused', 'the moment to go back to has not been yet');
    await using safePoint = await SafePoint.hold(this.#cluster.client, version);
    await checkNotDeletedAfter(this.#cluster.client, this.#range, version, {
      what: 'cannot flash back to',
      advice: 'Choose a later timestamp or a prefix outside this range, or restore a backup.',
    }).catch(async (error: unknown) => {
      await safePoint.end(false);
      throw error;
    });
    const ranges = await this.#cluster.partsOf(this.#range, false);
    this.#total = ranges.length * 2;
    await this.#all(ranges, (found, range) => this.#prepare(found, range, startTs));
    // Whoever reads from now on is refused, so it is above all reads.
    const commitTs = await pd.getTimestamp();
    await this.#all(ranges, (found, range) => this.#finish(found, range, startTs, commitTs));
    // A deletion may have reached a region between the first check and the region's preparation.
    await checkNotDeletedAfter(this.#cluster.client, this.#range, version, {
      what: 'the flashback has finished, but could not return all keys to',
      advice: 'Restore this range from a backup.',
    }).finally(() => safePoint.end(false));
    return { regions: ranges.length, commitTs };
  }

  async #all(ranges: readonly UserRange[], step: Step): Promise<void> {
    const once = oncePerRegion(step);
    const queue = ranges[Symbol.iterator]();
    const failed = new AbortController();
    const work = async (): Promise<void> => {
      for (const range of queue) {
        failed.signal.throwIfAborted();
        this.#options.signal?.throwIfAborted();
        await this.#one(range, once);
        this.#done++;
        this.#options.progress?.({ done: this.#done, total: this.#total, bytes: 0 });
      }
    };
    const workers = Array.from({ length: Math.min(REGIONS_AT_ONCE, ranges.length) }, () =>
      work().catch((error) => failed.abort(error)),
    );
    await Promise.all(workers);
    failed.signal.throwIfAborted();
  }

  /** All regions that the range has by now, each with all that goes back of it: it serves others as soon as one call has ended. */
  async #one({ startKey, endKey }: UserRange, step: Step): Promise<void> {
    const { client } = this.#cluster;
    let at: Uint8Array | undefined = startKey;
    while (at !== undefined) {
      const from: Uint8Array = at;
      at = await this.#cluster.retrying(
        'a region was not taken back',
        async () => {
          const found = await this.#cluster.regionOf(from, false);
          if (found === undefined) throw new Retry('PD knows no leader of a region');
          const keyOf = (border: Uint8Array): Uint8Array => client.world.keyOfBorder(border, false);
          const end = least(keyOf(found.region.endKey), this.#range.endKey);
          const start = later(keyOf(found.region.startKey), this.#range.startKey);
          const { regionError, error } = await step(found, { startKey: start, endKey: end });
          if (regionError !== undefined) throw new Retry(regionError.message);
          if (error !== '') throw new BulkError('Backup:Failed', `region ${found.region.id}: ${error}`);
          const isLast = end.length === 0 || (endKey.length > 0 && Buffer.compare(end, endKey) >= 0);
          return isLast ? undefined : end;
        },
        this.#options.signal,
      );
    }
  }

  #prepare(found: LedRegion, range: UserRange, startTs: bigint): Promise<PrepareFlashbackToVersionResponse> {
    const init = { context: this.#context(found), ...range, startTs, version: this.#options.version };
    const request = PrepareFlashbackToVersionRequest.decode(PrepareFlashbackToVersionRequest.encode(init));
    return this.#call(found, Tikv.KvPrepareFlashbackToVersion, request);
  }

  #finish(found: LedRegion, range: UserRange, startTs: bigint, commitTs: bigint): Promise<FlashbackToVersionResponse> {
    const init = { context: this.#context(found), ...range, startTs, commitTs, version: this.#options.version };
    const request = FlashbackToVersionRequest.decode(FlashbackToVersionRequest.encode(init));
    return this.#call(found, Tikv.KvFlashbackToVersion, request);
  }

  #context({ region, leader }: LedRegion) {
    const { apiVersion } = this.#cluster.client.world;
    return { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader, apiVersion };
  }

  async #call<Q, R>({ leader }: LedRegion, method: { readonly path: string }, request: Q): Promise<R> {
    try {
      const store = await this.#cluster.store(leader.storeId);
      return (await store.unary(method as never, request as never, { timeoutMs: CALL_TIMEOUT_MS })) as R;
    } catch (error) {
      if (error instanceof BulkError) throw error;
      this.#cluster.doubt(leader.storeId);
      throw new Retry(error);
    }
  }
}
