/**
 * A store's part in deadlock detection. The store that leads the first region is the detector leader and holds the
 * wait-for graph. Other stores report their lock waits to it and are notified when a wait closes a cycle.
 */
import { Hook } from '@tessera/base';
import type { Clock } from '@tessera/env';
import * as deadlock from '@tessera/proto/deadlock';
import { WaitForGraph } from './wait-for-graph.ts';

/** The connection to the detector leader. Messages may be lost, because lock waits time out anyway. */
export interface DetectorLink {
  send(request: deadlock.DeadlockRequestInit): void;
}

const { Detect, CleanUpWaitFor, CleanUp } = deadlock.DeadlockRequestType;

export class DeadlockDetector {
  /** Set once when the store is assembled. Without it, only the detector leader detects deadlocks. */
  link: DetectorLink | undefined;
  /** Called when a wait on this store has closed a cycle. */
  found: (response: deadlock.DeadlockResponseInit) => void = () => {};
  /** Called with the duration of each cycle search. */
  readonly searched = new Hook<(durationMs: number) => void>();
  readonly #clock: Clock;
  readonly #graph: WaitForGraph;
  #leads = false;

  constructor(clock: Clock, ttlMs: number) {
    this.#clock = clock;
    this.#graph = new WaitForGraph(ttlMs);
  }

  set ttlMs(ttlMs: number) {
    this.#graph.ttlMs = ttlMs;
  }

  get leads(): boolean {
    return this.#leads;
  }

  get size(): number {
    return this.#graph.size;
  }

  /** A new leader starts with an empty graph. Waiting requests are either reported again or time out. */
  set leads(leads: boolean) {
    if (leads !== this.#leads) this.#graph.clear();
    this.#leads = leads;
  }

  detect(entry: deadlock.WaitForEntry): void {
    if (!this.#leads) {
      this.link?.send({ tp: Detect, entry });
      return;
    }
    const response = this.#detect(entry);
    if (response !== undefined) this.found(response);
  }

  cleanUpWaitFor(entry: deadlock.WaitForEntry): void {
    if (this.#leads) this.#graph.cleanUpWaitFor(entry.txn, entry.waitForTxn, entry.keyHash);
    else this.link?.send({ tp: CleanUpWaitFor, entry });
  }

  cleanUp(txn: bigint): void {
    if (this.#leads) this.#graph.cleanUp(txn);
    else this.link?.send({ tp: CleanUp, entry: { txn } });
  }

  /** Handles a request from any store, including this one. Returns the response for the sender, if there is one. */
  handle({ tp, entry }: deadlock.DeadlockRequest): deadlock.DeadlockResponseInit | undefined {
    if (!this.#leads || entry === undefined) return undefined;
    if (tp === CleanUpWaitFor) {
      this.#graph.cleanUpWaitFor(entry.txn, entry.waitForTxn, entry.keyHash);
    } else if (tp === CleanUp) {
      this.#graph.cleanUp(entry.txn);
    } else if (tp === Detect) {
      return this.#detect(ownedEntry(entry));
    }
    return undefined;
  }

  #detect(entry: deadlock.WaitForEntry): deadlock.DeadlockResponseInit | undefined {
    const nowMs = this.#clock.monotonicMs();
    const cycle = this.#graph.detect(entry, nowMs);
    this.searched.current?.(this.#clock.monotonicMs() - nowMs);
    if (cycle === undefined) return undefined;
    return { entry, deadlockKeyHash: cycle.keyHash, deadlockKey: cycle.key, waitChain: cycle.chain };
  }

  /** Returns the waits of the whole cluster on the detector leader, and an empty list on other stores. */
  entries(): deadlock.WaitForEntryInit[] {
    return this.#leads ? this.#graph.entries() : [];
  }
}

/** Copies the entry's bytes, because the graph outlives the message that carried them. */
function ownedEntry(entry: deadlock.WaitForEntry): deadlock.WaitForEntry {
  return Object.assign(new deadlock.WaitForEntry(), entry, {
    key: entry.key.slice(),
    resourceGroupTag: entry.resourceGroupTag.slice(),
  });
}
