/**
 * Advances a cluster from the timestamp of its restored backup to a later one. Each part of the log is sent to the
 * regions that have its keys now (`ImportSST/Apply`). The order does not matter, because versions keep their
 * timestamps, and applying a part twice changes nothing.
 */
import { concatBytes, prefixEnd } from '@tessera/base';
import type { Client } from '@tessera/client';
import { ApplyRequest, type ApplyResponse, ImportSST, type KVMetaInit } from '@tessera/proto/import_sstpb';
import { awaitClock } from '../await-clock.ts';
import { BackupError } from '../backup-error.ts';
import { BulkCluster, type LedRegion, Retry, type UserRange } from '../bulk-cluster.ts';
import type { Location } from '../chain.ts';
import type { Progress } from '../files.ts';
import { importErrorOf } from '../import-error.ts';
import type { KeyspaceMove } from '../keyspace-move.ts';
import { type DestroyedChanges, deleteRanges, planLogDeletions, splitByDeletions } from '../range-deletions.ts';
import { later, least } from '../ranges.ts';
import { runConcurrently } from '../run-concurrently.ts';
import { SafePoint } from '../safe-point.ts';
import { type LogFilePart, type LogSpan, readLog, spanWithin } from './log-manifest.ts';
import { logTasks } from './log-tasks.ts';

const PARTS_AT_ONCE = 8;
const APPLY_TIMEOUT_MS = 300_000;

export interface RestoreLogOptions extends Location {
  /** Restore raw keys (API V2 only) instead of transactional keys. */
  readonly raw?: boolean | undefined;
  /** The timestamp of the backup that has been restored into the cluster. */
  readonly from: bigint;
  readonly to: bigint;
  /** The parts between `from` and `to`, if the caller has already read the log. */
  readonly span?: LogSpan | undefined;
  /** Set if the keyspace of the client differs from the keyspace of the backup. */
  readonly move?: KeyspaceMove | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly progress?: ((done: Progress) => void) | undefined;
}

/** Applied versions keep their old timestamps, so a log that runs in the target would not restore them later. */
export async function checkNoLogRunning(client: Client): Promise<void> {
  const [running] = await logTasks(client);
  if (running === undefined) return;
  const text = `the log backup "${running.name}" runs in this cluster and would miss the restored changes: stop it first`;
  throw new BackupError('Backup:Refused', text);
}

/** This does not check that the log belongs to the restored backup. `restoreChain` does. */
export async function restoreLog(client: Client, options: RestoreLogOptions): Promise<{ readonly parts: number }> {
  const { storage, from, to, raw = false } = options;
  await checkNoLogRunning(client);
  const span = options.span ?? spanWithin(storage, await readLog(storage), from, to, raw);
  await awaitClock(client, to);
  const cluster = new BulkCluster(client);
  try {
    await using safePoint = await SafePoint.hold(client, from);
    await new RestoreLog(cluster, options, span).run();
    await safePoint.renew();
    await safePoint.end(false);
  } finally {
    cluster.close();
  }
  return { parts: span.parts.length };
}

class RestoreLog {
  readonly #cluster: BulkCluster;
  readonly #options: RestoreLogOptions;
  readonly #span: LogSpan;
  /** The bounds of the client's keys, encoded like region boundaries. An empty end is unbounded. */
  readonly #start: Uint8Array;
  readonly #end: Uint8Array;
  /** The ranges of the target in which older changes are skipped, encoded like region boundaries. */
  #destroyed: readonly DestroyedChanges[] = [];
  #done = 0;
  #bytes = 0;

  constructor(cluster: BulkCluster, options: RestoreLogOptions, span: LogSpan) {
    this.#cluster = cluster;
    this.#options = options;
    this.#span = span;
    const isRaw = options.raw === true;
    const { startKey, endKey } = cluster.client.world.range(isRaw);
    this.#start = cluster.border(startKey, isRaw);
    this.#end = cluster.border(endKey, isRaw);
  }

  async run(): Promise<void> {
    const { parts } = this.#span;
    await this.#applyDeletions();
    await runConcurrently(parts, PARTS_AT_ONCE, async (part) => {
      this.#options.signal?.throwIfAborted();
      await this.#apply(part);
      this.#done++;
      this.#bytes += part.length;
      this.#options.progress?.({ done: this.#done, total: parts.length, bytes: this.#bytes });
    });
  }

