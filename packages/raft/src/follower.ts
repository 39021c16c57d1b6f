/**
 * Handles messages from the leader of the current term: entries, the commit index, snapshots and read index responses.
 */

import { assert, must, withItem } from '@tessera/base';
import { checkConfiguration, fromConfState } from './confchange.ts';
import type { RaftCore } from './core.ts';
import {
  type Entry,
  isInConfState,
  type Message,
  MessageType,
  NONE,
  type Snapshot,
  snapshotIndex,
  snapshotTerm,
} from './types.ts';

/** Records a message from the leader of this term. */
export function recordLeaderContact(core: RaftCore, from: number): void {
  if (core.role !== 'follower') core.becomeFollower(core.term, from);
  else if (core.leader === NONE) core.endCandidacies();
  core.electionElapsed = 0;
  core.leader = from;
}

/** Returns whether the entries of an append are consecutive and consistent with the message's index and terms. */
export function isWellFormed(append: Message): boolean {
  let index = append.index;
  let term = append.logTerm;
  for (const entry of append.entries) {
    if (entry.index !== ++index || entry.term < term || entry.term > append.term) return false;
    term = entry.term;
  }
  return true;
}

/**
 * Sends a rejection that requests a snapshot at or after the last index of this log, as raft-rs does. Entries up to
 * that index may have been acknowledged, so an older snapshot would lose them. Returns false if no request is sent.
 */
function requestLeaderSnapshot(core: RaftCore, leader: number): boolean {
  const { lastIndex, lastTerm } = core.log;
  // Until the log has an entry of the leader's term, its tail may differ from the leader's log.
  if (!core.wantsSnapshot || lastTerm !== core.term) return false;
  const response = core.message(MessageType.MsgAppendResponse, leader);
  response.reject = true;
  response.index = lastIndex;
  response.rejectHint = lastIndex;
  response.logTerm = lastTerm;
  response.requestSnapshot = lastIndex;
  core.sendAfterAppend(response);
  return true;
}

export function handleAppend(core: RaftCore, append: Message): void {
  const { log } = core;
  if (requestLeaderSnapshot(core, append.from)) return;
  if (append.index < log.committed) {
    // This position is already committed here, so let the leader continue from the commit index.
    core.acknowledge(append.from, log.committed);
    return;
  }
  const last = log.tryAppend(append.index, append.logTerm, append.entries, append.commit);
  if (last >= 0) {
    core.acknowledge(append.from, last);
    return;
  }
  const hint = log.lastPossibleMatch(Math.min(append.index, log.lastIndex), append.logTerm);
  const response = core.message(MessageType.MsgAppendResponse, append.from);
  response.reject = true;
  response.index = append.index;
  response.rejectHint = hint;
  response.logTerm = log.term(hint) ?? 0;
  core.sendAfterAppend(response);
}

export function handleHeartbeat(core: RaftCore, heartbeat: Message): void {
  const { amnesia } = core;
  // The commit index relies on what this node has acknowledged, and its log may now hold other entries.
  if (amnesia === undefined) core.log.commitTo(heartbeat.commit);
  requestLeaderSnapshot(core, heartbeat.from);
  const response = core.message(MessageType.MsgHeartbeatResponse, heartbeat.from);
  if (amnesia?.isPolling !== true) response.context = heartbeat.context;
  core.send(response);
}

export function handleSnapshot(core: RaftCore, message: Message): void {
  const { snapshot } = message;
  const restored = snapshot !== undefined && restore(core, snapshot);
  core.acknowledge(message.from, restored ? core.log.lastIndex : core.log.committed);
}

/** Replaces the log with the snapshot. Returns false if the snapshot is not needed or does not include this node. */
function restore(core: RaftCore, snapshot: Snapshot): boolean {
  const { log } = core;
  const index = snapshotIndex(snapshot);
  if (core.wantsSnapshot ? index < log.lastIndex : index <= log.committed) return false;
  const confState = snapshot.metadata?.confState;
  if (confState === undefined || !isInConfState(core.id, confState)) return false;
  if (checkConfiguration(fromConfState(confState)) !== undefined) return false;
  if (!core.wantsSnapshot && log.matches(index, snapshotTerm(snapshot))) {
    // The log already has these entries, so the snapshot is not needed.
    log.commitTo(index);
    return false;
  }
  // The snapshot's configuration takes effect only when `ready` returns the snapshot, because earlier changes may still
  // be being applied.
  log.restore(snapshot);
  core.config.logger.info?.('raft: restoring a snapshot', { id: core.id, index });
  return true;
}

/**
 * Accepts entries that the owner knows to be committed although no leader sent them (the group may have no leader
 * left). They must continue or overlap the committed log. Returns false if a snapshot is pending; retry later.
 */
export function takeCommitted(core: RaftCore, entries: readonly Entry[]): boolean {
  const { log } = core;
  if (log.unstable.snapshot !== undefined) return false;
  const last = must(entries.at(-1), 'the list of committed entries is empty');
  if (last.index <= log.committed) return true;
  if (core.role === 'leader' && core.term >= last.term) {
    // Every leader elected since then has these entries (Raft 5.4).
    assert(log.matches(last.index, last.term), 'a leader lacks a committed entry');
    log.commitTo(last.index);
    return true;
  }
  // A leader of an older term steps down, and so does a candidate, because its log is about to change.
  if (core.role !== 'follower' || core.term < last.term) core.becomeFollower(Math.max(core.term, last.term), NONE);
  const fresh = entries.filter(({ index }) => index > log.committed);
  const previous = (fresh[0] as Entry).index - 1;
  const previousTerm = must(log.term(previous), 'committed entries leave a gap after the log');
  const end = log.tryAppend(previous, previousTerm, fresh, last.index);
  assert(end === last.index, 'committed entries were not appended');
  return true;
}

/** Handles the leader's response to a ReadIndex request from this node. */
export function handleReadIndexResponse(core: RaftCore, response: Message): void {
  const request = response.entries[0];
  if (request === undefined || response.entries.length !== 1) return;
  core.readStates = withItem(core.readStates, { index: response.index, context: request.data });
  // The leader committed that index in its term, so there is no need to wait for the next heartbeat.
  core.log.tryCommit(response.index, response.term);
}

/**
 * Forgets the current leader, until its next message, without starting an election. Ignored with lease-based reads,
 * which it would make unsafe.
 */
export function forgetLeader(core: RaftCore): void {
  if (core.role === 'follower' && core.config.readOnly === 'safe') core.leader = NONE;
}
