/** Reads the data files of a log backup and checks that they are intact and that every commit has its value. */

import { hash } from 'node:crypto';
import { type KeyRange, mapAhead, partitionPoint, rangeContains, toHex } from '@tessera/base';
import {
  decodeBytes,
  decodeWriteRecord,
  earlierTs,
  LogEventCursor,
  laterTs,
  TIMESTAMP_BYTES,
  TS_MAX,
  timestampOfKey,
  versionedKey,
} from '@tessera/codec';
import { LOG_FOLDERS } from '@tessera/codec/log-layout';
import { type ExternalStorage, fetchLogParts, groupLogParts, readLogParts } from '@tessera/external-storage';
import { type CipherInfoInit, FileType } from '@tessera/proto/backup';
import { type FileFlaw, flawIn, type Progress } from '../format/files.ts';
import type { LogFilePart, LogFlush } from './flush-file.ts';
import { describeGap, type LogManifest } from './log-manifest.ts';
import { countParts, extentsIn, type PartSelection, readParts, requestsFor } from './log-span.ts';

/** The commits that must have their values. An empty list of ranges means all keys. */
interface CommitScope {
  readonly from: bigint;
  readonly to: bigint;
  readonly ranges: readonly KeyRange[];
}

/** Checks a whole log, and returns the files that are missing or corrupt. */
export async function checkLog(
  storage: ExternalStorage,
  log: LogManifest,
  cipher: CipherInfoInit | undefined,
  progress: (done: Progress) => void = () => {},
): Promise<FileFlaw[]> {
  const { flushes, flaws, checkpointFlaws, startTs, checkpoint, ranges } = log;
  // If metadata is lost, values are expected to be missing too. Only the cause is reported.
  const scope = { from: startTs, to: flaws.length === 0 ? checkpoint : 0n, ranges };
  const ofMetadata = [...checkpointFlaws, ...flaws].map(({ name, flaw }) => ({ name, flaw }));
  if (log.hasGap) ofMetadata.push({ name: LOG_FOLDERS.gaps, flaw: describeGap(log) });
  return [...ofMetadata, ...(await checkLogParts(storage, { flushes, has: () => true }, scope, cipher, progress))];
}

/** Returns at most one flaw for each file. `progress` may throw to stop the check. */
export async function checkLogParts(
  storage: ExternalStorage,
  selection: PartSelection,
  scope: CommitScope,
  cipher: CipherInfoInit | undefined,
  progress: (done: Progress) => void,
): Promise<FileFlaw[]> {
  const flaws = new Map<string, string>();
  let [done, bytes] = [0, 0];
  const total = countParts(extentsIn(selection));
  async function* groups(): AsyncGenerator<readonly [LogFlush, LogFilePart[]]> {
    for await (const { flush, parts, skipped } of readParts(storage, selection)) {
      done += skipped;
      for (const group of groupLogParts(parts)) yield [flush, group];
    }
  }
  const fetched = mapAhead(
    groups(),
    ([, group]) => requestsFor(group),
    async ([flush, group]) => {
      const [result] = await Promise.allSettled([fetchLogParts(storage, group, cipher)]);
      return { flush, group, result };
    },
  );
  let commits: CommitCheck | undefined = new CommitCheck(selection, scope);
  for await (const { flush, group, result } of fetched) {
    try {
      if (result.status === 'rejected') throw result.reason;
      if (commits === undefined) for (const part of group) result.value(part);
      else commits.add(flush, group, result.value);
    } catch (error) {
      const flaw = flawIn(error);
      const { name } = group[0] as LogFilePart;
      if (!flaws.has(name)) flaws.set(name, flaw.split(`${name} `).at(-1) ?? '');
      // Commits are now expected to lack their values. Only the cause is reported.
      if (group.some(({ info }) => info.cf !== 'write')) commits = undefined;
    }
    done += group.length;
    for (const { length } of group) bytes += length;
    progress({ done, total, bytes });
  }
  for (const { name, key, commitTs } of commits?.unmatched ?? []) {
    const text = `the value of key ${toHex(key)} (hex), committed at ${commitTs}, is missing from the log`;
    if (!flaws.has(name)) flaws.set(name, `${text}. Restore to an earlier timestamp, or from a later backup`);
  }
  return [...flaws].map(([name, flaw]) => ({ name, flaw }));
}

