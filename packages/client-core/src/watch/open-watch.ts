/** Validates the options of a watch and starts its watcher. */

import { isBeforeEnd, prefixEnd } from '@tessera/base';
import { composeTimestamp, physicalMsOf, RAW_KEY_BYTE } from '@tessera/codec';
import type { Env } from '@tessera/env';
import { AbortedError, InvalidArgumentError, OverloadedError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import { BOUNDS, RANGE } from '../common/known-options.ts';
import { advise, CALL_RULES, OptionCheck } from '../common/option-check.ts';
import { toBytes } from '../routing/key-arguments.ts';
import type { Router } from '../routing/router.ts';
import { resolveLocks } from '../txn/gc.ts';
import type { TxnContext } from '../txn/txn-context.ts';
import type { Change, RawChange } from './change.ts';
import { ChangeReader } from './change-reader.ts';
import { IdleWatches } from './idle-watches.ts';
import { type Place, placeOf, tokenOf } from './token.ts';
import { Watch, type WatchOptions, type WatchRange } from './watch.ts';
import { Watcher, type WatcherOptions } from './watcher.ts';

const WATCH_OPTIONS = new OptionCheck<WatchOptions>(
  { ...RANGE, from: true, order: true, previous: true, maxBufferBytes: true, signal: CALL_RULES.signal },
  { ...BOUNDS, ...advise('since startTs token revision', 'use from') },
);

/** A start time may be this far ahead of the cluster's clock, because applications take it from their own clock. */
const CLOCK_SKEW_MS = 10_000;
const DEFAULT_BUFFER_BYTES = 256 * 1024 * 1024;
/**
 * A raw write of API V2 has a prefetched timestamp, which can be of any age. A store discards those when a watch
 * subscribes, so no write is missed once the watch is ready. For an application that writes without waiting for that, the
 * watch also looks this far into the past. No guarantee depends on the value.
 */
const RAW_LOOKBACK_MS = 3000;

/** Each watch takes a stream to every store of its range, and a resolved timestamp on it several times per second. */
const WATCHES_MAX = 20_000;

/** The parts of a client that watches use. */
export interface WatchContext {
  readonly env: Pick<Env, 'clock' | 'random' | 'tasks' | 'log'>;
  readonly router: Router;
  readonly txn: TxnContext;
}

function tokensOf({ txn }: WatchContext): (place: Place) => string {
  return (place) => txn.stamp.add(tokenOf(place));
}

/** Watches transactional keys. */
export function watchTxn(context: WatchContext, options: WatchOptions): Watch<Change> {
  return new Watch(open(context, context.txn.keys, 'txn', options), tokensOf(context));
}

/** Watches raw keys. */
export function watchRaw(context: WatchContext, keys: KeySpace, options: WatchOptions): Watch<RawChange> {
  const kind = keys.apiVersion === 0 ? 'live-raw' : 'raw';
  if (kind === 'live-raw' && options.from !== undefined) {
    throw new InvalidArgumentError('raw keys of API V1 have no history: omit "from" to watch from now on');
  }
  return new Watch(open(context, keys, kind, options), tokensOf(context));
}

/** Watches all transactional keys, or all raw keys of API V2, for a client with unprefixed keys. */
export function readChanges(
  context: WatchContext,
  kind: 'txn' | 'raw',
  from: bigint,
  signal: AbortSignal,
): ChangeReader {
  const options = { from, order: 'key', maxBufferBytes: DEFAULT_BUFFER_BYTES / 2, signal } as const;
  return new ChangeReader(
    open(
      context,
      context.txn.keys,
      kind,
      kind === 'raw' ? { ...options, prefix: Uint8Array.of(RAW_KEY_BYTE) } : options,
      // A copy must not overwrite its target on suspicion. It compares the data instead.
      { skipsUnprovenGaps: true, needsProgress: true },
    ),
    from,
  );
}

/** Throws at once if the options are invalid. */
function open(
  { env, router, txn }: WatchContext,
  keys: KeySpace,
  kind: WatcherOptions['kind'],
  options: WatchOptions,
  { skipsUnprovenGaps = false, needsProgress = false } = {},
): Promise<Watcher> {
  WATCH_OPTIONS.check('watch', options);
  const { from, order = 'commit', previous = false, maxBufferBytes = DEFAULT_BUFFER_BYTES, signal } = options;
  const given =
    from === undefined ? undefined : placeOf(typeof from === 'string' ? txn.stamp.remove('watch token', from) : from);
  const range = rangeOf(keys, options);
  const begin = async (): Promise<Watcher> => {
    const place = given ?? (await now(txn, kind));
    if (given !== undefined) await checkPast(txn, given.ts);
    const abort = (): void => watcher.fail(new AbortedError('watch was aborted', { cause: signal?.reason }));
    if (router.watches.size >= WATCHES_MAX) throw new OverloadedError(WATCHES_MAX, 'watches');
    const keepsAwake = needsProgress ? env.clock.idle?.addDeadline(async () => 0) : undefined;
    const idleWatches = kind === 'live-raw' ? undefined : IdleWatches.of(txn);
    const watcher: Watcher = new Watcher(
      {
        env,
        router,
        keys,
        kind,
        previous: previous && kind === 'txn',
        maxBufferBytes,
        awaitsSubscriptions: kind !== 'txn' && given === undefined,
        skipsUnprovenGaps,
        ...range,
        slab: txn.slab,
        clusterId: txn.pd.clusterId,
        order: kind === 'live-raw' ? 'key' : order,
        check: async (ts) => {
          if (kind !== 'live-raw' && txn.safePoints.needsCheck(ts)) await txn.safePoints.check(ts);
        },
        ageMs: (ts) => txn.core.clock.ageMs(ts),
        resolveLocks: ({ start, end }, ts) =>
          new Promise((ended) => {
            const range = { start: keys.startOf(start), end: keys.endOf(end) };
            void txn.background.run('resolve locks for a watch', () =>
              resolveLocks(txn, range, ts, txn.operation('watch', {})).finally(ended),
            );
          }),
        ended: () => {
          keepsAwake?.[Symbol.dispose]();
          idleWatches?.delete(watcher);
          // A signal may be shared by many watches, and outlive them.
          signal?.removeEventListener('abort', abort);
        },
      },
      place,
    );
    idleWatches?.add(watcher);
    signal?.addEventListener('abort', abort, { once: true });
    if (signal?.aborted === true) abort();
    return watcher;
  };
  return begin();
}

async function now(txn: TxnContext, kind: WatcherOptions['kind']): Promise<Place> {
  if (kind === 'live-raw') return { ts: 0n };
  const ts = await txn.timestamp(txn.operation('watch', {}));
  // The last timestamp of a millisecond stands for a date, which a store never takes for a position on another timeline.
  return { ts: kind === 'txn' ? ts : composeTimestamp(physicalMsOf(ts) - RAW_LOOKBACK_MS, 0) - 1n };
}

/**
 * Rejects a start timestamp in the future, such as a token of another cluster. The watch would silently wait for it.
 */
async function checkPast(txn: TxnContext, ts: bigint): Promise<void> {
  const aheadMs = physicalMsOf(ts) - physicalMsOf(await txn.timestamp(txn.operation('watch', {})));
  if (aheadMs <= CLOCK_SKEW_MS) return;
  throw new InvalidArgumentError(
    `watch start timestamp ${ts} is ${Math.ceil(aheadMs / 1000)} s ahead of the cluster's clock`,
  );
}

/** Returns the watched range in region keys. */
function rangeOf(keys: KeySpace, { prefix, start, end }: WatchRange): { readonly start: string; readonly end: string } {
  if (prefix !== undefined && (start !== undefined || end !== undefined)) {
    throw new InvalidArgumentError('a watch takes a prefix, or start and end, not both');
  }
  const from = prefix ?? start;
  const to = prefix === undefined ? toBytes(end ?? '') : prefixEnd(toBytes(prefix));
  const first = from === undefined ? keys.start : keys.storeKey(toBytes(from));
  const last = to.length === 0 ? keys.end : keys.storeKey(to);
  if (!isBeforeEnd(first, last)) {
    throw new InvalidArgumentError('the range of a watch must not be empty');
  }
  return {
    start: first.length === 0 ? '' : keys.regionKey(first),
    end: last.length === 0 ? '' : keys.regionKey(last),
  };
}
