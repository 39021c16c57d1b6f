/** The workloads of `bench -- engine`: their sizes, and the db_bench key format that all subjects use. */
import { scaled } from '../../harness/scaled.ts';

const KEY_BYTES = 28;
const MIB = 1024 * 1024;
/** 300,000 rows of 128 bytes. */
const FILL_BYTES = 37 * MIB;
const KEYS_MAX = scaled(300_000);
/** The data size of `large` shapes. With 100-byte values they reach only 1.2 GiB. */
const LARGE_BYTES = Number(process.env['BENCH_MIB'] ?? 2048) * MIB;
const LARGE_KEYS_MAX = Number(process.env['BENCH_KEYS'] ?? 10_000_000);

export interface Shape {
  /** The suffix of row names. */
  readonly name: string;
  readonly valueBytes: number;
  readonly keys: number;
  /** Whether Tessera stores values in blob files. */
  readonly blobs: boolean;
  /**
   * - `speed`: sequential operations on data in memory.
   * - `churn`: small memtables, every key overwritten three times, with continuous flushes and compactions.
   * - `large`: the operations of `speed` on far more data than the memtables hold. Writes include their flushes and
   *   compactions.
   */
  readonly kind: 'speed' | 'churn' | 'large';
}

/** Each kind of read is repeated for this long, which is 100 ticks of the clock that measures `db_bench`'s CPU time. */
export const READ_SECONDS = 1;
const BLOCK_BYTES = 16 * 1024;
const COLD_READS_MIN = 20_000;
const COLD_BYTES_MIN = 1024 * MIB;

/** Bytes of a user's row. */
export function rowBytes(shape: Shape): number {
  return KEY_BYTES + shape.valueBytes;
}

/** Returns the number of reads of each kind. With few large rows, each row is read many times. */
export function readsOf(shape: Shape): number {
  return Math.min(100_000, Math.max(shape.keys, 50_000));
}

/** Returns the number of cold reads, which is enough to fill the cache first. */
export function coldReadsOf(shape: Shape): number {
  const few = Math.min(COLD_READS_MIN, Math.ceil(COLD_BYTES_MIN / rowBytes(shape)));
  // Half as many reads as there are blocks touch two fifths of the blocks.
  const blocks = Math.min(shape.keys, (shape.keys * rowBytes(shape)) / BLOCK_BYTES);
  return Math.max(Math.min(50_000, Math.ceil(shape.keys / 10)), Math.ceil(blocks / 2), few);
}

/** Returns the number of rows that are written individually. */
export function singlesOf(shape: Shape): number {
  return Math.min(1_000_000, Math.ceil(shape.keys / 4));
}

/** Returns the expected number of distinct keys in `draws` random draws. */
export function drawnOf(shape: Shape, draws: number): number {
  return shape.keys * (1 - Math.exp(-draws / shape.keys));
}

interface Sizes {
  readonly memtableBytes: number;
  readonly levelBaseBytes: number;
  readonly cacheBytes: number;
}

export const CHURN_ROUNDS = 3;
const SIZES: Readonly<Record<Shape['kind'], Sizes>> = {
  churn: { memtableBytes: 4 * MIB, levelBaseBytes: 16 * MIB, cacheBytes: 8 * MIB },
  speed: { memtableBytes: 256 * MIB, levelBaseBytes: 256 * MIB, cacheBytes: 1024 * MIB },
  large: { memtableBytes: 64 * MIB, levelBaseBytes: 256 * MIB, cacheBytes: 4096 * MIB },
};

export function sizesOf(shape: Shape): Sizes {
  return SIZES[shape.kind];
}

/**
 * The memory of an idle process, two helper threads and heap growth (the parts of `memory-usage-limit`; see
 * packages/store/DESIGN.md).
 */
const FIXED_BYTES = (88 + 2 * 36 + 13) * MIB;
/** At most five immutable memtables and one active memtable, each with its key index. */
const MEMTABLES = (6 * 9) / 8;

/** Returns the process's memory budget for these sizes, which are its only memory settings. */
export function limitOf({ memtableBytes, cacheBytes }: Sizes): number {
  return FIXED_BYTES + MEMTABLES * memtableBytes + cacheBytes;
}

/** A cache that holds a quarter of the data. */
export function coldSizesOf(shape: Shape): Sizes {
  return { ...sizesOf(shape), cacheBytes: Math.floor((shape.keys * rowBytes(shape)) / 4) };
}

export const BATCH = 100;

function shape(name: string, valueBytes: number, more: Partial<Shape> = {}): Shape {
  const large = more.kind === 'large';
  const fit = Math.floor((large ? LARGE_BYTES : FILL_BYTES) / (KEY_BYTES + valueBytes));
  return {
    name,
    valueBytes,
    keys: Math.min(large ? LARGE_KEYS_MAX : KEYS_MAX, fit),
    blobs: false,
    kind: 'speed',
    ...more,
  };
}

const VALUES: readonly (readonly [name: string, valueBytes: number])[] = [
  ['100b', 100],
  ['16b', 16],
  ['1k', 1024],
  ['16k', 16 * 1024],
  ['256k', 256 * 1024],
];

/** The minimum size of a value that is stored in a blob file. */
const BLOB_BYTES_MIN = 1024;

export function shapes(): Shape[] {
  const all = (['speed', 'churn', 'large'] as const).flatMap((kind) => {
    const prefix = kind === 'speed' ? '' : `${kind}-`;
    return [false, true].flatMap((blobs) =>
      VALUES.filter(([, valueBytes]) => !blobs || valueBytes >= BLOB_BYTES_MIN).map(([name, valueBytes]) =>
        shape(`${prefix}${name}${blobs ? '-blob' : ''}`, valueBytes, { kind, blobs }),
      ),
    );
  });
  // A memtable of 4 MiB holds 16 of them.
  return all.filter(({ kind, valueBytes }) => kind !== 'churn' || valueBytes <= 16 * 1024);
}

const KEY = Buffer.from(new Uint8Array(KEY_BYTES).fill(0x30).buffer);
const KEY_VIEW = new DataView(KEY.buffer);

/**
 * Returns a db_bench key in a reused buffer: a number in the first eight bytes, then filler. Another `last` byte yields
 * a key that was never written.
 */
export function keyOf(number: number, last = 0x30): Buffer {
  KEY_VIEW.setUint32(0, 0);
  KEY_VIEW.setUint32(4, number);
  KEY[KEY_BYTES - 1] = last;
  return KEY;
}
