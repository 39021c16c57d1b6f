/** Reads as TiKV's clients send them, which the TypeScript client never does: without a limit in bytes, or unread. */

import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient, GrpcError } from '@tessera/grpc';
import type { ContextInit, KvPair } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { type Cluster, pause } from '../support/cluster.ts';
import { TIMEOUT_MS } from './load.ts';

const env = createNodeEnv({ log: silentLogger });
/** The page size of client-go. */
const PAGE_KEYS = 256;

interface Located {
  readonly channel: GrpcClient;
  readonly context: ContextInit;
  readonly endKey: Buffer;
}

interface PdRegion {
  readonly id: number;
  readonly end_key: string;
  readonly epoch: { readonly conf_ver: number; readonly version: number };
  readonly leader?: { readonly id?: number; readonly store_id?: number };
}

export class WireReads implements Disposable {
  readonly #cluster: Cluster;
  readonly #addresses = new Map<number, string>();
  readonly #channels = new Map<string, GrpcClient>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async #locate(key: Uint8Array, connection: string): Promise<Located> {
    const region = (await this.#cluster.ask(
      `region/key/${encodeURIComponent(Buffer.from(key).toString())}`,
    )) as PdRegion;
    const { id = 0, store_id: storeId = 0 } = region.leader ?? {};
    if (!this.#addresses.has(storeId)) {
      const { store } = (await this.#cluster.ask(`store/${storeId}`)) as { store: { address: string } };
      this.#addresses.set(storeId, store.address);
    }
    const [host = '', port] = (this.#addresses.get(storeId) as string).split(':');
    const name = `${connection} ${storeId}`;
    const channel = this.#channels.get(name) ?? new GrpcClient({ ...env, host, port: Number(port) });
    this.#channels.set(name, channel);
    const regionEpoch = { confVer: region.epoch.conf_ver, version: region.epoch.version };
    const context = { regionId: region.id, regionEpoch, peer: { id, storeId } };
    return { channel, context, endKey: Buffer.from(region.end_key, 'hex') };
  }

  /** Scans as client-go does: a page with fewer keys than requested ends its region. The error for a page that does not fit into the memory limit at all is named PageTooLarge. */
  async *scan(connection: string, start: string, end: string): AsyncGenerator<KvPair> {
    const endKey = Buffer.from(end);
    const deadlineMs = performance.now() + TIMEOUT_MS;
    for (let startKey: Buffer = Buffer.from(start); startKey.length > 0 && startKey.compare(endKey) < 0;) {
      const located = await this.#locate(startKey, connection).catch(() => undefined);
      const request = { context: located?.context, startKey, endKey, limit: PAGE_KEYS };
      const response = await located?.channel.unary(Tikv.RawScan, request, { timeoutMs: TIMEOUT_MS }).catch((error) => {
        if (!(error instanceof GrpcError)) throw error;
      });
      if (located === undefined || response === undefined || response.regionError !== undefined) {
        if (performance.now() > deadlineMs)
          throw new Error(`a scan has not finished: ${response?.regionError?.message}`);
        await pause(500);
        continue;
      }
      const failure = response.kvs[0]?.error?.abort;
      if (failure !== undefined)
        throw Object.assign(new Error(failure), failure.includes('memory-usage-limit') && { name: 'PageTooLarge' });
      yield* response.kvs;
      const last = response.kvs[PAGE_KEYS - 1];
      startKey = last === undefined ? located.endKey : Buffer.concat([last.key, Buffer.of(0)]);
    }
  }

  /** Sends gets and scans on a connection of their own, and never reads the responses. */
  async neglect(connection: string, key: string, end: string, count: number): Promise<void> {
    const { channel, context } = await this.#locate(Buffer.from(key), connection);
    const stream = channel.stream(Tikv.BatchCommands, { message: () => {}, end: () => {} });
    stream.pause();
    const get = { kind: 'rawGet', value: { context, key: Buffer.from(key) } } as const;
    const range = { startKey: Buffer.from(key), endKey: Buffer.from(end) };
    const scan = { kind: 'rawScan', value: { context, ...range, limit: PAGE_KEYS } } as const;
    const requests = Array.from({ length: count }, (_, i) => ({ cmd: i % 8 === 7 ? scan : get }));
    stream.send({ requests, requestIds: requests.map((_, i) => i + 1) });
  }

  [Symbol.dispose](): void {
    for (const channel of this.#channels.values()) channel.close();
  }
}
