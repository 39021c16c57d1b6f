/**
 * Runs operations on many keys or on ranges. An operation is split by region into sub-requests (`Piece`), which run
 * with bounded concurrency. A sub-request whose region has changed, for example by a split, is regrouped.
 *
 * All sub-requests share one deadline and one retry budget. After the first failure no new ones start, and the
 * operation rejects only when those in flight have finished, so that nothing happens after the error is reported.
 */

import { compareBytes, isBeforeEnd, type KeySpan } from '@tessera/base';
import { ClientError, UndeterminedError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import { addUnanswered, unansweredOf } from '../common/unanswered.ts';
import { RetryBudget } from './budget.ts';
import {
  type CallLimits,
  type CallTarget,
  type Command,
  type ContextExtra,
  MOVED,
  type Moved,
  type RegionRequest,
  type RegionResponse,
  type ReplicaChoice,
} from './call.ts';
import type { CachedRegion } from './region-cache.ts';
import type { Router } from './router.ts';
import { visitRegions } from './visit-regions.ts';

/** The default number of sub-requests in flight per operation. They share frames and need no extra connections. */
export const CONCURRENCY = 16; // DRAWN: 2, 4

/** Describes how an operation is split and sent. `Item` is a key, a key-value pair or a range. */
export interface FanOut<Item, Output> {
  /** Splits `items` into sub-requests of one region each. It is called again for a sub-request whose region changed. */
  readonly cut: (items: readonly Item[], limits: OperationLimits) => Promise<Piece<Item>[]>;
  readonly send: (piece: Piece<Item>, limits: OperationLimits) => Promise<Output | Moved>;
}

/** Call limits with the retry budget that all sub-requests of an operation share. */
export type OperationLimits = CallLimits & { readonly budget: RetryBudget };

export interface Piece<Item> {
  readonly region: CachedRegion;
  readonly items: readonly Item[];
  /** Whether further items of the region did not fit. */
  isFull?: boolean;
}

export function operationLimits(limits: CallLimits): OperationLimits {
  return { ...limits, budget: limits.budget ?? new RetryBudget(limits.timeoutMs) };
}

/** Splits and runs an operation. The outputs are in no particular order. */
async function fanOut<Item, Output>(
  operation: FanOut<Item, Output>,
  items: readonly Item[],
  callLimits: CallLimits,
): Promise<Output[]> {
  const limits = operationLimits(callLimits);
  return runPieces(operation, await operation.cut(items, limits), limits);
}

/** Runs the sub-requests and consumes the array `pieces`. The outputs are in no particular order. */
export async function runPieces<Item, Output>(
  operation: FanOut<Item, Output>,
  pieces: Piece<Item>[],
  limits: OperationLimits,
  concurrency: number = CONCURRENCY,
): Promise<Output[]> {
  while (pieces.length === 1) {
    const piece = pieces.pop() as Piece<Item>;
    const output = await operation.send(piece, limits);
    if (output !== MOVED) return [output];
    pieces.push(...(await operation.cut(piece.items, limits)));
  }
  const outputs: Output[] = [];
  const failures: unknown[] = [];
  const work = async (): Promise<void> => {
    for (let piece = pieces.pop(); piece !== undefined && failures.length === 0; piece = pieces.pop()) {
      const output = await operation.send(piece, limits);
      if (output === MOVED) pieces.push(...(await operation.cut(piece.items, limits)));
      else outputs.push(output);
    }
  };
  const workers = Array.from({ length: Math.min(concurrency, pieces.length) }, () =>
    work().catch((error: unknown) => {
      failures.push(error);
    }),
  );
  await Promise.all(workers);
  throwFirst(failures);
  return outputs;
}

function throwFirst(failures: readonly unknown[]): void {
  for (const failure of failures.slice(1)) addUnanswered(failures[0], unansweredOf(failure));
  if (failures.length > 0) throw failures[0];
}

/** Runs only the sub-request that contains the item for which `isFirst` is true. The rest remains in `pieces`. */
export async function runFirst<Item, Output>(
  operation: FanOut<Item, Output>,
  pieces: Piece<Item>[],
  isFirst: (item: Item) => boolean,
  limits: OperationLimits,
): Promise<Output> {
  for (;;) {
    const index = pieces.findIndex(({ items }) => items.some(isFirst));
    const [piece] = pieces.splice(index, 1) as [Piece<Item>];
    const output = await operation.send(piece, limits);
    if (output !== MOVED) return output;
    pieces.push(...(await operation.cut(piece.items, limits)));
  }
}

/** Extracts the store key of an item and its size in a request. */
export interface Measure<Item> {
  readonly key: (item: Item) => Uint8Array;
  readonly sizeBytes: (item: Item) => number;
}

export interface StorePair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export const KEY: Measure<Uint8Array> = { key: (key) => key, sizeBytes: (key) => key.length };
export const PAIR: Measure<StorePair> = {
  key: ({ key }) => key,
  sizeBytes: ({ key, value }) => key.length + value.length,
};

/** The limits of one batch request in the official clients: 16 KiB of keys and values, and 512 keys. */
export const BATCH_BYTES = 16 * 1024; // DRAWN: 100, 1000
export const BATCH_KEYS = 512; // DRAWN: 2, 8

/** Groups items by region, and then splits each group into batches. */
async function cutKeys<Item>(
  router: Router,
  keys: KeySpace,
  what: string,
  items: readonly Item[],
  measure: Measure<Item>,
  limits: OperationLimits,
): Promise<Piece<Item>[]> {
  // In key order, one PD request also fetches the regions of the following keys.
  const sorted = items.toSorted((a, b) => compareBytes(measure.key(a), measure.key(b)));
  const pieces: Piece<Item>[] = [];
  let region: CachedRegion | undefined;
  /** The end of `region` as a store key, which saves encoding every key. */
  let end = keys.end;
  let batch: Item[] = [];
  let bytes = 0;
  for (const item of sorted) {
    const key = measure.key(item);
    const sizeBytes = measure.sizeBytes(item);
    const moved = region === undefined || !isBeforeEnd(key, end);
    if (moved || batch.length === BATCH_KEYS || (batch.length > 0 && bytes + sizeBytes > BATCH_BYTES)) {
      if (moved) {
        const place = { key: keys.regionKey(key), ahead: '' };
        region = router.map.region(place) ?? (await router.locate(place, what, limits, limits.budget));
        end = keys.endOf(region.end);
      } else (pieces.at(-1) as Piece<Item>).isFull = true;
      batch = [];
      bytes = 0;
      pieces.push({ region: region as CachedRegion, items: batch });
    }
    batch.push(item);
    bytes += sizeBytes;
  }
  return pieces;
}

/** The store keys in `[start, end)`. An empty end means unbounded. */
export interface StoreRange extends KeySpan {
  /** In a reverse scan, the start boundary of the region read last. It may differ from the encoding of `end`. */
  readonly border?: string;
}

/** Splits ranges at region boundaries. */
export async function cutAtRegions(
  router: Router,
  keys: KeySpace,
  what: string,
  ranges: readonly StoreRange[],
  limits: OperationLimits,
): Promise<Piece<StoreRange>[]> {
  const pieces: Piece<StoreRange>[] = [];
  for (const range of ranges) {
    const end = range.end.length === 0 ? '' : keys.regionKey(range.end);
    let start = range.start;
    for (;;) {
      const region = await router.locate({ key: keys.regionKey(start), ahead: end }, what, limits, limits.budget);
      const last = region.end === '' || (end !== '' && end <= region.end);
      const border = last ? range.end : keys.endOf(region.end);
      pieces.push({ region, items: [{ start, end: border }] });
      if (last) break;
      start = border;
    }
  }
  return pieces;
}

/** The router, key encoding and additional context for a group of requests. */
export interface Route {
  readonly router: Router;
  readonly keys: KeySpace;
  readonly extra?: ContextExtra | undefined;
  readonly reading?: ReplicaChoice | undefined;
}

/** Builds an operation on keys, key-value pairs or mutations. `send` receives the location of its sub-request. */
export function keyedFanOut<Item, Output>(
  { router, keys, extra, reading }: Route,
  what: string,
  measure: Measure<Item>,
  send: (items: readonly Item[], place: CallTarget, limits: OperationLimits) => Promise<Output | Moved>,
): FanOut<Item, Output> {
  return {
    cut: (rest, within) => cutKeys(router, keys, what, rest, measure, within),
    send: ({ items, region, isFull }, within) => {
      const key = keys.regionKey(measure.key(items[0] as Item));
      const sizeBytes = items.reduce((sum, item) => sum + measure.sizeBytes(item), 0);
      return send(items, { key, pinned: region, sizeBytes, isFull, extra, reading }, within);
    },
  };
}

/** Runs a command on items that have keys, split by region and by size. */
export function fanOutKeys<Item, Request extends RegionRequest, Response extends RegionResponse, Output>(
  route: Route,
  command: Command<Request, Response, Output>,
  measure: Measure<Item>,
  request: (items: readonly Item[]) => Request,
  items: readonly Item[],
  limits: CallLimits,
): Promise<Output[]> {
  const { router } = route;
  const operation = keyedFanOut<Item, Output>(route, command.name, measure, (piece, place, within) =>
    router.run(command, request(piece), place, within),
  );
  return fanOut(operation, items, limits);
}

/** The output of a batch get. `last` is set if the response has ended early, and is the last key that it covers. */
export interface BatchPage {
  readonly last: Uint8Array | undefined;
}

/** Like {@link fanOutKeys}, for a batch get, which continues with the keys that did not fit into a response. */
export async function fanOutGets<
  Request extends RegionRequest,
  Response extends RegionResponse,
  Output extends BatchPage,
>(
  route: Route,
  command: Command<Request, Response, Output>,
  request: (keys: readonly Uint8Array[]) => Request,
  keys: readonly Uint8Array[],
  limits: CallLimits,
): Promise<Output[]> {
  const left: Uint8Array[] = [];
  const operation = keyedFanOut<Uint8Array, Output>(route, command.name, KEY, async (piece, place, within) => {
    const output = await route.router.run(command, request(piece), place, within);
    const last = output === MOVED ? undefined : output.last;
    // The keys of a sub-request are sorted.
    if (last !== undefined) left.push(...piece.filter((key) => compareBytes(key, last) > 0));
    return output;
  });
  const outputs = await fanOut(operation, keys, limits);
  while (left.length > 0) for (const output of await fanOut(operation, left.splice(0), limits)) outputs.push(output);
  return outputs;
}

/**
 * Like {@link fanOutKeys}, for a raw write. A regrouped sub-request is a new call, which does not know that an earlier
 * attempt may have taken effect. Only the shared budget does.
 */
export async function fanOutWrite<Item, Request extends RegionRequest, Response extends RegionResponse, Output>(
  route: Route,
  command: Command<Request, Response, Output>,
  measure: Measure<Item>,
  request: (items: readonly Item[]) => Request,
  items: readonly Item[],
  callLimits: CallLimits,
): Promise<void> {
  const limits = operationLimits(callLimits);
  try {
    await fanOutKeys(route, command, measure, request, items, limits);
  } catch (error) {
    if (!limits.budget.maybeApplied || !(error instanceof ClientError) || error instanceof UndeterminedError)
      throw error;
    throw new UndeterminedError(`${command.name}: outcome unknown (${error.message})`, { cause: error });
  }
}

/** A store time-slices these requests, so more of them would only wait there. */
const REGIONS_PER_STORE = 64; // DRAWN: 1
/** One thread handles all responses, so more stores than this share the requests in flight. */
const FULL_STORES_MAX = 4;
/** An operation on a range leaves most of the client's `maxInFlight` to other calls. */
const IN_FLIGHT_SHARE = 1 / 32;

/** Calls `send` for the part of the range in each region, on all stores at once. The outputs are in no particular order. */
export async function visitRange<Output>(
  { router, keys }: Route,
  what: string,
  range: StoreRange,
  limits: OperationLimits,
  send: (part: StoreRange, region: CachedRegion) => Promise<Output | Moved>,
  perStore: number = REGIONS_PER_STORE,
): Promise<Output[]> {
  const outputs: Output[] = [];
  const failures = await visitRegions(await cutAtRegions(router, keys, what, [range], limits), {
    storeOf: ({ region }) => region.leader.storeId,
    perStore,
    total: Math.max(CONCURRENCY, Math.min(FULL_STORES_MAX * perStore, router.maxInFlight * IN_FLIGHT_SHARE)),
    visit: async ([{ region, items }]) => {
      const output = await send(items[0] as StoreRange, region);
      if (output === MOVED) return await cutAtRegions(router, keys, what, items, limits);
      outputs.push(output);
      return [];
    },
  });
  throwFirst(failures);
  return outputs;
}

/** Runs a command on a range, split at region boundaries. */
export function fanOutRange<Request extends RegionRequest, Response extends RegionResponse, Output>(
  { router, keys, extra }: Route,
  command: Command<Request, Response, Output>,
  request: (range: StoreRange) => Request,
  range: StoreRange,
  limits: CallLimits,
): Promise<Output[]> {
  const within = operationLimits(limits);
  return visitRange<Output>({ router, keys }, command.name, range, within, (part, pinned) =>
    router.run(command, request(part), { key: keys.regionKey(part.start), pinned, extra }, within),
  );
}
