/**
 * Estimates range sizes, split keys and flow control signals. The estimates use memtable counters and the manifest's
 * bounds, counts and size samples, and indexes that are in memory, so they read no file.
 */

import { fromLatin1, latin1, partitionPoint } from '@tessera/base';
import { COLUMN_FAMILIES, type ColumnFamily, type EngineSignals, type RangeStats } from '../../kv-engine.ts';
import type { SizeSample } from '../../table-summary.ts';
import { SEQUENCE_MAX } from '../common/coding.ts';
import type { Memtable } from '../memtable/memtable.ts';
import type { ResolvedOptions } from '../options.ts';
import { RangeTombstones } from '../table/range-tombstones.ts';
import type { TableMeta } from '../table/table.ts';
import { endsBefore, LEVELS, overlaps, type TableFile, type Version } from '../version/version.ts';
import type { View } from './view.ts';

/** A part of a memtable or of an SST file, before compression. */
export type Part = Omit<RangeStats, 'rawBytes'>;

/** Measures the part of a file or memtable that is in `[start, end)`. */
export type Measure = (source: TableFile | Memtable, cf: ColumnFamily, start: string, end: string | undefined) => Part;

export const fromSamples: Measure = (source, cf, start, end) =>
  'table' in source
    ? partOf(source, start, end)
    : source.stats(cf, fromLatin1(start), end === undefined ? end : fromLatin1(end));

/** Like {@link fromSamples}, but resolves single blocks in the files whose indexes are in memory. */
export const fromIndexes: Measure = (source, cf, start, end) =>
  'table' in source ? partOf(source, start, end, source.table.meta) : fromSamples(source, cf, start, end);

export function signalsOf(view: View, options: ResolvedOptions): EngineSignals {
  const { memtables, version } = view;
  return {
    immutableMemtables: memtables.length - 1,
    memtableBytes: memtables.reduce((sum, memtable) => sum + memtable.memoryBytes, 0),
    level0Files: COLUMN_FAMILIES.map((cf) => version.level(cf, 0).length),
    pendingCompactionBytes: pendingOf(version, options),
  };
}

/** Cached per version, because every write needs it and a version lives for seconds. */
const pendingByVersion = new WeakMap<Version, readonly number[]>();

function pendingOf(version: Version, options: ResolvedOptions): readonly number[] {
  let pending = pendingByVersion.get(version);
  if (pending === undefined) {
    pending = COLUMN_FAMILIES.map((cf) => pendingCompactionBytes(version, options, cf));
    pendingByVersion.set(version, pending);
  }
  return pending;
}

/** Returns the properties of the SST files that overlap the range, opening the files if necessary. */
export async function propertiesOf(
  version: Version,
  cf: ColumnFamily,
  start: Uint8Array | undefined,
  end: Uint8Array | undefined,
): Promise<ReadonlyMap<string, Uint8Array>[]> {
  version.retain();
  try {
    const found: ReadonlyMap<string, Uint8Array>[] = [];
    for (const files of version.levels[cf] as readonly (readonly TableFile[])[]) {
      for (const file of files) {
        if (!overlaps(file, start === undefined ? '' : latin1(start), end && latin1(end))) continue;
        found.push(await file.table.loadProperties());
      }
    }
    return found;
  } finally {
    version.release();
  }
}

