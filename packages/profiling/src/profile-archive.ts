/**
 * Stores recent profiles as pprof files in a dedicated directory. The oldest files are deleted when the size limit is
 * exceeded. Nothing else depends on these files, so an I/O error only leaves a gap in the history.
 *
 *   1766416020000-cpu-60000-event-loop.pb.gz   start time (Unix ms), kind, duration (ms), thread
 */
import type { Disk } from '@tessera/env';

export type ProfileKind = 'cpu' | 'heap';

export interface ProfileEntry {
  readonly id: string;
  readonly kind: ProfileKind;
  /** The start time in Unix milliseconds. */
  readonly time: number;
  readonly durationMs: number;
  readonly thread: string;
}

const SUFFIX = '.pb.gz';
const ID = /^(\d{1,15})-(cpu|heap)-(\d{1,9})-([a-z][a-z0-9-]{0,40})$/;
/** No profiles are saved while the free disk space is less than this multiple of the size limit. */
const FREE_SPACE_FACTOR = 4;

function entryOf(id: string): ProfileEntry | undefined {
  const match = ID.exec(id);
  if (match === null) return undefined;
  const [, time, kind, durationMs, thread = ''] = match;
  return { id, kind: kind as ProfileKind, time: Number(time), durationMs: Number(durationMs), thread };
}

export class ProfileArchive {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #sizeMax: number;
  /** Oldest first. */
  #entries: (ProfileEntry & { readonly sizeBytes: number })[] = [];
  #sizeBytes = 0;

  private constructor(disk: Disk, directory: string, sizeMax: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#sizeMax = sizeMax;
  }

  static async open(disk: Disk, directory: string, sizeMax: number): Promise<ProfileArchive> {
    const archive = new ProfileArchive(disk, directory, sizeMax);
    await disk.makeDirectory(directory);
    for (const name of await disk.list(directory)) {
      const entry = name.endsWith(SUFFIX) ? entryOf(name.slice(0, -SUFFIX.length)) : undefined;
      if (entry === undefined) continue;
      const sizeBytes = (await disk.stat(`${directory}/${name}`))?.sizeBytes ?? 0;
      archive.#entries.push({ ...entry, sizeBytes });
      archive.#sizeBytes += sizeBytes;
    }
    archive.#entries.sort((a, b) => a.time - b.time);
    return archive;
  }

  /** Lists the profiles, newest first. */
  list(): readonly ProfileEntry[] {
    return this.#entries
      .map(({ id, kind, time, durationMs, thread }) => ({ id, kind, time, durationMs, thread }))
      .reverse();
  }

  /** Returns undefined if no profile has this ID. */
  async read(id: string): Promise<Uint8Array | undefined> {
    if (!this.#entries.some((entry) => entry.id === id)) return undefined;
    return await this.#disk.readFile(this.#path(id));
  }

  async add(entry: Omit<ProfileEntry, 'id'>, bytes: Uint8Array): Promise<void> {
    const { freeBytes } = await this.#disk.space(this.#directory);
    if (freeBytes < FREE_SPACE_FACTOR * this.#sizeMax) return;
    const id = `${Math.round(entry.time)}-${entry.kind}-${Math.round(entry.durationMs)}-${entry.thread}`;
    const file = await this.#disk.open(this.#path(id), 'open-or-create');
    try {
      await file.write(bytes, 0);
    } finally {
      await file.close();
    }
    this.#entries.push({ ...entry, id, sizeBytes: bytes.length });
    this.#sizeBytes += bytes.length;
    while (this.#sizeBytes > this.#sizeMax) {
      const oldest = this.#entries.shift();
      if (oldest === undefined) return;
      this.#sizeBytes -= oldest.sizeBytes;
      await this.#disk.remove(this.#path(oldest.id));
    }
  }

  #path(id: string): string {
    return `${this.#directory}/${id}${SUFFIX}`;
  }
}
