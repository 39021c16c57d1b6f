/**
 * Makes a transaction serializable: it commits only if all that it has read is the same at its commit timestamp
 * (docs/internals/adr/0013-serializable-commits.md). A validation moves the reads to a later timestamp in two steps:
 *
 *   1. The stores name the keys that have been written since the last validation. TiKV's stores cannot, so all may have been.
 *   2. The client compares those keys at both timestamps, and repeats the queries that have read them.
 *
 * A snapshot read is final: any writer that could still commit at or before its timestamp has left a lock, and the read
 * raises the store's max timestamp for one-phase and async commits. The other writers therefore need not cooperate.
 */

import {
  clip,
  compareBytes,
  equalBytes,
  fromLatin1,
  type KeyRange,
  type KeySpan,
  latin1,
  overlapping,
  rangeContains,
  successor,
  unionOf,
} from '@tessera/base';
import type { ReadCheckInit } from '@tessera/proto/kvrpcpb';
import { RequestRejectedError } from '../common/errors.ts';
import type { WaitObserver } from '../common/latches.ts';
import { PageEntries } from '../common/page-entries.ts';
import { type CallTarget, type ContextExtra, MOVED, type Moved } from '../routing/call.ts';
import {
  BATCH_BYTES,
  cutAtRegions,
  type FanOut,
  KEY,
  keyedFanOut,
  type OperationLimits,
  runPieces,
} from '../routing/fan-out.ts';
import type { KvPair } from '../routing/kv-pair.ts';
import type { CachedRegion } from '../routing/region-cache.ts';
import type { CallOptions } from '../routing/router.ts';
import { PAGE_BYTES } from '../routing/scan.ts';
import { awaitLock, type LockOwner } from './await-lock.ts';
import type { Lock } from './key-errors.ts';
import type { ReadMarks } from './lock-resolver.ts';
import type { Operation } from './operation.ts';
import type { ReadRecorder, ReadSet } from './read-set.ts';
import { Snapshot } from './snapshot.ts';
import type { TxnContext } from './txn-context.ts';
import { DeadlockError, ReadConflictError } from './txn-errors.ts';

const CONCURRENCY = 8; // DRAWN: 1
/** The maximum number of keys that are compared in one step. */
const COMPARED_KEYS = 256; // DRAWN: 1, 3
/** The ranges in one request of CheckReads. */
const CHECKED_RANGES = 256; // DRAWN: 1, 3
/** The size of the keys that a prewrite carries for its check. */
const PREWRITE_CHECK_BYTES = 8 * BATCH_BYTES;
/** After a store has rejected CheckReads, the client does without it for this long. */
const UNSUPPORTED_MS = 60_000;

/** A query that depends on only some of the data that it has read, because it filters or aggregates. */
export interface RepeatableQuery {
  /** Whether the results that it has returned so far are the same in `snapshot`. */
  isUnchangedIn(snapshot: Snapshot, options: CallOptions): Promise<boolean>;
}

export interface Validation {
  readonly reads: ReadSet<RepeatableQuery>;
  readonly startTs: bigint;
  /** Whether the prewrite shows that this latin1 key is unchanged. */
  readonly isChecked: (name: string) => boolean;
  readonly extra: ContextExtra | undefined;
  readonly options: CallOptions;
}

/** The state of the commit during a validation. */
export interface Validating extends LockOwner {
  readonly holdsLocks: boolean;
  readonly observer: WaitObserver;
}

export class ReadValidator {
  readonly #context: TxnContext;
  readonly #validation: Validation;
  /** The reads are known to be valid at this timestamp. */
  #readTs: bigint;
  #commit: Validating | undefined;

  constructor(context: TxnContext, validation: Validation) {
    this.#context = context;
    this.#validation = validation;
    this.#readTs = validation.startTs;
  }

  /** HOT: whether anything has been read that the prewrite does not check anyway. */
  static isNeeded({ reads, isChecked }: Pick<Validation, 'reads' | 'isChecked'>): boolean {
    if (reads.ranges.length > 0) return true;
    for (const name of reads.keys.keys()) if (!isChecked(name)) return true;
    return false;
  }

