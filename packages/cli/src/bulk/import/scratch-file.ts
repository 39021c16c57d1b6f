/** A temporary file on disk. It has no name, so the system frees it however the process exits. */
import { randomUUID } from 'node:crypto';
import { appendFileSync, closeSync, openSync, readSync, statfsSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatSize } from '@tessera/base';

/** The rest of the free space is left to other programs, including stores on the same disk. */
const FREE_SPACE_SHARE = 1 / 3;
/** The type of Linux's tmpfs, whose files would count against the memory limit of a container. */
const TMPFS = 0x01021994;

export class ScratchFile {
  sizeBytes = 0;
  readonly #directory: string;
  readonly #limitBytes: number;
  readonly #fd: number;

  constructor() {
    this.#directory = tmpdir() === '/tmp' && statfsSync('/tmp').type === TMPFS ? '/var/tmp' : tmpdir();
    const { type, bavail, bsize } = statfsSync(this.#directory);
    const freeBytes = Math.min(bavail * bsize, type === TMPFS ? process.availableMemory() / 2 : Infinity);
    this.#limitBytes = Math.floor(freeBytes * FREE_SPACE_SHARE);
    const path = join(this.#directory, `tessera-sort-${randomUUID()}`);
    this.#fd = openSync(path, 'wx+', 0o600);
    unlinkSync(path);
  }

  /** After a failure, the earlier bytes can be read, but no more may be appended. */
  append(bytes: Uint8Array): void {
    if (this.sizeBytes + bytes.length > this.#limitBytes) {
      throw new Error(`${this.#directory} can spare only ${formatSize(this.#limitBytes)}`);
    }
    appendFileSync(this.#fd, bytes);
    this.sizeBytes += bytes.length;
  }

  read(position: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    for (let at = 0; at < length; ) {
      const count = readSync(this.#fd, bytes, at, length - at, position + at);
      if (count === 0) throw new Error(`a temporary file in ${this.#directory} has been truncated`);
      at += count;
    }
    return bytes;
  }

  close(): void {
    closeSync(this.#fd);
  }
}
