/** What a replicated log is made of, and raft with the times that follow from it. */
import type { Random, Tasks } from '@tessera/env';
import { type Message, Raft } from '@tessera/raft';
import type { Founding, LogStart } from './log-start.ts';
import type { LogWriterOptions } from './log-writer.ts';
import { raftIdOf } from './members.ts';
import { MAX_PENDING_BYTES } from './pending-proposals.ts';

/** Brings messages to other members, or not: raft repeats what matters. */
export interface Transport {
  send(messages: readonly Message[]): void;
}

export interface LogOptions extends LogWriterOptions {
  readonly tasks: Tasks;
  readonly random: Random;
  readonly founding: Founding;
  /** Absent: nobody else can be reached. */
  readonly transport?: Transport;
  /** Between heartbeats of a leader. */
  readonly tickMs?: number;
  /** Silence of a leader after which its promise is over. */
  readonly electionMs?: number;
  /** Inspects what was recovered before raft acts on it. A rejection fails the open. */
  readonly verify?: (start: LogStart) => Promise<void>;
  /** Called once, when the journal fails. */
  readonly onFailure: (error: Error) => void;
}

const TICK_MS = 100;
const ELECTION_MS = 1000;
/** A leader speaks so often. */
export const HEARTBEAT_TICKS = 4;

/**
 * `promiseMs`: for at least so long nobody votes for another after they heard the leader. Elections begin later than that, by up to
 * half of it, so that two rarely begin at once.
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
    // More than the promise: when the first asks for votes, the others are free to give them.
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
