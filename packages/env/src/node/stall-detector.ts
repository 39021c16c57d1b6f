/**
 * Detects long iterations of the event loop, like the stall detector of Seastar. A timer notices that it fired late, and
 * the CPU time of the thread and the durations of V8's collections reveal the cause. The timer publishes its deadline in
 * shared memory, so that the sampling thread (`loop-sampler.worker.ts`) can capture the stack during the stall.
 */
import { PerformanceObserver, performance } from 'node:perf_hooks';
import type { Stall, StallCause } from '../profiler.ts';
import { threadCpuSeconds } from './cpu.ts';

/**
 * The timer's period, by the fraction of a core that the loop uses. A stall is underestimated by up to one period. Waking a
 * loop costs as much as a request, so only one that is mostly awake gets the shortest period.
 */
const periodMsAt = (share: number): number => (share < 0.05 ? 100 : share < 0.5 ? 50 : 20);
/** A timer that is this late has seen a stall. */
const STALL_MS = 50;
/** The stack and V8's records arrive after the stall, within this time. */
const REPORT_DELAY_MS = 100;
const RECORDS_MAX = 256;

/** What the loop shares with the sampling thread. */
export interface StallWatch {
  /** The time at which the stack is captured unless the timer has fired, as `process.hrtime.bigint()`. 0 means never. */
  readonly deadlineNs: BigInt64Array;
  captured(deadlineNs: bigint, stack: readonly string[]): void;
}

/** `cpuMs` and `gcMs` are what the thread used while the timer was `lateMs` late. */
function causeOf(lateMs: number, cpuMs: number, gcMs: number): StallCause {
  if (cpuMs < Math.min(STALL_MS, 0.6 * lateMs)) return 'system';
  return gcMs >= lateMs / 2 ? 'gc' : 'code';
}

export class StallDetector implements StallWatch {
  readonly deadlineNs = new BigInt64Array(new SharedArrayBuffer(8));
  readonly #listeners = new Set<(stall: Stall) => void>();
  #stacks: { readonly deadlineNs: bigint; readonly stack: readonly string[] }[] = [];
  #collections: { readonly startTime: number; readonly duration: number }[] = [];
  readonly #observer = new PerformanceObserver((list) => {
    this.#collections.push(...list.getEntries());
    if (this.#collections.length > 2 * RECORDS_MAX) this.#collections = this.#collections.slice(-RECORDS_MAX);
  });
  #timer: NodeJS.Timeout | undefined;

  watch(listener: (stall: Stall) => void): () => void {
    if (this.#listeners.add(listener).size === 1) {
      this.#observer.observe({ entryTypes: ['gc'] });
      this.#arm(periodMsAt(0), threadCpuSeconds());
    }
    return () => {
      if (!this.#listeners.delete(listener) || this.#listeners.size > 0) return;
      clearTimeout(this.#timer);
      this.#observer.disconnect();
      Atomics.store(this.deadlineNs, 0, 0n);
    };
  }

  captured(deadlineNs: bigint, stack: readonly string[]): void {
    this.#stacks = [{ deadlineNs, stack }, ...this.#stacks.slice(0, 15)];
  }

  #arm(periodMs: number, startCpuSeconds: number): void {
    const startMs = performance.now();
    const startIdleMs = performance.nodeTiming.idleTime;
    const deadlineNs = process.hrtime.bigint() + BigInt((periodMs + STALL_MS / 2) * 1e6);
    Atomics.store(this.deadlineNs, 0, deadlineNs);
    this.#timer = setTimeout(() => {
      const [endMs, cpuSeconds] = [performance.now(), threadCpuSeconds()];
      const usedMs = 1000 * (cpuSeconds - startCpuSeconds);
      this.#arm(periodMsAt(usedMs / periodMs), cpuSeconds);
      const dueMs = startMs + periodMs;
      if (endMs - dueMs < STALL_MS) return;
      const usedInTimeMs = Math.max(0, periodMs - (performance.nodeTiming.idleTime - startIdleMs));
      const report = (): void => this.#report(dueMs, endMs, Math.max(0, usedMs - usedInTimeMs), deadlineNs);
      setTimeout(() => setImmediate(report), REPORT_DELAY_MS).unref();
    }, periodMs).unref();
  }

  #report(dueMs: number, endMs: number, cpuMs: number, deadlineNs: bigint): void {
    let gcMs = 0;
    for (const { startTime, duration } of this.#collections)
      gcMs += Math.max(0, Math.min(endMs, startTime + duration) - Math.max(dueMs, startTime));
    const durationMs = endMs - dueMs;
    const stack = this.#stacks.find((one) => one.deadlineNs === deadlineNs)?.stack ?? [];
    const stall = { cause: causeOf(durationMs, cpuMs, gcMs), durationMs, cpuMs, gcMs, stack };
    for (const listener of this.#listeners) listener(stall);
  }
}
