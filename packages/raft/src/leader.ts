/** The leader role: accepts proposals, tracks follower progress, confirms reads and transfers leadership. */

import { assert, EMPTY_BYTES, withItem } from '@tessera/base';
import { decodeConfChange } from './conf-change-codec.ts';
import { applyChange, type Configuration, isMember } from './confchange.ts';
import type { RaftCore } from './core.ts';
import type { Progress } from './progress.ts';
import {
  announceCommitTo,
  broadcastAppend,
  broadcastCommit,
  sendAppend,
  sendAppends,
  sendSnapshot,
} from './replication.ts';
import {
  ConfChangeV2,
  type Entry,
  EntryType,
  type Message,
  MessageType,
  NONE,
  newEntry,
  type Refusal,
} from './types.ts';

// ---- proposals

/** Appends entries to the log and takes ownership of them. Returns undefined on success. */
export function propose(core: RaftCore, entries: readonly Entry[]): Refusal | undefined {
  const refusal = rejectsProposals(core);
  if (refusal !== undefined) return refusal;
  for (const entry of entries) {
    if (entry.data.length + entry.context.length > core.config.maxEntrySizeBytes) return 'entry-too-large';
  }
  if (!core.appendEntries(entries)) return 'uncommitted-limit';
  broadcastAppend(core);
  return undefined;
}

function rejectsProposals(core: RaftCore): Refusal | undefined {
  if (!isMember(core.tracker.configuration, core.id)) return 'not-member';
  return core.transferee === NONE ? undefined : 'transferring';
}

/** Appends a configuration change to the log if the current configuration allows it. */
export function proposeConfChange(core: RaftCore, entry: Entry, change: ConfChangeV2): Refusal | undefined {
  const index = core.log.lastIndex + 1;
  const refusal = rejectsProposals(core) ?? rejectsConfChange(core, change) ?? propose(core, [entry]);
  if (refusal === undefined) core.pendingConfIndex = index;
  return refusal;
}

function rejectsConfChange(core: RaftCore, change: ConfChangeV2): Refusal | undefined {
  if (core.config.disableConfChangeValidation) return undefined;
  if (core.confChangePending) return 'conf-change-pending';
  // No other change is pending, so the change will be applied to the current configuration.
  const result = applyChange(core.tracker.configuration, change);
  return result.kind === 'changed' ? undefined : 'conf-change-invalid';
}

/**
 * Handles proposals forwarded by a follower. A rejection cannot be reported back, so an invalid configuration change is
 * replaced with an empty entry, which preserves the positions of the other entries.
 */
export function handlePropose(core: RaftCore, message: Message): Refusal | 'malformed' | undefined {
  if (message.entries.length === 0) return 'malformed';
  const entries: Entry[] = [];
  let pendingConfIndex = core.pendingConfIndex;
  for (const given of message.entries) {
    const index = core.log.lastIndex + entries.length + 1;
    const change = decodeConfChange(given);
    if (change === 'malformed') return 'malformed';
    if (change === undefined) {
      entries.push(newEntry(EntryType.EntryNormal, given.data, given.context));
    } else if (pendingConfIndex !== core.pendingConfIndex || rejectsConfChange(core, change) !== undefined) {
      entries.push(newEntry(EntryType.EntryNormal, EMPTY_BYTES, EMPTY_BYTES));
    } else {
      entries.push(newEntry(given.entryType, given.data, given.context));
      pendingConfIndex = index;
    }
  }
  const refusal = propose(core, entries);
  if (refusal === undefined) core.pendingConfIndex = pendingConfIndex;
  return refusal;
}

