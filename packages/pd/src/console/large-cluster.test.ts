import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterEvent, Overview, RegionList } from '@tessera/dashboard/api';
import { PD } from '@tessera/proto/pdpb';
import { Fixture, STORE } from '../testing/fixture.ts';
import { ModelRegions } from '../testing/model-regions.ts';

async function json<T>(f: Fixture, path: string): Promise<T> {
  const { status, json: body } = await f.http(path);
  assert.equal(status, 200);
  return body as T;
}

test('console: with many stores, the overview has pages and a bounded list of problems', async () => {
  const f = await Fixture.bootstrapped();
  for (let id = 2; id <= 250; id++) await f.call(PD.PutStore, { store: { ...STORE, id, address: `s${id}:1` } });
  await f.pass(30_000);
  for (let storeId = 1; storeId <= 120; storeId++)
    await f.call(PD.StoreHeartbeat, { stats: { storeId, usedSize: 10 } });
  const pages: Overview[] = [];
  for (const page of [0, 1, 7]) pages.push(await json(f, `/dashboard/api/overview?page=${page}`));
  const [{ stores, storeIds, totals, problems }] = pages as [Overview];
  assert.deepEqual(
    pages.map((one) => [one.page, one.pages, one.stores.length]),
    [
      [0, 3, 100],
      [1, 3, 100],
      [2, 3, 50],
    ],
  );
  assert.equal(new Set(pages.flatMap((one) => one.stores.map(({ id }) => id))).size, 250);
  assert.ok(stores.every(({ state, labels }) => state === 'Disconnected' && /tessera-group=\d+/.test(labels.join())));
  assert.deepEqual([storeIds.length, totals.up, totals.usedBytes], [250, 120, 1200]);
  assert.equal(problems.filter(({ what }) => /has sent no heartbeat/.test(what)).length, 100);
  assert.ok(problems.some(({ what }) => what === '30 more problems of stores are not listed.'));

  for (let i = 0; i < 50; i++) await f.pass(100);
  const events = await json<ClusterEvent[]>(f, '/dashboard/api/events');
  assert.ok(events.some(({ what }) => what === 'Store 250 (s250:1) stopped sending heartbeats.'));
  await f.close();
});

test('console and HTTP API: long lists of regions are complete and in key order', async () => {
  const f = await Fixture.bootstrapped({ 'schedule.halt-scheduling': true });
  const regions = new ModelRegions(1100, (i) => [1, 2 + (i % 2), 4]);
  const stream = f.stream(PD.RegionHeartbeat);
  for (const region of regions.all.toReversed()) stream.send({ header: f.header, ...regions.heartbeatOf(region) });
  for (let i = 0; i < 10; i++) await f.pass(10);
  const ids = regions.all.map((region) => regions.heartbeatOf(region).region?.id);
  for (const path of ['regions', 'regions/store/4']) {
    const { count, regions: listed } = await json<{ count: number; regions: { id: number }[] }>(
      f,
      `/pd/api/v1/${path}`,
    );
    assert.deepEqual([count, listed.map(({ id }) => id)], [1100, ids]);
  }
  const from = Buffer.from(regions.keyOf(1000)).toString('hex');
  for (const [query, matching, first] of [
    ['', 1100, [0, 1]],
    ['sort=size', 1100, [0, 1]],
    [`from=${from}00`, 100, [1000, 1001]],
    [`from=${from}&store=3`, 50, [1001, 1003]],
  ] as const) {
    const list = await json<RegionList>(f, `/dashboard/api/regions?limit=2&${query}`);
    assert.deepEqual([list.matching, list.regions.map(({ id }) => id)], [matching, first.map((i) => ids[i])], query);
  }
  await f.close();
});
