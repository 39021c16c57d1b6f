/** Compares the responses to the requests of `tikv-ctl --host` with known data. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { utf8 } from '@tessera/base';
import { dataKey, encodeBytes } from '@tessera/codec';
import { type GrpcClient, Status } from '@tessera/grpc';
import { DB, Debug, type ScanMvccRequestInit, type ScanMvccResponse } from '@tessera/proto/debugpb';
import { Op } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { lsmOnly, settle, TestCluster } from '../../testing/test-cluster.ts';

const cluster = new TestCluster();
let client: GrpcClient;
const engineKey = (text: string): Uint8Array => dataKey(encodeBytes(utf8(text)));

before(async () => {
  await cluster.startPd();
  await cluster.startStore();
  client = cluster.client();
  const context = cluster.context();
  for (const [name, startVersion] of [
    ['a', 10n],
    ['a', 20n],
    ['b', 30n],
    ['c', 40n],
  ] as const) {
    const key = utf8(name);
    const value = utf8(`${name}${startVersion}`);
    const mutations = [{ op: Op.Put, key, value }];
    await client.unary(Tikv.KvPrewrite, { context, mutations, primaryLock: key, startVersion, lockTtl: 3000 });
    if (name === 'c') continue;
    await client.unary(Tikv.KvCommit, { context, startVersion, commitVersion: startVersion + 5n, keys: [key] });
  }
});
after(() => cluster.close());

async function scan(request: ScanMvccRequestInit): Promise<{ found: ScanMvccResponse[]; status: Status | undefined }> {
  const found: ScanMvccResponse[] = [];
  let status: Status | undefined;
  let ended = false;
  const receiver = {
    message: (message: ScanMvccResponse) => void found.push(message),
    end: (error: { status: Status } | undefined) => {
      ended = true;
      status = error?.status;
    },
  };
  client.stream(Debug.ScanMvcc, receiver).send(request);
  for (let i = 0; i < 20 && !ended; i++) await settle();
  assert.ok(ended);
  return { found, status };
}

test('debug: a scan shows every version and lock of each key, in order', async () => {
  const { found } = await scan({ fromKey: engineKey('a'), toKey: engineKey('z') });
  assert.deepEqual(
    found.map(({ key }) => key),
    ['a', 'b', 'c'].map(engineKey),
  );
  assert.deepEqual(
    found.map(({ info }) => info?.writes.map(({ commitTs }) => commitTs)),
    [[25n, 15n], [35n], []],
  );
  assert.equal(found[2]?.info?.lock?.startTs, 40n);
  assert.equal((await scan({ fromKey: engineKey('a'), limit: 2 })).found.length, 2);
  assert.equal((await scan({ fromKey: engineKey('a') })).status, Status.INVALID_ARGUMENT);
});

test('debug: regions, their logs and states', async () => {
  const { region, leader } = cluster.pd;
  const regionId = region?.id ?? 0;
  assert.deepEqual((await client.unary(Debug.GetAllRegionsInStore, {})).regions, [regionId]);
  const info = await client.unary(Debug.RegionInfo, { regionId });
  assert.equal(info.regionLocalState?.region?.peers[0]?.id, leader?.id);
  const applied = info.raftApplyState?.appliedIndex ?? 0;
  assert.ok(applied > 5 && applied <= (info.raftLocalState?.lastIndex ?? 0));
  const { entry } = await client.unary(Debug.RaftLog, { regionId, logIndex: applied });
  assert.deepEqual([entry?.index, entry?.term], [applied, info.raftLocalState?.hardState?.term]);
  await assert.rejects(client.unary(Debug.RaftLog, { regionId, logIndex: 9999 }), { status: Status.NOT_FOUND });
  await assert.rejects(client.unary(Debug.RegionInfo, { regionId: 999 }), { status: Status.NOT_FOUND });
  const { entries } = await client.unary(Debug.RegionSize, { regionId, cfs: ['default', 'write'] });
  assert.deepEqual(
    entries.map(({ cf }) => cf),
    ['default', 'write'],
  );
  const { props } = await client.unary(Debug.GetRegionProperties, { regionId });
  assert.ok(
    props.some(({ name, value }) => name === 'writecf.num_entries' && Number(value) > 0),
    JSON.stringify(props),
  );
});

test('debug: keys, settings, metrics, identity', lsmOnly(), async () => {
  const lock = await client.unary(Debug.Get, { db: DB.KV, cf: 'lock', key: engineKey('c') });
  assert.ok(lock.value.length > 0);
  await assert.rejects(client.unary(Debug.Get, { db: DB.KV, cf: 'lock', key: engineKey('a') }), {
    status: Status.NOT_FOUND,
  });
  await assert.rejects(client.unary(Debug.Get, { db: DB.KV, cf: 'none', key: engineKey('a') }), {
    status: Status.INVALID_ARGUMENT,
  });
  await client.unary(Debug.ModifyTikvConfig, { configName: 'slow-log-threshold', configValue: '3s' });
  const wrong = { configName: 'slow-log-threshold', configValue: 'soon' };
  await assert.rejects(client.unary(Debug.ModifyTikvConfig, wrong), { status: Status.INVALID_ARGUMENT });
  await client.unary(Debug.Compact, { db: DB.KV, cf: 'write' });
  const { prometheus, storeId } = await client.unary(Debug.GetMetrics, {});
  assert.match(prometheus, /^tikv_raftstore_region_count/m);
  assert.equal((await client.unary(Debug.GetStoreInfo, {})).storeId, storeId);
  assert.equal((await client.unary(Debug.GetClusterInfo, {})).clusterId, cluster.pd.clusterId);
  await assert.rejects(client.unary(Debug.InjectFailPoint, { name: 'x' }), { status: Status.UNIMPLEMENTED });
});
