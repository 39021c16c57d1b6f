/**
 * The replicated state of etcd leases: their IDs, TTLs and attached keys. Expiry is not replicated: the leader tracks
 * it (lease-clock.ts) and proposes the revocation.
 */
export interface Lease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The attached keys, as latin1 strings. */
  readonly keys: Set<string>;
}

export class Leases {
  readonly #leases = new Map<bigint, Lease>();

  get size(): number {
    return this.#leases.size;
  }

  has(id: bigint): boolean {
    return this.#leases.has(id);
  }

  get(id: bigint): Lease | undefined {
    return this.#leases.get(id);
  }

  all(): Lease[] {
    return [...this.#leases.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  grant(id: bigint, ttlSeconds: number): void {
    this.#leases.set(id, { id, ttlSeconds, keys: new Set() });
  }

  /** Removes the lease and returns its keys in sorted order. The caller must delete them. */
  revoke(id: bigint): string[] {
    const keys = [...(this.#leases.get(id)?.keys ?? [])].sort((a, b) => (a < b ? -1 : 1));
    this.#leases.delete(id);
    return keys;
  }

  /** Moves a key from lease `from` to lease `to`. 0n means no lease. */
  move(key: string, from: bigint, to: bigint): void {
    if (from === to) return;
    if (from !== 0n) this.#leases.get(from)?.keys.delete(key);
    if (to !== 0n) this.#leases.get(to)?.keys.add(key);
  }
}
