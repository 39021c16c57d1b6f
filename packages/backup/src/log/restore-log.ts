/**
 * Advances a cluster from the timestamp of its restored backup to a later one. Each part of the log is sent to the
 * regions that have its keys now (`ImportSST/Apply`). The order does not matter, because versions keep their
 * timestamps, and applying a part twice changes nothing.
 *
 * The order does matter below the GC safe point: a compaction may drop a deletion before the older value that it hides
 * has arrived. If the target's safe point has passed the backup, all deletions are therefore applied a second time,
 * when every value is there.
 */

import { clip, earlierEnd, isBeforeEnd, type KeyRange, laterStart, mapAhead, successor, unionOf } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf, timeoutOf } from '@tessera/client/extension';
import { groupLogParts, storageOf } from '@tessera/external-storage';
import { Status } from '@tessera/grpc';
import { type DeletedRange, splitByDeletions } from '@tessera/history';
import { ImportSST, type KVMetaInit } from '@tessera/proto/import_sstpb';
import { LogRestore } from '@tessera/proto/tesseraimport';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster, type ChangeOptions, type LedRegion, regionContextOf } from '../common/bulk-cluster.ts';
import { deleteRanges } from '../common/delete-ranges.ts';
import { planLogDeletions } from '../common/history-errors.ts';
import { SafePoint } from '../common/safe-point.ts';
import type { Location } from '../format/chain.ts';
import type { Progress } from '../format/files.ts';
import { awaitClock } from '../restore/await-clock.ts';
import { importErrorOf } from '../restore/import-error.ts';
import type { PrefixMove, Slice } from '../restore/prefix-move.ts';
import type { LogFilePart } from './flush-file.ts';
import { readLog, spanWithin } from './log-manifest.ts';
import { countParts, extentsIn, filterParts, type LogSpan, partsWithin, readParts, requestsFor } from './log-span.ts';
import { logTasks } from './log-tasks.ts';

/** A store writes the parts of one request in sequence, so larger groups would reduce the concurrency. */
const GROUP_PARTS_MAX = 128;
/** The number of regions on one store that receive the parts of one group at a time. */
const REGIONS_PER_STORE = 8;
const PROBE_TIMEOUT_MS = 10_000;
const APPLY_TIMEOUT_MS = 300_000;

export interface RestoreLogOptions extends Location, ChangeOptions {
  /** Restore raw keys (API V2 only) instead of transactional keys. */
  readonly raw?: boolean | undefined;
  /** The timestamp of the backup that has been restored into the cluster. */
  readonly from: bigint;
  readonly to: bigint;
  /** The parts between `from` and `to`, if the caller has already read the log. */
  readonly span?: LogSpan | undefined;
  /** The keys of the source to restore. The default is all keys of the client. */
  readonly slice?: Slice | undefined;
  readonly progress?: ((done: Progress) => void) | undefined;
}

/** Applied versions keep their old timestamps, so a log that runs in the target would not restore them later. */
export async function checkNoLogRunning(client: Client): Promise<void> {
  const [running] = await logTasks(client);
  if (running === undefined) return;
  const text = `the log backup "${running.name}" runs in this cluster and would miss the restored changes: stop it first`;
  throw new BackupError('Backup:Refused', text);
}

/**
 * Holds the target's GC at `from`. If GC has already passed it, checks that all stores can apply deletions a second
 * time, and returns undefined.
 */
