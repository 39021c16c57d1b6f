/**
 * The manifest of a backup is the file `backupmeta`, in BR's format. It records the source cluster, the API version,
 * the key ranges (which in API V2 identify the keyspace), the timestamp range and the files:
 *
 *   [IV, 16 bytes, if encrypted] tesserapb.ManifestChecksum | tesserapb.ManifestExtras | backup.BackupMeta
 *
 * BR skips the first two messages as unknown fields. Manifests of BR and of Tessera before `SINCE.backupDescriptions`
 * do not have them. Large manifests of BR refer to further files (version 2). While a backup runs, `checkpoint/N` has
 * the same format and lists the completed parts.
 */

import { createCipheriv, createDecipheriv, createHash } from 'node:crypto';
import { concatBytes, equalBytes, type KeyRange, runConcurrently, utf8 } from '@tessera/base';
import type { Random } from '@tessera/env';
import { type ExternalStorage, StorageError, type StoredFile } from '@tessera/external-storage';
import type { Position, Restart } from '@tessera/history';
import type { KeyspaceInfo } from '@tessera/pd-client';
import { DecodeError } from '@tessera/proto';
import { BackupMeta, type BackupMetaInit, type CipherInfoInit, type File, MetaFile } from '@tessera/proto/backup';
import { EncryptionMethod } from '@tessera/proto/encryptionpb';
import { ManifestChecksum, ManifestExtras } from '@tessera/proto/tesserapb';
import { BackupError } from '../common/backup-error.ts';
import type { ClusterMetadata } from '../common/inventory.ts';
import { STORAGE_REQUESTS_MAX } from '../common/storage-requests.ts';

export const META_FILE = 'backupmeta';
/** BR does not write to a destination that has this file. */
export const LOCK_FILE = 'backup.lock';
const CHECKPOINTS = 'checkpoint/';
const IV_BYTES = 16;
const CHECKSUM_FIELD_BYTES = ManifestChecksum.encode({ sha256: new Uint8Array(32) }).length;

/** The folder in which a backup of a whole cluster has its raw keys, as a backup of their own. */
export const RAW_FOLDER = 'raw';

/**
 * What a backup contains, beyond its key ranges. Manifests of BR and of Tessera before `SINCE.backupInventory` do not
 * say.
 */
export interface Contents {
  /** The keyspaces that the backup covers. */
  readonly keyspaces: readonly KeyspaceInfo[];
  /** Present if the backup covers the whole cluster. No file of such a backup spans two data sets. */
  readonly cluster?: ClusterMetadata & {
    /** Whether the raw keys are in {@link RAW_FOLDER}, did not exist, or were left out. */
    readonly raw: 'included' | 'none' | 'omitted';
  };
}

export interface Checksum {
  readonly pairs: number;
  readonly bytes: number;
  /** TiKV's checksum, which includes the keyspace prefix. */
  readonly crc64xor: bigint;
  /** A stronger hash without the keyspace prefix. It is undefined if a store does not compute it, as TiKV's do not. */
  readonly fingerprint: bigint | undefined;
}

export interface RangeChecksum extends KeyRange, Checksum {}

/** See `tesserapb.ManifestExtras`. */
interface Extras {
  readonly contents: Contents | undefined;
  readonly finishedTs: bigint;
  readonly deletedRanges: readonly KeyRange[];
  readonly markTs: bigint;
  readonly startId: number;
  readonly restarts: readonly Restart[];
  readonly state: readonly RangeChecksum[];
}

export type ManifestInit = BackupMetaInit & Partial<Extras>;
/** `finishedTs` is 0 in manifests of BR and of Tessera before `SINCE.backupDescriptions`. */
export type Manifest = BackupMeta & Extras;

const METHODS: Readonly<Record<number, string>> = {
  [EncryptionMethod.AES128_CTR]: 'aes-128-ctr',
  [EncryptionMethod.AES192_CTR]: 'aes-192-ctr',
  [EncryptionMethod.AES256_CTR]: 'aes-256-ctr',
};
const METHOD_OF_BYTES: Readonly<Record<number, number>> = {
  16: EncryptionMethod.AES128_CTR,
  24: EncryptionMethod.AES192_CTR,
  32: EncryptionMethod.AES256_CTR,
};

export function cipherOfKey(cipherKey: Uint8Array): CipherInfoInit {
  const cipherType = METHOD_OF_BYTES[cipherKey.length];
  if (cipherType !== undefined) return { cipherType, cipherKey };
  throw new BackupError('Backup:Refused', `an encryption key must have 16, 24 or 32 bytes, not ${cipherKey.length}`);
}

function encrypt(bytes: Uint8Array, cipher: CipherInfoInit | undefined, random: Random): Uint8Array {
  if (cipher?.cipherKey === undefined) return bytes;
  const iv = random.fill(new Uint8Array(IV_BYTES));
  return concatBytes(iv, createCipheriv(METHODS[cipher.cipherType ?? 0] ?? '', cipher.cipherKey, iv).update(bytes));
}

export function decrypt(bytes: Uint8Array, cipher: CipherInfoInit | undefined, iv: Uint8Array): Uint8Array {
  if (cipher?.cipherKey === undefined) return bytes;
  return createDecipheriv(METHODS[cipher.cipherType ?? 0] ?? '', cipher.cipherKey, iv).update(bytes);
}

