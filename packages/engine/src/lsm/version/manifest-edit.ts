/**
 * Encodes and decodes manifest records, each of which is a version edit plus counters. See
 * docs/internals/formats/engine-manifest.md.
 */
import { assert, fromLatin1, latin1 } from '@tessera/base';
import type { Disk } from '@tessera/env';
import type { ColumnFamily } from '../../kv-engine.ts';
import type { BlobUse, SizeSample } from '../../table-summary.ts';
import { BlobFile } from '../blob/blob-file.ts';
import { ByteReader, ByteWriter, corruption } from '../common/coding.ts';
import { blobName, originalName, tableName } from '../common/files.ts';
import { Table } from '../table/table.ts';
import { sourcesOf } from './lost-ranges.ts';
import {
  LEVELS,
  type LostSource,
  type RecordedLoss,
  type TableFile,
  type Version,
  type VersionEdit,
} from './version.ts';

export interface ManifestState {
  readonly lastSequence: number;
  readonly flushedSequence: number;
  readonly logNumber: number;
}

export interface EditState extends ManifestState {
  readonly nextFileNumber: number;
}

/** The location of a version's files. */
export interface FileLocation {
  readonly disk: Disk;
  readonly directory: string;
}

/** Returns the edit that builds `version` from an empty version. */
export function wholeVersion(version: Version): VersionEdit {
  const added: { level: number; file: TableFile }[] = [];
  for (const levels of version.levels) {
    levels.forEach((files, level) => {
      for (const file of files) added.push({ level, file });
    });
  }
  const addedBlobs = [...version.blobs.values()].map(({ file }) => file);
  return { added, removed: [], addedBlobs, lost: version.lost.length > 0 ? version.lost : undefined };
}

export function encodeEdit(edit: VersionEdit, state: EditState): Uint8Array {
  const out = new ByteWriter(512);
  out.varint(state.nextFileNumber);
  out.varint(state.lastSequence);
  out.varint(state.flushedSequence);
  out.varint(state.logNumber);
  out.varint(edit.removed.length);
  for (const { level, file } of edit.removed) {
    out.u8(file.cf);
    out.u8(level);
    out.varint(file.number);
  }
  out.varint(edit.added.length);
  for (const { level, file } of edit.added) {
    out.u8(level);
    encodeFile(out, file);
  }
  encodeBlobs(out, edit.addedBlobs ?? []);
  // Releases without lost ranges reject this section, and so cannot serve what remains in those ranges.
  if (edit.lost !== undefined) encodeLost(out, edit.lost);
  return out.take();
}

function encodeBlobs(out: ByteWriter, blobs: readonly BlobFile[]): void {
  out.varint(blobs.length);
  for (const { cf, number, sizeBytes, entries, recordBytes, valueBytes } of blobs) {
    out.u8(cf);
    for (const value of [number, sizeBytes, entries, recordBytes, valueBytes]) out.varint(value);
  }
}

function encodeLost(out: ByteWriter, lost: readonly RecordedLoss[]): void {
  out.varint(lost.length);
  for (const { cf, start, end, file } of lost) {
    out.u8(cf);
    for (const text of [start, end, originalName(file)]) out.block(fromLatin1(text));
  }
  const all = sourcesOf(lost);
  if (all.length === 0) return;
  // A release before `SINCE.fileRepairs` rejects the rest. Its compactions would drop the tombstones that a restoration
  // depends on.
  out.varint(all.length);
  for (const { file, blobs, corruptPath } of all) {
    encodeFile(out, { ...file, samples: [] });
    encodeBlobs(out, blobs);
    out.block(fromLatin1(originalName(corruptPath)));
  }
  for (const { sources } of lost) {
    out.varint(sources.length);
    for (const { file } of sources) out.varint(file.number);
  }
}

function encodeFile(out: ByteWriter, file: TableFile): void {
  out.u8(file.cf);
  out.varint(file.number);
  out.varint(file.sizeBytes);
  out.varint(file.entries);
  out.varint(file.deletions);
  out.varint(file.rangeDeletions);
  out.varint(file.smallestSequence);
  out.varint(file.largestSequence);
  out.varint(file.globalSequence);
  out.block(fromLatin1(file.smallest));
  out.block(fromLatin1(file.largest));
  out.u8(file.largestExclusive ? 1 : 0);
  out.varint(file.samples.length);
  for (const sample of file.samples) {
    out.block(fromLatin1(sample.key));
    out.varint(sample.sizeBytes);
    out.varint(sample.entries);
  }
  out.varint(file.blobs.length);
  for (const use of file.blobs) for (const value of [use.number, use.entries, use.bytes]) out.varint(value);
}

function readFamily(reader: ByteReader): ColumnFamily {
  const cf = reader.u8();
  if (cf > 3) reader.fail(`invalid column family ${cf}`);
  return cf as ColumnFamily;
}

