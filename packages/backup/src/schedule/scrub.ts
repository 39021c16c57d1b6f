/**
 * Finds missing and corrupt files in the storage of a schedule. Each run compares the listed sizes of the surveyed files with
 * their manifests, and reads a bounded share of all files. The next run continues where it stopped.
 * A file that cannot be read is neither intact nor corrupt, and every run tries it again.
 */

import { mapAhead } from '@tessera/base';
import { LOG_FOLDERS, parseFlushName } from '@tessera/codec/log-layout';
import { type Clock, sleep } from '@tessera/env';
import { isIoFailure, type StorageError } from '@tessera/external-storage';
import { requestsOfSize } from '../common/storage-requests.ts';
import type { Location } from '../format/chain.ts';
import { type FileFlaw, findMissingFiles, isIntact } from '../format/files.ts';
import { arePartsIntact } from '../log/check-log.ts';
import { readFlushFile } from '../log/flush-file.ts';
import { describeGap } from '../log/log-manifest.ts';
import { readCatalog, type Survey, type SurveyedLog, surveyLogs } from './catalog.ts';
import type { ScheduleProgress } from './status.ts';

/** With a run every hour, this verifies at most about 100 GiB a day. */
const BYTES_MAX = 4 * 1024 ** 3;
/** A slow storage must not delay a full backup for longer than this. */
const DURATION_MS_MAX = 5 * 60_000;
/** This many files that were corrupt before are read first, so that a repair is noticed in the next run. */
const RECHECKS_MAX = 16;
/** A smaller file counts as this size, which limits the requests of a run. */
const FILE_BYTES_MIN = 4096;
/** The end of a data file's name, with the folder of its store if it has one. */
const FILE_IN_FOLDER = /(?<=\/)(\d+\/)?[^/]+$/;

export type ScrubState = Pick<ScheduleProgress, 'corruptFiles' | 'unreadableFiles' | 'verifiedUpTo'>;

export interface Scrubbed {
  readonly state: ScrubState;
  /** The files that are absent or have the wrong size. Every run finds them again, so they are not state. */
  readonly missing: readonly string[];
  /** The first read that has failed. */
  readonly failure?: StorageError | undefined;
}

interface StoredFile {
  readonly name: string;
  readonly size: number;
  /** The size of the data file that is read together with a metadata file. */
  readonly dataBytes?: number | undefined;
  /** Returns the names of the damaged files. */
  readonly check: () => Promise<string[]>;
}

export interface ScrubOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly bytesPerSec?: number | undefined;
  /** Files are read until they have this size together. Files that were corrupt before are read in any case. */
  readonly bytesMax: number;
}

export async function scrub(
  root: Location,
  catalog: Survey,
  before: ScrubState,
  { clock, signal, bytesPerSec = 0, bytesMax }: ScrubOptions,
): Promise<Scrubbed> {
  const files = filesOf(root, catalog);
  // The listing of the whole storage lacks new data files until their folders are listed (`known-files.ts`).
  const unlisted = await findMissingFiles(root.storage, files);
  for (const folder of new Set(unlisted.map(({ name }) => name.replace(FILE_IN_FOLDER, ''))))
    await root.storage.list(folder);
  const missing = new Set((await findMissingFiles(root.storage, files)).map(({ name }) => name));
  const present = files.filter(({ name }) => !missing.has(name));
  const among = (names: readonly string[] = []): StoredFile[] => {
    const wanted = new Set(names);
    return present.filter(({ name }) => wanted.has(name));
  };
  const [wereCorrupt, wereUnreadable] = [among(before.corruptFiles), among(before.unreadableFiles)];
  const corrupt = new Set(wereCorrupt.map(({ name }) => name));
  const unreadable = new Set(wereUnreadable.map(({ name }) => name));
  let failure: StorageError | undefined;
  const verify = async ({ name, size, dataBytes = 0, check }: StoredFile): Promise<void> => {
    signal.throwIfAborted();
    try {
      const damaged = await check();
      corrupt.delete(name);
      unreadable.delete(name);
      for (const found of damaged) corrupt.add(found);
    } catch (error) {
      if (!isIoFailure(error)) throw error;
      failure ??= error;
      // One file is enough to keep retention from relying on its folder.
      const folder = name.slice(0, name.indexOf('/') + 1);
      if (![...unreadable].some((other) => other.startsWith(folder))) unreadable.add(name);
    }
    if (bytesPerSec > 0) await sleep(clock, (1000 * (size + dataBytes)) / bytesPerSec, signal);
  };
  const endMs = clock.monotonicMs() + DURATION_MS_MAX;
  const rechecks = [wereCorrupt, wereUnreadable].flatMap((known) => known.slice(0, RECHECKS_MAX));
  for (const file of rechecks) if (clock.monotonicMs() < endMs) await verify(file);
  let { verifiedUpTo = '' } = before;
  const { ahead = [], behind = [] } = Object.groupBy(present, ({ name }) => (name > verifiedUpTo ? 'ahead' : 'behind'));
  let bytes = 0;
  for (const file of [...ahead, ...behind]) {
    if (bytes >= Math.min(bytesMax, BYTES_MAX) || clock.monotonicMs() >= endMs) break;
    await verify(file);
    verifiedUpTo = file.name;
    bytes += Math.max(file.size + (file.dataBytes ?? 0), FILE_BYTES_MIN);
  }
  return {
    state: { corruptFiles: [...corrupt], unreadableFiles: [...unreadable], verifiedUpTo },
    missing: [...missing],
    failure,
  };
}

