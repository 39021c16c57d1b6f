/**
 * The identity of this store, kept in `{data-dir}/store-ident.json`: the cluster id, the store id, the API version of
 * its data, and the cluster's first region during bootstrap. The engine also stores the cluster id and the store id, so
 * that a foreign or lost engine is detected (`raft/replication.ts`).
 *
 *   prepare `region` -> Bootstrap at PD -> set `bootstrapped` -> write the region to the engine -> clear `region`
 *
 * Each step is durable before the next one begins, and each can be repeated after a crash.
 */
import { crc32c, fromUtf8, TesseraError, utf8 } from '@tessera/base';
import { type Disk, DiskError, replaceFile } from '@tessera/env';
import * as metapb from '@tessera/proto/metapb';
import type { StorageApi } from '@tessera/storage';

export const IDENT_FILE = 'store-ident.json';
const FORMAT = 3;
/** Format 3 without a checksum. It can still be read. */
const FORMAT_UNCHECKED = 2;
const APIS: ReadonlySet<StorageApi> = new Set(['V1', 'V1ttl', 'V2']);

/** An error that prevents a store from starting, or that stops it. */
export class StoreError extends TesseraError {
  override name = 'StoreError';
}

export interface IdentRegion {
  readonly id: number;
  readonly peerId: number;
  readonly confVer: number;
  readonly version: number;
}

export interface StoreIdent {
  readonly clusterId: bigint;
  readonly storeId: number;
  /** The first region of the cluster, until it has been written to the engine. */
  readonly region: IdentRegion | undefined;
  /** PD has accepted `region`; it is no longer only prepared. */
  readonly bootstrapped: boolean;
  /** The engine has been opened at least once and contains this store's identity. */
  readonly engineUsed: boolean;
  /** The API version of the data. Absent in directories that predate API V2. */
  readonly api?: StorageApi;
}

export function regionOf(storeId: number, region: IdentRegion): metapb.Region {
  const peer = Object.assign(new metapb.Peer(), { id: region.peerId, storeId });
  const regionEpoch = Object.assign(new metapb.RegionEpoch(), { confVer: region.confVer, version: region.version });
  return Object.assign(new metapb.Region(), { id: region.id, regionEpoch, peers: [peer] });
}

export async function writeIdent(disk: Disk, dataDir: string, ident: StoreIdent): Promise<void> {
  const content = { format: FORMAT, ...ident, clusterId: String(ident.clusterId) };
  const text = JSON.stringify({ ...content, checksum: checksumOf(content) }, undefined, 2);
  await replaceFile(disk, `${dataDir}/${IDENT_FILE}`, utf8(`${text}\n`));
}

/** Returns undefined if the file does not exist. Throws {@link StoreError} if it is invalid. */
export async function readIdent(disk: Disk, dataDir: string): Promise<StoreIdent | undefined> {
  const path = `${dataDir}/${IDENT_FILE}`;
  let bytes: Uint8Array;
  try {
    bytes = await disk.readFile(path);
  } catch (error) {
    if (error instanceof DiskError && error.errno === 'ENOENT') return undefined;
    throw error;
  }
  const ident = parseIdent(fromUtf8(bytes));
  if (ident === undefined) throw new StoreError('KV:Store:Ident', `${path} is corrupt or is not a store identity file`);
  return ident;
}

/** The checksum covers the values only, so whitespace in the file does not affect it. */
function checksumOf(content: object): number {
  return crc32c(utf8(JSON.stringify(content)));
}

function parseIdent(text: string): StoreIdent | undefined {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
  if (typeof json !== 'object' || json === null) return undefined;
  const { checksum, ...content } = json as Record<string, unknown>;
  const { format, clusterId, storeId, region, bootstrapped, engineUsed, api } = content;
  const isUnchecked = format === FORMAT_UNCHECKED && checksum === undefined;
  if (!isUnchecked && (format !== FORMAT || checksum !== checksumOf(content))) return undefined;
  if (typeof clusterId !== 'string' || !/^[1-9]\d{0,19}$/.test(clusterId)) return undefined;
  if (!isId(storeId) || typeof bootstrapped !== 'boolean' || typeof engineUsed !== 'boolean') return undefined;
  if (region !== undefined && !isRegion(region)) return undefined;
  const ident = { clusterId: BigInt(clusterId), storeId, region, bootstrapped, engineUsed };
  if (api === undefined) return ident;
  return APIS.has(api as StorageApi) ? { ...ident, api: api as StorageApi } : undefined;
}

function isId(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}

function isRegion(value: unknown): value is IdentRegion {
  if (typeof value !== 'object' || value === null) return false;
  const { id, peerId, confVer, version } = value as Record<string, unknown>;
  return isId(id) && isId(peerId) && isId(confVer) && isId(version);
}
