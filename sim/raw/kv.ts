/**
 * The key-value interface of the workload. It is implemented by direct calls to peers (`direct-kv.ts`) and by Tessera's
 * client over gRPC.
 */

/** `refused` means that the call had no effect. `unknown` means that it may have taken effect, or still may. */
export type Answer<T> = { readonly kind: 'ok'; readonly value: T } | { readonly kind: 'refused' | 'unknown' };

export const REFUSED: Answer<never> = { kind: 'refused' };
export const UNKNOWN: Answer<never> = { kind: 'unknown' };

export interface ReadMode {
  /** Allows a follower read, which first checks with the leader. */
  readonly replica: boolean;
}

/** Keys and values are strings. A promise never rejects, and it stays pending if its server dies. */
export interface SimKv {
  /** Whether a write is sent again if its response is lost. */
  readonly retriesWrites?: boolean;
  get(key: string, mode: ReadMode): Promise<Answer<string | undefined>>;
  /** Returns all entries in `[start, end)`. Each region is read from its own snapshot. */
  scan(start: string, end: string, mode: ReadMode): Promise<Answer<ReadonlyMap<string, string>>>;
  /** An undefined `value` deletes the key. `atomic` serializes the write with swaps of the same key. */
  put(key: string, value: string | undefined, options: { readonly atomic: boolean }): Promise<Answer<void>>;
  /** Writes keys of one region atomically. */
  putAll(pairs: ReadonlyMap<string, string>): Promise<Answer<void>>;
  /** Resolves with the previous value. */
  swap(key: string, expected: string | undefined, value: string): Promise<Answer<string | undefined>>;
}
