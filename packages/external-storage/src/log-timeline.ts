/** Reads and writes the files that tie a log backup to a timeline. `log-fork.ts` in pd-client interprets them. */
import { EMPTY_BYTES, utf8 } from '@tessera/base';
import { isLogFile, LOG_FOLDERS, parseFlushName, parseHeadName } from '@tessera/codec/log-layout';
import type { ExternalStorage } from './external-storage.ts';

interface LogMarker {
  readonly markTs: bigint;
  readonly startId: number;
}

export function writeLogMarker(
  storage: ExternalStorage,
  storeId: number,
  { markTs, startId }: LogMarker,
): Promise<void> {
  return storage.write(`${LOG_FOLDERS.marks}${storeId}`, utf8(`${markTs}-${startId}`));
}

/** Records that GC has removed changes after the checkpoint of the log. PD writes as store 0. */
export function writeLogGap(storage: ExternalStorage, storeId: number): Promise<void> {
  return storage.write(`${LOG_FOLDERS.gaps}${storeId}`, EMPTY_BYTES);
}

export async function hasLogGap(storage: ExternalStorage): Promise<boolean> {
  return (await storage.list(LOG_FOLDERS.gaps)).some(({ name }) => isLogFile(name));
}

export function writeLogRestart(storage: ExternalStorage, name: string): Promise<void> {
  return storage.write(LOG_FOLDERS.restarts + name, EMPTY_BYTES);
}

export function removeLogRestart(storage: ExternalStorage, name: string): Promise<void> {
  return storage.remove(LOG_FOLDERS.restarts + name);
}

export async function readLogRestarts(storage: ExternalStorage): Promise<string[]> {
  return (await storage.list(LOG_FOLDERS.restarts)).map(({ name }) => name.slice(LOG_FOLDERS.restarts.length));
}

/** Skips corrupt files, because each is only evidence of a fork. */
export async function readLogTimeline(storage: ExternalStorage): Promise<{
  readonly markers: readonly LogMarker[];
  readonly restartNames: readonly string[];
  readonly lastFlushes: readonly bigint[];
}> {
  const readText = async (name: string): Promise<string> => Buffer.from(await storage.read(name)).toString();
  const markers: LogMarker[] = [];
  for (const { name } of await storage.list(LOG_FOLDERS.marks)) {
    const [, markTs, startId] = /^(\d+)-(\d+)$/.exec(await readText(name)) ?? [];
    if (markTs !== undefined) markers.push({ markTs: BigInt(markTs), startId: Number(startId) });
  }
  const lastFlushes: bigint[] = [];
  for (const { name } of await storage.list(LOG_FOLDERS.heads)) {
    const flush = parseHeadName(name)?.kind === 'store' ? parseFlushName(await readText(name)) : undefined;
    if (flush !== undefined) lastFlushes.push(flush.flushTs);
  }
  return { markers, restartNames: await readLogRestarts(storage), lastFlushes };
}
