/**
 * Encodes sorted key-value pairs as the SST files of one region. A transactional pair becomes a record in the write CF,
 * with a long value in the default CF. A raw pair is encoded for the stores' API version. The files are built once for
 * all replicas, in a format that RocksDB can ingest too.
 */
import { crc32, EMPTY_BYTES, keepCompiled, type PieceMemory } from '@tessera/base';
import {
  DATA_PREFIX,
  encodedBytesLength,
  encodeRawValue,
  type RawApi,
  SHORT_VALUE_BYTES_MAX,
  ShortPut,
  TIMESTAMP_BYTES,
  writeEncodedBytes,
  writeU64Desc,
} from '@tessera/codec';
import { CF, type ColumnFamily, RangeIndex, SstBuilder } from '@tessera/engine';
import type { Tasks } from '@tessera/env';

/**
 * The settings of the engine's lower levels, without compression. Compactions compress the data later, in the
 * background.
 */
const TABLE = {
  blockBytes: 16 * 1024,
  restartInterval: 16,
  bloomBitsPerKey: 10,
  compression: 'none',
  forRocksDb: true,
  sampleEveryBytes: Number.MAX_SAFE_INTEGER,
} as const;
/**
 * The target size of a file. A store validates a file of this size in memory, and its compactions produce files of the
 * same size.
 */
const TABLE_BYTES = 8 * 1024 * 1024;
/** Files are built in chunks of this size, which take a fraction of a millisecond. The event loop runs between them. */
const PIECE_BYTES = 256 * 1024;
/** A chunk ends at a block boundary, so it can exceed its target size. */
export const PIECE_BYTES_MAX: number = PIECE_BYTES + 64 * 1024;

export interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface FinishedTable {
  readonly cfName: string;
  readonly pieces: readonly Uint8Array[];
  readonly crc32: number;
  readonly sizeBytes: number;
  readonly pairs: number;
  readonly pairBytes: number;
}

/** The consecutive SST files of one column family. */
class CfSsts {
  readonly #cf: ColumnFamily;
  readonly #cfName: string;
  readonly #memory: PieceMemory;
  readonly #finished: FinishedTable[] = [];
  #current: GrowingTable;

  constructor(cf: ColumnFamily, cfName: string, memory: PieceMemory) {
    this.#cf = cf;
    this.#cfName = cfName;
    this.#memory = memory;
    this.#current = new GrowingTable(cf, cfName, memory);
  }

  /** HOT. */
  put(key: RowKey, value: Uint8Array): void {
    if (this.#current.isFull) {
      this.#end();
      this.#current = new GrowingTable(this.#cf, this.#cfName, this.#memory);
    }
    this.#current.put(key, value);
  }

  #end(): void {
    const table = this.#current.finish();
    if (table !== undefined) this.#finished.push(table);
  }

  finish(): readonly FinishedTable[] {
    this.#end();
    return this.#finished.splice(0);
  }
}

class GrowingTable {
  isFull = false;
  readonly #cfName: string;
  readonly #memory: PieceMemory;
  readonly #builder: SstBuilder;
  readonly #pieces: Uint8Array[] = [];
  #crc32 = 0;
  #pairs = 0;
  #pairBytes = 0;

  constructor(cf: ColumnFamily, cfName: string, memory: PieceMemory) {
    this.#cfName = cfName;
    this.#memory = memory;
    // A TiKV store that ingests the file needs the range index to estimate the region's size and to split it.
    this.#builder = new SstBuilder(cf, { ...TABLE, versioned: cf === CF.write, collectors: [new RangeIndex()] });
    this.#builder.take(memory.room());
  }

  /** HOT. */
  put({ bytes, length }: RowKey, value: Uint8Array): void {
    this.#builder.put(bytes, length, value);
    this.#pairs++;
    this.#pairBytes += length + value.length;
    if (this.#builder.readyBytes >= PIECE_BYTES) this.#cut(this.#memory.room());
  }

  #cut(next: Uint8Array): void {
    const piece = this.#builder.take(next);
    this.#crc32 = crc32(piece, this.#crc32);
    this.#pieces.push(piece);
    this.isFull = this.#builder.sizeBytes >= TABLE_BYTES;
  }