/** Reads the whole storage of a schedule, and returns every missing or corrupt file that it keeps for restores. */
export async function findScheduleFlaws(root: Location): Promise<FileFlaw[]> {
  let survey = await surveyLogs(await readCatalog(root), []);
  for (const { failure } of survey.unreadable) if (failure !== undefined) throw failure;
  const damaged: string[] = [];
  const concurrency = ({ size, dataBytes = 0 }: StoredFile): number => requestsOfSize(size + dataBytes);
  for await (const names of mapAhead(filesOf(root, survey), concurrency, ({ check }) => check()))
    damaged.push(...names);
  if (damaged.length > 0) survey = await surveyLogs(survey, damaged);
  const flaws = survey.logs.flatMap(({ name: folder, manifest }) => {
    const gap = manifest.hasGap ? [{ name: LOG_FOLDERS.gaps, flaw: describeGap(manifest) }] : [];
    return [...gap, ...manifest.checkpointFlaws, ...manifest.flaws].map(({ name, flaw }) => ({
      name: `${folder}/${name}`,
      flaw,
    }));
  });
  const missing = await findMissingFiles(root.storage, filesOf(root, survey));
  const absent = new Set(missing.map(({ name }) => name));
  for (const name of new Set(damaged))
    if (!absent.has(name) && !name.endsWith('.meta')) flaws.push({ name, flaw: 'the file is corrupt' });
  return [...missing, ...flaws];
}

/** Returns the data files, sorted by name. A flush that the survey has not read is represented by its metadata file. */
function filesOf({ storage }: Location, { fulls, logs }: Survey): StoredFile[] {
  const files: StoredFile[] = fulls
    .flatMap(({ sstFiles, isExpired }) => (isExpired ? [] : sstFiles))
    .map((file) => ({
      name: file.name,
      size: file.size,
      check: async () => ((await isIntact(storage, file)) ? [] : [file.name]),
    }));
  for (const log of logs) {
    const { flushes, unread, flaws } = log.manifest;
    const known = new Set([...flushes, ...unread, ...flaws].map(({ name }) => name));
    for (const { name, files: own } of flushes) {
      for (const { path, length } of own)
        files.push({ name: `${log.name}/${path}`, size: length, check: () => checkFlush(log, name, known, path) });
    }
    for (const { name, sizeBytes: size, dataFile } of unread) {
      files.push({
        name: `${log.name}/${name}`,
        size,
        dataBytes: dataFile?.sizeBytes,
        check: () => checkFlush(log, name, known),
      });
    }
  }
  return files.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Checks a metadata file with one of its data files, or with all of them and its link. Returns the damaged files. */
async function checkFlush(
  { name: folder, storage, cipher, manifest }: SurveyedLog,
  name: string,
  known: ReadonlySet<string>,
  onlyPath?: string,
): Promise<string[]> {
  const flush = await readFlushFile(storage, name);
  if (typeof flush === 'string') return [`${folder}/${name}`];
  const isLinkKept = onlyPath === undefined && (parseFlushName(flush.previous)?.maxTs ?? 0n) > manifest.truncatedTs;
  const damaged = isLinkKept && !known.has(flush.previous) ? [flush.previous] : [];
  for (const [path, parts] of Map.groupBy(flush.parts, (part) => part.name))
    if (path === (onlyPath ?? path) && !(await arePartsIntact(storage, parts, cipher))) damaged.push(path);
  return damaged.map((path) => `${folder}/${path}`);
}
