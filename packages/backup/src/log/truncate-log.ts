/** Removes the beginning of a log backup: the files that no restore from a backup at or after `until` needs. */

import { utf8 } from '@tessera/base';
import { RAW_KEY_BYTE } from '@tessera/codec';
import { headName, TRUNCATED_FILE } from '@tessera/codec/log-layout';
import { type ExternalStorage, removeLogRestart } from '@tessera/external-storage';
import { OUTCOME_WINDOW, restartName } from '@tessera/history';
import { BackupError } from '../common/backup-error.ts';
import { timestampText } from '../common/describe.ts';
import { checkMetadata, type LogFilePart, type LogFlush, readLog, spanOf } from './log-manifest.ts';
import { NEVER } from './lost-flushes.ts';

/** Afterwards, backups from before `until` can no longer be combined with this log. */
export async function truncateLog(
  storage: ExternalStorage,
  until: bigint,
): Promise<{ readonly files: number; readonly bytes: number }> {
  const log = await readLog(storage);
  if (until > log.checkpoint) {
    const text = `cannot truncate the log at ${timestampText(until)}, because it is complete only up to`;
    throw new BackupError('Backup:Refused', `${text} ${timestampText(log.checkpoint)}: choose an earlier timestamp`);
  }
  if (until <= log.startTs) return { files: 0, bytes: 0 };
  // A commit that is listed in lost metadata may need an old value. Only the name of that file says how old.
  checkMetadata(
    storage,
    log.flaws.filter(({ maxTs }) => maxTs === NEVER),
  );
  const starts = log.flaws.filter(({ maxTs }) => maxTs > until).map(({ minStartTs }) => minStartTs);
  const oldestValue = (isRaw: boolean): bigint =>
    [...starts, spanOf(log, until, NEVER, isRaw).valuesFrom].sort((a, b) => Number(a - b))[0] as bigint;
  const [valuesFrom, rawValuesFrom] = [oldestValue(false), oldestValue(true)];
  const isV1 = log.ranges.length > 0 && log.apiVersion !== 2;
  const isNeeded = ({ flushTs }: LogFlush, { info, ingestedTs }: LogFilePart): boolean => {
    if (ingestedTs !== 0n) return ingestedTs > until;
    if (info.cf === 'write') return info.maxTs > until;
    // A long value carries the start timestamp of its transaction, which can be arbitrarily old, and its commit may not
    // be in the log yet. If the value was flushed before `until`, the checkpoint has passed its lock since then, so the
    // commit is in the log and `valuesFrom` accounts for it.
    if (flushTs > until) return true;
    const mayBeRaw = !isV1 && (info.startKey[0] ?? 0) <= RAW_KEY_BYTE && (info.endKey[0] ?? 0) >= RAW_KEY_BYTE;
    return info.maxTs >= (mayBeRaw ? rawValuesFrom : valuesFrom);
  };
  // The marker is written first, so that a concurrent restore sees that the beginning is gone.
  await storage.write(TRUNCATED_FILE, utf8(String(until)));
  let files = 0;
  let bytes = 0;
  // A deletion shortly before `until` can still supersede an unknown outcome, or apply to older raw versions.
  const isRecent = (endTs: bigint): boolean => endTs + OUTCOME_WINDOW > until;
  const expiredFlaws = log.flaws.filter(({ maxTs }) => maxTs < rawValuesFrom && !isRecent(maxTs));
  // The link to a missing file is the only evidence that it existed.
  const lost = new Set(log.flaws.filter((flaw) => !expiredFlaws.includes(flaw)).map(({ name }) => name));
  const unneeded = log.flushes.filter(
    (flush) =>
      !flush.parts.some((part) => isNeeded(flush, part)) &&
      !flush.deletions.some(({ endTs }) => isRecent(endTs)) &&
      !lost.has(flush.previous),
  );
  for (const flush of [...unneeded, ...expiredFlaws]) {
    if (flush.files.length === 0) await storage.remove(headName({ kind: 'flush', flush: flush.name }));
    // The metadata goes first: a crash then leaves an unused file behind instead of a reference to a missing one.
    await storage.remove(flush.name);
    for (const { path, length } of flush.files) {
      await storage.remove(path);
      files++;
      bytes += length;
    }
  }
  // The last of these restarts identifies the timeline at `until`.
  for (const restart of log.restarts.filter(({ gapEndTs }) => gapEndTs < until).slice(0, -1))
    await removeLogRestart(storage, restartName(restart));
  return { files, bytes };
}