export function rangeStatsOf(
  { memtables, version }: View,
  cf: ColumnFamily,
  startKey: Uint8Array | undefined,
  endKey: Uint8Array | undefined,
  measure = fromSamples,
): RangeStats {
  const start = startKey === undefined ? '' : latin1(startKey);
  const end = endKey === undefined ? undefined : latin1(endKey);
  const deletions = deletionsOf(memtables, version, cf);
  let [sizeBytes, rawBytes, keys] = [0, 0, 0];
  for (let level = 0; level < LEVELS; level++) {
    for (const file of version.overlapping(cf, level, start, end)) {
      const part = measure(file, cf, start, end);
      const dead = deadPart(deletions, file.largestSequence, start, end, (from, to) => measure(file, cf, from, to));
      const liveBytes = Math.max(0, part.sizeBytes - dead.sizeBytes);
      sizeBytes += (liveBytes / Math.max(1, whole(file).sizeBytes)) * dataBytesOf(file);
      rawBytes += liveBytes;
      keys += Math.max(0, part.keys - dead.keys);
    }
  }
  for (const memtable of memtables) {
    const part = measure(memtable, cf, start, end);
    const dead = deadPart(deletions, memtable.lastSequence, start, end, (from, to) => measure(memtable, cf, from, to));
    const liveBytes = Math.max(0, part.sizeBytes - dead.sizeBytes);
    sizeBytes += liveBytes;
    rawBytes += liveBytes;
    keys += Math.max(0, part.keys - dead.keys);
  }
  return { sizeBytes: Math.round(sizeBytes), rawBytes: Math.round(rawBytes), keys: Math.round(keys) };
}

/** Range deletions that are known without reading a file. */
function deletionsOf(memtables: readonly Memtable[], version: Version, cf: ColumnFamily): readonly RangeTombstones[] {
  const ofTables = version.tombstones(cf);
  const sets = memtables.map((memtable) => memtable.tombstones[cf] as RangeTombstones);
  if (ofTables instanceof RangeTombstones) sets.push(ofTables);
  return sets.filter((set) => !set.empty);
}

/** Estimates how many keys of a file are covered by range deletions that are visible at `snapshot`. */
export function deletedKeysIn(version: Version, file: TableFile, snapshot: number): number {
  const deletions = version.tombstones(file.cf);
  if (!(deletions instanceof RangeTombstones) || deletions.empty) return 0;
  return deadPart(
    [deletions],
    file.largestSequence,
    file.smallest,
    file.largest,
    (from, to) => partOf(file, from, to),
    snapshot,
  ).keys;
}

/**
 * Estimates a lower bound for the part of a file or memtable that is covered by range deletions newer than all of its
 * entries.
 */
function deadPart(
  deletions: readonly RangeTombstones[],
  newestSequence: number,
  start: string,
  end: string | undefined,
  part: (from: string, to: string) => Part,
  snapshot = SEQUENCE_MAX,
): Part {
  let most: Part = { sizeBytes: 0, keys: 0 };
  for (const set of deletions) {
    let sizeBytes = 0;
    let keys = 0;
    set.each(start, end, (from, to, sequences) => {
      if (!sequences.some((sequence) => sequence > newestSequence && sequence <= snapshot)) return;
      const dead = part(from, to);
      sizeBytes += dead.sizeBytes;
      keys += dead.keys;
    });
    // Take the maximum rather than the sum, because two sets may cover the same keys.
    if (sizeBytes > most.sizeBytes) most = { sizeBytes, keys };
  }
  return most;
}

/** Returns keys that are about `pieceBytes` apart, based on the size samples of all files in the range. */
export function splitKeysOf(
  version: Version,
  cf: ColumnFamily,
  pieceBytes: number,
  startKey: Uint8Array | undefined,
  endKey: Uint8Array | undefined,
): Uint8Array[] {
  const start = startKey === undefined ? '' : latin1(startKey);
  const end = endKey === undefined ? undefined : latin1(endKey);
  const steps: { key: string; bytes: number }[] = [];
  const deletions = deletionsOf([], version, cf);
  for (const files of version.levels[cf] as readonly (readonly TableFile[])[]) {
    for (const file of files) {
      if (!overlaps(file, start, end)) continue;
      let last = 0;
      for (const sample of allSamples(file)) {
        const inside = sample.key > start && (end === undefined || sample.key < end);
        const isDead = deletions.some((set) => set.cover(sample.key, SEQUENCE_MAX) > file.largestSequence);
        if (inside && !isDead) steps.push({ key: sample.key, bytes: sample.sizeBytes - last });
        last = sample.sizeBytes;
      }
    }
  }
  steps.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : a.bytes - b.bytes));
  const keys: Uint8Array[] = [];
  let piece = 0;
  for (const step of steps) {
    piece += step.bytes;
    if (piece < pieceBytes) continue;
    keys.push(fromLatin1(step.key));
    piece = 0;
  }
  return keys;
}

