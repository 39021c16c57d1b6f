/**
 * The steps of a long request, and their class of work. As in TiKV's multi-level read pool, a request starts at level 0
 * and is demoted as its transaction accumulates time, so short requests overtake long ones. `CommandPri` High is never
 * demoted, and Low has a level of its own.
 */
import type { Clock, WorkClass } from '@tessera/env';
import { kvrpcpb } from '../common/messages.ts';

const LEVEL_WEIGHTS = [20, 4, 1, 0.5] as const;
/** The accumulated time at which a request is demoted to level 1, and to level 2. */
const SINKS_AT_MS = [5, 100] as const;

/** Divides a class of work into the levels. */
export function levelsOf(work: WorkClass): readonly WorkClass[] {
  return LEVEL_WEIGHTS.map((weight) => work.subclass(weight));
}

/** The time used by all requests of one query, since a client may split a long query into many requests. */
export interface UsedTime {
  usedMs: number;
}

/** The requests that share levels: those of one resource group and priority, or all if there are no groups. */
export interface StepOwner {
  readonly levels: readonly WorkClass[];
  /** Called after each step. `isOffLoop` is set if it ran on another thread. */
  took(ms: number, isOffLoop: boolean): void;
}

export class Steps {
  readonly #step: () => void;
  readonly #clock: Clock;
  readonly #priority: number;
  readonly #query: UsedTime;
  readonly #owner: StepOwner;
  #usedMs = 0;
  #startedMs = 0;
  #isRunning = false;

  /** `step` executes one step, and queues the next if there is more to do. `priority` is a `CommandPri`. */
  constructor(step: () => void, clock: Clock, priority: number, query: UsedTime, owner: StepOwner) {
    this.#step = step;
    this.#clock = clock;
    this.#priority = priority;
    this.#query = query;
    this.#owner = owner;
  }

  get level(): number {
    if (this.#priority === kvrpcpb.CommandPri.High) return 0;
    if (this.#priority === kvrpcpb.CommandPri.Low) return LEVEL_WEIGHTS.length - 1;
    const { usedMs } = this.#query;
    return usedMs < SINKS_AT_MS[0] ? 0 : usedMs < SINKS_AT_MS[1] ? 1 : 2;
  }

  /** Whether the request's query has used enough time for the last demotion. */
  get hasRunLong(): boolean {
    return this.#query.usedMs >= SINKS_AT_MS[1];
  }

  get work(): WorkClass {
    return this.#owner.levels[this.level] as WorkClass;
  }

  /** The start time of the current step, and the time used by the earlier steps. */
  get times(): { readonly startedMs: number; readonly processMs: number } {
    return { startedMs: this.#startedMs, processMs: this.#usedMs };
  }

  enqueue(position?: 'first'): void {
    this.work.enqueue(this.run, position);
  }

  runOrEnqueue(position?: 'first'): void {
    if (this.work.mayRun()) this.run();
    else this.enqueue(position);
  }

  /** Continues after a disk load: at once, or ahead of its class, because the loaded blocks are pinned. */
  resume(): void {
    this.runOrEnqueue('first');
  }

  readonly run = (): void => {
    this.#startedMs = this.#clock.monotonicMs();
    this.#isRunning = true;
    this.#step();
    this.endStep();
  };

  /** Accounts for the current step. A step may call this early, so that its time counts for the level of the next. */
  endStep(): void {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    this.charge(this.#clock.monotonicMs() - this.#startedMs);
  }

  /** Records time that the request has used, on any thread. */
  charge(tookMs: number, isOffLoop = false): void {
    this.#usedMs += tookMs;
    this.#query.usedMs += tookMs;
    this.#owner.took(tookMs, isOffLoop);
  }
}
