import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as pdpb from '@tessera/proto/pdpb';
import { Fixture } from '../testing/fixture.ts';

const PATH = '/pd/api/v2/affinity-groups';
const base64 = (key: string): string => Buffer.from(key).toString('base64');
const range = (start: string, end: string): object => ({ start_key: base64(start), end_key: base64(end) });

/** Returns the stores of the regions in the group `shop` (keys b to d), leader first. */
class Cluster {
  readonly f: Fixture;
  readonly stream;
  #confVer = 5;

  constructor(f: Fixture) {
    this.f = f;
    this.stream = f.stream(pdpb.PD.RegionHeartbeat);
  }

  static async start(): Promise<Cluster> {
    const f = await Fixture.start();
    const [store] = [{ id: 1, address: 's1:1', version: '8.5.4' }];
    const region = { id: 2, regionEpoch: { version: 1, confVer: 1 }, peers: [{ id: 3, storeId: 1 }] };
    await f.call(pdpb.PD.Bootstrap, { store, region });
    for (const id of [2, 3, 4]) await f.call(pdpb.PD.PutStore, { store: { ...store, id, address: `s${id}:1` } });
    const cluster = new Cluster(f);
    await cluster.live([1, 2, 3, 4]);
    await cluster.http('/pd/api/v1/config', 'POST', { 'schedule.affinity-schedule-limit': 4 });
    await cluster.http('/pd/api/v1/schedulers/all', 'POST', { delay: 1_000_000 });
    return cluster;
  }

  async live(stores: readonly number[]): Promise<void> {
    for (const storeId of stores) {
      await this.f.call(pdpb.PD.StoreHeartbeat, { stats: { storeId, capacity: 2 ** 40, available: 2 ** 39 } });
    }
  }

