/**
 * Bootstraps a region on an empty store, and restores peers, tombstones and interrupted snapshot installations at
 * startup.
 */
import { must } from '@tessera/base';
import { WriteBatch } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import { PeerState } from '@tessera/proto/raft_serverpb';
import type { Amnesia } from '../liveness/amnesia.ts';
import type { Hibernation } from '../liveness/hibernation.ts';
import type { Peer } from '../peer/peer.ts';
import type { ApplyState } from '../region/local-state.ts';
import { initialApplyState, isOfNewcomer, loadRegions, putApplyState, putRegionState } from '../region/local-state.ts';
import { peerOnStore } from '../region/region.ts';
import { repairLog } from './log-repair.ts';
import type { InstallingStore } from './snapshot-install.ts';
import { resumeInstall } from './snapshot-install.ts';

interface StartingStore extends InstallingStore {
  readonly amnesia: Amnesia;
  readonly hibernation: Hibernation;
  createPeer(peerId: number, region: Region, apply: ApplyState): Peer;
}

/** Restores the store's regions. Rejects if required state is missing. */
export async function restart(store: StartingStore): Promise<void> {
  const { regions: stored, corruption } = await repairLog(store, await loadRegions(store.engine));
  const broken = stored.filter(({ state }) => state === PeerState.Applying);
  const found = await store.snapshots.recover(
    broken.map(({ region, apply }) => ({
      regionId: region.id,
      term: apply.truncatedTerm,
      index: apply.truncatedIndex,
    })),
  );
  for (const { region, state, apply, logEpoch, mergeState } of stored) {
    if (state === PeerState.Tombstone) {
      store.tombstones.set(region.id, { region, logEpoch, mergedInto: mergeState?.target });
      if (!isOfNewcomer(store.raftLog.state(region.id))) store.raftLog.remove(region.id);
      continue;
    }
    const self = must(peerOnStore(region, store.storeId), 'a region of this store has a peer on it');
    const peer = store.createPeer(self.id, region, apply);
    peer.restoreLogEpoch(logEpoch);
    store.hibernation.defer(peer);
    if (state === PeerState.Merging) {
      peer.prepareMerge(must(mergeState, 'a merging region has a merge state'));
      store.merging.prepared(peer);
    }
    if (state === PeerState.Applying) {
      peer.resumeInstall();
      resumeInstall(store, peer, must(found.get(region.id), 'an interrupted installation has its snapshot files'));
    } else peer.campaignIfAlone();
  }
  store.amnesia.onRestored(corruption);
}

export async function bootstrapRegion(store: StartingStore, region: Region): Promise<void> {
  const self = must(peerOnStore(region, store.storeId), 'a bootstrapped region has a peer here');
  const batch = new WriteBatch();
  putRegionState(batch, region, PeerState.Normal, region.regionEpoch);
  putApplyState(batch, region.id, initialApplyState());
  store.engine.write(batch);
  await store.engine.flush();
  store.createPeer(self.id, region, initialApplyState()).campaignIfAlone();
}
