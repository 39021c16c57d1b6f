import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8 } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { plans } from '@tessera/coprocessor/testing';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { Tikv } from '@tessera/proto/tikvpb';
import * as tipb from '@tessera/proto/tipb';
import { Steps } from '@tessera/storage';
import { TestCluster } from '../../testing/test-cluster.ts';
import { ReaderPool } from './reader-pool.ts';

const ROWS = 40_000;

test('coprocessor: only long requests move to a reader, where their rows count once and their quota applies', async (t) => {
  const cluster = new TestCluster();
  t.after(() => cluster.close());
  await cluster.startPd();
  const { disk, tasks, clock, network } = cluster.env;
  const engine = await LsmEngine.open({ directory: '/db', disk, tasks, clock });
  const config = {
    'readpool.unified.min-thread-count': 1,
    'readpool.unified.max-thread-count': 1,
    'server.end-point-memory-quota': 2 << 20,
  };
  const { statusAddress } = await cluster.startStore(config, { engine });
  const table = new plans.TestTable([plans.BIGINT, plans.BIGINT]);
  const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: 1n, shortValue: table.value([5n], 2) });
  const batch = new WriteBatch();
  for (let i = 0; i < ROWS; i++) batch.put(CF.write, versionedKey(txnDataKey(table.key(i)), 2n), record);
  engine.write(batch);
  const { flushes } = engine.stats();

  const client = cluster.client();
  /** Returns the error or the number of rows that were read, and the number of requests that have moved so far. */
  const run = async (steps: tipb.ExecutorInit[], rows: number, pagingSize: number, columns = 1): Promise<unknown[]> => {
    const data = tipb.DAGRequest.encode({
      executors: [table.scan, ...steps],
      outputOffsets: new Array(columns).fill(0),
    });
    const ranges = [{ start: table.key(0), end: table.key(rows) }];
    const request = { context: cluster.context(), tp: 103, startTs: 9n, data, ranges, pagingSize };
    const { otherError, execDetailsV2 } = await client.unary(Tikv.Coprocessor, request);
    const metrics = fromUtf8((await network.request(`http://${statusAddress}/metrics`)).body);
    assert.match(metrics, /^tessera_reader_failures_total 0$/m);
    const moved = Number(/^tessera_reader_requests_total (\d+)$/m.exec(metrics)?.[1]);
    return [otherError || execDetailsV2?.scanDetailV2?.processedVersions, moved];
  };
  const count = plans.aggregate('Count', plans.BIGINT, table.column(1));
  assert.deepEqual(await run([plans.aggregation([count])], 100, 128), [100, 0]);
  assert.deepEqual(await run([{ tp: tipb.ExecType.TypeLimit, limit: { limit: 1500 } }], ROWS, 0), [1500, 0]);
  assert.deepEqual(await run([], ROWS, 128), [224, 0]);
  assert.deepEqual(await run([plans.aggregation([count])], ROWS, 128), [ROWS, 1]);
  assert.deepEqual(await run([plans.aggregation([count], [table.column(1)])], ROWS, 128), [ROWS, 2]);
  assert.match(String(await run([], ROWS, 0, 20)), /exceeds the memory quota.*,3$/);
  assert.equal(engine.stats().flushes, flushes);

  // Only a query that has run long waits for a reader to start. If the start fails, it continues on the event loop.
  for (const [hasRunLong, starts, moved] of [
    [false, true, 3],
    [true, false, 3],
    [true, true, 4],
  ]) {
    let isStarting = true;
    const start = async (): Promise<void> => {
      await new Promise<void>((resolve) => tasks.defer(resolve));
      isStarting = false;
    };
    t.mock.getter(Steps.prototype, 'hasRunLong', () => hasRunLong);
    t.mock.getter(ReaderPool.prototype, 'isReady', () => starts && !isStarting);
    t.mock.getter(ReaderPool.prototype, 'starting', () => (isStarting ? start() : undefined));
    assert.deepEqual(await run([plans.aggregation([count])], ROWS, 128), [ROWS, moved]);
    t.mock.reset();
  }

  await engine.flush();
  const readsBlocks = async (notFillCache: boolean): Promise<boolean> => {
    const executors = [table.scan, plans.aggregation([count])];
    const data = tipb.DAGRequest.encode({ executors, outputOffsets: [0] });
    const ranges = [{ start: table.key(0), end: table.key(ROWS) }];
    const request = { context: { ...cluster.context(), notFillCache }, tp: 103, startTs: 9n, data, ranges };
    const details = (await client.unary(Tikv.Coprocessor, request)).execDetailsV2?.scanDetailV2;
    assert.equal(details?.processedVersions, ROWS);
    return details.rocksdbBlockReadCount > 0;
  };
  assert.deepEqual([await readsBlocks(true), await readsBlocks(false), await readsBlocks(false)], [true, true, false]);
});
