/**
 * What the stores that pose as TiKV (see `tikv-rules.ts`) do on their own, and what must work under their leadership.
 */
import { type Prng, utf8 } from '@tessera/base';
import { CmdType, RaftCmdRequest, type RequestInit } from '@tessera/proto/raft_cmdpb';
import { keyInRegion } from '@tessera/storage';
import type { Led } from '../faults/operators.ts';
import { GET } from '../raw/raw-calls.ts';
import { SPLIT_KEYS } from '../raw/workload.ts';
import type { SimStore } from './sim-store.ts';
import { isGuest } from './tikv-rules.ts';

const UNBOUNDED = new Uint8Array(0);

/**
 * Makes a guest leader propose a write that TiKV rejects only when it applies it. The workload never hears of the
 * write, so its checks fail if any replica lets a part of it take effect.
 */
export function proposeRejectedWrite({ node, region: { id } }: Led, prng: Prng): void {
  if (!isGuest(node.id)) return;
  node.process?.after(0, 'net', () => {
    const { store } = node;
    const leader = store?.peers.get(id);
    if (store === undefined || leader?.isLeader !== true) return;
    const { region, term, peerId } = leader;
    const put = (key: Uint8Array): RequestInit => ({ cmdType: CmdType.Put, put: { key, value: utf8('rejected') } });
    const deleteRange = (startKey: Uint8Array, endKey: Uint8Array): RequestInit[] => [
      { cmdType: CmdType.DeleteRange, deleteRange: { startKey, endKey } },
    ];
    const outside = SPLIT_KEYS.map((key) => utf8(key)).filter((key) => !keyInRegion(key, region));
    if (outside.length === 0) return;
    const key = prng.pick(outside);
    const commands = [[put(key)], [put(region.startKey), put(key)], deleteRange(key, UNBOUNDED)];
    if (region.endKey.length > 0) commands.push(deleteRange(region.startKey, UNBOUNDED));
    const header = { regionId: id, regionEpoch: region.regionEpoch, term, peer: { id: peerId, storeId: node.id } };
    leader.raft.propose(RaftCmdRequest.encode({ header, requests: prng.pick(commands) }));
    store.markDirty(leader);
  });
}

/** Sends a replica read to every follower of a guest leader. `served` is called for each one that succeeds. */
export function readFromFollowers(
  { node, region }: Led,
  stores: ReadonlyMap<number, SimStore>,
  served: (peerId: number) => void,
): number[] {
  const followers = isGuest(node.id) ? region.peers.filter(({ storeId }) => storeId !== node.id) : [];
  for (const peer of followers) {
    const follower = stores.get(peer.storeId);
    const context = { regionId: region.id, regionEpoch: region.regionEpoch, peer, replicaRead: true };
    const request = GET.encode({ context, key: region.startKey.length > 0 ? region.startKey : Uint8Array.of(0) });
    follower?.process?.after(0, 'net', () =>
      follower.serve(GET, request, (response) => {
        if (GET.decode(response).regionError === undefined) served(peer.id);
      }),
    );
  }
  return followers.map(({ id }) => id);
}
