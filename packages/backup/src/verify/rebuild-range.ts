/**
 * Computes the checksum that a key range would have after the restore of a full backup and a log, without a cluster:
 *
 *   1. Collect the newest logged version of each key. If they do not fit in memory, the range is shortened.
 *   2. Add the keys of the backup that have no newer version, and that no range deletion has destroyed.
 *   3. Add the collected versions. Long values come from a second read of the log, so they are never kept.
 *
 * Keys are encoded and have no timestamp here, and they are held as latin1 strings, which sort like their bytes.
 */
import {
  assert,
  copyBytes,
  earlierEnd,
  fromLatin1,
  isBytes,
  type KeyRange,
  latin1,
  must,
  partitionPoint,
  rangesOverlap,
  without,
} from '@tessera/base';
import {
  Crc64Xor,
  decodeBytes,
  decodeRawValue,
  decodeWriteRecord,
  encodeBytes,
  Fingerprint,
  keyspaceModeOf,
  LogEventCursor,
  TIMESTAMP_BYTES,
  timestampOfKey,
} from '@tessera/codec';
import { readLogParts } from '@tessera/external-storage';
import { type DeletedRange, splitByDeletions } from '@tessera/history';
import { planLogDeletions } from '../common/history-errors.ts';
import type { Chain } from '../format/chain.ts';
import { readSst } from '../format/read-sst.ts';
import type { LogFilePart, LoggedRange } from '../log/flush-file.ts';
import { filterParts, partsWithin, readParts } from '../log/log-span.ts';
import { firstAppliedTs } from '../log/restore-log.ts';
import type { RangeChecksum } from './checksums.ts';

/** The memory of a collected version in addition to its key and value. */
const VERSION_BYTES = 250;
/** The number of entries between two pauses. They take about half a millisecond. */
const ENTRIES_AT_ONCE = 256;
/** The number of keys from which the middle of the collected ones is estimated. */
const SAMPLE_KEYS = 512;

export interface RebuildOptions {
  /** The memory for logged versions. */
  readonly bytesMax: number;
  /** Raw keys that expire by this Unix time are left out. */
  readonly expirySeconds: number;
  /** Yields to the event loop. It may throw to stop the work. */
  pause(): Promise<void>;
}

/** `ranges` are sorted and disjoint. The result begins with the first of them, and may end before the last one does. */
export function rebuildChecksum(
  chain: Chain,
  ranges: readonly KeyRange[],
  options: RebuildOptions,
): Promise<RangeChecksum> {
  assert(chain.backups.length === 1 && chain.first.meta.startVersion === 0n, 'a rebuild starts from one full backup');
  return new RangeRebuild(chain, ranges, options).run();
}

interface Version {
  readonly commitTs: bigint;
  /** The value, the start timestamp under which a long value is stored, or undefined if the key does not exist. */
  readonly value: Uint8Array | bigint | undefined;
}

/** Finds the one of several sorted, disjoint ranges that contains an encoded key. */
class RangeLookup<T extends KeyRange> {
  readonly #entries: readonly { readonly start: string; readonly end: string | undefined; readonly range: T }[];

  constructor(ranges: readonly T[]) {
    this.#entries = ranges
      .map((range) => {
        const end = range.endKey.length === 0 ? undefined : latin1(encodeBytes(range.endKey));
        return { start: latin1(encodeBytes(range.startKey)), end, range };
      })
      .sort((a, b) => (a.start < b.start ? -1 : 1));
  }

  find(key: string): T | undefined {
    const entries = this.#entries;
    const entry = entries[partitionPoint(entries.length, (i) => (entries[i]?.start as string) <= key) - 1];
    return entry !== undefined && (entry.end === undefined || key < entry.end) ? entry.range : undefined;
  }
}

