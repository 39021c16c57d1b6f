import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { DiskHealth } from './disk-health.ts';
import { openRemoteDisk } from './helpers.ts';
import { ManualClock, MemoryDisk } from './memory/index.ts';
import { MonitoredDisk } from './monitored-disk.ts';
import type { Disk, DiskFile } from './ports.ts';

function setUp(below: Disk = new MemoryDisk()) {
  const clock = new ManualClock();
  const health = new DiskHealth({ clock, log: silentLogger, logDirectory: '/log', checkMs: 100 });
  const disk = new MonitoredDisk(below, { clock, health, helperDirectory: '/db', inlineReads: true });
  const pass = (ms: number) => {
    for (let left = ms; left > 0; left -= 100) {
      clock.advance(100);
      health.check();
    }
  };
  return { clock, health, disk, pass };
}

test('disk health: a pause of the process during a sync is not a stall', () => {
  const { clock, health, pass } = setUp();
  health.beginSync();
  clock.advance(60_000);
  pass(1000);
  assert.equal(health.condition, 'healthy');
  pass(1000);
  assert.equal(health.problem, 'the disk of /log is stalled');
});

test('disk health: a sync that preallocates a segment in many steps is stalled only when they stop', async () => {
  const below = new MemoryDisk();
  const open = below.open.bind(below);
  below.open = async (_, mode) => Object.assign(await open('/file', mode), { writeDurably: async () => {} });
  const { health, disk, pass } = setUp(below);
  const [segment, other] = [await disk.open('/log/8', 'open-or-create'), await disk.open('/db/1', 'open-or-create')];
  const writeSlowly = async (file: DiskFile): Promise<string> => {
    for (let step = 0; step < 64; step++) {
      await file.writeDurably?.(new Uint8Array(1), step);
      pass(100);
    }
    return health.condition;
  };
  health.beginSync();
  assert.equal(await writeSlowly(segment), 'healthy');
  assert.equal(await writeSlowly(other), 'stalled');
});

test('disk health: a short run of slow syncs followed by idleness is not a slow disk', () => {
  const { health, pass } = setUp();
  for (let i = 0; i < 4; i++) {
    const isSampled = health.beginSync();
    pass(300);
    health.endSync(isSampled);
  }
  pass(60_000);
  health.endSync(health.beginSync());
  pass(100);
  assert.equal(health.condition, 'healthy');
});

test('disk health: a call that blocks a helper thread is a stall until it returns', async () => {
  // The helper's disk runs the checks of the event loop while its call is in progress.
  const block = (): string | undefined => {
    pass(6000);
    return health.problem;
  };
  const module = 'data:text/javascript,export const openDisk = (block) => ({ list: async () => [block()] })';
  const { health, disk, pass } = setUp(Object.assign(new MemoryDisk(), { remote: { module, settings: block } }));
  assert.ok(disk.remote !== undefined);
  assert.deepEqual(await (await openRemoteDisk(disk.remote)).list('/db'), ['the disk of /db is stalled']);
  pass(10_100);
  assert.equal(health.condition, 'healthy');
});

test('disk health: after a read has blocked the event loop, reads go to the thread pool', async () => {
  const below = new MemoryDisk();
  const { clock, health, disk } = setUp(below);
  const readNow = () => {
    clock.advance(3000);
    return true;
  };
  const blocking = Object.assign(await below.open('/file', 'create'), { readNow });
  below.open = async () => blocking;
  const file = await disk.open('/file', 'read');
  assert.equal(file.readNow?.(new Uint8Array(1), 0), true);
  assert.equal(health.problem, 'the disk of / is slow');
  assert.equal(file.readNow?.(new Uint8Array(1), 0), false);
});

test('disk health: a long queue of reads is not a stall, but a read in it that hangs is', async () => {
  const queue: ((bytes: number) => void)[] = [];
  const slow = { read: () => new Promise((resolve) => queue.push(resolve)) };
  const { health, disk, pass } = setUp({ open: async () => slow } as unknown as Disk);
  const file = await disk.open('/db/1.sst', 'read');
  const reads = Array.from({ length: 100 }, () => file.read(new Uint8Array(1), 0));
  for (const read of reads.slice(0, -1)) {
    pass(100);
    queue.shift()?.(1);
    await read;
    assert.equal(health.condition, 'healthy');
  }
  pass(1500);
  assert.equal(health.problem, 'the disk of /db is stalled');
});
