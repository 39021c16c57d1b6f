/** Reads the files that a command line names. An unreadable file is a usage error with a one-line message. */
import { closeSync, openSync, readSync } from 'node:fs';
import { formatSize, visible } from '@tessera/base';
import { UsageError } from './failure.ts';

/** No store accepts a value of this size. */
const INPUT_BYTES_MAX = 256 * 1024 * 1024;
const CHUNK_BYTES = 64 * 1024;

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EACCES: 'permission denied',
  EISDIR: 'it is a directory',
};

/** Reads the whole file at `path`. `what` names its purpose, as in "cannot read the config file x". */
export function readInput(what: string, path: string, bytesMax = INPUT_BYTES_MAX): Uint8Array {
  try {
    return readAtMost(path, bytesMax);
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    // Without quotes, a trailing space in the path would be invisible.
    const shown = /^[!-~]+$/.test(path) ? path : `"${visible(path)}"`;
    throw new UsageError(`cannot read the ${what} ${shown}: ${REASONS[code] ?? message}`);
  }
}

/** The size is counted while reading, because a pipe or a device has none. */
function readAtMost(path: string, bytesMax: number): Uint8Array {
  const fd = openSync(path, 'r');
  try {
    const chunks: Uint8Array[] = [];
    const buffer = new Uint8Array(CHUNK_BYTES);
    for (let total = 0; total <= bytesMax;) {
      const read = readSync(fd, buffer);
      if (read === 0) return Buffer.concat(chunks);
      chunks.push(buffer.slice(0, read));
      total += read;
    }
    throw new Error(`it is larger than the limit of ${formatSize(bytesMax)}`);
  } finally {
    closeSync(fd);
  }
}
