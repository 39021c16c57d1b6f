import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@tessera/base';
import { MergeState } from '@tessera/proto/raft_serverpb';
import { TestStores } from '../testing/test-stores.ts';
import type { Peer } from './peer.ts';

/** Runs `body` with store 1's peers of two regions, each of which has three members. */
async function withPeers(body: (first: Peer, second: Peer) => void): Promise<void> {
  const stores = await TestStores.open({ count: 3, regions: 2 });
  const { peers } = stores.node(1).store;
  try {
    body(must(peers.get(1), 'region 1'), must(peers.get(2), 'region 2'));
  } finally {
    await stores.close();
  }
}

test('peer: an offered snapshot freezes its merge sources and hands them to the installation', () =>
  withPeers((target, source) => {
    assert.throws(() => target.beginInstall(), /peer 101 of region 1 cannot go from running to installing/);
    target.offerSnapshot(target.region, [source]);
    assert.deepEqual([target.installing, target.incoming?.id, source.installing], [false, 1, true]);
    assert.throws(() => source.offerSnapshot(source.region, []), /cannot go from frozen to snapshot-offered/);
    assert.ok(target.beginInstall()[0] === source);
    assert.deepEqual([target.installing, target.incoming, target.replaces.length], [true, undefined, 0]);
    target.finishInstall();
    assert.equal(target.installing, false);
  }));

test('peer: a disk operation that finishes after destruction does not revive the peer', () =>
  withPeers((peer) => {
    peer.awaitSplit();
    peer.markDestroyed();
    peer.onSplitDurable();
    assert.equal(peer.destroyed, true);
  }));

test('peer: a merge fails when all members doubt it, and a rollback forgets their doubts', () =>
  withPeers((source) => {
    assert.throws(() => source.failMerge(), /only a prepared merge can fail/);
    source.prepareMerge(new MergeState());
    assert.deepEqual([source.recordNotMerged(101), source.recordNotMerged(102)], [false, false]);
    source.rollBackMerge();
    source.prepareMerge(new MergeState());
    assert.deepEqual(
      [source.recordNotMerged(103), source.recordNotMerged(101), source.mergeFailed],
      [false, false, false],
    );
    assert.deepEqual([source.recordNotMerged(102), source.mergeFailed], [true, true]);
  }));
