/**
 * The leader's view of one peer's log, and the flow control state for that peer.
 *
 *   probe      the end of the peer's log is unknown, so one append is sent at a time
 *   replicate  a window of appends is in flight, and `next` runs ahead of the acknowledgements
 *   snapshot   no appends are sent until the snapshot arrives, fails or turns out to be unnecessary
 *
 * Invariants: match < next. In `replicate`, the entries in (match, next) are in flight. In `snapshot`, next =
 * pendingSnapshot + 1. Within a term, `match` decreases only if the peer reports that it has lost entries. HOT.
 */
import { assert } from '@tessera/base';
import { Inflights } from './inflights.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/** A large probe outlasts one heartbeat response for each of these, because heartbeats can overtake it. */
const PROBE_BYTES_PER_HEARTBEAT = 256 * 1024; // DRAWN: 256
const PROBE_HEARTBEATS_MAX = 8;

export class Progress {
  readonly id: number;
  isLearner: boolean;
  /** The peer's log is known to match ours, and to be stable, up to this index. */
  match = 0;
  /** The next entry to send. */
  next: number;
  state: ProgressState = 'probe';
  /** Index of the snapshot in flight, or 0. */
  pendingSnapshot = 0;
  /** The peer has responded since the last quorum check. */
  recentActive = false;
  /** The value of `recentActive` at the last quorum check. */
  wasActive = false;
  /** Appends wait for the next response, because a probe is in flight or the window is full. */
  paused = false;
  /**
   * The owner has suspended appends and snapshots to this peer (`Raft.hold`). Heartbeats are still sent. Cleared when
   * the term or role changes.
   */
  held = false;
  /** The value of `match` at the last heartbeat response. */
  matchAtHeartbeat = 0;
  /** The highest commit index sent. It may decrease when the message that carried it was probably lost. */
  sentCommit = 0;
  readonly inflights: Inflights;
  /** The number of heartbeat responses that do not yet mean that the probe in flight was lost. */
  #probeHeartbeats = 0;

  constructor(id: number, isLearner: boolean, next: number, maxInflightMsgs: number, maxInflightBytes: number) {
    this.id = id;
    this.isLearner = isLearner;
    this.next = next;
    this.inflights = new Inflights(maxInflightMsgs, maxInflightBytes);
  }

  /** Resets the progress for a new term, or for a peer that has lost entries. */
  reset(next: number): void {
    this.match = 0;
    this.next = next;
    this.recentActive = false;
    this.wasActive = false;
    this.matchAtHeartbeat = 0;
    this.sentCommit = 0;
    this.held = false;
    this.#enter('probe');
  }

  #enter(state: ProgressState): void {
    this.state = state;
    this.paused = false;
    this.#probeHeartbeats = 0;
    this.pendingSnapshot = 0;
    this.inflights.reset();
  }

  becomeProbe(): void {
    // After a delivered snapshot, the peer's log ends at the snapshot's index.
    this.next = Math.max(this.match, this.pendingSnapshot) + 1;
    this.#enter('probe');
    this.#forgetCommit();
  }

  becomeReplicate(): void {
    this.#enter('replicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.#enter('snapshot');
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.sentCommit = index;
  }

  /** Called when the messages in flight to the peer were probably lost. */
  unreachable(): void {
    if (this.state === 'replicate') this.becomeProbe();
  }

  /** Called when the pending snapshot was delivered or failed. After a failure, probing restarts from `match`. */
  snapshotDone(delivered: boolean): void {
    if (this.state !== 'snapshot') return;
    if (!delivered) this.pendingSnapshot = 0;
    this.becomeProbe();
    // After a delivery, wait for the acknowledgement. After a failure, wait for a heartbeat response before retrying.
    this.paused = true;
  }

  #forgetCommit(): void {
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  get isPaused(): boolean {
    return this.paused || this.held || this.state === 'snapshot';
  }

  /** Records that an append with `count` entries starting at `next` was sent. */
  sentEntries(count: number, bytes: number): void {
    assert(this.match < this.next, 'an append starts after the matched index');
    if (this.state === 'replicate') {
      if (count > 0) {
        this.next += count;
        this.inflights.add(this.next - 1, bytes);
      }
      this.paused = this.inflights.full;
    } else {
      assert(this.state === 'probe', 'an append was sent while a snapshot is in flight');
      if (count > 0) this.paused = true;
      this.#probeHeartbeats = Math.min(Math.floor(bytes / PROBE_BYTES_PER_HEARTBEAT), PROBE_HEARTBEATS_MAX);
    }
  }

  /** The peer has responded to a heartbeat, so an append without a response is probably lost. */
  heartbeatAnswered(): void {
    if (this.#probeHeartbeats > 0) this.#probeHeartbeats--;
    else this.paused = false;
  }

  /** Whether a message with this commit index could raise the peer's, as far as we know. */
  canBumpCommit(commit: number): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1;
  }

  /** Records that the peer has our log up to `index`. Returns false if that was already known. */
  maybeUpdate(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.paused = false;
    return true;
  }

  /**
   * Handles the rejection of an append that followed index `rejected`. The peer's log may match at `hint`. Returns
   * false if the rejection is stale, which happens with reordered or duplicated messages.
   */
  maybeDecreaseTo(rejected: number, hint: number): boolean {
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
      this.#forgetCommit();
      return true;
    }
    // Probes are sent one at a time, so a rejection of any but the last one is stale.
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.#forgetCommit();
    this.paused = false;
    return true;
  }
}
