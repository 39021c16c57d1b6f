import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as metapb from '@tessera/proto/metapb';
import { Registry } from 'prom-client';
import { regionFromMeta } from '../cluster/region-info.ts';
import { isolationOf, MoveMetrics } from './move-metrics.ts';

test('moves: successful operators are counted by source, target and purpose', async () => {
  const registry = new Registry();
  const moves = new MoveMetrics(registry);
  const handover = { kind: 'transfer-leader', fromStore: 1, toStore: 2 };
  const peer = [handover, { kind: 'add-learner', storeId: 4 }, { kind: 'remove-learner', storeId: 3 }];
  for (const [desc, steps] of [
    ['balance-leader', [handover]],
    ['balance-region', peer],
    ['move-hot-write-peer', peer],
    ['admin-transfer-leader', [handover]],
  ] as const) {
    moves.started({ desc, sizeMib: 96, steps });
    moves.succeeded({ desc, sizeMib: 96, steps });
  }
  const text = await registry.metrics();
  for (const line of [
    'pd_schedule_operator_region_size_sum{type="balance-region"} 96',
    'pd_scheduler_balance_direction{type="balance-leader-scheduler",store="1",direction="out"} 1',
    'pd_scheduler_balance_direction{type="balance-leader-scheduler",store="2",direction="in"} 1',
    'pd_scheduler_balance_direction{type="balance-region-scheduler",store="3",direction="out"} 1',
    'pd_scheduler_balance_direction{type="balance-region-scheduler",store="4",direction="in"} 1',
    'pd_scheduler_hot_region_direction{type="move-peer",rw="write",store="4",direction="in"} 1',
    'pd_scheduler_hot_region{type="src-store-succ-write-peer",store="3"} 1',
  ]) {
    assert.ok(text.includes(`${line}\n`), line);
  }
  assert.doesNotMatch(text, /admin-transfer-leader-scheduler/);
});

test('isolation: is the first label that separates all replicas; a store without the label may be anywhere', () => {
  const places: Readonly<Record<number, Readonly<Record<string, string>>>> = {
    1: { zone: 'a', host: 'x' },
    2: { zone: 'a', host: 'y' },
    3: { zone: 'b', host: 'x' },
    4: { zone: 'c', host: 'x' },
    5: {},
  };
  const level = (...stores: number[]): string => {
    const peers = stores.map((storeId) => ({ id: storeId, storeId }));
    const region = regionFromMeta(metapb.Region.decode(metapb.Region.encode({ id: 1, peers })));
    return isolationOf(region, ['zone', 'host'], (id, label) => places[id]?.[label] ?? '');
  };
  assert.deepEqual([level(1, 3, 4), level(1, 2, 3), level(3, 4, 5), level(5, 5)], ['zone', 'host', 'none', 'none']);
});
