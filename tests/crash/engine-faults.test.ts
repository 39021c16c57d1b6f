/**
 * Fails each disk operation in turn during each kind of engine background work: disk full, no file descriptors,
 * read-only file system, or I/O error. Waiting callers get an error with the file's name, and no data is lost. The
 * engine recovers when the cause is removed or, after a failed sync, on the next start.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeError, fromLatin1, latin1, TesseraError } from '@tessera/base';
import { CF, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import { DiskError } from '@tessera/env';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { expectContents, expectNoStray, heldOf, SCENARIOS, type Scenario, Subject } from './engine-scenarios.ts';

type Code = 'ENOSPC' | 'EIO' | 'EMFILE' | 'EROFS';
const CODES: readonly Code[] = ['ENOSPC', 'EMFILE', 'EROFS', 'EIO'];
const codeAt = (round: number): Code => CODES[round % CODES.length] as Code;

/** With `TESSERA_CRASH_SEEDS=4`, every operation is tried with every error. */
const SEEDS = Number(process.env['TESSERA_CRASH_SEEDS'] ?? 1);

/** Returns false if the work finished before this operation. */
async function failAt(scenario: Scenario, operation: number, code: Code): Promise<boolean> {
  const subject = new Subject(scenario.options ?? {}, false);
  subject.engine = await subject.open();
  await scenario.prepare(subject);
  const at = subject.disk.operations + operation;
  const before = subject.engine.persistedSequence;
  subject.disk.faults = { failAt: { operation: at, code } };
  const failure = await scenario.run(subject).then(
    () => undefined,
    (error: unknown) => error,
  );
  for (let i = 0; i < 200; i++) await undefined;
  const wasReached = subject.disk.operations >= at;
  subject.disk.faults = {};
  if (failure !== undefined) {
    assert.ok(failure instanceof TesseraError, String(failure));
    assert.match(failure.message, /(?:^| )\//, 'names the file or its directory');
  }
  const isStopped = failure instanceof TesseraError && failure.code === 'KV:Engine:SyncFailed';
  if (isStopped || subject.engine.health.closed) {
    await subject.engine.close();
    subject.disk = subject.disk.kill();
    subject.engine = await subject.open();
  }
  const held = isStopped ? subject.engine.persistedSequence : subject.engine.sequence;
  assert.ok(held >= before);
  // A failed ingestion leaves sequence numbers that belong to no write.
  const asBefore = failure !== undefined && !isStopped && scenario.writes !== true;
  const written = asBefore ? subject.model : (subject.models.get(held) ?? assert.fail(`no batch ended at ${held}`));
  const model = await heldOf(subject, written, failure === undefined);
  await expectContents(subject.engine, model);

  const batch = new WriteBatch();
  batch.put(CF.default, fromLatin1('after'), fromLatin1('the fault'));
  subject.engine.write(batch);
  model.apply([['put', CF.default, 'after', 'the fault']]);
  await subject.engine.flush();
  await subject.engine.settle();
  await expectContents(subject.engine, model);
  await subject.engine.close();
  subject.disk = subject.disk.kill();
  subject.engine = await subject.open();
  await expectContents(subject.engine, model);
  await expectNoStray(subject);
  await subject.engine.close();
  assert.deepEqual(subject.disk.openFiles, [], 'files left open');
  return wasReached;
}

for (const scenario of SCENARIOS) {
  test(`engine: ${scenario.name}: any operation fails once, with each error in turn`, async () => {
    let operation = 1;
    for (let round = 0; round < Math.min(SEEDS, CODES.length); round++) {
      for (operation = 1; await failAt(scenario, operation, codeAt(operation + round)); operation++);
    }
    assert.ok(operation > 5, `${operation} operations`);
  });
}

test('read-only disk: flushes and starts report it, in-memory reads and writes continue, and the engine recovers when it is writable', async () => {
  let readOnly = false;
  const writes = new Set(['write', 'truncate', 'mkdir', 'remove', 'rename', 'link']);
  const disk = new MemoryDisk({
    before: (operation, path) => {
      if (readOnly && writes.has(operation)) throw new DiskError(operation, path, 'EROFS');
    },
  });
  const options = { directory: '/db', disk, tasks: microtasks, memtableBytes: 4096, memtablesMax: 3 };
  const put = (engine: LsmEngine, key: string): void => {
    const batch = new WriteBatch();
    batch.put(CF.default, fromLatin1(key), fromLatin1('v'.repeat(200)));
    engine.write(batch);
  };
  const get = async (engine: LsmEngine, key: string): Promise<string | undefined> => {
    using snapshot = engine.snapshot();
    const found = await runRead(engine, snapshot, () => snapshot.get(CF.default, fromLatin1(key)));
    return found && latin1(found);
  };
  const engine = await LsmEngine.open(options);
  put(engine, 'a');
  await engine.flush();
  readOnly = true;
  put(engine, 'b');
  await assert.rejects(engine.flush(), { code: 'KV:Engine:Io', message: /\/db\/\d+\.sst: read-only file system/ });
  assert.ok((await get(engine, 'a')) !== undefined && (await get(engine, 'b')) !== undefined);
  let written = 0;
  const full = (): void => {
    for (; written < 1000; written++) put(engine, `more${written}`);
  };
  assert.throws(full, { code: 'KV:Engine:Busy' }, 'memory is bounded');
  readOnly = false;
  await engine.flush();
  assert.equal(engine.persistedSequence, engine.sequence);
  await engine.close();
  readOnly = true;
  await assert.rejects(LsmEngine.open(options), (error) =>
    /\/db\/MANIFEST-\d+: read-only file system/.test(describeError(error)),
  );
  readOnly = false;
  const again = await LsmEngine.open(options);
  for (const key of ['a', 'b', `more${written - 1}`]) assert.ok((await get(again, key)) !== undefined, key);
  await again.close();
});
