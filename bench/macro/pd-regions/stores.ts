/**
 * Three fake stores that only send heartbeats: `node stores.ts PD COUNT`. The process registers COUNT regions with PD
 * and prints `known`. For each line on standard input, all regions send another heartbeat as fast as PD accepts them,
 * and `done` is printed when PD has processed the last one.
 */
import { createInterface } from 'node:readline';
import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { PD } from '@tessera/proto/pdpb';

const [address = '', total = ''] = process.argv.slice(2);
const count = Number(total);
const [host = '', port = ''] = address.split(':');
const env = createNodeEnv({ log: silentLogger });
const client = new GrpcClient({ ...env, host, port: Number(port) });
const { header } = await client.unary(PD.GetMembers, {});
const about = { header: { clusterId: header?.clusterId ?? 0n } };

const peersOf = (id: number): { id: number; storeId: number }[] =>
  [1, 2, 3].map((storeId) => ({ id: id + storeId, storeId }));
const keyOf = (i: number): Uint8Array => Buffer.from(i === 0 || i === count ? '' : `t${String(i).padStart(29, '0')}`);

const first = { id: 4, regionEpoch: { version: 1, confVer: 1 }, peers: [{ id: 5, storeId: 1 }] };
await client.unary(PD.Bootstrap, {
  ...about,
  store: { id: 1, address: '127.0.0.1:1', version: '8.5.0' },
  region: first,
});
for (const id of [2, 3]) {
  await client.unary(PD.PutStore, { ...about, store: { id, address: `127.0.0.1:${id}`, version: '8.5.0' } });
}
const live = async (): Promise<void> => {
  for (const storeId of [1, 2, 3]) {
    await client.unary(PD.StoreHeartbeat, {
      ...about,
      stats: { storeId, capacity: 1e12, available: 5e11, regionCount: count },
    });
  }
};
await live();
setInterval(() => void live(), 10_000);
const streams = [1, 2, 3].map(() =>
  client.stream(PD.RegionHeartbeat, { message: () => undefined, end: () => undefined }),
);

async function report(round: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const [id, store] = [4 * i + 8, i % 3];
    streams[store]?.send({
      ...about,
      term: 6,
      leader: { id: id + store + 1, storeId: store + 1 },
      region: {
        id,
        startKey: keyOf(i),
        endKey: keyOf(i + 1),
        regionEpoch: { version: 5, confVer: 5 },
        peers: peersOf(id),
      },
      bytesWritten: 10_000 + round,
      keysWritten: 10,
      approximateSize: 96 << 20,
      approximateKeys: 500_000,
      interval: { startTimestamp: 60 * round, endTimestamp: 60 * round + 60 },
    });
    if (i % 500 === 499)
      while (streams.some(({ writable }) => !writable)) await new Promise((resolve) => setTimeout(resolve, 1));
  }
  while (streams.some(({ bufferedBytes }) => bufferedBytes > 0)) await new Promise((resolve) => setTimeout(resolve, 1));
}

await report(0);
for (const i of [0, 1, 2]) {
  const regionKey = keyOf(count - 1 - i);
  while ((await client.unary(PD.GetRegion, { ...about, regionKey })).region?.id !== 4 * (count - 1 - i) + 8) {
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
console.log('known');
let round = 0;
for await (const _ of createInterface({ input: process.stdin })) {
  await report(++round);
  console.log('done');
}