  get #keys(): Uint8Array[] {
    const { reads, isChecked } = this.#validation;
    const keys: Uint8Array[] = [];
    for (const name of reads.keys.keys()) if (!isChecked(name)) keys.push(fromLatin1(name));
    return keys;
  }

  get #storesCheck(): boolean {
    const { env, uncheckedUntilMs } = this.#context;
    return uncheckedUntilMs === 0 || env.clock.monotonicMs() >= uncheckedUntilMs;
  }

  get hasRanges(): boolean {
    return this.#validation.reads.ranges.length > 0;
  }

  /** Returns the check for a one-phase commit, if `region` has all reads and they are few. */
  checkIn(region: CachedRegion): (ReadCheckInit & { readonly readTs: bigint }) | undefined {
    if (!this.#storesCheck) return undefined;
    const space = this.#context.keys;
    const [keys, { ranges }] = [this.#keys, this.#validation.reads];
    const isWhole = region.start === '' && region.end === '';
    let bytes = 0;
    for (const key of keys) {
      if (!isWhole && !region.contains(space.regionKey(key))) return undefined;
      bytes += key.length;
    }
    for (const { startKey, endKey } of ranges) {
      const endsInside = region.end === '' || (endKey.length > 0 && space.regionKey(endKey) <= region.end);
      if (!isWhole && !(endsInside && region.contains(space.regionKey(startKey)))) return undefined;
      bytes += startKey.length + endKey.length;
    }
    return bytes > PREWRITE_CHECK_BYTES ? undefined : { readTs: this.#readTs, keys, ranges: ranges.map(boundsOf) };
  }

  /** Returns the scanned ranges in which one of these keys lies. Two such commits in one range disturb each other. */
  rangesAround(keys: readonly { readonly key: Uint8Array }[]): KeySpan[] {
    const ranges = unionOf(this.#validation.reads.ranges);
    const written = new Set(keys.flatMap(({ key }) => overlapping(ranges, pointOf(key))));
    return Array.from(written, spanOf);
  }

  /** Whether all reads belong to one query, which must then be repeated whichever of its keys has changed. */
  get #isOneQuery(): boolean {
    const { keys, ranges } = this.#validation.reads;
    const query = ranges[0]?.query;
    const isOwn = (other: RepeatableQuery | undefined): boolean => other === query;
    return query !== undefined && ranges.every((range) => isOwn(range.query)) && keys.values().every(isOwn);
  }

  /** Rejects with ReadConflictError unless every read has the same result at `ts`. `hasChanges` if a store has found one. */
  async validate(ts: bigint, commit: Validating, hasChanges = false): Promise<void> {
    this.#commit = commit;
    const [keys, ranges] = [this.#keys, this.#validation.reads.ranges.map(boundsOf)];
    const isKnown = hasChanges && this.#isOneQuery;
    const changed = isKnown ? ranges : await this.#findChanges(keys, ranges, ts, commit.startTs);
    if (changed.length > 0) {
      // The workers share the generator, which ends for all of them when one throws.
      const checks = this.#comparisons(unionOf(changed), keys, ts);
      const work = async (): Promise<void> => {
        for (const check of checks) await check;
      };
      await Promise.all(Array.from({ length: CONCURRENCY }, work));
    }
    this.#readTs = ts;
  }

  /** Returns ranges that cover all keys which may have changed. */
  async #findChanges(
    keys: Uint8Array[],
    ranges: KeyRange[],
    commitTs: bigint,
    startVersion: bigint,
  ): Promise<KeyRange[]> {
    const context = this.#context;
    const all = (some: Pick<ReadCheckInit, 'keys' | 'ranges'>): KeyRange[] => [
      ...(some.keys ?? []).map(pointOf),
      ...((some.ranges ?? []) as KeyRange[]),
    ];
    if (!this.#storesCheck) return all({ keys, ranges });
    const { router, commands } = context;
    const { extra, options } = this.#validation;
    const send = async (
      some: Pick<ReadCheckInit, 'keys' | 'ranges'>,
      place: CallTarget,
    ): Promise<KeyRange[] | Moved> => {
      const request = { check: { readTs: this.#readTs, commitTs, ...some }, startVersion };
      // The timeout applies to each request, as it has for the reads.
      const output = await router.run(commands.checkReads, request, place, context.operation('commit', options).limits);
      return output === MOVED ? MOVED : output === undefined ? all(some) : output.map(pointOf);
    };
    const ofKeys = keyedFanOut({ ...context.route, extra }, 'commit', KEY, (items, place) =>
      send({ keys: items }, place),
    );
    const ofRanges: FanOut<KeySpan, KeyRange[]> = {
      async cut(spans, limits) {
        const pieces = await cutAtRegions(router, context.keys, 'commit', spans, limits);
        return Array.from(
          Map.groupBy(pieces, ({ region }) => region),
          ([region, own]) =>
            chunksOf(own, CHECKED_RANGES).map((chunk) => ({ region, items: chunk.flatMap(({ items }) => items) })),
        ).flat();
      },
      send({ region, items }) {
        const place = { key: context.keys.regionKey((items[0] as KeySpan).start), pinned: region, extra };
        return send({ ranges: items.map(({ start, end }) => ({ startKey: start, endKey: end })) }, place);
      },
    };
    const run = async <Item>(fanOut: FanOut<Item, KeyRange[]>, items: Item[], limits: OperationLimits) =>
      items.length === 0 ? [] : (await runPieces(fanOut, await fanOut.cut(items, limits), limits)).flat();
    const { limits } = context.operation('commit', options);
    try {
      return (await Promise.all([run(ofKeys, keys, limits), run(ofRanges, ranges.map(spanOf), limits)])).flat();
    } catch (error) {
      if (!(error instanceof RequestRejectedError && error.cause !== undefined)) throw error;
      context.uncheckedUntilMs = context.env.clock.monotonicMs() + UNSUPPORTED_MS;
      return all({ keys, ranges });
    }
  }

  /** Starts the comparisons of the reads that overlap the `changed` ranges, which are sorted and disjoint. */
  *#comparisons(changed: readonly KeyRange[], keys: readonly Uint8Array[], ts: bigint): Generator<Promise<void>> {
    const { reads } = this.#validation;
    // All are selected first, because the repeated queries add to the read set.
    const plain = { keys: [] as Uint8Array[], ranges: [] as [KeyRange, keyOnly: boolean][] };
    const queries = new Map<RepeatableQuery, Uint8Array>();
    for (const key of keys.filter((one) => overlapping(changed, pointOf(one)).length > 0)) {
      const query = reads.keys.get(latin1(key));
      if (query === undefined) plain.keys.push(key);
      else queries.set(query, key);
    }
    for (const range of reads.ranges) {
      for (const part of clip(overlapping(changed, range), range)) {
        if (range.query !== undefined) queries.set(range.query, part.startKey);
        else plain.ranges.push([part, range.keyOnly]);
      }
    }
    const snapshots = [this.#snapshotAt(this.#readTs), this.#snapshotAt(ts)] as const;
    const size = Math.min(this.#context.core.batchSize(COMPARED_KEYS), Math.ceil(PAGE_BYTES / reads.valueBytesMax));
    for (const chunk of chunksOf(plain.keys, size)) yield this.#compareKeys(chunk, snapshots);
    for (const [range, keyOnly] of plain.ranges) yield this.#compareRange(spanOf(range), keyOnly, snapshots);
    for (const [query, key] of queries) yield this.#repeat(query, key, ts);
  }

  #snapshotAt(ts: bigint, reads?: ReadRecorder): Snapshot {
    const snapshot = new Snapshot(this.#context, ts, this.#validation.extra, undefined, { resolver: this, reads });
    if (this.#commit?.holdsLocks === true) snapshot.resolved(this.#commit.startTs);
    return snapshot;
  }

  async #compareKeys(keys: readonly Uint8Array[], snapshots: readonly [Snapshot, Snapshot]): Promise<void> {
    const read = (snapshot: Snapshot): Promise<Map<string, Uint8Array>> =>
      snapshot.getStoreKeys(keys, this.#context.operation('commit', this.#validation.options));
    const [before, after] = await Promise.all([read(snapshots[0]), read(snapshots[1])]);
    for (const key of keys) {
      const name = this.#context.keys.regionKey(key);
      const [a, b] = [before.get(name), after.get(name)];
      if (a === undefined || b === undefined ? a !== b : !equalBytes(a, b)) throw this.#conflict(key);
    }
  }

  async #compareRange(range: KeySpan, keyOnly: boolean, snapshots: readonly [Snapshot, Snapshot]): Promise<void> {
    const options = { ...this.#validation.options, keyOnly };
    const scan = (snapshot: Snapshot): AsyncGenerator<KvPair, void> =>
      new PageEntries(
        () => snapshot.steps(range, options, Infinity),
        ({ pairs }) => pairs,
      );
    await using before = scan(snapshots[0]);
    await using after = scan(snapshots[1]);
    for (;;) {
      const pairs = (await Promise.all([before.next(), after.next()])).flatMap(({ value }) => value ?? []);
      const [a, b] = pairs.sort((x, y) => compareBytes(x.key, y.key));
      if (a === undefined) return;
      if (b === undefined || !equalBytes(a.key, b.key) || !equalBytes(a.value, b.value)) {
        throw this.#conflict(this.#context.keys.storeKey(a.key));
      }
    }
  }

  /** The query may now read further rows, which a later validation must cover too. */
  async #repeat(query: RepeatableQuery, key: Uint8Array, ts: bigint): Promise<void> {
    const { reads, options } = this.#validation;
    if (!(await query.isUnchangedIn(this.#snapshotAt(ts, reads.of(query)), options))) throw this.#conflict(key);
  }

  /** Handles the locks that the snapshots encounter, in place of `LockResolver.makeWay`. */
  async makeWay(locks: readonly Lock[], readTs: bigint, marks: ReadMarks, operation: Operation): Promise<number> {
    const commit = this.#commit as Validating;
    let waitMs = 0;
    for (const [startTs, group] of Map.groupBy(locks, (lock) => lock.startTs)) {
      const [lock] = group as [Lock];
      if (startTs === commit.startTs) {
        marks.resolved(startTs);
        continue;
      }
      const aliveMs = await this.#context.resolver.makeWay(group, readTs, marks, operation, false);
      if (aliveMs > 0 && operation.isBlockedBy(group)) commit.observer.noteBlocked();
      if (aliveMs === 0 || !commit.holdsLocks) {
        waitMs = Math.max(waitMs, aliveMs);
        continue;
      }
      await awaitLock(this.#context, lock, commit, operation).catch((error: unknown) => {
        // A store without the extension rejects a user who may only read the key.
        throw error instanceof DeadlockError || error instanceof RequestRejectedError
          ? this.#conflict(lock.key, startTs)
          : error;
      });
      return 1;
    }
    return waitMs;
  }

  #conflict(key: Uint8Array, otherTs = 0n): ReadConflictError {
    const { reads, startTs } = this.#validation;
    const range = reads.ranges.find((one) => rangeContains(one, key));
    return new ReadConflictError(this.#context.keys.userKey(key), startTs, otherTs, range?.startKey ?? key);
  }
}

const pointOf = (key: Uint8Array): KeyRange => ({ startKey: key, endKey: successor(key) });
const boundsOf = ({ startKey, endKey }: KeyRange): KeyRange => ({ startKey, endKey });
const spanOf = ({ startKey, endKey }: KeyRange): KeySpan => ({ start: startKey, end: endKey });

function chunksOf<T>(items: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, i) => items.slice(i * size, (i + 1) * size));
}
