/**
 * A backup chain is a full backup, any number of incremental backups, and optionally a log backup up to a timestamp.
 * This file validates the chain of one data set from its files alone.
 * `restore-chain.ts` adds the checks that need the target cluster.
 *
 *   full (0, T1]    incremental (≤T1, T2]    incremental (≤T2, T3]    log (≤T3, ≥to]
 */

import { clip, gapsOf, type KeyRange, overlapOf, prefixEnd } from '@tessera/base';
import { encodeBytes, KEYSPACE_PREFIX_BYTES, RAW_KEY_BYTE, TXN_KEY_BYTE } from '@tessera/codec';
import type { ExternalStorage } from '@tessera/external-storage';
import type { CipherInfoInit, StorageBackend } from '@tessera/proto/backup';
import { reject } from '../common/backup-error.ts';
import { coverageText, rangesText, timestampText } from '../common/describe.ts';
import { checkSameTimeline, planLogDeletions } from '../common/history-errors.ts';
import { checkLogParts } from '../log/check-log.ts';
import { isLog, type LogHeader, type LogManifest, spanWithin } from '../log/log-manifest.ts';
import { extentsIn, type LogSpan, partsWithin } from '../log/log-span.ts';
import { checkFiles, type FileFlaw, findMissingFiles, type Progress } from './files.ts';
import { isLogManifest, type Manifest, positionOf, readMeta } from './manifest.ts';

export interface Location {
  /** The location as the stores address it. */
  readonly place: StorageBackend;
  /** The same location, opened by this process. */
  readonly storage: ExternalStorage;
  readonly cipher?: CipherInfoInit | undefined;
}

export interface ChainOptions {
  /** The storage of the schedule from which the chain was selected. */
  readonly schedule?: Location;
  /** Oldest first. The first one is incremental if its base has been restored earlier. */
  readonly backups: readonly Location[];
  /** The manifest is present if the caller has already read it. */
  readonly log?: (Location & { readonly manifest?: LogHeader }) | undefined;
  /** The timestamp up to which the log is applied. The default is the end of the log. */
  readonly to?: bigint | undefined;
  /** Selects one keyspace of a backup of a whole cluster. */
  readonly fromKeyspace?: string | undefined;
  /** Restores the raw keys of API V1, which no log covers, as of the last backup. Otherwise they prevent the use of a log. */
  readonly allowStaleRaw?: boolean | undefined;
  /** Chains that lead to the same time. They are tried in order if this one cannot be restored. */
  readonly fallbacks?: readonly Pick<ChainOptions, 'backups' | 'log' | 'to'>[] | undefined;
  /** Sentences about the choice of this chain, which the result repeats. */
  readonly warnings?: readonly string[] | undefined;
}

export interface ChainBackup extends Location {
  readonly meta: Manifest;
}

export interface Chain {
  readonly backups: readonly ChainBackup[];
  readonly first: ChainBackup;
  readonly last: ChainBackup;
  readonly log: (Location & { readonly span: LogSpan }) | undefined;
  /** The timestamp that a restore of the chain reproduces. */
  readonly ts: bigint;
}

export interface ChainFlaws {
  readonly storage: ExternalStorage;
  readonly files: readonly { readonly name: string }[];
  readonly flaws: readonly FileFlaw[];
}

export async function readBackup({ place, storage, cipher }: Location): Promise<ChainBackup> {
  // The manifest of a log is never encrypted.
  const meta = (await isLog(storage)) ? undefined : await readMeta(storage, cipher);
  if (meta === undefined || isLogManifest(meta)) {
    reject(`${storage.url} contains a log backup: name a full backup, and pass the log with --log`);
  }
  return { place, storage, cipher, meta };
}

/** Returns the part of a backup that lies within `range`, as if only that range had been backed up. */
export function narrowed(backup: ChainBackup, { startKey, endKey }: KeyRange): ChainBackup {
  const { meta } = backup;
  const range = { startKey, endKey, cf: 'default' };
  const changes = {
    rawRanges: [range],
    files: clip(meta.files, range),
    deletedRanges: clip(meta.deletedRanges, range),
  };
  return { ...backup, meta: { ...meta, ...changes } };
}

export interface ChainLog extends Location {
  readonly manifest: LogManifest;
  /** The timestamp up to which the log is applied. */
  readonly to: bigint;
}

/** Throws unless each part of the chain continues the previous one. */
export function chainOf(backups: readonly ChainBackup[], chainLog: ChainLog | undefined): Chain {
  const [first, last] = [backups[0], backups.at(-1)];
  if (first === undefined || last === undefined) reject('no backup was given: name at least one');
  for (const [i, backup] of backups.slice(1).entries()) checkContinues(backups[i] as ChainBackup, backup);
  if (chainLog === undefined) return { backups, first, last, log: undefined, ts: last.meta.endVersion };

  const { place, storage, cipher, manifest: log, to: ts } = chainLog;
  checkLogMatches(last, storage.url, log);
  const restarts = log.restarts.filter(({ gapEndTs }) => gapEndTs <= ts);
  checkSameTimeline({ restarts, markTs: ts }, positionOf(last.meta), last.storage.url, `the log ${storage.url}`);
  const { endVersion, finishedTs, isRawKv } = last.meta;
  const span = spanWithin(storage, log, endVersion, ts, isRawKv);
  if (isRawKv && ts < finishedTs) {
    const text = `the target timestamp ${timestampText(ts)} is before the end of the raw backup ${last.storage.url}`;
    reject(`${text}, which may contain later writes: choose ${finishedTs} or later, or an earlier backup`);
  }
  for (const range of last.meta.rawRanges) planLogDeletions(span.deletions, range, endVersion, ts);
  const [only, ...others] = last.meta.rawRanges;
  const own = only === undefined || others.length > 0 ? span : partsWithin(span, only);
  return { backups, first, last, log: { place, storage, cipher, span: own }, ts };
}

