/** The effects of the features that serve and observe requests. */

import { equal, ok } from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { must, silentLogger } from '@tessera/base';
import type { RequestTrace } from '@tessera/client';
import { op } from '@tessera/client';
import { RequestType } from '@tessera/coprocessor';
import { plans } from '@tessera/coprocessor/testing';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { PD } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { DAGRequest } from '@tessera/proto/tipb';
import { pause } from '../../../tests/support/cluster.ts';
import { eventually } from '../../../tests/support/eventually.ts';
import { temporaryDirectory } from '../../harness/loaded-cluster.ts';
import { withDiskFaults } from '../../harness/programs.ts';
import { cpuUsOf, residentMib } from '../../harness/server-process.ts';
import { type Contender, Loader, ONE_REGION } from '../kv-load/contenders.ts';
import { createTable } from '../neighbors/kinds.ts';
import {
  alternating,
  configure,
  type Effect,
  elapsedMs,
  eventLoopUs,
  growth,
  joined,
  MIB,
  medianMs,
  metric,
  repeat,
  sideBySide,
  start,
  TIMEOUT_MS,
  times,
  underLoad,
} from './effect.ts';

const followerReads: Effect = {
  name: 'follower-reads',
  feature: 'Follower reads',
  measured: [
    "The leader's event loop time (us) per get of 64 callers",
    "That time (us) without the leader's usage at rest",
    "The leader's event loop time (us) per sum of 5,000 rows",
  ],
  baseline: 'Leader reads',
  async measure(parts) {
    const { cluster, client, store } = await start(parts, {
      stores: 3,
      storeConfig: `readpool.unified.max-thread-count = 0\n${ONE_REGION}`,
    });
    const table = await createTable(client, 'items', 5000);
    await client.transaction((txn) => txn.put('key', 'value'));
    await cluster.lead(store, TIMEOUT_MS);
    const from = (isOn: boolean) => ({ replicaRead: isOn ? 'follower' : 'leader' }) as const;
    const cost = (count: number, callers: number, read: (isOn: boolean) => Promise<unknown>, restUsPerMs = 0) =>
      alternating(async (isOn) => {
        const beforeUs = eventLoopUs(store);
        const tookMs = await elapsedMs(() => repeat(count, callers, () => read(isOn)));
        return (eventLoopUs(store) - beforeUs - restUsPerMs * tookMs) / count;
      });
    const get = async (isOn: boolean) => ok(await (await client.snapshot(undefined, from(isOn))).get('key'));
    const total = await cost(10_000, 64, get);
    const restUs = await growth(
      () => eventLoopUs(store),
      () => pause(5000),
    );
    return joined(
      total,
      await cost(10_000, 64, get, restUs / 5000),
      await cost(100, 8, (isOn) =>
        client.transaction((txn) => table.within(txn).aggregate({ total: { sum: 'a' } }), from(isOn)),
      ),
    );
  },
};

const localReads: Effect = {
  name: 'local-reads',
  feature: 'Local reads',
  measured: 'Raft messages during 1,000 consecutive gets, including heartbeats',
  baseline: 'Follower reads, which need raft',
  lane: 'waiting',
  async measure(parts) {
    const { cluster, client } = await start(parts, { stores: 3 });
    await client.transaction((txn) => txn.put('key', 'value'));
    const messages = (replicaRead: 'leader' | 'follower'): Promise<number> =>
      growth(
        () => metric(cluster.stores, 'tikv_server_raft_message_recv_total'),
        () => repeat(1000, 1, async () => ok(await (await client.snapshot(undefined, { replicaRead })).get('key'))),
      );
    return [await messages('leader'), await messages('follower')];
  },
};

const batchGrpc: Effect = {
  name: 'batch-grpc',
  feature: 'Batch gRPC',
  measured: 'Event loop time (us) per get, with 16 in flight on each of four connections',
  baseline: 'Unary calls',
  async measure(parts) {
    const loader = parts.adopt(new Loader(), (one) => one.stop());
    const { cluster, store } = await start(parts, { storeConfig: ONE_REGION });
    const target = { kind: 'tikv', pdPort: cluster.pd.port } as const;
    const ours: Contender = { name: 'tessera', target, cpuUs: () => eventLoopUs(store), stop: () => cluster.stop() };
    const shape = { connections: 4, inFlight: 16, valueBytes: 100 };
    await loader.fill(ours, 'tikv-put', shape);
    return await alternating(
      async (isOn) => (await loader.window(ours, isOn ? 'tikv-get-batch' : 'tikv-get', shape, 1000)).cpuUsPerOp,
    );
  },
};

