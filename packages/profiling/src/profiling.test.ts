/** Tests continuous and on-demand profiles with a fake profiler and a manual clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import type { LoopSampler, Profiler, ThreadProfile } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import type { FrameTree } from './frame-tree.ts';
import type { ProfileEntry } from './profile-archive.ts';
import { openProfiling, type ProfilingOptions } from './profiling.ts';

const OPTIONS: ProfilingOptions = { directory: '/profiles', sizeMax: 1 << 20, drawn: true, secondsDefault: 10 };

function profileOf(thread: string, self: number, sampleMs: number): ThreadProfile {
  const leaf = { name: 'work', file: '/work.ts', line: 3, self, children: [] };
  return { thread, sampleMs, root: { name: '(root)', file: '', line: 0, self: 0, children: [leaf] } };
}

/** A fake profiler. The loop sampler and each recording report an identifying number as their sample count. */
class CountingProfiler implements Profiler {
  heapBytes = 50e6;
  bufferBytes = 1000;
  isIdle = false;
  taken = 0;
  begun = 0;
  heaps = 0;
  open = 0;
  asked: string[] = [];
  /** Simulates the pause of the thread during a heap sample. */
  standStill = (): void => {};

  sampleLoop(): LoopSampler {
    this.open++;
    return {
      take: async () => (this.isIdle ? undefined : profileOf('event-loop', ++this.taken, 500)),
      close: async () => {
        this.open--;
      },
    };
  }

  begin(rate: number, threads = 'all'): { end(): Promise<ThreadProfile[]> } {
    const samples = ++this.begun;
    this.open++;
    this.asked.push(`${threads} ${rate}`);
    return {
      end: async () => {
        this.open--;
        return [profileOf('helper-1', samples, 10)];
      },
    };
  }

  async heap(): Promise<ThreadProfile[]> {
    this.heaps++;
    this.standStill();
    return [profileOf('event-loop', 4096, 0)];
  }
}

function setUp(options: Partial<ProfilingOptions> = {}, disk = createMemoryEnv().disk) {
  const profiler = new CountingProfiler();
  const env = { ...createMemoryEnv({ disk }), profiler };
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 100; i++) await undefined;
  };
  const minutes = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      env.clock.advance(60_000);
      await settle();
    }
  };
  return { profiler, env, settle, minutes, start: () => openProfiling(env, silentLogger, { ...OPTIONS, ...options }) };
}

const query = (text = ''): URLSearchParams => new URLSearchParams(text);

test('continuous profiles: one is saved per minute and served by ID in every format', async () => {
  const { start, minutes, profiler } = setUp();
  const { pages, close } = await start();
  await minutes(5);
  const list = JSON.parse(String((await pages.get('/profiles', query()))?.body)) as ProfileEntry[];
  const cpu = list.filter(({ kind }) => kind === 'cpu');
  assert.deepEqual(
    cpu.map(({ durationMs, thread }) => [durationMs, thread]),
    Array.from({ length: 10 }, (_, i) => (i % 2 === 0 ? [2000, 'helper-1'] : [60_000, 'event-loop'])),
  );
  assert.deepEqual(profiler.asked, Array(5).fill('helpers 60'));
  const page = async (id: string | undefined, format: string) => await pages.get(`/profiles/${id}`, query(format));
  const tree = JSON.parse(String((await page(cpu.at(-1)?.id, 'format=tree'))?.body)) as FrameTree;
  assert.deepEqual([tree.value, tree.children[0]?.name], [1, 'work work.ts']);
  assert.deepEqual(
    ((await page(cpu[0]?.id, ''))?.body as Uint8Array | undefined)?.subarray(0, 2),
    Uint8Array.of(0x1f, 0x8b),
  );
  assert.match(String((await page(cpu[0]?.id, 'format=svg'))?.body), /<svg .*work work\.ts: 5 samples/s);
  assert.equal((await page('../../etc/passwd', ''))?.status, 404);
  assert.equal((await page(cpu[0]?.id, 'format=pdf'))?.status, 400);
  await close();
  assert.equal(profiler.open, 0);
});

async function heapProfiles() {
  const { start, minutes, profiler, env } = setUp();
  const { pages, close } = await start();
  const saved = async () => String((await pages.get('/profiles', query()))?.body).split('"kind":"heap"').length;
  /** Returns for each of the next profiles whether it has paused the thread. */
  const next = async (count: number, pauseMs: number): Promise<string> => {
    profiler.standStill = () => env.clock.advance(pauseMs);
    let paused = '';
    while (paused.length < count) {
      const [heaps, before] = [profiler.heaps, await saved()];
      for (let waited = 0; (await saved()) === before; waited += 5) {
        assert.ok(waited <= 35);
        await minutes(5);
      }
      paused += profiler.heaps - heaps;
    }
    return paused;
  };
  return { profiler, minutes, next, close };
}

