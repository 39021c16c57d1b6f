/** The damage that the listings and the metadata of a schedule's storage show. Runs and comparisons both check for it. */
import { physicalMsOf } from '@tessera/codec';
import { parseFlushName } from '@tessera/codec/log-layout';
import type { FileFlaw } from '../format/files.ts';
import type { Catalog, FolderFlaw, Survey, SurveyedLog } from './catalog.ts';
import type { ScheduleProgress } from './status.ts';

/** The progress lists at most this many damaged files. The status fails long before, so more would add nothing. */
export const DAMAGED_MAX = 64;

/** Returns the files that earlier jobs have found damaged. */
export function suspectsOf({ damaged = [], corruptFiles = [] }: Partial<ScheduleProgress> = {}): string[] {
  return [...damaged, ...corruptFiles];
}

/** Returns the folders that cannot be read, including that of the running log if nothing is left of it. */
export function unreadableFolders({ logs, unreadable }: Catalog, runningLog: string): FolderFlaw[] {
  const isFound = [...logs, ...unreadable].some(({ name }) => name === runningLog);
  return [...unreadable, ...(isFound ? [] : [{ name: runningLog, flaw: 'the folder is missing' }])];
}

/** Returns the metadata files that are missing or corrupt, relative to the storage. */
export function lostMetadata({ logs }: Survey): FileFlaw[] {
  return logs.flatMap((log) => log.manifest.flaws.map(({ name, flaw }) => ({ name: `${log.name}/${name}`, flaw })));
}

/** Whether a full backup that the published times rely on has vanished with its folder. */
export function lacksPublishedFull(
  { fulls }: Catalog,
  { lastFullMs, restorable = [] }: Partial<ScheduleProgress>,
): boolean {
  const hasNewest = lastFullMs === undefined || fulls.some(({ endVersion }) => physicalMsOf(endVersion) === lastFullMs);
  return (
    !hasNewest || restorable.some(({ fromMs }) => !fulls.some(({ finishedTs }) => physicalMsOf(finishedTs) < fromMs))
  );
}

/** Returns the newest metadata file of a log, relative to the storage. */
export function lastFlushOf({ name, manifest }: SurveyedLog): string | undefined {
  const last = manifest.flushes.toSorted((a, b) => Number(a.flushTs - b.flushTs)).at(-1);
  return last && `${name}/${last.name}`;
}

/**
 * Whether the folder of a log was replaced by an older copy. Such a copy is consistent in itself, and the stores advance
 * its checkpoint again, so only the absence of a file that was `seen` earlier shows it.
 */
export function wasPutBack({ name: folder, manifest }: SurveyedLog, seen = ''): boolean {
  const name = seen.slice(folder.length + 1);
  const flush = seen.startsWith(`${folder}/`) ? parseFlushName(name) : undefined;
  if (flush === undefined || flush.maxTs <= manifest.startTs) return false;
  return (
    ![...manifest.flushes, ...manifest.unread].some((one) => one.name === name) &&
    !manifest.flaws.some(({ maxTs }) => maxTs >= flush.maxTs)
  );
}