/** Records that entries up to `index` are applied. Proposes to leave an active joint configuration with `autoLeave`. */
export function appliedTo(core: RaftCore, index: number, sizeBytes: number): void {
  core.log.appliedTo(Math.max(index, core.log.applied), sizeBytes);
  const { configuration } = core.tracker;
  if (core.role !== 'leader' || !configuration.autoLeave || core.confChangePending) return;
  // An entry without data decodes as the empty change and is never too large. During a leader transfer the proposal is
  // rejected, and is retried after the next applied entry or by the next leader.
  proposeConfChange(core, newEntry(EntryType.EntryConfChangeV2, EMPTY_BYTES, EMPTY_BYTES), new ConfChangeV2());
}

/**
 * Called when a new configuration takes effect. A leader may now be able to commit more, or have members to catch up.
 */
export function onConfigurationChanged(core: RaftCore, configuration: Configuration): void {
  if (core.role !== 'leader' || !isMember(configuration, core.id) || configuration.learners.includes(core.id)) return;
  if (core.maybeCommit()) {
    onCommit(core);
    broadcastAppend(core);
    return;
  }
  for (const progress of core.tracker.peers) {
    if (progress.id !== core.id) sendAppend(core, progress, false);
  }
}

// ---- progress

export function handleAppendResponse(core: RaftCore, progress: Progress, response: Message): void {
  progress.recentActive = true;
  if (response.reject) {
    handleRejection(core, progress, response);
    return;
  }
  // A probed peer that acknowledges exactly `match` can resume replication, even though `match` does not advance.
  const backFromProbe = progress.state === 'probe' && progress.match === response.index;
  if (response.index > core.log.lastIndex) return;
  if (!progress.maybeUpdate(response.index) && !backFromProbe) return;
  switch (progress.state) {
    case 'probe':
      progress.becomeReplicate();
      break;
    case 'snapshot':
      // If the log continues from the peer's position, the pending snapshot is not needed, no matter which snapshot the
      // peer applied or which node sent it.
      if (progress.match + 1 >= core.log.firstIndex) progress.becomeReplicate();
      break;
    case 'replicate':
      progress.inflights.freeTo(response.index);
      break;
  }
  if (core.maybeCommit()) {
    onCommit(core);
    broadcastCommit(core);
  } else if (
    progress.id !== core.id &&
    progress.canBumpCommit(core.log.committed) &&
    !core.config.skipBroadcastCommit
  ) {
    sendAppend(core, progress, true);
  }
  if (progress.id === core.id) return;
  // The in-flight window has free slots again.
  if (!core.broadcastDue) sendAppends(core, progress);
  if (progress.id === core.transferee && progress.match === core.log.lastIndex) orderElection(core, progress.id);
}

function handleRejection(core: RaftCore, progress: Progress, response: Message): void {
  if (response.requestSnapshot > 0) {
    // The peer repeats the request until a snapshot arrives.
    const isUnderWay = progress.state === 'snapshot';
    if (!isUnderWay && core.log.applied >= response.requestSnapshot) sendSnapshot(core, progress);
    return;
  }
  // Skip our entries at or before the hint whose term is later than the peer's, because they cannot match.
  const hint =
    response.logTerm > 0 ? core.log.lastPossibleMatch(response.rejectHint, response.logTerm) : response.rejectHint;
  if (!progress.maybeDecreaseTo(response.index, hint)) return;
  if (progress.state === 'replicate') progress.becomeProbe();
  sendAppend(core, progress, true);
}

/** Called when the commit index advances. */
function onCommit(core: RaftCore): void {
  if (core.earlyReads.length === 0 || !core.committedInTerm) return;
  const early = core.earlyReads;
  core.earlyReads = [];
  for (const read of early) confirmRead(core, read.from, read.context);
}

