/**
 * The key-value interface of the workload. It is implemented by direct calls to peers (`direct-kv.ts`) and by Tessera's
 * client over gRPC.
 */

/** `refused` means that the call had no effect. `unknown` means that it may have taken effect, or still may. */
export type Answer<T> = { readonly kind: 'ok'; readonly value: T } | { readonly kind: 'refused' | 'unknown' };

export const REFUSED: Answer<never> = { kind: 'refused' };
export const UNKNOWN: Answer<never> = { kind: 'unknown' };

/** The entries of one response, which a store has read from one snapshot. */
export type Page = readonly (readonly [key: string, value: string])[];

export interface ReadMode {
  /** Allows a follower read, which first checks with the leader. */
  readonly replica: boolean;
}

export interface WriteMode {
  /** Serializes the write with swaps of the same key. */
  readonly atomic?: boolean;
  /** Allows an ingestion instead of the write, because no swap uses the key. */
  readonly mayIngest?: boolean;
  /** Called whenever the write is sent again although an earlier attempt may have taken effect. */
  readonly onResend?: () => void;
}

/** Keys and values are strings. A promise never rejects, and it stays pending if its server dies. */
export interface SimKv {
  get(key: string, mode: ReadMode): Promise<Answer<string | undefined>>;
  /** Returns all entries in `[start, end)`, in key order. */
  scan(start: string, end: string, mode: ReadMode): Promise<Answer<readonly Page[]>>;
  /** An undefined `value` deletes the key. */
  put(key: string, value: string | undefined, mode: WriteMode): Promise<Answer<void>>;
  /** Writes keys of one region atomically. */
  putAll(pairs: ReadonlyMap<string, string>, mode: WriteMode): Promise<Answer<void>>;
  /** Resolves with the previous value. */
  swap(key: string, expected: string | undefined, value: string): Promise<Answer<string | undefined>>;
}
