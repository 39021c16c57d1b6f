/**
 * A `Disk` that transparently encrypts files. Names, sizes and the contract (tests/contract/disk.ts) are unchanged.
 *
 * - A new file gets a header with a random IV and the ID of the current data key. Without a current key, the file is
 *   written in plaintext.
 * - A file without a header predates encryption. It is read and written in plaintext until it is replaced.
 * - A file with an unreadable header was torn before its first sync, or both header copies are corrupt. Reads return
 *   its raw bytes, which fail the owner's checksums. Opening it for writing gives it a new header, so that new data is
 *   never written in plaintext.
 * - A file opened with 'reuse' gets a new IV, so that the new content shares no key stream with the old content.
 */
import type { Logger } from '@tessera/base';
import {
  type Disk,
  type DiskFile,
  DiskLayer,
  type FileStat,
  type OpenMode,
  type Random,
  type RemoteDisk,
  unlessUnreadable,
} from '@tessera/env';
import { type DataKey, EncryptionError, IV_BYTES } from './data-key.ts';
import { CiphertextBuffers, EncryptedFile, type FileCipher, plainRange } from './encrypted-file.ts';
import { type DecodedHeader, decodeFileHeader, encodeFileHeader, FILE_HEADER_BYTES } from './file-header.ts';
import type { ExportedKeys, KeyRing } from './key-ring.ts';

/** The settings with which `remote-disk.ts` opens the disk in another thread. */
export interface RemoteSettings {
  readonly below: RemoteDisk;
  readonly keys: ExportedKeys;
  /** 32 random bytes that are never reused. */
  readonly seed: Uint8Array;
}

export class EncryptedDisk extends DiskLayer {
  /** The memory of the underlying disk, which benefits plaintext files. */
  readonly memory: Disk['memory'];
  readonly #ciphertext: CiphertextBuffers;
  readonly #ring: KeyRing;
  readonly #random: Random;
  readonly #log: Logger;

  constructor(disk: Disk, ring: KeyRing, random: Random, log: Logger) {
    super(disk);
    this.memory = disk.memory;
    this.#ciphertext = new CiphertextBuffers(disk.memory);
    this.#ring = ring;
    this.#random = random;
    this.#log = log;
  }

  /** Each access returns new settings, with the current keys and a new seed. */
  get remote(): RemoteDisk | undefined {
    const below = this.below.remote;
    if (below === undefined) return undefined;
    const seed = this.#random.fill(new Uint8Array(32));
    const settings: RemoteSettings = { below, keys: this.#ring.export(), seed };
    return { module: new URL('./remote-disk.ts', import.meta.url).href, settings };
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.below.open(path, mode);
    try {
      return await this.#opened(file, mode);
    } catch (error) {
      await file.close().catch(() => {});
      // If the header could not be written, the create has failed and must not leave a file behind.
      if (mode === 'create') await this.below.remove(path).catch(() => {});
      throw error;
    }
  }

  async #opened(file: DiskFile, mode: OpenMode): Promise<DiskFile> {
    const rawBytes = mode === 'create' ? 0 : await file.sizeBytes();
    const writable = mode !== 'read';
    if (writable && (rawBytes === 0 || mode === 'reuse')) return await this.#fresh(file, rawBytes);
    const header = rawBytes < FILE_HEADER_BYTES ? PLAIN : await this.#header(file);
    switch (header.kind) {
      case 'plain':
        return file;
      case 'damaged':
        return writable && this.#ring.current !== undefined ? await this.#fresh(file, rawBytes) : file;
      case 'encrypted':
        return new EncryptedFile(file, header, this.#newCipher, rawBytes - FILE_HEADER_BYTES, this.#ciphertext);
    }
  }

  /** Writes a new header. Any existing content becomes undecryptable. */
  async #fresh(file: DiskFile, rawBytes: number): Promise<DiskFile> {
    const cipher = this.#newCipher();
    if (cipher === undefined) {
      // Erase the header of a recycled encrypted file, so that it is recognized as plaintext.
      if (rawBytes > 0) await file.write(new Uint8Array(Math.min(rawBytes, FILE_HEADER_BYTES)), 0);
      return file;
    }
    await file.write(encodeFileHeader(cipher.key, cipher.iv), 0);
    return new EncryptedFile(
      file,
      cipher,
      this.#newCipher,
      Math.max(0, rawBytes - FILE_HEADER_BYTES),
      this.#ciphertext,
    );
  }

  readonly #newCipher = (fallback?: DataKey): FileCipher | undefined => {
    const key = this.#ring.current ?? fallback;
    return key === undefined ? undefined : { key, iv: this.#random.fill(new Uint8Array(IV_BYTES)) };
  };

  async #header(file: DiskFile): Promise<KnownHeader> {
    const bytes = new Uint8Array(FILE_HEADER_BYTES);
    if ((await file.read(bytes, 0).catch(unlessUnreadable)) === undefined) {
      // Each half has a copy of the header. Without one, it is unknown whether the file is encrypted.
      const half = FILE_HEADER_BYTES / 2;
      const first = await file.read(bytes.fill(0).subarray(0, half), 0).catch(unlessUnreadable);
      if (first === undefined)
        await file.read(bytes.subarray(half), half).catch((error) => {
          if (this.#ring.size > 0) throw error;
        });
    }
    return this.#decode(file.path, bytes);
  }

  #decode(path: string, bytes: Uint8Array): KnownHeader {
    const header = decodeFileHeader(bytes, this.#ring.find);
    if (header.kind === 'unknown-key') {
      const what = `${path} is encrypted with data key ${header.keyId}, which is not in key.dict: put back the newest key.dict of this directory`;
      throw new EncryptionError('KV:Encryption:Crypter', what, { details: { path, keyId: header.keyId } });
    }
    if (header.kind === 'damaged')
      this.#log.warn?.('both copies of the encryption header are unreadable, so the file cannot be decrypted', {
        path,
      });
    if (header.kind === 'encrypted' && header.damagedCopy) {
      this.#log.warn?.('one copy of the encryption header is corrupt; using the other copy', { path });
    }
    return header;
  }

  override async readFile(path: string): Promise<Uint8Array> {
    const bytes = await this.below.readFile(path);
    if (bytes.length < FILE_HEADER_BYTES) return bytes;
    const header = this.#decode(path, bytes);
    if (header.kind !== 'encrypted') return bytes;
    const content = bytes.subarray(FILE_HEADER_BYTES);
    plainRange(header, 0, content);
    return content;
  }

  override async stat(path: string): Promise<FileStat | undefined> {
    const found = await this.below.stat(path);
    if (found === undefined || found.directory || found.sizeBytes < FILE_HEADER_BYTES) return found;
    const file = await this.below.open(path, 'read');
    try {
      // Reads report an unreadable header.
      const { kind } = (await this.#header(file).catch(unlessUnreadable)) ?? PLAIN;
      return kind === 'encrypted' ? { ...found, sizeBytes: found.sizeBytes - FILE_HEADER_BYTES } : found;
    } finally {
      await file.close();
    }
  }
}

type KnownHeader = Exclude<DecodedHeader, { kind: 'unknown-key' }>;
const PLAIN: KnownHeader = { kind: 'plain' };
