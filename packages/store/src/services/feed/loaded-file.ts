/** Persists the ranges of recent SST ingestions in `{data-dir}/loaded-ranges.json`, so that they survive a restart. */
import { describeError, fromHex, fromUtf8, type Logger, toHex, utf8 } from '@tessera/base';
import { type Disk, replaceFile } from '@tessera/env';
import type { Loaded } from './loaded-ranges.ts';

/** Keys are in hex, as the console and PD display them. */
interface Line {
  readonly ms: number;
  readonly start: string;
  readonly end: string;
}

export class LoadedFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #log: Logger;
  #next: readonly Loaded[] | undefined;
  #writing: Promise<void> | undefined;

  constructor(disk: Disk, path: string, log: Logger) {
    this.#disk = disk;
    this.#path = path;
    this.#log = log;
  }

  /** Never rejects. A missing or corrupt file yields no ranges. */
  async read(): Promise<Loaded[]> {
    try {
      if ((await this.#disk.stat(this.#path)) === undefined) return [];
      const lines = JSON.parse(fromUtf8(await this.#disk.readFile(this.#path))) as readonly Line[];
      return lines.flatMap(({ ms, start, end }) => {
        const [from, to] = [fromHex(start), fromHex(end)];
        return from === undefined || to === undefined ? [] : [{ ms, startKey: from, endKey: to }];
      });
    } catch (error) {
      this.#log.warn?.('failed to read the ranges of earlier SST ingestions', { error: describeError(error) });
      return [];
    }
  }

  /** Calls that arrive during a write are combined into one following write. */
  write(ranges: readonly Loaded[]): void {
    this.#next = ranges;
    this.#writing ??= this.#write().finally(() => {
      this.#writing = undefined;
    });
  }

  /** Resolves when no write is in progress. */
  async finished(): Promise<void> {
    await this.#writing;
  }

  async #write(): Promise<void> {
    for (let ranges = this.#next; ranges !== undefined; ranges = this.#next) {
      this.#next = undefined;
      const lines = ranges.map(
        ({ ms, startKey, endKey }): Line => ({ ms, start: toHex(startKey), end: toHex(endKey) }),
      );
      try {
        await replaceFile(this.#disk, this.#path, utf8(JSON.stringify(lines)));
      } catch (error) {
        this.#log.warn?.('failed to save the ranges of SST ingestions', { error: describeError(error) });
      }
    }
  }
}
