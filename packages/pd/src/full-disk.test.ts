import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, Prng, silentLogger } from '@tessera/base';
import { DiskError, SpacePlaceholder } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk, microtasks } from '@tessera/env/memory';
import { Status } from '@tessera/grpc';
import * as pdpb from '@tessera/proto/pdpb';
import type { Command } from './state/commands.ts';
import type { LogOptions } from './state/raft-settings.ts';
import { ReplicatedLog } from './state/replicated-log.ts';
import { Fixture, REGION, rejectsWith, STORE } from './testing/fixture.ts';

const put = (key: string): Command => ({
  kind: 'txn',
  request: {
    success: [{ request: { kind: 'requestPut', value: { key: fromLatin1(key), value: new Uint8Array(100) } } }],
  },
});

function options(disk: MemoryDisk, more: Partial<LogOptions> = {}): LogOptions {
  const ports = { disk, tasks: microtasks, clock: new ManualClock(), random: new Prng(1), log: silentLogger };
  const founding = { memberId: 1n, members: [{ memberId: 1n, name: 'pd' }] };
  return { ...ports, founding, directory: 'd', onFailure: (error) => assert.fail(error), ...more };
}

test('log: rejected writes leave no trace and accepted ones persist, wherever the disk fills up and recovers', async () => {
  // Start snapshots and new files frequently, so that the disk fills up in the middle of each.
  for (let first = 1; ; first++) {
    let operations = 0;
    const disk = new MemoryDisk({
      before: (operation, path) => {
        if (operation !== 'write' && operation !== 'open') return;
        operations++;
        if (operations >= first && operations < first + 4) throw new DiskError(operation, path, 'ENOSPC');
      },
    });
    await disk.makeDirectory('d');
    let log: ReplicatedLog | undefined;
    const taken: string[] = [];
    const refused: string[] = [];
    for (let i = 0; i < 12; i++) {
      // The log cannot be opened on a full disk.
      log ??= await ReplicatedLog.open(options(disk, { snapshotAfterBytes: 300 })).catch(() => undefined);
      const result = await log?.submit(put(`k${i}`));
      if (result !== undefined) (result.kind === 'refused' ? refused : taken).push(`k${i}`);
    }
    await log?.close();
    const isOver = operations < first;
    operations = Number.NEGATIVE_INFINITY;
    for (const left of [disk, disk.afterCrash()]) {
      const again = await ReplicatedLog.open(options(left));
      const { kv } = again.state;
      assert.deepEqual(
        [taken.filter((key) => kv.get(key) === undefined), refused.filter((key) => kv.get(key) !== undefined)],
        [[], []],
      );
      await again.close();
    }
    if (isOver) break;
  }
});

test('log: the placeholder allows some writes on a full disk, and is recreated when space is available', async () => {
  const quota = { totalBytes: 64 << 20 };
  const disk = new MemoryDisk({ quota });
  await disk.makeDirectory('d');
  const clock = new ManualClock();
  const { placeholder } = await SpacePlaceholder.open(createMemoryEnv({ disk }), 'd');
  const log = await ReplicatedLog.open(options(disk, { clock, placeholder }));
  await log.submit(put('first'));
  await log.submit(put('second'));
  const { sizeBytes } = placeholder;
  assert.ok(sizeBytes > 100_000);
  quota.totalBytes -= (await disk.space('d')).freeBytes;
  let taken = 0;
  while ((await log.submit(put(`k${taken}`))).kind !== 'refused') taken++;
  assert.ok(taken > sizeBytes / 250, `${taken} changes`);
  assert.equal(placeholder.sizeBytes, 0);
  quota.totalBytes = 64 << 20;
  clock.advance(60_000);
  assert.notEqual((await log.submit(put('last'))).kind, 'refused');
  await log.submit(put('more'));
  assert.equal(placeholder.sizeBytes, sizeBytes);
  await log.close();
});

test('pd: a full disk rejects changes with a clear error, keeps serving timestamps and reads, and recovers', async () => {
  const quota = { totalBytes: 64 << 20 };
  const disk = new MemoryDisk({ quota });
  const f = await Fixture.start({}, silentLogger, disk);
  await f.call(pdpb.PD.Bootstrap, { store: STORE, region: REGION });
  const timestamp = async (): Promise<number> => {
    const stream = f.stream(pdpb.PD.Tso);
    const { timestamp: granted } = await stream.ask({ header: f.header, count: 1 });
    stream.cancel();
    return Number(granted?.physical);
  };
  quota.totalBytes -= (await disk.space('/')).freeBytes;
  const before = await timestamp();
  await f.pass(60_000);
  assert.ok((await timestamp()) > before, 'from the placeholder');

  const store = (i: number): pdpb.PutStoreRequestInit => ({
    store: { ...STORE, labels: [{ key: 'filler', value: String(i).repeat(1000) }] },
  });
  let stored = 0;
  const fill = async (): Promise<void> => {
    for (;;) {
      await f.call(pdpb.PD.PutStore, store(stored % 10));
      stored++;
    }
  };
  await rejectsWith(fill(), Status.RESOURCE_EXHAUSTED, /no space left on the disk of the placement driver/);
  assert.equal((await f.call(pdpb.PD.GetRegion, {})).region?.id, REGION.id);

  quota.totalBytes += 1 << 20;
  await f.call(pdpb.PD.PutStore, store(0));
  const last = await timestamp();
  await f.crash();
  assert.ok((await timestamp()) > last);
  await f.close();
});
