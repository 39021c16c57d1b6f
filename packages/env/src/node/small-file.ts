/** Reads the small local files that configure a client: a profile, certificates and tokens. */
import { closeSync, openSync, readSync } from 'node:fs';

/** A bundle of all public CAs has about a quarter of this size. */
const BYTES_MAX = 1024 * 1024;

/** Blocks, because TLS material is requested synchronously. The size is counted while reading, as a pipe has none. */
export function readSmallFile(path: string): Uint8Array {
  const fd = openSync(path, 'r');
  try {
    const buffer = Buffer.allocUnsafeSlow(BYTES_MAX + 1);
    for (let length = 0; length <= BYTES_MAX;) {
      const read = readSync(fd, buffer, length, buffer.length - length, null);
      if (read === 0) return new Uint8Array(buffer.subarray(0, length));
      length += read;
    }
    throw new Error('it is larger than the limit of 1 MiB');
  } finally {
    closeSync(fd);
  }
}
