/**
 * Copies raw keys. They have no transactions, so each key is copied separately, with its remaining TTL. In API V2 a
 * change feed reports the keys that have changed.
 */

import { ALL_KEYS, type KeyRange, latin1, overlapOf, runConcurrently, settleAll, successor } from '@tessera/base';
import type { Client, KvPair } from '@tessera/client';
import { keyLayoutOf, replicationOf } from '@tessera/client/extension';
import type { ChangeReader } from '@tessera/client/replication';
import { keyspaceIdAt } from '@tessera/codec';
import { hasKeys, isVersionedKey } from '../common/inventory.ts';
import { scanBoundsOf } from '../restore/check-empty.ts';
import type { CopyContext } from './copy-context.ts';
import { differences, scanPages, type Write } from './scan-pages.ts';

/** A TTL takes one request for each key, and so may a put. */
const REQUESTS_AT_ONCE = 128;
/** Each data set that is being compared holds a page of both sides. */
const SETS_AT_ONCE = 8;
/** Reading this many long values between two raw keys costs less than another request. */
const RUN_GAP_KEYS = 32;

export class RawFollower implements Disposable {
  readonly #context: CopyContext;
  #feed: ChangeReader | undefined;
  #hasPassedPrefetched = false;

  constructor(context: CopyContext) {
    this.#context = context;
  }

