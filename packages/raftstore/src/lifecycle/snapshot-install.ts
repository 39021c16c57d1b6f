/**
 * Replaces a peer's state with a received snapshot.
 *
 *   small   One batch deletes the old data and writes the new data and the region state. It is atomic.
 *   large   1. A batch deletes the old data and sets the new region to Applying. It is flushed first.
 *           2. The SST files in the range are dropped, and the range is deleted again, because a dropped file may
 *              have held the first deletion.
 *           3. The snapshot's files are ingested, or written in batches if the engine cannot ingest.
 *           4. A batch sets the region to Normal. It is flushed before the snapshot's files are removed.
 *           After a crash in between, startup finds the region in the Applying state and repeats steps 2 to 4.
 *
 * Local merge sources that missed their merge into this region are destroyed in the first batch (`merging.ts`). The
 * region serves no reads or writes during installation (`peer.installing`). The snapshot is acknowledged once it is
 * durable and the log has been reset to follow it.
 */
import { assert, must } from '@tessera/base';
import { dataEndKey, dataKey } from '@tessera/codec';
import { readExternalTable, WriteBatch } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import { PeerState } from '@tessera/proto/raft_serverpb';
import type { StorageAppend } from '@tessera/raft';
import { DATA_FAMILIES } from '@tessera/storage';
import type { Merging } from '../admin/merging.ts';
import type { ApplyQueue } from '../apply/apply-queue.ts';
import type { Peer } from '../peer/peer.ts';
import { putApplyState, putRegionState } from '../region/local-state.ts';
import { removeFiles, type SnapshotFile } from '../snapshot/snapshot.ts';
import type { FoundSnapshot, Snapshots } from '../snapshot/snapshots.ts';
import type { DiskSpace } from '../store/disk-space.ts';
import type { WritingStore } from '../store/store-core.ts';

/** The batch size for engines that cannot ingest SST files. */
const BATCH_BYTES = 256 * 1024; // DRAWN: 256

export interface InstallingStore extends WritingStore {
  readonly applies: ApplyQueue;
  readonly merging: Merging;
  readonly snapshots: Snapshots;
  readonly space: DiskSpace;
  readonly lifecycle: {
    onRegion(peer: Peer, before: Region): void;
    replace(source: Peer): void;
  };
  /** Called before each write to the engine. */
  readonly beforeWrite: () => void;
  onAppended(error: unknown, appends: readonly { readonly peer: Peer; readonly append: StorageAppend }[]): void;
}

export function deleteData(batch: WriteBatch, region: Region): void {
  const start = dataKey(region.startKey);
  const end = dataEndKey(region.endKey);
  for (const cf of DATA_FAMILIES) batch.deleteRange(cf, start, end);
}

/** Replaces the peer's data, region and log. Call it from the ready loop, while the batch is empty. */
export function installSnapshot(store: InstallingStore, peer: Peer, append: StorageAppend): void {
  const snapshot = must(append.snapshot, 'a snapshot to install');
  const receiver = must(store.snapshots.take(peer.region.id, snapshot), 'raft takes snapshots that were received');
  const { index, term, region, data } = receiver;
  const { batch } = store.applyContext;
  store.regions.unexpect(region.id);
  const sources = peer.beginInstall();
  store.applies.drop(peer);
  assert(batch.count === 0, 'nothing else is being applied');
  // Destroy the sources in this write. If a crash loses it, they remain for the next snapshot or for CommitMerge.
  for (const source of sources) store.lifecycle.replace(source);
  assert(store.regions.obstacles(region).length === 0, 'a snapshot overlaps another region');
  if (peer.initialized) deleteData(batch, peer.region);
  deleteData(batch, region);
  if (data !== undefined) batch.append(data);
  const before = peer.region;
  peer.resetToSnapshot(region, index, term);
  // The snapshot shows that the prepared merge was rolled back.
  if (peer.merge !== undefined) {
    peer.rollBackMerge();
    store.merging.rolledBack(peer);
  }
  putRegionState(batch, region, data === undefined ? PeerState.Applying : PeerState.Normal, peer.logEpoch);
  putApplyState(batch, region.id, peer.apply);
  store.applyContext.write();
  store.lifecycle.onRegion(peer, before);
  peer.abandon(index, 'covered by a snapshot');
  const done = (): void => beginLog(store, peer, append);
  if (data !== undefined) {
    store.flushEngine(done);
    return;
  }
  const paths = receiver.files.map(({ path }) => path);
  store.flushEngine(() => run(store, peer, { files: receiver.files, paths: [receiver.metaPath, ...paths] }, done));
}

/** Resumes an interrupted installation at startup. The peer must be in the installing state. */
export function resumeInstall(store: InstallingStore, peer: Peer, found: FoundSnapshot): void {
  run(store, peer, found, () => {
    peer.finishInstall();
    store.markDirty(peer);
  });
}

function run(store: InstallingStore, peer: Peer, found: FoundSnapshot, done: () => void): void {
  store.snapshots.applyingCount++;
  const work = store.space
    .whenSpaceAvailable(() => bringIn(store, peer, found.files))
    .finally(() => store.snapshots.applyingCount--)
    .then(
      async () => {
        if (store.stopped) return;
        store.guard(done);
        await removeFiles(store.env.disk, found.paths);
      },
      (error) => store.fail(error),
    );
  store.snapshots.underWay.add(work);
}

/** Resolves when the region is durable in the Normal state, or when the store has stopped. */
async function bringIn(store: InstallingStore, peer: Peer, files: readonly SnapshotFile[]): Promise<void> {
  const { engine } = store;
  const { region } = peer;
  if (engine.ingest !== undefined && engine.deleteFilesInRange !== undefined) {
    const start = dataKey(region.startKey);
    const end = dataEndKey(region.endKey);
    for (const cf of DATA_FAMILIES) {
      if (store.stopped) return;
      await engine.deleteFilesInRange(cf, start, end);
    }
  }
  const batch = new WriteBatch(4096);
  deleteData(batch, region);
  await writeSoon(store, batch);
  if (store.stopped) return;
  if (engine.ingest !== undefined) {
    if (files.length > 0) await engine.ingest(files);
  } else {
    for (const file of files) {
      await readExternalTable(store.env.disk, file, BATCH_BYTES, async (rows) => {
        if (!store.stopped) await writeSoon(store, rows);
      });
    }
  }
  if (store.stopped) return;
  batch.clear();
  putRegionState(batch, region, PeerState.Normal, peer.logEpoch);
  await writeSoon(store, batch);
  if (!store.stopped) await engine.flush();
}

/** Like apply, waits while the engine has too many immutable memtables. */
async function writeSoon(store: InstallingStore, batch: WriteBatch): Promise<void> {
  const { engine, config } = store;
  while (!store.stopped && engine.signals().immutableMemtables >= config.memtablesMax) await engine.flush();
  if (store.stopped) return;
  store.beforeWrite();
  engine.write(batch);
}

/** Once the snapshot is durable, resets the log to follow it and then acknowledges it. */
function beginLog(store: InstallingStore, peer: Peer, append: StorageAppend): void {
  if (peer.destroyed) return;
  const { truncatedIndex, truncatedTerm } = peer.apply;
  peer.storage.reset(truncatedIndex, truncatedTerm);
  peer.storage.append(append);
  // `flush` calls back immediately if it has nothing to write.
  peer.beginAppend();
  store.raftLog.flush((error) => {
    peer.finishInstall();
    store.onAppended(error, [{ peer, append }]);
  });
}
