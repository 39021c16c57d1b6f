/**
 * Engines and Raft logs that are small enough for a run of seconds to reach states that take hours in production. This
 * file also tracks their snapshots.
 */
import type { LsmEngine, LsmOptions } from '@tessera/engine';
import type { RaftLogOptions } from '@tessera/raft-log';
import type { RaftstoreConfig } from '@tessera/raftstore';

/** Sizes below the minimums that the configuration allows. */
export interface SmallSizes {
  readonly memtableBytes: number;
  readonly segmentBytes: number;
  readonly raftstore: Partial<RaftstoreConfig>;
  /** Options that replace those of {@link smallLsm} and {@link smallLog}. */
  readonly lsm?: Partial<LsmOptions>;
  readonly log?: Partial<RaftLogOptions>;
}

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
  return { segmentBytes, compressionThresholdBytes: 0, cacheBytes: 16 * 1024 };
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
