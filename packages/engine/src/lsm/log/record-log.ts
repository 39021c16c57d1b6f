/**
 * Append-only files of checksummed records, used for the manifest and the write-ahead log.
 *
 *    file    = header record*
 *    header  = "TSRLOG01" (8 bytes), file number (u64 LE), masked crc32c of these 16 bytes (u32 LE)
 *    record  = masked crc32c of the rest (u32 LE), payload length (u32 LE), type (1 byte), payload
 *    type 1  = data; type 2 = seal, whose payload is its own offset in the file (u64 LE)
 *
 * A seal is written after a sync, and certifies that everything before it was durable. During recovery, a bad record
 * that is followed by a seal is corruption and causes an error. Otherwise it is a torn tail and is dropped.
 */
import { crc32c } from '@tessera/base';
import type { DiskFile } from '@tessera/env';
import { ByteReader, ByteWriter, corruption, maskCrc, readU32, writeU32 } from '../common/coding.ts';
import { syncFile } from '../common/files.ts';

const MAGIC = Uint8Array.of(0x54, 0x53, 0x52, 0x4c, 0x4f, 0x47, 0x30, 0x31);
const HEADER_BYTES = 20;
const RECORD_HEADER_BYTES = 9;
const TYPE_DATA = 1;
const TYPE_SEAL = 2;
const SEAL_BYTES = RECORD_HEADER_BYTES + 8;

export type LogFile = Pick<DiskFile, 'path' | 'write' | 'sync' | 'close'>;

export class RecordLogWriter {
  readonly file: LogFile;
  #pending = new ByteWriter(4096);
  /** The file offset of `#pending`. */
  #position = 0;
  #sealed = true;

  constructor(file: LogFile, number: number) {
    this.file = file;
    this.#pending.append(MAGIC);
    this.#pending.u64(number);
    this.#pending.u32(maskCrc(crc32c(this.#pending.bytes, 0, 16)));
  }

  get sizeBytes(): number {
    return this.#position + this.#pending.length;
  }

  /** Buffers a record until the next `sync`. */
  append(payload: Uint8Array): void {
    if (!this.#sealed) this.#seal();
    this.#record(TYPE_DATA, payload);
  }

  /**
   * Writes and syncs everything appended before the call. Calls must not overlap, but `append` may be called meanwhile.
   */
  async sync(): Promise<void> {
    await this.#write();
    await syncFile(this.file);
    this.#sealed = false;
  }

  /** Writes a seal after the synced data, without syncing it. Otherwise the next `append` adds the seal. */
  async seal(): Promise<void> {
    if (!this.#sealed) this.#seal();
    await this.#write();
  }

  async #write(): Promise<void> {
    if (this.#pending.length === 0) return;
    const chunk = this.#pending.take();
    const position = this.#position;
    this.#position += chunk.length;
    this.#pending.length = 0;
    try {
      await this.file.write(chunk, position);
    } catch (error) {
      // Keep the chunk for the next sync, because a reader would treat a hole as the end of the log.
      const later = this.#pending;
      this.#pending = new ByteWriter(chunk.length + later.length);
      this.#pending.append(chunk);
      this.#pending.append(later.view());
      this.#position = position;
      throw error;
    }
  }

  #seal(): void {
    const payload = new ByteWriter(8);
    payload.u64(this.sizeBytes);
    this.#record(TYPE_SEAL, payload.view());
    this.#sealed = true;
  }

  #record(type: number, payload: Uint8Array): void {
    const pending = this.#pending;
    const start = pending.length;
    pending.u32(0);
    pending.u32(payload.length);
    pending.u8(type);
    pending.append(payload);
    writeU32(pending.bytes, start, maskCrc(crc32c(pending.bytes, start + 4, pending.length)));
  }
}

export interface LogContents {
  readonly records: readonly Uint8Array[];
  /** The size of the torn tail, or 0 if the file ends with a complete record. */
  readonly tornBytes: number;
}

/** Parses a whole log file. Throws if durable data is corrupt. */
export function readLog(bytes: Uint8Array, file: string, number: number): LogContents {
  const headerBad = checkHeader(bytes, file, number);
  const records: Uint8Array[] = [];
  let at = headerBad ? 0 : HEADER_BYTES;
  while (!headerBad && at < bytes.length) {
    const end = recordEnd(bytes, at);
    if (end === undefined) break;
    if (bytes[at + 8] === TYPE_DATA) records.push(bytes.subarray(at + RECORD_HEADER_BYTES, end));
    else if (!isSeal(bytes, at)) throw corruption(file, at, 'log record of unknown type');
    at = end;
  }
  if (at < bytes.length && sealAfter(bytes, at)) throw corruption(file, at, 'corrupt log record');
  return { records, tornBytes: bytes.length - at };
}

/** Whether the file ends with a seal, so that all its records are durable. */
export function endsWithSeal(bytes: Uint8Array): boolean {
  return bytes.length >= HEADER_BYTES + SEAL_BYTES && isSeal(bytes, bytes.length - SEAL_BYTES);
}

/** Returns true if the header is torn. Throws if it is intact but belongs to another file. */
function checkHeader(bytes: Uint8Array, file: string, number: number): boolean {
  if (bytes.length < HEADER_BYTES) return true;
  if (maskCrc(crc32c(bytes, 0, 16)) !== readU32(bytes, 16)) return true;
  if (MAGIC.some((byte, i) => bytes[i] !== byte)) throw corruption(file, 0, 'bad magic number for a log file');
  const found = new ByteReader(bytes.subarray(8, 16), file, 8).u64();
  if (found !== number) throw corruption(file, 8, `log file is number ${found}, not ${number}`);
  return false;
}

/** Returns the end offset of the record at `at`, or undefined if it is not intact. */
function recordEnd(bytes: Uint8Array, at: number): number | undefined {
  if (at + RECORD_HEADER_BYTES > bytes.length) return undefined;
  const end = at + RECORD_HEADER_BYTES + readU32(bytes, at + 4);
  if (end > bytes.length || maskCrc(crc32c(bytes, at + 4, end)) !== readU32(bytes, at)) return undefined;
  return end;
}

function isSeal(bytes: Uint8Array, at: number): boolean {
  if (bytes[at + 8] !== TYPE_SEAL || recordEnd(bytes, at) !== at + SEAL_BYTES) return false;
  return readU32(bytes, at + 9) + readU32(bytes, at + 13) * 0x1_0000_0000 === at;
}

function sealAfter(bytes: Uint8Array, from: number): boolean {
  for (let at = from; at + SEAL_BYTES <= bytes.length; at++) {
    // The length field rules out nearly every position before a checksum is computed.
    if (bytes[at + 4] === 8 && bytes[at + 8] === TYPE_SEAL && isSeal(bytes, at)) return true;
  }
  return false;
}
