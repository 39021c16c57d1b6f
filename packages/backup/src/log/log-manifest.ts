/** Reads what a log backup records about itself, and decides whether it can restore a period. */

import type { KeyRange } from '@tessera/base';
import { laterTs } from '@tessera/codec';
import { LOG_FOLDERS, parseKeyspacesName, TRUNCATED_FILE } from '@tessera/codec/log-layout';
import { type ExternalStorage, hasLogGap, readLogCheckpoints, readLogRestarts } from '@tessera/external-storage';
import { type Restart, restartsOfNames } from '@tessera/history';
import type { KeyspaceInfo } from '@tessera/pd-client';
import { BackupError } from '../common/backup-error.ts';
import { timestampText } from '../common/describe.ts';
import { type FileFlaw, summarizeFlaws } from '../format/files.ts';
import { isLogManifest, readMeta } from '../format/manifest.ts';
import { type LogSpan, spanOf } from './log-span.ts';
import type { LogFlaw } from './lost-flushes.ts';
import { type FlushScope, type LogFlushes, readFlushes } from './read-flushes.ts';
import { readWithdrawal, type Withdrawal, withdrawalName } from './withdrawal.ts';

/** What is known of a log without its flushes. */
export interface LogHeader {
  readonly clusterId: bigint;
  readonly apiVersion: number;
  /**
   * The keys that the log covers. Logs of BR and of Tessera before `SINCE.backupDescriptions` record neither these nor
   * the API version.
   */
  readonly ranges: readonly KeyRange[];
  /** The log has every change after `startTs`, up to and including `checkpoint`. */
  readonly startTs: bigint;
  readonly checkpoint: bigint;
  readonly truncatedTs: bigint;
  /** Whether the log has ended at its checkpoint, because GC had removed the changes after it. */
  readonly hasGap: boolean;
  /** The restarts of the cluster that the log has passed. */
  readonly restarts: readonly Restart[];
  readonly withdrawal: Withdrawal | undefined;
  /** Checkpoint files that are corrupt. The log may be complete beyond `checkpoint`. */
  readonly checkpointFlaws: readonly FileFlaw[];
}

export interface LogManifest extends LogHeader, LogFlushes {}

export async function readLogHeader(storage: ExternalStorage): Promise<LogHeader> {
  const meta = await readMeta(storage, undefined);
  if (!isLogManifest(meta)) {
    throw new BackupError('Backup:Refused', `${storage.url} contains a full or incremental backup, not a log backup`);
  }
  const { clusterId, apiVersion, rawRanges: ranges, startVersion } = meta;
  const truncatedTs = await readTruncation(storage);
  let checkpoint = startVersion;
  const checkpointFlaws: FileFlaw[] = [];
  for (const { name, ts } of await readLogCheckpoints(storage)) {
    if (ts === undefined) checkpointFlaws.push({ name, flaw: 'the file is corrupt' });
    else checkpoint = laterTs(checkpoint, ts);
  }
  const startTs = laterTs(truncatedTs, startVersion);
  const restarts = restartsOfNames(await readLogRestarts(storage));
  const withdrawal = await readWithdrawal(storage);
  const hasGap = await hasLogGap(storage);
  return {
    clusterId,
    apiVersion,
    ranges,
    startTs,
    truncatedTs,
    checkpoint,
    hasGap,
    restarts,
    withdrawal,
    checkpointFlaws,
  };
}

/** The header is read before the flushes are listed, so that they include all up to its checkpoint. */
export async function readLog(
  storage: ExternalStorage,
  scope: FlushScope = { kind: 'all' },
  known?: LogHeader,
): Promise<LogManifest> {
  const header = known ?? (await readLogHeader(storage));
  const format = {
    truncatedTs: header.truncatedTs,
    hasChecksums: header.ranges.length > 0,
    hasKeyspaces: mayHaveKeyspaces(header),
  };
  return { ...header, ...(await readFlushes(storage, format, scope)) };
}

export function mayHaveKeyspaces({ ranges, apiVersion }: LogHeader): boolean {
  return ranges.length === 0 || apiVersion === 2;
}

export function describeGap({ checkpoint }: LogHeader): string {
  const text = `the log has a gap after ${timestampText(checkpoint)}, because GC removed later changes before they were logged`;
  return `${text}. Restore with --to ${checkpoint} or an earlier time, or use a later full backup and a new log`;
}

/** Rejects if the log has ended with a gap. Only a restore that names an earlier time may use such a log. */
export function checkNoGap(storage: ExternalStorage, log: LogHeader): void {
  if (log.hasGap) throw new BackupError('Backup:Refused', `${storage.url}: ${describeGap(log)}`);
}

