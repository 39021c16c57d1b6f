import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { Heat } from '../cluster/heat.ts';
import { regionFromHeartbeat } from '../cluster/region-info.ts';
import { RegionTree } from '../cluster/region-tree.ts';
import { defaultPdConfig } from '../config/config.ts';
import { ModelCluster } from '../testing/model-cluster.ts';
import { noRules } from '../testing/no-rules.ts';
import { ownRegion } from '../testing/own-region.ts';
import { storeView } from '../testing/store-view.ts';
import { Coordinator } from './coordinator.ts';
import type { SchedulePorts } from './model.ts';
import { planMove } from './move.ts';
import { Priority } from './operator.ts';

const MINUTE = 60_000;

/** Measures the time until no region has a peer on a failed store. Store limits are the bottleneck. */
function repairMs(balances: boolean): number {
  const stores = ['a', 'b', 'c', 'd', 'e', 'f'];
  const cluster = new ModelCluster({
    seed: 3,
    stores,
    regions: 120,
    initial: [1, 2, 3],
    limit: 15,
    sizeMib: () => 96,
    config: { 'schedule.max-store-down-time': MINUTE },
  });
  // Most regions have no peer on the failing store, and are candidates for balancing to the new stores.
  for (const region of cluster.regions.values()) {
    if (region.id <= 30) continue;
    region.peers = region.peers.map((peer) => (peer.storeId === 3 ? { ...peer, storeId: 4 } : peer));
    cluster.touch(region);
  }
  if (balances) cluster.schedule('balance-region-scheduler', 'balance-leader-scheduler');
  cluster.run(10_000);
  cluster.store(3).alive = false;
  const sinceMs = cluster.nowMs;
  const isSick = (): boolean =>
    [...cluster.regions.values()].some(({ peers }) => peers.some(({ storeId }) => storeId === 3));
  while (isSick() && cluster.nowMs - sinceMs < 60 * MINUTE) cluster.run(1000);
  return cluster.nowMs - sinceMs;
}

test('priorities: balancing does not slow down the repair of replicas', () => {
  const [alone, beside] = [repairMs(false), repairMs(true)];
  assert.ok(alone < 10 * MINUTE, `${alone} ms`);
  assert.ok(beside <= alone + 3000, `${beside} ms beside balance, ${alone} ms without`);
});

test('priorities: a repair displaces a balancing move of any priority, but not that of an administrator', () => {
  for (const [kind, priority, state] of [
    ['region', Priority.low, 'replaced'],
    ['hot-region', Priority.high, 'replaced'],
    ['admin', Priority.urgent, 'running'],
  ] as const) {
    const cluster = new ModelCluster({
      seed: 1,
      stores: [...'abcde'],
      regions: 1,
      initial: [1, 2, 3],
      sizeMib: () => 500,
    });
    cluster.run(1000);
    const { coordinator, tree } = cluster;
    const region = tree.byId(1) ?? assert.fail();
    const steps = planMove(coordinator.view(), region, 2, 4);
    assert.ok(typeof steps !== 'string');
    const move = coordinator.operators.add({ desc: 'move', brief: '', reason: '', kind, priority, steps }, region);
    cluster.run(2000);
    cluster.store(3).offline = true;
    cluster.run(3000);
    assert.equal(typeof move === 'string' ? move : move.state, state, kind);
  }
});

