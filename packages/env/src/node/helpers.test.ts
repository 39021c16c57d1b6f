import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, mock } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { AssertionError, type LogFields, type Logger, TesseraError } from '@tessera/base';
import { DiskError } from '../faults.ts';
import { Cancellation, HelperDied, type Helpers, InlineHelpers, type JobCall } from '../helpers.ts';
import { createMemoryEnv, MemoryDisk, microtasks } from '../memory/index.ts';
import { job } from '../testing/echo-job.ts';
import { nodeDisk } from './disk.ts';
import { NodeHelpers } from './helpers.ts';

function callOn(disk = nodeDisk, more: Partial<JobCall> = {}): JobCall {
  return { disk, cancellation: new Cancellation(), answer: (question) => ({ heard: question }), ...more };
}

function root(): { path: string } & Disposable {
  const path = mkdtempSync(join(tmpdir(), 'tessera-helpers-'));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true }) };
}

const kinds: readonly (readonly [string, () => Helpers])[] = [
  ['inline', () => new InlineHelpers(microtasks)],
  ['threads', () => new NodeHelpers(2)],
];

for (const [name, make] of kinds) {
  it(`helpers (${name}): a job reads and writes files, asks, shares memory`, async () => {
    using directory = root();
    const shared = new SharedArrayBuffer(4);
    const input = { asks: [1, 'two'], write: join(directory.path, 'file'), shared };
    const result = await make().run(job, input, callOn());
    assert.deepEqual(result, { answers: [{ heard: 1 }, { heard: 'two' }], read: 'from a job' });
    assert.equal(new Int32Array(shared)[0], 1);
    assert.ok(existsSync(input.write));
  });

  it(`helpers (${name}): errors keep code and details, of the job, of its disk, of an answer`, async () => {
    const helpers = make();
    await assert.rejects(helpers.run(job, { fails: 'as told' }, callOn()), (error) => {
      assert.ok(error instanceof TesseraError);
      assert.equal(error.code, 'KV:Test:Failed');
      assert.deepEqual([error.message, error.details], ['as told', { at: 7 }]);
      return true;
    });
    await assert.rejects(helpers.run(job, { write: '/nowhere/file' }, callOn()), (error) => {
      assert.ok(error instanceof DiskError);
      assert.deepEqual([error.errno, error.path], ['ENOENT', '/nowhere/file']);
      return true;
    });
    const refuse = (): never => {
      throw new TesseraError('KV:Test:Refused', 'no answer');
    };
    await assert.rejects(helpers.run(job, { asks: [1] }, callOn(nodeDisk, { answer: refuse })), {
      code: 'KV:Test:Refused',
    });
    const answer = (): never => {
      throw new AssertionError('an invariant');
    };
    await assert.rejects(helpers.run(job, { asks: [1] }, callOn(nodeDisk, { answer })), AssertionError);
  });

  it(`helpers (${name}): a cancelled job ends`, async () => {
    const cancellation = new Cancellation();
    const answer = (): void => cancellation.cancel();
    await make().run(job, { until: 'cancelled' }, callOn(nodeDisk, { cancellation, answer }));
  });
}

it('helper threads: a thread that dies fails only its own job and is replaced', async () => {
  const helpers = new NodeHelpers(2);
  await assert.rejects(helpers.run(job, { dies: true }, callOn()), HelperDied);
  assert.deepEqual(await helpers.run(job, { asks: [1] }, callOn()), { answers: [{ heard: 1 }], read: '' });
});

it('helper threads: input that cannot be cloned is rejected and the thread stays usable', async () => {
  const helpers = new NodeHelpers(2);
  const input = { asks: [() => 1] };
  await assert.rejects(helpers.run(job, input, callOn()), { name: 'DataCloneError' });
  assert.equal((await helpers.run(job, { asks: [1] }, callOn())).answers.length, 1);
});

it('helper threads: urgent jobs overtake running and queued jobs', async () => {
  const helpers = new NodeHelpers(2);
  const order: string[] = [];
  const cancellation = new Cancellation();
  const started = Promise.withResolvers<void>();
  const long = helpers
    .run(job, { until: 'cancelled' }, callOn(nodeDisk, { cancellation, answer: () => started.resolve() }))
    .then(() => order.push('long'));
  await started.promise;
  const second = helpers.run(job, {}, callOn()).then(() => order.push('second'));
  await helpers.run(job, {}, callOn(nodeDisk, { urgent: true })).then(() => order.push('urgent'));
  cancellation.cancel();
  await Promise.all([long, second]);
  assert.deepEqual(order, ['urgent', 'long', 'second']);
});

