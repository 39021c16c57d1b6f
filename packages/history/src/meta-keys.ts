/** The operations on PD's meta storage that all kinds of history records share. */
import { assert, fromLatin1, latin1, prefixEnd } from '@tessera/base';
import type { PdCallOptions, PdClient } from '@tessera/pd-client';
import { MetaStorage } from '@tessera/proto/meta_storagepb';

type Pd = Pick<PdClient, 'call' | 'callWithoutHeader'>;

const PAGE_KEYS = 256;

/** A key is a latin1 string. */
export interface StoredPair {
  readonly key: string;
  readonly value: Uint8Array;
}

/** Timestamps in keys have a fixed width, so that the keys sort by time. */
export function digits(ts: bigint): string {
  assert(ts >= 0n && ts <= 2n ** 64n, 'a timestamp has at most twenty digits');
  return ts.toString().padStart(20, '0');
}

export class MetaKeys {
  readonly #pd: Pd;
  readonly #options: PdCallOptions;

  constructor(pd: Pd, options: PdCallOptions) {
    this.#pd = pd;
    this.#options = options;
  }

  /** Returns the pairs with the prefix in order, beginning at `prefix + from`. */
  async list(prefix: string, from = ''): Promise<StoredPair[]> {
    const found: StoredPair[] = [];
    const rangeEnd = prefixEnd(fromLatin1(prefix));
    for (let next = prefix + from; ; next = `${found.at(-1)?.key}\0`) {
      const request = { key: fromLatin1(next), rangeEnd, limit: PAGE_KEYS };
      const { kvs, more } = await this.#pd.call(MetaStorage.Get, request, this.#options);
      for (const { key, value } of kvs) found.push({ key: latin1(key), value: new Uint8Array(value) });
      if (!more || kvs.length === 0) return found;
    }
  }

  async put(key: string, value: Uint8Array): Promise<void> {
    await this.#pd.call(MetaStorage.Put, { key: fromLatin1(key), value }, this.#options);
  }

  /** Returns the revision of the last change of the key, or 0 if it does not exist. */
  async revisionOf(key: string): Promise<number> {
    return (await this.#pd.call(MetaStorage.Get, { key: fromLatin1(key) }, this.#options)).kvs[0]?.modRevision ?? 0;
  }

  /** Writes all pairs atomically, unless `guard` has changed since `revision`. Returns whether it did. */
  async putIfUnchanged(guard: string, revision: number, pairs: readonly StoredPair[]): Promise<boolean> {
    // Clients only read the records, so they do not load etcd's messages.
    const { Compare_CompareTarget, KV } = await import('@tessera/proto/etcdserverpb');
    const targetUnion = { kind: 'modRevision', value: revision } as const;
    const compare = [{ key: fromLatin1(guard), target: Compare_CompareTarget.MOD, targetUnion }];
    const success = pairs.map(
      ({ key, value }) => ({ request: { kind: 'requestPut', value: { key: fromLatin1(key), value } } }) as const,
    );
    return (await this.#pd.callWithoutHeader(KV.Txn, { compare, success }, this.#options)).succeeded;
  }

  /** Removes one key, or the keys in `[key, end)`. */
  async remove(key: string, end = ''): Promise<void> {
    await this.#pd.call(MetaStorage.Delete, { key: fromLatin1(key), rangeEnd: fromLatin1(end) }, this.#options);
  }
}
