/** Finds the data files of a server that are in plaintext or encrypted with a retired data key. */
import { SerialQueue } from '@tessera/base';
import type { Disk } from '@tessera/env';
import type { Encryption } from './encryption.ts';
import { ignoreInaccessible, readFileHeader } from './file-census.ts';

export interface PendingFile {
  readonly path: string;
  readonly sizeBytes: number;
  readonly isPlaintext: boolean;
}

export class PendingFiles {
  readonly #disk: Disk;
  readonly #encryption: Encryption;
  #found: readonly PendingFile[] = [];
  readonly #queue = new SerialQueue();
  /** The files that the last search found under the key `#keyId`. Their headers need not be read again. */
  #current = new Set<string>();
  #keyId: number | undefined;

  /** `disk` must be the underlying disk, which returns raw bytes. */
  constructor(disk: Disk, encryption: Encryption) {
    this.#disk = disk;
    this.#encryption = encryption;
  }

  /** The result of the last search. */
  get status(): { isEnabled: boolean; plaintextBytes: number; retiredKeyBytes: number } {
    const status = { isEnabled: this.#encryption.currentKeyId !== undefined, plaintextBytes: 0, retiredKeyBytes: 0 };
    for (const file of this.#found) status[file.isPlaintext ? 'plaintextBytes' : 'retiredKeyBytes'] += file.sizeBytes;
    return status;
  }

  /** Searches the given files and directories, which need not exist. Without encryption, no file is pending. */
  find(roots: readonly string[]): Promise<readonly PendingFile[]> {
    return this.#queue.run(() => this.#find(roots));
  }

  async #find(roots: readonly string[]): Promise<readonly PendingFile[]> {
    const keyId = this.#encryption.currentKeyId;
    if (keyId === undefined) return [];
    const found: PendingFile[] = [];
    const current = new Set<string>();
    const visit = async (path: string): Promise<void> => {
      if (keyId === this.#keyId && this.#current.has(path)) return void current.add(path);
      const stat = await this.#disk.stat(path);
      if (stat?.directory) {
        for (const name of await this.#disk.list(path)) await visit(`${path}/${name}`).catch(ignoreInaccessible);
      } else if (stat !== undefined && stat.sizeBytes > 0) {
        const header = await readFileHeader(this.#disk, path);
        if (header !== undefined && header.keyId >= keyId) current.add(path);
        else found.push({ path, sizeBytes: stat.sizeBytes, isPlaintext: header === undefined });
      }
    };
    for (const root of roots) await visit(root).catch(ignoreInaccessible);
    [this.#keyId, this.#current, this.#found] = [keyId, current, found];
    return found;
  }
}
