/**
 * A version is an immutable list of SST files by column family and level. An edit creates the next version, which
 * shares the unchanged parts.
 *
 * Level 0 is ordered newest first, and its files may overlap. Deeper levels are disjoint and ordered by key. For any
 * user key, a shallower level or a newer level 0 file holds newer data. A file is deleted when no referenced version
 * contains it.
 */
import { assert, EMPTY_BYTES } from '@tessera/base';
import { COLUMN_FAMILIES, type ColumnFamily, type LostRange } from '../../kv-engine.ts';
import type { SstSummary } from '../../table-summary.ts';
import type { BlobFile } from '../blob/blob-file.ts';
import { NO_FAMILY } from '../common/key-schema.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
import { RangeTombstones } from '../table/range-tombstones.ts';
import type { Table } from '../table/table.ts';

/** Seven levels, as in RocksDB. With a size factor of ten, the last level is 100,000 times as large as level 1. */
export const LEVELS = 7;

/** One SST file of a version. */
export interface TableFile extends SstSummary {
  readonly number: number;
  readonly cf: ColumnFamily;
  /** If positive, the sequence number of all entries. It is set for ingested files. */
  readonly globalSequence: number;
  readonly table: Table;
  /** The number of referenced level lists that contain the file. */
  references: number;
}

export interface PlacedFile {
  readonly file: TableFile;
  readonly level: number;
}

/** An SST file whose entries in a lost range were unreadable, with the blob files that it refers to. */
export interface LostSource {
  readonly file: TableFile;
  readonly blobs: readonly BlobFile[];
  /** The path of the file that was corrupt: the SST file or one of the blob files. */
  readonly corruptPath: string;
}

export interface RecordedLoss extends LostRange {
  /**
   * The range is complete again when all of these are restored. A release before `SINCE.fileRepairs` did not record
   * any.
   */
  readonly sources: readonly LostSource[];
}

export interface VersionEdit {
  readonly added: readonly { readonly level: number; readonly file: TableFile }[];
  readonly removed: readonly { readonly level: number; readonly file: TableFile }[];
  /** New blob files that `added` references. */
  readonly addedBlobs?: readonly BlobFile[];
  /** Replaces the lost ranges of the version. */
  readonly lost?: readonly RecordedLoss[] | undefined;
  /** All writes up to this sequence number are in SST files. */
  readonly flushedSequence?: number;
  /** Write-ahead logs with a lower number are fully flushed. */
  readonly logNumber?: number;
}

/** Called once, when the last version that contains the file is released. */
export type OnObsolete = (file: TableFile | BlobFile) => void;

/** Whether the file ends before `key`. */
export function endsBefore(file: KeyBounds, key: string): boolean {
  return file.largest < key || (file.largestExclusive && file.largest === key);
}

/** Whether the file overlaps `[start, end)`. An undefined `end` is unbounded. */
export function overlaps(file: KeyBounds, start: string, end: string | undefined): boolean {
  return !endsBefore(file, start) && (end === undefined || file.smallest < end);
}

