import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { ModelCluster } from '../../testing/model-cluster.ts';
import { HotRegion } from './hot-region.ts';

function hotCluster(seed: number, regions: number, reads: (id: number) => number, stores = 3): ModelCluster {
  const hosts = Array.from({ length: stores }, (_, i) => `h${i}`);
  const cluster = new ModelCluster({ seed, stores: hosts, regions, initial: [1, 2, 3] });
  cluster.reads = ({ id }) => reads(id);
  cluster.schedule('balance-leader-scheduler', 'balance-region-scheduler', 'balance-hot-region-scheduler');
  return cluster;
}

const hotMoves = (cluster: ModelCluster): number =>
  cluster.log.filter((line) => line.includes('operator started') && /(transfer|move)-hot/.test(line)).length;

test('hot regions: the read-hot parts of a split region move to separate stores and stay there', () => {
  for (const seed of [1, 2, 3]) {
    const cluster = hotCluster(seed, 12, (id) => (id <= 2 ? 3900 : 10));
    cluster.run(120_000);
    const reads = cluster.readsByStore();
    assert.ok(Math.max(...reads) < 4100, `seed ${seed}: ${reads}`);
    const leaders = cluster.counts('leaders');
    assert.ok(Math.max(...leaders) - Math.min(...leaders) <= 2, `seed ${seed}: ${leaders}`);
    const moves = hotMoves(cluster);
    cluster.run(600_000);
    assert.ok(hotMoves(cluster) - moves <= 2, `seed ${seed}: ${hotMoves(cluster) - moves} moves of what lay well`);
  }
});

test('hot regions: many hot regions are spread until the load is balanced, and then scheduling stops', () => {
  const cluster = hotCluster(5, 40, (id) => id * 100, 5);
  cluster.run(600_000);
  const settled = cluster.log.length;
  cluster.run(600_000);
  assert.deepEqual(cluster.log.slice(settled), []);
  const reads = cluster.readsByStore();
  const mean = reads.reduce((sum, each) => sum + each, 0) / reads.length;
  assert.ok(Math.max(...reads) < mean * 1.2, `${reads}`);
});

test('hot regions: neither a short burst nor indivisible traffic causes a move', () => {
  const burst = hotCluster(1, 6, () => 0);
  burst.reads = ({ id }) => (id === 1 && burst.nowMs % 60_000 < 12_000 ? 5000 : 0);
  burst.run(300_000);
  assert.equal(hotMoves(burst), 0);
  const single = hotCluster(1, 6, (id) => (id === 1 ? 5000 : 0));
  single.run(300_000);
  assert.equal(hotMoves(single), 0);
});

test('hot regions: settings and their validation match TiKV PD', () => {
  const scheduler = new HotRegion();
  scheduler.configure({ 'read-priorities': ['byte', 'key'], 'min-hot-query-rate': 50 });
  assert.equal(scheduler.config['min-hot-query-rate'], 50);
  const refused = (changes: Record<string, unknown>) => () => scheduler.configure(changes);
  assert.throws(refused({ 'read-priorities': ['byte'] }), /at least 2 dimensions/);
  assert.throws(refused({ 'write-peer-priorities': ['query', 'byte'] }), /invalid scheduling dimensions/);
  assert.throws(refused({ 'forbid-rw-type': 'all' }), /invalid forbid-rw-type/);
  assert.deepEqual(scheduler.config['read-priorities'], ['byte', 'key']);
});

test('hot regions: a region that overloads any store is split by its buckets until the load is balanced', () => {
  const cluster = hotCluster(3, 4, () => 0);
  const borders = Array.from({ length: 16 }, (_, i) => latin1(encodeBytes(utf8(`00000001${i.toString(16)}`))));
  const inside = ({ start, end }: { start: string; end: string }): number =>
    borders.filter((key) => key >= start && (end === '' || key < end)).length;
  cluster.reads = (region) => inside(region) * 400;
  cluster.run(300_000);
  assert.deepEqual(
    [Math.max(...cluster.readsByStore()), hotMoves(cluster)],
    [6400, 0],
    'nobody knows where in the region',
  );
  cluster.borders = borders.map((key) => key.slice(0, 10));
  cluster.run(300_000);
  assert.equal(cluster.regions.size, 4, 'transactional clients cannot decode raw keys');
  cluster.borders = borders;
  cluster.run(900_000);
  const reads = cluster.readsByStore();
  assert.ok(Math.max(...reads) < (6400 / 3) * 1.3, `${reads}`);
  assert.ok(cluster.regions.size <= 4 + 8, `${cluster.regions.size} regions`);
  const settled = cluster.log.length;
  cluster.run(600_000);
  assert.deepEqual(cluster.log.slice(settled), []);
});

test('hot regions: the settings of TiKV PD for bytes, keys and queries keep their meaning', () => {
  for (const [config, moves] of [
    [{ 'read-priorities': ['byte', 'key'] }, true],
    [{ 'forbid-rw-type': 'read' }, false],
    [{ 'min-hot-query-rate': 5000 }, false],
  ] as const) {
    const cluster = hotCluster(1, 6, () => 3000);
    cluster.coordinator.schedulers.remove('balance-leader-scheduler');
    cluster.coordinator.schedulers.put('balance-hot-region-scheduler', { config, pausedUntilWallMs: 0 });
    cluster.run(120_000);
    assert.equal(hotMoves(cluster) > 0, moves);
    assert.equal(
      cluster.log.some((line) => line.includes('byte load of store')),
      moves,
    );
  }
});
