/**
 * key.dict, the dictionary of data keys (docs/internals/formats/encryption.md). Integers are little-endian.
 *
 *   0   8  magic "TSKEYDIC"
 *   8   4  version: 1 under a master key from a file, otherwise 2
 *  12   4  length of the ciphertext
 *  16  28  nonce (12) and tag (16) of AES-256-GCM under the master key; bytes 0..16 are also authenticated
 *  44      ciphertext: u64 current key ID (0: none), u32 count, then for each key
 *            u64 ID, u64 creation time in ms, u8 method, u8 exposed, u8 key length, key
 *          version 2 only: the master key as KMS encrypted it, or nothing if the master key type is "plaintext"
 *   n   4  CRC-32 of all preceding bytes, which distinguishes corruption from a wrong master key
 *
 * The file is replaced atomically: write a temporary file, sync it, rename it and sync the directory. A new key is used
 * only after that.
 */
import { crc32 } from 'node:zlib';
import type { Random } from '@tessera/env';
import { type DataKeyFields, EncryptionError, keyBytesOf, methodCode, methodOfCode } from './data-key.ts';
import type { ExportedKeys } from './key-ring.ts';
import {
  type MasterKey,
  type MasterKeyConfig,
  type MasterKeyEnv,
  NO_MASTER_KEY,
  NONCE_BYTES,
  recoverMasterKey,
  TAG_BYTES,
} from './master-key.ts';

export const KEY_DICTIONARY_NAME = 'key.dict';
const MAGIC = [0x54, 0x53, 0x4b, 0x45, 0x59, 0x44, 0x49, 0x43] as const;
const FILE_KEY_VERSION = 1;
const WRAPPED_KEY_VERSION = 2;
const HEADER_BYTES = 16;
const FIXED_BYTES = HEADER_BYTES + NONCE_BYTES + TAG_BYTES;
const KEY_FIXED_BYTES = 19;

export function encodeKeyDictionary(keys: ExportedKeys, master: MasterKey, random: Random): Uint8Array {
  const content = encodeKeys(keys);
  const { wrapped } = master;
  const bytes = new Uint8Array(FIXED_BYTES + content.length + (wrapped?.length ?? 0) + 4);
  const view = new DataView(bytes.buffer);
  bytes.set(MAGIC);
  bytes.set(wrapped ?? [], FIXED_BYTES + content.length);
  view.setUint32(8, wrapped === undefined ? FILE_KEY_VERSION : WRAPPED_KEY_VERSION, true);
  view.setUint32(12, content.length, true);
  bytes.set(
    master.seal(random.fill(new Uint8Array(NONCE_BYTES)), bytes.subarray(0, HEADER_BYTES), content),
    HEADER_BYTES,
  );
  view.setUint32(bytes.length - 4, crc32(bytes.subarray(0, bytes.length - 4)), true);
  return bytes;
}

function encodeKeys({ currentId, keys }: ExportedKeys): Uint8Array {
  const content = new Uint8Array(keys.reduce((sum, { key }) => sum + KEY_FIXED_BYTES + key.length, 12));
  const view = new DataView(content.buffer);
  view.setBigUint64(0, BigInt(currentId ?? 0), true);
  view.setUint32(8, keys.length, true);
  let at = 12;
  for (const { id, createdMs, method, exposed, key } of keys) {
    view.setBigUint64(at, BigInt(id), true);
    view.setBigUint64(at + 8, BigInt(Math.floor(createdMs)), true);
    content.set([methodCode(method), exposed ? 1 : 0, key.length], at + 16);
    content.set(key, at + KEY_FIXED_BYTES);
    at += KEY_FIXED_BYTES + key.length;
  }
  return content;
}

function corrupt(path: string, what: string): EncryptionError {
  return new EncryptionError('KV:Encryption:Crypter', `${path}: ${what}`, { details: { path } });
}

