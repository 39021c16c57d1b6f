/** Log replication: the appends, snapshots and heartbeats that a leader sends. HOT. */
import { assert } from '@tessera/base';
import type { RaftCore } from './core.ts';
import type { Progress } from './progress.ts';
import { type Entry, MessageType, snapshotIndex } from './types.ts';

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

/** Sends one append to every peer. With `batchAppend`, this is deferred until `ready` is called. */
export function broadcastAppend(core: RaftCore): void {
  if (core.config.batchAppend) {
    core.broadcastDue = true;
    return;
  }
  for (const progress of core.tracker.peers) {
    if (progress.id !== core.id) sendAppend(core, progress, true);
  }
}

/** Broadcasts a new commit index, unless `skipBroadcastCommit` leaves that to later messages. */
export function broadcastCommit(core: RaftCore): void {
  // A configuration change takes effect when it is applied, so all members should learn of its commit promptly.
  if (core.config.skipBroadcastCommit && !core.confChangePending) return;
  broadcastAppend(core);
}

/** Sends the commit index to a peer immediately, unless it was already sent. */
export function announceCommitTo(core: RaftCore, progress: Progress): void {
  if (progress.canBumpCommit(core.log.committed)) sendAppend(core, progress, true);
}

/** Sends the appends that were deferred since the last `ready`. */
export function flushBroadcast(core: RaftCore): void {
  core.broadcastDue = false;
  const attachCommitInfo = !core.config.skipBroadcastCommit || core.confChangePending;
  for (const progress of core.tracker.peers) {
    if (progress.id === core.id) continue;
    const sent = sendAppends(core, progress);
    if (!sent && attachCommitInfo) announceCommitTo(core, progress);
  }
}

/** Sends as many non-empty appends as the peer's window allows. */
export function sendAppends(core: RaftCore, progress: Progress): boolean {
  let sent = false;
  while (sendAppend(core, progress, false)) sent = true;
  return sent;
}

/**
 * Sends one append, or a snapshot if the required entries are compacted. With `ifEmpty`, sends the append even without
 * entries, to convey the commit index or to probe. Returns false if nothing was sent.
 */
export function sendAppend(core: RaftCore, progress: Progress, ifEmpty: boolean): boolean {
  if (progress.isPaused) return false;
  const previous = progress.next - 1;
  const previousTerm = core.log.term(previous);
  if (previousTerm === undefined) return sendSnapshot(core, progress);
  let entries: readonly Entry[] = NO_ENTRIES;
  // If the window is full, send only an empty append. Should all messages in flight have been lost, its rejection
  // restarts replication.
  if (progress.state !== 'replicate' || !progress.inflights.full) {
    const slice = core.log.slice(progress.next, core.log.lastIndex + 1, core.config.maxSizePerMsgBytes, progress.id);
    if (slice === 'compacted') return sendSnapshot(core, progress);
    // The storage is reading the entries from disk. `onEntriesFetched` retries.
    if (slice === 'fetching') return false;
    entries = slice;
  }
  if (entries.length === 0 && !ifEmpty) return false;
  const message = core.message(MessageType.MsgAppend, progress.id);
  message.index = previous;
  message.logTerm = previousTerm;
  message.entries = entries;
  message.commit = core.log.committed;
  core.send(message);
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  progress.sentEntries(entries.length, bytes);
  progress.sentCommit = core.log.committed;
  return true;
}

export function sendSnapshot(core: RaftCore, progress: Progress): boolean {
  // Do not generate a snapshot for a peer that is not responding.
  if (!progress.recentActive) return false;
  const snapshot = core.log.unstable.snapshot ?? core.config.storage.snapshot(progress.id);
  if (snapshot === undefined) return false;
  const index = snapshotIndex(snapshot);
  assert(index > 0, 'the storage offered an empty snapshot');
  const message = core.message(MessageType.MsgSnapshot, progress.id);
  message.snapshot = snapshot;
  progress.becomeSnapshot(index);
  core.send(message);
  core.config.logger.info?.('raft: sending a snapshot', { id: core.id, to: progress.id, index });
  return true;
}

/** Sends heartbeats to all peers. They carry a round number if reads are waiting or the lease must be renewed. */
export function broadcastHeartbeat(core: RaftCore): void {
  const needsRound = core.reads.pendingCount > 0 || core.config.readOnly === 'lease';
  const context = needsRound ? core.reads.start(core.ticks, core.id) : undefined;
  for (const progress of core.tracker.peers) {
    if (progress.id === core.id) continue;
    const message = core.message(MessageType.MsgHeartbeat, progress.id);
    // Cap the commit index at the peer's match index, because the rest of its log may differ from ours.
    message.commit = Math.min(progress.match, core.log.committed);
    progress.sentCommit = message.commit;
    if (context !== undefined) message.context = context;
    core.send(message);
  }
}
