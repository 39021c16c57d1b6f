/**
 * An open encrypted file. Holes, created by `truncate` or by a write past the end, are zeros on disk and read as zeros.
 * This is unambiguous because the cipher produces an all-zero block only with probability 2^-128. A block that is only
 * partly written is padded with encrypted zeros.
 */
import { must, SerialQueue } from '@tessera/base';
import type { Disk, DiskFile } from '@tessera/env';
import { BLOCK_BYTES, type DataKey } from './data-key.ts';
import { encodeFileHeader, FILE_HEADER_BYTES } from './file-header.ts';

export interface FileCipher {
  readonly key: DataKey;
  readonly iv: Uint8Array;
}

/** Returns a new IV with the current key, or with `fallback` if new files are written in plaintext. */
export type NewCipher = (fallback: DataKey) => FileCipher | undefined;

/** A larger durable write allocates its own buffer. */
const KEPT_BUFFER_BYTES = 256 * 1024;
const KEPT_BUFFERS = 16;
/** Encrypting this much takes a few milliseconds. */
const STEP_BYTES = 4 * 1024 * 1024;

/** Lends aligned buffers for the ciphertext of durable writes. A log has only a few such writes in flight. */
export class CiphertextBuffers {
  readonly #memory: Disk['memory'];
  readonly #free: Uint8Array[] = [];

  constructor(memory: Disk['memory']) {
    this.#memory = memory;
  }

  async lend(bytes: number, work: (buffer: Uint8Array) => Promise<void>): Promise<void> {
    if (bytes > KEPT_BUFFER_BYTES) return await work(new Uint8Array(bytes));
    const buffer = this.#free.pop() ?? this.#memory?.(KEPT_BUFFER_BYTES) ?? new Uint8Array(KEPT_BUFFER_BYTES);
    try {
      await work(buffer.subarray(0, bytes));
    } finally {
      if (this.#free.length < KEPT_BUFFERS) this.#free.push(buffer);
    }
  }
}

export class EncryptedFile implements DiskFile {
  readonly path: string;
  readonly isEncrypted = true;
  readonly #file: DiskFile;
  readonly #newCipher: NewCipher;
  readonly #ciphertext: CiphertextBuffers;
  #cipher: FileCipher;
  /** The size of the file once all pending writes have completed. */
  #endBytes: number;
  /** True if the file may have holes. Unaligned writes then run one at a time and check the blocks at their edges. */
  #sparse: boolean;
  /** The cipher of the last header that was written. */
  #writtenCipher: FileCipher;
  /** The cipher of the last header that was synced. Without its header, durable content could not be decrypted. */
  #syncedCipher: FileCipher | undefined;
  readonly #changes = new SerialQueue();

  constructor(
    file: DiskFile,
    cipher: FileCipher,
    newCipher: NewCipher,
    sizeBytes: number,
    ciphertext: CiphertextBuffers,
  ) {
    this.#ciphertext = ciphertext;
    this.path = file.path;
    this.#file = file;
    this.#newCipher = newCipher;
    this.#cipher = cipher;
    this.#writtenCipher = cipher;
    this.#endBytes = sizeBytes;
    this.#sparse = sizeBytes > 0;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    const count = await this.#file.read(target, FILE_HEADER_BYTES + position);
    const got = target.subarray(0, count);
    const unsure = plainRange(this.#cipher, position, got);
    if (unsure !== undefined) await this.#fixEdges(got, position, unsure);
    return count;
  }

  /** Returns false if a partial block is all zeros, because that needs a second read, which {@link read} does. */
  readNow(target: Uint8Array, position: number): boolean {
    const isRead = this.#file.readNow?.(target, FILE_HEADER_BYTES + position) ?? false;
    return isRead && plainRange(this.#cipher, position, target) === undefined;
  }

  /**
   * Zeroes the partial blocks at the edges of a read if they are holes. Deciding that requires reading the whole block.
   */
  async #fixEdges(got: Uint8Array, position: number, unsure: Edges): Promise<void> {
    const head = Math.min(got.length, BLOCK_BYTES - (position % BLOCK_BYTES));
    if (unsure.head && (await this.#unwritten(position))) got.fill(0, 0, head);
    const end = position + got.length;
    if (unsure.tail && (await this.#unwritten(end))) got.fill(0, got.length - (end % BLOCK_BYTES));
  }

  /** Whether the block that contains `position` is a complete block that was never written. */
  async #unwritten(position: number): Promise<boolean> {
    const block = new Uint8Array(BLOCK_BYTES);
    const at = position - (position % BLOCK_BYTES);
    const count = await this.#file.read(block, FILE_HEADER_BYTES + at);
    return count === BLOCK_BYTES && block.every((byte) => byte === 0);
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    if (bytes.length === 0) return this.#file.write(bytes, FILE_HEADER_BYTES + position);
    const from = this.#endBytes;
    this.#endBytes = Math.max(from, position + bytes.length);
    if (position > from) this.#sparse = true;
    const aligned = position % BLOCK_BYTES === 0 && bytes.length % BLOCK_BYTES === 0;
    if (!this.#sparse || (aligned && position <= from)) return this.#seal(bytes, position);
    return this.#changes.run(async () => {
      if (position > from) await this.#zeroEdges(from, position);
      await this.#writeShared(bytes, position);
    });
  }

  /** HOT: every commit waits for one. Only whole blocks that leave no hole before them take a single write. */
  writeDurably(bytes: Uint8Array, position: number): Promise<void> {
    const writeDurably = this.#file.writeDurably?.bind(this.#file);
    const aligned = position % BLOCK_BYTES === 0 && bytes.length % BLOCK_BYTES === 0;
    if (writeDurably === undefined || !aligned || position > this.#endBytes || this.#syncedCipher !== this.#cipher) {
      return this.write(bytes, position).then(() => this.sync());
    }
    this.#endBytes = Math.max(this.#endBytes, position + bytes.length);
    if (bytes.length > STEP_BYTES) return this.#writeInSteps(bytes, position);
    return this.#ciphertext.lend(bytes.length, (sealed) => {
      this.#cipher.key.transform(this.#cipher.iv, position, bytes, sealed);
      return writeDurably(sealed, FILE_HEADER_BYTES + position);
    });
  }

  /** Lets the event loop run between the steps. Each is durable, because one sync could take the error of another write. */
  async #writeInSteps(bytes: Uint8Array, position: number): Promise<void> {
    for (let at = 0; at < bytes.length; at += STEP_BYTES)
      await this.writeDurably(bytes.subarray(at, at + STEP_BYTES), position + at);
  }

