/**
 * ReadIndex and the leader lease, both of which are based on heartbeat rounds that a quorum has acknowledged.
 *
 * A round is one broadcast of heartbeats with a round number, which followers echo. Once a quorum has echoed round r,
 * no other node can have been leader when r was sent. Therefore:
 * - A read that arrived before r was sent may use the commit index from the time of its arrival (Raft thesis 6.4). All
 *   reads that are waiting when a round starts share that round.
 * - No other leader can be elected until `electionTicks` after r was sent, because those followers withhold their
 *   votes. This is the lease. It requires check-quorum; see DESIGN.md.
 *
 * Rounds are numbered from 1 in each term. Responses from older terms never reach this class.
 */
import { type AckedIndex, jointCommittedIndex } from './quorum.ts';
import type { Voters } from './tracker.ts';

export interface PendingRead {
  /** The commit index when the read arrived. */
  readonly index: number;
  readonly context: Uint8Array;
  /** The node that requested the read. */
  readonly from: number;
  /** The round that confirms the read. */
  readonly round: number;
}

/** How many unconfirmed rounds keep their send time for the lease. Fewer are in flight while a quorum responds. */
const REMEMBERED_ROUNDS = 64; // DRAWN: 2

export class ReadRounds implements AckedIndex {
  /** Last round sent. */
  #round = 0;
  /** Last round that a quorum acknowledged. */
  #confirmed = 0;
  readonly #acks = new Map<number, number>();
  #pending: PendingRead[] = [];
  /** (round, tick) pairs, flattened, of rounds not confirmed yet. */
  readonly #sent: number[] = [];
  /** The tick at which the last confirmed round was sent; -1 for none. */
  confirmedTick = -1;
  /** Whether reads are waiting for a round that has not been sent yet. */
  due = false;

  get pendingCount(): number {
    return this.#pending.length;
  }

  ackedIndex(id: number): number | undefined {
    return this.#acks.get(id);
  }

  add(index: number, context: Uint8Array, from: number): void {
    this.#pending.push({ index, context, from, round: this.#round + 1 });
    this.due = true;
  }

  /** Starts a round at `tick` and returns the context for its heartbeats. */
  start(tick: number, self: number): Uint8Array {
    this.#round++;
    this.#acks.set(self, this.#round);
    this.#sent.push(this.#round, tick);
    if (this.#sent.length > 2 * REMEMBERED_ROUNDS) this.#sent.splice(0, 2);
    this.due = false;
    return encodeRound(this.#round);
  }

  /** Records that `from` echoed `context`. Unknown rounds are ignored. */
  ack(from: number, context: Uint8Array): void {
    const round = decodeRound(context);
    if (round <= this.#round && round > (this.#acks.get(from) ?? 0)) this.#acks.set(from, round);
  }

  /** Removes and returns the reads that have been confirmed, oldest first. */
  takeConfirmed({ voters, outgoing }: Voters): readonly PendingRead[] {
    const confirmed = Math.min(this.#round, jointCommittedIndex(voters, outgoing, this));
    if (confirmed <= this.#confirmed) return [];
    this.#confirmed = confirmed;
    let known = 0;
    while (known < this.#sent.length && (this.#sent[known] as number) <= confirmed) {
      this.confirmedTick = this.#sent[known + 1] as number;
      known += 2;
    }
    this.#sent.splice(0, known);
    let count = 0;
    while (count < this.#pending.length && (this.#pending[count] as PendingRead).round <= confirmed) count++;
    return this.#pending.splice(0, count);
  }
}

/** Eight bytes, little endian. */
function encodeRound(round: number): Uint8Array {
  const bytes = new Uint8Array(8);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, round % 0x1_0000_0000, true);
  view.setUint32(4, Math.floor(round / 0x1_0000_0000), true);
  return bytes;
}

/** Returns 0, which is not a valid round, if `context` does not encode a round. */
function decodeRound(context: Uint8Array): number {
  if (context.length !== 8) return 0;
  const view = new DataView(context.buffer, context.byteOffset, 8);
  return view.getUint32(4, true) * 0x1_0000_0000 + view.getUint32(0, true);
}
