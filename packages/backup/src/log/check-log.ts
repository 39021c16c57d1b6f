/** Reads the data files of a log backup and checks that they are intact and that every commit has its value. */

import { hash } from 'node:crypto';
import type { KeyRange } from '@tessera/base';
import { describeError, partitionPoint, rangeContains, toHex } from '@tessera/base';
import {
  decodeBytes,
  decodeWriteRecord,
  LogEventCursor,
  TIMESTAMP_BYTES,
  timestampOfKey,
  versionedKey,
} from '@tessera/codec';
import { type ExternalStorage, readLogPart, StorageError } from '@tessera/external-storage';
import { type CipherInfoInit, FileType } from '@tessera/proto/backup';
import { runConcurrently } from '../common/run-concurrently.ts';
import type { FileFlaw, Progress } from '../format/files.ts';
import type { LogFilePart, LogManifest } from './log-manifest.ts';

const PARTS_AT_ONCE = 8;

/** The commits that must have their values. An empty list of ranges means all keys. */
interface CommitScope {
  readonly from: bigint;
  readonly to: bigint;
  readonly ranges: readonly KeyRange[];
}

/** Checks a whole log, and returns the files that are missing or corrupt. */
export async function checkLog(
  storage: ExternalStorage,
  { flushes, flaws, checkpointFlaws, startTs, checkpoint, ranges }: LogManifest,
  cipher: CipherInfoInit | undefined,
  progress: (done: Progress) => void = () => {},
): Promise<FileFlaw[]> {
  const parts = flushes.flatMap((flush) => flush.parts);
  // If metadata is lost, values are expected to be missing too. Only the cause is reported.
  const scope = { from: startTs, to: flaws.length === 0 ? checkpoint : 0n, ranges };
  const ofMetadata = [...checkpointFlaws, ...flaws].map(({ name, flaw }) => ({ name, flaw }));
  return [...ofMetadata, ...(await checkLogParts(storage, parts, scope, cipher, progress))];
}

/** Returns at most one flaw for each file. `progress` may throw to stop the check. */
export async function checkLogParts(
  storage: ExternalStorage,
  parts: readonly LogFilePart[],
  scope: CommitScope,
  cipher: CipherInfoInit | undefined,
  progress: (done: Progress) => void,
): Promise<FileFlaw[]> {
  const flaws = new Map<string, string>();
  let [done, bytes] = [0, 0];
  const read = (some: readonly LogFilePart[], inspect: (part: LogFilePart, cursor: LogEventCursor) => void) =>
    runConcurrently(some, PARTS_AT_ONCE, async (part) => {
      try {
        const events = await readLogPart(storage, part, cipher);
        if (part.info.type === FileType.Put) inspect(part, new LogEventCursor(events));
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        if (!flaws.has(part.name)) flaws.set(part.name, describeError(error).split(`${part.name} `).at(-1) ?? '');
      }
      done++;
      bytes += part.length;
      progress({ done, total: parts.length, bytes });
    });

  const { writes = [], others = [] } = Object.groupBy(parts, ({ info }) => (info.cf === 'write' ? 'writes' : 'others'));
  const values = new KeySet();
  await read(others, (_, cursor) => {
    while (cursor.next()) values.add(cursor.key);
  });
  values.seal();
  const hasAllValueFiles = flaws.size === 0;
  await read(writes, (part, cursor) => {
    const flaw = hasAllValueFiles ? findCommitWithoutValue(cursor, values, scope) : undefined;
    if (flaw !== undefined) flaws.set(part.name, flaw);
  });
  return [...flaws].map(([name, flaw]) => ({ name, flaw }));
}

function findCommitWithoutValue(cursor: LogEventCursor, values: KeySet, scope: CommitScope): string | undefined {
  while (cursor.next()) {
    const commitTs = timestampOfKey(cursor.key);
    if (commitTs <= scope.from || commitTs > scope.to) continue;
    const { kind, shortValue, startTs } = decodeWriteRecord(cursor.value);
    if (kind !== 'put' || shortValue !== undefined) continue;
    if (values.has(versionedKey(cursor.key.subarray(0, -TIMESTAMP_BYTES), startTs))) continue;
    const key = decodeBytes(cursor.key);
    if (scope.ranges.length > 0 && !scope.ranges.some((range) => rangeContains(range, key))) continue;
    const text = `the value of key ${toHex(key)} (hex), committed at ${commitTs}, is missing from the log`;
    return `${text}. Restore to an earlier timestamp, or from a later backup`;
  }
  return undefined;
}

/** A set of keys that stores 48-bit hashes in a sorted array, because a log can have more values than a `Set` holds. */
class KeySet {
  #hashes = new Float64Array(1024);
  #size = 0;

  add(key: Uint8Array): void {
    if (this.#size === this.#hashes.length) {
      const grown = new Float64Array(this.#size * 2);
      grown.set(this.#hashes);
      this.#hashes = grown;
    }
    this.#hashes[this.#size++] = hashOf(key);
  }

  /** Must be called after the last `add` and before the first `has`. */
  seal(): void {
    this.#hashes = this.#hashes.subarray(0, this.#size).sort();
  }

  has(key: Uint8Array): boolean {
    const wanted = hashOf(key);
    return this.#hashes[partitionPoint(this.#size, (i) => (this.#hashes[i] as number) < wanted)] === wanted;
  }
}

function hashOf(key: Uint8Array): number {
  return hash('sha256', key, 'buffer').readUIntBE(0, 6);
}
