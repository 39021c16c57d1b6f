/**
 * The format of a region snapshot, in which each file holds one column family (docs/internals/formats/snapshots.md).
 *
 * The stream starts with a RaftMessage whose snapshot holds RaftSnapshotData: the region, the total size, and each
 * file's column family, size and checksum (`SnapshotMeta.cf_files`). The contents of all files follow in order, in
 * chunks of any size.
 *
 * The store's `snap` directory contains:
 *
 *   gen_{region}_{term}_{index}_{n}_{cf}_{i}.sst   outgoing; removed when sending succeeds or fails
 *   rev_{region}_{term}_{index}_{n}_{cf}_{i}.sst   received
 *   rev_{region}_{term}_{index}_{n}.meta           CRC32C (u32 little-endian) and RaftSnapshotData
 *
 * The `.meta` file is written last, so its presence means that all SST files are durable. `n` distinguishes snapshots
 * of the same state. At startup, all files are removed except those of interrupted installations.
 */
import { concatBytes, crc32c, ignoreFault, TesseraError } from '@tessera/base';
import { CF_NAMES, type ColumnFamily } from '@tessera/engine';
import type { Disk } from '@tessera/env';
import type { Region } from '@tessera/proto/metapb';
import { RaftSnapshotData } from '@tessera/proto/raft_serverpb';
import { DATA_FAMILIES } from '@tessera/storage';

/** TiKV's version number for file-based snapshots. */
const SNAPSHOT_VERSION = 2;
/** More files than any region needs, since each holds `max-snapshot-file-raw-size` bytes. */
const FILES_MAX = 4096;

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
  /** The CRC-32 of the whole file as it was sent. */
  readonly checksum: number;
}

/** Identifies a region's state at one log position. */
export interface SnapshotKey {
  readonly regionId: number;
  readonly term: number;
  readonly index: number;
}

/** Returns the common prefix of a snapshot's file names. */
export function snapshotName(kind: 'gen' | 'rev', { regionId, term, index }: SnapshotKey, n: number): string {
  return `${kind}_${regionId}_${term}_${index}_${n}`;
}

export function tableName(name: string, cf: ColumnFamily, i: number): string {
  return `${name}_${CF_NAMES[cf]}_${i}.sst`;
}

export function metaName(name: string): string {
  return `${name}.meta`;
}

/** Parses the name of a snapshot file. Returns undefined for any other name. */
export function parseSnapshotName(
  file: string,
): { readonly key: SnapshotKey; readonly n: number; readonly name: string; readonly isMeta: boolean } | undefined {
  const match = /^((?:gen|rev)_(\d+)_(\d+)_(\d+)_(\d+))(?:_\w+_\d+\.sst(?:\.tmp)?|(\.meta))$/.exec(file);
  if (match === null) return undefined;
  const [, name = '', regionId, term, index, n, meta] = match;
  const key = { regionId: Number(regionId), term: Number(term), index: Number(index) };
  return { key, n: Number(n), name, isMeta: meta !== undefined };
}

const describe = ({ cf, sizeBytes: size, checksum }: SnapshotFile) => ({ cf: CF_NAMES[cf], size, checksum });

function encodeFiles(region: Region, cfFiles: ReturnType<typeof describe>[], generateDurationSec = 0): Uint8Array {
  const fileSize = cfFiles.reduce((sum, { size }) => sum + size, 0);
  const meta = { cfFiles, generateDurationSec };
  return RaftSnapshotData.encode({ region, version: SNAPSHOT_VERSION, fileSize, meta });
}

/** Returns the metadata that is sent. TiKV needs an entry for each column family, so an empty one has the size 0. */
export function encodeSnapshotData(region: Region, files: readonly SnapshotFile[], seconds = 0): Uint8Array {
  const all = DATA_FAMILIES.flatMap((cf) => {
    const own = files.filter((one) => one.cf === cf);
    return own.length > 0 ? own.map(describe) : [{ cf: CF_NAMES[cf], size: 0, checksum: 0 }];
  });
  return encodeFiles(region, all, seconds);
}

/** Returns the metadata of received files, in the order of their names. */
export function encodeReceivedFiles(region: Region, files: readonly SnapshotFile[]): Uint8Array {
  return encodeFiles(region, files.map(describe));
}

/**
 * Returns the files that a snapshot's metadata lists, with their paths in `directory`. Throws {@link SnapshotError} if
 * the metadata is invalid.
 */
export function snapshotFiles(
  data: RaftSnapshotData,
  { regionId, index }: SnapshotKey,
  directory: string,
  name: string,
): SnapshotFile[] {
  const described = (data.meta?.cfFiles ?? []).filter(({ size, checksum }) => size > 0 || checksum !== 0);
  if (data.version !== SNAPSHOT_VERSION || data.meta === undefined) {
    throw snapshotError(regionId, index, `unsupported format version ${data.version}`);
  }
  if (described.length > FILES_MAX)
    throw snapshotError(regionId, index, `too many files: ${described.length}, the maximum is ${FILES_MAX}`);
  return described.map(({ cf: family, size, checksum }, i) => {
    const cf = CF_NAMES.indexOf(family as (typeof CF_NAMES)[number]) as ColumnFamily;
    if (!DATA_FAMILIES.includes(cf) || size === 0)
      throw snapshotError(regionId, index, 'a file is empty or not in a data column family');
    return { cf, path: `${directory}/${tableName(name, cf, i)}`, sizeBytes: size, checksum };
  });
}

/** Returns the contents of a `.meta` file. */
export function sealSnapshotData(data: Uint8Array): Uint8Array {
  const head = new Uint8Array(4);
  new DataView(head.buffer).setUint32(0, crc32c(data), true);
  return concatBytes(head, data);
}

/** Returns undefined if the file is incomplete. Throws {@link SnapshotError} if it is intact but cannot be decoded. */
export async function readSnapshotMeta(disk: Disk, path: string): Promise<RaftSnapshotData | undefined> {
  const bytes = await disk.readFile(path);
  if (bytes.length < 4) return undefined;
  const data = bytes.subarray(4);
  const sum = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
  if (sum !== crc32c(data)) return undefined;
  try {
    return RaftSnapshotData.decode(data);
  } catch (cause) {
    throw new SnapshotError('KV:Raftstore:Snapshot', `${path} is not a valid snapshot metadata file`, { cause });
  }
}

/** Removes files and ignores errors. The next startup removes any that remain. */
export async function removeFiles(disk: Disk, paths: readonly string[]): Promise<void> {
  for (const path of paths) await disk.remove(path).catch(ignoreFault);
}
