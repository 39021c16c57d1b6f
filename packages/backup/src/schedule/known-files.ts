/**
 * The files of a schedule's storage, as its jobs have last listed them. A complete listing takes a request for every
 * 1,000 files, so it is repeated at a fixed rate of requests. In between, jobs list only where files appear:
 *
 *   full backups   A        B        C        D        the two newest folders
 *   log metadata   ----------------------[-------->    from about a day before the newest known file
 *
 * While the comparison waits for its read budget, it lists only the newest full backup and the last hour of the log's metadata.
 * An older file that vanishes is noticed by the next complete listing, or by a job that reads it.
 */
import { composeTimestamp } from '@tessera/codec';
import { flushNamePrefix, flushTsOf, LOG_FOLDERS } from '@tessera/codec/log-layout';
import type { StoredFile } from '@tessera/external-storage';
import { META_FILE } from '../format/manifest.ts';

/** A listing has this many files in each response. */
export const PAGE_FILES = 1000;
/** Complete listings take about 150 requests a day at this rate, and one of 7,000 files is still repeated every hour. */
const PAGE_MS = 600_000;
/** The names of metadata files begin with a timestamp in hex, whose first five digits stay the same for 18.6 hours. */
const PERIOD_DIGITS = 5;
const PERIOD_TS = composeTimestamp(2 ** 26, 0);
/** After a longer time without a flush, one listing of all metadata is cheaper than one for each period. */
const PERIODS_MAX = 8n;
/** The PD leader keeps about 200 bytes for each file between jobs. With more files, every job lists them all. */
const SAVED_FILES_MAX = 250_000;

export interface Listing {
  /** When the last complete listing was made. It is undefined if the next job must make one. */
  readonly completeMs: number | undefined;
  readonly files: Map<string, StoredFile>;
}

export class KnownFiles {
  #completeMs: number | undefined;
  readonly #files: Map<string, StoredFile>;

  constructor({ completeMs, files }: Listing = { completeMs: undefined, files: new Map() }) {
    this.#completeMs = completeMs;
    this.#files = files;
  }

  save(): Listing | undefined {
    return this.#files.size > SAVED_FILES_MAX ? undefined : { completeMs: this.#completeMs, files: this.#files };
  }

  /** Whether a complete listing is needed first. */
  get isExpired(): boolean {
    return this.#completeMs === undefined;
  }

  expire(): void {
    this.#completeMs = undefined;
  }

  /** Expires the listing if it takes one request, or if the rate allows another at `nowMs`. */
  expireIfDue(nowMs?: number): void {
    const [completeMs = 0, pages] = [this.#completeMs, Math.ceil(this.#files.size / PAGE_FILES)];
    if (pages <= 1 || Math.abs((nowMs ?? completeMs) - completeMs) >= (pages - 1) * PAGE_MS) this.expire();
  }

  get(name: string): StoredFile | undefined {
    return this.#files.get(name);
  }

  set(file: StoredFile): void {
    this.#files.set(file.name, file);
  }

  delete(name: string): void {
    this.#files.delete(name);
  }

  /** Returns the files whose names begin with `prefix`, sorted by name. */
  under(prefix: string): StoredFile[] {
    const files = [...this.#files.values()].filter(({ name }) => name.startsWith(prefix));
    return files.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Records the result of a listing. */
  replace(prefix: string, files: readonly StoredFile[], nowMs: number): void {
    for (const name of this.#files.keys()) if (name.startsWith(prefix)) this.#files.delete(name);
    for (const file of files) this.set(file);
    if (prefix === '') this.#completeMs = nowMs;
  }

  /** Returns the prefixes of the newest full backup, and of the manifest and up to 70 minutes of metadata of the log. */
  newestPrefixes(runningLog: string, now: bigint): string[] {
    const full = this.under('full-').findLast(({ name }) => name.endsWith(`Z/${META_FILE}`));
    const periods = [flushTsOf(this.newestFlush(runningLog) ?? ''), now].map(
      (ts) => `${runningLog}/${flushNamePrefix(ts, PERIOD_DIGITS + 1)}`,
    );
    return [
      ...(full ? [full.name.slice(0, -META_FILE.length)] : []),
      `${runningLog}/${META_FILE}`,
      ...new Set(periods),
    ];
  }

  newestFlush(log: string): string | undefined {
    return this.under(`${log}/${LOG_FOLDERS.metadata}`).findLast(
      ({ name }) => name.endsWith('.meta') && flushTsOf(name) > 0n,
    )?.name;
  }

  /** Returns the prefixes that must be listed to bring the files under `prefix` up to date. */
  async changingUnder(prefix: string, runningLog: string, now: () => Promise<bigint>): Promise<string[]> {
    if (prefix === '') return [];
    if (prefix === 'log-') return [`${runningLog}/${META_FILE}`];
    if (prefix === 'full-') {
      const folders = this.under(prefix).flatMap(({ name }) => /^full-\d{8}T\d{9}Z\//.exec(name) ?? []);
      return [...new Set(folders)].slice(-2);
    }
    if (!prefix.endsWith(LOG_FOLDERS.metadata)) return [prefix];
    if (!prefix.startsWith(runningLog)) return [];
    // A name without a timestamp counts as very old.
    const newest = this.under(prefix).findLast(({ name }) => name.endsWith('.meta'));
    const [first, last] = [flushTsOf(newest?.name ?? '') / PERIOD_TS - 1n, (await now()) / PERIOD_TS + 1n];
    if (last <= first || last - first > PERIODS_MAX) return [prefix];
    return Array.from(
      { length: Number(last - first) },
      (_, i) => `${runningLog}/${flushNamePrefix((first + BigInt(i)) * PERIOD_TS, PERIOD_DIGITS)}`,
    );
  }
}
