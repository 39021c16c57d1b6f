/** The state that a server or client shares with its connections: limits, memory, deadlines and deferred flushes. */
import type { Logger } from '@tessera/base';
import { type Clock, DeadlineWheel, type MemoryShare, type Tasks } from '@tessera/env';
import { BufferedBytes, DEFAULT_LIMITS } from './limits.ts';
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
  readonly memory: BufferedBytes;
  readonly wheel: DeadlineWheel;
  /** Calls `runDeferred` at the end of this event-loop iteration. */
  runLater(connection: DeferredWork): void;
  /** Called when a connection holds memory that only its peer can free, by reading or by sending. */
  dependsOnPeer?(): void;
}

export interface HostOptions {
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly limits?: Partial<Limits> | undefined;
  readonly unsent?: MemoryShare | undefined;
}

export class Host implements ConnectionHost {
  readonly clock: Clock;
  readonly log: Logger;
  readonly limits: Limits;
  readonly memory: BufferedBytes;
  readonly wheel: DeadlineWheel;
  readonly #tasks: Tasks;
  #due: DeferredWork[] = [];
  readonly #runDue = (): void => {
    const due = this.#due;
    this.#due = [];
    for (const connection of due) connection.runDeferred();
  };

  constructor(options: HostOptions) {
    this.clock = options.clock;
    this.log = options.log;
    this.#tasks = options.tasks;
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.memory = new BufferedBytes(this.limits.totalBufferBytes, options.unsent);
    this.wheel = new DeadlineWheel(options.clock);
  }

  runLater(connection: DeferredWork): void {
    if (this.#due.push(connection) === 1) this.#tasks.defer(this.#runDue);
  }
}