const readPool: Effect = {
  name: 'read-pool',
  feature: 'Unified read pool',
  measured: [
    "The event loop's share (%) of the CPU time during 16 concurrent sums of 80,000 rows",
    'The p50 (ms) of a get during those sums',
    'The p50 (ms) of a sum of 2,000 rows during those sums',
  ],
  baseline: 'No reader threads',
  async measure(parts) {
    const { client, store } = await start(parts, { storeConfig: ONE_REGION });
    const table = await createTable(client, 'items', 80_000);
    const total = (rows: number) => table.filter({ id: op.lt(rows) }).aggregate({ total: { sum: 'a' } });
    const side = async (): Promise<number[]> => {
      // A reader starts or stops meanwhile, and V8 compiles the plan.
      await repeat(3, 1, () => total(80_000));
      const [loopUs, allUs] = [eventLoopUs(store), cpuUsOf(store.pid)];
      const latenciesMs = [await medianMs(() => table.get(7)), await medianMs(() => total(2000))];
      return [(100 * (eventLoopUs(store) - loopUs)) / (cpuUsOf(store.pid) - allUs), ...latenciesMs];
    };
    const on = await underLoad(16, () => total(80_000), side);
    await configure(store, { 'readpool.unified.max-thread-count': 0 });
    return [on, await underLoad(16, () => total(80_000), side)];
  },
};

const streaming: Effect = {
  name: 'streaming',
  feature: 'Streaming and paging',
  measured: [
    'Peak growth (MiB) of the resident memory for a result of 48 MiB, while the reader of its stream pauses. A cache of 8 MiB',
    'Peak growth (MiB) until the stream ends',
    'Peak growth (MiB) if the result is read in pages',
  ],
  baseline: 'One response',
  async measure(parts) {
    const { client, store } = await start(parts, {
      storeConfig: `readpool.unified.max-thread-count = 0\nstorage.block-cache.capacity = "8MiB"\n${ONE_REGION}`,
    });
    const table = new plans.TestTable([plans.BIGINT, new FieldType({ type: ColumnType.Blob })]);
    const value = table.value([randomBytes(4096)], 2);
    await repeat(48, 1, (mib) =>
      client.transaction((txn) => txn.batchPut(times(256, (i) => [table.key(256 * mib + i), value] as const))),
    );
    const channel = new GrpcClient({
      ...createNodeEnv({ log: silentLogger }),
      host: store.place.host,
      port: store.port,
    });
    parts.defer(() => channel.close());
    const { region, leader } = await client.pd.call(PD.GetRegion, { regionKey: table.key(0) });
    const range = { start: table.key(0), end: table.key(48 * 256) };
    const request = {
      context: { regionId: region?.id, regionEpoch: region?.regionEpoch, peer: leader },
      tp: RequestType.dag,
      data: DAGRequest.encode({ executors: [table.scan], outputOffsets: [0, 1] }),
      startTs: await client.pd.getTimestamp(),
      ranges: [range],
    };
    let pausedMib = 0;
    const streamed = async (): Promise<number> => {
      let bytes = 0;
      const { promise, resolve: end } = Promise.withResolvers<unknown>();
      const stream = channel.stream(Tikv.CoprocessorStream, {
        message: ({ data }) => void (bytes += data.length),
        end,
      });
      stream.pause();
      stream.send(request);
      stream.halfClose();
      pausedMib = await growth(
        () => residentMib(store.pid),
        () => pause(2000),
      );
      stream.resume();
      equal(await promise, undefined);
      return bytes;
    };
    const paged = async (pagingSize: number, start = range.start): Promise<number> => {
      const page = await channel.unary(Tikv.Coprocessor, { ...request, pagingSize, ranges: [{ ...range, start }] });
      return page.data.length + (page.range === undefined ? 0 : await paged(pagingSize, page.range.end));
    };
    const peakMib = async (read: () => Promise<number>): Promise<number> => {
      // A running process would reuse the memory of earlier requests. The first request loads the coprocessor.
      await store.stop('SIGTERM');
      await store.start();
      await eventually(async () => (await paged(0, table.key(48 * 256 - 1))) > 0, { timeoutMs: TIMEOUT_MS });
      const samples = [residentMib(store.pid)];
      using _ = setInterval(() => samples.push(residentMib(store.pid)), 10);
      ok((await read()) > 48 * MIB, 'the result is complete');
      return Math.max(...samples) - (samples[0] ?? 0);
    };
    const streamedMib = await peakMib(streamed);
    return [[pausedMib, streamedMib, await peakMib(() => paged(128))], await peakMib(() => paged(0))];
  },
};

