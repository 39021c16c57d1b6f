import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterEvent } from '@tessera/dashboard/api';
import * as pdpb from '@tessera/proto/pdpb';
import { Fixture, REGION, STORE } from '../testing/fixture.ts';
import { Trio } from '../testing/trio.ts';
import { EVENTS_MAX } from './event-log.ts';

const EVENTS = '/dashboard/api/events';
const textsOf = ({ json }: { readonly json: unknown }): string[] =>
  (json as ClusterEvent[]).map(({ kind, what }) => `${kind}: ${what.replace(/ \(.*\)/, '')}`).reverse();

test('events: the restart, repair, failure and removal of a store are each recorded once', async () => {
  const f = await Fixture.bootstrapped({ 'replication.max-replicas': 1, 'schedule.max-store-down-time': 120_000 });
  const beat = async (stats: Partial<pdpb.StoreStatsInit>): Promise<void> => {
    await f.call(pdpb.PD.StoreHeartbeat, { stats: { storeId: 1, startTime: 2, ...stats } });
    await f.pass(5000);
  };
  await beat({ startTime: 1 });
  f.stream(pdpb.PD.RegionHeartbeat).send({ header: f.header, region: REGION, leader: { id: 3, storeId: 1 }, term: 6 });
  await beat({});
  await beat({ corruptFiles: 1, quarantinedReplicas: 1 });
  await beat({ corruptFiles: 1 });
  await f.restart();
  await f.pass(5000);
  await beat({ corruptFiles: 1 });
  await f.pass(130_000);
  await beat({ corruptFiles: 1 });
  assert.equal((await f.http('/pd/api/v1/store/1?force=true', 'DELETE')).status, 200);
  await f.pass(5000);
  assert.deepEqual(
    textsOf(await f.http(EVENTS)).map((text) => text.replace(/PD member \S+/, 'PD')),
    [
      'membership: PD became the leader.',
      'membership: PD joined.',
      'membership: Store 1 joined.',
      'failover: Store 1 restarted.',
      'repair: Store 1 found a corrupt file.',
      'repair: Store 1 is repairing replicas with corrupt data.',
      'repair: Store 1 has no corrupt replicas left.',
      'failover: PD became the leader.',
      'failover: Store 1 stopped sending heartbeats.',
      'repair: Store 1 is down, so PD rebuilds its replicas on other stores.',
      'failover: Store 1 is up again.',
      'membership: Requested the removal of store 1.',
      'membership: Store 1 is being removed.',
    ],
  );
  await f.close();
});

test('events: only successful changes are recorded, without repeats, and the list is bounded', async () => {
  const f = await Fixture.start();
  const set = (limit: unknown) => f.http('/pd/api/v1/config', 'POST', { 'leader-schedule-limit': limit });
  for (const limit of [7, 7, 'invalid']) await set(limit);
  await f.http('/pd/api/v1/users', 'POST', { name: 'shop', grants: [{ role: 'read' }] });
  await f.pass(100);
  assert.deepEqual(textsOf(await f.http(EVENTS)), [
    'setting: Set leader-schedule-limit = 7.',
    'user: Created the user shop.',
  ]);
  for (let limit = 1; limit <= EVENTS_MAX + 5; limit++) await set(limit);
  await f.restart();
  await set(0);
  await f.pass(100);
  const texts = textsOf(await f.http(EVENTS));
  assert.equal(texts.length, EVENTS_MAX);
  assert.deepEqual(
    [texts[0], texts.at(-1)],
    ['setting: Set leader-schedule-limit = 7.', 'setting: Set leader-schedule-limit = 0.'],
  );
  await f.close();
});

test('events: the list survives a transfer and a failure of the PD leader, and reports both', async () => {
  const trio = new Trio();
  await trio.start();
  const first = await trio.leader(0);
  await trio.call(first, pdpb.PD.Bootstrap, { store: STORE, region: REGION });
  await trio.pass(5000);
  const [second, third] = [(first + 1) % 3, (first + 2) % 3];
  const name = (member: number): string => trio.config(member).name;
  await trio.http(third, `/leader/transfer/${name(second)}`, 'POST');
  await trio.pass(5000);
  trio.kill(second);
  await trio.pass(15_000);
  await trio.http(third, `/members/name/${name(second)}`, 'DELETE');
  await trio.pass(5000);
  const texts = textsOf(await trio.http(third, EVENTS)).filter((text) => !/Store|joined/.test(text));
  assert.deepEqual(texts, [
    `membership: PD member ${name(first)} became the leader.`,
    `failover: Requested that ${name(second)} becomes the PD leader.`,
    `failover: PD member ${name(second)} became the leader, after ${name(first)}.`,
    `failover: PD member ${name(await trio.leader(third))} became the leader, after ${name(second)}.`,
    `failover: PD member ${name(second)} is unreachable.`,
    `membership: Requested the removal of PD member ${name(second)}.`,
    `membership: PD member ${name(second)} was removed.`,
  ]);
  await trio.close();
});
