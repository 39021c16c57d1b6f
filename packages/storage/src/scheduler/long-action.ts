/**
 * Runs the action of a command with thousands of keys in steps, yielding to the event loop in between. The command's
 * latches keep the keys unchanged, and all steps read one retained snapshot. As with every command, nothing else runs
 * between the last key and the proposal.
 *
 * One-phase and async commits cannot use it: a read between two of their keys would raise maxTs above the commit
 * timestamp that was computed for the first key.
 */
import { probe } from '@tessera/base';
import { BlockMiss } from '@tessera/engine';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { countReads, startCountingReads } from '../common/read-counting.ts';
import type { RequestWork } from '../common/reply.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import type { Steps } from '../resource-control/steps.ts';
import type { KeySteps } from '../txn/key-steps.ts';
import type { MvccTxn } from '../txn/mvcc-txn.ts';
import type { TxnScheduler } from './txn-scheduler.ts';

/** Keys per step: a third of a millisecond for a prewrite. A command that does not fill two steps runs in one. */
export const STEP_KEYS = 64; // DRAWN: 1, 3
/**
 * Up to this many keys, a command stays ahead of its class. If the commands of a large transaction alternated, all of them
 * would hold their memory until the end, and then reach raft at once.
 */
const AHEAD_KEYS = 2048; // DRAWN: 4

export interface LongJob {
  readonly txn: MvccTxn;
  readonly work: RequestWork | undefined;
  stepsOf(step: () => void): Steps;
  /** Returns false if the job has ended, for example because its reads are no longer valid. */
  isActive(): boolean;
  /** Starts or restarts the action from scratch. Returns undefined if no key needs processing. */
  open(reader: MvccReader): KeySteps<object> | undefined;
  /** `response` is the result of the steps, and `reader` has the statistics for all of them. */
  finish(response: object | undefined, reader: MvccReader): void;
  fault(thrown: unknown): void;
}

export class LongAction {
  readonly #scheduler: TxnScheduler;
  readonly #region: RegionSnapshot;
  readonly #job: LongJob;
  readonly #steps: Steps;
  readonly #stepKeys: number;
  #reader: MvccReader | undefined;
  #keys: KeySteps<object> | undefined;
  #next = 0;
  #isOver = false;

  constructor(scheduler: TxnScheduler, region: RegionSnapshot, job: LongJob) {
    this.#scheduler = scheduler;
    this.#region = region;
    this.#job = job;
    this.#stepKeys = Math.min(STEP_KEYS, scheduler.options.longKeys ?? STEP_KEYS);
    this.#steps = job.stepsOf(() => this.#step());
  }

  start(): void {
    this.#region.retain();
    this.#steps.enqueue('first');
  }

  #step(): void {
    const { txn, work } = this.#job;
    if (!this.#job.isActive()) {
      this.#end();
      return;
    }
    startCountingReads();
    let changes = 0;
    try {
      this.#reader ??= this.#scheduler.readerOf(this.#region);
      const reader = this.#reader;
      if (this.#keys === undefined) {
        txn.clear();
        this.#next = 0;
        this.#keys = this.#job.open(reader);
      }
      probe('a command ran in several steps', this.#next > 0);
      const keys = this.#keys;
      const end = Math.min(keys?.count ?? 0, this.#next + this.#stepKeys);
      let response: object | undefined;
      while (response === undefined && this.#next < end) {
        changes = txn.changes;
        response = keys?.key(this.#next, reader);
        this.#next++;
      }
      if (response === undefined && keys !== undefined && end < keys.count) {
        if (work !== undefined) countReads(work);
        this.#steps.enqueue(end < AHEAD_KEYS ? 'first' : undefined);
        return;
      }
      this.#isOver = true;
      this.#job.finish(response ?? keys?.end(), reader);
      this.#end();
    } catch (thrown) {
      if (thrown instanceof BlockMiss && !this.#isOver) void this.#load(thrown, changes);
      else {
        this.#end();
        this.#job.fault(thrown);
      }
    }
  }

  async #load(miss: BlockMiss, changes: number): Promise<void> {
    this.#dropReader();
    // If the current key was partly processed, restart the action. The blocks read so far are then in memory.
    if (this.#job.txn.changes !== changes) this.#keys = undefined;
    try {
      await this.#region.engine.load(miss);
      this.#steps.resume();
    } catch (error) {
      this.#end();
      this.#job.fault(error);
    }
  }

  #dropReader(): void {
    this.#reader?.[Symbol.dispose]();
    this.#reader = undefined;
  }

  #end(): void {
    this.#isOver = true;
    this.#dropReader();
    this.#region.data.unpin();
    this.#region.release();
  }
}
