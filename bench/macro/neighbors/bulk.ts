/** Repeated bulk transfers of raw data, as in `tessera backup`, `restore`, `import` and `export`. */
import { backup, PairLoader, restore } from '@tessera/backup';
import { silentLogger, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { createNodeEnv } from '@tessera/env/node';
import { openStorage, storageOf } from '@tessera/external-storage';

export const BULK_KINDS = ['backup', 'restore', 'import', 'export'] as const;
type BulkKind = (typeof BULK_KINDS)[number];

const PAIRS = 60_000;
const VALUE_BYTES = 400;
const PAGE = 5000;

const env = createNodeEnv({ log: silentLogger });
const random = env.random.fill(new Uint8Array(1 << 20));

/** Returns the key prefix of a part. Prefixes have equal lengths, so that the ranges of two parts do not interleave. */
const prefixOf = (part: number): string => `bulk${String(part).padStart(5, '0')}`;
const rangeOf = (part: number) => ({ startKey: utf8(prefixOf(part)), endKey: utf8(prefixOf(part + 1)) });

const pairsOf = (part: number) =>
  Array.from({ length: PAIRS }, (_, i) => {
    const at = (i * 7919) % (random.length - VALUE_BYTES);
    const value = random.subarray(at, at + VALUE_BYTES);
    return { key: Buffer.from(`${prefixOf(part)}${String(i).padStart(8, '0')}`), value };
  });

export class BulkWork {
  readonly #client: Client;
  readonly #directory: string;
  readonly #loader: PairLoader;
  /** The number of key prefixes used so far. The first one always has data. */
  #parts = 1;

  private constructor(client: Client, directory: string) {
    this.#client = client;
    this.#directory = directory;
    this.#loader = new PairLoader(client, { raw: true });
  }

  static async open(client: Client, directory: string): Promise<BulkWork> {
    const work = new BulkWork(client, directory);
    await work.#loader.load(pairsOf(0));
    await work.#backup('first');
    return work;
  }

  #placeOf(name: string) {
    const place = storageOf(`${this.#directory}/${name}`);
    return { place, storage: openStorage(env, place), random: env.random };
  }

  async #backup(name: string): Promise<void> {
    await backup(this.#client, { ...this.#placeOf(name), raw: true, range: rangeOf(0) });
  }

  async run(kind: BulkKind): Promise<void> {
    if (kind === 'backup') await this.#backup(`${this.#parts++}`);
    else if (kind === 'restore')
      await restore(this.#client, { ...this.#placeOf('first'), allowNonEmpty: true, checksum: false });
    else if (kind === 'import') await this.#loader.load(pairsOf(this.#parts++));
    else {
      const { startKey: start, endKey: end } = rangeOf(0);
      for await (const _ of this.#client.raw.scanPages({ start, end, pageSize: PAGE }));
    }
  }
}
