/**
 * The data of the `large-store` benchmark. Writing 20 GB through a client takes hours, so most of it is written as SST
 * files with the options and properties of a compaction's output, and ingested into the engine of a stopped store.
 * Ingestion places each layer directly above the one that it overlaps, which gives the shape of a tree under overwrites.
 */
import { randomFillSync } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, type ExternalSst, LsmEngine, SstBuilder } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';
import { mvccPolicy } from '@tessera/storage';

const VALUE_BYTES = 200;
const KEY_BYTES = 16;
/** The size of a record in a compressed SST file, with its share of the index and the filter. */
export const STORED_RECORD_BYTES = 97;
const NOISE = randomFillSync(Buffer.alloc(16 << 20));

/** Each layer has a newer version of one key in `every`. The base level is not compressed. */
const LAYERS = [
  { every: 1, compression: 'zstd' },
  { every: 11, compression: 'zstd' },
  { every: 331, compression: 'none' },
] as const;
/** The generation of the values that clients write. */
export const OVERWRITTEN = LAYERS.length;

export function keyOf(record: number): string {
  return `user${String(record).padStart(12, '0')}`;
}

export function below(bound: number): number {
  return Math.floor(Math.random() * bound);
}

/** A value begins with its key and generation, so that every read can be checked. Its second half compresses away. */
export function newValue(record: number, generation: number): Buffer {
  const value = Buffer.allocUnsafe(VALUE_BYTES).fill(0);
  const from = below(NOISE.length - VALUE_BYTES);
  NOISE.copy(value, 0, from, from + VALUE_BYTES / 2);
  value.write(keyOf(record));
  value[KEY_BYTES] = generation;
  return value;
}

export function isCurrent(record: number, value: Uint8Array | undefined): boolean {
  if (value === undefined || Buffer.from(value.subarray(0, KEY_BYTES)).toString() !== keyOf(record)) return false;
  const generation = value[KEY_BYTES];
  return generation === OVERWRITTEN || generation === LAYERS.findLastIndex(({ every }) => record % every === 0);
}

/** Produces entries of the write column family in two reused buffers, which is several times as fast as encoding each. */
export class Entries {
  readonly key: Uint8Array;
  readonly value: Uint8Array;

  constructor(commitTs: bigint, generation: number) {
    this.key = versionedKey(txnDataKey(Buffer.from(keyOf(0))), commitTs);
    const shortValue = newValue(0, generation);
    this.value = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: commitTs - 1n, shortValue }).slice();
  }

  moveTo(record: number): void {
    const { key, value } = this;
    const valueAt = value.length - VALUE_BYTES;
    for (let i = KEY_BYTES - 1, rest = record; i >= 4; i--, rest = Math.floor(rest / 10)) {
      // The encoded key has a prefix byte, and a marker after every eight bytes.
      key[1 + i + (i >> 3)] = 0x30 + (rest % 10);
      value[valueAt + i] = 0x30 + (rest % 10);
    }
    const from = below(NOISE.length - VALUE_BYTES);
    for (let i = KEY_BYTES + 1; i < VALUE_BYTES / 2; i++) value[valueAt + i] = NOISE[from + i] as number;
  }
}

export interface Layout {
  readonly records: number;
  readonly fileBytes: number;
  /** The first layer is committed at this timestamp, and the other layers shortly after it. */
  readonly commitTs: bigint;
}

/** Adds all layers to the engine of a stopped store. Returns the size of the first, which is that of the compacted data. */
export async function ingestLayers(dataDir: string, layout: Layout): Promise<number> {
  const { disk, tasks, helpers } = createNodeEnv({ log: silentLogger });
  const options = { directory: join(dataDir, 'db'), disk, tasks, helpers, mirroredFamily: CF.raft };
  const engine = await LsmEngine.open({ ...options, automaticCompaction: false });
  const sizes: number[] = [];
  try {
    for (const generation of LAYERS.keys()) {
      const files = [...writeLayer(dataDir, layout, generation)];
      await engine.ingest(files);
      for (const { path } of files) rmSync(path);
      sizes.push(files.reduce((sum, { checked }) => sum + (checked?.sizeBytes ?? 0), 0));
    }
  } finally {
    await engine.close();
  }
  return sizes[0] as number;
}

function* writeLayer(
  directory: string,
  { records, fileBytes, commitTs }: Layout,
  generation: number,
): Generator<ExternalSst> {
  const { every, compression } = LAYERS[generation] as (typeof LAYERS)[number];
  const policy = mvccPolicy.create({ api: 'V1', nowSeconds: 0, safePoint: 0n });
  const entries = new Entries(commitTs + 2n * BigInt(generation), generation);
  for (let record = 0; record < records;) {
    const path = join(directory, `layer-${generation}-${record}.sst`);
    const builder = new SstBuilder(CF.write, {
      blockBytes: 16 * 1024,
      restartInterval: 16,
      bloomBitsPerKey: 10,
      versioned: true,
      compression,
      compressionLevel: 1,
      sampleEveryBytes: fileBytes / 16,
      collectors: policy.collectors?.(CF.write, false),
    });
    for (; record < records && builder.sizeBytes < fileBytes; record += every) {
      entries.moveTo(record);
      builder.put(entries.key, entries.key.length, entries.value);
    }
    const checked = builder.finish();
    writeFileSync(path, builder.drain());
    yield { cf: CF.write, path, checked };
  }
}
