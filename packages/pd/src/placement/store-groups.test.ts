import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { GROUP_LABEL, type StoreView } from '../cluster/store-view.ts';
import { storeView } from '../testing/store-view.ts';
import { DistanceBound, distance } from './distance.ts';
import { labelOf } from './rule.ts';
import { assignGroups } from './store-groups.ts';

function storeWith(id: number, labels: Readonly<Record<string, string>>): StoreView {
  return storeView({ id, labels: Object.entries(labels).map(([key, value]) => ({ key, value })) });
}

/** Adds the 16 stores of a host and applies the assignment. */
function withHost(stores: readonly StoreView[], zone: string, host: string): StoreView[] {
  const added = Array.from({ length: 16 }, (_, i) => storeWith(stores.length + i + 1, { zone, host }));
  return assigned([...stores, ...added]);
}

const settingsOf = (sizeMax: number, replicas = 3) => ({
  'schedule.max-store-group-size': sizeMax,
  'replication.max-replicas': replicas,
  'replication.location-labels': ['zone'],
});

function assigned(stores: readonly StoreView[], settings = settingsOf(32)): StoreView[] {
  const changes = assignGroups(stores, settings);
  return stores.map((store) => {
    const value = changes.get(store.id);
    const others = store.labels.filter(({ key }) => key !== GROUP_LABEL);
    return value === undefined ? store : { ...store, labels: [...others, { key: GROUP_LABEL, value }] };
  });
}

function groupsOf(stores: readonly StoreView[]): StoreView[][] {
  return [...Map.groupBy(stores, (store) => labelOf(store, GROUP_LABEL)).values()];
}

test('store groups: a cluster within the size limit, or without a limit, gets no labels', () => {
  const stores = Array.from({ length: 33 }, (_, i) => storeWith(i + 1, {}));
  assert.equal(assignGroups(stores.slice(1), settingsOf(32)).size, 0);
  assert.equal(assignGroups(stores, settingsOf(0)).size, 0);
  assert.equal(assignGroups(stores, settingsOf(32)).size, 33);
});

test('store groups: every group has every zone in nearly equal parts, in whichever order the hosts join', () => {
  for (const zoneOf of [(host: number) => host % 3, (host: number) => Math.floor(host / 10)]) {
    let stores: StoreView[] = [];
    for (let host = 0; host < 30; host++) stores = withHost(stores, `z${zoneOf(host)}`, `h${host}`);
    assert.equal(assignGroups(stores, settingsOf(32)).size, 0, 'the assignment is stable');
    for (const group of groupsOf(stores)) {
      const sizes = [...Map.groupBy(group, (store) => labelOf(store, 'zone')).values()].map(({ length }) => length);
      assert.ok(group.length >= 16 && group.length <= 32, `${group.length} stores`);
      assert.ok(sizes.length === 3 && Math.max(...sizes) - Math.min(...sizes) <= 3, `zones of ${sizes} stores`);
    }
  }
});

test('store groups: new stores change no other label while their groups have room', () => {
  let stores: StoreView[] = [];
  for (let host = 0; host < 3; host++) stores = withHost(stores, `z${host}`, `h${host}`);
  assert.deepEqual(withHost(stores, 'z0', 'h3').slice(0, 48), stores);
});

test('store groups: a group that has lost most of its stores joins another one as a whole', () => {
  let stores: StoreView[] = [];
  for (let host = 0; host < 5; host++) stores = withHost(stores, `z${host % 3}`, `h${host}`);
  const [first = [], ...others] = groupsOf(stores);
  const after = assigned([...first.slice(0, 7), ...others.flat()]);
  assert.equal(groupsOf(after).length, others.length);
  assert.equal(groupsOf(after.slice(0, 7)).length, 1);
  assert.deepEqual(after.slice(7), others.flat());
});

test('store groups: each can hold all replicas of a region, whatever the maximum, while stores join and leave', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const prng = new Prng(seed);
    const replicas = prng.pick([1, 3, 5]);
    const settings = settingsOf(prng.int(1, 12), replicas);
    let stores: StoreView[] = [];
    for (let id = 1; id <= 40; id++) {
      const left = stores.length > 0 && prng.chance(0.3) ? prng.pick(stores) : undefined;
      stores = assigned(left ? stores.filter((one) => one !== left) : [...stores, storeWith(id, {})], settings);
      for (const { length } of groupsOf(stores)) assert.ok(length >= Math.min(replicas, stores.length), `seed ${seed}`);
      assert.equal(assignGroups(stores, settings).size, 0, `seed ${seed}: the assignment is stable`);
    }
  }
});

test('distance bound: no store exceeds it on random topologies with missing labels', () => {
  const labels = ['zone', 'rack', 'host'];
  for (let seed = 1; seed <= 500; seed++) {
    const prng = new Prng(seed);
    const counts = labels.map(() => prng.int(1, 4));
    const missing = prng.pick([0, 0.2]);
    const stores = Array.from({ length: prng.int(3, 12) }, (_, i) => {
      const pairs = labels.map((key, level) => [key, `v${prng.int(1, counts[level] ?? 1)}`]);
      return storeWith(i + 1, Object.fromEntries(pairs.filter(() => !prng.chance(missing))));
    });
    const others = stores.slice(0, prng.int(0, 4));
    const bounds = new DistanceBound(stores, labels);
    const bound = bounds.from(others);
    for (const store of stores.slice(others.length)) {
      const isApart = bounds.areApart([store, ...others].map(({ id }) => ({ storeId: id })));
      if (isApart) assert.equal(distance(store, others, labels), bound, `seed ${seed}`);
    }
    for (const store of stores) assert.ok(distance(store, others, labels) <= bound, `seed ${seed}`);
  }
});

test('distance bound: the best placement of three replicas in two zones reaches it', () => {
  const labels = ['zone', 'rack', 'host'];
  const [a, b, c] = ['a', 'b', 'b'].map((zone, i) => storeWith(i + 1, { zone, rack: `${zone}1`, host: `h${i}` }));
  assert.ok(a && b && c);
  assert.equal(new DistanceBound([a, b, c], labels).from([a, b]), distance(c, [a, b], labels));
});
