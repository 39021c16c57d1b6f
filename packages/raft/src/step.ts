/** The entry point for messages. Applies the term rules, which are common to all roles, and then dispatches by role. */
import { Amnesia, acceptOffer, answerPoll, isPoll, isReport } from './amnesia.ts';
import type { RaftCore } from './core.ts';
import {
  attachCommitInfo,
  breaksPromise,
  campaign,
  endsFortification,
  handleVoteRequest,
  handleVoteResponse,
  isVoteRequest,
} from './election.ts';
import {
  handleAppend,
  handleHeartbeat,
  handleReadIndexResponse,
  handleSnapshot,
  isWellFormed,
  recordLeaderContact,
} from './follower.ts';
import { handleAppendResponse, handleHeartbeatResponse, handlePropose, handleReadIndex, transferTo } from './leader.ts';
import { type LogLoss, type Message, MessageType, NONE, newMessage, type StepResult } from './types.ts';

/** No group reaches this term or index. Counting on from a higher one could exceed the 53 bits of a stored number. */
const COUNTER_MAX = 2 ** 52;

export function step(core: RaftCore, message: Message): StepResult {
  const { msgType } = message;
  const snapshot = message.snapshot?.metadata;
  if (message.term > COUNTER_MAX || (snapshot && Math.max(snapshot.index, snapshot.term) > COUNTER_MAX))
    return 'malformed';
  // Client requests forwarded by a follower have no term.
  if (msgType === MessageType.MsgPropose) return stepPropose(core, message);
  if (msgType === MessageType.MsgReadIndex) return stepReadIndex(core, message);
  if (isPoll(message)) {
    core.amnesia?.recordContact(message.from);
    acceptOffer(core, message);
    answerPoll(core, message);
    return 'ok';
  }
  if (core.amnesia !== undefined) {
    core.amnesia.recordContact(message.from);
    if (msgType === MessageType.MsgRequestPreVoteResponse) {
      core.amnesia.onResponse(message);
      return 'ok';
    }
  } else if (isReport(message)) return 'ok';
  if (message.term === 0 || (msgType === MessageType.MsgAppend && !isWellFormed(message))) return 'malformed';
  if (message.term < core.term) {
    respondToOldTerm(core, message);
    return 'ok';
  }
  if (msgType === MessageType.MsgHeartbeat && message.commit > core.log.lastIndex)
    return rejectHeartbeat(core, message);
  if (message.term > core.term && !enterTerm(core, message)) return 'ok';
  switch (msgType) {
    case MessageType.MsgRequestVote:
    case MessageType.MsgRequestPreVote:
      handleVoteRequest(core, message);
      break;
    case MessageType.MsgAppend:
    case MessageType.MsgHeartbeat:
    case MessageType.MsgSnapshot:
      return stepFromLeader(core, message);
    case MessageType.MsgTimeoutNow:
      if (core.role === 'follower') campaign(core, 'transfer');
      break;
    case MessageType.MsgReadIndexResp:
      if (core.role === 'follower') handleReadIndexResponse(core, message);
      break;
    case MessageType.MsgTransferLeader:
      stepTransferLeader(core, message);
      break;
    case MessageType.MsgRequestVoteResponse:
    case MessageType.MsgRequestPreVoteResponse:
      if (core.role === 'candidate' || core.role === 'pre-candidate') handleVoteResponse(core, message);
      break;
    case MessageType.MsgAppendResponse:
    case MessageType.MsgHeartbeatResponse:
      stepResponse(core, message);
      break;
    default:
      return 'malformed';
  }
  return 'ok';
}

/**
 * A leader sends a commit index only up to what the follower has acknowledged. A higher one means that this node has
 * lost entries, or that the message is wrong. The node does not respond, and its poll makes the leader start again.
 */
function rejectHeartbeat(core: RaftCore, { from, commit }: Message): StepResult {
  if (core.amnesia !== undefined) return 'ok';
  const text =
    'raft: a heartbeat commits entries that the log lacks; this replica does not vote until it has caught up';
  core.config.logger.error?.(text, { id: core.id, from, commit, lastIndex: core.log.lastIndex });
  beginAmnesia(core, { committed: 0, fragments: [] }).recordContact(from);
  return 'entries-lost';
}

