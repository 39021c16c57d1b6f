import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF } from '@tessera/engine';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { PeerRole } from '@tessera/proto/metapb';
import { AdminCmdType, ChangePeerRequest, CmdType, RaftCmdRequest, type RequestInit } from '@tessera/proto/raft_cmdpb';
import type { Peer } from '../peer/peer.ts';
import { newPeer, toConfChange } from '../region/region.ts';
import { TestStores } from '../testing/test-stores.ts';

// Region 2 of 3 is ["000001", "000002").
const KEYS = { before: '000000x', a: '000001a', b: '000001b', after: '000002x' };

const put = (key: string): RequestInit => ({ cmdType: CmdType.Put, put: { key: utf8(key), value: utf8('new') } });
const remove = (key: string): RequestInit => ({ cmdType: CmdType.Delete, delete: { key: utf8(key) } });
const removeRange = (start: string, end: string, cf = ''): RequestInit => ({
  cmdType: CmdType.DeleteRange,
  deleteRange: { cf, startKey: utf8(start), endKey: utf8(end) },
});

const tikvHeader = ({ region, term }: Peer) => ({
  regionId: region.id,
  regionEpoch: region.regionEpoch,
  peer: region.peers[0],
  term,
});

/** Applies `requests` in region 2, and returns the keys that no longer have their old value. */
async function changedBy(requests: RequestInit[], proposer: 'tikv' | 'tessera' = 'tikv'): Promise<string[]> {
  const stores = await TestStores.open({ regions: 3 });
  await stores.until(() => [2, 3].every((id) => stores.leader(id) !== undefined));
  for (const key of Object.values(KEYS)) {
    await stores.put(must(stores.leader(Number(key[5]) + 1), 'a leader'), [[utf8(key), utf8('old')]]);
  }
  const leader = must(stores.leader(2), 'a leader');
  const header = { ...tikvHeader(leader), ...(proposer === 'tessera' && { peer: undefined }) };
  assert.equal(leader.raft.propose(RaftCmdRequest.encode({ header, requests })), 'ok');
  stores.node(1).store.markDirty(leader);
  await stores.until(() => leader.applied === leader.raft.lastIndex);
  using snapshot = stores.node(1).engine.snapshot();
  const changed = Object.entries(KEYS)
    .filter(([, key]) => Buffer.from(snapshot.get(CF.default, dataKey(utf8(key))) ?? []).toString() !== 'old')
    .map(([name]) => name);
  await stores.close();
  return changed;
}

const CASES: [name: string, requests: RequestInit[], changed: string[]][] = [
  ['writes inside the region', [put(KEYS.a), remove(KEYS.b)], ['a', 'b']],
  ['a range that ends with the region', [removeRange(KEYS.b, '000002')], ['b']],
  ['a put after the region', [put(KEYS.a), put(KEYS.after)], []],
  ['a put of the end key', [put('000002'), put(KEYS.a)], []],
  ['a delete before the region', [remove(KEYS.a), remove(KEYS.before)], []],
  ['a range that ends after the region', [removeRange(KEYS.b, '000003')], []],
  ['a range without an end', [removeRange(KEYS.b, '')], []],
  ['a range that starts before the region', [removeRange('', KEYS.b)], []],
  ['an empty range', [put(KEYS.a), removeRange(KEYS.b, KEYS.b)], []],
  ['a reversed range', [put(KEYS.a), removeRange(KEYS.b, KEYS.a)], []],
  ['a range in an unknown column family', [put(KEYS.a), removeRange(KEYS.a, KEYS.b, 'other')], []],
  ['a valid range before a rejected request', [removeRange(KEYS.a, KEYS.b), put(KEYS.b), put(KEYS.after)], ['a']],
];

for (const [name, requests, changed] of CASES) {
  test(`apply: a TiKV command with ${name} has the effect that it has in TiKV`, async () => {
    assert.deepEqual(await changedBy(requests), changed);
  });
}

test('apply: a command of release 0.1.0 keeps its puts next to an empty range', async () => {
  assert.deepEqual(await changedBy([put(KEYS.a), removeRange(KEYS.b, KEYS.b)], 'tessera'), ['a']);
});

test("apply: TiKV's ChangePeer does not demote a voter", async () => {
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const { region } = leader;
  const { id, storeId } = must(
    region.peers.find((peer) => peer.id !== leader.peerId),
    'a follower',
  );
  const changePeer = new ChangePeerRequest();
  changePeer.changeType = ConfChangeType.AddLearnerNode;
  changePeer.peer = newPeer(id, storeId, PeerRole.Learner);
  const adminRequest = { cmdType: AdminCmdType.ChangePeer, changePeer };
  const command = RaftCmdRequest.encode({ header: tikvHeader(leader), adminRequest });
  assert.equal(leader.raft.proposeConfChange(toConfChange([changePeer], command)), 'ok');
  stores.nodeOf(leader).store.markDirty(leader);
  await stores.until(() => leader.applied === leader.raft.lastIndex);
  assert.equal(leader.region, region);
  await stores.close();
});
