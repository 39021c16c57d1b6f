/**
 * Recovery of a node that may have lost acknowledged entries or a vote, because its log was corrupt or is an older
 * copy.
 * It follows "Protocol-Aware Recovery for Consensus-Based Storage" (Alagappan et al., FAST 2018): the node takes no
 * part in decisions until the other members have told it what it may have promised.
 *
 *   polling       Every other voter is asked for its term and the end of its log. The node grants no vote, and
 *                 acknowledges neither entries nor read rounds, so it counts towards no quorum.
 *   catching up   All voters have reported. The node has adopted the highest term and treats its vote in that term as
 *                 spent. It votes only for a log that reaches the floor: the most up-to-date log end that was reported.
 *   (recovered)   Its own durable log reaches the floor.
 *
 * This is safe if each committed entry is still readable on one voter, because a log that is at least as up to date as
 * that voter's contains the entry. It needs no leader, so it also works if all voters have amnesia.
 *
 * A poll is a pre-vote request for a term that is long past, which raft-rs rejects
 * with its term. It does not report its log, and as a leader it does not forget what the node had acknowledged. The
 * node then forces an election, and its floor is the first entry of the new leader.
 */
import { equalBytes, utf8 } from '@tessera/base';
import { toConfState } from './confchange.ts';
import type { RaftCore } from './core.ts';
import {
  type Entry,
  type LogLoss,
  type Message,
  MessageType,
  NONE,
  newMessage,
  Snapshot,
  SnapshotMetadata,
} from './types.ts';
import { limit } from './unstable.ts';

/**
 * The context of a poll is this prefix and a nonce of four bytes. A report appends 1 if its sender leads, or else 0.
 */
const POLL_PREFIX = utf8('Amnesia');
const POLL_BYTES = POLL_PREFIX.length + 4;
const POLL_TERM = 1;
/** More than the members of any group. Further senders are not polled. */
const CONTACTS_MAX = 32; // DRAWN: 8

interface LogEnd {
  readonly term: number;
  readonly index: number;
}

interface Report {
  readonly term: number;
  /** Undefined if the member runs raft-rs. */
  readonly end: LogEnd | undefined;
  readonly isLeader: boolean;
}

function isBehind(end: LogEnd, other: LogEnd): boolean {
  return end.term < other.term || (end.term === other.term && end.index < other.index);
}

function hasPollPrefix(context: Uint8Array, length: number): boolean {
  return context.length === length && equalBytes(context.subarray(0, POLL_PREFIX.length), POLL_PREFIX);
}

export function isPoll({ msgType, context }: Message): boolean {
  return msgType === MessageType.MsgRequestPreVote && hasPollPrefix(context, POLL_BYTES);
}

export function isReport({ msgType, context }: Message): boolean {
  return msgType === MessageType.MsgRequestPreVoteResponse && hasPollPrefix(context, POLL_BYTES + 1);
}

/**
 * Returns the entries of `fragment` that continue a log with this end. The fragment must contain that entry, or start
 * right after it in the same term: two adjacent entries of one term come from one leader's log.
 */
function continuationIn(fragment: readonly Entry[], { index, term }: LogEnd): readonly Entry[] {
  const next = index + 1 - (fragment[0]?.index ?? 0);
  return next >= 0 && fragment[Math.max(0, next - 1)]?.term === term ? fragment.slice(next) : [];
}

function mayExtend(core: RaftCore): boolean {
  return !core.wantsSnapshot && core.log.unstable.snapshot === undefined;
}

/**
 * Appends the leading entries that continue the log. Nothing is overwritten, so the result is a prefix of some
 * leader's log, as if a delayed append had arrived.
 */
function extend({ log, term }: RaftCore, entries: readonly Entry[]): boolean {
  const { lastIndex, lastTerm } = log;
  const end = entries.findIndex(
    (entry, i) =>
      entry.index !== lastIndex + 1 + i || entry.term < (entries[i - 1]?.term ?? lastTerm) || entry.term > term,
  );
  const run = end === -1 ? entries : entries.slice(0, end);
  if (run.length > 0) log.append(run);
  return run.length > 0;
}

/**
 * Takes the entries that a poll offers. The polling node may be unable to reach its own fragment, because the entries
 * before it are compacted everywhere. Only this node can then get a log that is complete enough to be elected.
 */
export function acceptOffer(core: RaftCore, { entries }: Message): void {
  if (core.leader !== NONE || core.role === 'candidate' || !mayExtend(core)) return;
  const { lastIndex: index, lastTerm: term } = core.log;
  if (index > 0) extend(core, continuationIn(entries, { index, term }));
}

/**
 * Responds to a poll with a report. These fields of the message are used:
 *
 *   index, logTerm       the end of this node's log, including entries after a gap
 *   commit, commitTerm   its commit index
 *   rejectHint           the highest index that it knows to be committed, even if it has lost that entry
 *   snapshot.metadata    its configuration and applied index, and the term of the entry before `entries`
 *   entries              entries that continue the log of the polling node, if it asked for them with `rejectHint`
 */