/** Returns the index of the first of the sorted, disjoint `files` that does not end before `key`, or `files.length`. */
export function fileAtOrAfter(files: readonly KeyBounds[], key: string): number {
  let low = 0;
  let high = files.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (endsBefore(files[middle] as KeyBounds, key)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Whether two files may share a key. */
export function filesOverlap(a: KeyBounds, b: KeyBounds): boolean {
  return !endsBefore(a, b.smallest) && !endsBefore(b, a.smallest);
}

/** Returns the edit that removes all files entirely within `[start, end)`, or undefined if there are none. */
export function removalWithin(version: Version, cf: ColumnFamily, start: string, end: string): VersionEdit | undefined {
  const found: { level: number; file: TableFile }[] = [];
  (version.levels[cf] as readonly (readonly TableFile[])[]).forEach((files, level) => {
    for (const file of files) {
      const endsInside = file.largestExclusive ? file.largest <= end : file.largest < end;
      if (file.smallest >= start && endsInside) found.push({ level, file });
    }
  });
  return found.length === 0 ? undefined : { added: [], removed: found };
}

/** A blob file and the number of its bytes that one version references. The rest is garbage. */
export interface BlobShare {
  readonly file: BlobFile;
  readonly liveBytes: number;
}

/** What is known about the file list of one level. Versions share it, so an edit costs only the levels that it changes. */
interface LevelSummary {
  /** The number of versions that contain the list. */
  references: number;
  readonly sizeBytes: number;
  readonly withTombstones: readonly TableFile[];
}

const summaries = new WeakMap<readonly TableFile[], LevelSummary>();

function summaryOf(files: readonly TableFile[]): LevelSummary {
  let summary = summaries.get(files);
  if (summary === undefined) {
    const sizeBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
    summary = { references: 0, sizeBytes, withTombstones: files.filter((file) => file.rangeDeletions > 0) };
    summaries.set(files, summary);
  }
  return summary;
}

export class Version {
  /** All referenced blob files, by file number. */
  readonly blobs: ReadonlyMap<number, BlobShare>;
  /** Indexed by column family, then level. */
  readonly levels: readonly (readonly (readonly TableFile[])[])[];
  /** See `lost-ranges.ts`. */
  readonly lost: readonly RecordedLoss[];
  references = 0;
  /**
   * A bloom filter over all files of `filteredFamily`, or empty if they hold no live key. See `transient-filter.ts`.
   */
  transientFilter: Uint8Array = EMPTY_BYTES;
  /** The column family that `transientFilter` covers, or `NO_FAMILY` while there is no filter. */
  filteredFamily: number = NO_FAMILY;
  readonly #tombstones: (RangeTombstones | undefined)[] = [];
  readonly #onObsolete: OnObsolete;
  #tablesByPath: Map<string, Table> | undefined;

  constructor(
    levels: readonly (readonly (readonly TableFile[])[])[],
    blobs: ReadonlyMap<number, BlobShare>,
    onObsolete: OnObsolete,
    lost: readonly RecordedLoss[] = [],
  ) {
    this.lost = lost;
    this.levels = levels;
    this.blobs = blobs;
    this.#onObsolete = onObsolete;
    for (const files of levels.flat()) {
      if (summaryOf(files).references++ === 0) for (const file of files) file.references++;
    }
    for (const { file } of blobs.values()) file.references++;
  }

  static empty(onObsolete: OnObsolete): Version {
    return new Version(
      COLUMN_FAMILIES.map(() => Array.from({ length: LEVELS }, () => [])),
      new Map(),
      onObsolete,
    );
  }

  level(cf: ColumnFamily, level: number): readonly TableFile[] {
    return (this.levels[cf] as readonly (readonly TableFile[])[])[level] ?? [];
  }

  *files(): Generator<TableFile> {
    for (const levels of this.levels) for (const files of levels) yield* files;
  }

  *placedFiles(): Generator<PlacedFile, undefined> {
    for (const levels of this.levels) {
      for (const [level, files] of levels.entries()) for (const file of files) yield { file, level };
    }
  }

  /** Returns the level of a file, or -1 if the version does not contain it. */
  levelOf(file: TableFile): number {
    return (this.levels[file.cf] ?? []).findIndex((files, level) =>
      level === 0 ? files.includes(file) : files[fileAtOrAfter(files, file.smallest)] === file,
    );
  }

  tableAt(path: string): Table | undefined {
    this.#tablesByPath ??= new Map(Array.from(this.files(), ({ table }) => [table.path, table]));
    return this.#tablesByPath.get(path);
  }

  retain(): this {
    this.references++;
    return this;
  }

  release(): void {
    assert(this.references > 0, 'a version is released once');
    if (--this.references > 0) return;
    for (const files of this.levels.flat()) {
      if (--summaryOf(files).references > 0) continue;
      for (const file of files) if (--file.references === 0) this.#onObsolete(file);
    }
    for (const { file } of this.blobs.values()) if (--file.references === 0) this.#onObsolete(file);
  }

  apply(edit: VersionEdit): Version {
    const levels = this.levels.map((ofFamily) => ofFamily.slice());
    const touched = new Set<TableFile[]>();
    const filesOf = (cf: ColumnFamily, level: number): TableFile[] => {
      const ofFamily = levels[cf] as TableFile[][];
      let files = ofFamily[level] as TableFile[];
      if (!touched.has(files)) {
        files = files.slice();
        ofFamily[level] = files;
        touched.add(files);
      }
      return files;
    };
    // An edit may move a whole level, so each level is filtered once.
    for (const [files, removed] of Map.groupBy(edit.removed, ({ level, file }) => filesOf(file.cf, level))) {
      const gone = new Set(removed.map(({ file }) => file));
      let kept = 0;
      for (const file of files) if (!gone.has(file)) files[kept++] = file;
      assert(files.length - kept === removed.length, 'an edit removes only files of its version');
      files.length = kept;
    }
    for (const { level, file } of edit.added) filesOf(file.cf, level).push(file);
    for (const ofFamily of levels) {
      ofFamily.forEach((files, level) => {
        if (!touched.has(files as TableFile[])) return;
        (files as TableFile[]).sort(level === 0 ? newestFirst : byKey);
        checkLevel(files, level);
      });
    }
    const next = new Version(levels, this.#blobsAfter(edit), this.#onObsolete, edit.lost ?? this.lost);
    next.#tombstones.push(...this.#tombstones);
    for (const { file } of [...edit.added, ...edit.removed]) {
      if (file.rangeDeletions > 0) next.#tombstones[file.cf] = undefined;
    }
    return next;
  }

  #blobsAfter(edit: VersionEdit): ReadonlyMap<number, BlobShare> {
    const uses = [...edit.added, ...edit.removed].some(({ file }) => file.blobs.length > 0);
    if (!uses) return this.blobs;
    const blobs = new Map(this.blobs);
    for (const file of edit.addedBlobs ?? []) blobs.set(file.number, { file, liveBytes: 0 });
    const change = (number: number, bytes: number): void => {
      const share = blobs.get(number);
      assert(share !== undefined, 'a version lists every referenced blob file');
      blobs.set(number, { file: share.file, liveBytes: share.liveBytes + bytes });
    };
    for (const { file } of edit.added) for (const use of file.blobs) change(use.number, use.bytes);
    for (const { file } of edit.removed) for (const use of file.blobs) change(use.number, -use.bytes);
    for (const [number, { liveBytes }] of blobs) if (liveBytes === 0) blobs.delete(number);
    return blobs;
  }

  /** Returns the files of `level` that overlap `[start, end)`. */
  overlapping(cf: ColumnFamily, level: number, start: string, end: string | undefined): TableFile[] {
    const files = this.level(cf, level);
    if (level === 0) return files.filter((file) => overlaps(file, start, end));
    const from = fileAtOrAfter(files, start);
    let to = from;
    while (to < files.length && overlaps(files[to] as TableFile, start, end)) to++;
    return files.slice(from, to);
  }

  bytesOf(cf: ColumnFamily, level: number): number {
    return summaryOf(this.level(cf, level)).sizeBytes;
  }

  /** Returns the files with range deletions. Every read needs their deletions to be loaded. */
  filesWithTombstones(cf: ColumnFamily): TableFile[] {
    return (this.levels[cf] ?? []).flatMap((files) => summaryOf(files).withTombstones);
  }

  /** Returns the range deletions of all files in the column family, or else the files that must be opened first. */
  tombstones(cf: ColumnFamily): RangeTombstones | readonly TableFile[] {
    const known = this.#tombstones[cf];
    if (known !== undefined) return known;
    const files = this.filesWithTombstones(cf);
    const closed = files.filter((file) => file.table.tombstones === undefined);
    if (closed.length > 0) return closed;
    const all = new RangeTombstones();
    for (const file of files) all.addAll(file.table.tombstones as RangeTombstones);
    this.#tombstones[cf] = all;
    return all;
  }
}

/** Asserts that level 0 is disjoint by sequence number, and a deeper level by key. It runs before an edit is written. */
function checkLevel(files: readonly TableFile[], level: number): void {
  for (let i = 1; i < files.length; i++) {
    const before = files[i - 1] as TableFile;
    const file = files[i] as TableFile;
    if (level > 0) assert(endsBefore(before, file.smallest), 'the files of a level are disjoint');
    else assert(before.smallestSequence > file.largestSequence, 'level 0 files have disjoint sequence ranges');
  }
}

function newestFirst(a: TableFile, b: TableFile): number {
  return b.largestSequence - a.largestSequence || b.number - a.number;
}

function byKey(a: TableFile, b: TableFile): number {
  return a.smallest < b.smallest ? -1 : 1;
}