/** Splits the file into the encrypted keys and the wrapped master key. Throws if it is corrupt. */
function split(path: string, bytes: Uint8Array): { sealed: Uint8Array; wrapped: Uint8Array | undefined } {
  if (bytes.length < FIXED_BYTES + 4 || MAGIC.some((byte, i) => bytes[i] !== byte)) {
    throw corrupt(path, 'is not a key dictionary');
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (view.getUint32(bytes.length - 4, true) !== crc32(bytes.subarray(0, bytes.length - 4))) {
    throw corrupt(path, 'checksum mismatch: the key dictionary is corrupt');
  }
  const version = view.getUint32(8, true);
  if (version !== FILE_KEY_VERSION && version !== WRAPPED_KEY_VERSION) {
    throw corrupt(path, `unsupported format version ${version}; this release reads versions 1 and 2`);
  }
  const end = FIXED_BYTES + view.getUint32(12, true);
  const wrappedBytes = bytes.length - 4 - end;
  if (wrappedBytes < 0 || (version === FILE_KEY_VERSION && wrappedBytes > 0)) throw corrupt(path, 'length mismatch');
  const wrapped = version === FILE_KEY_VERSION ? undefined : bytes.slice(end, end + wrappedBytes);
  return { sealed: bytes.subarray(HEADER_BYTES, end), wrapped };
}

/** Returns undefined if the dictionary was encrypted with a different master key. Throws if it is corrupt. */
export function decodeKeyDictionary(path: string, bytes: Uint8Array, master: MasterKey): ExportedKeys | undefined {
  const content = master.open(bytes.subarray(0, HEADER_BYTES), split(path, bytes).sealed);
  return content === undefined ? undefined : decodeKeys(path, content);
}

export interface UnlockedDictionary {
  readonly keys: ExportedKeys;
  readonly master: MasterKey;
}

/**
 * Decrypts the dictionary with the configured master key. Returns undefined if that is the wrong key. A dictionary
 * without a master key opens under any configuration, and all of its keys count as exposed.
 */
export async function unlockKeyDictionary(
  env: MasterKeyEnv,
  path: string,
  bytes: Uint8Array,
  config: MasterKeyConfig,
): Promise<UnlockedDictionary | undefined> {
  const { wrapped } = split(path, bytes);
  const master = wrapped?.length === 0 ? NO_MASTER_KEY : await recoverMasterKey(env, config, wrapped);
  const keys = master && decodeKeyDictionary(path, bytes, master);
  if (master === undefined || keys === undefined) return undefined;
  return { master, keys: master === NO_MASTER_KEY ? markExposed(keys) : keys };
}

export function markExposed({ currentId, keys }: ExportedKeys): ExportedKeys {
  return { currentId, keys: keys.map((key) => ({ ...key, exposed: true })) };
}

function decodeKeys(path: string, content: Uint8Array): ExportedKeys {
  if (content.length < 12) throw corrupt(path, 'the list of keys is too short');
  const view = new DataView(content.buffer, content.byteOffset, content.length);
  const currentId = Number(view.getBigUint64(0, true)) || undefined;
  const keys: DataKeyFields[] = [];
  let at = 12;
  for (let left = view.getUint32(8, true); left > 0; left--) {
    if (at + KEY_FIXED_BYTES > content.length) throw corrupt(path, 'the list of keys is truncated');
    const method = methodOfCode(content[at + 16] as number);
    const end = at + KEY_FIXED_BYTES + (content[at + 18] as number);
    if (method === undefined || content[at + 18] !== keyBytesOf(method) || end > content.length) {
      throw corrupt(path, 'a data key has an unknown method or the wrong length');
    }
    keys.push({
      id: Number(view.getBigUint64(at, true)),
      createdMs: Number(view.getBigUint64(at + 8, true)),
      method,
      exposed: content[at + 17] === 1,
      key: content.slice(at + KEY_FIXED_BYTES, end),
    });
    at = end;
  }
  return { currentId, keys };
}

/**
 * Reads the dictionary of a data directory for inspection. Returns undefined if there is none. Throws for a wrong key.
 */
export async function readKeyDictionary(
  env: MasterKeyEnv,
  directory: string,
  config: MasterKeyConfig,
): Promise<ExportedKeys | undefined> {
  const path = `${directory}/${KEY_DICTIONARY_NAME}`;
  if ((await env.disk.stat(path)) === undefined) return undefined;
  const unlocked = await unlockKeyDictionary(env, path, await env.disk.readFile(path), config);
  if (unlocked === undefined) throw wrongMasterKey(path);
  return unlocked.keys;
}

export function wrongMasterKey(path: string): EncryptionError {
  const what = `${path} was encrypted with a different master key: check security.encryption.master-key`;
  return new EncryptionError('KV:Encryption:WrongMasterKey', what, { details: { path } });
}
