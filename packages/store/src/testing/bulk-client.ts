/** A store and a client that imports and backs up as TiDB Lightning and BR do, for tests. */
import assert from 'node:assert/strict';
import { fromUtf8, must, utf8 } from '@tessera/base';
import type { MemoryEnv } from '@tessera/env/memory';
import type { GrpcClient } from '@tessera/grpc';
import * as sst from '@tessera/proto/import_sstpb';
import { GetRequest } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { StoreConfig } from '../config/items.ts';
import type { Store } from '../store-api.ts';
import { TestCluster } from './test-cluster.ts';

const { ImportSST } = sst;

interface StreamMethod {
  readonly path: string;
}

export class BulkClient {
  readonly cluster: TestCluster;
  client!: GrpcClient;
  /** The API version of the store, as specified in requests. */
  apiVersion = 0;
  #uuids = 0;
  #store: Store | undefined;

  constructor(parts: Partial<MemoryEnv> = {}) {
    this.cluster = new TestCluster(parts);
  }

  static async open(config: Partial<StoreConfig> = {}, parts: Partial<MemoryEnv> = {}): Promise<BulkClient> {
    const importing = new BulkClient(parts);
    await importing.cluster.startPd();
    importing.#store = await importing.cluster.startStore(config);
    importing.client = importing.cluster.client();
    if (config['storage.api-version'] === 2) importing.apiVersion = 2;
    return importing;
  }

  /** Restarts the store on the same data. */
  async restart(config: Partial<StoreConfig> = {}): Promise<void> {
    await this.cluster.withTime(Promise.resolve(this.#store?.close()), 1000);
    this.#store = await this.cluster.startStore(config);
    this.client = this.cluster.client();
  }

  meta(changes: sst.SSTMetaInit = {}): sst.SSTMeta {
    const region = must(this.cluster.pd.region, 'a region');
    const uuid = new Uint8Array(16).fill(++this.#uuids);
    const init = { uuid, regionId: region.id, regionEpoch: region.regionEpoch, cfName: 'default', ...changes };
    return sst.SSTMeta.decode(sst.SSTMeta.encode(init));
  }

  async unary<Q, R>(method: Parameters<GrpcClient['unary']>[0], request: Q): Promise<R> {
    return (await this.cluster.withTime(this.client.unary(method, request as never))) as R;
  }

  /** Sends the messages on a client stream and returns the responses. */
  async stream<R>(method: StreamMethod, requests: readonly object[]): Promise<R[]> {
    const answers: R[] = [];
    const ended = new Promise<void>((resolve, reject) => {
      const receiver = {
        message: (answer: R) => void answers.push(answer),
        end: (error: Error | undefined) => (error === undefined ? resolve() : reject(error)),
      };
      const stream = this.client.stream(method as never, receiver as never);
      for (const request of requests) stream.send(request as never);
      stream.halfClose();
    });
    await this.cluster.withTime(ended);
    return answers;
  }

  async write(commitTs: bigint, pairs: readonly sst.PairInit[], meta = this.meta()): Promise<sst.SSTMeta[]> {
    const chunks = [
      { kind: 'meta', value: meta },
      { kind: 'batch', value: { commitTs, pairs } },
    ];
    const [answer] = await this.stream<sst.WriteResponse>(
      ImportSST.Write,
      chunks.map((chunk) => ({ chunk })),
    );
    return [...must(answer, 'an answer').metas];
  }

  async ingest(ssts: readonly sst.SSTMeta[]): Promise<sst.IngestResponse['error']> {
    const request = { context: this.cluster.context({ apiVersion: this.apiVersion }), ssts };
    return (await this.unary<unknown, sst.IngestResponse>(ImportSST.MultiIngest, request)).error;
  }

  async get(key: string, version: bigint): Promise<string | undefined> {
    const request = GetRequest.decode(GetRequest.encode({ context: this.cluster.context(), key: utf8(key), version }));
    const answer = await this.unary<unknown, { notFound: boolean; value: Uint8Array; error?: unknown }>(
      Tikv.KvGet,
      request,
    );
    assert.equal(answer.error, undefined);
    return answer.notFound ? undefined : fromUtf8(answer.value);
  }
}