const asyncIo: Effect = {
  name: 'async-io',
  feature: 'Async I/O',
  measured: [
    "The p50 (ms) of puts while a follower's syncs take 100 ms",
    "The p50 (ms) of gets during puts while the leader's syncs take 100 ms",
  ],
  baseline: 'No slow disk',
  async measure(parts) {
    const { within, setRule } = withDiskFaults(temporaryDirectory(parts));
    const { cluster, client, store } = await start(parts, { stores: 3, within });
    await cluster.lead(store, TIMEOUT_MS);
    const put = () => client.raw.put('written', 'value');
    await repeat(200, 1, put);
    const side = async (syncMs: number): Promise<number[]> => {
      setRule(`sync ${syncMs} ${must(cluster.stores[1], 'there is a follower').dataDir}/`);
      const putMs = await medianMs(put);
      setRule(`sync ${syncMs} ${store.dataDir}/`);
      return [putMs, await underLoad(1, put, () => medianMs(() => client.raw.get('read')))];
    };
    const [baseline, slow] = [await side(0), await side(100)];
    setRule('sync 100 /');
    ok((await elapsedMs(put)) >= 100, 'the rules delay syncs');
    return [slow, baseline];
  },
};

const tracing: Effect = {
  name: 'tracing',
  feature: 'Tracing',
  measured: 'The time (ms) that the trace of a put attributes to `persist` while syncs take 50 ms',
  baseline: 'No slow disk',
  async measure(parts) {
    const { within, setRule } = withDiskFaults(temporaryDirectory(parts));
    const traces: RequestTrace[] = [];
    const { client, store } = await start(parts, { within, clientOptions: { onTrace: (one) => traces.push(one) } });
    return await alternating(async (isSlow) => {
      setRule(isSlow ? `sync 50 ${store.dataDir}/` : undefined);
      traces.length = 0;
      await client.raw.put('key', 'value');
      const persist = () => traces.flatMap((trace) => trace.parts).find(({ name }) => name === 'persist');
      return await eventually(() => persist()?.durationMs ?? false, { timeoutMs: TIMEOUT_MS });
    });
  },
};

const profiling: Effect = {
  name: 'profiling',
  feature: 'Continuous profiling',
  measured: [
    'CPU usage (% of a core) of a store with 50 gets per second, over a minute',
    'CPU profiles that the store saves in that minute and the 20 s of full load before it',
  ],
  baseline: 'Off',
  lane: 'waiting',
  measure: sideBySide(async (parts, isOn) => {
    const { client, store } = await start(parts, { storeConfig: isOn ? '' : 'profiling.size-limit = 0' });
    // A store saves a profile only if a sample finds it busy, which a light load leaves to chance.
    const get = () => client.raw.get('key');
    await underLoad(8, get, () => pause(20_000));
    const [startUs, startMs] = [cpuUsOf(store.pid), performance.now()];
    await repeat(600, 1, () => Promise.all([repeat(5, 1, get), pause(100)]));
    const percent = (cpuUsOf(store.pid) - startUs) / (performance.now() - startMs) / 10;
    const profiles = (await (await fetch(`http://${store.statusAddress}/profiles`)).json()) as { kind: string }[];
    return [percent, profiles.filter(({ kind }) => kind === 'cpu').length];
  }),
};

export const READS: readonly Effect[] = [
  followerReads,
  localReads,
  batchGrpc,
  readPool,
  streaming,
  asyncIo,
  tracing,
  profiling,
];
