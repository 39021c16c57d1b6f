/** The options of a store's components that a seed determines. They are small enough for a run to reach their limits. */
import type { LsmOptions } from '@tessera/engine';
import type { RaftLogOptions } from '@tessera/raft-log';
import type { RaftstoreConfig } from '@tessera/raftstore';
import type { SmallSizes } from '../clusters/small-engines.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import type { Draws } from './draws.ts';

const KIB = 1024;
const SMALL_REGIONS = [
  { regionMaxBytes: 12 * KIB, regionSplitBytes: 8 * KIB },
  { regionMaxKeys: 60, regionSplitKeys: 40 },
].map((limits) => ({ ...limits, splitCheckTicks: 5, splitCheckDiffBytes: 2 * KIB }));

const CHEAP_ENGINE: Partial<LsmOptions> = {
  blockCacheBytes: 1024 * KIB,
  blockBytes: 4 * KIB,
  compression: ['none'],
  level0CompactionTrigger: 4,
  tableBytes: 16 * KIB,
  levelBaseBytes: 64 * KIB,
  openFilesMax: 1000,
  detachedBytesMin: 128 * KIB,
};
const CHEAP_RAFTSTORE: Partial<RaftstoreConfig> = {
  heartbeatTicks: 3,
  messageBytesMax: 1024 * KIB,
  logGcTicks: 10,
  logGcThreshold: 30,
  logGcCountLimit: 1000,
  logBytesMax: 256 * KIB,
  snapshotChunkBytes: 2000,
  snapshotTableBytes: 20_000,
};

export function drawSettings(draws: Draws, scenario: Scenario): SmallSizes {
  const { memtableKib, product, isDrawn, merges, engine } = scenario;
  // PD measures regions in whole MiB, so it would merge those that were split at some KiB again, without end.
  const smallRegions = SMALL_REGIONS.filter((limits) => !merges || 'regionSplitKeys' in limits);
  const segmentBytes = draws.costly('segment KiB', 128, [16, 32, 128]) * KIB;
  return {
    memtableBytes: draws.costly('memtable KiB', Math.max(...memtableKib), memtableKib) * KIB,
    segmentBytes,
    lsm: { ...drawEngine(draws), ...engine },
    log: draws.each<RaftLogOptions>('raft log', {
      cacheBytes: [KIB, 16 * KIB, 1024 * KIB],
      compressionThresholdBytes: [0, 100, 1000],
      concurrentWrites: [1, 3, 3],
      slowWriteMs: [0, 0, 2],
    }),
    raftstore: {
      logTrimBytes: 2 * segmentBytes,
      snapshotIdleTicks: 50,
      staleCheckTicks: 30,
      ...drawRaftstore(draws, scenario),
      ...(product && isDrawn === true && draws.costly('splits by size', {}, [{}, ...smallRegions])),
    },
  };
}

function drawEngine(draws: Draws): Partial<LsmOptions> {
  const blobs = draws.each<NonNullable<LsmOptions['blobs']>>('blobs', {
    mode: ['normal', 'read-only'],
    minBytes: [32, 300, 2000],
    discardableRatio: [0.1, 0.5],
    compression: ['none', 'zstd'],
    fileBytes: [4 * KIB, 64 * KIB],
  });
  return draws.each<LsmOptions>(
    'engine',
    {
      blobs: [blobs],
      blockCacheBytes: [4 * KIB, 4 * KIB, 32 * KIB, 1024 * KIB],
      blockBytes: [128, 512, 4 * KIB],
      restartInterval: [1, 4, 16],
      bloomBitsPerKey: [0, 2, 10, 10],
      compression: [['none'], ['none'], ['none', 'zstd'], ['zstd']],
      level0CompactionTrigger: [2, 4],
      tableBytes: [2 * KIB, 16 * KIB],
      levelBaseBytes: [4 * KIB, 64 * KIB],
      levelSizeFactor: [2, 10],
      staticLevelFamilies: [[], [0, 1, 2]],
      compactionsMax: [1, 4, 4],
      openFilesMax: [8, 1000],
      gapKeysMin: [2, 8, 256],
      detachedBytesMin: [200, 128 * KIB],
      garbage: [2, 1000].map((min) => ({
        tombstonesMin: min,
        tombstonesPercent: 30,
        redundantMin: min,
        redundantPercent: 20,
      })),
    },
    CHEAP_ENGINE,
  );
}

function drawRaftstore(draws: Draws, { product: isProduct, parts = [] }: Scenario): Partial<RaftstoreConfig> {
  return draws.each<RaftstoreConfig>(
    'raftstore',
    {
      heartbeatTicks: [1, 2, 3],
      batchWritersMin: [2, 16],
      spareCommitsMin: [0, 4],
      awakePeersMax: [0, 128, 128],
      storeLeases: [true, true, true, true, false],
      // Clients and GC assume the smallest limit that a configuration allows.
      entryBytesMax: isProduct ? [1024 * KIB] : [2 * KIB, 64 * KIB],
      messageBytesMax: [256, 4 * KIB, 1024 * KIB],
      inflightMax: [2, 16, 256],
      logGcTicks: [3, 10],
      // A threshold of one would never settle, because log compaction is itself an entry.
      logGcThreshold: [2, 5, 30],
      logGcCountLimit: [10, 60, 1000],
      logBytesMax: [64 * KIB, 256 * KIB],
      catchUpBytesMax: [16 * KIB, 1024 * KIB],
      // An application's regions reach half a megabyte, which takes minutes in the smallest chunks.
      snapshotChunkBytes: parts.length > 0 ? [500, 2000] : [100, 2000],
      snapshotTableBytes: [1000, 20_000],
      snapshotIngestBytesMin: [0, 0, 4000],
      repairChunkBytes: [512, KIB, 4 * KIB],
      snapshotsMax: [1, 4],
      // Replicas may differ if compactions drop garbage, which happens only in whole-product runs.
      consistencyCheckTicks: isProduct ? [0] : [0, 5, 20],
      mergeCheckTicks: [2, 4, 6],
      applyBatchBytes: [1, 64 * KIB],
      memtablesMax: [1, 8],
    },
    CHEAP_RAFTSTORE,
  );
}