  /** Returns undefined if the file would be empty. */
  finish(): FinishedTable | undefined {
    if (this.#builder.empty) {
      this.#memory.free([this.#builder.take(EMPTY_BYTES)]);
      return undefined;
    }
    this.#builder.finish();
    this.#cut(EMPTY_BYTES);
    return {
      cfName: this.#cfName,
      pieces: this.#pieces.splice(0),
      crc32: this.#crc32,
      sizeBytes: this.#builder.sizeBytes,
      pairs: this.#pairs,
      pairBytes: this.#pairBytes,
    };
  }
}

interface RawForm {
  readonly kind: 'raw';
  readonly api: RawApi;
  readonly ts: bigint;
  readonly expirySeconds: number;
}

/** How the stores encode key-value pairs. */
export type PairForm = { readonly kind: 'txn'; readonly commitTs: bigint } | RawForm;

/** Encodes `sorted[from, to)`, whose keys must be unique and include the keyspace prefix. */
export async function tablesOf(
  sorted: readonly Pair[],
  from: number,
  to: number,
  form: PairForm,
  memory: PieceMemory,
  tasks: Tasks,
): Promise<FinishedTable[]> {
  const rows = form.kind === 'txn' ? new TxnRows(form.commitTs, memory) : new RawRows(form, memory);
  for (let at = from, bytes = 0; at < to; at++) {
    const { key, value } = sorted[at] as Pair;
    rows.add(key, value);
    bytes += key.length + value.length;
    if (bytes < PIECE_BYTES) continue;
    bytes = 0;
    await tasks.background.yield();
  }
  const finished = rows.tables.flatMap((tables) => tables.finish());
  keepCompiled(rows);
  return finished;
}

/** HOT: a data key in a reused buffer. The builder reads faster from a buffer that it has seen before. */
class RowKey {
  bytes = new Uint8Array(1024).fill(DATA_PREFIX, 0, 1);
  length = 0;

  #reserve(length: number): void {
    if (length > this.bytes.length) this.bytes = new Uint8Array(length * 2).fill(DATA_PREFIX, 0, 1);
  }

  plain(key: Uint8Array): void {
    this.length = 1 + key.length;
    this.#reserve(this.length);
    const { bytes } = this;
    for (let i = 0; i < key.length; i++) bytes[i + 1] = key[i] as number;
  }

  versioned(key: Uint8Array, ts: bigint): void {
    this.length = 1 + encodedBytesLength(key.length) + TIMESTAMP_BYTES;
    this.#reserve(this.length);
    writeU64Desc(this.bytes, writeEncodedBytes(this.bytes, 1, key), ts);
  }
}

class TxnRows {
  readonly tables: readonly [values: CfSsts, records: CfSsts];
  readonly #key = new RowKey();
  readonly #commitTs: bigint;
  readonly #short: ShortPut;

  constructor(commitTs: bigint, memory: PieceMemory) {
    this.tables = [new CfSsts(CF.default, 'default', memory), new CfSsts(CF.write, 'write', memory)];
    this.#commitTs = commitTs;
    this.#short = new ShortPut(commitTs);
  }

  add(key: Uint8Array, value: Uint8Array): void {
    this.#key.versioned(key, this.#commitTs);
    const [values, records] = this.tables;
    const isShort = value.length <= SHORT_VALUE_BYTES_MAX;
    if (!isShort) values.put(this.#key, value);
    const record = isShort ? this.#short.bytes.subarray(0, this.#short.set(value)) : this.#short.withoutValue;
    records.put(this.#key, record);
  }
}

class RawRows {
  readonly tables: readonly [CfSsts];
  readonly #key = new RowKey();
  readonly #form: RawForm;

  constructor(form: RawForm, memory: PieceMemory) {
    this.tables = [new CfSsts(CF.default, 'default', memory)];
    this.#form = form;
  }

  add(key: Uint8Array, value: Uint8Array): void {
    const { api, ts, expirySeconds } = this.#form;
    if (api === 'V2') this.#key.versioned(key, ts);
    else this.#key.plain(key);
    this.tables[0].put(this.#key, encodeRawValue(api, value, expirySeconds));
  }
}
