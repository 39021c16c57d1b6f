/**
 * The blob handling of a merge. It decides whether each value stays in the SST file or goes to a blob file, moves
 * values out of victim files, and writes the new blob files. Decisions are made synchronously within a step of the job,
 * and I/O happens between steps.
 */
import { ignoreFault } from '@tessera/base';
import type { DiskFile } from '@tessera/env';
import type { ColumnFamily } from '../../kv-engine.ts';
import { ByteWriter, KIND_BLOB, KIND_PUT } from '../common/coding.ts';
import { blobName, syncFile } from '../common/files.ts';
import {
  appendBlobFooter,
  appendBlobHeader,
  appendBlobRecord,
  BLOB_FOOTER_BYTES,
  BLOB_HEADER_BYTES,
  type BlobReference,
  decodeBlobIndex,
  encodeBlobIndex,
  indexedValueBytes,
} from '../table/blob-format.ts';
import type { SstWriter } from '../table/merge-output.ts';
import type { Compression } from '../table/sealed-block.ts';
import type { BlobSummary } from './blob-file.ts';

/** Specifies, as plain data, what a merge does with large values. */
export interface BlobRule {
  /** Values of at least this size go to blob files. If undefined, none do. */
  readonly minBytes: number | undefined;
  /** Values in these files are moved. */
  readonly relocate: readonly number[];
  /** Whether all values are moved back into SST files. */
  readonly inline: boolean;
  readonly compression: Compression;
  /** Target size of a blob file. */
  readonly fileBytes: number;
  /** Every file that an input refers to. */
  readonly files: readonly (BlobSummary & { readonly path: string })[];
}

export interface OutputBlob extends BlobSummary {
  readonly path: string;
}

/** Supplies the values of existing blob files. */
interface BlobSource {
  /** The result is borrowed until the next call. */
  blobValue(reference: BlobReference): Uint8Array;
  /** Returns the approximate size of a value, without reading it. */
  blobValueBytes(reference: BlobReference): number;
}

export class BlobOutput {
  readonly #rule: BlobRule;
  readonly #cf: ColumnFamily;
  readonly #writer: SstWriter;
  readonly #source: BlobSource;
  readonly #relocate: ReadonlySet<number>;
  /** Finished files. */
  readonly files: OutputBlob[] = [];
  /** The number and size of the values that came from another blob file. */
  moved = 0;
  movedBytes = 0;
  readonly #out = new ByteWriter(4096);
  readonly #index = new ByteWriter(32);
  #number = 0;
  #file: DiskFile | undefined;
  #written = 0;
  #entries = 0;
  #valueBytes = 0;

  /** The entry to write, as set by `resolve` and `separate`. */
  kind = KIND_PUT;
  valueBytes: Uint8Array = this.#index.bytes;
  valueStart = 0;
  valueEnd = 0;
  /** The size of the value that the entry refers to, or 0. For an existing blob file, it is an estimate. */
  referredBytes = 0;

  constructor(rule: BlobRule, cf: ColumnFamily, writer: SstWriter, source: BlobSource) {
    this.#rule = rule;
    this.#cf = cf;
    this.#writer = writer;
    this.#source = source;
    this.#relocate = new Set(rule.relocate);
  }

  /** Buffered bytes that `advance` has not written yet. */
  get pendingBytes(): number {
    return this.#out.length;
  }

  /**
   * HOT. Sets the current entry, and fetches its value if it must leave its blob file. May throw a miss, and can then
   * be retried.
   */
  resolve(kind: number, valueBytes: Uint8Array, valueStart: number, valueEnd: number): void {
    this.kind = kind;
    this.valueBytes = valueBytes;
    this.valueStart = valueStart;
    this.valueEnd = valueEnd;
    this.referredBytes = 0;
    if (kind !== KIND_BLOB) return;
    const reference = decodeBlobIndex(valueBytes, valueStart, valueEnd, 'a blob index');
    if (!this.#rule.inline && !this.#relocate.has(reference.number)) {
      const indexed = indexedValueBytes(valueBytes, valueEnd, reference);
      this.referredBytes = indexed ?? this.#source.blobValueBytes(reference);
      if (indexed === undefined) this.#refer(reference);
      return;
    }
    const value = this.#source.blobValue(reference);
    this.moved++;
    this.movedBytes += value.length;
    this.kind = KIND_PUT;
    this.valueBytes = value;
    this.valueStart = 0;
    this.valueEnd = value.length;
  }

