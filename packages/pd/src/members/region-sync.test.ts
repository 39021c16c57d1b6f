import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Logger, silentLogger } from '@tessera/base';
import { Status } from '@tessera/grpc';
import * as pdpb from '@tessera/proto/pdpb';
import type { Pd } from '../pd-api.ts';
import { REGION, rejectsWith, STORE } from '../testing/fixture.ts';
import { Trio } from '../testing/trio.ts';

const { PD } = pdpb;
const COUNT = 600;
const key = (i: number): Uint8Array => (i === 0 || i === COUNT ? new Uint8Array(0) : Buffer.from(`k${1000 + i}`));
const FOLLOWER = { metadata: new Map([['pd-allow-follower-handle', '']]) };

/** Heartbeats of regions `ids`, which are numbered in the order of their keys from 10 on. */
async function report(trio: Trio, leader: number, ids: readonly number[], version: number): Promise<void> {
  const { clusterId } = trio.running.get(leader) as Pd;
  const stream = trio.client(leader).stream(PD.RegionHeartbeat, { message: () => undefined, end: () => undefined });
  for (const id of ids) {
    stream.send({
      header: { clusterId },
      term: 6,
      leader: { id: id * 10, storeId: 1 },
      region: {
        id,
        startKey: key(id - 10),
        endKey: key(id - 9),
        regionEpoch: { version, confVer: 1 },
        peers: [{ id: id * 10, storeId: 1 }],
      },
      bytesWritten: 5000,
      approximateSize: 9 << 20,
      interval: { startTimestamp: 0, endTimestamp: 60 },
    });
  }
  await trio.pass(500);
  stream.cancel();
}

const all = Array.from({ length: COUNT }, (_, i) => i + 10);

test('regions: followers sync all regions, catch up incrementally after downtime, and keep them as the leader', async () => {
  const said: string[] = [];
  const log: Logger = { ...silentLogger, info: (message) => said.push(message), child: () => log };
  const trio = new Trio(log);
  await trio.start();
  await trio.pass(1000);
  const leader = await trio.leader(0);
  const [other, third] = [(leader + 1) % 3, (leader + 2) % 3];
  const scan = async (i: number, options = {}): Promise<unknown> => {
    const { regions, header } = await trio.call(i, PD.ScanRegions, {}, options);
    return (
      header?.error?.message ?? regions.map((one) => [one.region?.id, one.region?.regionEpoch?.version, one.leader?.id])
    );
  };
  assert.equal(await scan(other, FOLLOWER), 'region not found');
  await trio.call(leader, PD.Bootstrap, { store: STORE, region: REGION });
  await report(trio, leader, all, 2);
  const known = await scan(leader);
  assert.deepEqual([await scan(other, FOLLOWER), await scan(third, FOLLOWER)], [known, known]);
  await rejectsWith(trio.call(other, PD.GetRegion, {}), Status.UNAVAILABLE, /not leader/);
  const one = await trio.call(other, PD.GetRegion, { regionKey: key(7) }, FOLLOWER);
  assert.deepEqual([one.region?.id, one.leader?.id], [17, 170]);
  const query = trio
    .client(other)
    .stream(
      PD.QueryRegion,
      { message: ({ keyIdMap }) => said.push(`key: ${keyIdMap}`), end: () => undefined },
      FOLLOWER,
    );
  query.send({ header: { clusterId: (trio.running.get(other) as Pd).clusterId }, keys: [key(8)] });
  await trio.pass(100);
  assert.ok(said.includes('key: 18'));

  // While the member is down, one region changes and another replaces two others.
  await trio.stop(third);
  await report(trio, leader, [12, 13], 3);
  said.length = 0;
  await trio.start([third]);
  await trio.pass(1000);
  assert.deepEqual(await scan(third, FOLLOWER), await scan(leader));
  assert.ok(!said.includes('completed a full region sync from the leader'), 'no full sync is needed');

  // The new leader returns the same regions before it has received any heartbeat.
  const last = await scan(leader);
  trio.kill(leader);
  await trio.pass(3000);
  const next = await trio.leader(other);
  assert.notEqual(next, leader);
  assert.deepEqual(await scan(next), last);
  await report(trio, next, [14], 4);
  said.length = 0;
  await trio.start([leader]);
  await trio.pass(1500);
  assert.deepEqual(await scan(leader, FOLLOWER), await scan(next));
  assert.ok(!said.includes('completed a full region sync from the leader'));
  await trio.close();
});

test('leader change: a request that is waiting for a split can be retried at the next leader', async () => {
  const trio = new Trio();
  await trio.start();
  const leader = await trio.leader(0);
  await trio.call(leader, PD.Bootstrap, { store: STORE, region: REGION });
  const split = trio.call(leader, PD.SplitRegions, { splitKeys: [key(7)], retryLimit: 10 });
  await Promise.all([
    rejectsWith(split, Status.UNAVAILABLE, /not leader/),
    trio.http(leader, '/leader/resign', 'POST'),
  ]);
  await trio.close();
});
