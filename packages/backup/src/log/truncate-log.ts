/** Removes the beginning of a log backup: the files that no restore from a backup at or after `until` needs. */

import { runConcurrently, utf8 } from '@tessera/base';
import { earlierTs, RAW_KEY_BYTE } from '@tessera/codec';
import {
  headName,
  hourFolder,
  LOG_FOLDERS,
  parseFlushName,
  parseKeyspacesName,
  parsePdKeysName,
  TRUNCATED_FILE,
} from '@tessera/codec/log-layout';
import { type ExternalStorage, removeLogRestart, type StoredFile } from '@tessera/external-storage';
import { OUTCOME_WINDOW, restartName } from '@tessera/history';
import { BackupError } from '../common/backup-error.ts';
import { timestampText } from '../common/describe.ts';
import { STORAGE_REQUESTS_MAX } from '../common/storage-requests.ts';
import type { LogExtent, LogFlush } from './flush-file.ts';
import { checkMetadata, mayHaveKeyspaces, readLog, readLogHeader } from './log-manifest.ts';
import { spanOf } from './log-span.ts';
import { NEVER } from './lost-flushes.ts';

/**
 * Afterwards, backups from before `until` can no longer be combined with this log. `listing` has the files of the log, if
 * the caller has already listed them.
 */
export async function truncateLog(
  storage: ExternalStorage,
  until: bigint,
  listing?: readonly StoredFile[],
): Promise<{ readonly files: number; readonly bytes: number }> {
  const header = await readLogHeader(storage);
  if (until > header.checkpoint) {
    const text = `cannot truncate the log at ${timestampText(until)}, because it is complete only up to`;
    throw new BackupError('Backup:Refused', `${text} ${timestampText(header.checkpoint)}: choose an earlier timestamp`);
  }
  if (until <= header.startTs) return { files: 0, bytes: 0 };
  const log = await readLog(storage, { kind: 'truncation', until, listing }, header);
  // A commit that is listed in lost metadata may need an old value. Only the name of that file says how old.
  checkMetadata(
    storage,
    log.flaws.filter(({ maxTs }) => maxTs === NEVER),
  );
  const starts = log.flaws.filter(({ maxTs }) => maxTs > until).map(({ minStartTs }) => minStartTs);
  const valuesFrom = starts.reduce((a, b) => earlierTs(a, b), spanOf(log, until, NEVER).valuesFrom);
  const rawValuesFrom = earlierTs(valuesFrom, spanOf(log, until, NEVER, true).valuesFrom);
  const isNeeded = ({ flushTs }: LogFlush, { info, ingestedTs }: LogExtent): boolean => {
    if (ingestedTs !== 0n) return ingestedTs > until;
    if (info.cf === 'write') return info.maxTs > until;
    // A long value carries the start timestamp of its transaction, which can be arbitrarily old, and its commit may not
    // be in the log yet. If the value was flushed before `until`, the checkpoint has passed its lock since then, so the
    // commit is in the log and `valuesFrom` accounts for it.
    if (flushTs > until) return true;
    const mayBeRaw =
      mayHaveKeyspaces(log) && (info.startKey[0] ?? 0) <= RAW_KEY_BYTE && (info.endKey[0] ?? 0) >= RAW_KEY_BYTE;
    return info.maxTs >= (mayBeRaw ? rawValuesFrom : valuesFrom);
  };
  // The marker is written first, so that a concurrent restore sees that the beginning is gone.
  await storage.write(TRUNCATED_FILE, utf8(String(until)));
  let files = 0;
  let bytes = 0;
  // A deletion shortly before `until` can still supersede an unknown outcome, or apply to older raw versions.
  const isRecent = (endTs: bigint): boolean => endTs + OUTCOME_WINDOW > until;
  const expiredFlaws = log.flaws.filter(({ maxTs }) => maxTs < rawValuesFrom && !isRecent(maxTs));
  // The link to a file is the only evidence that it existed, if the file is missing or goes missing later.
  const lost = new Set(log.flaws.filter((flaw) => !expiredFlaws.includes(flaw)).map(({ name }) => name));
  const unneeded = log.flushes.filter(
    (flush) =>
      !flush.extents.some((extent) => isNeeded(flush, extent)) &&
      !flush.deletions.some(({ endTs }) => isRecent(endTs)) &&
      !lost.has(flush.previous) &&
      (parseFlushName(flush.previous)?.maxTs ?? 0n) <= until,
  );
  const old = log.unread.flatMap(({ name, flushTs, maxTs, dataFile }) =>
    dataFile && flushTs <= until && maxTs < rawValuesFrom
      ? { name, files: [{ path: dataFile.name, length: dataFile.sizeBytes }] }
      : [],
  );
  const heads = new Set((await storage.list(LOG_FOLDERS.heads)).map(({ name }) => name));
  const days = new Set<string>();
  await runConcurrently([...old, ...unneeded, ...expiredFlaws], STORAGE_REQUESTS_MAX, async (flush) => {
    const head = headName({ kind: 'flush', flush: flush.name });
    if (heads.has(head)) await storage.remove(head);
    // The metadata goes first: a crash then leaves an unused file behind instead of a reference to a missing one.
    await storage.remove(flush.name);
    for (const { path, length } of flush.files) {
      await storage.remove(path);
      files++;
      bytes += length;
      for (const day of /^v1\/\d{8}(?=\/)/.exec(path) ?? []) days.add(day);
    }
  });
  // This removes only empty directories. The stores may be creating some in the current day.
  for (const day of storage.kind === 'local' ? days : [])
    if (!hourFolder(log.checkpoint).startsWith(day)) await storage.remove(day);
  await removeRecords(storage, until);
  // The last of these restarts identifies the timeline at `until`.
  for (const restart of log.restarts.filter(({ gapEndTs }) => gapEndTs < until).slice(0, -1))
    await removeLogRestart(storage, restartName(restart));
  return { files, bytes };
}

/** Each record of the keyspaces or of PD's keys is complete, so the last one before `until` replaces all earlier ones. */
async function removeRecords(storage: ExternalStorage, until: bigint): Promise<void> {
  const tsOf = (name: string): bigint => parseKeyspacesName(name) ?? parsePdKeysName(name)?.ts ?? NEVER;
  for (const folder of [LOG_FOLDERS.keyspaces, LOG_FOLDERS.pdKeys]) {
    const old = (await storage.list(folder)).map(({ name }) => name).filter((name) => tsOf(name) <= until);
    for (const name of old.sort((a, b) => Number(tsOf(a) - tsOf(b))).slice(0, -1)) await storage.remove(name);
  }
}
