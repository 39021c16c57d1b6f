/**
 * The files that tie a log backup to a timeline (see `forks.ts`). Stores write them, and BR ignores them.
 *
 *   v1/marks/STORE                       the mark that the store made before its last flush, as the text TS-ID
 *   v1/restarts/END_TS-TS-MARKED_TS-ID   empty; a restart that the checkpoint has passed
 */
import { fromUtf8, utf8 } from '@tessera/base';
import { forkOf, isForeignTs, type Position, type Restart, restartOfName } from './forks.ts';
import type { HistoryJournal } from './journal.ts';

const LOG_MARKS = 'v1/marks/';
export const LOG_RESTARTS = 'v1/restarts/';

/** The part of `ExternalStorage` that is needed here. */
interface LogStorage {
  list(prefix: string): Promise<readonly { readonly name: string }[]>;
  read(name: string): Promise<Uint8Array>;
  write(name: string, bytes: Uint8Array): Promise<unknown>;
}

export async function writeLogMark(journal: HistoryJournal, storage: LogStorage, storeId: number): Promise<void> {
  const { markTs, startId } = await journal.mark();
  await storage.write(`${LOG_MARKS}${storeId}`, utf8(`${markTs}-${startId}`));
}

export async function readLogRestarts(storage: LogStorage): Promise<Restart[]> {
  return (await storage.list(LOG_RESTARTS)).flatMap(({ name }) => restartOfName(name) ?? []);
}

/** Whether a store has written to the log on another timeline. On this one, the log is complete up to `checkpoint`. */
export async function isLogForked(journal: HistoryJournal, storage: LogStorage, checkpoint: bigint): Promise<boolean> {
  if ((await journal.restartsSince(checkpoint)).length === 0) return false;
  const marks: Position[] = [];
  for (const { name } of await storage.list(LOG_MARKS)) {
    const [, markTs, startId] = /^(\d+)-(\d+)$/.exec(fromUtf8(await storage.read(name))) ?? [];
    if (markTs !== undefined) marks.push({ ts: 0n, markTs: BigInt(markTs), startId: Number(startId) });
  }
  // The restarts are read after the marks, so that they include the start of each mark of this timeline.
  const restarts = await journal.restartsSince(checkpoint);
  if (marks.some((mark) => forkOf(restarts, mark) !== undefined)) return true;
  // Stores of earlier releases left no marks. The name of a store's last metadata file has the time of that flush.
  for (const { name } of (await storage.list('v1/heads/')).filter((file) => /\/\d+$/.test(file.name))) {
    const [, flushTs] = /^v1\/backupmeta\/([0-9A-F]{16})/.exec(Buffer.from(await storage.read(name)).toString()) ?? [];
    if (flushTs !== undefined && restarts.some((restart) => isForeignTs(restart, BigInt(`0x${flushTs}`)))) return true;
  }
  return false;
}
