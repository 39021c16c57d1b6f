import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget, Reservation } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { Tikv } from '@tessera/proto/tikvpb';
import * as tipb from '@tessera/proto/tipb';
import { TestCluster } from '../../testing/test-cluster.ts';
import { resizeWithinQuota } from './memory-quota.ts';

test('memory quota: reservations grow and shrink within the limit, and can be released', () => {
  let limitBytes = 100;
  const quota = new MemoryBudget(createMemoryEnv()).share('coprocessor', { capBytes: () => limitBytes });
  const open = () => resizeWithinQuota.bind(undefined, new Reservation(quota));
  const [a, b] = [open(), open()];
  assert.deepEqual([a(101), a(60), b(50), b(40), a(61)], [false, true, false, true, false]);
  assert.deepEqual([a(10), b(90), quota.usedBytes], [true, true, 100]);
  limitBytes = 50;
  assert.deepEqual([b(91), b(20), a(0), b(0), quota.usedBytes], [false, true, true, true, 0]);
});

test('coprocessor: a plan that exceeds the quota gets other_error, and one that cannot start gets ServerIsBusy', async () => {
  const cluster = new TestCluster();
  try {
    await cluster.startPd();
    await cluster.startStore({ 'server.end-point-memory-quota': 2 ** 20 });
    const client = cluster.client();
    const context = cluster.context();
    const table = [0x74, 128, 0, 0, 0, 0, 0, 0, 1, 0x5f];
    const key = new Uint8Array([...table, 0x72, 128, 0, 0, 0, 0, 0, 0, 1]);
    const mutations = [{ key, value: Uint8Array.of(0) }];
    await client.unary(Tikv.KvPrewrite, { context, mutations, primaryLock: key, startVersion: 5n, lockTtl: 3000 });
    await client.unary(Tikv.KvCommit, { context, keys: [key], startVersion: 5n, commitVersion: 6n });
    const ranges = [{ start: new Uint8Array([...table, 0x72]), end: key.with(-1, 9) }];
    const run = (data: Uint8Array, tasks: number = 0) => {
      const task = { regionId: context.regionId, regionEpoch: context.regionEpoch, peer: context.peer, ranges };
      return client.unary(Tikv.Coprocessor, {
        context,
        tp: 103,
        startTs: 10n,
        data,
        ranges,
        tasks: Array.from({ length: tasks }, () => task),
      });
    };
    const spaces = (count: number): Uint8Array => {
      const val = Buffer.alloc(8);
      val.writeBigUInt64BE(BigInt(count) | (1n << 63n));
      const children = [{ tp: tipb.ExprType.Int64, val, fieldType: { tp: 8 } }];
      const exprs = [{ tp: tipb.ExprType.ScalarFunc, sig: tipb.ScalarFuncSig.Space, fieldType: { tp: 15 }, children }];
      return tipb.DAGRequest.encode({
        executors: [
          { tp: tipb.ExecType.TypeTableScan, tblScan: { columns: [{ columnId: 1, tp: 8, pkHandle: true }] } },
          { tp: tipb.ExecType.TypeProjection, projection: { exprs } },
        ],
        outputOffsets: [0],
      });
    };
    assert.match(
      (await run(spaces(2 ** 24))).otherError,
      /memory quota of 1048576 bytes \(server.end-point-memory-quota\)/,
    );
    const { regionError } = await run(new Uint8Array(2 ** 20));
    assert.equal(regionError?.serverIsBusy?.reason, 'Coprocessor task canceled due to exceeding memory quota');
    const { batchResponses } = await run(spaces(20_000), 200);
    const returnedBytes = batchResponses.reduce((bytes, { data }) => bytes + data.length, 0);
    assert.ok(returnedBytes > 0 && returnedBytes < 1.5 * 2 ** 20, `the batched responses have ${returnedBytes} bytes`);
    // All of these requests have released their memory.
    assert.ok((await run(spaces(400_000))).data.length > 400_000);
  } finally {
    await cluster.close();
  }
});
