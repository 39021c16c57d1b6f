import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import type { PdClient } from '@tessera/pd-client';
import { newEpoch, newPeer, newRegion, type RaftStoreApi } from '@tessera/raftstore';
import { ReplicaCommands } from '@tessera/raftstore/testing';
import { BackgroundMetrics } from '../metrics/background-metrics.ts';
import { StalePeers } from './stale-peers.ts';

const NO_KEY = new Uint8Array(0);

/** Returns what happens to peer 11 of a region at confVer 5, given PD's response. */
async function removedWhen(answer: Awaited<ReturnType<PdClient['getRegionById']>> | Error): Promise<number[]> {
  const removed: number[] = [];
  const region = newRegion(1, NO_KEY, NO_KEY, newEpoch(5, 1), [newPeer(11, 1), newPeer(12, 2)]);
  const peer = { peerId: 11, region, installing: false };
  const raftstore = {
    stopped: false,
    peers: new Map([[1, peer]]),
    lifecycle: { destroy: (_: unknown, confVer: number) => void removed.push(confVer) },
    applies: { ingestion: { holds: () => false } },
  };
  const store = { commands: new ReplicaCommands(raftstore as never) } as RaftStoreApi;
  const pd = {
    getRegionById: async () => {
      if (answer instanceof Error) throw answer;
      return answer;
    },
  };
  const stale = new StalePeers({ store, pd, background: new BackgroundMetrics(), log: silentLogger });
  stale.leaderMissing(region, 11);
  stale.leaderMissing(region, 11);
  await new Promise((resolve) => setImmediate(resolve));
  return removed;
}

test('stale peers: a peer that PD has replaced is destroyed, and any uncertainty keeps it', async () => {
  const region = (confVer: number, ...ids: number[]) => ({
    region: newRegion(
      1,
      NO_KEY,
      NO_KEY,
      newEpoch(confVer, 1),
      ids.map((id) => newPeer(id, id)),
    ),
    leader: undefined,
    downPeers: [],
    pendingPeers: [],
  });
  assert.deepEqual(await removedWhen(region(7, 12, 13)), [6]);
  assert.deepEqual(await removedWhen(region(7, 11, 13)), []);
  assert.deepEqual(await removedWhen(region(5, 12, 13)), []);
  assert.deepEqual(await removedWhen(undefined), []);
  assert.deepEqual(await removedWhen(new Error('PD is away')), []);
});
