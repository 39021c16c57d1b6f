/** Checks shared by prewrite and pessimistic lock: whether the key exists, and which version last changed it. */
import { type LastChange, userKeyOfDataKey } from '@tessera/codec';
import { fail, type MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader, Version } from '../mvcc/mvcc-reader.ts';

export const NOTHING_BELOW: LastChange = { ts: 0n, versions: 1 };

/**
 * Returns AlreadyExist if the key has a value. `newest` must be its newest version. For `fenceLimit`, see
 * `MvccReader.getWrite`.
 */
export function checkNotExists(
  reader: MvccReader,
  key: Uint8Array,
  newest: Version,
  fenceLimit: bigint,
): MvccFailure | undefined {
  const { write, commitTs } = newest;
  // A GC fence on the newest version means that a newer version was garbage-collected, so the key does not exist.
  if (write.kind === 'delete' || (write.gcFence !== undefined && write.gcFence !== 0n)) return undefined;
  const existing = write.kind === 'put' ? newest : reader.getWrite(key, commitTs - 1n, fenceLimit);
  if (existing === undefined) return undefined;
  return fail({ kind: 'AlreadyExist', key: userKeyOfDataKey(key), existingStartTs: existing.write.startTs });
}

/**
 * Returns the last-change hint for a record written after `newest`. Reads older versions only if `newest` has no hint.
 */
export function nextLastChange(
  reader: MvccReader,
  key: Uint8Array,
  newest: Version,
  fenceLimit: bigint,
): LastChange | undefined {
  const { write, commitTs } = newest;
  if (write.kind === 'put' || write.kind === 'delete') return { ts: commitTs, versions: 1 };
  if (write.lastChange !== undefined) {
    if (write.lastChange.ts === 0n) return NOTHING_BELOW;
    return { ts: write.lastChange.ts, versions: write.lastChange.versions + 1 };
  }
  const before = reader.stats.totalVersions;
  const found = reader.getWrite(key, commitTs, fenceLimit);
  if (found === undefined) return NOTHING_BELOW;
  return { ts: found.commitTs, versions: reader.stats.totalVersions - before };
}