export function answerPoll(core: RaftCore, poll: Message): void {
  const { log, amnesia } = core;
  const isPrefix = log.matches(poll.index, poll.logTerm);
  const progress = core.role === 'leader' && poll.from !== core.id ? core.tracker.find(poll.from) : undefined;
  if (progress !== undefined) {
    // The node no longer has what it acknowledged, so replication to it starts again with a probe.
    if (progress.match > (isPrefix ? poll.index : 0)) progress.reset(log.lastIndex + 1);
    progress.recentActive = true;
  }
  const report = core.message(MessageType.MsgRequestPreVoteResponse, poll.from);
  const end = amnesia?.claimedEnd ?? { term: log.lastTerm, index: log.lastIndex };
  report.reject = true;
  report.context = Uint8Array.of(...poll.context, core.role === 'leader' ? 1 : 0);
  report.index = end.index;
  report.logTerm = end.term;
  report.commit = log.committed;
  report.commitTerm = log.term(log.committed) ?? 0;
  report.rejectHint = Math.max(log.committed, amnesia?.committed ?? 0);
  report.snapshot = new Snapshot();
  report.snapshot.metadata = Object.assign(new SnapshotMetadata(), {
    confState: toConfState(core.tracker.configuration),
    index: log.applied,
    term: poll.logTerm,
  });
  if (isPrefix && poll.rejectHint > 0 && poll.index > 0) {
    const entries = log.slice(poll.index + 1, log.lastIndex + 1, core.config.maxSizePerMsgBytes, poll.from);
    if (typeof entries !== 'string') report.entries = entries;
  }
  if (amnesia !== undefined && poll.rejectHint > 0 && report.entries.length === 0) {
    const entries = amnesia.continuationOf(poll.index, poll.logTerm);
    report.entries = entries.slice(0, limit(entries, 0, entries.length, core.config.maxSizePerMsgBytes));
    // The fragment may be from an overwritten branch of the log, to which the commit index does not apply.
    if (entries.length > 0) Object.assign(report, { commit: 0, commitTerm: 0 });
  }
  core.sendAfterAppend(report);
}

export class Amnesia {
  readonly #core: RaftCore;
  readonly #context = new Uint8Array(POLL_BYTES);
  /** The first report of each member. Any report is sufficient, because it was made after the loss. */
  readonly #reports = new Map<number, Report>();
  /** The end of each member's log in its latest report. */
  readonly #latestEnds = new Map<number, LogEnd>();
  /** Nodes that have sent a message. They may be members of a configuration that this node has forgotten. */
  readonly #contacts = new Set<number>();
  /** The newest configuration that was reported, with the applied index of its reporter. */
  #reported: { readonly voters: readonly number[]; readonly applied: number } = { voters: [], applied: 0 };
  readonly #fragments: LogLoss['fragments'];
  /** Undefined while polling. */
  #floor: LogEnd | undefined;
  #committed: number;
  #ticks = 0;

  constructor(core: RaftCore, loss: LogLoss) {
    this.#core = core;
    this.#fragments = loss.fragments;
    this.#committed = loss.committed;
    this.#context.set(POLL_PREFIX);
    new DataView(this.#context.buffer).setUint32(POLL_PREFIX.length, core.config.random(2 ** 30));
  }

  /** While true, the node must not acknowledge anything: it may have promised a later term to ignore this leader. */
  get isPolling(): boolean {
    return this.#floor === undefined;
  }

  /** The highest index that this node or a reporter knows to be committed. */
  get committed(): number {
    return this.#committed;
  }

  /** The most up-to-date entry that this node can still read. */
  get claimedEnd(): LogEnd {
    const { log } = this.#core;
    let end: LogEnd = { term: log.lastTerm, index: log.lastIndex };
    for (const fragment of this.#fragments) {
      const last = fragment.at(-1);
      if (last !== undefined && isBehind(end, last)) end = last;
    }
    return end;
  }

  /** Returns the entries of a fragment that continue a log with this end. */
  continuationOf(index: number, term: number): readonly Entry[] {
    for (const fragment of this.#fragments) {
      const entries = continuationIn(fragment, { index, term });
      if (entries.length > 0) return entries;
    }
    return [];
  }

  /** Returns the entries that continue a member's log, preceded by its last entry if the fragment has it. */
  #offerTo(member: number): Entry[] {
    const { leader, config } = this.#core;
    const end = this.#latestEnds.get(member);
    if (end === undefined || leader !== NONE || this.isPolling) return [];
    for (const fragment of this.#fragments) {
      const next = fragment.length - continuationIn(fragment, end).length;
      if (next === fragment.length) continue;
      return fragment.slice(Math.max(0, next - 1), limit(fragment, next, fragment.length, config.maxSizePerMsgBytes));
    }
    return [];
  }

