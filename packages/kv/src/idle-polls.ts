/**
 * Polls the queues of a handle's idle consumers together. All consumers with the same interval share one timer and one
 * snapshot, and those of one queue share one read of a single key. The reads of one poll travel in the same frames.
 */
import type { KeySpan } from '@tessera/base';
import type { Snapshot } from '@tessera/client';
import { firstKeyIn } from '@tessera/client/extension';
import { type Clock, PeriodicTask } from '@tessera/env';
import type { JobStore, Reader } from '@tessera/kv-format';

/** A scan from the start of the schedule passes the deleted keys of all finished jobs, so it runs only this often. */
export const FULL_SCAN_INTERVAL_MS = 1000;

/** Called with the time from which a job may be due. A failed poll calls it too, so that the claim reports the error. */
type Wake = (fromMs: number) => void;

interface IdleQueue {
  readonly records: JobStore['records'];
  readonly consumers: Set<Wake>;
  /** The consumers have seen the jobs that became due before this time, except those that committed late. */
  fromMs: number;
  /** The schedule from `fromMs` on, and the whole schedule. */
  recent: KeySpan;
  readonly whole: KeySpan;
  isBeingPolled: boolean;
}

interface Group {
  readonly queues: Map<string, IdleQueue>;
  readonly task: PeriodicTask;
  fullScanMs: number;
}

export class IdlePolls {
  readonly #clock: Clock;
  readonly #newReader: () => Promise<Reader>;
  /** The waiting consumers by their interval. */
  readonly #groups = new Map<number, Group>();

  constructor(clock: Clock, newReader: () => Promise<Reader>) {
    this.#clock = clock;
    this.#newReader = newReader;
  }

  /** Polls a queue at least every `pollMs` for jobs that became due at or after `fromMs`, until the result is disposed. */
  add({ name, records }: JobStore, fromMs: number, pollMs: number, wake: Wake): Disposable {
    const group = this.#groups.get(pollMs) ?? this.#newGroup(pollMs);
    const whole = records.range('due');
    const recent = { start: records.key('due', fromMs), end: whole.end };
    const queue = group.queues.get(name) ?? {
      records,
      consumers: new Set(),
      fromMs,
      recent,
      whole,
      isBeingPolled: false,
    };
    if (fromMs < queue.fromMs) [queue.fromMs, queue.recent] = [fromMs, recent];
    group.queues.set(name, queue);
    queue.consumers.add(wake);
    const remove = (): void => {
      if (!queue.consumers.delete(wake) || queue.consumers.size > 0) return;
      group.queues.delete(name);
      if (group.queues.size > 0) return;
      group.task.stop();
      this.#groups.delete(pollMs);
    };
    return { [Symbol.dispose]: remove };
  }

  #newGroup(pollMs: number): Group {
    // A slow poll does not delay the next one, so that an unavailable region does not delay the queues of other regions.
    const task = new PeriodicTask(this.#clock, pollMs, () => this.#poll(group)).start();
    const group: Group = { queues: new Map(), task, fullScanMs: Number.NEGATIVE_INFINITY };
    this.#groups.set(pollMs, group);
    return group;
  }

  #poll(group: Group): void {
    const nowMs = this.#clock.monotonicMs();
    const isFullScan = nowMs - group.fullScanMs >= FULL_SCAN_INTERVAL_MS;
    if (isFullScan) group.fullScanMs = nowMs;
    let reader: Promise<Reader> | undefined;
    for (const queue of group.queues.values()) {
      if (!queue.isBeingPolled) void pollQueue(queue, (reader ??= this.#newReader()), isFullScan);
    }
  }
}

async function pollQueue(queue: IdleQueue, reader: Promise<Reader>, isFullScan: boolean): Promise<void> {
  let fromMs = queue.fromMs;
  queue.isBeingPolled = true;
  try {
    const { source, nowMs } = await reader;
    const key = await firstKeyIn(source as Snapshot, isFullScan ? queue.whole : queue.recent);
    const dueMs = key === undefined ? Number.POSITIVE_INFINITY : (queue.records.parts(key)[1] as number);
    if (dueMs > nowMs) return;
    // The key of a parked job has a negative time. Only a claim knows whether its group may continue.
    fromMs = Math.max(0, Math.min(fromMs, dueMs));
  } catch {
    // The claim encounters the failure again.
  } finally {
    queue.isBeingPolled = false;
  }
  for (const wake of queue.consumers) wake(fromMs);
}
