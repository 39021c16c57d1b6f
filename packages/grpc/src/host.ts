/** The state that a server or client shares with its connections: limits, memory, deadlines and deferred flushes. */
import type { Logger } from '@tessera/base';
import { type Clock, DeadlineWheel, type Tasks } from '@tessera/env';
import { DEFAULT_LIMITS, MemoryBudget } from './limits.ts';
import type { Limits } from './types.ts';

/** A connection with work to do at the end of the event-loop iteration. */
export interface DeferredWork {
  runDeferred(): void;
}

/** The state that the connections of one server or client share. */
export interface ConnectionHost {
  readonly clock: Clock;
  readonly log: Logger;
  readonly limits: Limits;
  readonly memory: MemoryBudget;
  readonly wheel: DeadlineWheel;
  /** Calls `runDeferred` at the end of this event-loop iteration. */
  runLater(connection: DeferredWork): void;
}

export class Host implements ConnectionHost {
  readonly clock: Clock;
  readonly log: Logger;
  readonly limits: Limits;
  readonly memory: MemoryBudget;
  readonly wheel: DeadlineWheel;
  readonly #tasks: Tasks;
  #due: DeferredWork[] = [];
  readonly #runDue = (): void => {
    const due = this.#due;
    this.#due = [];
    for (const connection of due) connection.runDeferred();
  };

  constructor(options: { clock: Clock; tasks: Tasks; log: Logger; limits?: Partial<Limits> | undefined }) {
    this.clock = options.clock;
    this.log = options.log;
    this.#tasks = options.tasks;
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.memory = new MemoryBudget(this.limits.totalBufferBytes);
    this.wheel = new DeadlineWheel(options.clock);
  }

  runLater(connection: DeferredWork): void {
    if (this.#due.push(connection) === 1) this.#tasks.defer(this.#runDue);
  }
}