export async function writeMeta(
  storage: ExternalStorage,
  name: string,
  meta: ManifestInit,
  cipher: CipherInfoInit | undefined,
  random: Random,
): Promise<void> {
  const contentsJson = meta.contents && JSON.stringify(meta.contents);
  const body = concatBytes(ManifestExtras.encode({ ...meta, contentsJson }).slice(), BackupMeta.encode(meta));
  const checksum = ManifestChecksum.encode({ sha256: createHash('sha256').update(body).digest() });
  await storage.write(name, encrypt(concatBytes(checksum, body), cipher, random));
}

/** The result lists all files in `files`, including those that BR lists in further manifest files. */
export async function readMeta(
  storage: ExternalStorage,
  cipher: CipherInfoInit | undefined,
  name = META_FILE,
): Promise<Manifest> {
  const bytes = await storage.read(name).catch((error) => {
    if (!(error instanceof StorageError) || error.code !== 'KV:ExternalStorage:NotFound') throw error;
    throw new BackupError('Backup:Refused', `${storage.url} contains no complete backup (${name} is missing)`, error);
  });
  const isEncrypted = cipher?.cipherKey !== undefined;
  const hasIv = isEncrypted && bytes.length >= IV_BYTES;
  const meta = decode(hasIv ? decrypt(bytes.subarray(IV_BYTES), cipher, bytes.subarray(0, IV_BYTES)) : bytes);
  if (meta === undefined) {
    const hint = isEncrypted ? 'the encryption key is wrong' : 'it is encrypted and needs its key';
    throw new BackupError('Backup:Damaged', `cannot read ${storage.url}/${name}: the file is corrupt, or ${hint}`);
  }
  if (meta.fileIndex === undefined) return meta;
  const files: File[] = [...meta.files];
  // Their names are relative to the manifest.
  await walk(storage, name.slice(0, name.lastIndexOf('/') + 1), meta.fileIndex, cipher, files);
  meta.files = files;
  return meta;
}

/** Returns undefined if the bytes are not an intact manifest. */
function decode(bytes: Uint8Array): Manifest | undefined {
  try {
    const { sha256 } = ManifestChecksum.decode(bytes);
    const body = bytes.subarray(CHECKSUM_FIELD_BYTES);
    if (sha256.length > 0 && !equalBytes(createHash('sha256').update(body).digest(), sha256)) return undefined;
    const meta = BackupMeta.decode(bytes);
    // Random bytes occasionally decode, but not to a manifest with a cluster id or files.
    if (meta.clusterId === 0n && meta.files.length === 0) return undefined;
    const { contentsJson, ...extras } = ManifestExtras.decode(bytes);
    const contents = contentsJson === '' ? undefined : (JSON.parse(contentsJson) as Contents);
    const state = extras.state.map((one) => ({ ...one, fingerprint: one.fingerprint || undefined }));
    return Object.assign(meta, { ...extras, contents, state });
  } catch (error) {
    if (!(error instanceof DecodeError || error instanceof SyntaxError)) throw error;
    return undefined;
  }
}

/** The manifest of a log backup has neither an end timestamp nor files. */
export function isLogManifest(meta: BackupMeta): boolean {
  return meta.endVersion === 0n && meta.files.length === 0 && !meta.isRawKv;
}

async function walk(
  storage: ExternalStorage,
  folder: string,
  index: MetaFile,
  cipher: CipherInfoInit | undefined,
  files: File[],
): Promise<void> {
  files.push(...index.dataFiles);
  for (const { name, sha256, cipherIv } of index.metaFiles) {
    const bytes = decrypt(await storage.read(`${folder}${name}`), cipher, cipherIv);
    if (!equalBytes(createHash('sha256').update(bytes).digest(), sha256)) {
      throw new BackupError('Backup:Damaged', `${storage.url}/${name} is corrupt: its sha256 differs`);
    }
    await walk(storage, folder, MetaFile.decode(bytes), cipher, files);
  }
}

// ---- checkpoints

export async function readCheckpoints(
  storage: ExternalStorage,
  cipher: CipherInfoInit | undefined,
): Promise<Manifest[]> {
  const found = await listCheckpoints(storage);
  return await Promise.all(found.map(({ name }) => readMeta(storage, cipher, name)));
}

export function checkpointName(number: number): string {
  return `${CHECKPOINTS}${String(number).padStart(6, '0')}`;
}

/** Ignores objects that other tools have added, such as folder markers. */
async function listCheckpoints(storage: ExternalStorage): Promise<StoredFile[]> {
  return (await storage.list(CHECKPOINTS)).filter(({ name }) => /^\d+$/.test(name.slice(CHECKPOINTS.length)));
}

/** The checkpoints of a complete backup are never read, so a role that may not delete objects leaves them behind. */
export async function removeCheckpoints(storage: ExternalStorage): Promise<void> {
  try {
    await runConcurrently(await listCheckpoints(storage), STORAGE_REQUESTS_MAX, ({ name }) => storage.remove(name));
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
  }
}

export const LOCK_TEXT: Uint8Array = utf8('This location belongs to a backup. Do not write another backup to it.\n');

export function positionOf({
  endVersion,
  markTs,
  startId,
}: Pick<Manifest, 'endVersion' | 'markTs' | 'startId'>): Position {
  return { ts: endVersion, markTs, startId };
}