  /** Sends a heartbeat for every region, with the group's regions on the given stores. */
  async report(second: readonly number[], first: readonly number[] = [1, 2, 3]): Promise<void> {
    this.#confVer++;
    await this.live([1, 2, 3, 4]);
    const regions = [
      { id: 10, startKey: '', endKey: 'b', stores: [1, 2, 3] },
      { id: 20, startKey: 'b', endKey: 'c', stores: first },
      { id: 30, startKey: 'c', endKey: 'd', stores: second },
      { id: 40, startKey: 'd', endKey: '', stores: [2, 3, 4] },
    ];
    for (const { id, startKey, endKey, stores } of regions) {
      const peers = stores.map((storeId) => ({ id: id + storeId, storeId }));
      const keys = { startKey: Buffer.from(startKey), endKey: Buffer.from(endKey) };
      const region = { id, ...keys, regionEpoch: { version: 5, confVer: this.#confVer }, peers };
      const about = { leader: peers[0], term: 6, approximateSize: 200 << 20, approximateKeys: 2_000_000 };
      this.stream.send({ header: this.f.header, region, ...about });
    }
    // Let PD process the heartbeats, and then give it time to act.
    await this.f.raw(pdpb.PD.GetMembers, {});
    await this.f.pass(5000);
    await this.f.pass(5000);
  }

  async http(path: string, method = 'GET', body?: unknown, status = 200): Promise<Record<string, unknown>> {
    const answer = await this.f.http(path, method, body);
    assert.equal(answer.status, status, `${method} ${path}: ${JSON.stringify(answer.json)}`);
    return answer.json as Record<string, unknown>;
  }

  async state(): Promise<unknown[]> {
    const { phase, leader_store_id, voter_store_ids, region_count, affinity_region_count } = await this.http(
      `${PATH}/shop`,
    );
    return [phase, leader_store_id, voter_store_ids, region_count, affinity_region_count];
  }

  /** Repeats the heartbeats until the group reaches the expected state. */
  async becomes(state: readonly unknown[], second: readonly number[], first: readonly number[]): Promise<void> {
    for (let i = 0; i < 30 && JSON.stringify(await this.state()) !== JSON.stringify(state); i++) {
      await this.report(second, first);
    }
    assert.deepEqual(await this.state(), state);
  }

  /** Returns the commands for region 30 since the last call: the added peers and the leader transfers. */
  orders(): string[] {
    return this.stream.received.splice(0).flatMap(({ regionId, changePeer, changePeerV2, transferLeader }) => {
      if (regionId !== 30) return [];
      const peers = [changePeer, ...(changePeerV2?.changes ?? [])].map((change) => change?.peer?.storeId);
      const lead = transferLeader?.peer?.storeId;
      return [
        ...peers.filter((id) => id !== undefined).map((id) => `peer ${id}`),
        ...(lead === undefined ? [] : [`lead ${lead}`]),
      ];
    });
  }
}

test('affinity groups: regions move to one leader store and its followers, and stay there after a restart', async () => {
  const cluster = await Cluster.start();
  try {
    await cluster.report([2, 3, 4]);
    await cluster.http(PATH, 'POST', { affinity_groups: { shop: { ranges: [range('b', 'd')] } } });
    assert.deepEqual(await cluster.state(), ['pending', undefined, undefined, 2, 0]);
    await cluster.http(`${PATH}/shop`, 'PUT', { leader_store_id: 1, voter_store_ids: [3, 2, 1] });
    await cluster.becomes(['preparing', 1, [1, 2, 3], 2, 1], [2, 3, 4], [1, 2, 3]);
    for (let i = 0; i < 30 && !cluster.orders().includes('peer 1'); i++) {
      assert.ok(i < 29, 'region 30 gets a peer on store 1');
      await cluster.report([2, 3, 4]);
    }
    await cluster.becomes(['stable', 1, [1, 2, 3], 2, 2], [1, 2, 3], [1, 2, 3]);
    const { region } = await cluster.f.call(pdpb.PD.GetRegionByID, { regionId: 30 });
    const ask = (reason: pdpb.SplitReason): Promise<pdpb.AskBatchSplitResponse> =>
      cluster.f.call(pdpb.PD.AskBatchSplit, { region, splitCount: 1, reason });
    assert.equal((await ask(pdpb.SplitReason.SIZE)).header?.error?.message, 'cannot split affinity region');
    assert.equal((await ask(pdpb.SplitReason.ADMIN)).ids.length, 1);
    await cluster.f.restart();
    assert.deepEqual((await cluster.state()).slice(0, 3), ['pending', 1, [1, 2, 3]]);
  } finally {
    await cluster.f.close();
  }
});

test('affinity groups: a group without stores, or with a removed one, adopts those of a well-placed region', async () => {
  const cluster = await Cluster.start();
  try {
    await cluster.http(PATH, 'POST', { affinity_groups: { shop: { ranges: [range('b', 'd')] } } });
    await cluster.becomes(['stable', 1, [1, 2, 3], 2, 2], [1, 2, 3], [1, 2, 3]);
    await cluster.http('/pd/api/v1/store/1', 'DELETE');
    await cluster.becomes(['stable', 2, [2, 3, 4], 2, 2], [2, 3, 4], [2, 3, 4]);
  } finally {
    await cluster.f.close();
  }
});

test('affinity groups: invalid requests are rejected with the messages of TiKV PD', async () => {
  const cluster = await Cluster.start();
  try {
    const groups = (id: string, ...ranges: object[]): unknown => ({ affinity_groups: { [id]: { ranges } } });
    const refused = async (
      status: number,
      words: RegExp,
      method: string,
      path: string,
      body?: unknown,
    ): Promise<void> => assert.match(String(await cluster.http(PATH + path, method, body, status)), words);
    await cluster.http(PATH, 'POST', groups('shop', range('b', 'd')));
    await refused(409, /affinity group shop already exists/, 'POST', '', groups('shop', range('x', 'y')));
    await cluster.http(`${PATH}?skip_exist_check=true`, 'POST', groups('shop', range('x', 'y')));
    await refused(400, /overlaps between groups: shop and b/, 'POST', '', groups('b', range('c', 'e')));
    await refused(400, /start_key must be less/, 'POST', '', groups('b', range('f', 'e')));
    await refused(400, /invalid group id a b/, 'POST', '', groups('a b', range('e', 'f')));
    await refused(400, /no key ranges provided for group b/, 'POST', '', groups('b'));
    const peers = (leader: number, ...voters: number[]): unknown => ({
      leader_store_id: leader,
      voter_store_ids: voters,
    });
    await refused(400, /leader must be in voter stores/, 'PUT', '/shop', peers(1, 2, 3));
    await refused(400, /store 9 does not exist/, 'PUT', '/shop', peers(1, 1, 9));
    await refused(404, /affinity group none not found/, 'PUT', '/none', peers(1, 1, 2));
    await cluster.http(PATH, 'PATCH', { add: [{ id: 'shop', ranges: [range('e', 'f')] }] });
    await cluster.http(PATH, 'PATCH', { remove: [{ id: 'shop', ranges: [range('b', 'd')] }] });
    assert.equal((await cluster.http(`${PATH}/shop`))['range_count'], 1);
    await refused(404, /shop not found/, 'PATCH', '', { remove: [{ id: 'shop', ranges: [range('b', 'd')] }] });
    await refused(400, /has key ranges, use force=true/, 'DELETE', '/shop');
    await cluster.http(`${PATH}/shop?force=true`, 'DELETE');
    await refused(404, /affinity group shop not found/, 'GET', '/shop');
    await refused(404, /affinity group shop not found/, 'DELETE', '/shop');
    const labels = await cluster.http('/pd/api/v1/config/region-label/rules');
    assert.equal(JSON.stringify(labels).includes('affinity'), false);
  } finally {
    await cluster.f.close();
  }
});
