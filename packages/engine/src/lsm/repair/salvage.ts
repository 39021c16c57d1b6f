/**
 * Determines what is lost of an SST file that is corrupt or references a corrupt blob file, and optionally copies the
 * rest to a new SST file. Entries keep their sequence numbers, so the copy can take the file's place in its level.
 * Intact values of the corrupt blob file are copied into the new SST file, so that the blob file loses its references.
 */
import { equalBytes, type KeySpan, latin1 } from '@tessera/base';
import type { DiskFile } from '@tessera/env';
import { type EngineError, isCorruption } from '../../kv-engine.ts';
import type { SstSummary } from '../../table-summary.ts';
import type { BlobFile } from '../blob/blob-file.ts';
import { KIND_BLOB, KIND_PUT } from '../common/coding.ts';
import { syncDirectory, syncFile, tableName } from '../common/files.ts';
import { type ResolvedOptions, tableOptionsAt } from '../options.ts';
import { decodeBlobIndex, readBlobRecord } from '../table/blob-format.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import { type DataBlock, Table } from '../table/table.ts';
import { SstBuilder } from '../table/table-builder.ts';
import type { TableFile } from '../version/version.ts';
import { type ScanContext, TableScan } from './file-scan.ts';

const WRITE_BYTES = 512 * 1024; // DRAWN: 1024
/** More lost ranges of one file are joined with their neighbors, because every snapshot that reads examines them. */
const SPANS_MAX = 64;

export interface Salvaged {
  readonly error: EngineError | undefined;
  readonly lost: readonly KeySpan<string>[];
  /** The summary of the output, which is synced. Undefined if there is no output or it is empty. */
  readonly summary: SstSummary | undefined;
}

export interface SalvageInput {
  readonly file: TableFile;
  /** The path of a copy to read instead of the file. */
  readonly path?: string;
  /** The blob files whose values are verified and copied, by number. Each value is taken from any intact copy. */
  readonly blobs: ReadonlyMap<number, readonly BlobFile[]>;
  /** If set, entries outside these disjoint ranges are ignored. */
  readonly within?: readonly KeySpan<string>[];
}

/** Copies the intact entries to the new, durable SST file `number`. There is no `copy` if there are none. */
export async function salvageToFile(
  context: ScanContext,
  input: SalvageInput,
  { options, number, depth }: { readonly options: ResolvedOptions; readonly number: number; readonly depth: number },
): Promise<Salvaged & { readonly copy?: TableFile }> {
  const { disk, directory } = options;
  const { cf } = input.file;
  const path = `${directory}/${tableName(number)}`;
  const builder = new SstBuilder(cf, tableOptionsAt(options, cf, depth));
  builder.bindToFile(number);
  const output = await disk.open(path, 'create');
  let found: Salvaged | undefined;
  try {
    found = await salvage(context, input, { builder, file: output });
  } finally {
    await output.close();
    if (found?.summary === undefined) await disk.remove(path);
  }
  const { summary } = found;
  if (summary === undefined) return found;
  await syncDirectory(disk, directory);
  const table = new Table(disk, path, summary.sizeBytes);
  return { ...found, copy: { ...summary, number, cf, globalSequence: 0, table, references: 0 } };
}

export async function salvage(
  context: ScanContext,
  { file, path, blobs, within }: SalvageInput,
  output?: { readonly builder: SstBuilder; readonly file: DiskFile },
): Promise<Salvaged> {
  const cursor = new BlockCursor();
  const lostValues: KeySpan<string>[] = [];
  let followsLostValue = false;
  let written = 0;
  const drain = async ({ builder, file: target }: NonNullable<typeof output>): Promise<void> => {
    const bytes = builder.drain();
    await target.write(bytes, written);
    written += bytes.length;
  };
  const visit = async (block: DataBlock): Promise<void> => {
    cursor.enter(block);
    for (let isValid = cursor.firstInBlock(); isValid; isValid = cursor.nextInBlock()) {
      const { keyBytes, keyStart, keyEnd, sequence, kind, valueBytes, valueStart, valueEnd } = cursor;
      if (within !== undefined && !contains(within, latin1(keyBytes, keyStart, keyEnd))) {
        followsLostValue = false;
        continue;
      }
      const index = kind === KIND_BLOB ? decodeBlobIndex(valueBytes, valueStart, valueEnd, file.table.path) : undefined;
      const copies = index && blobs.get(index.number);
      if (index === undefined || copies === undefined) {
        output?.builder.add(keyBytes, keyStart, keyEnd, sequence, kind, valueBytes, valueStart, valueEnd);
        followsLostValue = false;
      } else {
        const key = keyBytes.subarray(keyStart, keyEnd);
        let value: Uint8Array | undefined;
        for (const blob of copies) value ??= await readValue(blob, index, key);
        if (value === undefined) {
          const start = (followsLostValue ? lostValues.pop()?.start : undefined) ?? latin1(key);
          lostValues.push({ start, end: `${latin1(key)}\0` });
        } else output?.builder.add(key, 0, key.length, sequence, KIND_PUT, value, 0, value.length);
        followsLostValue = value === undefined;
      }
      if (output !== undefined && output.builder.readyBytes >= WRITE_BYTES) await drain(output);
    }
  };
  const scan = await new TableScan(context, file, path).run(
    output === undefined && blobs.size === 0 ? undefined : visit,
  );
  const found = { error: scan.error, lost: [...fewSpans(scan.lost), ...fewSpans(lostValues)] };
  if (output === undefined) return { ...found, summary: undefined };
  for (const span of within ?? [{ start: '', end: undefined }]) {
    scan.tombstones?.each(span.start, span.end, (start, end, sequences) => {
      for (const sequence of sequences) output.builder.addTombstone(start, end, sequence);
    });
  }
  if (output.builder.empty) return { ...found, summary: undefined };
  const summary = output.builder.finish();
  await drain(output);
  await syncFile(output.file);
  return { ...found, summary };
}

function contains(spans: readonly KeySpan<string>[], key: string): boolean {
  return spans.some(({ start, end }) => start <= key && key < end);
}

/** Returns undefined if the record is corrupt or belongs to another key. */
async function readValue(
  blob: BlobFile,
  { offset, size }: { readonly offset: number; readonly size: number },
  key: Uint8Array,
): Promise<Uint8Array | undefined> {
  try {
    const record = readBlobRecord(await blob.read(offset, size), 0, size, blob, offset);
    return equalBytes(record.key, key) ? record.value : undefined;
  } catch (error) {
    if (isCorruption(error)) return undefined;
    throw error;
  }
}

/** `spans` must be sorted. */
function fewSpans(spans: readonly KeySpan<string>[]): KeySpan<string>[] {
  const step = Math.ceil(spans.length / SPANS_MAX);
  const joined: KeySpan<string>[] = [];
  for (let i = 0; i < spans.length; i += step) {
    const group = spans.slice(i, i + step);
    joined.push({ start: (group[0] as KeySpan<string>).start, end: (group.at(-1) as KeySpan<string>).end });
  }
  return joined;
}
