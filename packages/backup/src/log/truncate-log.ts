/** Removes the beginning of a log backup: the files that no restore from a backup at or after `until` needs. */
import { utf8 } from '@tessera/base';
import { RAW_KEY_BYTE } from '@tessera/codec';
import type { ExternalStorage } from '@tessera/external-storage';
import { RANGE_DELETION_WINDOW } from '@tessera/pd-client';
import { BackupError } from '../backup-error.ts';
import { timestampText } from '../describe.ts';
import { checkMetadata, type LogFilePart, type LogFlush, readLog, spanOf, TRUNCATED_FILE } from './log-manifest.ts';

const NEVER = 2n ** 64n - 1n;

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
  // A commit that is listed in lost metadata may need a value that would be removed here.
  checkMetadata(storage, log, until);
  const { valuesFrom } = spanOf(log, until, NEVER);
  const { valuesFrom: rawValuesFrom } = spanOf(log, until, NEVER, true);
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
  for (const flush of log.flushes) {
    if (flush.parts.some((part) => isNeeded(flush, part))) continue;
    // A deletion shortly before `until` can still supersede an unknown outcome, or apply to older raw versions.
    if (flush.deletions.some(({ endTs }) => endTs + RANGE_DELETION_WINDOW > until)) continue;
    // The metadata goes first: a crash then leaves an unused file behind instead of a reference to a missing one.
    await storage.remove(flush.name);
    for (const { path, length } of flush.files) {
      await storage.remove(path);
      files++;
      bytes += length;
    }
  }
  return { files, bytes };
}
