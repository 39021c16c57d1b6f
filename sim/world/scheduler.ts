/**
 * Virtual time. Everything in a simulation is an event in one total order. All microtasks run between two events, so
 * code with `await` is as deterministic as code with callbacks.
 */
import { assert, Heap, silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';

interface Event {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
}

const EVENTS_AT_ONCE_MAX = 200_000;

const { tasks } = createNodeEnv({ log: silentLogger });

/** Macrotasks are queued in advance, because each iteration of the real event loop makes a system call. */
const MACROTASKS_AT_ONCE = 64;
const waiting: (() => void)[] = [];
let macrotasks = 0;

function runMacrotask(): void {
  macrotasks--;
  waiting.shift()?.();
}

/** Waits for a real macrotask, by which time all microtasks have run and unhandled rejections have been reported. */
function settled(): Promise<void> {
  if (macrotasks <= waiting.length)
    for (; macrotasks < waiting.length + MACROTASKS_AT_ONCE; macrotasks++) tasks.defer(runMacrotask);
  return new Promise((resolve) => waiting.push(resolve));
}

export class Scheduler {
  readonly #events = new Heap<Event>((a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order));
  #nowMs = 0;
  #order = 0;
  /** The number of events before the current instant. */
  #countAtStep = 0;
  /** The number of events so far. Two runs of the same seed must agree on it. */
  count = 0;
  /** The time that {@link skip} has added to all clocks. {@link nowMs} does not include it. */
  skippedMs = 0;
  /** The callbacks that reschedule timers after a skip. */
  readonly onSkip = new Set<() => void>();

  get nowMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, run: () => void): void {
    this.#events.push({ atMs: this.#nowMs + Math.max(0, delayMs), order: this.#order++, run });
  }

  /** Advances all clocks at once, while messages and disk operations stay in flight. */
  skip(ms: number): void {
    this.skippedMs += ms;
    for (const reschedule of this.onSkip) reschedule();
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** Runs events until `untilMs`, or until `done` returns true between two events. */
  async run(untilMs: number, done: () => boolean = () => false): Promise<void> {
    while (!done()) {
      const next = this.#events.peek();
      if (next === undefined || next.atMs > untilMs) {
        this.#nowMs = Math.max(this.#nowMs, untilMs);
        return;
      }
      this.#events.pop();
      if (next.atMs > this.#nowMs) this.#countAtStep = this.count;
      assert(
        this.count - this.#countAtStep < EVENTS_AT_ONCE_MAX,
        'livelock: events follow each other, but no time passes',
      );
      this.#nowMs = next.atMs;
      this.count++;
      next.run();
      await settled();
    }
  }
}
