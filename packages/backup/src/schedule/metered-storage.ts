/**
 * The storage of a schedule as its jobs use it. It counts their reads, and serves manifests and log metadata, which never
 * change, from a cache, so that the number of downloads does not grow with the retention.
 *
 * A cached file is used only while a listing of the same job shows it with the same size and time. Corruption that
 * changes neither is found because each job fetches some of the files again, in rotation.
 */
import { deserialize, serialize } from 'node:v8';
import type { ExternalStorage, StoredFile } from '@tessera/external-storage';

const IMMUTABLE = /^(full-\w+\/(raw\/)?backupmeta|log-\w+\/v1\/(backupmeta|keyspaces)\/[^/]+)$/;
/** This holds a week of the metadata of several busy stores. Files that do not fit are fetched by every job. */
const CACHE_BYTES_MAX = 32 * 1024 * 1024;
/** A listing has this many files in each response. */
const PAGE_FILES = 1000;

interface CachedFile {
  readonly version: string;
  readonly bytes: Uint8Array;
}

export interface Usage {
  bytes: number;
  requests: number;
  /** The number of files in listings. */
  listed: number;
}

export class MetadataCache {
  /** In the order in which they were fetched. */
  readonly #files: Map<string, CachedFile>;
  #sizeBytes = 0;

  /** `saved` is the result of {@link save} in an earlier job. */
  constructor(saved?: SharedArrayBuffer) {
    this.#files = saved === undefined ? new Map() : deserialize(Buffer.from(new Uint8Array(saved)));
    for (const { bytes } of this.#files.values()) this.#sizeBytes += bytes.length;
  }

  /** Jobs run on any thread. The PD leader keeps this buffer between them, and never reads or copies it. */
  save(): SharedArrayBuffer {
    const bytes = serialize(this.#files);
    const saved = new SharedArrayBuffer(bytes.length);
    new Uint8Array(saved).set(bytes);
    return saved;
  }

  get(name: string, version: string | undefined): Uint8Array | undefined {
    const file = this.#files.get(name);
    return file !== undefined && file.version === version ? file.bytes.slice() : undefined;
  }

  set(name: string, version: string, bytes: Uint8Array): void {
    this.#delete(name);
    if (this.#sizeBytes + bytes.length > CACHE_BYTES_MAX) return;
    this.#files.set(name, { version, bytes: Uint8Array.from(bytes) });
    this.#sizeBytes += bytes.length;
  }

  /** Forgets the files that were fetched longest ago. */
  expire(count: number): void {
    for (const name of [...this.#files.keys()].slice(0, count)) this.#delete(name);
  }

  /** Forgets the files under a prefix that no longer exist. */
  retain(prefix: string, existing: ReadonlyMap<string, unknown>): void {
    for (const name of this.#files.keys()) if (name.startsWith(prefix) && !existing.has(name)) this.#delete(name);
  }

  #delete(name: string): void {
    this.#sizeBytes -= this.#files.get(name)?.bytes.length ?? 0;
    this.#files.delete(name);
  }
}

export class MeteredStorage implements ExternalStorage {
  readonly kind: ExternalStorage['kind'];
  readonly url: string;
  readonly #storage: ExternalStorage;
  readonly #cache: MetadataCache;
  /** The version of each immutable file, according to the latest listing that covers it. */
  readonly #listed = new Map<string, string>();
  #usage: Usage = { bytes: 0, requests: 0, listed: 0 };
  #lastRead = '';

  constructor(storage: ExternalStorage, cache: MetadataCache) {
    this.kind = storage.kind;
    this.url = storage.url;
    this.#storage = storage;
    this.#cache = cache;
  }

  /** The file that was requested last. A reader that fails on corrupt contents does not always name it. */
  get lastRead(): string {
    return this.#lastRead;
  }

  /** Returns what was read since the last call. */
  takeUsage(): Usage {
    const usage = this.#usage;
    this.#usage = { bytes: 0, requests: 0, listed: 0 };
    return usage;
  }

  async read(name: string, offset?: number, length?: number): Promise<Uint8Array> {
    const version = offset === undefined && length === undefined ? this.#listed.get(name) : undefined;
    this.#lastRead = name;
    const cached = this.#cache.get(name, version);
    if (cached !== undefined) return cached;
    this.#usage.requests++;
    const bytes = await this.#storage.read(name, offset, length);
    this.#usage.bytes += bytes.length;
    if (version !== undefined) this.#cache.set(name, version, bytes);
    return bytes;
  }

  async exists(name: string): Promise<boolean> {
    if (this.#listed.has(name)) return true;
    this.#usage.requests++;
    return await this.#storage.exists(name);
  }

  async list(prefix: string): Promise<StoredFile[]> {
    const files = await this.#storage.list(prefix);
    this.#usage.requests += Math.max(1, Math.ceil(files.length / PAGE_FILES));
    this.#usage.listed += files.length;
    for (const name of this.#listed.keys()) if (name.startsWith(prefix)) this.#listed.delete(name);
    for (const { name, sizeBytes, modifiedMs } of files) {
      if (IMMUTABLE.test(name)) this.#listed.set(name, `${sizeBytes} ${modifiedMs}`);
    }
    this.#cache.retain(prefix, this.#listed);
    return files;
  }

  write(name: string, bytes: Uint8Array | readonly Uint8Array[]): Promise<void> {
    this.#listed.delete(name);
    return this.#storage.write(name, bytes);
  }

  remove(name: string): Promise<void> {
    this.#listed.delete(name);
    return this.#storage.remove(name);
  }
}
