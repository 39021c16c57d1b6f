/** An index lookup in a coprocessor plan reads rows that its ranges do not name, so it needs the right to read them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, utf8 } from '@tessera/base';
import { GrpcError, Status } from '@tessera/grpc';
import type * as coprocessor from '@tessera/proto/coprocessor';
import { Tikv } from '@tessera/proto/tikvpb';
import * as tipb from '@tessera/proto/tipb';
import { loadPushDown } from '@tessera/store';
import { SecuredCluster } from './secured-cluster.ts';

const TABLE = 7;
const SECRET = 'the secret value';

const int = (value: number): Uint8Array => Uint8Array.of(0x80, 0, 0, 0, 0, 0, 0, value);
const intDatum = (value: number): Uint8Array => concatBytes(Uint8Array.of(3), int(value));
const tableKey = (kind: string, ...rest: Uint8Array[]): Uint8Array =>
  concatBytes(utf8('t'), int(TABLE), utf8(kind), ...rest);
/** A row of format 2 with the secret in column 3. */
const ROW = concatBytes(Uint8Array.of(128, 0, 1, 0, 0, 0, 3, SECRET.length, 0), utf8(SECRET));

const HANDLE = { columnId: 1, tp: 8, pkHandle: true };
const INDEX_SCAN = { tp: tipb.ExecType.TypeIndexScan, idxScan: { columns: [{ columnId: 2, tp: 8 }, HANDLE] } };
const INDEX_PLAN = tipb.DAGRequest.encode({ executors: [INDEX_SCAN], outputOffsets: [0] });
const LOOKUP_PLAN = tipb.DAGRequest.encode({
  executors: [
    { ...INDEX_SCAN, parentIdx: 2 },
    { tp: tipb.ExecType.TypeTableScan, tblScan: { tableId: TABLE, columns: [HANDLE, { columnId: 3, tp: 15 }] } },
    { tp: tipb.ExecType.TypeIndexLookUp, indexLookup: { indexHandleOffsets: [1] } },
  ],
  outputOffsets: [1],
  intermediateOutputChannels: [{ executorIdx: 2, outputOffsets: [0, 1] }],
});

test('index lookup: a user who may read only the index is denied, and one who may also read the rows gets them', async (t) => {
  await loadPushDown();
  const cluster = new SecuredCluster(1);
  t.after(() => cluster.stop());
  const [index, rows] = [tableKey('_i'), tableKey('_r')].map((prefix) => ({ role: 'read' as const, prefix }));
  assert.ok(index && rows);
  await cluster.run(async () => {
    await cluster.start({ index: [index], both: [index, rows] }, ['t']);
    const txn = await cluster.client.begin();
    await txn.put(tableKey('_r', int(1)), ROW);
    await txn.put(tableKey('_i', int(1), intDatum(5), intDatum(1)), utf8('0'));
    const startTs = (await txn.commit()) + 1n;
    await cluster.client.drain();
    const context = await cluster.contextOf(tableKey('_i'));
    const ranges = [{ start: tableKey('_i'), end: tableKey('_j') }];
    const request = { context, tp: 103, startTs, ranges, data: LOOKUP_PLAN };
    const send = (user: string, changes: coprocessor.RequestInit = {}) =>
      cluster.storeChannel(context, user).unary(Tikv.Coprocessor, { ...request, ...changes });
    const rowsOf = ({ data }: coprocessor.Response): Buffer =>
      Buffer.concat(tipb.SelectResponse.decode(data).chunks.flatMap(({ rowsData }) => rowsData ?? []));

    assert.ok(rowsOf(await send('both')).includes(SECRET));
    assert.deepEqual(new Uint8Array(rowsOf(await send('index', { data: INDEX_PLAN }))), intDatum(5));
    const { regionId, regionEpoch, peer } = context;
    for (const changes of [{}, { ranges: [], tasks: [{ regionId, regionEpoch, peer, ranges }] }]) {
      await assert.rejects(send('index', changes), (error) => {
        assert.ok(error instanceof GrpcError);
        assert.equal(error.status, Status.PERMISSION_DENIED);
        return !error.message.includes(SECRET);
      });
    }
  });
});
