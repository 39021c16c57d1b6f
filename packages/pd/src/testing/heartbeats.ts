/** An in-memory PD for benchmarks. It accepts encoded region heartbeats as if its only store had sent them. */
import type { Env } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import * as pdpb from '@tessera/proto/pdpb';
import { defaultPdConfig } from '../config/config.ts';
import { RegionHeartbeatStream } from '../services/region-heartbeat.ts';
import { createPd } from './create-pd.ts';
import { REGION, STORE } from './fixture.ts';

export interface HeartbeatSink {
  readonly clusterId: bigint;
  take(message: Uint8Array): void;
  close(): Promise<void>;
}

/** Uses the clock and tasks of `env`. */
export async function openHeartbeats(env: Env): Promise<HeartbeatSink> {
  const { disk, network } = createMemoryEnv();
  const nodeEnv = { ...env, disk, network };
  const pd = await createPd(nodeEnv, defaultPdConfig({ 'data-dir': 'pd', 'client-urls': 'http://127.0.0.1:2379' }));
  const client = new GrpcClient({ ...nodeEnv, host: '127.0.0.1', port: 2379 });
  const header = { clusterId: pd.clusterId };
  await client.unary(pdpb.PD.Bootstrap, { header, store: STORE, region: REGION });
  // Capture the receiver of a real stream, because only that one is fully initialized.
  const { take } = RegionHeartbeatStream.prototype;
  const { promise, resolve } = Promise.withResolvers<RegionHeartbeatStream>();
  RegionHeartbeatStream.prototype.take = function (bytes) {
    resolve(this);
    take.call(this, bytes);
  };
  const call = client.stream(pdpb.PD.RegionHeartbeat, { message: () => undefined, end: () => undefined });
  call.send({ header, region: REGION, leader: { id: 3, storeId: 1 }, term: 6 });
  const stream = await promise;
  RegionHeartbeatStream.prototype.take = take;
  const close = async (): Promise<void> => {
    client.close();
    await pd.close();
  };
  return { clusterId: pd.clusterId, take: (message) => stream.take(message), close };
}
