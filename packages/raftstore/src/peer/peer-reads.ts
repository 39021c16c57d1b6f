/**
 * The pending reads of one peer. A read waits for a ReadIndex round, which is shared by all reads that arrived before
 * it started. Under a valid lease, a read waits only until the committed entries are applied.
 */
import { noItems, probe, withItem } from '@tessera/base';
import { DecodeError } from '@tessera/proto';
import type { LockInfo } from '@tessera/proto/kvrpcpb';
import { ReadIndexRequest, type ReadIndexRequestInit } from '@tessera/proto/raft_cmdpb';
import type { Raft, ReadState } from '@tessera/raft';
import type { RegionError } from '@tessera/storage';
import { encodeContext, isAnswerTo, lockIn, type Requester } from './read-context.ts';
import { shareChecks } from './shared-checks.ts';

/** Called when the batch is in the engine, or with an error if the store stopped first. */
export type Answer = (failure?: RegionError) => void;

/** Collects replies until the engine has the applied entries. `ApplyContext` implements it. */
export interface Replies {
  afterWrite(reply: Answer): void;
}

/** A read that needs a ReadIndex round. `grant` is called when the read may run, or with an error. */
export interface PendingRead {
  /** What the leader must check against its in-memory locks. */
  readonly check: ReadIndexRequestInit | undefined;
  /** The start time of its round. */
  requestedMs: number;
  grant(error: RegionError | undefined): void;
  /** Called if the leader has a lock in the range being read. */
  locked(lock: LockInfo): void;
}

/** Reads that share one ReadIndex round. */
interface ReadRound {
  readonly context: Uint8Array;
  readonly atMs: number;
  /** The term in which this peer led when the round started, or 0 if it was not the leader. */
  readonly ledTerm: number;
  reads: readonly PendingRead[];
  /** The reads with a lock check. They share one. */
  readonly checked: readonly PendingRead[];
  index: number | undefined;
  ticks: number;
}

/** The maximum number of rounds in flight. Further reads wait for the next round. */
const ROUNDS_MAX = 8; // DRAWN: 1, 2
/** `raft-read-index-retry-interval-ticks`. */
const READ_RETRY_TICKS = 4;
/**
 * A follower holds new reads back while its last request is unanswered and younger than this, because each request wakes
 * the leader. It is longer than a round trip between zones, and short enough for a lost request to delay few reads.
 */
const GATHER_MS = 5; // DRAWN: 50

export class PeerReads {
  readonly #asker: Requester;
  readonly #raft: Raft;
  readonly #waitingMax: number;
  #waiting: PendingRead[] = noItems();
  #rounds: ReadRound[] = [];
  /** Lease reads, grouped by the index that they wait for. */
  #behind: { readonly index: number; readonly reads: PendingRead[] }[] = [];
  #roundNumber = 0;
  /** The unanswered round for which the waiting reads are held back. */
  #awaited: ReadRound | undefined;
  /** Pending responses to reads that encountered a lock. */
  readonly #locked: (() => void)[] = [];

  constructor(asker: Requester, raft: Raft, waitingMax: number) {
    this.#asker = asker;
    this.#raft = raft;
    this.#waitingMax = waitingMax;
  }

  get idle(): boolean {
    return this.#waiting.length === 0 && this.#rounds.length === 0 && this.#behind.length === 0;
  }