export async function holdGcForLog(client: Client, from: bigint): Promise<SafePoint | undefined> {
  try {
    return await SafePoint.hold(client, from, { id: `restore-${from}-${keyLayoutOf(client).keyspaceId ?? 'v1'}` });
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
  }
  using cluster = new BulkCluster(client);
  const stores = await client.pd.getAllStores({ excludeTombstoneStores: true });
  const request = { storageBackend: storageOf('noop://') };
  const probe = async (id: number): Promise<unknown> =>
    await (await cluster.store(id)).unary(LogRestore.ApplyDeletions, request, { timeoutMs: PROBE_TIMEOUT_MS });
  // A store that is down receives no part of the log either.
  const results = await Promise.allSettled(stores.map(({ id }) => probe(id)));
  const old =
    stores[results.findIndex((one) => one.status === 'rejected' && one.reason?.status === Status.UNIMPLEMENTED)];
  if (old === undefined) return undefined;
  const text = `the target's GC safe point has passed the backup, and store ${old.id} cannot restore a log below it`;
  throw new BackupError('Backup:Refused', `${text}: use stores of Tessera, or a cluster in which GC has not run yet`);
}

/** This does not check that the log belongs to the restored backup. `restoreChain` does. */
export async function restoreLog(client: Client, options: RestoreLogOptions): Promise<{ readonly parts: number }> {
  const { storage, from, to, raw = false } = options;
  await checkNoLogRunning(client);
  const span = options.span ?? spanWithin(storage, await readLog(storage, { kind: 'period', from, to }), from, to, raw);
  await awaitClock(client, to);
  using cluster = new BulkCluster(client);
  const safePoint = await holdGcForLog(client, from);
  using _ = safePoint?.renewals;
  await new RestoreLog(cluster, options, span).run(safePoint === undefined);
  await safePoint?.renew();
  await safePoint?.release();
  return { parts: countParts(extentsIn(span)) };
}

/**
 * Returns the lowest timestamp of the entries of a part that a restore from the backup timestamp `from` applies within
 * `piece`, or undefined if it applies none.
 */
export function firstAppliedTs(
  { info, ingestedTs }: LogFilePart,
  piece: DeletedRange,
  { from, valuesFrom, isRaw }: { readonly from: bigint; readonly valuesFrom: bigint; readonly isRaw: boolean },
): bigint | undefined {
  if (ingestedTs !== 0n) return ingestedTs <= piece.ts ? undefined : 0n;
  const since = info.cf === 'write' ? from + 1n : valuesFrom;
  // A long value carries the start timestamp of its transaction, which may have committed after the deletion.
  return (info.cf === 'write' || isRaw) && piece.ts >= since ? piece.ts + 1n : since;
}

type ApplyMethod = typeof ImportSST.Apply | typeof LogRestore.ApplyDeletions;

class RestoreLog {
  readonly #cluster: BulkCluster;
  readonly #options: RestoreLogOptions;
  readonly #span: LogSpan;
  readonly #slice: Slice;
  /** The slice's rewrite rule for the encoded keys of the log. */
  readonly #move: PrefixMove | undefined;
  /** The bounds of the slice in the target, encoded like region boundaries. An empty end is unbounded. */
  readonly #start: Uint8Array;
  readonly #end: Uint8Array;
  /** The ranges of the target in which older changes are skipped, encoded like region boundaries. */
  #destroyed: readonly DeletedRange[] = [];

  constructor(cluster: BulkCluster, options: RestoreLogOptions, span: LogSpan) {
    this.#cluster = cluster;
    this.#options = options;
    this.#span = span;
    const isRaw = options.raw === true;
    const slice = options.slice ?? { ...keyLayoutOf(cluster.client).range(isRaw), move: undefined };
    this.#slice = slice;
    this.#move = slice.move?.encoded();
    const { startKey, endKey } = slice.move?.range(slice) ?? slice;
    this.#start = cluster.border(startKey, isRaw);
    this.#end = cluster.border(endKey, isRaw);
  }

