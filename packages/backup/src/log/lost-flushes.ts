/**
 * Determines which changes a missing or corrupt metadata file of a log may have listed, so that it affects only the
 * restores that need them. The evidence is in file names (`log-layout.ts` in codec), which corruption leaves intact.
 */

import { laterTs, TS_MAX } from '@tessera/codec';
import {
  dataFilePrefix,
  dataFilePrefixOf,
  type FlushName,
  hourFolder,
  LOG_FOLDERS,
  parseDataFileName,
  parseFlushName,
} from '@tessera/codec/log-layout';
import type { ExternalStorage, StoredFile } from '@tessera/external-storage';
import type { FileFlaw } from '../format/files.ts';

export const NEVER: bigint = TS_MAX;

/** A flaw of a file that describes the changes from `minTs` to `maxTs`, inclusive. */
export interface LogFlaw extends FileFlaw {
  readonly minTs: bigint;
  readonly maxTs: bigint;
  /** The oldest start timestamp of a transaction that the file may commit. */
  readonly minStartTs: bigint;
  /** The data files that only this file refers to. */
  readonly files: readonly { readonly path: string; readonly length: number }[];
}

/** The flushes whose metadata could be read, and those of which only the name is known. */
interface KnownFlushes {
  readonly flushes: readonly Pick<LogFlaw, 'name' | 'files'>[];
  readonly unread: readonly FlushName[];
}

/** Lists the files under a prefix to which no known flush refers. */
async function listUnused(
  storage: ExternalStorage,
  prefix: string,
  { flushes, unread }: KnownFlushes,
): Promise<StoredFile[]> {
  const used = new Set(flushes.flatMap(({ files }) => files.map(({ path }) => path)));
  const rest = (await storage.list(prefix)).filter(({ name }) => name.endsWith('.log') && !used.has(name));
  if (rest.length === 0) return [];
  const owned = new Set<string | undefined>(unread.map(dataFilePrefix));
  return rest.filter(({ name }) => !owned.has(dataFilePrefixOf(name)));
}

/** Truncation removes the data file together with the metadata, so one that remains shows that the metadata is lost. */
export async function hasDataFile(storage: ExternalStorage, flush: FlushName, known: KnownFlushes): Promise<boolean> {
  // Ingestions into one range can have the same oldest version, and therefore the same prefix.
  return (await listUnused(storage, dataFilePrefix(flush), known)).length > 0;
}

/**
 * A store's head names its last metadata file. If both are lost, only the data files that nothing refers to show it.
 * `storeIds` are the stores that have written metadata and have no head.
 */
export async function findLostEnds(
  storage: ExternalStorage,
  storeIds: ReadonlySet<bigint>,
  known: KnownFlushes,
): Promise<LogFlaw[]> {
  if (storeIds.size === 0) return [];
  return (await listUnused(storage, LOG_FOLDERS.all, known)).flatMap(({ name }) => {
    const file = parseDataFileName(name);
    if (file === undefined || !storeIds.has(file.storeId)) return [];
    return { name, flaw: 'its metadata is missing', minTs: file.minTs, maxTs: NEVER, minStartTs: 0n, files: [] };
  });
}

export async function locateFlaws(
  storage: ExternalStorage,
  flaws: readonly FileFlaw[],
  known: KnownFlushes,
): Promise<LogFlaw[]> {
  if (flaws.length === 0) return [];
  const unused = await listUnused(storage, LOG_FOLDERS.all, known);
  const prefixes = flaws.flatMap(({ name }) => parseFlushName(name) ?? []).map(dataFilePrefix);
  const orphans = unused.filter(({ name }) => !prefixes.some((prefix) => name.startsWith(prefix)));
  const others = [...known.unread, ...known.flushes.flatMap(({ name }) => parseFlushName(name) ?? [])];
  others.sort((a, b) => Number(a.flushTs - b.flushTs));
  return flaws.map((flaw) => {
    const flush = parseFlushName(flaw.name);
    if (flush === undefined) return { ...flaw, minTs: 0n, maxTs: NEVER, minStartTs: 0n, files: [] };
    const prefix = dataFilePrefix(flush);
    const files = unused.filter(({ name }) => name.startsWith(prefix));
    let { minTs, maxTs, minStartTs } = flush;
    // A flush without a data file has range deletions, which can also make earlier times uncertain.
    if (files.length === 0) minTs = 0n;
    // The link to the predecessor is lost too. If that one is also missing, only its data file is left to show it.
    const previous = others.findLast(({ storeId, flushTs }) => storeId === flush.storeId && flushTs < flush.flushTs);
    const firstFolder = hourFolder(previous?.minTs ?? 0n);
    for (const { name } of orphans) {
      const file = parseDataFileName(name);
      if (file?.storeId !== flush.storeId || name < firstFolder || file.minTs > flush.flushTs) continue;
      if (file.minTs < minTs) minTs = file.minTs;
      [maxTs, minStartTs] = [laterTs(maxTs, flush.flushTs), 0n];
    }
    return {
      ...flaw,
      minTs,
      maxTs,
      minStartTs,
      files: files.map(({ name, sizeBytes }) => ({ path: name, length: sizeBytes })),
    };
  });
}

/** The links between metadata files have no checksum. One that differs from a name in one character refers to it. */
export function isMisspelled(link: string, names: Iterable<string>): boolean {
  for (const name of names) {
    let differences = name.length === link.length ? 0 : 2;
    for (let i = 0; i < link.length && differences < 2; i++) if (name[i] !== link[i]) differences++;
    if (differences === 1) return true;
  }
  return false;
}