/**
 * Returns the keyspaces that the log has recorded, each with the checkpoint at which it first appeared. Every file lists
 * all keyspaces, so a corrupt one is skipped.
 */
export async function readLogKeyspaces(storage: ExternalStorage): Promise<(KeyspaceInfo & { readonly ts: bigint })[]> {
  const found = new Map<number, KeyspaceInfo & { readonly ts: bigint }>();
  for (const { name } of await storage.list(LOG_FOLDERS.keyspaces)) {
    const ts = parseKeyspacesName(name);
    if (ts === undefined) continue;
    const text = new TextDecoder().decode(await storage.read(name));
    const keyspaces = attempt(() => JSON.parse(text) as KeyspaceInfo[]);
    if (!Array.isArray(keyspaces) || !keyspaces.every(isKeyspace)) continue;
    for (const keyspace of keyspaces) if (!found.has(keyspace.id)) found.set(keyspace.id, { ...keyspace, ts });
  }
  return [...found.values()];
}

function isKeyspace(found: Partial<KeyspaceInfo> | null): boolean {
  return Number.isInteger(found?.id) && /^[\w-]+$/.test(found?.name ?? '');
}

export async function readTruncation(storage: ExternalStorage): Promise<bigint> {
  if (!(await storage.exists(TRUNCATED_FILE))) return 0n;
  const text = new TextDecoder().decode(await storage.read(TRUNCATED_FILE)).trim();
  if (/^\d{1,20}$/.test(text)) return BigInt(text);
  throw new BackupError('Backup:Damaged', `${storage.url}/${TRUNCATED_FILE} is corrupt: it must contain a timestamp`);
}

/** Whether the storage contains a log backup, as opposed to a full or incremental backup or nothing. */
export async function isLog(storage: ExternalStorage): Promise<boolean> {
  try {
    return isLogManifest(await readMeta(storage, undefined));
  } catch (error) {
    if (error instanceof BackupError) return false;
    throw error;
  }
}

function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}

/** Returns the flaws of the metadata files that may list changes of a span that ends at `to`. */
export function flawsWithin({ flaws }: LogManifest, { valuesFrom }: LogSpan, to: bigint): LogFlaw[] {
  return flaws.filter(({ minTs, maxTs }) => minTs <= to && maxTs >= valuesFrom);
}

/** Rejects unless `flaws` is empty. */
export function checkMetadata(storage: ExternalStorage, flaws: readonly FileFlaw[]): void {
  if (flaws.length === 0) return;
  throw new BackupError('Backup:Damaged', `the log backup is incomplete: ${summarizeFlaws(storage, flaws)}`);
}

/** Like {@link spanOf}, but rejects unless the metadata shows that the log has every change between the timestamps. */
export function spanWithin(
  storage: ExternalStorage,
  log: LogManifest,
  from: bigint,
  to: bigint,
  isRaw: boolean,
): LogSpan {
  if (to > log.checkpoint || from > log.checkpoint) {
    checkMetadata(storage, log.checkpointFlaws);
    checkNoGap(storage, log);
  }
  const backup = `the backup timestamp ${timestampText(from)}`;
  const { withdrawal } = log;
  let text: string | undefined;
  if (from < log.startTs) {
    text = `the log ${storage.url} starts at ${timestampText(log.startTs)}, after ${backup}: use a later backup`;
  } else if (to < from && to !== log.checkpoint) {
    text = `the target timestamp ${timestampText(to)} is before ${backup}: use an earlier backup`;
  } else if (to < from || to > log.checkpoint) {
    const end = `the log ${storage.url} is complete up to ${timestampText(log.checkpoint)}`;
    text = `${end}, which is before ${to < from ? backup : `the target timestamp ${timestampText(to)}`}`;
    text += `: wait for the log to advance if it is still running, or choose an earlier ${to < from ? 'backup' : 'timestamp'}`;
  } else if (withdrawal !== undefined && to > laterTs(from, withdrawal.afterTs)) {
    const last = timestampText(laterTs(from, withdrawal.afterTs));
    text = `the target timestamp ${timestampText(to)} has been withdrawn, because ${withdrawal.reason}`;
    text += `. Restore to ${last} or earlier, or restore a full backup without the log`;
    text += `. To accept a state that the cluster may never have had, delete ${storage.url}/${withdrawalName(withdrawal)}`;
  }
  if (text !== undefined) throw new BackupError('Backup:Refused', text);
  const span = spanOf(log, from, to, isRaw);
  checkMetadata(storage, flawsWithin(log, span, to));
  return span;
}
