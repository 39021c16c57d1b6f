/** The status of a node, for heartbeats to PD, dashboards and tests. */
import type { Configuration } from './confchange.ts';
import type { RaftCore } from './core.ts';
import type { Progress, ProgressState } from './progress.ts';
import type { Role } from './types.ts';

export interface PeerStatus {
  readonly id: number;
  readonly isLearner: boolean;
  readonly state: ProgressState;
  /** The peer's log matches the leader's up to this index. */
  readonly match: number;
  readonly next: number;
  readonly pendingSnapshot: number;
  /** False for every other peer after each quorum check, until its next response arrives. */
  readonly recentActive: boolean;
  /** The peer has responded since the quorum check before the last one, so this is stable while it is healthy. */
  readonly isResponsive: boolean;
  readonly paused: boolean;
  /** The number of append messages in flight. */
  readonly inflight: number;
  readonly inflightFull: boolean;
}

export interface RaftStatus {
  readonly id: number;
  readonly term: number;
  readonly vote: number;
  readonly leader: number;
  readonly role: Role;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly committed: number;
  readonly applied: number;
  readonly transferee: number;
  readonly configuration: Configuration;
  /** Sorted by id. Empty unless this node is the leader. */
  readonly peers: readonly PeerStatus[];
}

export function peerStatus(progress: Progress): PeerStatus {
  return {
    id: progress.id,
    isLearner: progress.isLearner,
    state: progress.state,
    match: progress.match,
    next: progress.next,
    pendingSnapshot: progress.pendingSnapshot,
    recentActive: progress.recentActive,
    isResponsive: progress.recentActive || progress.wasActive,
    paused: progress.isPaused,
    inflight: progress.inflights.count,
    inflightFull: progress.inflights.full,
  };
}

export function raftStatus(core: RaftCore): RaftStatus {
  return {
    id: core.id,
    term: core.term,
    vote: core.vote,
    leader: core.leader,
    role: core.role,
    firstIndex: core.log.firstIndex,
    lastIndex: core.log.lastIndex,
    committed: core.log.committed,
    applied: core.log.applied,
    transferee: core.transferee,
    configuration: core.tracker.configuration,
    peers: core.role === 'leader' ? core.tracker.peers.map(peerStatus) : [],
  };
}
