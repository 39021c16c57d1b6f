/** A map for things that may be forgotten. At its limit, it evicts the entry that was set least recently. */
export class BoundedMap<K, V> extends Map<K, V> {
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  override set(key: K, value: V): this {
    this.delete(key);
    if (this.size >= this.#sizeMax) this.delete(this.keys().next().value as K);
    return super.set(key, value);
  }
}