test('continuous profiles: a busy server pauses for a heap sample only if its heap has grown', async () => {
  const { profiler, minutes, next, close } = await heapProfiles();
  assert.equal(await next(3, 20), '000');
  await minutes(1);
  profiler.heapBytes *= 2;
  // At first, the growth could be garbage.
  assert.equal(await next(4, 20), '0100');
  profiler.isIdle = true;
  assert.equal(await next(2, 20), '11');
  await close();
});

test('continuous profiles: slow heap samples make stacks rarer, but never end heap profiles', async () => {
  const { profiler, minutes, next, close } = await heapProfiles();
  profiler.isIdle = true;
  await minutes(4);
  assert.equal(profiler.heaps, 0);
  assert.deepEqual([await next(1, 300), await next(2, 30)], ['1', '11']);
  assert.deepEqual([await next(6, 300), await next(2, 30)], ['110000', '11']);
  profiler.heapBytes = 400e6;
  assert.equal(await next(6, 240), '000000');
  await close();
});

test('continuous profiles: servers that start together pause at different times', async () => {
  const { start, minutes, profiler, env } = setUp();
  const timesMs: number[] = [];
  profiler.isIdle = true;
  profiler.standStill = () => void timesMs.push(env.clock.monotonicMs());
  const servers = [await start(), await start(), await start()];
  await minutes(15);
  assert.equal(new Set(timesMs.map((ms) => Math.floor(ms / 1000))).size, 3);
  for (const { close } of servers) await close();
});

test('heap profiles: buffers are attributed to their holders', async () => {
  const { pages, close } = await setUp({ holders: () => Object.entries({ memtables: 700, responses: 0 }) }).start();
  const tree = JSON.parse(String((await pages.get('/debug/pprof/heap', query('format=tree')))?.body)) as FrameTree;
  const buffers = tree.children.find(({ name }) => name === '(array buffers)')?.children ?? [];
  assert.deepEqual(Object.fromEntries(buffers.map(({ name, value }) => [name, value])), {
    memtables: 700,
    '(pools and garbage)': 300,
  });
  await close();
});

test('continuous profiles: survive a restart, and the oldest are deleted at the size limit', async () => {
  const first = setUp({ sizeMax: 2000 });
  const one = await first.start();
  await first.minutes(2);
  await one.close();
  const again = setUp({ sizeMax: 2000 }, first.env.disk);
  again.env.clock.advance(600_000);
  const { pages, close } = await again.start();
  const list = async () => JSON.parse(String((await pages.get('/profiles', query()))?.body)) as ProfileEntry[];
  const before = await list();
  assert.ok(before.length >= 2);
  await again.minutes(20);
  const after = await list();
  assert.equal(
    after.some(({ id }) => id === before.at(-1)?.id),
    false,
  );
  let sizeBytes = 0;
  for (const name of await again.env.disk.list('/profiles')) {
    sizeBytes += (await again.env.disk.stat(`/profiles/${name}`))?.sizeBytes ?? 0;
  }
  assert.ok(sizeBytes > 1000 && sizeBytes <= 2000, String(sizeBytes));
  await close();
});

test('on-demand profiles: responses match TiKV, and only one recording runs at a time', async () => {
  const { start, env, settle, profiler } = setUp({ sizeMax: 0 });
  const { pages, close } = await start();
  const running = pages.get('/debug/pprof/profile', query('seconds=5&frequency=99'), 'application/protobuf');
  await settle();
  const second = await pages.get('/debug/pprof/profile', query());
  assert.deepEqual([second?.status, second?.body], [500, 'Already in CPU Profiling']);
  env.clock.advance(5000);
  const answer = await running;
  assert.deepEqual([answer?.status, profiler.asked], [200, ['all 99']]);
  assert.deepEqual((answer?.body as Uint8Array | undefined)?.subarray(0, 2), Uint8Array.of(0x1f, 0x8b));
  const heap = await pages.get('/debug/pprof/heap', query());
  assert.equal(heap?.headers?.['content-type'], 'application/octet-stream');
  const picture = await pages.get('/debug/pprof/heap', query('jeprof=true'));
  assert.equal(picture?.headers?.['content-type'], 'image/svg+xml');
  for (const wrong of ['seconds=0', 'seconds=x', 'frequency=-1', 'seconds=301']) {
    assert.equal((await pages.get('/debug/pprof/profile', query(wrong)))?.status, 400, wrong);
  }
  assert.equal(await pages.get('/debug/pprof/goroutine', query()), undefined);
  await close();
});