  /** Repeating this is harmless, because a resumed restore applies the whole log again. */
  async #applyDeletions(): Promise<void> {
    const { from, to, raw = false, move, signal } = this.#options;
    const cluster = this.#cluster;
    const source = move ? { startKey: move.from, endKey: prefixEnd(move.from) } : cluster.client.world.range(raw);
    const { toDelete, destroyed } = planLogDeletions(this.#span.deletions, source, from, to);
    const inTarget = (range: UserRange): UserRange => move?.range(range) ?? range;
    this.#destroyed = destroyed.map((range) => {
      const { startKey, endKey } = inTarget(range);
      return { startKey: cluster.border(startKey, raw), endKey: cluster.border(endKey, raw), ts: range.ts };
    });
    await deleteRanges(cluster, toDelete.map(inTarget), raw, signal);
  }

  /** The first and last key of the part in the target, or undefined if all its keys belong to other keyspaces. */
  #here({ info: { startKey, endKey } }: LogFilePart): UserRange | undefined {
    const { move } = this.#options;
    if (move === undefined) return { startKey, endKey };
    const isBefore = Buffer.compare(endKey, move.from) < 0;
    const isBehind = Buffer.compare(startKey, prefixEnd(move.from)) >= 0;
    return isBefore || isBehind ? undefined : move.range({ startKey, endKey });
  }

  async #apply(part: LogFilePart): Promise<void> {
    const range = this.#here(part);
    if (range === undefined) return;
    const { endKey } = range;
    let at: Uint8Array | undefined = later(range.startKey, this.#start);
    // The part has only keys of another kind or keyspace.
    if (Buffer.compare(at, endKey) > 0 || (this.#end.length > 0 && Buffer.compare(at, this.#end) >= 0)) return;
    while (at !== undefined) {
      const from: Uint8Array = at;
      at = await this.#cluster.retrying(
        'failed to apply a part of the log',
        async () => {
          const found = await this.#cluster.regionAt(from);
          if (found === undefined) throw new Retry('PD reports no leader for the region');
          const { region } = found;
          const end = least(least(region.endKey, this.#end), concatBytes(endKey, new Uint8Array(1)));
          for (const piece of splitByDeletions({ startKey: from, endKey: end }, this.#destroyed)) {
            await this.#send(found, part, piece);
          }
          const next = region.endKey;
          const isBeyond = this.#end.length > 0 && Buffer.compare(next, this.#end) >= 0;
          return next.length === 0 || isBeyond || Buffer.compare(next, endKey) > 0 ? undefined : next;
        },
        this.#options.signal,
      );
    }
  }

  async #send({ region, leader }: LedRegion, part: LogFilePart, piece: DestroyedChanges): Promise<void> {
    const { place, cipher, from, to, move, raw = false } = this.#options;
    const { info, ingestedTs, ...file } = part;
    if (ingestedTs !== 0n && ingestedTs <= piece.ts) return;
    let since = info.cf === 'write' ? from + 1n : this.#span.valuesFrom;
    // A long value carries the start timestamp of its transaction, which may have committed after the deletion.
    if ((info.cf === 'write' || raw) && piece.ts >= since) since = piece.ts + 1n;
    const meta: KVMetaInit = {
      ...file,
      cf: info.cf,
      restoreTs: to,
      startKey: piece.startKey,
      endKey: piece.endKey,
      startTs: ingestedTs === 0n ? since : 0n,
    };
    const context = { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader };
    const rule = move === undefined ? {} : { oldKeyPrefix: move.from, newKeyPrefix: move.to };
    const init = { context, metas: [meta], rewriteRules: [rule], storageBackend: place, cipherInfo: cipher };
    let response: ApplyResponse;
    try {
      const store = await this.#cluster.store(leader.storeId);
      response = await store.unary(ImportSST.Apply, ApplyRequest.decode(ApplyRequest.encode(init)), {
        timeoutMs: APPLY_TIMEOUT_MS,
        signal: this.#options.signal,
      });
    } catch (error) {
      if (error instanceof BackupError) throw error;
      this.#cluster.doubt(leader.storeId);
      throw new Retry(error);
    }
    if (response.error !== undefined) throw importErrorOf(response.error, region.id);
  }
}
