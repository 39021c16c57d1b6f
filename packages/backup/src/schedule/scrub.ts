/**
 * Finds missing and corrupt files in the storage of a schedule. Each run compares the listed sizes of all files with their
 * manifests, and reads a bounded share of them. The next run continues where it stopped.
 */

import { type Clock, sleep } from '@tessera/env';
import type { Location } from '../format/chain.ts';
import { type FileFlaw, findMissingFiles, isIntact } from '../format/files.ts';
import { checkLogParts } from '../log/check-log.ts';
import { type Catalog, readCatalog } from './catalog.ts';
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
const NO_COMMITS = { from: 0n, to: 0n, ranges: [] };

export type ScrubState = Pick<ScheduleProgress, 'corruptFiles' | 'verifiedUpTo'>;

interface StoredFile {
  readonly name: string;
  readonly size: number;
  readonly isIntact: () => Promise<boolean>;
}

export interface ScrubOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly bytesPerSec?: number | undefined;
  /** Files are read until they have this size together. Files that were corrupt before are read in any case. */
  readonly bytesMax: number;
}

/** `missing` has the files that are absent or have the wrong size. Every run finds them again, so they are not state. */
export async function scrub(
  root: Location,
  catalog: Catalog,
  before: ScrubState,
  { clock, signal, bytesPerSec = 0, bytesMax }: ScrubOptions,
): Promise<{ readonly state: ScrubState; readonly missing: readonly string[] }> {
  const files = filesOf(root, catalog);
  // The listing of the whole storage lacks new data files until their folders are listed (`known-files.ts`).
  const unlisted = await findMissingFiles(root.storage, files);
  for (const folder of new Set(unlisted.map(({ name }) => name.replace(FILE_IN_FOLDER, ''))))
    await root.storage.list(folder);
  const missing = new Set((await findMissingFiles(root.storage, files)).map(({ name }) => name));
  const present = files.filter(({ name }) => !missing.has(name));
  const wasCorrupt = new Set(before.corruptFiles);
  const known = present.filter(({ name }) => wasCorrupt.has(name));
  const corrupt = new Set(known.map(({ name }) => name));
  const verify = async ({ name, size, isIntact }: StoredFile): Promise<void> => {
    signal.throwIfAborted();
    if (await isIntact()) corrupt.delete(name);
    else corrupt.add(name);
    if (bytesPerSec > 0) await sleep(clock, (1000 * size) / bytesPerSec, signal);
  };
  const endMs = clock.monotonicMs() + DURATION_MS_MAX;
  for (const file of known.slice(0, RECHECKS_MAX)) if (clock.monotonicMs() < endMs) await verify(file);
  let { verifiedUpTo = '' } = before;
  const { ahead = [], behind = [] } = Object.groupBy(present, ({ name }) => (name > verifiedUpTo ? 'ahead' : 'behind'));
  let bytes = 0;
  for (const file of [...ahead, ...behind]) {
    if (bytes >= Math.min(bytesMax, BYTES_MAX) || clock.monotonicMs() >= endMs) break;
    await verify(file);
    verifiedUpTo = file.name;
    bytes += Math.max(file.size, FILE_BYTES_MIN);
  }
  return { state: { corruptFiles: [...corrupt], verifiedUpTo }, missing: [...missing] };
}

/** Reads the whole storage of a schedule, and returns every missing or corrupt file that it keeps for restores. */
export async function findScheduleFlaws(root: Location): Promise<FileFlaw[]> {
  const catalog = await readCatalog(root);
  const flaws = catalog.logs.flatMap(({ name: folder, manifest }) =>
    [...manifest.checkpointFlaws, ...manifest.flaws].map(({ name, flaw }) => ({ name: `${folder}/${name}`, flaw })),
  );
  const files = filesOf(root, catalog);
  const missing = await findMissingFiles(root.storage, files);
  const absent = new Set(missing.map(({ name }) => name));
  for (const { name, isIntact } of files)
    if (!absent.has(name) && !(await isIntact())) flaws.push({ name, flaw: 'the file is corrupt' });
  return [...missing, ...flaws];
}

/** Returns the data files, sorted by name. */
function filesOf({ storage, cipher }: Location, { fulls, logs }: Catalog): StoredFile[] {
  const files: StoredFile[] = fulls
    .flatMap(({ sstFiles, isExpired }) => (isExpired ? [] : sstFiles))
    .map((file) => ({ name: file.name, size: file.size, isIntact: () => isIntact(storage, file) }));
  for (const log of logs) {
    for (const flush of log.manifest.flushes) {
      for (const { path, length } of flush.files) {
        const check = async (): Promise<boolean> => {
          const parts = flush.parts.filter(({ name }) => name === path);
          return (await checkLogParts(log.storage, parts, NO_COMMITS, cipher, () => {})).length === 0;
        };
        files.push({ name: `${log.name}/${path}`, size: length, isIntact: check });
      }
    }
  }
  return files.sort((a, b) => (a.name < b.name ? -1 : 1));
}
