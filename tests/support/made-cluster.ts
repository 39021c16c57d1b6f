/**
 * A real PD with fake stores, for console pages that need a large or long-running cluster. The stores report any number
 * of regions with generated traffic, including past hours, and their status ports return synthetic slow requests and
 * profiles.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { encodeStoreReport, type LoadReport } from '@tessera/codec/store-report';
import type { Env, HttpResponse } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { type ClientStream, GrpcClient } from '@tessera/grpc';
import { parsePdConfig } from '@tessera/pd';
import { createPd } from '@tessera/pd-services';
import * as pdpb from '@tessera/proto/pdpb';
import { eventually } from './eventually.ts';

const { PD } = pdpb;
const MINUTE_MS = 60_000;
const GIB = 2 ** 30;
const REPLICAS = 3;

export interface MadeOptions {
  readonly stores: number;
  /** The sorted start keys of all regions except the first. Each region ends where the next begins. */
  readonly borders: readonly string[];
  /** How many minutes before now the stores began to report. */
  readonly minutes: number;
  /** Returns a region's reads and writes during a given past minute. */
  readonly traffic: (
    region: number,
    minutesAgo: number,
  ) => { readonly readBytes: number; readonly writtenBytes: number };
  /** The load that a store reported that many minutes ago. It is then reported every ten seconds for the last hour. */
  readonly load?: (storeId: number, minutesAgo: number) => LoadReport;
  /** Returns the response of a store's status port. */
  readonly status?: (storeId: number, target: string) => HttpResponse;
}

export class MadeCluster implements AsyncDisposable {
  readonly url: string;
  readonly #parts: AsyncDisposableStack;
  readonly #client: GrpcClient;
  readonly #header: pdpb.RequestHeaderInit;
  readonly #options: MadeOptions;
  /** How far PD's clock is ahead of the real one. */
  readonly #skipped: { ms: number };
  readonly #streams: ClientStream<pdpb.RegionHeartbeatRequestInit>[] = [];
  /** The bytes that each store read and wrote in the last minute. */
  #sums: readonly { readonly read: number; readonly written: number }[] = [];

  private constructor(
    parts: AsyncDisposableStack,
    client: GrpcClient,
    pd: { clientUrl: string; clusterId: bigint },
    options: MadeOptions,
    skipped: { ms: number },
  ) {
    this.#skipped = skipped;
    this.url = pd.clientUrl;
    this.#parts = parts;
    this.#client = client;
    this.#header = { clusterId: pd.clusterId };
    this.#options = options;
  }

  static async start(options: MadeOptions): Promise<MadeCluster> {
    await using parts = new AsyncDisposableStack();
    const directory = mkdtempSync(join(tmpdir(), 'tessera-made-'));
    parts.defer(() => rmSync(directory, { recursive: true }));
    const real = createNodeEnv({ log: silentLogger });
    let agoMs = options.minutes * MINUTE_MS;
    const skipped = { ms: 0 };
    const clock = {
      ...real.clock,
      wallMs: () => real.clock.wallMs() - agoMs + skipped.ms,
      monotonicMs: () => real.clock.monotonicMs() + skipped.ms,
    };
    const env: Env = { ...real, clock };
    const changes = {
      'data-dir': directory,
      'client-urls': 'http://127.0.0.1:0',
      'schedule.enable-tikv-split-region': 'false',
    };
    const pd = await createPd(env, parsePdConfig('', changes as never));
    parts.defer(() => pd.close());
    const { port } = new URL(pd.clientUrl);
    const client = new GrpcClient({ ...env, host: '127.0.0.1', port: Number(port) });
    parts.defer(() => client.close());
    const cluster = new MadeCluster(parts.move(), client, pd, options, skipped);
    await cluster.#register(env);
    for (let minute = options.minutes; minute >= 0; minute--) {
      agoMs = minute * MINUTE_MS;
      await cluster.report(minute, clock.wallMs());
      if (options.load === undefined || minute === 0 || minute > 61) continue;
      for (let sixth = 1; sixth < 6; sixth++) {
        agoMs = (minute - sixth / 6) * MINUTE_MS;
        await cluster.#reportStores(minute - sixth / 6, clock.wallMs());
      }
    }
    return cluster;
  }

