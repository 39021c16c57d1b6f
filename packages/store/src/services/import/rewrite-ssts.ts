/**
 * Rewrites downloaded SST files for a region. It runs on a helper thread, because it decodes and compresses every
 * entry.
 */

import { compareBytes, concatBytes, EMPTY_BYTES } from '@tessera/base';
import { dataKey, decodeWriteRecord, TIMESTAMP_BYTES, versionedKey } from '@tessera/codec';
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import {
  BATCH_DELETE,
  BatchCursor,
  columnFamilyByName,
  type ExternalSst,
  ExternalTableWriter,
  readExternalTable,
} from '@tessera/engine';
import type { Job, JobContext } from '@tessera/env';
import { DownloadRequest, type RangeInit } from '@tessera/proto/import_sstpb';
import { ImportError } from './import-error.ts';
import { isRemovedRecord, MergedTables } from './merged-ssts.ts';
import { Rewrite } from './rewrite.ts';

const READ_BYTES = 1024 * 1024;

export interface Rewriting {
  /**
   * `one` rewrites one file and `all` merges several. `latest` keeps the newest versions, with long values in a second
   * output.
   */
  readonly way: 'one' | 'all' | 'latest';
  readonly tables: readonly ExternalSst[];
  readonly outputs: readonly ExternalSst[];
}

export interface Rewritten {
  /** The first and last key, without the data prefix. */
  readonly range: RangeInit;
  /** The number of leading outputs that have entries. These files are complete and synced. */
  readonly tables: number;
}

export const job: Job<Rewriting & { readonly request: Uint8Array }, Rewritten | undefined> = {
  module: import.meta.url,
  async run({ way, tables, outputs, request }, context) {
    const writers: ExternalTableWriter[] = [];
    try {
      for (const { path, cf } of outputs) {
        writers.push(await ExternalTableWriter.create(context.disk, path, cf, { compression: 'zstd' }));
      }
      const merge = new Merge(context, new Rewrite(DownloadRequest.decode(request)), tables, writers);
      await merge[way]();
      return await merge.finish();
    } finally {
      for (const writer of writers) await writer.close();
    }
  },
};

class Merge {
  readonly #context: JobContext;
  readonly #rewrite: Rewrite;
  readonly #tables: readonly ExternalSst[];
  readonly #writers: readonly ExternalTableWriter[];
  #first: Uint8Array | undefined;
  #last: Uint8Array = EMPTY_BYTES;
  #values = 0;

  constructor(
    context: JobContext,
    rewrite: Rewrite,
    tables: readonly ExternalSst[],
    writers: readonly ExternalTableWriter[],
  ) {
    this.#context = context;
    this.#rewrite = rewrite;
    this.#tables = tables;
    this.#writers = writers;
  }

  async one(): Promise<void> {
    const [writer] = this.#writers as [ExternalTableWriter];
    const [table] = this.#tables as [ExternalSst];
    await readExternalTable(this.#context.disk, table, READ_BYTES, async (rows) => {
      this.#checkWanted();
      const cursor = new BatchCursor(rows.encoded());
      while (cursor.next()) {
        const { bytes, keyStart, keyEnd, valueStart, valueEnd } = cursor;
        const key = bytes.subarray(keyStart + 1, keyEnd);
        if (!this.#rewrite.takes(key) || isRemovedRecord(table, cursor.kind, valueEnd - valueStart)) continue;
        const moved = this.#rewrite.keyOf(key);
        if (cursor.kind === BATCH_DELETE) writer.delete(moved);
        else writer.add(moved, this.#rewrite.valueOf(bytes.subarray(valueStart, valueEnd)));
        this.#first ??= moved.subarray(1);
        this.#last = moved.subarray(1);
      }
      await writer.write();
    });
  }

  async all(): Promise<void> {
    const [writer] = this.#writers as [ExternalTableWriter];
    const rows = new MergedTables(this.#context.disk, this.#tables);
    try {
      while (await rows.next()) {
        this.#checkWanted();
        if (!this.#rewrite.takes(rows.key)) continue;
        const key = this.#rewrite.keyOf(rows.key);
        if (rows.isDelete) writer.delete(key);
        else writer.add(key, this.#rewrite.valueOf(rows.value));
        this.#note(key);
        await writer.write();
      }
    } finally {
      await rows.close();
    }
  }

  async latest(): Promise<void> {
    const [writes, defaults] = this.#writers as [ExternalTableWriter, ExternalTableWriter];
    const { disk } = this.#context;
    const records = new MergedTables(
      disk,
      this.#tables.filter(({ cf }) => cf === columnFamilyByName('write')),
    );
    const values = new MergedTables(
      disk,
      this.#tables.filter(({ cf }) => cf !== columnFamilyByName('write')),
    );
    /** The last key whose newest version has been written. */
    let done: Uint8Array | undefined;
    let hasValue = await values.next();
    try {
      while (await records.next()) {
        this.#checkWanted();
        const user = records.key.subarray(0, -TIMESTAMP_BYTES);
        if (records.isDelete || (done !== undefined && compareBytes(user, done) === 0)) continue;
        if (!this.#rewrite.takes(records.key)) continue;
        const { kind, shortValue, startTs } = decodeWriteRecord(records.value);
        if (kind !== 'put' && kind !== 'delete') continue;
        done = user.slice();
        const key = this.#rewrite.keyOf(records.key);
        if (kind === 'put' && shortValue === undefined) {
          const wanted = versionedKey(dataKey(done), startTs).subarray(1);
          while (hasValue && compareBytes(values.key, wanted) < 0) hasValue = await values.next();
          if (!hasValue || compareBytes(values.key, wanted) !== 0) {
            throw new ImportError(`default value missing for a key at start_ts ${startTs}`);
          }
          const moved = versionedKey(key.subarray(0, -TIMESTAMP_BYTES), startTs);
          defaults.add(moved, values.value);
          this.#note(moved);
          this.#values++;
          await defaults.write();
        }
        writes.add(key, records.value);
        this.#note(key);
        await writes.write();
      }
    } finally {
      await records.close();
      await values.close();
    }
  }

  async finish(): Promise<Rewritten | undefined> {
    if (this.#first === undefined) return undefined;
    const written = this.#values === 0 ? this.#writers.slice(0, 1) : this.#writers;
    for (const writer of written) await writer.finish({ sync: true });
    return { range: { start: this.#first, end: this.#last }, tables: written.length };
  }

  #checkWanted(): void {
    if (this.#context.cancelled) throw new ImportError(STORE_IS_STOPPING.text);
  }

  #note(moved: Uint8Array): void {
    const key = moved.subarray(1);
    if (this.#first === undefined || compareBytes(key, this.#first) < 0) this.#first = concatBytes(key);
    if (compareBytes(key, this.#last) > 0) this.#last = concatBytes(key);
  }
}