/** Estimates the part of the file that is in `[start, end)`. */
function partOf(file: TableFile, start: string, end: string | undefined, index?: TableMeta): Part {
  const from = before(file, start, index);
  const to = end === undefined ? whole(file) : before(file, end, index);
  return { sizeBytes: Math.max(0, to.sizeBytes - from.sizeBytes), keys: Math.max(0, to.entries - from.entries) };
}

/** Estimates the part of the file that is before `key`. */
function before(file: TableFile, key: string, index: TableMeta | undefined): { sizeBytes: number; entries: number } {
  if (key <= file.smallest) return { sizeBytes: 0, entries: 0 };
  if (endsBefore(file, key)) return whole(file);
  const next = partitionPoint(file.samples.length, (i) => (file.samples[i] as SizeSample).key < key);
  const left = file.samples[next - 1] ?? { sizeBytes: 0, entries: 0 };
  const right = file.samples[next] ?? whole(file);
  const share = index === undefined ? 0.5 : shareBefore(index, file.samples[next - 1]?.key, key, right.key);
  return {
    sizeBytes: left.sizeBytes + share * (right.sizeBytes - left.sizeBytes),
    entries: left.entries + share * (right.entries - left.entries),
  };
}

/** Estimates the share of the keys in `(left, right]` that is before `key`, which counts as the middle of its block. */
function shareBefore(index: TableMeta, left: string | undefined, key: string, right: string): number {
  const first = left === undefined ? 0 : index.find(fromLatin1(left));
  return (index.find(fromLatin1(key)) - first + 0.5) / (index.find(fromLatin1(right)) - first + 1);
}

/** Returns a sample that covers the whole file. If the file has none, its stored size is all that is known. */
function whole(file: TableFile): SizeSample {
  const last = file.samples.at(-1);
  return last?.entries === file.entries
    ? last
    : { key: file.largest, sizeBytes: dataBytesOf(file), entries: file.entries };
}

/** Returns the samples of a file, the last of which covers all of it. */
export function allSamples(file: TableFile): readonly SizeSample[] {
  const last = whole(file);
  return last === file.samples.at(-1) ? file.samples : [...file.samples, last];
}

/** Returns the size of the SST file plus the blob records that it references. */
function dataBytesOf(file: TableFile): number {
  let bytes = file.sizeBytes;
  for (const use of file.blobs) bytes += use.bytes;
  return bytes;
}

/** Bytes that compactions must rewrite until every level is within its target: an estimate for flow control. */
function pendingCompactionBytes(version: Version, options: ResolvedOptions, cf: ColumnFamily): number {
  let pending = 0;
  let arriving = 0;
  const base = options.levelSizes.baseLevel(version, cf);
  const targets = options.levelSizes.targets(version, cf);
  if (version.level(cf, 0).length >= options.level0CompactionTrigger) {
    arriving = version.bytesOf(cf, 0);
    pending = arriving + version.bytesOf(cf, base);
  }
  for (let level = base; level < LEVELS - 1; level++) {
    const bytes = version.bytesOf(cf, level) + arriving;
    const excess = bytes - (targets[level] as number);
    arriving = 0;
    if (excess <= 0) continue;
    // Each byte that moves down is merged with a proportional share of the next level.
    pending += excess * (1 + version.bytesOf(cf, level + 1) / bytes);
    arriving = excess;
  }
  return Math.round(pending);
}
