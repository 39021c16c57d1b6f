/**
 * Reads the metadata of a log backup. Each flush of a store writes one metadata file, which names the previous one, so
 * a lost file is detected like a corrupt one. TiKV's logs have no such links, and a lost metadata file goes unnoticed.
 */

import { createHash } from 'node:crypto';
import { equalBytes, type KeyRange } from '@tessera/base';
import { composeTimestamp, encodeBytes, laterTs } from '@tessera/codec';
import {
  flushTsOf,
  headName,
  LOG_FOLDERS,
  parseFlushName,
  parseHeadName,
  parseKeyspacesName,
  TRUNCATED_FILE,
} from '@tessera/codec/log-layout';
import {
  type ExternalStorage,
  type LogPart,
  readLogCheckpoints,
  readLogRestarts,
  StorageError,
  type StoredFile,
} from '@tessera/external-storage';
import { type RangeDeletion, type Restart, restartsOfNames } from '@tessera/history';
import type { KeyspaceInfo } from '@tessera/pd-client';
import { DecodeError } from '@tessera/proto';
import { type DataFileInfo, FileType, Metadata } from '@tessera/proto/backup';
import { LogChain, LogRangeDeletions, LogTables } from '@tessera/proto/tesserapb';
import { BackupError } from '../common/backup-error.ts';
import { timestampText } from '../common/describe.ts';
import { runConcurrently } from '../common/run-concurrently.ts';
import { type FileFlaw, summarizeFlaws } from '../format/files.ts';
import { isLogManifest, readMeta } from '../format/manifest.ts';
import { findLostEnds, hasDataFile, isMisspelled, type LogFlaw, locateFlaws } from './lost-flushes.ts';
import { readWithdrawal, type Withdrawal, withdrawalName } from './withdrawal.ts';

const FILES_AT_ONCE = 8;

/** A part of a data file. It has the changes of one region, TiDB table and column family. */
export interface LogFilePart extends LogPart {
  readonly info: DataFileInfo;
  /**
   * If not 0, the part has the contents of SST files that were ingested at this timestamp, with versions of any age.
   */
  readonly ingestedTs: bigint;
}

export interface LogFlush {
  /** The name of the metadata file. */
  readonly name: string;
  /** When the store wrote the flush, or 0 if the name of the metadata file does not say. */
  readonly flushTs: bigint;
  readonly previous: string;
  readonly hasChecksum: boolean;
  readonly files: readonly { readonly path: string; readonly length: number }[];
  readonly parts: readonly LogFilePart[];
  readonly deletions: readonly RangeDeletion[];
}

export interface LogManifest {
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
  readonly flushes: readonly LogFlush[];
  /** The restarts of the cluster that the log has passed. */
  readonly restarts: readonly Restart[];
  readonly withdrawal: Withdrawal | undefined;
  /** Metadata files that are missing or corrupt. */
  readonly flaws: readonly LogFlaw[];
  /** Checkpoint files that are corrupt. The log may be complete beyond `checkpoint`. */
  readonly checkpointFlaws: readonly FileFlaw[];
}

export async function readLog(storage: ExternalStorage): Promise<LogManifest> {
  const meta = await readMeta(storage, undefined);
  if (!isLogManifest(meta)) {
    throw new BackupError('Backup:Refused', `${storage.url} contains a full or incremental backup, not a log backup`);
  }
  const { clusterId, apiVersion, rawRanges: ranges, startVersion } = meta;
  const cutAt = await readTruncation(storage);
  let checkpoint = startVersion;
  const checkpointFlaws: FileFlaw[] = [];
  for (const { name, ts } of await readLogCheckpoints(storage)) {
    if (ts === undefined) checkpointFlaws.push({ name, flaw: 'the file is corrupt' });
    else checkpoint = laterTs(checkpoint, ts);
  }
  const { flushes, lost, headless } = await readFlushes(storage, cutAt, ranges.length > 0);
  const flaws = await locateFlaws(storage, lost, flushes);
  const located = [...flushes, ...flaws];
  flaws.push(...(await findLostEnds(storage, headless, located)));
  const startTs = laterTs(cutAt, startVersion);
  const restarts = restartsOfNames(await readLogRestarts(storage));
  const withdrawal = await readWithdrawal(storage);
  return { clusterId, apiVersion, ranges, startTs, checkpoint, flushes, restarts, withdrawal, flaws, checkpointFlaws };
}

