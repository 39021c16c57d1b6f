/**
 * CRC-32 as used by zip and by TiKV's SST uploads. `@node-rs/crc32` takes a third of the time of Node's implementation,
 * which would be a tenth of a store's work for an uploaded SST file.
 */
import { createRequire } from 'node:module';
import { crc32 as nodeCrc32 } from 'node:zlib';

type Crc32 = (bytes: Uint8Array, seed?: number) => number;

let native: Crc32 | undefined;

function findNative(): Crc32 {
  try {
    return (createRequire(import.meta.url)('@node-rs/crc32') as { readonly crc32: Crc32 }).crc32;
  } catch {
    // The optional dependency is missing or has no binary for this platform.
    return nodeCrc32;
  }
}

/** An unsigned 32-bit number; `seed` continues an earlier checksum. */
export function crc32(bytes: Uint8Array, seed = 0): number {
  native ??= findNative();
  return native(bytes, seed);
}