  /** Makes the target's raw keys in the range equal to those of the source. Returns the number of keys that differed. */
  async synchronize(range: KeyRange = ALL_KEYS): Promise<number> {
    const { lease, scope } = this.#context;
    const { signal } = lease;
    await this.passPrefetchedTimestamps();
    let count = 0;
    await runConcurrently(scope.raw, SETS_AT_ONCE, async (set) => {
      const part = overlapOf(set, range);
      if (part === undefined) return;
      const id = set.keyspace?.id;
      const [source, target] = [this.#context.sourceClientOf(id), lease.clientOf(id)];
      const bounds = scanBoundsOf(source, part, true);
      if (scope.api === 'V2') {
        const [wanted, found] = await Promise.all(
          [source, target].map(({ raw }) => raw.checksum({ ...bounds, signal })),
        );
        if (wanted?.checksum === found?.checksum && wanted?.totalKvs === found?.totalKvs) return;
      } else if (this.#isMixed) {
        // A source that is followed must have no raw keys, which `checkFollowable` and `SourceWatch` check.
        const sides = lease.record.follows ? [target] : [source, target];
        if (!(await settleAll(sides.map((one) => hasKeys(one, set, signal)))).includes(true)) return;
      }
      for await (const writes of differences(this.#pages(source, bounds), this.#pages(target, bounds))) {
        await this.#write(id, writes);
        count += writes.length;
      }
    });
    return count;
  }

  /** Whether a raw scan also returns the long values of transactions. */
  get #isMixed(): boolean {
    const { scope } = this.#context;
    return scope.api === 'V1' && scope.transactional.length > 0;
  }

  /**
   * Stores give raw writes prefetched timestamps, so a write after the start of the feed can have an earlier timestamp,
   * which the feed skips. A resolved timestamp shows that no such write is still to come, and a scan then finds them all.
   */
  async passPrefetchedTimestamps(): Promise<void> {
    const { source, lease, scope } = this.#context;
    if (scope.api !== 'V2' || this.#hasPassedPrefetched) return;
    const now = await source.client.pd.getTimestamp();
    const feed = (await replicationOf(source.client)).changes('raw', now, lease.signal);
    try {
      while (feed.take().resolvedTs <= now) await feed.wait();
    } finally {
      feed.close();
    }
    this.#hasPassedPrefetched = true;
  }

  async *#pages({ raw }: Client, bounds: Parameters<typeof scanPages>[1]): AsyncGenerator<KvPair[], void, undefined> {
    const scan = (range: typeof bounds, keyOnly: boolean) =>
      scanPages((options) => raw.scan({ ...options, keyOnly }), range, this.#context.lease.signal);
    if (!this.#isMixed) return yield* scan(bounds, false);
    // The keys are listed first, so that the values of transactions are not transferred again.
    for await (const listed of scan(bounds, true)) {
      for (const run of runsOfRawKeys(listed)) {
        for await (const all of scan(run, false)) {
          const page = all.filter(({ key }) => !isVersionedKey(key));
          if (page.length > 0) yield page;
        }
      }
    }
  }

  /**
   * Applies the changes that have arrived, and waits for all those up to `untilTs`. `onChange` is called with each range
   * of keys that may have changed.
   */
  async apply(untilTs = 0n, onChange?: (range: KeyRange) => void): Promise<void> {
    const { source, lease, scope } = this.#context;
    if (scope.api !== 'V2') return;
    this.#feed ??= (await replicationOf(source.client)).changes('raw', BigInt(lease.record.rawTs), lease.signal);
    do {
      if (untilTs > BigInt(lease.record.rawTs)) await this.#feed.wait();
      const { changes, resolvedTs } = this.#feed.take();
      const latest = new Map<string, Write>();
      const gaps: KeyRange[] = [];
      for (const change of changes) {
        if (change.kind === 'gap') gaps.push({ startKey: change.start, endKey: change.end });
        else
          latest.set(latin1(change.key), { key: change.key, value: change.kind === 'put' ? change.value : undefined });
      }
      if (onChange !== undefined) {
        for (const { key } of latest.values()) onChange({ startKey: key, endKey: successor(key) });
        for (const gap of gaps) onChange(gap);
      }
      for (const [id, writes] of Map.groupBy(latest.values(), ({ key }) => keyspaceIdAt(key, 0))) {
        const keys = keyLayoutOf(lease.clientOf(id));
        await this.#write(
          id,
          writes.map(({ key, value }) => ({ key: keys.withoutPrefix(key), value })),
        );
      }
      if (gaps.length > 0) await scope.copyKeyspaces();
      for (const gap of gaps) await this.synchronize(gap);
      lease.note({ rawTs: `${resolvedTs}` });
    } while (untilTs > BigInt(lease.record.rawTs));
  }

  async #write(keyspaceId: number | undefined, writes: readonly Write[]): Promise<void> {
    const { lease, scope } = this.#context;
    const { signal } = lease;
    const [source, target] = [this.#context.sourceClientOf(keyspaceId).raw, lease.clientOf(keyspaceId).raw];
    const deleted: Uint8Array[] = [];
    const byTtl = new Map<number, [Uint8Array, Uint8Array][]>();
    await runConcurrently(writes, REQUESTS_AT_ONCE, async ({ key, value }) => {
      const ttlSeconds = value === undefined || scope.api === 'V1' ? 0 : await source.getTtl(key, { signal });
      if (value === undefined || ttlSeconds === undefined) deleted.push(key);
      else if (byTtl.get(ttlSeconds)?.push([key, value]) === undefined) byTtl.set(ttlSeconds, [[key, value]]);
    });
    if (deleted.length > 0) await target.batchDelete(deleted, { signal });
    await runConcurrently([...byTtl], REQUESTS_AT_ONCE, ([ttlSeconds, pairs]) =>
      target.batchPut(pairs, { signal, ...(ttlSeconds > 0 && { ttlSeconds }) }),
    );
  }

  [Symbol.dispose](): void {
    this.#feed?.close();
  }
}

/** Returns ranges that contain all raw keys of a page, and few others. */
function runsOfRawKeys(page: readonly KvPair[]): { readonly start: Uint8Array; end: Uint8Array }[] {
  const runs: ReturnType<typeof runsOfRawKeys> = [];
  let previous = 0;
  for (const [i, { key }] of page.entries()) {
    if (isVersionedKey(key)) continue;
    const run = runs.at(-1);
    if (run !== undefined && i - previous <= RUN_GAP_KEYS) run.end = successor(key);
    else runs.push({ start: key, end: successor(key) });
    previous = i;
  }
  return runs;
}