function checkContinues(previous: ChainBackup, { storage: { url }, meta }: ChainBackup): void {
  const before = previous.meta;
  const previousUrl = previous.storage.url;
  if (meta.startVersion === 0n) {
    reject(`${url} is a full backup, so it cannot follow ${previousUrl}: only the first backup may be a full one`);
  }
  checkSameCluster(previous, url, meta.clusterId);
  if (meta.isRawKv !== before.isRawKv || rangesText(meta.rawRanges) !== rangesText(before.rawRanges)) {
    const text = `${url} covers a different key range (${contentsText(meta)}) than ${previousUrl}`;
    reject(`${text} (${contentsText(before)}): use backups of the same keyspace and kind of keys`);
  }
  checkOrder(url, meta, previousUrl, before.endVersion, before.endVersion);
  checkSameTimeline(meta, positionOf(before), previousUrl, url);
}

/** Checks an incremental backup against a base that is complete up to `completeTs` and has nothing after `newestTs`. */
export function checkOrder(url: string, meta: Manifest, base: string, completeTs: bigint, newestTs: bigint): void {
  if (meta.startVersion > completeTs) {
    const text = `the backup chain has a gap: ${url} starts at ${timestampText(meta.startVersion)}`;
    reject(
      `${text}, but ${base} ends at ${timestampText(completeTs)}. Restore the backup between them first, or begin with a later full backup`,
    );
  }
  if (meta.endVersion < newestTs) {
    const text = `the backups are out of order: ${url} ends at ${timestampText(meta.endVersion)}`;
    reject(`${text}, but ${base} already reaches ${timestampText(newestTs)}. Restore backups from oldest to newest`);
  }
}

function checkSameCluster({ storage, meta }: ChainBackup, url: string, clusterId: bigint): void {
  if (clusterId === meta.clusterId) return;
  const text = `${url} is from a different cluster (id ${clusterId}) than ${storage.url} (id ${meta.clusterId})`;
  reject(`${text}: all backups and the log of a chain must come from one cluster`);
}

export function contentsText({ isRawKv, apiVersion, rawRanges }: Manifest): string {
  return `${isRawKv ? 'raw' : 'transactional'} keys, ${coverageText(apiVersion, rawRanges)}`;
}

function checkLogMatches(backup: ChainBackup, url: string, log: LogManifest): void {
  const { meta, storage } = backup;
  checkSameCluster(backup, url, log.clusterId);
  if (meta.isRawKv && meta.apiVersion !== 2) {
    reject(`a log backup covers raw keys only in API V2: restore ${storage.url} without the log`);
  }
  const uncovered = `the log backup ${url} does not cover ${storage.url} (${contentsText(meta)})`;
  if (log.ranges.length > 0) {
    if (meta.rawRanges.every((range) => gapsOf(range, log.ranges).length === 0)) return;
    reject(`${uncovered}, only ${coverageText(log.apiVersion, log.ranges)}: restore the backup without this log`);
  }
  if (meta.apiVersion === 2 && !meta.rawRanges.every((range) => hasRegionInKeyspace(log, range))) {
    const text = 'it does not record its keyspace, and it has no changes in this one';
    reject(`${uncovered}: ${text}. Restore the backup without this log`);
  }
}

/**
 * A log from before `SINCE.backupDescriptions` covers one keyspace without recording which. The only evidence is a
 * logged region that overlaps the raw or the transactional keys of the keyspace.
 */
function hasRegionInKeyspace({ flushes }: LogManifest, { startKey }: KeyRange): boolean {
  if (startKey.length < KEYSPACE_PREFIX_BYTES) return true;
  const id = startKey.subarray(1, KEYSPACE_PREFIX_BYTES);
  const prefixes = [RAW_KEY_BYTE, TXN_KEY_BYTE].map((mode) => Uint8Array.of(mode, ...id));
  const ranges = prefixes.map((prefix) => ({ startKey: encodeBytes(prefix), endKey: encodeBytes(prefixEnd(prefix)) }));
  return flushes.some(({ extents }) =>
    extents.some(({ info }) =>
      ranges.some((range) => overlapOf(range, { startKey: info.regionStartKey, endKey: info.regionEndKey })),
    ),
  );
}

export interface CheckOptions {
  /** With false, files are checked only for existence and size, and not read. */
  readonly checksum?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly progress?: ((done: Progress) => void) | undefined;
}

/** Checks the files that a restore of the chain needs. Returns one entry for each backup, and one for the log. */
export async function checkChainFiles(
  { backups, last, log, ts }: Chain,
  { checksum = true, signal, progress }: CheckOptions,
): Promise<ChainFlaws[]> {
  const report = (done: Progress): void => {
    signal?.throwIfAborted();
    progress?.(done);
  };
  const results: ChainFlaws[] = [];
  for (const { storage, meta } of backups) {
    const flaws = await (checksum ? checkFiles(storage, meta, report) : findMissingFiles(storage, meta.files));
    results.push({ storage, files: meta.files, flaws });
  }
  if (log !== undefined) {
    const { storage, cipher, span } = log;
    const files = [...new Set(extentsIn(span).map(({ name }) => name))].map((name) => ({ name, size: 0 }));
    const scope = { from: last.meta.endVersion, to: ts, ranges: last.meta.rawRanges };
    const flaws = await (checksum
      ? checkLogParts(storage, span, scope, cipher, report)
      : findMissingFiles(storage, files));
    results.push({ storage, files, flaws });
  }
  return results;
}