  /** Queues a read that cannot use the lease. Returns false if too many reads are waiting. */
  add(read: PendingRead): boolean {
    if (this.#waiting.length >= this.#waitingMax) return false;
    this.#waiting = withItem(this.#waiting, read);
    return true;
  }

  /** Has a leader start a round of its own. Those that it runs for its followers do not renew its lease. */
  renewLease(): void {
    if (this.idle) this.add({ check: undefined, requestedMs: 0, grant: () => {}, locked: () => {} });
  }

  /**
   * Queues a lease read until the committed entries are applied here. Another replica may already have applied them and
   * returned their data.
   */
  addApplied(read: PendingRead): void {
    const index = this.#raft.committed;
    const last = this.#behind.at(-1);
    if (last?.index === index) last.reads.push(read);
    else this.#behind.push({ index, reads: [read] });
  }

  /**
   * Issues one ReadIndex request for the waiting reads without a lock check, and usually one for those with a check.
   * Raft confirms all requests of an iteration with one round of heartbeats.
   */
  startRound(nowMs: number): void {
    this.#awaited = undefined;
    if (this.#waiting.length === 0 || this.#rounds.length >= ROUNDS_MAX) return;
    const last = this.#rounds.at(-1);
    if (!this.#raft.isLeader && last !== undefined && last.index === undefined && nowMs - last.atMs < GATHER_MS) {
      this.#awaited = last;
      return;
    }
    const reads = this.#waiting;
    this.#waiting = noItems();
    const checked = reads.filter(({ check }) => check !== undefined);
    const plain = reads.filter(({ check }) => check === undefined);
    if (plain.length > 0) this.#ask(encodeContext(this.#asker, ++this.#roundNumber), plain, [], nowMs);
    for (const check of shareChecks(checked)) this.#askToCheck(check, check.reads, nowMs);
  }

  #askToCheck(check: ReadIndexRequestInit, reads: readonly PendingRead[], nowMs: number): void {
    this.#ask(encodeContext(this.#asker, ++this.#roundNumber, ReadIndexRequest.encode(check)), reads, reads, nowMs);
  }

  #ask(context: Uint8Array, reads: readonly PendingRead[], checked: readonly PendingRead[], nowMs: number): void {
    const ledTerm = this.#raft.isLeader ? this.#raft.term : 0;
    for (const read of reads) read.requestedMs = nowMs;
    this.#rounds = withItem(this.#rounds, {
      context,
      atMs: nowMs,
      ledTerm,
      reads,
      checked,
      index: undefined,
      ticks: 0,
    });
    this.#raft.readIndex(context);
  }

  get waitsForRound(): boolean {
    const isHeld = this.#awaited !== undefined && this.#awaited.index === undefined;
    return this.#waiting.length > 0 && this.#rounds.length < ROUNDS_MAX && !isHeld;
  }

  /** Returns the start time of the newest confirmed round that this peer led, if there is one. */
  onReadState({ index, context }: ReadState): number | undefined {
    let confirmedMs: number | undefined;
    for (const round of this.#rounds) {
      if (!isAnswerTo(context, round.context)) continue;
      if (round.index === undefined && round.checked.length > 0 && !this.#takeLocked(round, context)) continue;
      round.index ??= index;
      if (this.#raft.isLeader && round.ledTerm === this.#raft.term) confirmedMs = round.atMs;
    }
    return confirmedMs;
  }

  /** Returns false if the leader's response cannot be decoded. The request is then retried. */
  #takeLocked(round: ReadRound, context: Uint8Array): boolean {
    let lock: LockInfo | undefined;
    try {
      lock = lockIn(context);
    } catch (error) {
      if (error instanceof DecodeError) return false;
      throw error;
    }
    if (lock === undefined) return true;
    if (round.checked.length > 1) {
      // The response names only the first lock of a shared check, so each read needs a check of its own.
      probe('a shared ReadIndex met a lock');
      round.reads = [];
      for (const read of round.checked) this.#askToCheck(read.check ?? {}, [read], round.atMs);
      return true;
    }
    const [read, ...others] = round.reads;
    round.reads = others;
    this.#locked.push(() => read?.locked(lock));
    return true;
  }

  /** Releases the reads whose index has been applied. */
  grant(applied: number, replies: Replies): void {
    if (this.#locked.length > 0) for (const reply of this.#locked.splice(0)) replies.afterWrite(reply);
    while (this.#behind[0] !== undefined && this.#behind[0].index <= applied) {
      const { reads } = this.#behind.shift() as { reads: PendingRead[] };
      replies.afterWrite((failure) => {
        for (const read of reads) read.grant(failure);
      });
    }
    if (this.#rounds.length === 0) return;
    const ready = this.#rounds.filter(({ index }) => index !== undefined && index <= applied);
    if (ready.length === 0) return;
    this.#rounds = this.#rounds.filter((round) => !ready.includes(round));
    replies.afterWrite((failure) => {
      for (const { reads } of ready) for (const read of reads) read.grant(failure);
    });
  }

  fail(error: RegionError): void {
    const rounds = [...this.#rounds, ...this.#behind].map(({ reads }): readonly PendingRead[] => reads);
    rounds.push(this.#waiting);
    this.#rounds = [];
    this.#behind = [];
    this.#waiting = noItems();
    for (const reads of rounds) for (const read of reads) read.grant(error);
  }

  /** Retries rounds that may have been lost. Returns true if reads have waited longer than `timeoutTicks`. */
  tick(silentTicks: number, timeoutTicks: number): boolean {
    for (const round of this.#rounds) {
      round.ticks++;
      if (round.index === undefined && round.ticks % READ_RETRY_TICKS === 0) this.#raft.readIndex(round.context);
    }
    return (this.#rounds[0]?.ticks ?? 0) > timeoutTicks || (this.#waiting.length > 0 && silentTicks > timeoutTicks);
  }
}
