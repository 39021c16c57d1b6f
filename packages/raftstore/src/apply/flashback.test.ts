import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { AdminCmdType, type AdminRequestInit } from '@tessera/proto/raft_cmdpb';
import type { RegionError } from '@tessera/storage';
import { encodeAdmin } from '../region/command.ts';
import { TestStores } from '../testing/test-stores.ts';

test('flashback: every replica rejects earlier proposals that follow it in the log, also after a restart', async () => {
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const admin = (request: AdminRequestInit): Promise<RegionError | undefined> =>
    new Promise((resolve) => {
      leader.proposeAdmin(encodeAdmin(leader.region, request), 'state', { written: resolve }, 0);
      stores.nodeOf(leader).store.activate(leader);
    });
  const prepared = admin({ cmdType: AdminCmdType.PrepareFlashback, prepareFlashback: { startTs: 77n } });
  const late = stores.put(leader, [[utf8('k'), utf8('v')]]);
  await stores.settle();
  assert.equal(await prepared, undefined);
  assert.equal((await late)?.flashbackInProgress?.flashbackStartTs, 77n);
  const cut = admin({ cmdType: AdminCmdType.CompactLog, compactLog: { compactIndex: 1, compactTerm: 1 } });
  await stores.settle();
  assert.ok((await cut)?.flashbackInProgress, 'TiKV does not compact the log of such a region either');
  await stores.restart(2);
  const states = (): unknown[] =>
    [1, 2, 3]
      .map((id) => stores.node(id).store.peers.get(1)?.region)
      .map((r) => [r?.isInFlashback, r?.flashbackStartTs]);
  await stores.until(() =>
    states().every((state) => JSON.stringify(state, String) === JSON.stringify([true, 77n], String)),
  );
  await stores.close();
});
