import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Prng } from '@tessera/base';
import { type Compressor, inlineCompressor } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { segmentFileName } from './format.ts';
import { inspectRaftLog } from './inspect.ts';
import { FRAME_BYTES } from './items.ts';
import { RaftLog } from './raft-log.ts';

/** A segment that was written before `SINCE.compressedBatches`. */
const OLD_SEGMENT =
  'H4sIAAAAAAAAA+3aoQ3CYBCA0fubMAlDoEEUU1XqaRNwJAiqGIKELTBVKAyCGZBYFmACUoFhAZLyvrzkcvrsVYtymlfFPEVEfXkd+9nXXZeH/fl5/+waZlVZzB63pvu+92QckUVE6jvl280KAAAAAAAAAAAGL0ujXdu06x9/9UiSJEmSJEmSJOlfewPE8ldLAEAAAA==';
const OPTIONS = { directory: '/log', segmentBytes: 512 << 10, cacheBytes: 0, compressionThresholdBytes: 8192 };
type TestEnv = ReturnType<typeof createMemoryEnv>;

function documents(prng: Prng, length: number): Uint8Array {
  let text = '';
  while (text.length < length) text += JSON.stringify({ id: prng.u32(), status: prng.pick(['open', 'shipped']) });
  return new Uint8Array(Buffer.from(text.slice(0, length)));
}

async function usedBytes({ disk }: TestEnv): Promise<number> {
  const { segments, damages } = await inspectRaftLog(disk, '/log');
  assert.deepEqual(damages, []);
  return segments.reduce((sum, segment) => sum + segment.usedBytes, 0);
}

async function versions({ disk }: TestEnv): Promise<Set<number | undefined>> {
  const names = (await disk.list('/log')).filter((name) => name.includes('.raftlog'));
  return new Set(await Promise.all(names.map(async (name) => (await disk.readFile(`/log/${name}`))[8])));
}

test('log compression: drawn entries read back after overlapping writes, rewrites and restarts', async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const prng = new Prng(seed);
    const compressor: Compressor = async (format, bytes) => {
      for (let steps = prng.int(0, 40); steps > 0; steps--) await undefined;
      return await inlineCompressor(format, bytes);
    };
    const env = { ...createMemoryEnv({ seed }), compressor };
    const options = { ...OPTIONS, concurrentWrites: 3, slowWriteMs: 0 };
    let log = await RaftLog.open(env, options);
    const written: Uint8Array[][] = [[], [], []];
    for (let round = 0; round < 3; round++) {
      const work: Promise<void>[] = [];
      for (let i = 0; i < 25; i++) {
        const length = prng.int(0, prng.pick([1, 300, 20_000, 2 * FRAME_BYTES]));
        const data = prng.chance(0.7) ? documents(prng, length) : prng.fill(new Uint8Array(length));
        const region = prng.int(0, 3);
        log.append(region, [{ index: written[region]?.push(data) ?? 0, term: 1, data }]);
        if (prng.chance(0.5)) work.push(prng.chance(0.1) ? log.rewriteAll() : log.flushed());
        for (let steps = prng.int(0, 30); steps > 0; steps--) await undefined;
      }
      await Promise.all([...work, log.flushed()]);
      for (const [region, all] of written.entries()) {
        const low = prng.chance(0.5) ? 0 : prng.int(0, all.length);
        assert.deepEqual(
          (await log.load(region, low + 1, all.length + 1)).map(({ data }) => data),
          all.slice(low),
          `seed ${seed}`,
        );
      }
      await log.close();
      log = await RaftLog.open(env, options);
    }
    await log.close();
  }
});

test('log compression: it honors the threshold, gives up on random data, and stops at an eighth', async () => {
  const prng = new Prng(1);
  const [length, batches] = [20_000, 40];
  const json = documents(prng, length);
  for (const [data, compressionThresholdBytes, low, high, attempts] of [
    [json, 8192, 0.125, 0.4, batches],
    [json, 0, 1, 1.1, 0],
    [json, 2 * length, 1, 1.1, 0],
    [new Uint8Array(length), 8192, 0.125, 0.14, batches],
    [prng.fill(new Uint8Array(length)), 8192, 1, 1.1, 6],
  ] as const) {
    let calls = 0;
    const compressor: Compressor = (format, bytes) => inlineCompressor(format, bytes).finally(() => calls++);
    const env = { ...createMemoryEnv(), compressor };
    const log = await RaftLog.open(env, { ...OPTIONS, compressionThresholdBytes });
    for (let index = 1; index <= batches; index++) {
      log.append(1, [{ index, term: 1, data }]);
      await log.flushed();
    }
    await log.close();
    const share = (await usedBytes(env)) / (batches * length);
    assert.ok(share >= low && share <= high, `${share}`);
    assert.deepEqual([calls, (await versions(env)).has(2)], [attempts, high < 1]);
  }
});

test('log compression: an entry needs only its own frames, and a corrupt frame is reported', async () => {
  const [env, prng] = [createMemoryEnv(), new Prng(1)];
  const log = await RaftLog.open(env, OPTIONS);
  const entries = Array.from({ length: 100 }, (_, i) => ({ index: i + 1, term: 1, data: documents(prng, 4000) }));
  log.append(1, entries);
  await log.flushed();
  const file = await env.disk.open(`/log/${segmentFileName(2)}`, 'read-write');
  await file.write(new Uint8Array(3000), 30_000);
  await file.close();
  let failed = 0;
  for (const { index, data } of entries) {
    await log.load(1, index, index + 1).then(
      ([entry]) => assert.deepEqual(entry?.data, data),
      ({ code }) => assert.equal(code, 'KV:RaftLog:Corruption', `${failed++}`),
    );
  }
  assert.ok(failed > 0 && failed <= 2 + (2 * FRAME_BYTES) / 4000, `${failed} entries are unreadable`);
  await log.close();
  assert.match((await inspectRaftLog(env.disk, '/log')).damages.join(), /was written but is unreadable/);
});

test('log compression: an old log continues in segments of version 2', async () => {
  const env = createMemoryEnv({ seed: 2 });
  await env.disk.makeDirectory('/log');
  const file = await env.disk.open(`/log/${segmentFileName(1)}`, 'create');
  await file.write(gunzipSync(Buffer.from(OLD_SEGMENT, 'base64')), 0);
  await file.close();
  let log = await RaftLog.open(env, OPTIONS);
  const data = documents(new Prng(1), 9000);
  log.append(1, [{ index: 2, term: 1, data }]);
  await log.flushed();
  assert.deepEqual(await versions(env), new Set([1, 2]));
  await log.close();
  log = await RaftLog.open(env, OPTIONS);
  assert.deepEqual(
    (await log.load(1, 1, 3)).map((entry) => entry.data),
    [new Uint8Array(Buffer.alloc(9000, 'old')), data],
  );
  await log.close();
});

test('log compression: a batch yields between its frames, and then waits for the CPU instead of the disk', async () => {
  const env = createMemoryEnv({ seed: 1 });
  const log = await RaftLog.open(env, OPTIONS);
  const [yielded, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  env.tasks.raft.yield = () => {
    yielded.resolve();
    return resumed.promise;
  };
  log.append(1, [{ index: 1, term: 1, data: documents(new Prng(1), 6 * FRAME_BYTES) }]);
  const flushed = log.flushed();
  await yielded.promise;
  assert.equal(log.waitsForCpu, true);
  resumed.resolve();
  await flushed;
  log.append(1, [{ index: 2, term: 1, data: new Uint8Array(1) }]);
  const next = log.flushed();
  assert.equal(log.waitsForCpu, false);
  await next;
  await log.close();
});
