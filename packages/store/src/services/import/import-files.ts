/**
 * The SST files that clients have sent for a later ingestion. They are stored in `{data-dir}/import` under TiKV's
 * names:
 *
 *   .temp/NAME   being written; removed at the next start
 *   NAME         validated and synced; kept until it has been ingested or is cleaned up
 *   NAME = uuid_region_confVer_version_cf_2.sst
 *
 * A file is read again before it is used, because it may have been corrupted on disk since it was validated.
 */

import { assert, type Logger, reportUnexpected, TesseraError, toHex } from '@tessera/base';
import { UPLOAD_EXISTS } from '@tessera/codec/error-texts';
import { type ColumnFamily, columnFamilyByName, type ExternalSst } from '@tessera/engine';
import { type Disk, makeOwnDirectory } from '@tessera/env';
import { SSTMeta } from '@tessera/proto/import_sstpb';
import type { ImportedTables } from '@tessera/raftstore';
import { ImportError } from './import-error.ts';
import { corruptFile, fileCrc32, type SstValidator, type ValidatedSst } from './sst-validation.ts';

const TEMPORARY = '.temp';
const SUFFIX = '.sst';
/** The suffix of file names since TiKV 6.5. Older names have none. */
const NAME_VERSION = 2;
const UUID_BYTES = 16;

/** An SST file that is being written. */
export interface NewTable {
  readonly path: string;
  /** Makes the file available for ingestion. It must be complete, synced and validated. */
  keep(validated: ValidatedSst): Promise<void>;
  /** Removes the file unless it was kept. Never rejects. */
  discard(): Promise<void>;
}

export interface KeptTable {
  readonly meta: SSTMeta;
  readonly modifiedMs: number;
}

export function columnFamilyOf({ cfName }: SSTMeta): ColumnFamily {
  return columnFamilyByName(cfName) ?? 0;
}

export function tableFileName(meta: SSTMeta, version = NAME_VERSION): string {
  if (meta.uuid.length !== UUID_BYTES) throw new ImportError(`invalid uuid of ${meta.uuid.length} bytes`);
  const cf = meta.cfName === '' ? 'default' : meta.cfName;
  if (cf !== 'default' && cf !== 'write') throw new ImportError(`invalid cf name ${cf}`);
  const uuid = toHex(meta.uuid).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/i, '$1-$2-$3-$4-$5');
  const { confVer = 0, version: split = 0 } = meta.regionEpoch ?? {};
  const name = `${uuid.toLowerCase()}_${meta.regionId}_${confVer}_${split}_${cf}`;
  return version === 1 ? `${name}${SUFFIX}` : `${name}_${version}${SUFFIX}`;
}

/** Returns undefined if `name` is not the name of an imported SST file. */
function metaOfFile(name: string): SSTMeta | undefined {
  const match = /^([0-9a-f-]{36})_(\d+)_(\d+)_(\d+)_(default|write)(_\d+)?\.sst$/.exec(name);
  if (match === null) return undefined;
  const [, uuid = '', regionId, confVer, version, cfName = ''] = match;
  const meta = new SSTMeta();
  meta.uuid = Uint8Array.from(uuid.replaceAll('-', '').match(/../g) ?? [], (byte) => Number.parseInt(byte, 16));
  meta.regionId = Number(regionId);
  meta.cfName = cfName;
  const epoch = { confVer: Number(confVer), version: Number(version) };
  return SSTMeta.decode(SSTMeta.encode({ ...meta, regionEpoch: epoch }));
}

export class ImportFiles implements ImportedTables {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #log: Logger;
  /** The names of the files in `.temp`. */
  readonly #writing = new Set<string>();
  /** The files that this process has validated, by name. */
  readonly #validated = new Map<string, ValidatedSst>();
  /** The files of Ingest requests that are in progress. They must not be removed or replaced. */
  readonly #pinned = new Set<string>();
  /** The files that an applied raft entry refers to. They are removed once the applied index is durable. */
  readonly #ingested = new Set<string>();
  /** The files that are being removed. */
  readonly #removing = new Set<string>();
  #closed = false;

  private constructor(disk: Disk, directory: string, log: Logger) {
    this.#disk = disk;
    this.#directory = directory;
    this.#log = log;
  }

  static async open(disk: Disk, directory: string, log: Logger): Promise<ImportFiles> {
    const temporary = `${directory}/${TEMPORARY}`;
    await makeOwnDirectory(disk, directory);
    // Every start empties this directory, so it need not be durable.
    await disk.makeDirectory(temporary);
    for (const name of await disk.list(temporary)) await disk.remove(`${temporary}/${name}`);
    return new ImportFiles(disk, directory, log);
  }

  /** Stops removing files, because another process may take over the directory. */
  close(): void {
    this.#closed = true;
  }

