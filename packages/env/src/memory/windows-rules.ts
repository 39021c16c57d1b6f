/**
 * The restrictions of Windows' file systems, for {@link MemoryDisk}. They are those of the strictest configuration:
 * recent versions of NTFS can delete an open file, but FAT, exFAT and network shares keep its name until it is closed.
 *
 * - An open file cannot be deleted or replaced by a rename, and its directory cannot be renamed. The file itself can be
 *   renamed, because Node opens files with FILE_SHARE_DELETE.
 * - A file that is open only for reading cannot be synced.
 * - A name cannot contain reserved characters, or end with a period or a space.
 */
import { DiskError } from '../faults.ts';

const INVALID_NAME = /[<>:"|?*]|[. ]$/;

/** An open file. `key` is its normalized path, which follows renames. */
interface Handle {
  key: string;
}

export class WindowsRules {
  /** The message of every refusal, including those that the caller has ignored. */
  readonly violations: string[] = [];
  readonly #handles = new Set<Handle>();

  /** Registers an open file, and returns the function that unregisters it. */
  opened(key: string): () => void {
    const handle = { key };
    this.#handles.add(handle);
    return () => void this.#handles.delete(handle);
  }

  checkName(operation: string, path: string, name: string): void {
    if (INVALID_NAME.test(name)) this.refuse(operation, path, 'EINVAL');
  }

  checkClosed(operation: string, path: string, key: string): void {
    for (const handle of this.#handles) if (handle.key === key) this.refuse(operation, path, 'EPERM');
  }

  /** Checks a rename, and moves the handles of the renamed file. */
  rename(path: string, fromKey: string, toKey: string): void {
    this.checkClosed('rename', path, toKey);
    for (const { key } of this.#handles) if (key.startsWith(`${fromKey}/`)) this.refuse('rename', path, 'EPERM');
    for (const handle of this.#handles) if (handle.key === fromKey) handle.key = toKey;
  }

  refuse(operation: string, path: string, errno: string): never {
    const error = new DiskError(operation, path, errno);
    this.violations.push(error.message);
    throw error;
  }
}
