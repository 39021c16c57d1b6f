/**
 * A snapshot as plain data, for long reads that would hold up the loop: a helper thread opens it (`sequential-snapshot.ts`) and reads a range of it
 * while the loop serves others. Immutable memtables are shared as they are. Of the one that takes writes a copy of the range is made, and where there
 * is much of it, the memtable is closed first. The files stay as long as the snapshot here does.
 */
import { fromLatin1, latin1, must } from '@tessera/base';
import { COLUMN_FAMILIES, type FamilyRange } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import type { BlobSummary } from '../blob/blob-file.ts';
import type { Tombstone } from '../compaction/merge-task.ts';
import { Memtable } from '../memtable/memtable.ts';
import { MemtableIterator } from '../memtable/memtable-iterator.ts';
import { KIND_PUT } from '../table/coding.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import { overlaps, type TableFile } from '../version/version.ts';
import { type LsmSnapshot, within } from './lsm-snapshot.ts';

export interface ShippedMemtable {
  readonly buffer: SharedArrayBuffer;
  readonly firstSequence: number;
  readonly lastSequence: number;
  /** By family. */
  readonly entries: readonly number[];
  readonly tombstones: readonly (readonly Tombstone[])[];
}

export interface ShippedTable extends KeyBounds {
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
  /** `[family][level]`: what overlaps the ranges. */
  readonly levels: readonly (readonly (readonly ShippedTable[])[])[];
  readonly blobs: readonly ShippedBlobFile[];
}

/** More than this in the ranges is not copied: a fraction of a millisecond. */
const COPY_BYTES_MAX = 128 * 1024;

/** Whether the memtable that takes writes must be closed before the ranges can be shipped. */
export function isMuch(memtable: Memtable, ranges: readonly FamilyRange[]): boolean {
  let bytes = 0;
  for (const { cf, lower, upper } of ranges) bytes += memtable.stats(cf, lower, upper).sizeBytes;
  return bytes > COPY_BYTES_MAX;
}

/** `takesWrites`: of its newest memtable. */
export function shipSnapshot(
  { sequence, view }: LsmSnapshot,
  ranges: readonly FamilyRange[],
  takesWrites: boolean,
): ShippedSnapshot {
  const { memtables, version } = view;
  const used = new Set<number>();
  const levels = COLUMN_FAMILIES.map((cf) =>
    (version.levels[cf] as readonly (readonly TableFile[])[]).map((files, level) => {
      const found = ranges.filter((range) => range.cf === cf).flatMap((range) => tablesIn(files, level, range));
      for (const { number } of found.flatMap((file) => file.blobs)) used.add(number);
      return found.map(referenceTo);
    }),
  );
  const blobs = [...used].map((number) => {
    const { file } = must(version.blobs.get(number), 'a version names every blob file that its tables refer to');
    const { cf, sizeBytes, entries, recordBytes, valueBytes, path } = file;
    return { number, cf, sizeBytes, entries, recordBytes, valueBytes, path };
  });
  const [newest, ...others] = memtables as readonly [Memtable, ...Memtable[]];
  const shipped = others.map((memtable) => sharedOf(memtable, memtable.buffer, memtable.entries, sequence));
  if (!takesWrites) {
    return {
      sequence,
      levels,
      blobs,
      memtables: [sharedOf(newest, newest.buffer, newest.entries, sequence), ...shipped],
    };
  }
  const copied = copyOf(newest, ranges, sequence);
  // All else is older than what was copied, so that this may be told to be newer than it is.
  return { sequence: copied.lastSequence, levels, blobs, memtables: [copied, ...shipped] };
}

function tablesIn(files: readonly TableFile[], level: number, range: FamilyRange): readonly TableFile[] {
  const [lower, upper] = [latin1(range.lower), latin1(range.upper)];
  return level === 0 ? files.filter((file) => overlaps(file, lower, upper)) : within(files, lower, upper);
}

function referenceTo(file: TableFile): ShippedTable {
  const { number, sizeBytes, globalSequence, rangeDeletions, largestSequence, table } = file;
  const { smallest, largest, largestExclusive } = file;
  const bounds = { smallest, largest, largestExclusive };
  return { ...bounds, number, sizeBytes, globalSequence, rangeDeletions, largestSequence, path: table.path };
}

function sharedOf(
  { tombstones, firstSequence, lastSequence }: Pick<Memtable, 'tombstones' | 'firstSequence' | 'lastSequence'>,
  buffer: SharedArrayBuffer,
  entries: readonly number[],
  seen: number,
): ShippedMemtable {
  return {
    buffer,
    firstSequence,
    lastSequence,
    entries: [...entries],
    tombstones: tombstones.map((ofFamily) => {
      const found: Tombstone[] = [];
      ofFamily.each('', undefined, (start, end, sequences) => {
        for (const sequence of sequences) if (sequence <= seen) found.push([start, end, sequence]);
      });
      return found;
    }),
  };
}

/** What a reader at `seen` finds of the ranges: of each key the newest version, a deletion where a range deletion hides it. */
function copyOf(memtable: Memtable, ranges: readonly FamilyRange[], seen: number): ShippedMemtable {
  const batch = new WriteBatch();
  for (const { cf, lower, upper } of ranges) {
    if ((memtable.entries[cf] as number) === 0) continue;
    const tombstones = memtable.tombstones[cf] as RangeTombstones;
    const end = latin1(upper);
    const cursor = new MemtableIterator(memtable, cf);
    cursor.seek(lower, seen);
    for (let last = ''; cursor.valid; ) {
      const key = latin1(cursor.keyBytes, cursor.keyStart, cursor.keyEnd);
      if (key >= end) break;
      if (cursor.sequence <= seen && key !== last) {
        last = key;
        const bytes = fromLatin1(key);
        const isPut = cursor.kind === KIND_PUT && tombstones.cover(key, seen) < cursor.sequence;
        if (isPut) batch.put(cf, bytes, cursor.valueBytes.subarray(cursor.valueStart, cursor.valueEnd));
        else batch.delete(cf, bytes);
      }
      cursor.next();
    }
  }
  const copy = Memtable.create(Memtable.bytesFor(batch.sizeBytes, batch.count));
  copy.apply(batch.encoded(), seen + 1, seen);
  const { buffer, entries, firstSequence } = copy;
  const lastSequence = Math.max(seen, copy.lastSequence);
  return sharedOf({ tombstones: memtable.tombstones, firstSequence, lastSequence }, buffer, entries, seen);
}
