/** The master key encrypts the dictionary of data keys. Its file format is compatible with TiKV's. */
import { createCipheriv, createDecipheriv } from 'node:crypto';
import { decodeTextFile, fromHex } from '@tessera/base';
import type { Disk, Env } from '@tessera/env';
import { EncryptionError } from './data-key.ts';
import type { KmsConfig } from './kms.ts';

export type MasterKeyConfig = LocalKeyConfig | ({ readonly type: 'kms' } & KmsConfig);

export type MasterKeyEnv = Pick<Env, 'disk' | 'clock'>;

interface LocalKeyConfig {
  readonly type: 'plaintext' | 'file';
  /**
   * The path of a file with 64 hexadecimal digits. TiKV requires exactly one newline after them, whereas Tessera also
   * accepts other surrounding whitespace.
   */
  readonly path: string;
}

const KEY_BYTES = 32;
export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;

export class MasterKey {
  /** The key as KMS encrypted it, which is stored with the dictionary. It is undefined for a key from a file. */
  readonly wrapped: Uint8Array | undefined;
  /** Whether the configured alias now names another KMS key than the one that encrypted `wrapped`. */
  readonly isSuperseded: boolean;
  readonly #key: Uint8Array;

  constructor(key: Uint8Array, wrapped?: Uint8Array, isSuperseded = false) {
    this.isSuperseded = isSuperseded;
    this.#key = key;
    this.wrapped = wrapped;
  }

  /** Encrypts `content` and returns the nonce, the tag and the ciphertext, concatenated. */
  seal(nonce: Uint8Array, header: Uint8Array, content: Uint8Array): Uint8Array {
    const cipher = createCipheriv('aes-256-gcm', this.#key, nonce).setAAD(header);
    const sealed = [cipher.update(content), cipher.final()];
    return new Uint8Array(Buffer.concat([nonce, cipher.getAuthTag(), ...sealed]));
  }

  /** Decrypts the output of `seal`. Returns undefined if the key is wrong or the data was modified. */
  open(header: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
    const content = sealed.subarray(NONCE_BYTES + TAG_BYTES);
    const decipher = createDecipheriv('aes-256-gcm', this.#key, sealed.subarray(0, NONCE_BYTES));
    decipher.setAAD(header).setAuthTag(sealed.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
    try {
      return new Uint8Array(Buffer.concat([decipher.update(content), decipher.final()]));
    } catch {
      return undefined;
    }
  }
}

/** The master key of the type `plaintext`. It is all zeros, so a dictionary under it protects nothing. */
export const NO_MASTER_KEY = new MasterKey(new Uint8Array(KEY_BYTES), new Uint8Array(0));

/** Returns the key with which to write a dictionary. For the type `kms`, it is a new key. */
export async function createMasterKey(env: MasterKeyEnv, config: MasterKeyConfig): Promise<MasterKey> {
  if (config.type !== 'kms') return (await loadMasterKey(env.disk, config)) ?? NO_MASTER_KEY;
  const { key, wrapped } = await (await loadKms(env)).generateKmsKey(env.clock, config);
  return new MasterKey(key, wrapped);
}

/** Returns the key that may decrypt a dictionary that stores `wrapped`, or undefined if `config` cannot have it. */
export async function recoverMasterKey(
  env: MasterKeyEnv,
  config: MasterKeyConfig,
  wrapped: Uint8Array | undefined,
): Promise<MasterKey | undefined> {
  if (config.type !== 'kms') return await loadMasterKey(env.disk, config);
  if (wrapped === undefined) return undefined;
  const found = await (await loadKms(env)).decryptKmsKey(env.clock, config, wrapped);
  return found && new MasterKey(found.key, wrapped, found.isSuperseded);
}

/** The SDK uses real sockets and timers, and finds endpoints and credentials itself. A simulation must not. */
async function loadKms({ clock }: MasterKeyEnv): Promise<typeof import('./kms.ts')> {
  if (clock.isRealTime !== true) throw new EncryptionError('KV:Encryption:Kms', 'KMS is not supported on virtual time');
  return await import('./kms.ts');
}

/** Returns undefined for the type `plaintext`. Rejects if the file is missing or does not contain a key. */
async function loadMasterKey(disk: Disk, config: LocalKeyConfig): Promise<MasterKey | undefined> {
  if (config.type === 'plaintext') return undefined;
  const bytes = await disk.readFile(config.path);
  // Errors never quote the content, which may be most of a key. A file of exactly 32 bytes is taken to be a binary key.
  const text = bytes.length === KEY_BYTES ? undefined : decodeTextFile(bytes, config.path).trim();
  const key = text?.length === 2 * KEY_BYTES ? fromHex(text) : undefined;
  if (key === undefined) {
    const has =
      text === undefined
        ? `${KEY_BYTES} bytes`
        : `${text.length} characters${text.length === 64 ? ', not all digits' : ''}`;
    const what = `master key file ${config.path} must be 64 hexadecimal digits and a newline, it has ${has}`;
    throw new EncryptionError('KV:Encryption:UnknownEncryption', what, { details: { path: config.path } });
  }
  return new MasterKey(key);
}
