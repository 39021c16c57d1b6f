/** Metrics of the recovery from a corrupt raft log or an older copy of the data directory. */
import { family } from '@tessera/profiling/metrics';
import type { RaftStoreApi } from '@tessera/raftstore';

export function logLossMetrics({ counts, peerCount }: RaftStoreApi['amnesia']): string {
  const causes = ['corrupt-log', 'older-copy'] as const;
  return (
    family(
      'tessera_raft_log_losses_total',
      'counter',
      'Number of times that the store has found its raft log corrupt or its data directory outdated',
      causes.map((cause) => [`cause="${cause}"`, counts[cause]]),
    ) +
    family(
      'tessera_raft_log_recovering_peers',
      'gauge',
      'Number of replicas that may have lost raft log entries, and do not vote until they have caught up',
      [['', peerCount]],
    )
  );
}
