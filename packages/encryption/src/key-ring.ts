/** The in-memory data keys: the current key for new files, and all keys for reading. Worker threads get a copy. */
import { DataKey, type DataKeyFields } from './data-key.ts';

/** Can be sent to another thread. It contains plaintext keys, so never log it or write it to disk. */
export interface ExportedKeys {
  readonly currentId: number | undefined;
  readonly keys: readonly DataKeyFields[];
}

export class KeyRing {
  readonly #keys = new Map<number, DataKey>();
  #current: DataKey | undefined;

  static from(exported: ExportedKeys): KeyRing {
    const ring = new KeyRing();
    ring.adopt(exported);
    return ring;
  }

  /** Adds the given keys and switches the current key. Open files keep the key that they already use. */
  adopt(exported: ExportedKeys): void {
    for (const fields of exported.keys) if (!this.#keys.has(fields.id)) this.#keys.set(fields.id, new DataKey(fields));
    this.#current = exported.currentId === undefined ? undefined : this.#keys.get(exported.currentId);
  }

  export(): ExportedKeys {
    const keys = [...this.#keys.values()].map(({ id, method, key, createdMs, exposed }) => {
      return { id, method, key, createdMs, exposed };
    });
    return { currentId: this.#current?.id, keys };
  }

  /** The key for new files, or undefined if they are written in plaintext. */
  get current(): DataKey | undefined {
    return this.#current;
  }

  get size(): number {
    return this.#keys.size;
  }

  readonly find = (id: number): DataKey | undefined => this.#keys.get(id);
}