class RangeRebuild {
  readonly #chain: Chain;
  readonly #options: RebuildOptions;
  readonly #isRaw: boolean;
  /** The ranges in which the keys of the backup remain. */
  readonly #kept: RangeLookup<KeyRange>;
  readonly #logged: RangeLookup<DeletedRange>;
  readonly #versions = new Map<string, Version>();
  readonly #crc = new Crc64Xor();
  readonly #fingerprint: Fingerprint;
  /** The bounds of all ranges. The end moves down when memory runs out. */
  #range: KeyRange;
  /** The encoded end of `#range`, once it has moved. */
  #limit: string | undefined;
  #versionBytes = 0;
  #entries = 0;

  constructor(chain: Chain, ranges: readonly KeyRange[], options: RebuildOptions) {
    const { isRawKv, endVersion, apiVersion } = chain.first.meta;
    const { startKey } = must(ranges[0], 'there is a range to rebuild');
    this.#range = { startKey, endKey: (ranges.at(-1) as KeyRange).endKey };
    const { toDelete, destroyed } = planLogDeletions(
      chain.log?.span.deletions ?? [],
      this.#range,
      endVersion,
      chain.ts,
    );
    this.#chain = chain;
    this.#options = options;
    this.#isRaw = isRawKv;
    this.#kept = new RangeLookup(without(ranges, toDelete));
    this.#logged = new RangeLookup(ranges.flatMap((range) => splitByDeletions(range, destroyed)));
    this.#fingerprint = new Fingerprint(apiVersion === 2 && keyspaceModeOf(startKey) !== undefined);
  }

