/**
 * Decodes the metadata file of one flush. It lists a part for each region and column family, which adds up to millions of
 * parts a day. Plans therefore use a summary of each file, and whatever needs the parts reads the file again.
 */
import { createHash } from 'node:crypto';
import { compareBytes, copyBytes, endsNoLater, equalBytes } from '@tessera/base';
import { earlierTs, keyspaceIdAt, laterTs } from '@tessera/codec';
import { flushTsOf } from '@tessera/codec/log-layout';
import { type ExternalStorage, type LogPart, StorageError } from '@tessera/external-storage';
import type { RangeDeletion } from '@tessera/history';
import { DecodeError } from '@tessera/proto';
import { type DataFileInfo, Metadata } from '@tessera/proto/backup';
import { LogChain, LogRangeDeletions, LogTables } from '@tessera/proto/tesserapb';

type KeyBound = 'startKey' | 'endKey' | 'regionStartKey' | 'regionEndKey';
type Bounds = Pick<DataFileInfo, 'cf' | 'type' | 'minTs' | 'maxTs' | 'minBeginTsInDefaultCf' | KeyBound>;

/** The keys and timestamps of some changes in the data file `name`. */
export interface LoggedRange {
  readonly name: string;
  readonly info: Bounds;
  /** If not 0, these are the contents of SST files that were ingested at this timestamp, with versions of any age. */
  readonly ingestedTs: bigint;
}

/** A part of a data file. It has the changes of one region, TiDB table and column family. */
export interface LogFilePart extends LogPart, LoggedRange {
  readonly info: DataFileInfo;
}

/** The common bounds of the parts that a data file has for one keyspace and column family. */
export interface LogExtent extends LoggedRange {
  readonly partCount: number;
}

interface FlushRecord {
  /** The name of the metadata file. */
  readonly name: string;
  /** When the store wrote the flush, or 0 if the name of the metadata file does not say. */
  readonly flushTs: bigint;
  readonly previous: string;
  readonly hasChecksum: boolean;
  readonly files: readonly { readonly path: string; readonly length: number }[];
  readonly deletions: readonly RangeDeletion[];
}

export interface FlushFile extends FlushRecord {
  readonly parts: readonly LogFilePart[];
}

export interface LogFlush extends FlushRecord {
  readonly extents: readonly LogExtent[];
  /** Present for a limited number of flushes, so that a short period is read only once. */
  readonly cachedParts?: readonly LogFilePart[] | undefined;
}

export async function readFlushFile(
  storage: ExternalStorage,
  name: string,
): Promise<FlushFile | 'missing' | 'corrupt'> {
  try {
    return decodeFlush(name, await storage.read(name));
  } catch (error) {
    if (error instanceof DecodeError) return 'corrupt';
    if (error instanceof StorageError && error.code === 'KV:ExternalStorage:NotFound') return 'missing';
    throw error;
  }
}

function decodeFlush(name: string, bytes: Uint8Array): FlushFile | 'corrupt' {
  const chain = LogChain.decode(bytes);
  if (chain.checksum.length > 0) {
    const body = bytes.subarray(0, bytes.length - LogChain.encode(chain).length);
    if (!equalBytes(createHash('sha256').update(body).digest(), chain.checksum)) return 'corrupt';
  } else if (bytes.length === 0) return 'corrupt';
  const metadata = Metadata.decode(bytes);
  const { ingestedTs } = LogTables.decode(bytes);
  const groups = metadata.fileGroups.map(({ path, length, dataFilesInfo }) => ({ path, length, infos: dataFilesInfo }));
  // Before TiKV 6.3 each part was a file.
  for (const info of metadata.files) groups.push({ path: info.path, length: 0, infos: [info] });
  return {
    name,
    flushTs: flushTsOf(name),
    previous: chain.previous,
    hasChecksum: chain.checksum.length > 0,
    files: groups.map(({ path, length }) => ({ path, length })),
    deletions: LogRangeDeletions.decode(bytes).deletions,
    parts: groups.flatMap(({ path, infos }) => infos.map((info) => partOf(path, info, ingestedTs))),
  };
}

function partOf(name: string, info: DataFileInfo, ingestedTs: bigint): LogFilePart {
  const { rangeOffset, rangeLength, length, sha256, compressionType, fileEncryptionInfo } = info;
  return { name, rangeOffset, rangeLength, length, sha256, compressionType, fileEncryptionInfo, info, ingestedTs };
}

/**
 * Merges parts into extents that own their keys. Keyspaces get their own extents until there are `separateMax` of them.
 * Raw and transactional keys of API V2 always stay apart.
 */
export function extentsOf(parts: readonly LogFilePart[], hasKeyspaces: boolean, separateMax: number): LogExtent[] {
  const separate = new Set<string>();
  const groupOf = ({ info: { cf, type, startKey, endKey } }: LogFilePart): string => {
    if (!hasKeyspaces) return `${cf} ${type}`;
    const mode = `${cf} ${type} ${startKey[0]} ${endKey[0]}`;
    const own = `${mode} ${keyspaceIdAt(startKey, 0)} ${keyspaceIdAt(endKey, 0)}`;
    if (separate.size < separateMax) separate.add(own);
    return separate.has(own) ? own : mode;
  };
  const files = [...Map.groupBy(parts, ({ name }) => name).values()];
  return files.flatMap((ofFile) => [...Map.groupBy(ofFile, groupOf).values()].map(merged));
}

function merged(parts: readonly LogFilePart[]): LogExtent {
  const { name, ingestedTs, info: first } = parts[0] as LogFilePart;
  let { minTs, maxTs, minBeginTsInDefaultCf, startKey, endKey, regionStartKey, regionEndKey } = first;
  for (const { info } of parts) {
    minTs = earlierTs(minTs, info.minTs);
    maxTs = laterTs(maxTs, info.maxTs);
    minBeginTsInDefaultCf = earlierTs(minBeginTsInDefaultCf, info.minBeginTsInDefaultCf);
    if (compareBytes(info.startKey, startKey) < 0) startKey = info.startKey;
    if (compareBytes(info.endKey, endKey) > 0) endKey = info.endKey;
    if (compareBytes(info.regionStartKey, regionStartKey) < 0) regionStartKey = info.regionStartKey;
    if (endsNoLater(regionEndKey, info.regionEndKey)) regionEndKey = info.regionEndKey;
  }
  const info = {
    cf: first.cf,
    type: first.type,
    minTs,
    maxTs,
    minBeginTsInDefaultCf,
    startKey: copyBytes(startKey),
    endKey: copyBytes(endKey),
    regionStartKey: copyBytes(regionStartKey),
    regionEndKey: copyBytes(regionEndKey),
  };
  return { name, ingestedTs, info, partCount: parts.length };
}
