/** An immutable engine file that is opened on its first read. */
import { ignoreFault } from '@tessera/base';
import { DiskError, type DiskFile, isUnreadable } from '@tessera/env';
import { EngineError } from '../../kv-engine.ts';
import { corruption } from '../common/coding.ts';

type TableBytes = Pick<DiskFile, 'read' | 'readNow' | 'close'>;

/** The subset of `Disk` that readers of immutable files need. */
export interface TableFiles {
  open(path: string, mode: 'read'): Promise<TableBytes>;
}

export class LazyFile {
  readonly path: string;
  readonly #disk: TableFiles;
  #file: Promise<TableBytes> | undefined;
  /** The resolved value of {@link #file}. */
  #opened: TableBytes | undefined;

  constructor(disk: TableFiles, path: string) {
    this.#disk = disk;
    this.path = path;
  }

  /** Whether {@link readNow} may succeed. */
  get readsNow(): boolean {
    return this.#opened?.readNow !== undefined;
  }

  /** See `DiskFile.readNow`. */
  readNow(target: Uint8Array, offset: number): boolean {
    return this.#opened?.readNow?.(target, offset) ?? false;
  }

  /** Like `DiskFile.read`, but rejects with an EngineError that contains the path. */
  async read(target: Uint8Array, offset: number): Promise<number> {
    this.#file ??= this.#disk.open(this.path, 'read');
    let file: TableBytes;
    try {
      file = await this.#file;
      this.#opened = file;
    } catch (cause) {
      // The next read retries, because running out of file descriptors is temporary.
      this.#file = undefined;
      throw this.#failure(`cannot open ${this.path}`, 0, cause);
    }
    try {
      return await file.read(target, offset);
    } catch (cause) {
      throw this.#failure(`cannot read ${this.path} at ${offset}`, offset, cause);
    }
  }

  #failure(what: string, offset: number, cause: unknown): EngineError {
    if (isUnreadable(cause)) return corruption(this.path, offset, `the disk failed a read (${cause.errno})`);
    const isMissing = cause instanceof DiskError && cause.errno === 'ENOENT';
    if (!isMissing) return new EngineError('KV:Engine:Io', what, { cause });
    const details = { file: this.path, offset: 0 };
    return new EngineError('KV:Engine:Corruption', `${this.path}: the file is missing`, { cause, details });
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    this.#opened = undefined;
    await (await file?.catch(ignoreFault))?.close();
  }
}