/** `hasChecksums` is false for a log that was started before stores wrote checksums. */
async function readFlushes(
  storage: ExternalStorage,
  cutAt: bigint,
  hasChecksums: boolean,
): Promise<{ readonly flushes: LogFlush[]; readonly lost: FileFlaw[]; readonly headless: ReadonlySet<bigint> }> {
  const names = (await listOwn(storage, LOG_FOLDERS.metadata, /^[\w-]+\.meta$/)).map(({ name }) => name);
  const read = new Map<string, LogFlush | undefined>();
  await runConcurrently(names, FILES_AT_ONCE, async (name) => {
    try {
      read.set(name, readFlush(name, await storage.read(name)));
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      // A concurrent truncation may have removed the file. Otherwise the link to it shows that it is missing.
      if (error.code === 'KV:ExternalStorage:NotFound') return;
      if (storage.kind !== 'local') throw error;
      read.set(name, undefined);
    }
  });
  const heads = (await storage.list(LOG_FOLDERS.heads)).flatMap(({ name }) => parseHeadName(name) ?? []);
  const withHead = new Set<bigint | undefined>(heads.flatMap((head) => (head.kind === 'store' ? head.storeId : [])));
  // A file that was cut off between two fields looks like one of TiKV or of an old store, but those come in numbers.
  const [bare, ...moreBare] = names.filter((name) => read.get(name)?.hasChecksum === false);
  if (hasChecksums && bare !== undefined && moreBare.length === 0) {
    if (withHead.has(parseFlushName(bare)?.storeId)) read.set(bare, undefined);
  }
  const flushes = names.flatMap((name) => read.get(name) ?? []);
  const lost = names
    .filter((name) => read.has(name) && !read.get(name))
    .map((name) => ({ name, flaw: 'the file is corrupt' }));
  const links = new Set(flushes.map(({ previous }) => previous));
  for (const head of heads)
    links.add(head.kind === 'flush' ? head.flush : new TextDecoder().decode(await storage.read(headName(head))));
  for (const name of links) {
    const flush = parseFlushName(name);
    if (flush === undefined || read.has(name) || isMisspelled(name, read.keys())) continue;
    if (flush.maxTs <= cutAt && !(await hasDataFile(storage, flush, flushes))) continue;
    // A running log may have advanced since the listing. Such files are above the checkpoint that was read before.
    if (!(await storage.exists(name))) lost.push({ name, flaw: 'the file is missing' });
  }
  const writers = new Set(
    flushes.flatMap(({ name, hasChecksum }) => (hasChecksum ? (parseFlushName(name)?.storeId ?? []) : [])),
  );
  const headless = new Set([...writers].filter((id) => !withHead.has(id)));
  return { flushes, lost, headless };
}

/** Lists a folder without the objects that other tools have added, such as folder markers and `.DS_Store`. */
async function listOwn(storage: ExternalStorage, folder: string, pattern: RegExp): Promise<StoredFile[]> {
  return (await storage.list(folder)).filter(({ name }) => pattern.test(name.slice(folder.length)));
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

/** Returns the parts that may have keys in a range of store keys. */
export function partsWithin(parts: readonly LogFilePart[], { startKey, endKey }: KeyRange): LogFilePart[] {
  const [start, end] = [encodeBytes(startKey), encodeBytes(endKey)];
  return parts.filter(
    ({ info }) =>
      Buffer.compare(info.endKey, start) >= 0 && (endKey.length === 0 || Buffer.compare(info.startKey, end) < 0),
  );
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
    if (!(error instanceof DecodeError || error instanceof SyntaxError)) throw error;
    return undefined;
  }
}

