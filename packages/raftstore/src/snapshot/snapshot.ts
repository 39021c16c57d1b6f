/**
 * A region's data on its way to another store: files of one family each (docs/internals/formats/snapshots.md).
 *
 *   RaftMessage, its raft message's snapshot holding RaftSnapshotData: region, sum of sizes, and of each file, in order, family, size
 *   and checksum (`SnapshotMeta.cf_files`)
 *   then the bytes of all files, one after the other, in chunks of any size
 *
 * In the store's directory `snap`:
 *   gen_{region}_{term}_{index}_{n}_{family}_{i}.sst     being sent; gone when the sending ends, however it ends
 *   rev_{region}_{term}_{index}_{n}_{family}_{i}.sst     received
 *   rev_{region}_{term}_{index}_{n}.meta                 written last: crc32c (u32 little-endian) and RaftSnapshotData. Where it is, all tables are on disk
 * `n` tells two snapshots of the same state apart. What no region that is being installed needs is removed at the next start.
 */
import { concatBytes, crc32c, TesseraError } from '@tessera/base';
import { CF, CF_NAMES, type ColumnFamily } from '@tessera/engine';
import type { Disk } from '@tessera/env';
import type { Region } from '@tessera/proto/metapb';
import { RaftSnapshotData } from '@tessera/proto/raft_serverpb';

/** Families with data of users. */
export const DATA_FAMILIES: readonly ColumnFamily[] = [CF.default, CF.lock, CF.write];

/** TiKV's number for snapshots made of files. */
const SNAPSHOT_VERSION = 2;
/** More than any region has: each holds `max-snapshot-file-raw-size`. */
const FILES_MAX = 4096;

/**
 * `tikv`: sums are crc32, locks are a plain list (`plain-rows.ts`), and families without rows are named with a size of 0.
 * `release1`: what our first release sends and takes: sums are crc32c, locks are a table, families without rows are left out.
 */
export type SnapshotFormat = 'tikv' | 'release1';

export class SnapshotError extends TesseraError {
  override name = 'SnapshotError';
}

export function snapshotError(regionId: number, index: number, what: string): SnapshotError {
  return new SnapshotError('KV:Raftstore:Snapshot', `snapshot of region ${regionId} at ${index}: ${what}`);
}

export interface SnapshotFile {
  readonly cf: ColumnFamily;
  readonly path: string;
  readonly sizeBytes: number;
  /** crc32c of the whole file. */
  readonly checksum: number;
}

/** Which state of which region. */
export interface SnapshotKey {
  readonly regionId: number;
  readonly term: number;
  readonly index: number;
}

/** Of all files of a snapshot, without what tells them apart. */
export function snapshotName(kind: 'gen' | 'rev', { regionId, term, index }: SnapshotKey, n: number): string {
  return `${kind}_${regionId}_${term}_${index}_${n}`;
}

export function tableName(name: string, cf: ColumnFamily, i: number): string {
  return `${name}_${CF_NAMES[cf]}_${i}.sst`;
}

export function metaName(name: string): string {
  return `${name}.meta`;
}

/** What a file name in the directory says; undefined for other names. */
export function parseSnapshotName(
  file: string,
): { readonly key: SnapshotKey; readonly n: number; readonly name: string; readonly isMeta: boolean } | undefined {
  const match = /^((?:gen|rev)_(\d+)_(\d+)_(\d+)_(\d+))(?:_\w+_\d+\.sst(?:\.tmp)?|(\.meta))$/.exec(file);
  if (match === null) return undefined;
  const [, name = '', regionId, term, index, n, meta] = match;
  const key = { regionId: Number(regionId), term: Number(term), index: Number(index) };
  return { key, n: Number(n), name, isMeta: meta !== undefined };
}

export function encodeSnapshotData(
  region: Region,
  files: readonly SnapshotFile[],
  format: SnapshotFormat,
  seconds = 0,
): Uint8Array {
  const described = files.map(({ cf, sizeBytes: size, checksum }) => ({ cf: CF_NAMES[cf], size, checksum }));
  const empty = { size: 0, checksum: 0 };
  const all = DATA_FAMILIES.flatMap((cf) => {
    const own = described.filter((one) => one.cf === CF_NAMES[cf]);
    return own.length > 0 ? own : [{ cf: CF_NAMES[cf], ...empty }];
  });
  return RaftSnapshotData.encode({
    region,
    version: SNAPSHOT_VERSION,
    fileSize: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    meta: {
      cfFiles: format === 'tikv' ? all : described,
      generateDurationSec: seconds,
    },
  });
}

/**
 * The tables that a snapshot says it has, under the names they have in `directory`. Throws {@link SnapshotError} for what no sender of ours
 * writes, DecodeError for bytes that are no message.
 */
export function snapshotFiles(
  data: RaftSnapshotData,
  { regionId, index }: SnapshotKey,
  directory: string,
  name: string,
): SnapshotFile[] {
  const described = (data.meta?.cfFiles ?? []).filter(({ size, checksum }) => size > 0 || checksum !== 0);
  if (data.version !== SNAPSHOT_VERSION || data.meta === undefined) {
    throw snapshotError(regionId, index, `version ${data.version} is not known here`);
  }
  if (described.length > FILES_MAX) throw snapshotError(regionId, index, `${described.length} files are too many`);
  return described.map(({ cf: family, size, checksum }, i) => {
    const cf = CF_NAMES.indexOf(family as (typeof CF_NAMES)[number]) as ColumnFamily;
    if (!DATA_FAMILIES.includes(cf) || size === 0) throw snapshotError(regionId, index, 'a file of no data');
    return { cf, path: `${directory}/${tableName(name, cf, i)}`, sizeBytes: size, checksum };
  });
}

/** The content of a `.meta` file. */
export function sealSnapshotData(data: Uint8Array): Uint8Array {
  const head = new Uint8Array(4);
  new DataView(head.buffer).setUint32(0, crc32c(data), true);
  return concatBytes(head, data);
}

/** Undefined where the file was not finished. Throws {@link SnapshotError} for what no store of ours has written. */
export async function readSnapshotMeta(disk: Disk, path: string): Promise<RaftSnapshotData | undefined> {
  const bytes = await disk.readFile(path);
  if (bytes.length < 4) return undefined;
  const data = bytes.subarray(4);
  const sum = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
  if (sum !== crc32c(data)) return undefined;
  try {
    return RaftSnapshotData.decode(data);
  } catch (cause) {
    throw new SnapshotError('KV:Raftstore:Snapshot', `${path} is not the description of a snapshot`, { cause });
  }
}

/** Removes files; those that are not there, or cannot go now, wait for the next start. */
export async function removeFiles(disk: Disk, paths: readonly string[]): Promise<void> {
  for (const path of paths) await disk.remove(path).catch(() => {});
}
