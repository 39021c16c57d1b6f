/**
 * Finds the keys of a serializable transaction's reads that other transactions have written between two timestamps, or
 * have locked and may commit between them. It reads no values, and decodes only the versions of that period.
 */
import { compareBytes, copyBytes, latin1, successor } from '@tessera/base';
import {
  decodeLock,
  decodeWriteRecord,
  TIMESTAMP_BYTES,
  timestampOfKey,
  txnDataKey,
  userKeyOfDataKey,
  versionedKey,
} from '@tessera/codec';
import { CF, type DataRange } from '@tessera/engine';
import type { kvrpcpb } from '../common/messages.ts';
import { type ReadView, readConflict, readViewOf } from '../mvcc/lock-info.ts';
import type { MvccReader, Version } from '../mvcc/mvcc-reader.ts';
import { txnIterator } from '../mvcc/txn-iterator.ts';
import type { ConcurrencyManager } from './concurrency-manager.ts';

/** The cost of a lookup or a seek, in rows of a scan. */
const SEEK_ROWS = 8;
/** After this many rows, the scan saves its position, and seeks past the remaining versions of an unchanged key. */
const SKIP_EVERY_ROWS = 64; // DRAWN: 1, 2

/** What remains of a range in one column family. */
interface Part {
  readonly cf: typeof CF.lock | typeof CF.write;
  lower: Uint8Array;
  readonly upper: Uint8Array;
}

export class ChangeSearch {
  readonly #readTs: bigint;
  readonly #view: ReadView;
  readonly #keys: Uint8Array[];
  readonly #parts: Part[] = [];
  readonly #foundMax: number;
  /** User keys, by their latin1 data keys. A step that misses a block finds its last key again. */
  readonly #found = new Map<string, Uint8Array>();
  /** The number of rows that have been examined, without those that a miss would make it examine again. */
  progress = 0;

  /** `region` limits the ranges. The locks of the transaction `ownTs` are ignored. */
  constructor(
    { readTs, commitTs, keys, ranges }: kvrpcpb.ReadCheck,
    region: DataRange,
    ownTs: bigint,
    foundMax: number,
  ) {
    this.#readTs = readTs;
    this.#view = { ...readViewOf(undefined, commitTs), resolvedLocks: [ownTs] };
    this.#keys = keys.map((key) => txnDataKey(key));
    this.#foundMax = foundMax;
    for (const { startKey, endKey } of ranges) {
      const [start, end] = [txnDataKey(startKey), endKey.length === 0 ? region.upper : txnDataKey(endKey)];
      const lower = compareBytes(start, region.lower) > 0 ? start : region.lower;
      const upper = compareBytes(end, region.upper) < 0 ? end : region.upper;
      if (compareBytes(lower, upper) < 0)
        this.#parts.push({ cf: CF.write, lower, upper }, { cf: CF.lock, lower, upper });
    }
  }

  get changedKeys(): Uint8Array[] {
    return [...this.#found.values()];
  }

  /** Whether the search has stopped at its maximum number of keys. */
  get isFull(): boolean {
    return this.#found.size >= this.#foundMax;
  }

  /** Whether a commit that no snapshot has yet is writing one of the keys. Call it before the first step. */
  meetsMemoryLock(concurrency: ConcurrencyManager): boolean {
    if (concurrency.lockCount === 0) return false;
    const view = this.#view;
    return (
      this.#keys.some((key) => concurrency.checkKey(key, view) !== undefined) ||
      this.#parts.some(({ cf, lower, upper }) => cf === CF.lock && concurrency.checkRange(lower, upper, view))
    );
  }

  /** Examines about `rows` rows, and returns whether the search has ended. It can be repeated after a BlockMiss. */
  step(reader: MvccReader, rows: number): boolean {
    for (const end = this.progress + rows; !this.isFull; this.progress += SEEK_ROWS) {
      const [key, part] = [this.#keys.at(-1), this.#parts.at(-1)];
      if (key === undefined && part === undefined) break;
      if (this.progress >= end) return false;
      if (key !== undefined) {
        if (this.#hasChanged(reader, key)) this.#add(key);
        this.#keys.pop();
      } else if (!this.#passTally(reader, part as Part) && this.#scan(reader, part as Part, end)) this.#parts.pop();
    }
    return true;
  }

  /** Removes the range of a count's tally from the last part. It has no lock, and no version after the tally's timestamp. */
  #passTally({ snapshot }: MvccReader, part: Part): boolean {
    const tally = snapshot.findTally?.(part);
    if (tally === undefined || tally.at > this.#readTs) return false;
    const before = { ...part, upper: tally.lower };
    part.lower = tally.upper;
    if (compareBytes(part.lower, part.upper) >= 0) this.#parts.pop();
    if (compareBytes(before.lower, before.upper) < 0) this.#parts.push(before);
    return true;
  }

  #hasChanged(reader: MvccReader, key: Uint8Array): boolean {
    if (this.#isPending(key, reader.snapshot.get(CF.lock, key))) return true;
    if (!reader.mayHaveVersionSince(key, this.#readTs + 1n)) return false;
    let version: Version | undefined = reader.seekWrite(key, this.#view.ts);
    for (
      ;
      version !== undefined && version.commitTs > this.#readTs;
      version = reader.seekWrite(key, version.commitTs - 1n)
    )
      if (changesValue(version.write)) return true;
    return false;
  }

  #isPending(key: Uint8Array, record: Uint8Array | undefined): boolean {
    const lock = record && decodeLock(record);
    return lock !== undefined && lock.kind !== 'shared' && readConflict(lock, false, key, this.#view) !== undefined;
  }

  /** Returns whether it has reached the end of `part` before the progress `end`. */
  #scan(reader: MvccReader, part: Part, end: number): boolean {
    using rows = txnIterator(reader.snapshot, part.cf, { lower: part.lower, upper: part.upper });
    let passed = 0;
    // Descending timestamps almost always belong to one key, and are cheaper to detect.
    let descents = 0;
    let lastTs = 0n;
    for (rows.seekToFirst(); rows.valid && !this.isFull;) {
      const row = rows.key();
      const commitTs = part.cf === CF.write ? timestampOfKey(row) : undefined;
      const isOld = commitTs !== undefined && commitTs <= this.#readTs;
      if (commitTs === undefined) {
        if (this.#isPending(row, rows.value())) this.#add(row);
      } else if (!isOld && commitTs <= this.#view.ts && changesValue(decodeWriteRecord(rows.value())))
        this.#add(row.subarray(0, -TIMESTAMP_BYTES));
      descents = isOld && commitTs < lastTs ? descents + 1 : 0;
      lastTs = commitTs ?? 0n;
      if (++passed < SKIP_EVERY_ROWS && descents < SEEK_ROWS) {
        rows.next();
        continue;
      }
      this.progress += passed;
      passed = descents = 0;
      part.lower = successor(isOld ? versionedKey(row.subarray(0, -TIMESTAMP_BYTES), 0n) : row);
      if (this.progress >= end) return compareBytes(part.lower, part.upper) >= 0;
      rows.seek(part.lower);
    }
    this.progress += passed;
    return true;
  }

  #add(key: Uint8Array): void {
    this.#found.set(latin1(key), copyBytes(userKeyOfDataKey(key)));
  }
}

function changesValue({ kind }: Version['write']): boolean {
  return kind === 'put' || kind === 'delete';
}
