/**
 * The names of all files of a log backup. Stores write them, and restores, truncation and retention read them. The first
 * four are TiKV's (`router.rs` of its backup-stream component), and BR ignores the others.
 *
 *   v1/DAY/HOUR/STORE/MIN_TS-UUID.log        the changes of one flush
 *   v1/backupmeta/FLUSH_TS STORE -d MIN_START_TS l MIN_TS u MAX_TS p FLAGS .meta      16 hex digits each, no blanks
 *   v1/global_checkpoint/STORE.ts            the timestamp up to which the log is complete
 *   v1_stream_trancate_safepoint.txt         the timestamp up to which it was truncated
 *   v1/checked_checkpoint/STORE              the checkpoint with a checksum
 *   v1/heads/STORE                           the name of the store's last metadata file
 *   v1/heads/NAME                            marks the metadata file NAME.meta, which has no data file or is late
 *   v1/marks/STORE                           the timeline marker that the store wrote before its last flush
 *   v1/restarts/NAME                         empty; a restart that the checkpoint has passed (`forks.ts` in pd-client)
 *   v1/keyspaces/TS.json                     all keyspaces at a checkpoint
 *   v1/pd-keys/TS-PREVIOUS-HASH.json         the resource groups and label rules at a checkpoint
 *   v1/withdrawn/TS                          why later times must not be restored
 *   v1/gaps/STORE                            empty; the log has ended, because GC removed changes before it had them
 */
import { isoTime } from '@tessera/base';
import { composeTimestamp, physicalMsOf } from './timestamp.ts';

export const LOG_FOLDERS = {
  all: 'v1/',
  metadata: 'v1/backupmeta/',
  checkpoints: 'v1/global_checkpoint/',
  checkedCheckpoints: 'v1/checked_checkpoint/',
  heads: 'v1/heads/',
  marks: 'v1/marks/',
  restarts: 'v1/restarts/',
  keyspaces: 'v1/keyspaces/',
  pdKeys: 'v1/pd-keys/',
  withdrawn: 'v1/withdrawn/',
  gaps: 'v1/gaps/',
} as const;

/** The spelling is BR's. */
export const TRUNCATED_FILE = 'v1_stream_trancate_safepoint.txt';

/**
 * A flush is late if it has changes that are older than this, which is five times the default flush interval. A restore
 * follows the links between metadata files only this far beyond its target, so a late flush gets a head of its own.
 */
export const LATE_FLUSH: bigint = composeTimestamp(15 * 60_000, 0);

const LOG_FILE =
  /^v1\/(.+\.(log|meta|ts)|(checked_checkpoint|gaps)\/\d+|(heads|marks|restarts|withdrawn)\/[\w-]+|(keyspaces|pd-keys)\/[\w-]+\.json)$|^v1_stream_\w+\.txt$/;
/** The flag for a flush without changes of TiDB's schema. */
const NO_META_FILES = 1;

export function isLogFile(name: string): boolean {
  return LOG_FILE.test(name);
}

/** What the name of a metadata file says about its flush. */
export interface FlushName {
  /** When the store wrote the flush. The names of one store sort by it. */
  readonly flushTs: bigint;
  readonly storeId: bigint;
  /** The oldest start timestamp of a transaction that the flush commits. */
  readonly minStartTs: bigint;
  /** The flush has changes from `minTs` to `maxTs`, inclusive. */
  readonly minTs: bigint;
  readonly maxTs: bigint;
}

export function flushName(
  { flushTs, storeId, minStartTs, minTs, maxTs }: FlushName,
  hasSchemaChanges: boolean,
): string {
  const hex = (value: bigint | number): string => value.toString(16).toUpperCase().padStart(16, '0');
  const tags = `d${hex(minStartTs)}l${hex(minTs)}u${hex(maxTs)}p${hex(hasSchemaChanges ? 0 : NO_META_FILES)}`;
  return `${LOG_FOLDERS.metadata}${hex(flushTs)}${hex(storeId)}-${tags}.meta`;
}

/** Returns the folder and the first hex digits of the name of a metadata file that is flushed at `ts`. */
export function flushNamePrefix(ts: bigint, digits: number): string {
  return LOG_FOLDERS.metadata + ts.toString(16).toUpperCase().padStart(16, '0').slice(0, digits);
}

