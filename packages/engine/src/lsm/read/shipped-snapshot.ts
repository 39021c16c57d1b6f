/**
 * Converts key ranges of a snapshot to plain data, and back into a view in another thread. Memtables are shared, the
 * active one as frozen ranges, and SST and blob files are passed by name. The original snapshot keeps all of them alive.
 */
import { EMPTY_BYTES, latin1, must } from '@tessera/base';
import { type CfRange, COLUMN_FAMILIES, type ColumnFamily, type LostRange } from '../../kv-engine.ts';
import type { BlobFile, BlobSummary } from '../blob/blob-file.ts';
import { type Gap, Gaps } from '../common/gaps.ts';
import type { FrozenRange } from '../memtable/frozen-range.ts';
import { Memtable } from '../memtable/memtable.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
import type { RangeTombstones, Tombstone } from '../table/range-tombstones.ts';
import type { Table } from '../table/table.ts';
import { LEVELS, type TableFile, Version } from '../version/version.ts';
import type { LsmSnapshot } from './lsm-snapshot.ts';
import { View } from './view.ts';

/** A key range, with the gaps that are known in it. */
export interface ShippedRange {
  readonly cf: ColumnFamily;
  readonly lower: string;
  readonly upper: string;
  readonly gaps: readonly Gap[];
  readonly versionGaps: readonly Gap[];
}

export interface ShippedMemtable {
  readonly buffer: SharedArrayBuffer;
  readonly firstSequence: number;
  readonly lastSequence: number;
  /** Indexed by column family. */
  readonly entries: readonly number[];
  readonly tombstones: readonly (readonly Tombstone[])[];
  readonly frozen: readonly FrozenRange[] | undefined;
}

export interface ShippedTable extends KeyBounds {
  readonly cf: ColumnFamily;
  readonly level: number;
  readonly number: number;
  readonly path: string;
  readonly sizeBytes: number;
  readonly globalSequence: number;
  readonly rangeDeletions: number;
  readonly largestSequence: number;
}

export interface ShippedBlobFile extends BlobSummary {
  readonly path: string;
}

export interface ShippedSnapshot {
  readonly sequence: number;
  /** Newest first. */
  readonly memtables: readonly ShippedMemtable[];
  readonly ranges: readonly ShippedRange[];
  readonly gapKeysMin: number;
  /** The files that overlap the ranges, in the order of their levels. */
  readonly tables: readonly ShippedTable[];
  readonly blobs: readonly ShippedBlobFile[];
  readonly lost: readonly LostRange[];
}

/** `active` is the memtable that receives writes. */
export function shipSnapshot(
  { sequence, view, lost }: LsmSnapshot,
  given: readonly CfRange[],
  active: Memtable,
): ShippedSnapshot {
  const { version } = view;
  const ranges = given.map(({ cf, lower, upper }) => withGaps(view, cf, latin1(lower), latin1(upper)));
  const tables: ShippedTable[] = [];
  const used = new Set<number>();
  for (const { cf, lower, upper } of ranges) {
    for (let level = 0; level < LEVELS; level++) {
      for (const file of version.overlapping(cf, level, lower, upper)) {
        tables.push(referenceTo(file, level));
        for (const { number } of file.blobs) used.add(number);
      }
    }
  }
  const blobs = [...used].map((number) => {
    const { file } = must(version.blobs.get(number), 'a version lists every referenced blob file');
    const { cf, sizeBytes, entries, recordBytes, valueBytes, path } = file;
    return { number, cf, sizeBytes, entries, recordBytes, valueBytes, path };
  });
  const freeze = (cf: ColumnFamily): FrozenRange => {
    const { lower = EMPTY_BYTES, upper = EMPTY_BYTES } = given.find((range) => range.cf === cf) ?? {};
    return active.freeze(cf, lower, upper);
  };
  const memtables = view.memtables.map((memtable): ShippedMemtable => {
    const { buffer, firstSequence, lastSequence } = memtable;
    const frozen = memtable === active ? COLUMN_FAMILIES.map(freeze) : undefined;
    const entries = frozen?.map(({ keys }) => keys.length) ?? memtable.entries;
    return {
      buffer,
      firstSequence,
      lastSequence,
      frozen,
      entries,
      tombstones: tombstonesOf(memtable, ranges, sequence),
    };
  });
  return { sequence, memtables, ranges, gapKeysMin: view.gaps.keysMin, tables, blobs, lost };
}

export function withGaps({ gaps, versionGaps }: View, cf: ColumnFamily, lower: string, upper: string): ShippedRange {
  return { cf, lower, upper, gaps: gaps.within(cf, lower, upper), versionGaps: versionGaps.within(cf, lower, upper) };
}

export function addGaps(view: View, ranges: readonly ShippedRange[]): void {
  for (const { cf, gaps, versionGaps } of ranges) {
    for (const gap of gaps) view.gaps.add(cf, gap);
    for (const gap of versionGaps) view.versionGaps.add(cf, gap);
  }
}

function referenceTo(file: TableFile, level: number): ShippedTable {
  const {
    cf,
    number,
    sizeBytes,
    globalSequence,
    rangeDeletions,
    largestSequence,
    smallest,
    largest,
    largestExclusive,
  } = file;
  const { path } = file.table;
  return {
    cf,
    level,
    number,
    path,
    sizeBytes,
    globalSequence,
    rangeDeletions,
    largestSequence,
    smallest,
    largest,
    largestExclusive,
  };
}

/** A job for a small range must not pay for every range deletion in the memtable. */
function tombstonesOf({ tombstones }: Memtable, ranges: readonly ShippedRange[], seen: number): Tombstone[][] {
  const found = tombstones.map((): Tombstone[] => []);
  for (const { cf, lower, upper } of ranges) {
    tombstones[cf]?.each(lower, upper, (start, end, sequences) => {
      for (const sequence of sequences) if (sequence <= seen) found[cf]?.push([start, end, sequence]);
    });
  }
  return found;
}

/** Rebuilds the view in the receiving thread, which decides whether the files are opened again. */
export function receiveView(
  shipped: ShippedSnapshot,
  openTable: (file: ShippedTable) => Table,
  openBlobFile: (file: ShippedBlobFile) => BlobFile,
): View {
  const levels = COLUMN_FAMILIES.map(() => Array.from({ length: LEVELS }, (): TableFile[] => []));
  for (const file of shipped.tables) {
    const table = openTable(file);
    levels[file.cf]?.[file.level]?.push({
      ...file,
      table,
      references: 0,
      entries: 0,
      deletions: 0,
      smallestSequence: 0,
      samples: [],
      blobs: [],
    });
  }
  const blobs = new Map(shipped.blobs.map((blob) => [blob.number, { file: openBlobFile(blob), liveBytes: 0 }]));
  const lost = shipped.lost.map((range) => ({ ...range, sources: [] }));
  const version = new Version(levels, blobs, () => {}, lost);
  const view = new View(shipped.memtables.map(attach), version, new Gaps(shipped.gapKeysMin));
  addGaps(view, shipped.ranges);
  return view;
}

function attach({ buffer, firstSequence, lastSequence, entries, tombstones, frozen }: ShippedMemtable): Memtable {
  const memtable = Memtable.attach(buffer);
  memtable.frozen = frozen;
  memtable.firstSequence = firstSequence;
  memtable.lastSequence = lastSequence;
  for (const [cf, count] of entries.entries()) memtable.entries[cf] = count;
  for (const [cf, ofFamily] of tombstones.entries()) {
    for (const [start, end, sequence] of ofFamily)
      (memtable.tombstones[cf] as RangeTombstones).add(start, end, sequence);
  }
  return memtable;
}