test('priorities: scheduler-priorities decides which scheduler gets a scarce store limit', () => {
  const names = ['balance-hot-region', 'balance-region'];
  for (const [order, winner] of [
    [names, /"move-hot/],
    [names.toReversed(), /"balance-region/],
  ] as const) {
    const config = { 'schedule.scheduler-priorities': order };
    const cluster = new ModelCluster({
      seed: 1,
      stores: [...'abc'],
      regions: 120,
      initial: [1, 2, 3],
      limit: 6,
      sizeMib: () => 96,
      config,
    });
    cluster.reads = () => 500;
    cluster.schedule(...names.map((name) => `${name}-scheduler`));
    cluster.run(2 * MINUTE);
    cluster.addStore('d');
    cluster.run(15_000);
    const since = cluster.log.length;
    cluster.run(MINUTE);
    const moves = cluster.log
      .slice(since)
      .filter((line) => /operator started.*mv peer: store \[\d] to \[4]/.test(line));
    assert.ok(moves.length >= 3);
    for (const move of moves) assert.match(move, winner);
  }
});

test('balance-leader: leaders of 10,000 regions are balanced 30 s after a store returns', () => {
  const prng = new Prng(1);
  const tree = new RegionTree();
  const config = defaultPdConfig();
  const stores = [1, 2, 3].map((id) => storeView({ id, labels: [{ key: 'host', value: `h${id}` }] }));
  const events: { readonly atMs: number; readonly run: () => void }[] = [];
  let nowMs = 0;
  let tickMs = 0;
  const ignore = (): void => undefined;
  const beat = (meta: metapb.Region, leaderStore: number): void => {
    const leader = meta.peers.find(({ storeId }) => storeId === leaderStore) ?? {};
    const bytes = pdpb.RegionHeartbeatRequest.encode({ leader, term: 6, approximateSize: 96 << 20 });
    const region = regionFromHeartbeat(pdpb.RegionHeartbeatRequest.decode(bytes), meta);
    const result = tree.put(region);
    assert.ok(result.kind === 'put');
    coordinator.heartbeat(result.previous, region);
  };
  const ports: SchedulePorts = {
    ...noRules(config),
    nowMs: () => nowMs,
    wallMs: () => nowMs,
    random: prng,
    config: () => config,
    tree,
    heat: new Heat(tree),
    stores: () => stores,
    store: (id) => stores[id - 1],
    isHot: () => false,
    takeId: () => 1,
    nextKeyspace: () => undefined,
    send: (_, order) => {
      const region = tree.byId(order.regionId ?? 0);
      const to = order.transferLeader?.peer?.storeId ?? 0;
      // The delay covers the command, an election with syncs on two disks, and the new leader's heartbeat.
      const atMs = nowMs + prng.int(10, 30);
      if (region !== undefined) events.push({ atMs, run: () => beat(region.meta, to) });
      return true;
    },
    events: {
      operator: ignore,
      operatorStarted: ignore,
      operatorFinished: ignore,
      limited: ignore,
      stepFinished: ignore,
      checker: ignore,
      scheduler: ignore,
      storeLimited: ignore,
      note: ignore,
    },
  };
  const rates = (): Record<'add-peer' | 'remove-peer', number> => ({ 'add-peer': 15, 'remove-peer': 15 });
  // As with PD's own timer, an event is handled 10 ms later.
  const coordinator = new Coordinator(ports, rates, () => {
    tickMs = Math.min(tickMs, nowMs + 10);
  });
  coordinator.schedulers.put('balance-leader-scheduler', { config: {}, pausedUntilWallMs: 0 });
  for (let id = 1; id <= 10_000; id++) {
    const key = (i: number): Buffer => Buffer.from(String(i).padStart(6, '0'));
    const peers = [1, 2, 3].map((storeId) => ({ id: id * 10 + storeId, storeId }));
    const ends = {
      startKey: id === 1 ? Buffer.alloc(0) : key(id),
      endKey: id === 10_000 ? Buffer.alloc(0) : key(id + 1),
    };
    // Store 3 was down, so the other stores have all the leaders.
    beat(ownRegion({ id, ...ends, peers, regionEpoch: { confVer: 1, version: 1 } }), 1 + (id % 2));
  }
  const leaders = (): number[] => stores.map(({ id }) => tree.byStore.loadOf(id).leaders);
  assert.deepEqual(leaders(), [5000, 5000, 0]);
  while (nowMs < 30_000) {
    nowMs += 5;
    for (let i = events.length - 1; i >= 0; i--) if ((events[i]?.atMs ?? 0) <= nowMs) events.splice(i, 1)[0]?.run();
    if (nowMs >= tickMs) tickMs = nowMs + coordinator.tick();
  }
  const found = leaders();
  assert.ok(Math.max(...found) - Math.min(...found) < 100, `leaders ${found}`);
});
