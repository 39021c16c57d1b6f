/** Statistics for a store's transactional commands. Indexes are those of {@link TXN_COMMANDS}. */
import { Hook } from '@tessera/base';
import { TXN_COMMANDS, type TxnCommandKind } from './txn-command.ts';

export interface WorkDone {
  /** Versions examined, and versions returned as results. */
  readonly totalVersions: number;
  readonly processedVersions: number;
  readonly keysWritten: number;
}

/** Receives timings, in seconds, as they are measured. */
export interface TxnTimes {
  /** The duration of a write command, from arrival to response. */
  command(kind: number, seconds: number): void;
  latchWait(kind: number, seconds: number): void;
  /** The processing time and work between acquiring the latches and proposing the write. */
  worked(kind: number, seconds: number, done: WorkDone): void;
  /** Time spent waiting for block reads from disk. */
  blocked(kind: number, seconds: number): void;
  /** Time for which flow control delayed a write. */
  throttled(seconds: number): void;
  gcTask(task: 'gc' | 'unsafe_destroy_range', seconds: number, deletedVersions: number): void;
}

export class TxnStats {
  /** Commands received. */
  readonly commands = new Float64Array(TXN_COMMANDS.length);
  /** Commands rejected with ServerIsBusy. */
  readonly tooBusy = new Float64Array(TXN_COMMANDS.length);
  /** By `CommandPri`: normal, low, high. */
  readonly byPriority = new Float64Array(3);
  /** Stale reads that were rejected because their timestamp was above the safe timestamp. */
  earlyReads = 0;
  /** UnsafeDestroyRange requests that were rejected because the queue was full. */
  gcBusy = 0;
  readonly times = new Hook<TxnTimes>();

  arrived(kind: TxnCommandKind, priority: number): void {
    const index = KIND_INDEX[kind];
    this.commands[index] = (this.commands[index] as number) + 1;
    if (priority < 3) this.byPriority[priority] = (this.byPriority[priority] as number) + 1;
  }

  busy(kind: TxnCommandKind): void {
    const index = KIND_INDEX[kind];
    this.tooBusy[index] = (this.tooBusy[index] as number) + 1;
  }
}

export const KIND_INDEX = Object.fromEntries(TXN_COMMANDS.map((kind, index) => [kind, index])) as Readonly<
  Record<TxnCommandKind, number>
>;
