import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@tessera/base';
import { type Disk, type DiskFile, DiskLayer, type OpenMode, sleep } from '@tessera/env';
import { createMemoryEnv, type MemoryEnv, withTime } from '@tessera/env/memory';
import { EXTENT_FILE } from './extent.ts';
import { segmentFileName } from './format.ts';
import { RaftLog } from './raft-log.ts';

const OPTIONS = { directory: '/log', concurrentWrites: 3 };
const SEGMENT = `/log/${segmentFileName(1)}`;

/** A disk on which each durable write first awaits `delay`. */
function delaying(disk: Disk, delay: () => Promise<void>): Disk {
  return new (class extends DiskLayer {
    async open(path: string, mode: OpenMode): Promise<DiskFile> {
      const file = await this.below.open(path, mode);
      file.writeDurably = async (bytes, position) => {
        await delay();
        await file.write(bytes, position);
        await file.sync();
      };
      return file;
    }
  })(disk);
}

/** Flushes every 0.7 ms for 2.6 s. Returns the mean latency of the last flushes, and the most writes in flight. */
async function measure(
  writeMs: number,
  isSerial: boolean,
  lagMsAt = (_nowMs: number): number => 0,
): Promise<{ meanMs: number; mostInFlight: number }> {
  const env = createMemoryEnv();
  const { clock } = env;
  let [inFlight, mostInFlight, freeAtMs] = [0, 0, 0];
  const disk = delaying(env.disk, async () => {
    mostInFlight = Math.max(mostInFlight, ++inFlight);
    freeAtMs = Math.max(clock.monotonicMs(), isSerial ? freeAtMs : 0) + writeMs;
    await sleep(clock, freeAtMs - clock.monotonicMs() + lagMsAt(clock.monotonicMs()));
    inFlight--;
  });
  const log = await RaftLog.open({ ...env, disk }, OPTIONS);
  const latenciesMs: number[] = [];
  for (let step = 0; step < 26_000; step++) {
    const startMs = clock.monotonicMs();
    if (step % 7 === 0) {
      log.putState(1, Uint8Array.of(1));
      log.flush(() => latenciesMs.push(clock.monotonicMs() - startMs));
    }
    clock.advance(0.1);
    for (let i = 0; i < 20; i++) await undefined;
  }
  await withTime(clock, log.close());
  return { meanMs: latenciesMs.slice(-1020, -20).reduce((sum, ms) => sum + ms) / 1000, mostInFlight };
}

test('write overlap: on a slow disk that serves writes concurrently, a flush takes little more than one write', async () => {
  const { meanMs, mostInFlight } = await measure(5, false);
  assert.equal(mostInFlight, 3);
  assert.ok(meanMs < 1.25 * 5, `${meanMs} ms`);
});

test('write overlap: on a disk that queues writes, a flush takes no longer than without overlapping', async () => {
  const { meanMs } = await measure(5, true);
  assert.ok(meanMs < 1.6 * 5, `${meanMs} ms`);
});

test('write overlap: a busy event loop does not suspend it', async () => {
  const { meanMs } = await measure(5, false, (nowMs) => (nowMs > 1200 && nowMs < 1400 ? 8 : 0));
  assert.ok(meanMs < 1.25 * 5, `${meanMs} ms`);
});

test('write overlap: it resumes soon after a suspension that a busy event loop has caused', async () => {
  // No pair of writes is fast enough to prove anything before the lag ends.
  const { meanMs } = await measure(5, false, (nowMs) => (nowMs > 400 && nowMs < 800 ? 8 : 0));
  assert.ok(meanMs < 1.25 * 5, `${meanMs} ms`);
});

test('write overlap: a fast disk has one write in flight', async () => {
  assert.equal((await measure(1, false)).mostInFlight, 1);
});

/** Writes and closes a log in which batch `i` has the state of region `i`. Batches 2 to 4 are written concurrently. */
async function writeLog(batches: number): Promise<MemoryEnv> {
  const env = createMemoryEnv();
  const log = await RaftLog.open({ ...env, disk: delaying(env.disk, async () => {}) }, { ...OPTIONS, slowWriteMs: 0 });
  for (let region = 1; region <= batches; region++) {
    log.putState(region, Uint8Array.of(region));
    const flushed = log.flushed();
    if (region === 1 || region >= 4) await flushed;
  }
  await log.close();
  return env;
}

async function eraseBatch({ disk }: MemoryEnv, sequence: number): Promise<void> {
  const file = await disk.open(SEGMENT, 'read-write');
  await file.write(new Uint8Array(512), 512 * sequence);
  await file.close();
}

async function salvage(env: MemoryEnv): Promise<{ regions: number[]; damage: string[] }> {
  const log = await RaftLog.open(env, { ...OPTIONS, salvage: true });
  await log.close();
  return { regions: [...log.regions()], damage: log.damage.map(({ message }) => message) };
}

const SECOND_IS_CORRUPT = `${SEGMENT}: unreadable batch at offset 1024`;

test('write overlap: the batches that were written concurrently with a torn one are dropped with it', async () => {
  const env = await writeLog(4);
  await eraseBatch(env, 2);
  await env.disk.remove(`/log/${EXTENT_FILE}`);
  assert.deepEqual(await salvage(env), { regions: [1], damage: [] });
});

test('write overlap: an unreadable batch is corrupt if a later one was written after its sync', async () => {
  const env = await writeLog(5);
  await eraseBatch(env, 2);
  await env.disk.remove(`/log/${EXTENT_FILE}`);
  assert.deepEqual(await salvage(env), { regions: [1, 3, 4, 5], damage: [SECOND_IS_CORRUPT] });
});

test('write overlap: an unreadable batch is corrupt if the extent has it, and the later ones are salvaged', async () => {
  const env = await writeLog(4);
  await eraseBatch(env, 2);
  assert.deepEqual(await salvage(env), { regions: [1, 3, 4], damage: [SECOND_IS_CORRUPT] });
});

test('write overlap: an unreadable batch is corrupt if the next segment continues after the later ones', async () => {
  const env = await writeLog(4);
  const log = await RaftLog.open(env, { ...OPTIONS, freshSegment: true });
  log.putState(5, must(log.state(1), 'the first state'));
  await log.flushed();
  await log.close();
  await eraseBatch(env, 2);
  await env.disk.remove(`/log/${EXTENT_FILE}`);
  assert.deepEqual(await salvage(env), { regions: [1, 3, 4, 5], damage: [SECOND_IS_CORRUPT] });
});
