/** The throughput of one gRPC stream at a distance, which only the flow control windows limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from '@tessera/env';
import { GrpcClient, GrpcServer, serverMemory } from '@tessera/grpc';
import { RawGetResponse } from '@tessera/proto/kvrpcpb';
import { Done } from '@tessera/proto/raft_serverpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { Sites } from './sites.ts';

const MIB = 1024 * 1024;
const RTT_MS = 200;

async function start(sites: Sites, budgetBytes: number) {
  const env = sites.envAt('server');
  const shares = serverMemory(new MemoryBudget(env, budgetBytes), budgetBytes);
  const server = new GrpcServer({ ...env, shares, limits: { streamWindowBytes: 2 * MIB } });
  let windowBytes = 0;
  server.stream(Tikv.Snapshot, (call) => ({
    message: () => void (windowBytes = shares.windows.usedBytes),
    halfClosed: () => call.reply(Done, {}),
  }));
  server.unary(Tikv.RawGet, (call) => call.reply(RawGetResponse, { value: new Uint8Array(14 * MIB) }));
  const address = { host: '127.0.0.1', port: 20_160 };
  await env.network.listen({ ...address, onSocket: (socket) => server.onSocket(socket) });
  const client = new GrpcClient({ ...sites.envAt('client'), ...address });
  const upload = async (mib: number, pauseMs = 0) => {
    const { roundTrips } = await sites.measure(async () => {
      const ended = Promise.withResolvers<unknown>();
      const stream = client.stream(Tikv.Snapshot, { message: () => {}, end: ended.resolve });
      for (let i = 0; i < 4 * mib; i++) {
        stream.send({ data: new Uint8Array(MIB / 4) });
        if (pauseMs > 0) await sites.sleep(pauseMs);
      }
      stream.halfClose();
      assert.equal(await ended.promise, undefined);
    }, RTT_MS);
    assert.equal(shares.windows.usedBytes, 0);
    return { roundTrips, windowBytes };
  };
  // The distance arises only after the connection was opened.
  await client.connect();
  await sites.sleep(1000);
  return { client, upload };
}

test('windows: a snapshot moves more than 8 MiB in a round trip, and so does a large response', () =>
  Sites.run(async (sites) => {
    const { client, upload } = await start(sites, 1024 * MIB);
    const trips = [(await upload(32)).roundTrips, (await upload(40)).roundTrips];
    trips.push((await sites.measure(() => client.unary(Tikv.RawGet, {}), RTT_MS)).roundTrips);
    assert.deepEqual(trips, [6, 4, 2]);
  }));

test('windows: a slow stream keeps a small window, so that it cannot queue much before raft messages', () =>
  Sites.run(async (sites) => {
    const { windowBytes } = await (await start(sites, 1024 * MIB)).upload(8, RTT_MS);
    assert.ok(windowBytes <= 2 * MIB, `${windowBytes}`);
  }));

test('windows: an upload leaves a part of a small budget to other streams', () =>
  Sites.run(async (sites) => {
    assert.equal((await (await start(sites, 128 * MIB)).upload(12)).windowBytes, 3 * MIB);
  }));