/** Returns undefined for the names of TiKV before 8.5, which have no timestamps. */
export function parseFlushName(name: string): FlushName | undefined {
  const found = /^v1\/backupmeta\/(.{16})(.{16})-d(.{16})l(.{16})u(.{16})(?:p\w{16})?\.meta$/.exec(name)?.slice(1);
  if (found === undefined || !/^[0-9A-F]+$/.test(found.join(''))) return undefined;
  const [flushTs = 0n, storeId = 0n, minStartTs = 0n, minTs = 0n, maxTs = 0n] = found.map((hex) => BigInt(`0x${hex}`));
  return { flushTs, storeId, minStartTs, minTs, maxTs };
}

/** Returns the `flushTs` of a metadata file whatever tags follow it, or 0 if the name has none. */
export function flushTsOf(name: string): bigint {
  const [, digits] = /\/([0-9A-F]{16})[0-9A-F]{16}-/.exec(name) ?? [];
  return digits === undefined ? 0n : BigInt(`0x${digits}`);
}

/** Returns the folder of the data files whose newest change has this timestamp. Such folders sort by time. */
export function hourFolder(ts: bigint): string {
  const time = isoTime(physicalMsOf(ts));
  return `${LOG_FOLDERS.all}${time.slice(0, 10).replaceAll('-', '')}/${time.slice(11, 13)}/`;
}

type DataFile = Pick<FlushName, 'storeId' | 'minTs' | 'maxTs'>;

export function dataFilePrefix({ maxTs, storeId, minTs }: DataFile): string {
  return `${hourFolder(maxTs)}${storeId}/${minTs}-`;
}

/** Returns the {@link dataFilePrefix} of a data file, and undefined for any other file. */
export function dataFilePrefixOf(name: string): string | undefined {
  return /^(v1\/\d+\/\d+\/\d+\/\d+-)[\w-]+\.log$/.exec(name)?.[1];
}

export function dataFileName(file: DataFile, uuid: string): string {
  return `${dataFilePrefix(file)}${uuid}.log`;
}

export function parseDataFileName(name: string): Omit<DataFile, 'maxTs'> | undefined {
  const [, storeId, minTs = ''] = /\/(\d+)\/(\d+)-[\w-]+\.log$/.exec(name) ?? [];
  return storeId === undefined ? undefined : { storeId: BigInt(storeId), minTs: BigInt(minTs) };
}

export type Head =
  | { readonly kind: 'store'; readonly storeId: bigint }
  /** `flush` is the name of a metadata file. */
  | { readonly kind: 'flush'; readonly flush: string };

export function headName(head: Head): string {
  if (head.kind === 'store') return `${LOG_FOLDERS.heads}${head.storeId}`;
  return LOG_FOLDERS.heads + head.flush.slice(LOG_FOLDERS.metadata.length, -'.meta'.length);
}

export function parseHeadName(name: string): Head | undefined {
  const [, storeId, flush] = /^v1\/heads\/(?:(\d+)|(\w*-[\w-]*))$/.exec(name) ?? [];
  if (storeId !== undefined) return { kind: 'store', storeId: BigInt(storeId) };
  return flush === undefined ? undefined : { kind: 'flush', flush: `${LOG_FOLDERS.metadata}${flush}.meta` };
}

export function keyspacesName(ts: bigint): string {
  return `${LOG_FOLDERS.keyspaces}${ts}.json`;
}

export function parseKeyspacesName(name: string): bigint | undefined {
  const [, ts] = /^v1\/keyspaces\/(\d+)\.json$/.exec(name) ?? [];
  return ts === undefined ? undefined : BigInt(ts);
}

/** The keys have changed between the checkpoints `previous` and `ts`. */
export interface PdKeysName {
  readonly ts: bigint;
  readonly previous: bigint;
  /** The SHA-256 of the file in hex. The name has its first 16 digits. */
  readonly sha256: string;
}

export function pdKeysName({ ts, previous, sha256 }: PdKeysName): string {
  return `${LOG_FOLDERS.pdKeys}${ts}-${previous}-${sha256.slice(0, 16)}.json`;
}

export function parsePdKeysName(name: string): PdKeysName | undefined {
  const [, ts, previous = '', sha256 = ''] = /^v1\/pd-keys\/(\d+)-(\d+)-(\w+)\.json$/.exec(name) ?? [];
  return ts === undefined ? undefined : { ts: BigInt(ts), previous: BigInt(previous), sha256 };
}
