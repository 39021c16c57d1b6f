/**
 * Engines and Raft logs that are small enough for a run of seconds to reach states that take hours in production. This
 * file also tracks their snapshots.
 */
import type { LsmEngine, LsmOptions } from '@tessera/engine';
import type { RaftLogOptions } from '@tessera/raft-log';

export function smallLsm(memtableBytes: number): Partial<LsmOptions> {
  return {
    memtableBytes,
    // The cache is tiny, so that reads go to the disk.
    blockCacheBytes: 4 * 1024,
    blockBytes: 512,
    tableBytes: 16 * 1024,
    levelBaseBytes: 64 * 1024,
    compression: ['none'],
  };
}

export function smallLog(segmentBytes: number): Partial<RaftLogOptions> {
  // In two thirds of the runs with faults, writes overlap on a disk of any speed.
  const overlap = [32, 128].includes(segmentBytes / 1024) ? { concurrentWrites: 3, slowWriteMs: 0 } : {};
  // In another two thirds, all but the smallest batches are compressed.
  const compressionThresholdBytes = [16, 32].includes(segmentBytes / 1024) ? 300 : 0;
  return { segmentBytes, compressionThresholdBytes, cacheBytes: 16 * 1024, ...overlap };
}

/** Returns a function that reports the number of open engine snapshots. */
export function countSnapshots(engine: LsmEngine): () => number {
  const take = engine.snapshot.bind(engine);
  let held = 0;
  engine.snapshot = () => {
    const snapshot = take();
    const release = snapshot[Symbol.dispose].bind(snapshot);
    held++;
    let mine = true;
    Object.defineProperty(snapshot, Symbol.dispose, {
      value: () => {
        if (mine) held--;
        mine = false;
        release();
      },
    });
    return snapshot;
  };
  return () => held;
}
