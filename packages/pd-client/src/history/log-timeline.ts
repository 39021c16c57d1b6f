/**
 * The files that tie a log backup to a timeline (see `forks.ts`). Stores write them, and BR ignores them.
 *
 *   v1/marks/STORE                    the mark that the store made before its last flush, as a big-endian u64
 *   v1/restarts/END_TS-TS-MARKED_TS   empty; a restart that the checkpoint has passed
 */
import { isForeignTs, isLostMark, type Restart, restartOfName } from './forks.ts';
import type { HistoryJournal } from './journal.ts';

export const LOG_MARKS = 'v1/marks/';
export const LOG_RESTARTS = 'v1/restarts/';

/** The part of `ExternalStorage` that is needed here. */
interface LogStorage {
  list(prefix: string): Promise<readonly { readonly name: string }[]>;
  read(name: string): Promise<Uint8Array>;
}

export async function readLogRestarts(storage: LogStorage): Promise<Restart[]> {
  return (await storage.list(LOG_RESTARTS)).flatMap(({ name }) => restartOfName(name) ?? []);
}

/** Whether a store has written to the log on another timeline. On this one, the log is complete up to `checkpoint`. */
export async function isLogForked(journal: HistoryJournal, storage: LogStorage, checkpoint: bigint): Promise<boolean> {
  const restarts = await journal.restartsSince(checkpoint);
  if (restarts.length === 0) return false;
  for (const { name } of await storage.list(LOG_MARKS)) {
    const bytes = Buffer.from(await storage.read(name));
    if (bytes.length === 8 && restarts.some((restart) => isLostMark(restart, bytes.readBigUInt64BE()))) return true;
  }
  // Stores of earlier releases left no marks. The name of a store's last metadata file has the time of that flush.
  for (const { name } of (await storage.list('v1/heads/')).filter((file) => /\/\d+$/.test(file.name))) {
    const [, flushTs] = /^v1\/backupmeta\/([0-9A-F]{16})/.exec(Buffer.from(await storage.read(name)).toString()) ?? [];
    if (flushTs !== undefined && restarts.some((restart) => isForeignTs(restart, BigInt(`0x${flushTs}`)))) return true;
  }
  return false;
}