  #seal(bytes: Uint8Array, position: number): Promise<void> {
    const sealed = new Uint8Array(bytes.length);
    this.#cipher.key.transform(this.#cipher.iv, position, bytes, sealed);
    return this.#file.write(sealed, FILE_HEADER_BYTES + position);
  }

  /** Writes bytes whose first or last block may be a hole. The rest of such a block is filled with encrypted zeros. */
  async #writeShared(bytes: Uint8Array, position: number): Promise<void> {
    const end = position + bytes.length;
    const head = position % BLOCK_BYTES;
    const tail = (BLOCK_BYTES - (end % BLOCK_BYTES)) % BLOCK_BYTES;
    const before = head > 0 && (await this.#unwritten(position)) ? head : 0;
    const after = tail > 0 && (await this.#unwritten(end)) ? tail : 0;
    if (before + after === 0) return this.#seal(bytes, position);
    const whole = new Uint8Array(before + bytes.length + after);
    whole.set(bytes, before);
    return this.#seal(whole, position - before);
  }

  /** After the file has grown from `from` to `to`, fills the partial blocks so that only whole blocks remain holes. */
  async #zeroEdges(from: number, to: number): Promise<void> {
    const firstWhole = Math.min(to, Math.ceil(from / BLOCK_BYTES) * BLOCK_BYTES);
    if (firstWhole > from) await this.#seal(new Uint8Array(firstWhole - from), from);
    const lastWhole = Math.max(firstWhole, to - (to % BLOCK_BYTES));
    if (to > lastWhole) await this.#seal(new Uint8Array(to - lastWhole), lastWhole);
  }

  async sync(): Promise<void> {
    const cipher = this.#writtenCipher;
    await this.#file.sync();
    this.#syncedCipher = cipher;
  }

  truncate(sizeBytes: number): Promise<void> {
    const from = this.#endBytes;
    this.#endBytes = sizeBytes;
    if (sizeBytes > from) this.#sparse = true;
    return this.#changes.run(async () => {
      if (sizeBytes === 0) return await this.#restart();
      const cut = sizeBytes % BLOCK_BYTES;
      // A partial block cannot be recognized as a hole, so the remainder is written as encrypted zeros.
      if (sizeBytes < from && cut > 0 && (await this.#unwritten(sizeBytes))) {
        await this.#seal(new Uint8Array(cut), sizeBytes - cut);
      }
      await this.#file.truncate(FILE_HEADER_BYTES + sizeBytes);
      if (sizeBytes > from) await this.#zeroEdges(from, sizeBytes);
    });
  }

  /** Empties the file and gives it a new IV, so that the new content uses a new key stream. */
  async #restart(): Promise<void> {
    this.#cipher = must(this.#newCipher(this.#cipher.key), 'encryption: an encrypted file must have a key');
    await this.#file.truncate(0);
    await this.#file.write(encodeFileHeader(this.#cipher.key, this.#cipher.iv), 0);
    this.#writtenCipher = this.#cipher;
  }

  async sizeBytes(): Promise<number> {
    return Math.max(0, (await this.#file.sizeBytes()) - FILE_HEADER_BYTES);
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

export interface Edges {
  readonly head: boolean;
  readonly tail: boolean;
}

/**
 * Decrypts `bytes`, located at `position` in the file, in place. Holes become zeros. Returns the partial blocks at the
 * edges that may be holes.
 */
export function plainRange(cipher: FileCipher, position: number, bytes: Uint8Array): Edges | undefined {
  const { length } = bytes;
  const firstBlock = (BLOCK_BYTES - (position % BLOCK_BYTES)) % BLOCK_BYTES;
  let holes: number[] | undefined;
  for (let at = firstBlock; at + BLOCK_BYTES <= length; at += BLOCK_BYTES) {
    if (bytes[at] === 0 && bytes[at + 7] === 0 && bytes[at + 15] === 0 && allZero(bytes, at, at + BLOCK_BYTES)) {
      holes ??= [];
      holes.push(at);
    }
  }
  const tailAt = Math.max(firstBlock, length - ((position + length) % BLOCK_BYTES));
  const head = firstBlock > 0 && length > 0 && allZero(bytes, 0, Math.min(firstBlock, length));
  const tail = tailAt < length && allZero(bytes, tailAt, length);
  cipher.key.transform(cipher.iv, position, bytes, bytes);
  if (holes !== undefined) for (const at of holes) bytes.fill(0, at, at + BLOCK_BYTES);
  return head || tail ? { head, tail } : undefined;
}

function allZero(bytes: Uint8Array, from: number, to: number): boolean {
  for (let i = from; i < to; i++) if (bytes[i] !== 0) return false;
  return true;
}
