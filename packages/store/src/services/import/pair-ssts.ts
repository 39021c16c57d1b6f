/**
 * ImportSST/Write and RawWrite turn sorted key-value pairs into SST files in the store's own encoding. A transactional
 * pair becomes a record in the write CF, with a long value in the default CF. A raw pair is encoded for the store's API
 * version. This corresponds to TiKV's `components/sst_importer/src/sst_writer.rs`.
 */

import { compareBytes, EMPTY_BYTES, ignoreFault } from '@tessera/base';
import {
  dataKey,
  encodeRawValue,
  encodeWriteRecord,
  keyModeOf,
  ShortPut,
  txnDataKey,
  V2_TOMBSTONE,
  versionedKey,
  WRITE_DEFAULTS,
} from '@tessera/codec';
import { WRONG_KEY_MODE } from '@tessera/codec/error-texts';
import { ExternalTableWriter } from '@tessera/engine';
import type { Disk, WorkClass } from '@tessera/env';
import { type Pair, Pair_OP, type RawWriteBatch, SSTMeta, type WriteBatch } from '@tessera/proto/import_sstpb';
import type { StorageApi } from '@tessera/storage';
import { ImportError } from './import-error.ts';
import { columnFamilyOf, type ImportFiles, type NewTable } from './import-files.ts';
import type { SstValidator } from './sst-validation.ts';

/** Longer values are stored in the default CF. */
const SHORT_VALUE_BYTES = 255;
/** Finished blocks are written to disk once they reach this size. */
const WRITE_BYTES = 1024 * 1024;

/** The pairs that are encoded between two yields, in about half a millisecond. */
const STEP_PAIRS = 256;

async function inSteps(pairs: readonly Pair[], work: WorkClass, each: (pair: Pair) => void): Promise<void> {
  for (let first = 0; first < pairs.length; first += STEP_PAIRS) {
    await work.yield();
    for (const pair of pairs.slice(first, first + STEP_PAIRS)) each(pair);
  }
}

/** The SST file of one column family. */
class CfSst {
  readonly meta: SSTMeta;
  readonly #options: PairTablesOptions;
  #table: NewTable | undefined;
  #writer: ExternalTableWriter | undefined;
  #last: Uint8Array = EMPTY_BYTES;
  #writtenBytes = 0;

  constructor(options: PairTablesOptions, meta: SSTMeta, cfName: string) {
    this.#options = options;
    this.meta = SSTMeta.decode(SSTMeta.encode({ ...meta, cfName }));
    this.meta.totalKvs = 0;
    this.meta.totalBytes = 0;
  }

  async begin(): Promise<void> {
    const { disk, files } = this.#options;
    this.#table = await files.create(this.meta);
    try {
      this.#writer = await ExternalTableWriter.create(disk, this.#table.path, columnFamilyOf(this.meta));
    } catch (error) {
      await this.#table.discard();
      throw error;
    }
  }

  /** The writer retains `key`. `value` is only borrowed for the call. */
  put(key: Uint8Array, value: Uint8Array): void {
    this.#follow(key);
    this.#writer?.add(key, value);
    this.meta.totalBytes += key.length + value.length;
  }

  delete(key: Uint8Array): void {
    this.#follow(key);
    this.#writer?.delete(key);
    this.meta.totalBytes += key.length;
  }

  #follow(key: Uint8Array): void {
    if (this.#last.length > 0 && compareBytes(this.#last, key) >= 0) {
      throw new ImportError('Keys must be added in strict ascending order.');
    }
    this.#last = key;
    this.meta.totalKvs++;
  }

  async write(): Promise<void> {
    const writer = this.#writer;
    if (writer === undefined || writer.sizeBytes - this.#writtenBytes < WRITE_BYTES) return;
    await writer.write();
    this.#writtenBytes = writer.sizeBytes;
  }

  /** Returns false if the file would be empty. */
  async finish(): Promise<boolean> {
    if (this.meta.totalKvs === 0) {
      await this.discard();
      return false;
    }
    await this.#writer?.finish({ sync: true });
    this.meta.length = this.#writer?.sizeBytes ?? 0;
    await this.#table?.keep(await this.#options.validator.validateFile(this.#table.path, columnFamilyOf(this.meta)));
    return true;
  }

  async discard(): Promise<void> {
    await this.#writer?.close().catch(ignoreFault);
    await this.#table?.discard();
  }
}

export interface PairTables<Batch> {
  write(batch: Batch): Promise<void>;
  /** Returns the files that can now be ingested. */
  finish(): Promise<SSTMeta[]>;
  discard(): Promise<void>;
}

