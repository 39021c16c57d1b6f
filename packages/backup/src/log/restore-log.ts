/**
 * Brings a cluster from the moment of its full backup to a later one: each part of the log goes to the regions that have its keys now
 * (`ImportSST/Apply`). The order does not matter, since versions keep their timestamps, and what is applied twice changes nothing.
 */
import { fromUtf8, prefixEnd, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { ExternalStorage } from '@tessera/external-storage';
import type { CipherInfoInit, StorageBackend } from '@tessera/proto/backup';
import { ApplyRequest, type ApplyResponse, ImportSST, type KVMetaInit } from '@tessera/proto/import_sstpb';
import { awaitClock } from '../await-clock.ts';
import type { Progress } from '../back-up.ts';
import { BulkCluster, type LedRegion, Retry, type UserRange } from '../bulk-cluster.ts';
import { BulkError } from '../bulk-error.ts';
import { KeyspaceMove } from '../keyspace-move.ts';
import { readMeta } from '../manifest.ts';
import { later, least } from '../ranges.ts';
import { noteOf, type RestoreOptions, restore } from '../restore.ts';
import { SafePoint } from '../safe-point.ts';
import { type LogFilePart, type LogManifest, type LogSpan, readLog, spanOf } from './log-manifest.ts';
import { logTasks } from './log-tasks.ts';

const PARTS_AT_ONCE = 8;
const APPLY_TIMEOUT_MS = 300_000;

export interface RestoreLogOptions {
  /** As stores reach it, and as this process does. */
  readonly place: StorageBackend;
  readonly storage: ExternalStorage;
  readonly cipher?: CipherInfoInit | undefined;
  /** Raw pairs, of API V2, in place of transactional ones. */
  readonly raw?: boolean | undefined;
  /** The moment of the full backup that the cluster has. */
  readonly from: bigint;
  readonly to: bigint;
  /** From the keyspace of the full backup into that of the client; absent: it is the same. */
  readonly move?: KeyspaceMove | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly progress?: ((done: Progress) => void) | undefined;
}

/** Throws unless the log has everything between the two moments. Damage that a restore would meet is named here, as far as metadata tells. */
export async function readSpan(storage: ExternalStorage, from: bigint, to: bigint, isRaw = false): Promise<LogSpan> {
  const log: LogManifest = await readLog(storage);
  const [flaw] = log.flaws;
  if (flaw !== undefined) {
    const more = log.flaws.length > 1 ? `, and ${log.flaws.length - 1} more` : '';
    throw new BulkError('Backup:Damaged', `${storage.url}/${flaw.name} ${flaw.flaw}${more}`);
  }
  if (from < log.startTs) {
    throw new BulkError('Backup:Refused', `the log begins at ${log.startTs}, after the full backup of ${from}`);
  }
  if (to < from) throw new BulkError('Backup:Refused', `the moment ${to} lies before the full backup of ${from}`);
  if (to > log.checkpoint) {
    throw new BulkError('Backup:Refused', `the log is complete up to ${log.checkpoint}, not up to ${to}`);
  }
  return spanOf(log, from, to, isRaw);
}

/** Versions keep their timestamps: a log that runs in the cluster would have them as changes of before its full backup, and lose them. */
async function refuseWhileLogged(client: Client): Promise<void> {
  const [running] = await logTasks(client);
  if (running === undefined) return;
  const text = `the log backup "${running.name}" runs in this cluster and would miss what comes from another log: stop it first`;
  throw new BulkError('Backup:Refused', text);
}

export async function restoreLog(client: Client, options: RestoreLogOptions): Promise<{ readonly parts: number }> {
  const { storage, from, to } = options;
  await refuseWhileLogged(client);
  const span = await readSpan(storage, from, to, options.raw);
  await awaitClock(client, to);
  const cluster = new BulkCluster(client);
  try {
    await using safePoint = await SafePoint.hold(client, from);
    await new RestoreLog(cluster, options, span).run();
    await safePoint.end(false);
  } finally {
    cluster.close();
  }
  return { parts: span.parts.length };
}

export interface RestoreToOptions {
  readonly full: LogPlace & Pick<RestoreOptions, 'random'>;
  readonly log: LogPlace;
  readonly to: bigint;
  readonly over?: boolean | undefined;
  readonly bytesPerSec?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly progress?: ((done: Progress) => void) | undefined;
}

type LogPlace = Pick<RestoreLogOptions, 'place' | 'storage' | 'cipher'>;

/** An empty cluster as of any moment of the log: the full backup, and what came after it. Goes on where it was broken off. */
export async function restoreTo(
  client: Client,
  { full, log, to, over, bytesPerSec, signal, progress }: RestoreToOptions,
): Promise<{ readonly pairs: number; readonly parts: number }> {
  const meta = await readMeta(full.storage, full.cipher);
  const { endVersion: from, isRawKv: raw } = meta;
  if (raw && client.world.apiVersion !== 2) {
    throw new BulkError('Backup:Refused', 'a log has raw pairs of API V2 only: restore the backup alone');
  }
  await readSpan(log.storage, from, to, raw);
  await refuseWhileLogged(client);
  // Deletions that were collected before older puts come would not delete them any more.
  await using safePoint = await SafePoint.hold(client, from);
  // The full backup is there when this is: the cluster is not empty any more, and the log is applied again from its beginning.
  const note = `${noteOf(client, raw)}-${from}`;
  const isThere = await log.storage.exists(note);
  if (isThere && BigInt(fromUtf8(await log.storage.read(note))) > to) {
    const text = 'a restore to a later moment was broken off here: finish it, or use an empty cluster';
    throw new BulkError('Backup:Refused', text);
  }
  const pairs = isThere ? 0 : (await restore(client, { ...full, over, bytesPerSec, signal, progress })).pairs;
  // A place that may only be read has no notes: what is broken off there begins anew, in an empty cluster.
  if (!isThere) await log.storage.write(note, utf8(`${to}`)).catch(() => {});
  const move = KeyspaceMove.of(meta, client.world.prefix(raw));
  const { parts } = await restoreLog(client, { ...log, raw, from, to, move, signal, progress });
  await log.storage.remove(note).catch(() => {});
  await safePoint.end(false);
  return { pairs, parts };
}

class RestoreLog {
  readonly #cluster: BulkCluster;
  readonly #options: RestoreLogOptions;
  readonly #span: LogSpan;
  /** Keys of regions between which the wanted pairs lie; empty: open. */
  readonly #start: Uint8Array;
  readonly #end: Uint8Array;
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
    const queue = this.#span.parts[Symbol.iterator]();
    const failed = new AbortController();
    const work = async (): Promise<void> => {
      for (const part of queue) {
        failed.signal.throwIfAborted();
        this.#options.signal?.throwIfAborted();
        await this.#apply(part);
        this.#done++;
        this.#bytes += part.length;
        this.#options.progress?.({ done: this.#done, total: this.#span.parts.length, bytes: this.#bytes });
      }
    };
    await Promise.all(Array.from({ length: PARTS_AT_ONCE }, () => work().catch((error) => failed.abort(error))));
    failed.signal.throwIfAborted();
  }

  /** Where its keys lie in the cluster, the last one included; undefined: all are of other keyspaces. */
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
    // Of the other kind of pairs.
    if (Buffer.compare(at, endKey) > 0 || (this.#end.length > 0 && Buffer.compare(at, this.#end) >= 0)) return;
    while (at !== undefined) {
      const from: Uint8Array = at;
      at = await this.#cluster.retrying(
        'a part of the log was not applied',
        async () => {
          const found = await this.#cluster.regionAt(from);
          if (found === undefined) throw new Retry('PD knows no leader of a region');
          await this.#send(found, part);
          const next = found.region.endKey;
          const isBeyond = this.#end.length > 0 && Buffer.compare(next, this.#end) >= 0;
          return next.length === 0 || isBeyond || Buffer.compare(next, endKey) > 0 ? undefined : next;
        },
        this.#options.signal,
      );
    }
  }

  async #send({ region, leader }: LedRegion, part: LogFilePart): Promise<void> {
    const { place, cipher, from, to, move } = this.#options;
    const { info, ingestedTs, ...file } = part;
    const since = info.cf === 'write' ? from + 1n : this.#span.valuesFrom;
    const meta: KVMetaInit = {
      ...{ ...file, cf: info.cf, restoreTs: to },
      ...{ startKey: later(region.startKey, this.#start), endKey: least(region.endKey, this.#end) },
      startTs: ingestedTs === 0n ? since : 0n,
    };
    const context = { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader };
    const rule = move === undefined ? {} : { oldKeyPrefix: move.from, newKeyPrefix: move.to };
    const init = { context, metas: [meta], rewriteRules: [rule], storageBackend: place, cipherInfo: cipher };
    let answer: ApplyResponse;
    try {
      const store = await this.#cluster.store(leader.storeId);
      answer = await store.unary(ImportSST.Apply, ApplyRequest.decode(ApplyRequest.encode(init)), {
        timeoutMs: APPLY_TIMEOUT_MS,
        signal: this.#options.signal,
      });
    } catch (error) {
      if (error instanceof BulkError) throw error;
      this.#cluster.doubt(leader.storeId);
      throw new Retry(error);
    }
    const { error } = answer;
    if (error === undefined) return;
    // None of it comes back by itself.
    if (/is damaged|is not there|is encrypted|not supported/.test(error.message)) {
      throw new BulkError('Backup:Damaged', error.message);
    }
    throw new Retry(error.message);
  }
}
