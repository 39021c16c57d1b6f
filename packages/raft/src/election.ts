/**
 * Elections: which peer may campaign, and which candidate gets a vote.
 *
 * With pre-vote, a node first checks whether it would win the next term, without incrementing its own. A partitioned
 * node therefore does not depose a healthy leader when it rejoins. With check-quorum, a node that is in contact with
 * its leader ignores vote requests, and a leader that loses contact with a quorum steps down. These two rules make the
 * leader lease safe.
 */

import { equalBytes, utf8 } from '@tessera/base';
import type { RaftCore } from './core.ts';
import { broadcastAppend } from './replication.ts';
import { type Message, MessageType, NONE } from './types.ts';

/** Marks a vote request that results from a leader transfer. It overrides the voter's promise to the current leader. */
const TRANSFER_CONTEXT = utf8('CampaignTransfer');

export type Campaign = 'pre-vote' | 'vote' | 'transfer';

/** Starts an election if this node is eligible. */
export function campaign(core: RaftCore, kind: Campaign): void {
  if (core.role === 'leader') return;
  if (!core.promotable || core.amnesia !== undefined) {
    core.config.logger.debug?.('raft: cannot campaign because this node is not promotable', {
      id: core.id,
      term: core.term,
    });
    return;
  }
  if (core.fortified && kind !== 'transfer') return;
  // An unapplied configuration change may remove this node or change the set of voters.
  if (core.log.mayHoldConfChange(core.config.maxApplyingBytes)) {
    core.config.logger.info?.('raft: cannot campaign until a pending configuration change is applied', { id: core.id });
    return;
  }
  requestVotes(core, kind);
}

/** Makes a leader campaign for the next term, as if leadership were being transferred to it. */
export function campaignForNextTerm(core: RaftCore): void {
  if (core.role !== 'leader') return;
  core.becomeFollower(core.term, NONE);
  campaign(core, 'transfer');
}

function requestVotes(core: RaftCore, kind: Campaign): void {
  const preVote = kind === 'pre-vote';
  if (preVote) core.becomePreCandidate();
  else core.becomeCandidate();
  const term = preVote ? core.term + 1 : core.term;
  core.config.logger.info?.('raft: campaign', { id: core.id, term, kind });
  const { log, tracker } = core;
  for (const progress of tracker.peers) {
    const to = progress.id;
    const survives = to === core.id && tracker.lost.length > 0;
    if (!isVoterOf(core, to) && !survives) continue;
    if (to === core.id) {
      // Like any other vote, our own counts only once it is durable.
      const response = core.message(responseType(preVote), to);
      response.term = term;
      core.sendAfterAppend(response);
      continue;
    }
    const request = core.message(preVote ? MessageType.MsgRequestPreVote : MessageType.MsgRequestVote, to);
    request.term = term;
    request.index = log.lastIndex;
    request.logTerm = log.lastTerm;
    if (kind === 'transfer') request.context = TRANSFER_CONTEXT;
    core.send(request);
  }
}

function isVoterOf(core: RaftCore, id: number): boolean {
  const { voters, outgoing } = core.tracker.configuration;
  return voters.includes(id) || outgoing.includes(id);
}

function responseType(preVote: boolean): number {
  return preVote ? MessageType.MsgRequestPreVoteResponse : MessageType.MsgRequestVoteResponse;
}

export function isVoteRequest(message: Message): boolean {
  return message.msgType === MessageType.MsgRequestVote || message.msgType === MessageType.MsgRequestPreVote;
}

/** Whether a vote request must be ignored because of the promise to the leader. */
export function breaksPromise(core: RaftCore, request: Message): boolean {
  return core.promisedLeader && !equalBytes(request.context, TRANSFER_CONTEXT);
}

/**
 * Whether a message of a later term ends a fortification, because it proves that the fortified leader has handed over
 * or has been replaced. Any other message could come from a candidate that has not won, while the lease is still valid.
 */
export function endsFortification(message: Message): boolean {
  switch (message.msgType) {
    case MessageType.MsgAppend:
    case MessageType.MsgHeartbeat:
    case MessageType.MsgSnapshot:
    case MessageType.MsgTimeoutNow:
      return true;
    default:
      return message.msgType === MessageType.MsgRequestVote && equalBytes(message.context, TRANSFER_CONTEXT);
  }
}

/**
 * Handles a vote request for our term, or a pre-vote for a later one. Learners vote too, because they may have been
 * promoted without knowing it yet.
 */
export function handleVoteRequest(core: RaftCore, request: Message): void {
  const preVote = request.msgType === MessageType.MsgRequestPreVote;
  // Another message may have raised the term since the restart, so `enterTerm` has not checked this request.
  if (core.promisedBeforeRestart && core.vote !== request.from && breaksPromise(core, request)) return;
  const free = core.vote === NONE && core.leader === NONE;
  const mayVote = core.vote === request.from || free || (preVote && request.term > core.term);
  const coversLoss = core.amnesia?.isCoveredBy(request.index, request.logTerm) ?? true;
  const granted = mayVote && coversLoss && core.log.isUpToDate(request.index, request.logTerm);
  const response = core.message(responseType(preVote), request.from);
  if (granted) {
    // A granted pre-vote carries the requested term, which may differ from ours.
    response.term = request.term;
    if (!preVote) {
      core.electionElapsed = 0;
      core.vote = request.from;
    }
  } else {
    response.reject = true;
    attachCommitInfo(core, response);
  }
  core.sendAfterAppend(response);
}

/**
 * Adds this node's commit index to a vote rejection. Without it, a group can be stuck permanently: a leader that
 * demoted itself steps down when it applies the change. Its log is longer than those of the other members, which do not
 * know yet that the change is committed and still need its vote under the old configuration.
 */
export function attachCommitInfo(core: RaftCore, refusal: Message): void {
  refusal.commit = core.log.committed;
  refusal.commitTerm = core.log.term(core.log.committed) ?? 0;
}

/** Adopts the commit index in a vote rejection. Returns false if that aborted the campaign. */
function learnCommit(core: RaftCore, refusal: Message): boolean {
  if (!core.log.tryCommit(refusal.commit, refusal.commitTerm)) return true;
  // A newly committed configuration change may have changed the set of voters.
  if (!core.log.mayHoldConfChange(core.config.maxApplyingBytes)) return true;
  core.becomeFollower(core.term, NONE);
  return false;
}

/** Counts a vote in the current election. */
export function handleVoteResponse(core: RaftCore, response: Message): void {
  const preVote = core.role === 'pre-candidate';
  if (response.msgType !== responseType(preVote)) return;
  if (response.reject && !learnCommit(core, response)) return;
  core.tracker.recordVote(response.from, !response.reject);
  switch (core.tracker.electionResult()) {
    case 'won':
      // The node's own vote shows that its term is durable. Without it, a node whose disk hangs could lead, lose power,
      // and then win the same term again with another log.
      if (isVoterOf(core, core.id) && !core.tracker.votes.has(core.id)) break;
      if (preVote) {
        requestVotes(core, 'vote');
      } else {
        core.becomeLeader();
        broadcastAppend(core);
      }
      break;
    case 'lost':
      // If a pre-vote rejection carried a later term, `step` has already adopted it.
      core.becomeFollower(core.term, NONE);
      break;
    case 'pending':
      break;
  }
}