  /** HOT. If the value is large enough, appends it to the blob file and replaces it with a blob index. */
  separate(keyBytes: Uint8Array, keyStart: number, keyEnd: number): void {
    const { minBytes } = this.#rule;
    if (minBytes === undefined || this.kind !== KIND_PUT || this.valueEnd - this.valueStart < minBytes) return;
    const out = this.#out;
    if (this.#written + out.length === 0) appendBlobHeader(out, this.#cf, this.#number);
    const offset = this.#written + out.length;
    const { valueBytes, valueStart, valueEnd } = this;
    const { compression } = this.#rule;
    const size = appendBlobRecord(
      out,
      this.#number,
      offset,
      compression,
      keyBytes,
      keyStart,
      keyEnd,
      valueBytes,
      valueStart,
      valueEnd,
    );
    this.#entries++;
    this.#valueBytes += this.referredBytes = valueEnd - valueStart;
    this.#refer({ number: this.#number, offset, size });
  }

  #refer(reference: BlobReference): void {
    this.#index.length = 0;
    encodeBlobIndex(this.#index, reference, this.referredBytes);
    this.kind = KIND_BLOB;
    this.valueBytes = this.#index.bytes;
    this.valueStart = 0;
    this.valueEnd = this.#index.length;
  }

  /** Called between steps. Writes full chunks, and allocates the number of the next file. */
  async advance(chunkBytes: number): Promise<void> {
    if (this.#rule.minBytes === undefined) return;
    if (this.#number === 0) this.#number = await this.#writer.newFileNumber();
    if (this.#written + this.#out.length >= this.#rule.fileBytes) await this.finish();
    else if (this.#out.length >= chunkBytes) await this.#drain();
    if (this.#number === 0) this.#number = await this.#writer.newFileNumber();
  }

  /** Completes and syncs the current file, if it holds anything. */
  async finish(): Promise<void> {
    if (this.#entries === 0) return;
    const recordBytes = this.#written + this.#out.length - BLOB_HEADER_BYTES;
    const totals = { entries: this.#entries, recordBytes, valueBytes: this.#valueBytes };
    appendBlobFooter(this.#out, totals);
    await this.#drain();
    const file = this.#file as DiskFile;
    await syncFile(file);
    await file.close();
    const sizeBytes = BLOB_HEADER_BYTES + recordBytes + BLOB_FOOTER_BYTES;
    this.files.push({ ...totals, number: this.#number, cf: this.#cf, sizeBytes, path: file.path });
    this.#file = undefined;
    this.#number = 0;
    this.#written = 0;
    this.#entries = 0;
    this.#valueBytes = 0;
  }

  async #drain(): Promise<void> {
    const { disk, directory } = this.#writer;
    this.#file ??= await disk.open(`${directory}/${blobName(this.#number)}`, 'create');
    const bytes = this.#out.view();
    this.#out.length = 0;
    await this.#writer.mayWrite(bytes.length);
    await this.#file.write(bytes, this.#written);
    this.#written += bytes.length;
  }

  /** Removes all files that were written. */
  async abandon(): Promise<void> {
    const { disk } = this.#writer;
    if (this.#file !== undefined) {
      const { path } = this.#file;
      await this.#file.close().catch(ignoreFault);
      await disk.remove(path).catch(ignoreFault);
    }
    for (const { path } of this.files) await disk.remove(path).catch(ignoreFault);
  }
}
