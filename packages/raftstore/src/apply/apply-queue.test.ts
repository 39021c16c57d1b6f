/** Entries that must wait before they are applied, and the entries committed meanwhile. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { dataKey, TS_MAX } from '@tessera/codec';
import { CF, type ExternalSst, ExternalTableWriter } from '@tessera/engine';
import { SSTMeta } from '@tessera/proto/import_sstpb';
import { IsolationLevel } from '@tessera/proto/kvrpcpb';
import { batchSplit } from '../admin/split-check.ts';
import { TestStores } from '../testing/test-stores.ts';

/** Commits an ingestion, which is not applied until `open` is called. */
async function heldIngestion() {
  let open = (): void => {};
  const gate = new Promise<void>((resolve) => {
    open = resolve;
  });
  const table: ExternalSst = { cf: CF.default, path: '/t' };
  const imports = { locate: () => gate.then(() => table), release: () => {} };
  const applied: number[] = [];
  const stores = await TestStores.open({
    imports: () => imports,
    observer: () => ({ applied: (_, { index }) => void applied.push(index) }),
  });
  const leader = stores.leader(1);
  assert.ok(leader !== undefined);
  const { env, kv } = stores.nodeOf(leader);
  const writer = await ExternalTableWriter.create(env.disk, table.path, CF.default, { forRocksDb: true });
  writer.add(dataKey(utf8('k')), utf8('table'));
  await writer.finish({ sync: true });
  const range = { start: utf8('k'), end: utf8('k') };
  const uuid = new Uint8Array(16);
  const { id, regionEpoch } = leader.region;
  const meta = SSTMeta.decode(SSTMeta.encode({ uuid, cfName: 'default', regionId: id, regionEpoch, range }));
  // An applied write gives the leader its lease.
  await stores.put(leader, [[utf8('k'), utf8('first')]]);
  const answers: string[] = [];
  const written = (what: string) => ({ written: () => void answers.push(what) });
  kv.ingest(stores.contextOf(leader), [meta], written('tables'));
  await stores.advance(50);
  return { stores, leader, kv, open, applied, answers };
}

test('apply: only a read that respects locks overtakes it, and none overtakes a change of the region', async () => {
  const { stores, leader, kv, open } = await heldIngestion();
  assert.ok(leader.raft.committed > leader.applied);
  const read = (readTs?: bigint, isolationLevel: IsolationLevel = IsolationLevel.SI) =>
    kv.read({ ...stores.contextOf(leader), isolationLevel }, undefined, readTs).kind;
  assert.equal(read(10n), 'snapshot');
  assert.deepEqual([read(), read(TS_MAX), read(10n, IsolationLevel.RC)], ['wait', 'wait', 'wait']);
  kv.setFlashback(stores.contextOf(leader), 5n, { written: () => {} });
  await stores.advance(50);
  assert.equal(read(10n), 'wait');
  open();
  await stores.until(() => leader.raft.committed === leader.applied);
  assert.equal(read(10n), 'refused');
  await stores.close();
});

test('apply: entries committed during an ingestion are applied after it', async () => {
  const { stores, leader, open, applied, answers } = await heldIngestion();
  // Write sequentially, so that some writes commit in the iteration in which the ingestion finishes.
  const puts = Array.from({ length: 50 }, async (_, i) => {
    for (let j = 0; j < 10 * i; j++) await undefined;
    if (i === 10) open();
    await stores.put(leader, [[utf8('k'), utf8(String(i))]]);
  });
  await Promise.all(puts);
  assert.deepEqual(answers, ['tables']);
  assert.deepEqual(
    applied,
    applied.toSorted((a, b) => a - b),
  );
  await stores.close();
});

test("apply: a region's backlog delays the writes of another region by one batch", async (t) => {
  const stores = await TestStores.open({ count: 1 });
  t.after(() => stores.close());
  const busy = must(stores.leader(1), 'a leader');
  const split = (ids: readonly number[]) => {
    const regions = ids.map((id) => ({ newRegionId: id, newPeerIds: [1000 + id] }));
    return stores.admin(
      busy,
      batchSplit(
        ids.map((id) => utf8(`k${id}`)),
        regions,
        true,
      ),
    );
  };
  await split([200]);
  await stores.advance(500);
  const other = must(stores.leader(200), 'a leader');
  const splitting = split(Array.from({ length: 500 }, (_, i) => 300 + i));
  const { peers, applyContext } = stores.nodeOf(busy).store;
  const [{ applied }, write] = [other, applyContext.write.bind(applyContext)];
  let regionsBefore = 0;
  t.mock.method(applyContext, 'write', () => {
    if (other.applied === applied) regionsBefore = peers.size;
    return write();
  });
  await Promise.all([splitting, stores.put(other, [[utf8('a'), utf8('v')]])]);
  assert.deepEqual([regionsBefore, peers.size], [2 + 32, 502]);
});

test('apply: the writes of one iteration share entries of at most 128 KiB', async (t) => {
  const stores = await TestStores.open({ count: 1 });
  t.after(() => stores.close());
  const leader = must(stores.leader(1), 'a leader');
  const { lastIndex } = leader.raft;
  await Promise.all([...'abcdefghi'].map((key) => stores.put(leader, [[utf8(key), new Uint8Array(40_000)]])));
  assert.equal(leader.raft.lastIndex - lastIndex, 3);
});
