import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_BYTES, latin1, must, silentLogger, utf8 } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import { openStorage, storageOf } from '@tessera/external-storage';
import { StreamBackupTaskInfo } from '@tessera/proto/backup';
import { KV, type PutRequest, TxnRequest, type TxnRequestInit } from '@tessera/proto/etcdserverpb';
import { Region } from '@tessera/proto/metapb';
import { RangeDeletion } from '@tessera/proto/tesserapb';
import { Checkpoints, type CheckpointsOptions } from './checkpoints.ts';
import type { LogTask } from './log-task.ts';

const INTERVAL_MS = 10_000;
/** This store leads the first region. The store that leads the second may be unreachable. */
const [HERE, ELSEWHERE] = [1, 2];

test('log backup: the checkpoint advances although every round has a new region or an unreachable store', async () => {
  const { clock, disk } = createMemoryEnv();
  for (const path of ['/log', '/other'])
    await openStorage({ disk, clock }, storageOf(path)).write('backup.lock', EMPTY_BYTES);
  const regions = [
    Region.decode(Region.encode({ id: 1, endKey: utf8('m'), regionEpoch: { version: 1 }, peers: [{ id: 1 }] })),
    Region.decode(Region.encode({ id: 2, startKey: utf8('m'), regionEpoch: { version: 1 }, peers: [{ id: 2 }] })),
  ];
  const checkpoints = new Map<number, bigint>();
  const info = StreamBackupTaskInfo.decode(StreamBackupTaskInfo.encode({ startTs: 10n, storage: storageOf('/log') }));
  const ranges = [{ startKey: EMPTY_BYTES, endKey: EMPTY_BYTES }];
  const backup = {
    task: {
      id: 1,
      name: 'log',
      info,
      ranges,
      paused: false,
      hasForked: false,
      hasGap: false,
      checkpoint: 10n,
      storedTs: 10n,
    } satisfies LogTask as LogTask,
  };
  let isAway = false;
  const deletions: RangeDeletion[] = [];
  const copied: bigint[] = [];
  const parts = {
    clock,
    disk,
    log: silentLogger,
    config: { checkpointIntervalMs: INTERVAL_MS },
    store: { storeId: HERE, replicas: { all: () => [{ region: regions[0], isLeader: true }] } },
    backup: Object.assign(backup, {
      checkpointOf: (id: number) => checkpoints.get(id),
      writeDeletions: async (_: LogTask, fresh: readonly RangeDeletion[]) =>
        void copied.push(...fresh.map(({ ts }) => ts)),
    }),
    history: {
      deletions: { since: async () => deletions },
      restartsSince: async () => [],
      timelineSince: async () => [],
    },
    pd: {
      regionPages: () => [regions.map((region, i) => ({ region, leader: { storeId: i === 0 ? HERE : ELSEWHERE } }))],
      getGcSafePoint: async () => 0n,
      updateServiceGcSafePoint: async () => ({ minSafePoint: 0n }),
      callWithoutHeader: async (method: unknown, request: TxnRequestInit) => {
        if (method !== KV.Txn) return { kvs: [], more: false };
        const { compare, success } = TxnRequest.decode(TxnRequest.encode(request));
        const succeeded = compare[0]?.targetUnion?.value === backup.task.id;
        const { key, value } = must(success[0]?.request, 'a write').value as PutRequest;
        assert.match(latin1(key), /checkpoint/);
        const ts = Buffer.from(value).readBigUInt64BE();
        if (succeeded) backup.task = { ...backup.task, checkpoint: ts, storedTs: ts };
        return { succeeded };
      },
    },
    clientOf: async () => {
      if (isAway) throw new Error('it is away');
      const checkpoint = checkpoints.get(2) ?? 0n;
      return { unary: async () => ({ checkpoints: [{ err: undefined, checkpoint }] }) };
    },
  };
  const joined = new Checkpoints(parts as unknown as CheckpointsOptions);
  joined.soon();
  const round = async (first: bigint, second: bigint): Promise<bigint> => {
    checkpoints.set(1, first).set(2, second);
    clock.advance(INTERVAL_MS);
    for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve));
    return backup.task.checkpoint;
  };
  assert.equal(await round(20n, 0n), 10n);
  assert.equal(await round(0n, 30n), 20n);
  assert.equal(await round(40n, 0n), 30n);
  isAway = true;
  assert.equal(await round(50n, 60n), 30n);
  isAway = false;
  assert.equal(await round(0n, 60n), 50n);
  // A range deletion in progress holds the checkpoint back until its window has passed. It is then copied once.
  deletions.push(RangeDeletion.decode(RangeDeletion.encode({ loggedTs: 65n, ts: 66n, endTs: 80n })));
  assert.deepEqual([await round(70n, 70n), copied], [65n, []]);
  assert.deepEqual([await round(90n, 90n), await round(95n, 95n), copied], [90n, 95n, [66n]]);
  // The task is restarted with the same timestamp in another storage, which is still empty.
  const elsewhere = Object.assign(new StreamBackupTaskInfo(), info, { storage: storageOf('/other') });
  backup.task = { ...backup.task, id: 2, info: elsewhere, checkpoint: 10n, storedTs: 10n };
  assert.equal(await round(0n, 0n), 10n);
  // The result of a round during which the task is replaced does not apply to the new task.
  parts.pd.getGcSafePoint = async () => {
    backup.task = { ...backup.task, id: 3, info };
    return 0n;
  };
  assert.equal(await round(99n, 99n), 10n);
  joined.close();
});