  async run(isBelowSafePoint: boolean): Promise<void> {
    const { storage, raw = false, progress } = this.#options;
    const parts = partsWithin(this.#span, this.#slice);
    const repeated = filterParts(parts, ({ info }) => isBelowSafePoint && (raw || info.cf === 'write'));
    const total = countParts(extentsIn(parts)) + countParts(extentsIn(repeated));
    let [done, bytes] = [0, 0];
    async function* groupsOf(span: LogSpan): AsyncGenerator<LogFilePart[]> {
      for await (const flush of readParts(storage, span)) {
        done += flush.skipped;
        yield* groupLogParts(flush.parts, GROUP_PARTS_MAX);
      }
    }
    const applyAll = async (span: LogSpan, method: ApplyMethod): Promise<void> => {
      const apply = (group: LogFilePart[]): Promise<LogFilePart[]> => this.#apply(group, method).then(() => group);
      for await (const group of mapAhead(groupsOf(span), requestsFor, apply)) {
        done += group.length;
        for (const { length } of group) bytes += length;
        progress?.({ done, total, bytes });
      }
    };
    await this.#applyRangeDeletions();
    await applyAll(parts, ImportSST.Apply);
    await applyAll(repeated, LogRestore.ApplyDeletions);
  }

  /** Repeating this is harmless, because a resumed restore applies the whole log again. */
  async #applyRangeDeletions(): Promise<void> {
    const { from, to, raw = false } = this.#options;
    const { move } = this.#slice;
    const cluster = this.#cluster;
    const { toDelete, destroyed } = planLogDeletions(this.#span.deletions, this.#slice, from, to);
    const inTarget = (range: KeyRange): KeyRange => move?.range(range) ?? range;
    this.#destroyed = destroyed.map((range) => {
      const { startKey, endKey } = inTarget(range);
      return { startKey: cluster.border(startKey, raw), endKey: cluster.border(endKey, raw), ts: range.ts };
    });
    await deleteRanges(cluster, toDelete.map(inTarget), raw, this.#options);
  }

  /** Sends each region one request with its parts of the group, which the store fetches together. */
  async #apply(group: readonly LogFilePart[], method: ApplyMethod): Promise<void> {
    const { signal } = this.#options;
    const inTarget = group
      .map((part) => {
        const { startKey, endKey } = this.#move?.range(part.info) ?? part.info;
        return { part, startKey: laterStart(startKey, this.#start), endKey: earlierEnd(successor(endKey), this.#end) };
      })
      .filter(({ startKey, endKey }) => isBeforeEnd(startKey, endKey));
    const options = {
      what: 'failed to apply a part of the log',
      form: 'boundary',
      perStore: REGIONS_PER_STORE,
      signal,
    } as const;
    await this.#cluster.visit(unionOf(inTarget), options, async ([found]) => {
      const metas = clip(inTarget, found.region).flatMap(({ part, ...range }) =>
        splitByDeletions(range, this.#destroyed).flatMap((piece) => this.#metaOf(part, piece) ?? []),
      );
      if (metas.length > 0) await this.#send(found, metas, method);
      return [];
    });
  }

  #metaOf(part: LogFilePart, piece: DeletedRange): KVMetaInit | undefined {
    const { from, to, raw = false } = this.#options;
    const { info, ingestedTs: _, ...file } = part;
    const startTs = firstAppliedTs(part, piece, { ...this.#span, from, isRaw: raw });
    if (startTs === undefined) return undefined;
    return { ...file, cf: info.cf, restoreTs: to, startKey: piece.startKey, endKey: piece.endKey, startTs };
  }

  async #send(found: LedRegion, metas: readonly KVMetaInit[], method: ApplyMethod): Promise<void> {
    const { place, cipher, signal, fence } = this.#options;
    const move = this.#move;
    const context = regionContextOf(found, fence);
    const rule = move === undefined ? {} : { oldKeyPrefix: move.from, newKeyPrefix: move.to };
    const request = { context, metas, rewriteRules: metas.map(() => rule), storageBackend: place, cipherInfo: cipher };
    const { error } = await this.#cluster.call(found.leader.storeId, (store) =>
      store.unary(method, request, { timeoutMs: timeoutOf(this.#cluster.client, APPLY_TIMEOUT_MS), signal }),
    );
    if (error !== undefined) throw importErrorOf(error, found.region.id);
    fence?.noteChange();
  }
}