export interface PairTablesOptions {
  readonly disk: Disk;
  readonly files: ImportFiles;
  readonly validator: SstValidator;
  readonly api: StorageApi;
  readonly work: WorkClass;
  readonly wallMs: () => number;
}

export class TxnTables implements PairTables<WriteBatch> {
  readonly #api: StorageApi;
  readonly #work: WorkClass;
  readonly #long: CfSst;
  readonly #records: CfSst;
  readonly #txnSource: number;

  private constructor(options: PairTablesOptions, meta: SSTMeta, txnSource: number) {
    this.#api = options.api;
    this.#work = options.work;
    this.#txnSource = txnSource;
    this.#long = new CfSst(options, meta, 'default');
    this.#records = new CfSst(options, meta, 'write');
  }

  static async open(options: PairTablesOptions, meta: SSTMeta, txnSource: number): Promise<TxnTables> {
    const tables = new TxnTables(options, meta, txnSource);
    await tables.#long.begin();
    await tables.#records.begin().catch(async (error) => {
      await tables.#long.discard();
      throw error;
    });
    return tables;
  }

  async write({ commitTs, pairs }: WriteBatch): Promise<void> {
    if (commitTs === 0n) throw new ImportError('bad format invalid commit-ts 0');
    const fields = { ...WRITE_DEFAULTS, startTs: commitTs, txnSource: this.#txnSource };
    const removed = encodeWriteRecord({ ...fields, kind: 'delete' }).slice();
    const short = this.#txnSource === 0 ? new ShortPut(commitTs) : undefined;
    const isLong = short?.withoutValue ?? encodeWriteRecord({ ...fields, kind: 'put' }).slice();
    await inSteps(pairs, this.#work, ({ key, value, op }) => {
      if (this.#api === 'V2') checkMode(key, ['txn', 'tidb'], 'Txn');
      const version = versionedKey(txnDataKey(key), commitTs);
      if (op === Pair_OP.Delete) this.#records.put(version, removed);
      else if (value.length > SHORT_VALUE_BYTES) {
        this.#long.put(version, value);
        this.#records.put(version, isLong);
      } else {
        const record = short?.bytes.subarray(0, short.set(value));
        this.#records.put(version, record ?? encodeWriteRecord({ ...fields, kind: 'put', shortValue: value }));
      }
    });
    await this.#long.write();
    await this.#records.write();
  }

  async finish(): Promise<SSTMeta[]> {
    const metas: SSTMeta[] = [];
    for (const table of [this.#long, this.#records]) if (await table.finish()) metas.push(table.meta);
    return metas;
  }

  async discard(): Promise<void> {
    await this.#long.discard();
    await this.#records.discard();
  }
}

export class RawTables implements PairTables<RawWriteBatch> {
  readonly #options: PairTablesOptions;
  readonly #table: CfSst;

  private constructor(options: PairTablesOptions, meta: SSTMeta) {
    this.#options = options;
    this.#table = new CfSst(options, meta, 'default');
  }

  static async open(options: PairTablesOptions, meta: SSTMeta): Promise<RawTables> {
    const tables = new RawTables(options, meta);
    await tables.#table.begin();
    return tables;
  }

  async write({ ttl, ts, pairs }: RawWriteBatch): Promise<void> {
    const { api, work, wallMs } = this.#options;
    if (ttl > 0 && api === 'V1') throw new ImportError('ttl is not enabled');
    const expirySeconds = ttl === 0 ? 0 : Math.floor(wallMs() / 1000) + ttl;
    await inSteps(pairs, work, ({ key, value, op }) => {
      if (api === 'V2') checkMode(key, ['raw'], 'Raw');
      const stored = api === 'V2' ? versionedKey(txnDataKey(key), ts) : dataKey(key);
      if (op !== Pair_OP.Delete) this.#table.put(stored, encodeRawValue(api, value, expirySeconds));
      // In V2 a delete is a new version, because an engine tombstone would leave the older versions visible.
      else if (api === 'V2') this.#table.put(stored, V2_TOMBSTONE);
      else this.#table.delete(stored);
    });
    await this.#table.write();
  }

  async finish(): Promise<SSTMeta[]> {
    return (await this.#table.finish()) ? [this.#table.meta] : [];
  }

  async discard(): Promise<void> {
    await this.#table.discard();
  }
}

function checkMode(key: Uint8Array, allowed: readonly string[], writer: string): void {
  if (allowed.includes(keyModeOf(key))) return;
  throw new ImportError(`${WRONG_KEY_MODE.text}, writer: ${writer}, storage: V2`);
}
