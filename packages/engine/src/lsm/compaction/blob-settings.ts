/**
 * Decides which values go to blob files, and which blob files are garbage collected. A record is garbage when no SST
 * file references it. A file with too much garbage is a *victim*. Compactions move the victim's values that they
 * encounter, and if no other compaction is due, the SST files that reference it are rewritten just for this. The file
 * is deleted when its last reference is gone.
 */
import { must } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import type { BlobRule } from '../blob/blob-output.ts';
import type { ResolvedOptions } from '../options.ts';
import { LEVELS, type TableFile, type Version } from '../version/version.ts';

/** Maximum live bytes that one GC run moves, so that it does not delay other compactions. */
const GC_BATCH_BYTES = 64 * 1024 * 1024; // DRAWN: 4096
/** A blob file is small below this fraction of an SST file's target size. Only the flushes of light loads are that small. */
const SMALL_SHARE = 1 / 8; // DRAWN: 1
const SMALL_FILES_MIN = 4; // DRAWN: 2

/**
 * Only the default column family uses blob files. Other values are small, and the write column family has a compaction
 * filter.
 */
const BLOB_FAMILY: ColumnFamily = 0;

function victimsOf(version: Version, { blobs }: ResolvedOptions, ratio = blobs.discardableRatio): Set<number> {
  const victims = new Set<number>();
  if (blobs.mode !== 'normal') return victims;
  for (const [number, { file, liveBytes }] of version.blobs) {
    // Rewriting a file without garbage would only reproduce it.
    const garbage = file.recordBytes - liveBytes;
    if (garbage > 0 && garbage >= file.recordBytes * ratio) victims.add(number);
  }
  return victims;
}

/**
 * Returns the next blob files to rewrite in an idle engine that has too much garbage. The default `discardableRatio` alone
 * would let them take twice their live size. A higher one shows that the owner prefers fewer writes to less space.
 */
export function idleVictimsOf(version: Version, options: ResolvedOptions): Set<number> {
  const { blobs, garbage, freeBytesMin } = options;
  const victims = new Set<number>();
  if (blobs.disableGc || blobs.discardableRatio > 0.5 || freeBytesMin > 0) return victims;
  let liveBytes = 0;
  for (const number of victimsOf(version, options, garbage.redundantPercent / 200)) {
    victims.add(number);
    liveBytes += version.blobs.get(number)?.liveBytes ?? 0;
    if (liveBytes >= blobs.fileBytes) break;
  }
  return victims;
}

/** Returns the small blob files that a merge of `inputs` should combine, because no other SST file references them. */
function smallFilesOf(
  version: Version,
  inputs: readonly TableFile[],
  { blobs, tableBytes }: ResolvedOptions,
): number[] {
  if (blobs.mode !== 'normal' || blobs.disableGc) return [];
  const smallBytes = SMALL_SHARE * Math.min(tableBytes, blobs.fileBytes);
  const small: number[] = [];
  for (const [number, uses] of Map.groupBy(
    inputs.flatMap((file) => file.blobs),
    (use) => use.number,
  )) {
    const bytes = uses.reduce((sum, use) => sum + use.bytes, 0);
    if (bytes < smallBytes && bytes === version.blobs.get(number)?.liveBytes) small.push(number);
  }
  return small.length < SMALL_FILES_MIN ? [] : small;
}

/** Returns the blob rule for a merge of `inputs`, or undefined if the merge involves no blob files. */
export function blobRuleFor(
  version: Version | undefined,
  cf: ColumnFamily,
  inputs: readonly TableFile[],
  options: ResolvedOptions,
  relocated?: ReadonlySet<number>,
): BlobRule | undefined {
  const { mode, minBytes, compression, fileBytes } = options.blobs;
  const separates = mode === 'normal' && cf === BLOB_FAMILY;
  const inline = mode === 'fallback';
  const referred = new Set(inputs.flatMap((file) => file.blobs.map((use) => use.number)));
  if (!separates && referred.size === 0) return undefined;
  const victims = new Set(version && [...victimsOf(version, options), ...smallFilesOf(version, inputs, options)]);
  const relocate = [...referred].filter((number) => victims.has(number) || relocated?.has(number));
  const files = [...referred].map((number) => {
    const share = must(version?.blobs.get(number), 'a version lists every referenced blob file');
    const { path, sizeBytes, entries, recordBytes, valueBytes } = share.file;
    return { number, cf: share.file.cf, path, sizeBytes, entries, recordBytes, valueBytes };
  });
  return { minBytes: separates ? minBytes : undefined, relocate, inline, compression, fileBytes, files };
}

/** Picks adjacent SST files of one level that reference victims, to be rewritten within that level. */
export function pickBlobGc(
  version: Version,
  options: ResolvedOptions,
): { readonly cf: ColumnFamily; readonly level: number; readonly inputs: readonly TableFile[] } | undefined {
  if (options.blobs.disableGc || version.blobs.size === 0) return undefined;
  const victims = victimsOf(version, options);
  if (victims.size === 0) return undefined;
  for (let level = LEVELS - 1; level >= 0; level--) {
    const files = version.level(BLOB_FAMILY, level);
    const first = files.findIndex((file) => liveIn(file, victims) > 0);
    if (first < 0) continue;
    let end = first;
    for (let bytes = 0; end < files.length && bytes < GC_BATCH_BYTES; end++) {
      const live = liveIn(files[end] as TableFile, victims);
      // Level 0 files overlap, so each is rewritten alone.
      if (live === 0 || (level === 0 && end > first)) break;
      bytes += live;
    }
    return { cf: BLOB_FAMILY, level, inputs: files.slice(first, end) };
  }
  return undefined;
}

function liveIn(file: TableFile, victims: ReadonlySet<number>): number {
  let bytes = 0;
  for (const use of file.blobs) if (victims.has(use.number)) bytes += use.bytes;
  return bytes;
}
