/**
 * The files of a busy log backup of any age. Only their names are kept, and their contents are generated when they are
 * read. Every flush deletes a key that does not exist in each region and adds a value that is never committed, so the
 * log changes no data.
 */
import { hash } from 'node:crypto';
import { concatBytes, utf8 } from '@tessera/base';
import {
  composeTimestamp,
  encodeBytes,
  encodeWriteRecord,
  LogEvents,
  versionedKey,
  WRITE_DEFAULTS,
} from '@tessera/codec';
import { dataFileName, type FlushName, flushName, headName } from '@tessera/codec/log-layout';
import type { ExternalStorage } from '@tessera/external-storage';
import { type DataFileInfoInit, FileType, Metadata, MetaVersion } from '@tessera/proto/backup';
import { LogChain } from '@tessera/proto/tesserapb';

const STORES = [101n, 102n, 103n];
type Kind = 'metadata' | 'data';

export class GeneratedLog implements Disposable {
  /** By URL. */
  readonly files = new Map<string, { readonly kind: Kind; readonly flush: FlushName; readonly previous: string }>();
  /** The URLs that were read, with the number of requests. */
  readonly reads = new Map<string, number>();
  readonly #storage: ExternalStorage;
  readonly #keys: readonly Uint8Array[];
  readonly #original: Pick<ExternalStorage, 'read' | 'list' | 'exists' | 'remove'>;
  #sizes = { metadata: 0, data: 0 };

  /** Until this is disposed, the files appear in the local directory `storage`, for every server of this process. */
  constructor(storage: ExternalStorage, regions: number) {
    this.#storage = storage;
    this.#keys = Array.from({ length: Math.ceil(regions / STORES.length) }, (_, i) =>
      encodeBytes(utf8(`generated-${10_000 + i}`)),
    );
    const { read, list, exists, remove } = storage;
    this.#original = { read, list, exists, remove };
    const log = this;
    Object.assign(Object.getPrototypeOf(storage), {
      async read(this: ExternalStorage, name: string, offset?: number, length?: number) {
        const url = `${this.url}/${name}`;
        const file = log.files.get(url);
        if (file === undefined) return await read.call(this, name, offset, length);
        log.reads.set(url, (log.reads.get(url) ?? 0) + 1);
        return log.#generate(file.flush, file.previous)[file.kind].subarray(offset).subarray(0, length);
      },
      async list(this: ExternalStorage, prefix: string) {
        const [found, start] = [await list.call(this, prefix), `${this.url}/${prefix}`];
        for (const [url, { kind }] of log.files)
          if (url.startsWith(start)) found.push({ name: url.slice(this.url.length + 1), sizeBytes: log.#sizes[kind] });
        return found.sort((a, b) => (a.name < b.name ? -1 : 1));
      },
      async exists(this: ExternalStorage, name: string) {
        return log.files.has(`${this.url}/${name}`) || (await exists.call(this, name));
      },
      async remove(this: ExternalStorage, name: string) {
        if (!log.files.delete(`${this.url}/${name}`)) await remove.call(this, name);
      },
    });
  }

  get metadataBytes(): number {
    return (this.files.size / 2) * this.#sizes.metadata;
  }

  /** Adds a flush of each of three stores for every three minutes. */
  async fill(fromMs: number, toMs: number): Promise<void> {
    for (const storeId of STORES) {
      let previous = '';
      for (let atMs = fromMs + 180_000; atMs <= toMs; atMs += 180_000) {
        const [minTs, maxTs] = [composeTimestamp(atMs - 170_000, 0), composeTimestamp(atMs - 1000, 0)];
        const flush = { storeId, minStartTs: minTs - 1n, minTs, maxTs, flushTs: maxTs + storeId };
        const name = flushName(flush, false);
        this.files.set(`${this.#storage.url}/${name}`, { kind: 'metadata', flush, previous });
        this.files.set(`${this.#storage.url}/${dataFileName(flush, 'a')}`, { kind: 'data', flush, previous });
        previous = name;
        if (this.#sizes.data > 0) continue;
        const { metadata, data } = this.#generate(flush, name);
        this.#sizes = { metadata: metadata.length, data: data.length };
      }
      // A head that names a flush from a time when the cluster was stopped would show a fork.
      await this.#storage.write(headName({ kind: 'store', storeId }), utf8(''));
    }
  }

  #generate(flush: FlushName, previous: string): Record<Kind, Uint8Array> {
    const { minStartTs, minTs, maxTs } = flush;
    const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'delete', startTs: minStartTs });
    const events = new LogEvents();
    const dataFilesInfo: DataFileInfoInit[] = [];
    for (const [regionId, bound] of this.#keys.entries()) {
      for (const [cf, ts] of [
        ['default', minTs],
        ['write', maxTs],
      ] as const) {
        const [key, rangeOffset] = [versionedKey(bound, ts), events.length];
        events.push(key, record);
        const length = events.length - rangeOffset;
        const sha256 = hash('sha256', events.view().subarray(rangeOffset), 'buffer');
        dataFilesInfo.push({
          cf,
          type: FileType.Put,
          sha256,
          length,
          rangeOffset,
          rangeLength: length,
          minTs: ts,
          maxTs: ts,
          resolvedTs: ts,
          minBeginTsInDefaultCf: minStartTs,
          startKey: key,
          endKey: key,
          regionId,
          regionStartKey: bound,
          regionEndKey: bound,
        });
      }
    }
    const fileGroups = [{ path: dataFileName(flush, 'a'), length: events.length, dataFilesInfo }];
    const body = Metadata.encode({ fileGroups, metaVersion: MetaVersion.V2 });
    return {
      metadata: concatBytes(body, LogChain.encode({ previous, checksum: hash('sha256', body, 'buffer') })),
      data: events.view(),
    };
  }

  [Symbol.dispose](): void {
    Object.assign(Object.getPrototypeOf(this.#storage), this.#original);
  }
}
