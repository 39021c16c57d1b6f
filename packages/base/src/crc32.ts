/**
 * CRC-32 as used by zip and by TiKV's SST uploads. `@node-rs/crc32` takes a third of the time of Node's implementation,
 * which would be a tenth of a store's work for an uploaded SST file.
 */
import { createRequire } from 'node:module';
import { crc32 as nodeCrc32 } from 'node:zlib';
import { offHeap } from './bytes.ts';

type Crc32 = (bytes: Uint8Array, seed?: number) => number;

let native: Crc32 | undefined;
/** Loading the addon and building the tables cost a short-lived process more than its few checksums do. */
let coldCallsLeft = 2000;
const COLD_BYTES_MAX = 64 * 1024;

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
  if (coldCallsLeft > 0 && bytes.length <= COLD_BYTES_MAX) {
    coldCallsLeft--;
    return bytes.length === 0 ? seed : nodeCrc32(offHeap(bytes), seed);
  }
  native ??= findNative();
  return native(offHeap(bytes), seed);
}

/** Up to this size, a loop is faster than a view and a native call. */
const SHORT_BYTES_MAX = 160;
let tables: Int32Array | undefined;

/** Entry `256 * n + byte` is the remainder of a byte that `n` zero bytes follow. */
function buildTables(): Int32Array {
  const built = new Int32Array(4 * 256);
  for (let i = 0; i < built.length; i++) {
    let remainder = i < 256 ? i : (built[i - 256] as number);
    for (let bit = 0; bit < 8; bit++) remainder = (remainder >>> 1) ^ (-(remainder & 1) & 0xedb8_8320);
    built[i] = remainder;
  }
  return built;
}

/** Returns the checksum of `bytes[start, end)`. It allocates nothing for a short range. */
// HOT
export function crc32OfRange(bytes: Uint8Array, start: number, end: number): number {
  if (end - start > SHORT_BYTES_MAX || coldCallsLeft > 0) return crc32(bytes.subarray(start, end));
  const table = (tables ??= buildTables());
  let crc = -1;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const low =
      (table[768 + ((crc ^ (bytes[at] as number)) & 0xff)] as number) ^
      (table[512 + (((crc >>> 8) ^ (bytes[at + 1] as number)) & 0xff)] as number);
    crc =
      low ^
      (table[256 + (((crc >>> 16) ^ (bytes[at + 2] as number)) & 0xff)] as number) ^
      (table[(crc >>> 24) ^ (bytes[at + 3] as number)] as number);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ (table[(crc ^ (bytes[at] as number)) & 0xff] as number);
  return ~crc >>> 0;
}
