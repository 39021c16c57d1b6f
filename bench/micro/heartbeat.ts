/**
 * `npm run bench -- heartbeat`: PD's cost of decoding and handling a region heartbeat in which only the traffic
 * statistics changed, without a network. Regions report in random order. The rows use 10,000 and 100,000 regions. The
 * peer evicts the CPU caches after every 64 heartbeats, as if the process had just woken up.
 */
import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { type HeartbeatSink, openHeartbeats } from '@tessera/pd/testing';
import * as pdpb from '@tessera/proto/pdpb';
import { type Figures, quantile, type Row, row, summary } from '../harness/row.ts';

const BATCH = 64;
const ROUNDS = 5;
const SWEEP = new Float64Array((64 << 20) / 8);

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function heartbeats(clusterId: bigint, count: number, round: number): Uint8Array[] {
  const key = (i: number): Uint8Array =>
    i === 0 || i === count ? new Uint8Array() : Buffer.from(`t${String(i).padStart(12, '0')}`);
  const now = 1_766_000_000 + round * 60;
  return Array.from({ length: count }, (_, i) => {
    const peers = [1, 2, 3].map((storeId) => ({ id: 10 * i + storeId + 10, storeId }));
    return pdpb.RegionHeartbeatRequest.encode({
      header: { clusterId },
      region: { id: 10 * i + 10, startKey: key(i), endKey: key(i + 1), regionEpoch: { version: 2, confVer: 3 }, peers },
      leader: peers[0],
      ...{
        term: 6,
        approximateSize: 9e7,
        approximateKeys: 9e5,
        bytesWritten: 1000 * round,
        keysWritten: 10,
        bytesRead: 5000,
        keysRead: 50,
      },
      interval: { startTimestamp: now - 60, endTimestamp: now },
    });
  });
}

/** Returns a deterministic order that is unrelated to key order. */
function shuffled<T>(items: T[]): T[] {
  let seed = 1;
  for (let i = items.length - 1; i > 0; i--) {
    seed = (seed * 48_271) % 0x7fff_ffff;
    const other = seed % (i + 1);
    [items[i], items[other]] = [items[other] as T, items[i] as T];
  }
  return items;
}

async function measure(stream: HeartbeatSink, messages: readonly Uint8Array[], isCold: boolean): Promise<Figures> {
  const tookUs: number[] = [];
  for (let at = 0; at < messages.length; at += BATCH) {
    if (isCold) for (let i = 0; i < SWEEP.length; i += 8) SWEEP[i] = (SWEEP[i] as number) + 1;
    const batch = messages.slice(at, at + BATCH);
    const startedMs = performance.now();
    for (const message of batch) stream.take(message);
    tookUs.push(((performance.now() - startedMs) * 1000) / batch.length);
    if (at % (16 * BATCH) === 0) await turn();
  }
  const medianUs = quantile(tookUs, 0.5);
  return {
    cpuUsPerOp: medianUs,
    opsPerSec: 1e6 / medianUs,
    p50Ms: medianUs / 1000,
    p99Ms: quantile(tookUs, 0.99) / 1000,
  };
}

export async function run(): Promise<Row[]> {
  const rows: Row[] = [];
  for (const count of [10_000, 100_000]) {
    const stream = await openHeartbeats(createNodeEnv({ log: silentLogger }));
    const { clusterId } = stream;
    const [hot, cold]: [Figures[], Figures[]] = [[], []];
    for (let round = 0; round <= ROUNDS; round++) {
      const found = await measure(stream, shuffled(heartbeats(clusterId, count, 2 * round)), false);
      const sample = shuffled(heartbeats(clusterId, count, 2 * round + 1)).slice(0, 10_000);
      const swept = await measure(stream, sample, true);
      // In the first round all regions are new.
      if (round === 0) continue;
      hot.push(found);
      cold.push(swept);
    }
    rows.push(row(`regions-${count}`, summary(hot), 'caches swept', summary(cold)));
    await stream.close();
  }
  return rows;
}
