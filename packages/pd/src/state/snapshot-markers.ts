/**
 * Protects PD's snapshots from Jest. Jest takes every `X.snap` in a project for one of its own snapshots, and `jest -u`
 * deletes it unless `../X` exists. Each `pd/journal/X.snap` therefore gets an empty marker `pd/X`. Another suffix would
 * make the directory unreadable for released versions.
 */
import { basename, join } from 'node:path';
import { type Disk, DiskError, type DiskFile, DiskLayer, type OpenMode } from '@tessera/env';

const SUFFIX = '.snap';

export class SnapshotMarkers extends DiskLayer {
  readonly #plain: Disk;
  readonly #directory: string;

  /** `directory` is PD's data directory. Markers are created on `plain`, so that they need no encryption keys. */
  constructor(below: Disk, plain: Disk, directory: string) {
    super(below);
    this.#plain = plain;
    this.#directory = directory;
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.below.open(path, mode);
  }

  /** Marks the snapshots of older versions, and those whose markers a crash has lost. */
  async markExisting(): Promise<void> {
    for (const name of await this.below.list(join(this.#directory, 'journal'))) await this.#update(name, true);
  }

  override async rename(from: string, to: string): Promise<void> {
    await this.#update(to, true);
    await super.rename(from, to);
  }

  override async remove(path: string): Promise<void> {
    await super.remove(path);
    await this.#update(path, false);
  }

  async #update(path: string, exists: boolean): Promise<void> {
    if (!path.endsWith(SUFFIX)) return;
    const marker = join(this.#directory, basename(path, SUFFIX));
    try {
      await (exists ? (await this.#plain.open(marker, 'open-or-create')).close() : this.#plain.remove(marker));
    } catch (error) {
      // PD works without markers, for example on a full disk.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