/** Whether the parts match their checksums. */
export async function arePartsIntact(
  storage: ExternalStorage,
  parts: readonly LogFilePart[],
  cipher: CipherInfoInit | undefined,
): Promise<boolean> {
  try {
    for await (const _ of readLogParts(storage, parts, cipher));
    return true;
  } catch (error) {
    flawIn(error);
    return false;
  }
}

interface Commit {
  /** The data file. */
  readonly name: string;
  readonly key: Uint8Array;
  readonly commitTs: bigint;
  readonly valueHash: number;
}

/** Matches commits with their long values in one pass. It forgets the values that no remaining flush can commit. */
class CommitCheck {
  readonly #scope: CommitScope;
  /** The oldest start timestamp that each flush or a later one commits. */
  readonly #neededFrom = new Map<LogFlush, bigint>();
  #values: { readonly flush: LogFlush; readonly maxTs: bigint; readonly keys: KeySet }[] = [];
  #unmatched: Commit[] = [];

  constructor({ flushes, has }: PartSelection, scope: CommitScope) {
    this.#scope = scope;
    let ts: bigint = TS_MAX;
    for (const flush of flushes.toReversed()) {
      // An ingested commit is in the same flush as its value.
      for (const { info, ingestedTs } of flush.extents.filter(has))
        if (info.cf === 'write' && ingestedTs === 0n) ts = earlierTs(ts, info.minBeginTsInDefaultCf);
      this.#neededFrom.set(flush, ts);
    }
  }

  /** The commits whose values have not appeared yet. After a leader change, another store may flush them later. */
  get unmatched(): readonly Commit[] {
    return this.#unmatched;
  }

  /** Calls `eventsOf` once for every part. */
  add(flush: LogFlush, parts: readonly LogFilePart[], eventsOf: (part: LogFilePart) => Uint8Array): void {
    const keys = new KeySet();
    let maxTs = 0n;
    for (const part of parts.filter(({ info }) => info.cf !== 'write')) {
      const cursor = new LogEventCursor(eventsOf(part));
      while (part.info.type === FileType.Put && cursor.next()) keys.add(hashOf(cursor.key));
      maxTs = laterTs(maxTs, part.info.maxTs);
    }
    keys.seal();
    const neededFrom = this.#neededFrom.get(flush) ?? 0n;
    this.#values = this.#values.filter((earlier) => earlier.flush === flush || earlier.maxTs >= neededFrom);
    this.#values.unshift({ flush, maxTs, keys });
    this.#unmatched = this.#unmatched.filter(({ valueHash }) => !keys.has(valueHash));
    for (const part of parts.filter(({ info }) => info.cf === 'write')) {
      const cursor = new LogEventCursor(eventsOf(part));
      while (part.info.type === FileType.Put && cursor.next()) this.#match(part.name, cursor);
    }
  }

  #match(name: string, cursor: LogEventCursor): void {
    const { from, to, ranges } = this.#scope;
    const commitTs = timestampOfKey(cursor.key);
    if (commitTs <= from || commitTs > to) return;
    const { kind, shortValue, startTs } = decodeWriteRecord(cursor.value);
    if (kind !== 'put' || shortValue !== undefined) return;
    const valueHash = hashOf(versionedKey(cursor.key.subarray(0, -TIMESTAMP_BYTES), startTs));
    if (this.#values.some(({ keys }) => keys.has(valueHash))) return;
    const key = decodeBytes(cursor.key);
    if (ranges.length === 0 || ranges.some((range) => rangeContains(range, key)))
      this.#unmatched.push({ name, key, commitTs, valueHash });
  }
}

/** A set of keys that stores 48-bit hashes in a sorted array, which takes a fraction of the memory of a `Set`. */
class KeySet {
  #hashes = new Float64Array(8);
  #size = 0;

  add(keyHash: number): void {
    if (this.#size === this.#hashes.length) {
      const grown = new Float64Array(this.#size * 2);
      grown.set(this.#hashes);
      this.#hashes = grown;
    }
    this.#hashes[this.#size++] = keyHash;
  }

  /** Must be called after the last `add` and before the first `has`. */
  seal(): void {
    this.#hashes = this.#hashes.subarray(0, this.#size).sort();
  }

  has(wanted: number): boolean {
    return this.#hashes[partitionPoint(this.#size, (i) => (this.#hashes[i] as number) < wanted)] === wanted;
  }
}

function hashOf(key: Uint8Array): number {
  return hash('sha256', key, 'buffer').readUIntBE(0, 6);
}
