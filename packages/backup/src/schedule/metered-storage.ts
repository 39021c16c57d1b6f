/**
 * The storage of a schedule as its jobs use it. It counts their reads, and serves manifests and log metadata, which never
 * change, from a cache. Together with `known-files.ts`, this keeps the number of requests independent of the retention.
 *
 * A cached file is used only while the listings show it with the same size and time. Corruption that changes neither is
 * found because each job fetches some of the files again, in rotation.
 */
import { deserialize, serialize } from 'node:v8';
import { isBytes } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { type ExternalStorage, StorageError, type StoredFile } from '@tessera/external-storage';
import { KnownFiles, PAGE_FILES } from './known-files.ts';

const IMMUTABLE = /^(full-\w+\/(raw\/)?backupmeta|log-\w+\/v1\/(backupmeta|keyspaces)\/[^/]+)$/;
/** This holds what a survey reads (`catalog.ts`). Newer log metadata displaces older, which a job then fetches again. */
const CACHE_BYTES_MAX = 32 * 1024 * 1024;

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
  readonly known: KnownFiles;
  /** In the order in which they were fetched. */
  readonly #files: Map<string, CachedFile>;
  #sizeBytes = 0;

  /** `saved` is the result of {@link save} in an earlier job. */
  constructor(saved?: SharedArrayBuffer) {
    const [files, listing] = saved === undefined ? [new Map()] : deserialize(Buffer.from(new Uint8Array(saved)));
    this.#files = files;
    this.known = new KnownFiles(listing);
    for (const { bytes } of this.#files.values()) this.#sizeBytes += bytes.length;
  }

  /** Jobs run on any thread. The PD leader keeps this buffer between them, and never reads or copies it. */
  save(): SharedArrayBuffer {
    for (const name of this.known.isExpired ? [] : this.#files.keys())
      if (this.known.get(name) === undefined) this.#delete(name);
    const bytes = serialize([this.#files, this.known.save()]);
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
    const fits = (): boolean => this.#sizeBytes + bytes.length <= CACHE_BYTES_MAX;
    for (const other of this.#files.keys()) {
      if (fits()) break;
      if (other.endsWith('.meta') && (other < name || !name.endsWith('.meta'))) this.#delete(other);
    }
    if (!fits()) return;
    this.#files.set(name, { version, bytes: Uint8Array.from(bytes) });
    this.#sizeBytes += bytes.length;
  }

  /** Forgets the files that were fetched longest ago. */
  expire(count: number): void {
    for (const name of [...this.#files.keys()].slice(0, count)) this.#delete(name);
  }

  #delete(name: string): void {
    this.#sizeBytes -= this.#files.get(name)?.bytes.length ?? 0;
    this.#files.delete(name);
  }
}

export interface MeteredContext {
  readonly cache: MetadataCache;
  readonly clock: Clock;
  /** The folder of the log that the stores write to. */
  readonly logFolder: string;
  /** Returns a timestamp of the cluster. */
  readonly now: () => Promise<bigint>;
}

export class MeteredStorage implements ExternalStorage {
  readonly kind: ExternalStorage['kind'];
  readonly url: string;
  readonly #storage: ExternalStorage;
  readonly #context: MeteredContext;
  readonly #known: KnownFiles;
  #usage: Usage = { bytes: 0, requests: 0, listed: 0 };
  #lastRead = '';
  #hasListedAll = false;

  constructor(storage: ExternalStorage, context: MeteredContext) {
    this.kind = storage.kind;
    this.url = storage.url;
    this.#storage = storage;
    this.#context = context;
    this.#known = context.cache.known;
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

  /** Whether this job has made a complete listing. */
  get hasListedAll(): boolean {
    return this.#hasListedAll;
  }

  async read(name: string, offset?: number, length?: number): Promise<Uint8Array> {
    const { cache } = this.#context;
    const version = offset === undefined && length === undefined ? this.#versionOf(name) : undefined;
    // Log metadata is read ahead of the data.
    if (!name.endsWith('.meta')) this.#lastRead = name;
    const cached = cache.get(name, version);
    if (cached !== undefined) return cached;
    this.#usage.requests++;
    const bytes = await this.#storage.read(name, offset, length).catch((error: unknown) => {
      if (error instanceof StorageError && error.code === 'KV:ExternalStorage:NotFound') this.#known.delete(name);
      throw error;
    });
    this.#usage.bytes += bytes.length;
    if (version !== undefined) cache.set(name, version, bytes);
    return bytes;
  }

  async exists(name: string): Promise<boolean> {
    if (this.#versionOf(name) !== undefined) return true;
    this.#usage.requests++;
    return await this.#storage.exists(name);
  }

  /** A prefix that covers several backups, or all metadata of a log, may lack changes. See `known-files.ts`. */
  async list(prefix: string): Promise<StoredFile[]> {
    const { logFolder, now } = this.#context;
    if (this.#known.isExpired) {
      await this.#fetchListing('');
      this.#hasListedAll = true;
    }
    for (const changing of await this.#known.changingUnder(prefix, logFolder, now)) await this.#fetchListing(changing);
    return this.#known.under(prefix);
  }

  /** Lists the newest files again, and returns those that have vanished and that a restore may need. It reads no file. */
  async findVanished(): Promise<string[]> {
    const prefixes = this.#known.newestPrefixes(this.#context.logFolder, await this.#context.now());
    const before = prefixes.flatMap((prefix) => this.#known.under(prefix)).map(({ name }) => name);
    for (const prefix of prefixes) await this.#fetchListing(prefix);
    return before.filter((name) => /(\/backupmeta|\.meta|\.sst)$/.test(name) && this.#known.get(name) === undefined);
  }

  async write(name: string, bytes: Uint8Array | readonly Uint8Array[]): Promise<void> {
    await this.#storage.write(name, bytes);
    const parts = isBytes(bytes) ? [bytes] : bytes;
    this.#known.set({ name, sizeBytes: parts.reduce((sum, { length }) => sum + length, 0) });
  }

  async remove(name: string): Promise<void> {
    await this.#storage.remove(name);
    this.#known.delete(name);
  }

  /** Returns undefined for a file that may change, or is not known. */
  #versionOf(name: string): string | undefined {
    const file = IMMUTABLE.test(name) ? this.#known.get(name) : undefined;
    return file && `${file.sizeBytes} ${file.modifiedMs}`;
  }

  async #fetchListing(prefix: string): Promise<void> {
    const files = await this.#storage.list(prefix);
    this.#usage.requests += Math.max(1, Math.ceil(files.length / PAGE_FILES));
    this.#usage.listed += files.length;
    this.#known.replace(prefix, files, this.#context.clock.wallMs());
  }
}