export function handleHeartbeatResponse(core: RaftCore, progress: Progress, response: Message): void {
  progress.recentActive = true;
  progress.heartbeatAnswered();
  // If the peer lags or is being probed, send an append (an empty one if the window is full) to restart replication.
  // Skip this while acknowledgements are arriving, or the heartbeat rounds for reads would cause many useless appends.
  const moves = core.config.batchAppend && progress.state === 'replicate' && progress.match > progress.matchAtHeartbeat;
  const behind = progress.match < core.log.lastIndex || progress.state === 'probe';
  if (behind && !moves) sendAppend(core, progress, true);
  progress.matchAtHeartbeat = progress.match;
  if (response.context.length === 0) return;
  core.reads.ack(response.from, response.context);
  for (const read of core.reads.takeConfirmed(core.tracker.deciding)) {
    answerRead(core, read.from, read.context, read.index);
  }
}

// ---- reads

/** Handles a ReadIndex request from node `from`, which needs the commit index that its read must wait for. */
export function handleReadIndex(core: RaftCore, from: number, context: Uint8Array): Refusal | undefined {
  if (core.reads.pendingCount + core.earlyReads.length >= core.config.maxPendingReads) return 'too-many-reads';
  // Until an entry of this term is committed, the commit index may lag behind writes that earlier leaders acknowledged.
  if (core.committedInTerm) confirmRead(core, from, context);
  else core.earlyReads.push({ from, context });
  return undefined;
}

function confirmRead(core: RaftCore, from: number, context: Uint8Array): void {
  assert(core.committedInTerm, 'a read is confirmed only after an entry of this term is committed');
  const alone = core.tracker.isSingleton && core.tracker.configuration.voters[0] === core.id;
  if (alone || (core.config.readOnly === 'lease' && leaseValid(core))) {
    answerRead(core, from, context, core.log.committed);
  } else {
    core.reads.add(core.log.committed, context, from);
  }
}

/**
 * Returns whether the lease is valid: a quorum acknowledged a heartbeat sent less than an election timeout ago, so no
 * other leader can have been elected. One tick is subtracted because the nodes' ticks are not aligned.
 */
export function leaseValid(core: RaftCore): boolean {
  if (core.role !== 'leader' || !core.config.checkQuorum || core.leaseBroken) return false;
  const { confirmedTick } = core.reads;
  return confirmedTick >= 0 && core.ticks - confirmedTick < core.electionTicks - 1;
}

export function answerRead(core: RaftCore, from: number, context: Uint8Array, index: number): void {
  if (from === core.id) {
    core.readStates = withItem(core.readStates, { index, context });
    return;
  }
  const response = core.message(MessageType.MsgReadIndexResp, from);
  response.index = index;
  response.entries = [newEntry(EntryType.EntryNormal, context, EMPTY_BYTES)];
  core.send(response);
  // The follower's read waits until it has applied that index, so it needs the commit index now.
  const progress = core.tracker.find(from);
  if (progress !== undefined && core.config.skipBroadcastCommit) announceCommitTo(core, progress);
}

// ---- transfer

/**
 * Transfers leadership to `to` once its log has caught up. The transfer is aborted after an election timeout, or by a
 * transfer to this node.
 */
export function transferTo(core: RaftCore, to: number): void {
  const progress = core.tracker.find(to);
  if (progress === undefined || progress.isLearner || to === core.transferee) return;
  if (to === core.id) {
    core.transferee = NONE;
    return;
  }
  core.transferee = to;
  core.electionElapsed = 0;
  core.config.logger.info?.('raft: transferring leadership', { id: core.id, to, term: core.term });
  if (progress.match === core.log.lastIndex) orderElection(core, to);
  else sendAppend(core, progress, true);
}

function orderElection(core: RaftCore, to: number): void {
  core.leaseBroken = true;
  core.send(core.message(MessageType.MsgTimeoutNow, to));
}

// ---- time

/** Steps down if no quorum has been active since the last call. */
export function checkQuorum(core: RaftCore): void {
  if (!core.tracker.quorumActive()) {
    core.config.logger.warn?.('raft: stepping down because the quorum is not active', { id: core.id, term: core.term });
    core.becomeFollower(core.term, NONE);
  }
  core.tracker.startActivityCheck(core.id);
}
