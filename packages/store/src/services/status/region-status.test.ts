import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PeerRole, Region } from '@tessera/proto/metapb';
import { regionStatus } from './region-status.ts';

test('region status: every peer has its own role', () => {
  const roles = [PeerRole.Voter, PeerRole.Learner, PeerRole.IncomingVoter, PeerRole.DemotingVoter];
  const peers = roles.map((role, i) => ({ id: 10 + i, storeId: i + 1, role, isWitness: i === 1 }));
  const region = Region.decode(Region.encode({ id: 7, regionEpoch: { confVer: 3, version: 2 }, peers }));
  const status = regionStatus({
    region,
    peerId: 10,
    term: 6,
    leader: region.peers[0],
    merge: undefined,
    buckets: undefined,
  });
  assert.deepEqual(status['peers'], [
    { id: 10, store_id: 1, role: 'Voter', is_witness: false },
    { id: 11, store_id: 2, role: 'Learner', is_witness: true },
    { id: 12, store_id: 3, role: 'IncomingVoter', is_witness: false },
    { id: 13, store_id: 4, role: 'DemotingVoter', is_witness: false },
  ]);
});
