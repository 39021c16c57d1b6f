import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemoryEnv, ManualClock, MemoryDisk } from '@tessera/env/memory';
import { RaftLog } from './raft-log.ts';

const SEGMENT = 1 << 18;
const BYTES = 4000;

test('raft log: on a full disk it uses small segments, then waits for free space, and keeps acknowledged entries', async () => {
  const quota = { totalBytes: 4.5 * SEGMENT };
  const clock = new ManualClock();
  const env = createMemoryEnv({ seed: 1, clock, disk: new MemoryDisk({ quota }) });
  const options = { directory: '/log', segmentBytes: SEGMENT };
  let log = await RaftLog.open(env, options);
  /** The index of the last durable entry. */
  let last = 0;
  let appended = 0;
  let failure: Error | undefined;
  const fill = async (): Promise<void> => {
    while (!log.waitsForSpace) {
      const index = ++appended;
      log.append(1, [{ index, term: 1, data: new Uint8Array(BYTES).fill(index) }]);
      log.flush((error) => {
        if (error === undefined) last = index;
        failure = error;
      });
      while (last < index && !log.waitsForSpace) await undefined;
    }
  };
  await fill();
  assert.ok(log.totalBytes > 4 * SEGMENT, `${log.totalBytes} bytes, ${last} entries`);
  const before = last;
  quota.totalBytes += SEGMENT;
  clock.advance(100);
  await log.flushed();
  assert.deepEqual([last, log.waitsForSpace], [before + 1, false]);

  await fill();
  await log.close();
  assert.equal(failure?.name, 'RaftLogError', 'waiters are notified of the failure');
  quota.totalBytes += SEGMENT / 2;
  log = await RaftLog.open(env, options);
  assert.equal(log.lastIndex(1), last);
  for (const entry of await log.load(1, 1, last + 1)) {
    assert.deepEqual(entry.data, new Uint8Array(BYTES).fill(entry.index), `entry ${entry.index}`);
  }
  log.compact(1, last - 1);
  await log.flushed();
  await log.shrink();
  assert.ok((await env.disk.space('/log')).freeBytes > 4 * SEGMENT);
  await log.close();
});

test('raft log: a segment that could not be preallocated is created when space is available again', async () => {
  const quota = { totalBytes: SEGMENT };
  const env = createMemoryEnv({ seed: 1, disk: new MemoryDisk({ quota }) });
  const log = await RaftLog.open(env, { directory: '/log', segmentBytes: SEGMENT });
  const write = async (from: number, to: number): Promise<void> => {
    for (let index = from; index < to; index++) {
      log.append(1, [{ index, term: 1, data: new Uint8Array(BYTES).fill(index) }]);
      await log.flushed();
    }
  };
  const before = log.totalBytes;
  quota.totalBytes = before;
  // Fill more than half of the only segment, which triggers preallocation of the next.
  await write(1, Math.ceil((0.6 * before) / BYTES));
  assert.equal(log.totalBytes, before);
  quota.totalBytes = 4 * SEGMENT;
  await write(Math.ceil((0.6 * before) / BYTES), 150);
  for (const entry of await log.load(1, 1, 150)) {
    assert.deepEqual(entry.data, new Uint8Array(BYTES).fill(entry.index), `entry ${entry.index}`);
  }
  await log.close();
});

test('raft log: a batch larger than a segment gets its own file, even if a smaller one was preallocated', async () => {
  const env = createMemoryEnv({ seed: 1 });
  const options = { directory: '/log', segmentBytes: SEGMENT };
  const log = await RaftLog.open(env, options);
  const lengths = [0.6 * SEGMENT, 3 * SEGMENT, 100, 2 * SEGMENT];
  for (const [i, length] of lengths.entries()) {
    log.append(1, [{ index: i + 1, term: 1, data: new Uint8Array(length).fill(i) }]);
    await log.flushed();
  }
  await log.close();
  const again = await RaftLog.open(env, options);
  const entries = await again.load(1, 1, lengths.length + 1);
  assert.deepEqual(
    entries.map(({ data }) => [data.length, data.at(-1)]),
    lengths.map((length, i) => [Math.floor(length), i]),
  );
  await again.close();
});
