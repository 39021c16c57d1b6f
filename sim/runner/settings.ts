/** The store limits and sizes that a seed determines. They are small enough for a run to reach them. */
import type { Prng } from '@tessera/base';
import type { RaftstoreConfig } from '@tessera/raftstore';
import type { Scenario } from '../scenarios/scenario.ts';

export interface Settings {
  readonly raftstore: Partial<RaftstoreConfig>;
  readonly memtableBytes: number;
  readonly segmentBytes: number;
}

export function drawSettings(prng: Prng, { memtableKib, product }: Scenario): Settings {
  const memtableBytes = prng.pick(memtableKib) * 1024;
  const segmentBytes = prng.pick([16, 32, 128]) * 1024;
  const heartbeatTicks = prng.int(1, 4);
  return {
    memtableBytes,
    segmentBytes,
    raftstore: {
      heartbeatTicks,
      // In half of the runs, two writers suffice for batching. This is derived, not drawn, so that existing seeds do
      // not change.
      batchWritersMin: heartbeatTicks > 2 ? 2 : 16,
      // In half of the runs, appends to spare replicas are deferred at any load.
      spareCommitsMin: heartbeatTicks % 2 === 0 ? 0 : 4,
      // In a third of the runs, regions hibernate as soon as they can.
      awakePeersMax: segmentBytes === 16 * 1024 ? 0 : 128,
      // In a sixth of the runs, each region has only its own lease.
      storeLeases: segmentBytes !== 32 * 1024 || heartbeatTicks % 2 === 0,
      entryBytesMax: prng.pick([2048, 64 * 1024]),
      messageBytesMax: prng.pick([256, 4096, 1024 * 1024]),
      inflightMax: prng.pick([2, 16, 256]),
      logGcTicks: prng.pick([3, 10]),
      // A threshold of one would never settle, because log compaction is itself an entry.
      logGcThreshold: prng.pick([2, 5, 30]),
      logGcCountLimit: prng.pick([10, 60, 1000]),
      logBytesMax: prng.pick([64, 256]) * 1024,
      logTrimBytes: 2 * segmentBytes,
      snapshotChunkBytes: prng.pick([100, 2000]),
      snapshotTableBytes: prng.pick([1000, 20_000]),
      // Installed in one batch, or in steps.
      snapshotIngestBytesMin: prng.pick([0, 0, 4000]),
      repairChunkBytes: segmentBytes / 32,
      snapshotsMax: prng.pick([1, 4]),
      snapshotIdleTicks: 50,
      // Replicas may differ if compactions drop garbage, which happens only in whole-product runs.
      consistencyCheckTicks: product ? 0 : prng.pick([0, 5, 20]),
      staleCheckTicks: 30,
      mergeCheckTicks: 2 * heartbeatTicks,
      // In half of the runs, each entry is a batch, so a backlog takes several iterations.
      applyBatchBytes: heartbeatTicks % 2 === 0 ? 64 * 1024 : 1,
      memtablesMax: prng.pick([1, 8]),
    },
  };
}
