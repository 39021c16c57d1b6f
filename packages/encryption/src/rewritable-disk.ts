/**
 * A disk that can replace a file with a copy of itself, which the encrypted disk below writes with its current data key.
 * The file may be open and in use: operations wait during the replacement, and handles continue on the copy. All changes
 * to such a file must therefore go through this disk.
 *
 *   copy and sync  ->  block operations  ->  copy again if the file has changed  ->  rename  ->  reopen, unblock
 */
import { basename, dirname } from 'node:path';
import { ignoreFault, SerialQueue } from '@tessera/base';
import { DiskError, type DiskFile, DiskLayer, type FileStat, type OpenMode } from '@tessera/env';

const TEMPORARY = 'encrypting.tmp';
const CHUNK_BYTES = 256 * 1024;

interface Handle {
  path: string;
  readonly mode: 'read' | 'read-write';
  /** Undefined if a replacement has left it unknown which file is durable. */
  file: DiskFile | undefined;
}

export class RewritableDisk extends DiskLayer {
  readonly #handles = new Set<Handle>();
  readonly #running = new Set<Promise<unknown>>();
  #blocked: Promise<void> | undefined;
  #copying: { readonly path: string; hasChanged: boolean } | undefined;
  readonly #queue = new SerialQueue();

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.#run(mode === 'read' ? [] : [path], async () => {
      const file = await this.below.open(path, mode);
      const handle: Handle = { path, mode: mode === 'read' ? mode : 'read-write', file };
      this.#handles.add(handle);
      const use = <T>(isChange: boolean, operation: (current: DiskFile) => Promise<T>): Promise<T> =>
        this.#run(isChange ? [handle.path] : [], () =>
          handle.file === undefined ? Promise.reject(new DiskError('rewrite', path, 'EIO')) : operation(handle.file),
        );
      return {
        path: file.path,
        read: (target, position) => use(false, (current) => current.read(target, position)),
        write: (bytes, position) => use(true, (current) => current.write(bytes, position)),
        sync: () => use(false, (current) => current.sync()),
        truncate: (sizeBytes) => use(true, (current) => current.truncate(sizeBytes)),
        sizeBytes: () => use(false, (current) => current.sizeBytes()),
        close: () =>
          this.#run([], async () => {
            this.#handles.delete(handle);
            await handle.file?.close();
          }),
      };
    });
  }

  override readFile(path: string): Promise<Uint8Array> {
    return this.#run([], () => this.below.readFile(path));
  }

  override stat(path: string): Promise<FileStat | undefined> {
    return this.#run([], () => this.below.stat(path));
  }

  override list(path: string): Promise<string[]> {
    return this.#run([], async () =>
      (await this.below.list(path)).filter((name) => name !== TEMPORARY || this.#copying === undefined),
    );
  }

  override remove(path: string): Promise<void> {
    return this.#run([path], async () => {
      await this.below.remove(path);
      for (const handle of this.#handlesOf(path)) this.#handles.delete(handle);
    });
  }

  override rename(from: string, to: string): Promise<void> {
    return this.#run([from, to], async () => {
      await this.below.rename(from, to);
      for (const handle of this.#handlesOf(to)) this.#handles.delete(handle);
      for (const handle of this.#handlesOf(from)) handle.path = to;
    });
  }

  /**
   * Replaces the file atomically and durably, unless it has been removed. `path` must be spelled as its users spell it.
   * If the copy fails, the file stays as it is.
   */
  rewrite(path: string): Promise<void> {
    return this.#queue.run(() => this.#rewrite(path));
  }

  async #rewrite(path: string): Promise<void> {
    if (basename(path) === TEMPORARY) return await this.#removeIfPresent(path);
    const temporary = `${dirname(path)}/${TEMPORARY}`;
    const copying = { path, hasChanged: false };
    const unblocked = Promise.withResolvers<void>();
    this.#copying = copying;
    try {
      // A concurrent removal can make this attempt fail. Any other fault recurs in the second attempt.
      const isCopied = await this.#copy(path, temporary).catch(ignoreFault);
      this.#blocked = unblocked.promise;
      await Promise.allSettled(this.#running);
      if ((isCopied && !copying.hasChanged) || (await this.#copy(path, temporary)))
        await this.#replace(path, temporary);
    } finally {
      await this.#removeIfPresent(temporary).catch(ignoreFault);
      this.#copying = undefined;
      this.#blocked = undefined;
      unblocked.resolve();
    }
  }

  /** Returns false if the file does not exist. */
  async #copy(path: string, temporary: string): Promise<boolean> {
    await this.#removeIfPresent(temporary);
    if ((await this.below.stat(path)) === undefined) return false;
    await using files = new AsyncDisposableStack();
    const source = files.adopt(await this.below.open(path, 'read'), (file) => file.close());
    const target = files.adopt(await this.below.open(temporary, 'create'), (file) => file.close());
    const chunk = new Uint8Array(CHUNK_BYTES);
    for (let position = 0; ;) {
      const length = await source.read(chunk, position);
      if (length === 0) break;
      await target.write(chunk.subarray(0, length), position);
      position += length;
    }
    await target.sync();
    return true;
  }

  async #replace(path: string, temporary: string): Promise<void> {
    const handles = this.#handlesOf(path);
    // Windows cannot replace an open file.
    for (const handle of handles) {
      await handle.file?.close().catch(ignoreFault);
      handle.file = undefined;
    }
    try {
      await this.below.rename(temporary, path);
    } finally {
      // If this sync fails, a power loss could bring back the old file, so the handles must accept no more writes.
      await this.below.syncDirectory(dirname(path));
      for (const handle of handles) handle.file = await this.below.open(path, handle.mode);
    }
  }

  async #removeIfPresent(path: string): Promise<void> {
    if ((await this.below.stat(path)) !== undefined) await this.below.remove(path);
  }

  #handlesOf(path: string): Handle[] {
    return [...this.#handles].filter((handle) => handle.path === path);
  }

  async #run<T>(changedPaths: readonly string[], operation: () => Promise<T>): Promise<T> {
    while (this.#blocked !== undefined) await this.#blocked;
    const running = operation().finally(() => {
      this.#running.delete(running);
      if (this.#copying !== undefined && changedPaths.includes(this.#copying.path)) this.#copying.hasChanged = true;
    });
    this.#running.add(running);
    return await running;
  }
}