  /** The other voters of the newest known configuration, or undefined if no configuration is known yet. */
  get #voters(): readonly number[] | undefined {
    const { id, log, tracker } = this.#core;
    const { voters, outgoing } = tracker.configuration;
    const newest = this.#reported.applied > log.applied ? this.#reported.voters : [...voters, ...outgoing];
    return newest.length === 0 ? undefined : [...new Set(newest)].filter((voter) => voter !== id);
  }

  /** The voters whose reports are missing. */
  get awaited(): readonly number[] {
    return this.isPolling ? (this.#voters ?? []).filter((id) => !this.#reports.has(id)) : [];
  }

  /** Whether a log that ends at (`index`, `term`) has every entry that this node may have helped to commit. */
  isCoveredBy(index: number, term: number): boolean {
    return this.#floor !== undefined && !isBehind({ term, index }, this.#floor) && index >= this.#committed;
  }

  recordContact(from: number): void {
    if (from !== NONE && this.#contacts.size < CONTACTS_MAX) this.#contacts.add(from);
  }

  tick(): void {
    this.#advance();
    const core = this.#core;
    if (core.amnesia !== this || this.#ticks++ % core.config.heartbeatTicks !== 0) return;
    const members = core.tracker.peers.map(({ id }) => id);
    for (const to of new Set([...members, ...(this.#voters ?? []), ...this.#contacts])) this.#poll(to);
  }

  /** Without acknowledgements or without a leader, the node gets its entries from the reports. */
  get #wantsEntries(): boolean {
    return (this.isPolling || this.#core.leader === NONE) && mayExtend(this.#core);
  }

  #poll(to: number): void {
    const core = this.#core;
    if (to === core.id) return;
    const poll = newMessage(MessageType.MsgRequestPreVote, core.id, to, POLL_TERM);
    poll.context = this.#context;
    poll.index = core.log.lastIndex;
    poll.logTerm = core.log.lastTerm;
    poll.rejectHint = this.#wantsEntries ? 1 : 0;
    poll.entries = this.#offerTo(to);
    core.send(poll);
  }

  /** Handles a report, or the plain rejection with which raft-rs responds to a poll. */
  onResponse(response: Message): void {
    const core = this.#core;
    const { from, term, context } = response;
    const isFull = isReport(response);
    if (!response.reject || (isFull && !equalBytes(context.subarray(0, POLL_BYTES), this.#context))) return;
    // A later term would end the promise to a fortified leader. The member is polled again.
    if (term > core.term && core.fortified) return;
    if (term > core.term) core.becomeFollower(term, NONE);
    const known = this.#reports.get(from);
    const end = isFull ? { term: response.logTerm, index: response.index } : undefined;
    if (known === undefined ? this.#reports.size < CONTACTS_MAX : isFull && known.end === undefined) {
      this.#reports.set(from, { term, end, isLeader: isFull && context[POLL_BYTES] === 1 });
      if (isFull && this.isPolling) this.#committed = Math.max(this.#committed, response.rejectHint);
    }
    if (end !== undefined && this.#reports.has(from)) this.#latestEnds.set(from, end);
    const metadata = isFull ? response.snapshot?.metadata : undefined;
    if (metadata?.confState !== undefined) {
      const { voters, votersOutgoing } = metadata.confState;
      if (metadata.index > this.#reported.applied) {
        this.#reported = { voters: [...voters, ...votersOutgoing], applied: metadata.index };
      }
      const continues = this.#wantsEntries && metadata.term === core.log.lastTerm;
      if (continues && extend(core, response.entries)) {
        core.log.commitTo(Math.min(response.commit, core.log.lastIndex));
        this.#poll(from);
      }
    }
    core.log.tryCommit(response.commit, response.commitTerm);
    this.#advance();
  }

  #advance(): void {
    const core = this.#core;
    const { log } = core;
    while (mayExtend(core) && extend(core, this.continuationOf(log.lastIndex, log.lastTerm)));
    if (this.isPolling && this.#voters !== undefined && this.awaited.length === 0) this.#endPolling();
    // Entries after the floor need not be durable, or a steady stream of appends would delay the recovery forever.
    const index = log.unstable.snapshot === undefined ? Math.min(log.stableIndex, log.lastIndex) : -1;
    if (!this.isCoveredBy(index, log.term(index) ?? 0)) return;
    core.amnesia = undefined;
    core.config.logger.info?.('raft: recovered from the loss of log entries', { id: core.id, index, term: core.term });
  }

  #endPolling(): void {
    const core = this.#core;
    const reports = [...this.#reports.values()];
    let floor = this.claimedEnd;
    for (const { end } of reports) if (end !== undefined && isBehind(floor, end)) floor = end;
    // The log of the latest leader has all committed entries, whatever the members that report no log may hold.
    const hasLeader = reports.some(({ isLeader, term }) => isLeader && term === core.term);
    if (!hasLeader && reports.some(({ end }) => end === undefined)) {
      floor = { term: core.term + 1, index: 0 };
      core.becomeFollower(core.term + 1, NONE);
    }
    if (core.vote === NONE) core.vote = core.id;
    this.#floor = floor;
  }
}
