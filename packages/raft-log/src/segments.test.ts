import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createMemoryEnv, MemoryDisk } from '@tessera/env/memory';
import { RaftLog } from './raft-log.ts';

const KIB = 1 << 10;

test('raft log: segments start small and double up to their full size, also after a restart', async () => {
  const env = createMemoryEnv({ seed: 1 });
  const options = { directory: '/log', segmentBytes: 2048 * KIB };
  const sizes = async (): Promise<number[]> => {
    const names = (await env.disk.list('/log')).filter((name) => name.endsWith('.raftlog')).sort();
    const found: number[] = [];
    for (const name of names) {
      const file = await env.disk.open(`/log/${name}`, 'read');
      found.push((await file.sizeBytes()) / KIB);
      await file.close();
    }
    return found;
  };
  let log = await RaftLog.open(env, options);
  assert.deepEqual(await sizes(), [512]);
  const write = async (from: number, to: number): Promise<void> => {
    for (let index = from; index < to; index++) {
      log.append(1, [{ index, term: 1, data: new Uint8Array(100 * KIB) }]);
      await log.flushed();
    }
  };
  await write(1, 8);
  await log.close();
  log = await RaftLog.open(env, options);
  await write(8, 60);
  await log.close();
  assert.deepEqual((await sizes()).slice(0, 4), [512, 1024, 2048, 2048]);
});

test('raft log: a backlog is written in batches of limited size, and acknowledged in order', async () => {
  const env = createMemoryEnv({ seed: 1 });
  const log = await RaftLog.open(env, { directory: '/log' });
  const unsyncedMib: number[] = [];
  for (let index = 1; index <= 9; index++) {
    log.append(1, [{ index, term: 1, data: new Uint8Array(1024 * KIB).fill(index) }]);
    log.flush((error) => {
      assert.deepEqual([error, unsyncedMib.push(log.unsyncedBytes >> 20)], [undefined, index]);
    });
  }
  await log.flushed();
  await log.close();
  assert.deepEqual(unsyncedMib, [8, 5, 5, 5, 2, 2, 2, 0, 0]);
  const reopened = await RaftLog.open(env, { directory: '/log' });
  assert.deepEqual(
    (await reopened.load(1, 1, 10)).map(({ data }) => data.at(-1)),
    [1, 2, 3, 4, 5, 6, 7, 8, 9],
  );
  await reopened.close();
});

test('raft log: a batch that was recovered from the page cache is synced, also if a sealed empty segment follows', async () => {
  const disk = new MemoryDisk();
  const env = { ...createMemoryEnv({ seed: 1 }), disk };
  const options = { directory: '/log', freshSegment: true };
  const open = disk.open.bind(disk);
  let failsSyncs = false;
  disk.open = async (path, mode) => {
    const file = await open(path, mode);
    const sync = file.sync.bind(file);
    return Object.assign(file, { sync: () => (failsSyncs ? Promise.reject(new Error('interrupted')) : sync()) });
  };
  const write = (log: RaftLog, index: number, bytes: number): Promise<void> => {
    log.append(1, [{ index, term: 1, data: new Uint8Array(bytes) }]);
    return log.flushed();
  };
  // A segment that is half full makes the log preallocate the next one.
  const first = await RaftLog.open(env, options);
  await write(first, 1, 300 * KIB);
  await setImmediate();
  failsSyncs = true;
  await assert.rejects(write(first, 2, KIB), { code: 'KV:RaftLog:Failed' });
  failsSyncs = false;
  await first.close();

  const second = await RaftLog.open(env, options);
  assert.equal(second.lastIndex(1), 2);
  await write(second, 3, KIB);
  const afterPowerLoss = await RaftLog.open({ ...env, disk: disk.afterCrash() }, options);
  assert.equal((await afterPowerLoss.load(1, 1, 4)).length, 3);
  await Promise.all([second.close(), afterPowerLoss.close()]);
});
