/** The options of the replicated log, and the Raft timing that is derived from them. */
import type { Random, Tasks } from '@tessera/env';
import { type Message, Raft } from '@tessera/raft';
import type { Founding, LogStart } from './log-start.ts';
import type { LogWriterOptions } from './log-writer.ts';
import { raftIdOf } from './members.ts';
import { MAX_PENDING_BYTES } from './pending-proposals.ts';

/** Delivers messages to other members on a best-effort basis. Raft retransmits lost messages. */
export interface Transport {
  send(messages: readonly Message[]): void;
}

export interface LogOptions extends LogWriterOptions {
  /** Lets the start skip a sync that the journal shows to be unnecessary. */
  readonly isEmbedded?: boolean;
  readonly tasks: Tasks;
  readonly random: Random;
  readonly founding: Founding;
  /** If omitted, no other member is reachable. */
  readonly transport?: Transport;
  /** The duration of one Raft tick. */
  readonly tickMs?: number;
  /** The election timeout. */
  readonly electionMs?: number;
  /** Inspects what was recovered before raft acts on it. A rejection fails the open. */
  readonly verify?: (start: LogStart) => Promise<void>;
  /** Called once, when the journal fails. */
  readonly onFailure: (error: Error) => void;
}

const TICK_MS = 100;
const ELECTION_MS = 1000;
/** The number of ticks between two heartbeats of the leader. */
export const HEARTBEAT_TICKS = 4;

/**
 * Creates the Raft node. The returned `promiseMs` is the minimum time for which a member grants no vote after a message
 * from its leader. Elections start later than that, by a random delay of up to half of it, so that two members rarely
 * campaign at once.
 */
export function createRaft(
  options: LogOptions,
  start: LogStart,
): { readonly raft: Raft; readonly tickMs: number; readonly promiseMs: number } {
  const tickMs = options.tickMs ?? TICK_MS;
  const electionTicks = Math.max(HEARTBEAT_TICKS + 1, Math.ceil((options.electionMs ?? ELECTION_MS) / tickMs));
  const raft = new Raft({
    id: raftIdOf(start.memberId),
    storage: start.storage,
    random: (bound) => Math.floor((options.random.u32() / 2 ** 32) * bound),
    electionTicks,
    heartbeatTicks: HEARTBEAT_TICKS,
    // Longer than `promiseMs`, so that the other members are free to vote when the first one campaigns.
    minElectionTicks: electionTicks + 1,
    maxElectionTicks: electionTicks + 1 + Math.ceil(electionTicks / 2),
    applied: start.applied,
    restarted: start.isRestart,
    preVote: true,
    checkQuorum: true,
    disableProposalForwarding: false,
    maxEntrySizeBytes: MAX_PENDING_BYTES,
    maxApplyingBytes: MAX_PENDING_BYTES,
  });
  return { raft, tickMs, promiseMs: (electionTicks - 1) * tickMs };
}