  async run(): Promise<RangeChecksum> {
    const versionsCf = this.#isRaw ? 'default' : 'write';
    await this.#readLog(versionsCf, (key, ts, stored) => this.#collect(key, ts, stored));
    await this.#readBackup(versionsCf, (key, ts, stored) => {
      const logged = this.#versions.get(key);
      // An ingested version can be older than that of the backup.
      if (logged !== undefined && logged.commitTs > ts) return;
      this.#versions.delete(key);
      const value = this.#versionOf(ts, stored)?.value;
      if (isBytes(value)) this.#add(key, value);
    });
    if (!this.#isRaw) {
      await this.#readBackup('default', (key, _, value) => {
        if (!this.#versions.has(key)) this.#add(key, value);
      });
      await this.#readLog('default', (key, startTs, value) => {
        // A value can be logged several times.
        if (this.#versions.get(key)?.value === startTs && this.#versions.delete(key)) this.#add(key, value);
      });
    }
    for (const [key, { value }] of this.#versions) {
      if (isBytes(value)) this.#add(key, value);
      if (this.#isPauseDue()) await this.#options.pause();
    }
    const { pairs, bytes, checksum: crc64xor } = this.#crc;
    return { ...this.#range, pairs, bytes, crc64xor, fingerprint: this.#fingerprint.value };
  }

  #add(encodedKey: string, value: Uint8Array): void {
    const key = decodeBytes(fromLatin1(encodedKey));
    this.#crc.add(key, value);
    this.#fingerprint.addParts(key, 0, key.length, value, 0, value.length);
  }

  /** Returns undefined for a lock or rollback record. The value is borrowed from `stored`. */
  #versionOf(commitTs: bigint, stored: Uint8Array): Version | undefined {
    if (this.#isRaw) {
      const { value, deleted, expirySeconds } = decodeRawValue('V2', stored);
      const isExpired = expirySeconds > 0 && expirySeconds <= this.#options.expirySeconds;
      return { commitTs, value: deleted || isExpired ? undefined : value };
    }
    const { kind, shortValue, startTs } = decodeWriteRecord(stored);
    if (kind === 'put') return { commitTs, value: shortValue ?? startTs };
    return kind === 'delete' ? { commitTs, value: undefined } : undefined;
  }

  #collect(key: string, commitTs: bigint, stored: Uint8Array): void {
    const known = this.#versions.get(key);
    const version = known !== undefined && known.commitTs >= commitTs ? undefined : this.#versionOf(commitTs, stored);
    if (version === undefined) return;
    const { value } = version;
    this.#versions.set(key, isBytes(value) ? { commitTs, value: copyBytes(value) } : version);
    this.#versionBytes += sizeOf(key, version) - (known === undefined ? 0 : sizeOf(key, known));
  }

  /** Drops the upper half of the collected keys, and ends the range at the first of them. */
  async #shorten(): Promise<void> {
    const stride = Math.ceil(this.#versions.size / SAMPLE_KEYS);
    const sample = [...this.#versions.keys()].filter((_, i) => i % stride === 0).sort();
    const limit = must(sample[sample.length >> 1], 'at least two keys were collected');
    this.#limit = limit;
    this.#range = { ...this.#range, endKey: earlierEnd(decodeBytes(fromLatin1(limit)), this.#range.endKey) };
    for (const [key, version] of this.#versions) {
      if (key >= limit && this.#versions.delete(key)) this.#versionBytes -= sizeOf(key, version);
      if (this.#isPauseDue()) await this.#options.pause();
    }
  }

  /** Returns the key without its timestamp, or undefined if it is after the shortened range. */
  #keyOf(versioned: Uint8Array): string | undefined {
    const key = latin1(versioned, 0, versioned.length - TIMESTAMP_BYTES);
    return this.#limit === undefined || key < this.#limit ? key : undefined;
  }

  async #readBackup(cf: string, visit: (key: string, ts: bigint, value: Uint8Array) => void): Promise<void> {
    const { first } = this.#chain;
    for (const file of first.meta.files.filter((one) => one.cf === cf && rangesOverlap(one, this.#range))) {
      await readSst(first, file, (versioned, value) => {
        const key = this.#keyOf(versioned);
        if (key !== undefined && this.#kept.find(key) !== undefined) visit(key, timestampOfKey(versioned), value);
        return this.#isPauseDue() ? this.#options.pause() : undefined;
      });
    }
  }

  /** Visits the entries of a column family that a restore would apply. */
  async #readLog(cf: string, visit: (key: string, ts: bigint, value: Uint8Array) => void): Promise<void> {
    const { log, first, ts: to } = this.#chain;
    if (log === undefined) return;
    const span = { ...log.span, from: first.meta.endVersion, isRaw: this.#isRaw };
    for await (const [part, events] of this.#partsOf(log, cf)) {
      const cursor = new LogEventCursor(events);
      while (cursor.next()) {
        const [key, ts] = [this.#keyOf(cursor.key), timestampOfKey(cursor.key)];
        const piece = key === undefined ? undefined : this.#logged.find(key);
        const since = piece && firstAppliedTs(part, piece, span);
        if (key !== undefined && since !== undefined && since <= ts && ts <= to) visit(key, ts, cursor.value);
        if (this.#versionBytes > this.#options.bytesMax && this.#versions.size > 1) await this.#shorten();
        if (this.#isPauseDue()) await this.#options.pause();
      }
    }
  }

  async *#partsOf(
    { storage, cipher, span }: NonNullable<Chain['log']>,
    cf: string,
  ): AsyncGenerator<readonly [LogFilePart, Uint8Array]> {
    const isWanted = ({ info }: LoggedRange): boolean =>
      (info.cf === 'write') === (cf === 'write') && (this.#limit === undefined || latin1(info.startKey) < this.#limit);
    for await (const { parts } of readParts(storage, filterParts(partsWithin(span, this.#range), isWanted))) {
      yield* readLogParts(storage, parts, cipher);
      await this.#options.pause();
    }
  }

  #isPauseDue(): boolean {
    return ++this.#entries % ENTRIES_AT_ONCE === 0;
  }
}

function sizeOf(key: string, { value }: Version): number {
  return key.length + (isBytes(value) ? value.length : 0) + VERSION_BYTES;
}
