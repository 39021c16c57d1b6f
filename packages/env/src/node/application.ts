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

/** A fake date before this one was counted from zero, which is the default of `node:test`. */
const FAKE_EPOCH_END_MS = 10 * 365 * 86_400_000;

/**
 * Returns how far a test has advanced a fake `Date` that has just been noticed. The fakes of Jest, Vitest and Sinon
 * record their ticks. Any other fake is assumed to have started at zero or at the real time.
 */
function elapsedOnFake(readingMs: number, realMs: number): number {
  const ticked = (Date as { clock?: { hrtime?: () => [number, number] } }).clock?.hrtime?.();
  const sinceZeroMs = readingMs < FAKE_EPOCH_END_MS ? readingMs : 0;
  const tickedMs = ticked === undefined ? sinceZeroMs : ticked[0] * 1000 + Math.floor(ticked[1] / 1e6);
  return Math.max(0, tickedMs, readingMs - realMs);
}

/**
 * Returns a wall clock that stands still while a test fakes `Date`, and advances by as much as the test advances the
 * fake. It never moves back because of a fake, and ignores what happened to one before this clock was created.
 */
function clockFollowingFakes(): Pick<Clock, 'wallMs' | 'calendarOffsetMs' | 'isFaked'> {
  const isReal = (): boolean => Date === RealDate && Date.now === real.now;
  let offsetMs = 0;
  let calendarOffsetMs = 0;
  let fake = isReal() ? undefined : { now: Date.now, readingMs: Date.now(), wallMs: real.now() };
  const wallMs = (): number => {
    if (fake !== undefined && fake.now !== Date.now) {
      offsetMs = Math.max(offsetMs, fake.wallMs - real.now());
      fake = undefined;
    }
    if (isReal()) {
      calendarOffsetMs = 0 - offsetMs;
      return real.now() + offsetMs;
    }
    const readingMs = Date.now();
    if (fake === undefined) {
      const realMs = real.now();
      fake = { now: Date.now, readingMs, wallMs: realMs + offsetMs + elapsedOnFake(readingMs, realMs) };
    }
    if (readingMs > fake.readingMs) fake.wallMs += readingMs - fake.readingMs;
    fake.readingMs = readingMs;
    calendarOffsetMs = readingMs - fake.wallMs;
    return fake.wallMs;
  };
  return { wallMs, calendarOffsetMs: () => calendarOffsetMs, isFaked: () => !isReal() };
}

/** `followsFakeDate` suits a database in this process. The client of a cluster must use the real time, as PD does. */
export function createApplicationEnv(followsFakeDate: boolean): Env {
  const time = followsFakeDate ? clockFollowingFakes() : { wallMs: real.now };
  const clock: Clock = { ...time, monotonicMs, setTimer };
  return { ...createNodeEnv({ log: silentLogger, network: { unref: true } }), clock };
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
