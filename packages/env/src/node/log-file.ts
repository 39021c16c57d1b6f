/**
 * A log file that is rotated by size, and that can be reopened after a tool such as logrotate has renamed it.
 *
 * Lines are written synchronously by pino's destination, because the last lines before a crash are the ones that
 * matter, and because a stalled data disk can occupy all threads that asynchronous writes need. `rotating-file-stream`
 * writes asynchronously, so it only rotates: when it opens a file that is full, it renames the file. Lines that are
 * written meanwhile go to the renamed file.
 *
 * The library would delete only the backups that it has recorded in a history file. They are found by name instead, so
 * that a limit also applies to those from before it was set.
 */
import { once } from 'node:events';
import { chmodSync, existsSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { readdir, rm, stat } from 'node:fs/promises';
import { dirname, join, parse } from 'node:path';
import { createStream } from 'rotating-file-stream';
import { openLogDestination } from './logger.ts';

const DAY_MS = 86_400_000;
/** The pause after a failed rotation, for example in a directory that the server may not change. */
const RETRY_MS = 60_000;
const STAMP = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/;

export interface LogRotation {
  readonly sizeBytesMax: number;
  /** The number of rotated files to keep. 0 keeps all. */
  readonly backupsMax: number;
  /** The age at which rotated files are deleted. 0 keeps all. */
  readonly daysMax: number;
}

export class LogFile {
  /** Called if the file cannot be rotated or reopened. Lines then continue to go to the file that is open. */
  onError: (error: unknown) => void = () => undefined;
  readonly #path: string;
  readonly #rotation: LogRotation;
  #destination: ReturnType<typeof openLogDestination>;
  /** Negative infinity for a device or a pipe, which is never rotated. */
  #sizeBytes = 0;

  /** The permissions of the open file, which its successor inherits. */
  #mode = 0;
  #rotating: Promise<void> | undefined;
  #retryAtMs = 0;
  readonly #expiry: NodeJS.Timeout | undefined;

  /** Throws a DiskError if the file cannot be opened. */
  constructor(path: string, rotation: LogRotation) {
    this.#path = path;
    this.#rotation = rotation;
    this.#destination = openLogDestination(path);
    this.#measure();
    if (rotation.daysMax + rotation.backupsMax === 0 || this.#sizeBytes < 0) return;
    const expire = (): Promise<void> => this.#prune().catch((error: unknown) => this.onError(error));
    this.#expiry = setInterval(expire, DAY_MS / 24).unref();
    this.#rotating = expire().finally(() => (this.#rotating = undefined));
  }

  write(line: string): void {
    this.#destination.write(line);
    this.#sizeBytes += Buffer.byteLength(line);
    if (this.#sizeBytes < this.#rotation.sizeBytesMax || this.#rotating !== undefined) return;
    if (performance.now() < this.#retryAtMs) return;
    this.#rotating = this.#rotate()
      .catch((error: unknown) => {
        this.#retryAtMs = performance.now() + RETRY_MS;
        this.onError(error);
      })
      .finally(() => (this.#rotating = undefined));
  }

  /** Continues in the file that now has the configured path, creating it if necessary. */
  reopen(): void {
    try {
      const previous = this.#destination;
      this.#recreate();
      this.#destination = openLogDestination(this.#path);
      previous.end();
      this.#measure();
    } catch (error) {
      this.onError(error);
    }
  }

  /** Resolves when no rotation is in progress. */
  async idle(): Promise<void> {
    await this.#rotating;
  }

  async close(): Promise<void> {
    clearInterval(this.#expiry);
    await this.idle();
    this.#destination.end();
  }

  /** Creates a missing file with the permissions of its predecessor, so that a private log is never readable. */
  #recreate(): void {
    if (existsSync(this.#path) || !existsSync(dirname(this.#path))) return;
    writeFileSync(this.#path, '', { flag: 'a', mode: this.#mode });
    // The umask has limited the mode of the new file.
    chmodSync(this.#path, this.#mode);
  }

  #measure(): void {
    const stats = statSync(this.#path);
    this.#mode = stats.mode & 0o777;
    this.#sizeBytes = stats.isFile() && !this.#path.startsWith('/dev/') ? stats.size : Number.NEGATIVE_INFINITY;
  }

  /** Rotated files are named as in TiKV: `store.log` becomes `store-2026-01-31T13-05-00.123.log`. */
  async #rotate(): Promise<void> {
    // The file may have been renamed or truncated by another program.
    this.reopen();
    const { sizeBytesMax } = this.#rotation;
    const mode = this.#mode;
    if (this.#sizeBytes < sizeBytesMax) return;
    const { dir, base, name, ext } = parse(realpathSync(this.#path));
    const stamp = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, -1).replaceAll(':', '-');
    const stream = createStream(
      (rotated: { time: Date; index: number } | null) =>
        rotated === null ? base : `${name}-${stamp(rotated.time.getTime() + rotated.index - 1)}${ext}`,
      { path: dir, size: `${sizeBytesMax}B`, mode },
    );
    try {
      await once(stream.end(), 'close');
      chmodSync(this.#path, mode);
    } finally {
      this.reopen();
    }
    await this.#prune();
  }

  /** Deletes the backups that exceed either limit. */
  async #prune(): Promise<void> {
    const { backupsMax, daysMax } = this.#rotation;
    if (backupsMax + daysMax === 0) return;
    const { dir, name, ext } = parse(realpathSync(this.#path));
    const isBackup = (entry: string): boolean =>
      entry.startsWith(`${name}-`) &&
      entry.endsWith(ext) &&
      STAMP.test(entry.slice(name.length + 1, entry.length - ext.length));
    const newestFirst = (await readdir(dir)).filter(isBackup).sort().reverse();
    for (const [i, entry] of newestFirst.entries()) {
      const backup = join(dir, entry);
      const isSurplus = backupsMax > 0 && i >= backupsMax;
      const isExpired = daysMax > 0 && Date.now() - (await stat(backup)).mtimeMs > daysMax * DAY_MS;
      if (isSurplus || isExpired) await rm(backup, { force: true });
    }
  }
}
