/** What the storage of a log shows of the clock of the cluster that writes it, which may be gone or out of reach. */
import { physicalMsOf } from '@tessera/codec';
import { flushTsOf, LOG_FOLDERS } from '@tessera/codec/log-layout';
import { ifDenied, readLogCheckpoints, subfolder } from '@tessera/external-storage';
import type { Location } from '../format/chain.ts';
import { readMeta } from '../format/manifest.ts';
import { listFolders } from '../schedule/folders.ts';
import { isLog } from './log-manifest.ts';

export interface SourceClock {
  readonly clusterId: bigint;
  /** The latest time that the cluster is known to have reached. */
  readonly reachedMs: number;
  /**
   * How far its timestamps were at least ahead of the storage's clock. It is never negative, because a copy of a file is
   * newer than its timestamps too.
   */
  readonly leadMs: number;
}

/** `location` is a log or the storage of a schedule. Returns undefined for anything else. */
export async function readSourceClock(location: Location): Promise<SourceClock | undefined> {
  const newest = (await listFolders(location, 'log').catch(ifDenied))?.at(-1);
  const { storage } = newest === undefined ? location : subfolder(location, newest.name);
  if (!(await isLog(storage))) return undefined;
  const { clusterId } = await readMeta(storage, undefined);
  const checkpointFiles = await storage.list(LOG_FOLDERS.checkpoints);
  const checkpoints = new Map((await readLogCheckpoints(storage)).map(({ name, ts }) => [name, ts]));
  let [reachedMs, leadMs] = [0, 0];
  for (const { name, modifiedMs } of [...checkpointFiles, ...(await storage.list(LOG_FOLDERS.metadata)).slice(-1)]) {
    const timeMs = physicalMsOf(checkpoints.get(name) ?? flushTsOf(name));
    reachedMs = Math.max(reachedMs, timeMs);
    if (modifiedMs) leadMs = Math.max(leadMs, Math.floor(timeMs - modifiedMs));
  }
  return { clusterId, reachedMs, leadMs };
}