function readLevel(reader: ByteReader): number {
  const level = reader.u8();
  if (level >= LEVELS) reader.fail(`invalid level ${level}`);
  assert(level >= 0, 'levels count from 0');
  return level;
}

/** Decodes an edit of `version` and the counters stored with it. */
export function decodeEdit(
  record: Uint8Array,
  path: string,
  offset: number,
  version: Version,
  place: FileLocation,
): EditState & { readonly edit: VersionEdit } {
  const reader = new ByteReader(record, path, offset);
  const [nextFileNumber, lastSequence, flushedSequence, logNumber] = [
    reader.varint(),
    reader.varint(),
    reader.varint(),
    reader.varint(),
  ];
  const removed: { level: number; file: TableFile }[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const cf = readFamily(reader);
    const level = readLevel(reader);
    const number = reader.varint();
    const file = version.level(cf, level).find((item) => item.number === number);
    if (file === undefined) throw corruption(path, offset, `edit removes unknown SST file ${number}`);
    removed.push({ level, file });
  }
  const added: { level: number; file: TableFile }[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const level = readLevel(reader);
    added.push({ level, file: decodeFile(reader, place) });
  }
  const addedBlobs = decodeList(reader, () => decodeBlob(reader, place));
  const lost = reader.done ? undefined : decodeLost(reader, place);
  if (!reader.done) reader.fail('edit has trailing bytes');
  checkBlobs(version, added, addedBlobs, reader);
  return { nextFileNumber, lastSequence, flushedSequence, logNumber, edit: { added, removed, addedBlobs, lost } };
}

function decodeList<T>(reader: ByteReader, decode: () => T): T[] {
  const items: T[] = [];
  for (let count = reader.varint(); count > 0; count--) items.push(decode());
  return items;
}

function decodeLost(reader: ByteReader, place: FileLocation): RecordedLoss[] {
  const text = (): string => latin1(reader.block());
  const path = (): string => `${place.directory}/${text()}`;
  const lost = decodeList(reader, () => ({
    cf: readFamily(reader),
    start: text(),
    end: text(),
    file: path(),
    sources: [],
  }));
  if (reader.done) return lost;
  const all = decodeList(reader, () => ({
    file: decodeFile(reader, place),
    blobs: decodeList(reader, () => decodeBlob(reader, place)),
    corruptPath: path(),
  }));
  const byNumber = new Map(all.map((source) => [source.file.number, source]));
  const source = (): LostSource => byNumber.get(reader.varint()) ?? reader.fail('lost range has an unknown source');
  return lost.map((range) => ({ ...range, sources: decodeList(reader, source) }));
}

function decodeBlob(reader: ByteReader, { disk, directory }: FileLocation): BlobFile {
  const cf = readFamily(reader);
  const number = reader.varint();
  const [sizeBytes, entries, recordBytes, valueBytes] = [
    reader.varint(),
    reader.varint(),
    reader.varint(),
    reader.varint(),
  ];
  const path = `${directory}/${blobName(number)}`;
  return new BlobFile(disk, path, { number, cf, sizeBytes, entries, recordBytes, valueBytes });
}

function checkBlobs(
  version: Version,
  added: VersionEdit['added'],
  blobs: readonly BlobFile[],
  reader: ByteReader,
): void {
  const known = new Set([...version.blobs.keys(), ...blobs.map((blob) => blob.number)]);
  for (const { file } of added) {
    for (const { number } of file.blobs) {
      if (!known.has(number)) reader.fail(`SST file ${file.number} refers to unknown blob file ${number}`);
    }
  }
}

function decodeFile(reader: ByteReader, { disk, directory }: FileLocation): TableFile {
  const cf = readFamily(reader);
  const number = reader.varint();
  const sizeBytes = reader.varint();
  const [entries, deletions, rangeDeletions] = [reader.varint(), reader.varint(), reader.varint()];
  const [smallestSequence, largestSequence, globalSequence] = [reader.varint(), reader.varint(), reader.varint()];
  const [smallest, largest] = [latin1(reader.block()), latin1(reader.block())];
  const largestExclusive = reader.u8() === 1;
  const samples: SizeSample[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    samples.push({ key: latin1(reader.block()), sizeBytes: reader.varint(), entries: reader.varint() });
  }
  const blobs: BlobUse[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    blobs.push({ number: reader.varint(), entries: reader.varint(), bytes: reader.varint() });
  }
  return {
    cf,
    number,
    sizeBytes,
    entries,
    deletions,
    rangeDeletions,
    smallestSequence,
    largestSequence,
    globalSequence,
    smallest,
    largest,
    largestExclusive,
    samples,
    blobs,
    table: new Table(disk, `${directory}/${tableName(number)}`, sizeBytes, globalSequence),
    references: 0,
  };
}