it('helper threads: awaited jobs take no further thread if the pool must stay within its limit', async () => {
  const helpers = new NodeHelpers(2);
  helpers.stayWithinLimit();
  await Promise.all([false, true].map((isAwaited) => helpers.run(job, {}, callOn(nodeDisk, { isAwaited }))));
  assert.equal(helpers.running, 1);
});

it('helper threads: awaited jobs wait for no other job, and take at most one further thread', async () => {
  const helpers = new NodeHelpers(2);
  const cancellation = new Cancellation();
  const long = [false, true].map((urgent) =>
    helpers.run(job, { until: 'cancelled' }, callOn(nodeDisk, { cancellation, urgent })),
  );
  await Promise.all([1, 2, 3].map(() => helpers.run(job, {}, callOn(nodeDisk, { isAwaited: true }))));
  assert.equal(helpers.running, 3);
  cancellation.cancel();
  await Promise.all(long);
});

it('helper threads: a disk that no thread can open is served on the loop', async () => {
  const disk = new MemoryDisk();
  const result = await new NodeHelpers(2).run(job, { write: '/file' }, callOn(disk));
  assert.equal(result.read, 'from a job');
});

it('helper threads: a job whose module a thread cannot load runs on the loop, with one warning', async (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const helpers = new NodeHelpers(2);
  const bundled = { ...job, module: `${job.module}.missing` };
  const results = await Promise.all([1, 2].map((ask) => helpers.run(bundled, { asks: [ask] }, callOn())));
  assert.deepEqual(
    results.flatMap(({ answers }) => answers),
    [{ heard: 1 }, { heard: 2 }],
  );
  assert.equal(warn.mock.callCount(), 1);
});

it('helper threads: an idle thread exits, and the next job starts a new one', async () => {
  const helpers = new NodeHelpers(2, 1);
  for (const ask of [1, 2]) {
    // The job outlasts the idle time.
    const answer = (): Promise<number> => pause(20, helpers.running);
    assert.deepEqual((await helpers.run(job, { asks: [ask] }, callOn(nodeDisk, { answer }))).answers, [1]);
    while (helpers.running > 0) await pause(1);
  }
});

it('helper threads: a thread that is needed again soon after the last one has exited stays longer', async () => {
  const helpers = new NodeHelpers(2, 1, 3_600_000);
  await helpers.run(job, { asks: [1] }, callOn());
  while (helpers.running > 0) await pause(1);
  await helpers.run(job, { asks: [2] }, callOn());
  await pause(50);
  assert.equal(helpers.running, 1);
});

for (const [name, make] of kinds) {
  it(`helpers (${name}): a service writes to the caller's log, blocks no other job, and ends with its signal`, async () => {
    const helpers = make();
    const logged = Promise.withResolvers<unknown>();
    const logWith = (common: LogFields): Logger => ({
      warn: (message, fields) => logged.resolve({ message, ...common, ...fields }),
      child: logWith,
    });
    const env = { ...createMemoryEnv(), log: logWith({}) };
    const stop = new AbortController();
    const call = callOn(nodeDisk, { service: { env, signal: stop.signal } });
    const service = helpers.run(job, { until: 'aborted' }, call);
    assert.deepEqual(await logged.promise, { message: 'waiting', name: 'echo', debugs: false });
    assert.deepEqual((await helpers.run(job, { asks: [1] }, callOn())).answers, [{ heard: 1 }]);
    stop.abort();
    await service;
    await helpers.run(job, { until: 'aborted' }, call);
  });
}

it('helpers: a small job starts no thread, and uses one that is idle', async () => {
  const helpers = new NodeHelpers(2);
  const inline = mock.method(job, 'run').mock;
  await helpers.run(job, {}, callOn(nodeDisk, { isSmall: true }));
  assert.deepEqual([helpers.running, inline.callCount()], [0, 1]);
  await helpers.run(job, {}, callOn());
  await helpers.run(job, {}, callOn(nodeDisk, { isSmall: true }));
  assert.deepEqual([helpers.running, inline.callCount()], [1, 1]);
  inline.restore();
});