  async #register(env: Env): Promise<void> {
    const header = this.#header;
    for (let id = 1; id <= this.#options.stores; id++) {
      const { port } = await env.network
        .listen({
          host: '127.0.0.1',
          port: 0,
          onHttpRequest: ({ target }) => this.#options.status?.(id, target) ?? { status: 404 },
        })
        .then((listener) => this.#parts.adopt(listener, (opened) => opened.close()));
      const labels = [{ key: 'host', value: `h${id}` }];
      const store = {
        id,
        address: `127.0.0.1:${20_000 + id}`,
        statusAddress: `127.0.0.1:${port}`,
        version: '8.5.0',
        gitHash: 'tessera',
        labels,
      };
      if (id === 1) {
        const region = { id: 1, regionEpoch: { version: 1, confVer: 1 }, peers: [{ id: 1, storeId: 1 }] };
        await this.#client.unary(PD.Bootstrap, { header, store, region });
      } else await this.#client.unary(PD.PutStore, { header, store });
      this.#streams.push(this.#client.stream(PD.RegionHeartbeat, { message: () => undefined, end: () => undefined }));
    }
  }

  /** Sends one heartbeat for every store and region. */
  async report(minutesAgo: number, nowMs: number): Promise<void> {
    const { stores, borders, traffic } = this.#options;
    const seconds = Math.floor(nowMs / 1000);
    const interval = { startTimestamp: seconds - 60, endTimestamp: seconds };
    const sums = Array.from({ length: stores }, () => ({ read: 0, written: 0 }));
    for (let i = 0; i <= borders.length; i++) {
      const { readBytes, writtenBytes } = traffic(i, minutesAgo);
      const peers = Array.from({ length: REPLICAS }, (_, at) => ({
        id: i * 10 + at + 1,
        storeId: ((i + at) % stores) + 1,
      }));
      const [leader] = peers;
      const sum = sums[i % stores];
      if (sum !== undefined) {
        sum.read += readBytes;
        sum.written += writtenBytes;
      }
      this.#streams[i % stores]?.send({
        header: this.#header,
        region: {
          id: i + 1,
          startKey: Buffer.from(borders[i - 1] ?? ''),
          endKey: Buffer.from(borders[i] ?? ''),
          regionEpoch: { version: 2, confVer: 3 },
          peers,
        },
        ...(leader === undefined ? {} : { leader }),
        term: 6,
        interval,
        bytesRead: readBytes,
        bytesWritten: writtenBytes,
        keysRead: Math.ceil(readBytes / 200),
        keysWritten: Math.ceil(writtenBytes / 200),
        approximateSize: 90 * 2 ** 20,
        approximateKeys: 400_000,
      });
    }
    this.#sums = sums;
    await this.#reportStores(minutesAgo, nowMs);
  }

  /** Advances PD's clock, and then sends a heartbeat for every store except `deadId`. */
  async passWithout(deadId: number, durationMs: number): Promise<void> {
    this.#skipped.ms += durationMs;
    await eventually(() => this.#reportStores(0, Date.now() + this.#skipped.ms, deadId));
  }

  async #reportStores(minutesAgo: number, nowMs: number, deadId?: number): Promise<void> {
    const seconds = Math.floor(nowMs / 1000);
    const interval = { startTimestamp: seconds - 60, endTimestamp: seconds };
    for (const [i, { read, written }] of this.#sums.entries()) {
      if (i + 1 === deadId) continue;
      const load = this.#options.load?.(i + 1, minutesAgo);
      const stats = {
        storeId: i + 1,
        capacity: 500 * GIB,
        available: (420 - i * 25) * GIB,
        usedSize: (80 + i * 25) * GIB,
        startTime: seconds - 86_400,
        bytesRead: read,
        bytesWritten: written,
        slowScore: 1,
        opLatencies: load === undefined ? [] : encodeStoreReport({ load: load }),
        interval,
      };
      await this.#client.unary(PD.StoreHeartbeat, { header: this.#header, stats });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync();
  }
}