  /** Rejects if the file exists or is being written. With `replace`, an unused file of the same name is replaced. */
  async create(meta: SSTMeta, { replace = false } = {}): Promise<NewTable> {
    const name = tableFileName(meta);
    const path = `${this.#directory}/${TEMPORARY}/${name}`;
    const kept = `${this.#directory}/${name}`;
    if (this.#writing.has(name)) throw new ImportError(`File "${path}" ${UPLOAD_EXISTS.text}`);
    this.#writing.add(name);
    try {
      const isInUse = this.#pinned.has(name) || this.#ingested.has(name) || this.#removing.has(name);
      if (isInUse || (!replace && (await this.#disk.stat(kept)) !== undefined)) {
        throw new ImportError(`File "${kept}" ${UPLOAD_EXISTS.text}`);
      }
    } catch (error) {
      this.#writing.delete(name);
      throw error;
    }
    let isOpen = true;
    return {
      path,
      keep: async (validated) => {
        assert(isOpen && this.#writing.has(name), 'an uploaded file is kept once, and not after it was discarded');
        // The file that is being replaced may have come into use meanwhile.
        if (this.#pinned.has(name) || this.#ingested.has(name)) {
          throw new ImportError(`File "${kept}" ${UPLOAD_EXISTS.text}`);
        }
        await this.#disk.rename(path, kept);
        this.#validated.set(name, validated);
        await this.#disk.syncDirectory(this.#directory);
        isOpen = false;
        this.#writing.delete(name);
      },
      discard: async () => {
        if (!isOpen) return;
        isOpen = false;
        await this.#unlink(path);
        this.#writing.delete(name);
      },
    };
  }

  /** Protects the files from removal until the result is disposed. Returns undefined if one is pinned already. */
  pin(metas: readonly SSTMeta[]): Disposable | undefined {
    const names = metas.map((meta) => tableFileName(meta));
    if (names.some((name) => this.#pinned.has(name))) return undefined;
    for (const name of names) this.#pinned.add(name);
    return {
      [Symbol.dispose]: () => {
        for (const name of names) this.#pinned.delete(name);
      },
    };
  }

  /** Whether a raft entry has used the file. It is about to be removed, so no further entry may refer to it. */
  wasIngested(meta: SSTMeta): boolean {
    return this.#ingested.has(tableFileName(meta));
  }

  /**
   * Verifies a pinned file before its ingestion is proposed. Returns undefined if it is missing or was ingested before.
   * A corrupt file is removed, so that the client can send it again, and the call rejects.
   */
  async verify(meta: SSTMeta, validator: SstValidator): Promise<ValidatedSst | undefined> {
    const name = tableFileName(meta);
    if (this.#ingested.has(name) || this.#removing.has(name) || this.#writing.has(name)) return undefined;
    const path = await this.#find(meta);
    if (path === undefined) return undefined;
    try {
      const unchanged = await this.#unchanged(name, path);
      if (unchanged !== undefined) return unchanged;
      const validated = await validator.validateFile(path, columnFamilyOf(meta));
      this.#validated.set(name, validated);
      return validated;
    } catch (error) {
      if (error instanceof ImportError && !this.#ingested.has(name)) await this.#remove(meta);
      throw error;
    }
  }

  /**
   * Called when a committed entry is applied. A rejection makes the replica request a snapshot from its leader. A file
   * from before a restart has no summary, and the engine then verifies all of it.
   */
  async locate(meta: SSTMeta): Promise<ExternalSst> {
    const name = tableFileName(meta);
    this.#ingested.add(name);
    const path = this.#removing.has(name) ? undefined : await this.#find(meta);
    if (path === undefined) {
      this.#ingested.delete(name);
      throw new ImportError(`the SST file ${name} is missing on this store`);
    }
    return { cf: columnFamilyOf(meta), path, checked: (await this.#unchanged(name, path))?.summary };
  }

  /** Returns the result of this process's validation of a file, and rejects if the file has changed since. */
  async #unchanged(name: string, path: string): Promise<ValidatedSst | undefined> {
    const validated = this.#validated.get(name);
    if (validated === undefined) return undefined;
    const found = await fileCrc32(this.#disk, path);
    if (found !== validated.crc32) throw corruptFile(path, `crc32 ${found}, expect ${validated.crc32}`);
    return validated;
  }

  async #find(meta: SSTMeta): Promise<string | undefined> {
    for (const version of [NAME_VERSION, 1]) {
      const path = `${this.#directory}/${tableFileName(meta, version)}`;
      if ((await this.#disk.stat(path)) !== undefined) return path;
    }
    return undefined;
  }

  release(metas: readonly SSTMeta[]): void {
    for (const meta of metas)
      void this.#remove(meta).catch((error: unknown) => reportUnexpected(this.#log, error, TesseraError));
  }

  async list(): Promise<KeptTable[]> {
    const tables: KeptTable[] = [];
    for (const name of await this.#disk.list(this.#directory)) {
      const meta = metaOfFile(name);
      const stat = meta === undefined ? undefined : await this.#disk.stat(`${this.#directory}/${name}`);
      if (meta !== undefined && stat !== undefined) tables.push({ meta, modifiedMs: stat.modifiedMs });
    }
    return tables;
  }

  /** Removes the file unless it is being written, proposed or ingested. */
  async removeUnused(meta: SSTMeta): Promise<void> {
    const name = tableFileName(meta);
    if (!this.#pinned.has(name) && !this.#ingested.has(name) && !this.#writing.has(name)) await this.#remove(meta);
  }

  async #remove(meta: SSTMeta): Promise<void> {
    const name = tableFileName(meta);
    if (this.#removing.has(name)) return;
    this.#removing.add(name);
    try {
      const path = await this.#find(meta);
      if (path !== undefined) await this.#unlink(path);
    } finally {
      this.#validated.delete(name);
      this.#ingested.delete(name);
      this.#removing.delete(name);
    }
  }

  async #unlink(path: string): Promise<void> {
    if (this.#closed) return;
    try {
      if ((await this.#disk.stat(path)) !== undefined) await this.#disk.remove(path);
    } catch (error) {
      this.#log.warn?.('failed to remove an imported SST file', { path, error });
    }
  }
}
