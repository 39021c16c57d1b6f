/**
 * The ports for a database that is part of an application, where the application decides when the process exits and
 * its tests may replace the global timers.
 *
 * No timer or socket of this environment keeps the process alive. The caller uses {@link holdProcess} while work is
 * pending. Timers are the real ones, captured when this module loads, so Raft ticks and timeouts continue under fake
 * timers.
 */
import { silentLogger } from '@tessera/base';
import type { Env } from '../env.ts';
import type { Clock, Timer } from '../ports.ts';
import { createNodeEnv } from './index.ts';
import { realMonotonicMs as monotonicMs, RealDate, realTimers } from './real-timers.ts';

const real = { now: RealDate.now, ...realTimers };
/** setTimeout turns anything larger into 1 ms. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** Like the timer of the ordinary Node clock, it re-arms itself if setTimeout fires early. */
function setTimer(delayMs: number, callback: () => void): Timer {
  const dueMs = monotonicMs() + delayMs;
  const arm = (ms: number): NodeJS.Timeout =>
    real.setTimeout(wake, Math.min(Math.max(0, Math.ceil(ms)), MAX_TIMEOUT_MS)).unref();
  const wake = (): void => {
    const leftMs = dueMs - monotonicMs();
    if (leftMs > 0) handle = arm(leftMs);
    else callback();
  };
  let handle = arm(delayMs);
  return { cancel: () => real.clearTimeout(handle) };
}

/**
 * Returns a wall clock that stands still while a test fakes `Date`, and advances by as much as the test advances the
 * fake. It ignores the absolute value of the fake, which is often 1970, and never moves back because of it.
 */
function wallClock(): () => number {
  let offsetMs = 0;
  let fake: { readingMs: number; wallMs: number } | undefined;
  return () => {
    if (Date === RealDate && Date.now === real.now) {
      if (fake !== undefined) offsetMs = Math.max(offsetMs, fake.wallMs - real.now());
      fake = undefined;
      return real.now() + offsetMs;
    }
    const readingMs = Date.now();
    fake ??= { readingMs, wallMs: real.now() + offsetMs };
    if (readingMs > fake.readingMs) fake.wallMs += readingMs - fake.readingMs;
    fake.readingMs = readingMs;
    return fake.wallMs;
  };
}

/** `followsFakeDate` suits a database in this process. The client of a cluster must use the real time, as PD does. */
export function createApplicationEnv(followsFakeDate: boolean): Env {
  const time = followsFakeDate ? { wallMs: wallClock(), calendarMs: () => Date.now() } : { wallMs: real.now };
  const clock: Clock = { ...time, monotonicMs, setTimer };
  const tasks = { defer: (task: () => void): void => void real.setImmediate(task) };
  return { ...createNodeEnv({ log: silentLogger, network: { unref: true } }), clock, tasks };
}

let holds = 0;
let holder: NodeJS.Timeout | undefined;

function release(): void {
  if (--holds === 0) holder?.unref();
}

/** Keeps the process alive until `work` settles. A rejection is passed on through the returned promise. */
export function holdProcess<T>(work: Promise<T>): Promise<T> {
  holder ??= real.setInterval(() => {}, MAX_TIMEOUT_MS);
  if (holds++ === 0) holder.ref();
  return work.finally(release);
}

const exitTasks = new Set<() => Promise<void>>();

function runExitTasks(): void {
  for (const task of exitTasks) void holdProcess(task());
  exitTasks.clear();
}

/** Runs `task` once when the process has nothing left to do, unless `signal` aborts first. It must not reject. */
export function beforeExit(task: () => Promise<void>, signal: AbortSignal): void {
  if (signal.aborted) return;
  if (exitTasks.size === 0) process.once('beforeExit', runExitTasks);
  exitTasks.add(task);
  signal.addEventListener('abort', () => {
    exitTasks.delete(task);
    if (exitTasks.size === 0) process.off('beforeExit', runExitTasks);
  });
}
