/** The only kind of temporary file of an import. It has no name, so the system frees it however the process exits. */
import { randomUUID } from 'node:crypto';
import { accessSync, appendFileSync, closeSync, constants, openSync, readSync, statfsSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { formatSize } from '@tessera/base';
import { fileSystemSize } from '@tessera/env/node';

const CHUNK_BYTES = 256 * 1024;
/** The type of Linux's tmpfs, whose files would count against the memory limit of a container. */
const TMPFS = 0x01021994;

export class ScratchFile {
  sizeBytes = 0;
  readonly #directory: string;
  readonly #limitBytes: number;
  readonly #fd: number;

  /** The file may take `freeSpaceShare` of the free space. */
  constructor(freeSpaceShare = 1) {
    this.#directory =
      tmpdir() === '/tmp' && statfsSync('/tmp').type === TMPFS && isWritable('/var/tmp') ? '/var/tmp' : tmpdir();
    const found = statfsSync(this.#directory);
    const freeBytes = Math.min(
      fileSystemSize(found).freeBytes,
      found.type === TMPFS ? process.availableMemory() / 2 : Infinity,
    );
    this.#limitBytes = Math.floor(freeBytes * freeSpaceShare);
    const path = join(this.#directory, `tessera-import-${randomUUID()}`);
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
    for (let at = 0; at < length;) {
      const count = readSync(this.#fd, bytes, at, length - at, position + at);
      if (count === 0) throw new Error(`a temporary file in ${this.#directory} has been truncated`);
      at += count;
    }
    return bytes;
  }

  /** Yields the whole content. Signals are handled between the chunks. */
  async *chunks(): AsyncGenerator<Buffer> {
    for (let at = 0; at < this.sizeBytes; at += CHUNK_BYTES) {
      await setImmediate();
      yield this.read(at, Math.min(CHUNK_BYTES, this.sizeBytes - at));
    }
  }

  close(): void {
    closeSync(this.#fd);
  }
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