function readFlush(name: string, bytes: Uint8Array): LogFlush | undefined {
  const metadata = attempt(() => Metadata.decode(bytes));
  const chain = attempt(() => LogChain.decode(bytes));
  const tables = attempt(() => LogTables.decode(bytes));
  const deletions = attempt(() => LogRangeDeletions.decode(bytes).deletions);
  if (deletions === undefined) return undefined;
  if (metadata === undefined || chain === undefined || tables === undefined) return undefined;
  if (chain.checksum.length > 0) {
    const body = bytes.subarray(0, bytes.length - LogChain.encode(chain).length);
    if (!equalBytes(createHash('sha256').update(body).digest(), chain.checksum)) return undefined;
  } else if (bytes.length === 0) return undefined;
  const groups = metadata.fileGroups.map(({ path, length, dataFilesInfo }) => ({ path, length, infos: dataFilesInfo }));
  // Before TiKV 6.3 each part was a file.
  for (const info of metadata.files) groups.push({ path: info.path, length: 0, infos: [info] });
  return {
    name,
    flushTs: flushTsOf(name),
    previous: chain.previous,
    hasChecksum: chain.checksum.length > 0,
    files: groups,
    deletions,
    parts: groups.flatMap(({ path, infos }) =>
      infos.map((info) => ({ ...partOf(path, info), info, ingestedTs: tables.ingestedTs })),
    ),
  };
}

function partOf(name: string, info: DataFileInfo): LogPart {
  const { rangeOffset, rangeLength, length, sha256, compressionType, fileEncryptionInfo } = info;
  return { name, rangeOffset, rangeLength, length, sha256, compressionType, fileEncryptionInfo };
}

export interface LogSpan {
  /** The parts that have changes in the time span. */
  readonly parts: readonly LogFilePart[];
  /** The oldest start timestamp of a long value that is committed in the time span. */
  readonly valuesFrom: bigint;
  /** All range deletions of the log. One outside of the time span can also affect the restore. */
  readonly deletions: readonly RangeDeletion[];
}

/**
 * A store discards its prefetched timestamps before it backs up raw keys, so a later write is after the backup, however
 * far ahead the store allocates. A restore also applies the raw versions of this time before the backup, for the writes
 * that were in flight.
 */
const RAW_IN_FLIGHT = composeTimestamp(10_000, 0);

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
  if (to > log.checkpoint || from > log.checkpoint) checkMetadata(storage, log.checkpointFlaws);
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

/**
 * What a restore from the timestamp `from` to the timestamp `to` needs. All versions of raw keys are stored as values.
 */
export function spanOf({ flushes }: Pick<LogManifest, 'flushes'>, from: bigint, to: bigint, isRaw = false): LogSpan {
  const whole = flushes.flatMap(({ parts }) => parts).filter(({ info }) => info.type === FileType.Put);
  const tables = whole.filter(({ ingestedTs }) => ingestedTs > from && ingestedTs <= to);
  const all = whole.filter(({ info, ingestedTs }) => ingestedTs === 0n && info.minTs <= to);
  const writes = all.filter(({ info }) => info.cf === 'write' && info.maxTs > from);
  let valuesFrom = isRaw && from > RAW_IN_FLIGHT ? from - RAW_IN_FLIGHT : from + 1n;
  for (const { info } of writes) {
    if (info.minBeginTsInDefaultCf < valuesFrom) valuesFrom = info.minBeginTsInDefaultCf;
  }
  const values = all.filter(({ info }) => info.cf !== 'write' && info.maxTs >= valuesFrom);
  return {
    parts: [...tables, ...values, ...writes],
    valuesFrom,
    deletions: flushes.flatMap((flush) => flush.deletions),
  };
}
