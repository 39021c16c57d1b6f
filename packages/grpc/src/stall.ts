/**
 * Detects clients that hold a server's memory without making progress: they do not read their responses, or do not
 * finish their requests. They may do so for as long as nothing else needs that memory.
 */
import type { ServerMemory } from './server-memory.ts';

export const STALL_CHECK_MS = 500;
/**
 * A client has stalled after three seconds, which is longer than a pause for its garbage collector. Counting checks
 * instead of time keeps a pause of the server from counting against its clients.
 */
const STALL_CHECKS = 6;

/** Whether other work waits for the memory of unread responses, and of incomplete requests. */
export interface MemoryNeeds {
  readonly responses: boolean;
  readonly requests: boolean;
}

export function memoryNeeds({ responses, largeRequests }: ServerMemory): MemoryNeeds {
  const { budget } = responses;
  return {
    responses: responses.waiting > 0 || (budget.isContended && responses.usedBytes > budget.commonBytes / 4),
    requests: largeRequests.waiting > 0 || responses.waiting > 0,
  };
}

export class Stall {
  #movedBytes = 0;
  #checks = 0;

  /** Call it every {@link STALL_CHECK_MS} with the total bytes transferred. Returns whether the client has stalled. */
  check(holdsMemory: boolean, movedBytes: number): boolean {
    this.#checks = holdsMemory && movedBytes === this.#movedBytes ? this.#checks + 1 : 0;
    this.#movedBytes = movedBytes;
    return this.isStalled;
  }

  get isStalled(): boolean {
    return this.#checks >= STALL_CHECKS;
  }
}