export function beginAmnesia(core: RaftCore, loss: LogLoss): Amnesia {
  // The node may still believe that it leads, or that it follows a leader whose successor it has helped to elect.
  if (core.role !== 'follower') core.becomeFollower(core.term, NONE);
  const lastTerm = Math.max(0, ...loss.fragments.map((fragment) => fragment.at(-1)?.term ?? 0));
  if (lastTerm > core.term) core.becomeFollower(lastTerm, NONE);
  const amnesia = new Amnesia(core, loss);
  core.amnesia = amnesia;
  return amnesia;
}

/** Adopts the later term of a message, unless its type does not justify that. Returns false to ignore the message. */
function enterTerm(core: RaftCore, message: Message): boolean {
  if (core.fortified && !endsFortification(message)) return false;
  if (isVoteRequest(message) && breaksPromise(core, message)) return false;
  switch (message.msgType) {
    case MessageType.MsgRequestPreVote:
      // A pre-vote request never changes the term.
      return true;
    case MessageType.MsgRequestPreVoteResponse:
      // A granted pre-vote carries the term that we requested and have not entered yet.
      if (!message.reject) return true;
      break;
    case MessageType.MsgAppend:
    case MessageType.MsgHeartbeat:
    case MessageType.MsgSnapshot:
      core.becomeFollower(message.term, message.from);
      return true;
  }
  core.becomeFollower(message.term, NONE);
  return true;
}

/**
 * Messages from older terms are ignored, but two kinds of sender would be stuck without learning our term: a leader
 * whose messages we ignore and which ignores our vote requests, and a pre-candidate whose log is too short to win.
 */
function respondToOldTerm(core: RaftCore, message: Message): void {
  const { msgType } = message;
  if (msgType === MessageType.MsgHeartbeat || msgType === MessageType.MsgAppend) {
    if (!core.config.checkQuorum && !core.config.preVote) return;
    core.sendAfterAppend(core.message(MessageType.MsgAppendResponse, message.from));
  } else if (msgType === MessageType.MsgRequestPreVote) {
    const response = core.message(MessageType.MsgRequestPreVoteResponse, message.from);
    response.reject = true;
    attachCommitInfo(core, response);
    core.sendAfterAppend(response);
  }
}

function stepFromLeader(core: RaftCore, message: Message): StepResult {
  if (core.role === 'leader') {
    core.config.logger.error?.('raft: another leader in our term', {
      id: core.id,
      term: core.term,
      from: message.from,
    });
    return 'malformed';
  }
  recordLeaderContact(core, message.from);
  if (message.msgType === MessageType.MsgAppend) handleAppend(core, message);
  else if (message.msgType === MessageType.MsgHeartbeat) handleHeartbeat(core, message);
  else handleSnapshot(core, message);
  return 'ok';
}

function stepResponse(core: RaftCore, message: Message): void {
  if (core.role !== 'leader') return;
  const progress = core.tracker.find(message.from);
  if (progress === undefined) return;
  if (message.msgType === MessageType.MsgAppendResponse) handleAppendResponse(core, progress, message);
  else handleHeartbeatResponse(core, progress, message);
}

function stepPropose(core: RaftCore, message: Message): StepResult {
  if (core.role === 'leader') return handlePropose(core, message) ?? 'ok';
  if (core.leader === NONE || core.role !== 'follower') return 'no-leader';
  if (core.config.disableProposalForwarding) return 'not-leader';
  const forwarded = newMessage(MessageType.MsgPropose, core.id, core.leader, 0);
  forwarded.entries = message.entries;
  core.send(forwarded);
  return 'forwarded';
}

function stepReadIndex(core: RaftCore, message: Message): StepResult {
  const request = message.entries[0];
  if (request === undefined || message.entries.length !== 1) return 'malformed';
  if (core.role === 'leader') return handleReadIndex(core, message.from, request.data) ?? 'ok';
  if (core.leader === NONE) return 'no-leader';
  const forwarded = newMessage(MessageType.MsgReadIndex, message.from, core.leader, 0);
  forwarded.entries = message.entries;
  core.send(forwarded);
  return 'forwarded';
}

function stepTransferLeader(core: RaftCore, message: Message): void {
  if (core.role === 'leader') {
    transferTo(core, message.from);
  } else if (core.role === 'follower' && core.leader !== NONE) {
    const forwarded = newMessage(MessageType.MsgTransferLeader, message.from, core.leader, core.term);
    core.send(forwarded);
  }
}
