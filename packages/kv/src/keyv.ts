/**
 * A storage adapter for Keyv. It stores each value at `['keyv', namespace, key]`, with Keyv's TTL. Keyv 6 passes on its
 * namespace only to an adapter that has all of these methods and declares them `async`.
 */
import { EventEmitter } from 'node:events';
import { type Collection, type Database, writeBatch } from './database.ts';

/** An entry that Keyv writes. `ttl` is in milliseconds. */
export interface KeyvItem {
  readonly key: string;
  readonly value: unknown;
  readonly ttl?: number | undefined;
}

/** Keyv treats a TTL of 0 as none, and a negative one as already expired. */
async function store(entries: Collection, { key, value, ttl }: KeyvItem): Promise<void> {
  if (ttl !== undefined && ttl < 0) await entries.delete(key);
  else await entries.set(key, value, { ttlMs: ttl && ttl !== Infinity ? ttl : undefined });
}

/** A Keyv store: `new Keyv({ store: new KeyvTessera(db) })`. Disconnecting it does not close the database. */
export class KeyvTessera extends EventEmitter {
  /** Keyv sets this property, so each instance of Keyv needs an adapter of its own. */
  namespace: string | undefined;
  readonly #db: Database;
  #isKeyv5 = false;

  constructor(db: Database) {
    super();
    this.#db = db;
  }

  /**
   * Keyv 5 provides `iterator()` only for the dialects that it knows. Later versions do not read this property, so it also
   * reveals the version.
   */
  get opts(): { dialect: string; url: string } {
    this.#isKeyv5 = true;
    return { dialect: 'etcd', url: '' };
  }

  #entries<T>(namespace = this.namespace): Collection<T> {
    return this.#db.collection<T>(['keyv', namespace ?? '']);
  }

  #keyOf(key: string): string[] {
    return ['keyv', this.namespace ?? '', key];
  }

  async get<T>(key: string): Promise<T | undefined> {
    return await this.#entries<T>().get(key);
  }

  async getMany<T>(keys: string[]): Promise<(T | undefined)[]> {
    return await this.#entries<T>().getMany(keys);
  }

  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined);
  }

  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    await store(this.#entries(), { key, value, ttl });
    return true;
  }

  /** Stores the entries atomically. Keyv 5 declares no result, but passes it on as one boolean per entry. */
  async setMany(items: KeyvItem[]): Promise<never> {
    const entries = this.#entries();
    const keys = items.map(({ key }) => this.#keyOf(key));
    await writeBatch(this.#db, keys, (tx) => Promise.all(items.map((item) => store(entries.within(tx), item))));
    return items.map(() => true) as never;
  }

  async delete(key: string): Promise<boolean> {
    return await this.#entries().delete(key);
  }

  /** Deletes the keys atomically. Returns whether each of them existed, or for Keyv 5, whether all of them did. */
  async deleteMany(keys: string[]): Promise<never> {
    const entries = this.#entries();
    const fullKeys = keys.map((key) => this.#keyOf(key));
    const existed = await writeBatch(this.#db, fullKeys, (tx) =>
      Promise.all(keys.map((key) => entries.within(tx).delete(key))),
    );
    return (this.#isKeyv5 ? existed.every(Boolean) : existed) as never;
  }

  /** Deletes the entries of the namespace, in several transactions. */
  async clear(): Promise<void> {
    await this.#entries().deletePrefix([]);
  }

  async *iterator<T>(namespace?: string): AsyncGenerator<(string | Awaited<T> | undefined)[], void> {
    for await (const { key, value } of this.#entries<Awaited<T>>(namespace).list()) yield [key[0] as string, value];
  }
}
