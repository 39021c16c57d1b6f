/** The part of PD that the history records use: its meta storage, its timestamps and its list of stores. */
import { fromLatin1, latin1 } from '@tessera/base';
import type { PdClient } from '@tessera/pd-client';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { recordOfRestart } from '../forks.ts';
import { HistoryRecords } from '../history-records.ts';
import type { StoredPair } from '../meta-keys.ts';

interface Request {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly rangeEnd?: Uint8Array;
  readonly limit?: number;
}

interface Txn {
  readonly compare: readonly { readonly key: Uint8Array; readonly targetUnion: { readonly value: number } }[];
  readonly success: readonly { readonly request: { readonly value: Request } }[];
}

export class MemoryPd {
  readonly history: HistoryRecords = new HistoryRecords(this as unknown as PdClient);
  /** The last timestamp that was issued. */
  ts = 0n;
  stores: { readonly id: number; readonly gitHash: string }[] = [];
  /** Each function is called after one of the next timestamps has been issued. */
  readonly afterTimestamps: (() => void)[] = [];
  readonly #stored = new Map<string, { readonly value: Uint8Array; readonly modRevision: number }>();
  #revision = 0;

  write(key: string, value: Uint8Array | undefined): void {
    if (value === undefined) this.#stored.delete(key);
    else this.#stored.set(key, { value, modRevision: ++this.#revision });
  }

  list(prefix: string): StoredPair[] {
    return this.#range(prefix, `${prefix}\xff`);
  }

  /** Starts a leader, which issues the timestamps after `firstTs`. */
  start(firstTs: bigint, startId: number): void {
    const limitTs = this.ts === 0n ? 0n : this.ts + 1n;
    for (const { key, value } of recordOfRestart((prefix) => this.list(prefix), limitTs, firstTs, startId))
      this.write(key, value);
    this.ts = firstTs;
  }

  #range(start: string, end: string): (StoredPair & { readonly modRevision: number })[] {
    const found = [...this.#stored].filter(([key]) => key >= start && key < end);
    return found.map(([key, entry]) => ({ key, ...entry })).sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  async getTimestamp(): Promise<bigint> {
    const ts = ++this.ts;
    this.afterTimestamps.shift()?.();
    return ts;
  }

  async getAllStores(): Promise<MemoryPd['stores']> {
    return this.stores;
  }

  async call(method: unknown, { key, value, rangeEnd, limit = Infinity }: Request): Promise<object> {
    const start = latin1(key);
    if (method === MetaStorage.Put) {
      this.write(start, value);
      return {};
    }
    const found = this.#range(start, rangeEnd?.length ? latin1(rangeEnd) : `${start}\0`);
    if (method === MetaStorage.Delete) for (const pair of found) this.write(pair.key, undefined);
    return {
      kvs: found.slice(0, limit).map((pair) => ({ ...pair, key: fromLatin1(pair.key) })),
      more: found.length > limit,
    };
  }

  async callWithoutHeader(_: unknown, { compare, success }: Txn): Promise<object> {
    const succeeded = compare.every(
      ({ key, targetUnion }) => (this.#stored.get(latin1(key))?.modRevision ?? 0) === targetUnion.value,
    );
    if (succeeded) for (const { request } of success) this.write(latin1(request.value.key), request.value.value);
    return { succeeded };
  }
}
