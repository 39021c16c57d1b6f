/**
 * Builds one SST file of a backup, with the checksums that BR verifies: the sha256 of the stored (possibly encrypted)
 * file, and the order-independent CRC of its key-value pairs. RocksDB can read and ingest the file. See TiKV's
 * `components/backup/src/writer.rs`.
 */
import { type Cipheriv, createCipheriv, createHash } from 'node:crypto';
import type { PieceMemory } from '@tessera/base';
import { Crc64Xor } from '@tessera/codec';
import { CF, type ColumnFamily, KIND_PUT, RangeIndex, SstBuilder } from '@tessera/engine';
import type { CipherInfo } from '@tessera/proto/backup';
import { EncryptionMethod } from '@tessera/proto/encryptionpb';
import type { RawSink } from './raw-rows.ts';

export const IV_BYTES = 16;
/** Blocks are larger than the engine's, because they compress better and a backup is read sequentially. */
const BLOCK_BYTES = 32 * 1024;
/** This level compresses text as well as zstd's default, in half the time. */
const PACKING_LEVEL = 1;
/** Hashing and copying a chunk of this size takes a tenth of a millisecond. */
const PIECE_BYTES = 128 * 1024;
/** A chunk can exceed its target size, because it ends with a whole block or a whole page of rows. */
export const PIECE_BYTES_MAX: number = 2 * PIECE_BYTES;

const CIPHERS: Readonly<Record<number, string>> = {
  [EncryptionMethod.AES128_CTR]: 'aes-128-ctr',
  [EncryptionMethod.AES192_CTR]: 'aes-192-ctr',
  [EncryptionMethod.AES256_CTR]: 'aes-256-ctr',
};

/** Returns undefined if the backup is not encrypted. */
export function cipherOf(
  info: Pick<CipherInfo, 'cipherType' | 'cipherKey'> | undefined,
): { readonly name: string; readonly key: Uint8Array } | undefined {
  const type = info?.cipherType ?? EncryptionMethod.UNKNOWN;
  if (info === undefined || type === EncryptionMethod.UNKNOWN || type === EncryptionMethod.PLAINTEXT) return undefined;
  const name = CIPHERS[type];
  if (name === undefined) throw new Error(`encryption method ${type} is not supported for backups: use AES-CTR`);
  return { name, key: info.cipherKey };
}

export interface BackupTableOptions {
  readonly compression: 'none' | 'zstd';
  readonly cipher: Pick<CipherInfo, 'cipherType' | 'cipherKey'> | undefined;
  readonly cipherIv: Uint8Array;
  readonly output: TableOutput;
}

/** Receives an SST file in chunks. */
export interface TableOutput {
  /** The chunk is borrowed until the promise resolves. */
  add(piece: Uint8Array): Promise<void>;
  /** Returns the chunks that the caller still has to write to storage. */
  finish(): Promise<readonly Uint8Array[]>;
  /** Removes the partial output after a failure. It never rejects. */
  discard(): Promise<void>;
}

/** Keeps the chunks in pooled memory. */
export class KeptPieces implements TableOutput {
  readonly #memory: PieceMemory;
  readonly #pieces: Uint8Array[] = [];

  constructor(memory: PieceMemory) {
    this.#memory = memory;
  }

  async add(piece: Uint8Array): Promise<void> {
    this.#pieces.push(this.#memory.copy(piece));
  }

  async finish(): Promise<readonly Uint8Array[]> {
    return this.#pieces;
  }

  async discard(): Promise<void> {}
}

export interface FinishedTable {
  readonly cf: ColumnFamily;
  /** The contents of the file. It is empty if the file has already been written to storage. */
  readonly pieces: readonly Uint8Array[];
  readonly size: number;
  readonly sha256: Uint8Array;
  readonly cipherIv: Uint8Array;
  readonly crc64xor: bigint;
  readonly totalKvs: number;
  readonly totalBytes: number;
}

export class BackupTable implements RawSink {
  /** The checksum of the user keys and values. */
  readonly pairs = new Crc64Xor();
  readonly #cf: ColumnFamily;
  readonly #builder: SstBuilder;
  readonly #output: TableOutput;
  readonly #sha256 = createHash('sha256');
  readonly #cipher: Cipheriv | undefined;
  readonly #cipherIv: Uint8Array;
  #sizeBytes = 0;

  constructor(cf: ColumnFamily, { compression, cipher, cipherIv, output }: BackupTableOptions) {
    this.#cf = cf;
    this.#output = output;
    this.#builder = new SstBuilder(cf, {
      blockBytes: BLOCK_BYTES,
      restartInterval: 16,
      bloomBitsPerKey: 10,
      // A restore ingests the file as it is, unless it rewrites the keys.
      versioned: cf === CF.write,
      forRocksDb: true,
      compression,
      compressionLevel: PACKING_LEVEL,
      sampleEveryBytes: Number.MAX_SAFE_INTEGER,
      collectors: [new RangeIndex()],
    });
    this.#cipherIv = cipherIv;
    const method = cipherOf(cipher);
    if (method !== undefined) this.#cipher = createCipheriv(method.name, method.key, this.#cipherIv);
  }

  get empty(): boolean {
    return this.#builder.empty;
  }

  /** HOT: The key and the value are ranges of two borrowed buffers. */
  add(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void {
    this.#builder.add(keyBytes, keyStart, keyEnd, 0, KIND_PUT, valueBytes, valueStart, valueEnd);
  }

  /** HOT. */
  count(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void {
    this.pairs.addParts(keyBytes, keyStart, keyEnd, valueBytes, valueStart, valueEnd);
  }

  /** Moves finished blocks out of the builder's buffer, which would otherwise be copied each time it grows. */
  async drain(): Promise<void> {
    if (this.#builder.readyBytes >= PIECE_BYTES) await this.#take();
  }

  async #take(): Promise<void> {
    const bytes = this.#builder.drain();
    const piece = this.#cipher?.update(bytes) ?? bytes;
    this.#sha256.update(piece);
    this.#sizeBytes += piece.length;
    await this.#output.add(piece);
  }

  /** The file must have at least one entry. */
  async finish(): Promise<FinishedTable> {
    this.#builder.finish();
    await this.#take();
    const pieces = await this.#output.finish();
    const { checksum: crc64xor, pairs: totalKvs, bytes: totalBytes } = this.pairs;
    const sums = { sha256: new Uint8Array(this.#sha256.digest()), crc64xor, totalKvs, totalBytes };
    return { cf: this.#cf, pieces, size: this.#sizeBytes, cipherIv: this.#cipherIv, ...sums };
  }
}
