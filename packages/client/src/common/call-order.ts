/**
 * Makes the calls of one client on the same key take effect in the order in which they were made, although each is a
 * transaction of its own. A read waits for the earlier writes of its keys, and a write for all earlier calls on them.
 * A call waits only for earlier calls, so there is no deadlock.
 */
import { latin1 } from '@tessera/base';
import { type Clock, orAborted } from '@tessera/env';
import { AbortedError, DeadlineExceededError, UndeterminedError } from './errors.ts';

/** The keys of a call. They are computed only if another call overlaps with it. */
export type CallKeys = () => Iterable<Uint8Array>;

interface Call {
  readonly kind: 'read' | 'write';
  readonly keys: CallKeys;
  names: readonly string[];
  /** Exists if a later call waits. It resolves to whether this call failed because the database was unavailable. */
  done: { readonly promise: Promise<boolean>; resolve(wasUnavailable: boolean): void } | undefined;
}

/** The last pending write of a key, and the pending reads that were called after it. */
interface KeyCalls {
  write: Call | undefined;
  readonly reads: Set<Call>;
}

const NONE: readonly never[] = [];

export class CallOrder {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #byKey = new Map<string, KeyCalls>();
  /** The pending calls that are not in `#byKey`: one write, or any number of reads. */
  readonly #unlisted = new Set<Call>();
  #writes = 0;

  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  get hasWrites(): boolean {
    return this.#writes > 0;
  }

  /** Runs `work` after the earlier calls on its keys. If there are none, it starts before this method returns. */
  async run<T>(kind: Call['kind'], keys: CallKeys, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const call: Call = { kind, keys, names: NONE, done: undefined };
    const earlier = this.#enter(call);
    let predecessors = earlier.length === 0 ? undefined : Promise.all(earlier);
    let isUnavailable = false;
    try {
      if (predecessors !== undefined) await this.#wait(predecessors, signal);
      predecessors = undefined;
      return await work();
    } catch (error) {
      isUnavailable = error instanceof DeadlineExceededError || error instanceof UndeterminedError;
      throw error;
    } finally {
      if (predecessors === undefined) this.#leave(call, isUnavailable);
      // An aborted call keeps its position, so that later calls do not overtake the earlier ones.
      else void predecessors.then((failures) => this.#leave(call, failures.includes(true)));
    }
  }

  /** During an outage, queued calls fail together instead of waiting for one timeout each. */
  async #wait(predecessors: Promise<boolean[]>, signal: AbortSignal | undefined): Promise<void> {
    const sinceMs = this.#clock.monotonicMs();
    const failures = await orAborted(predecessors, signal).catch((cause: unknown) => {
      throw new AbortedError('the call was aborted while it waited for an earlier call on the same key', { cause });
    });
    if (failures.includes(true) && this.#clock.monotonicMs() - sinceMs >= this.#timeoutMs) {
      throw new DeadlineExceededError(
        `timed out after waiting ${this.#timeoutMs} ms for earlier calls on the same key`,
      );
    }
  }

  #enter(call: Call): readonly Promise<boolean>[] {
    let earlier: readonly Promise<boolean>[] = NONE;
    if (this.#writes === 0 && (call.kind === 'read' || this.#unlisted.size + this.#byKey.size === 0)) {
      this.#unlisted.add(call);
    } else {
      for (const other of this.#unlisted) this.#list(other);
      this.#unlisted.clear();
      earlier = Array.from(this.#list(call), (other) => (other.done ??= Promise.withResolvers()).promise);
    }
    if (call.kind === 'write') this.#writes++;
    return earlier;
  }

  /** Adds a call to `#byKey`, and returns the calls that it must wait for. */
  #list(call: Call): Set<Call> {
    const earlier = new Set<Call>();
    call.names = Array.from(call.keys(), (key) => latin1(key));
    for (const name of call.names) {
      const calls = this.#byKey.get(name) ?? { write: undefined, reads: new Set() };
      this.#byKey.set(name, calls);
      if (calls.write !== undefined && calls.write !== call) earlier.add(calls.write);
      if (call.kind === 'read') calls.reads.add(call);
      else {
        for (const read of calls.reads) earlier.add(read);
        calls.reads.clear();
        calls.write = call;
      }
    }
    return earlier;
  }

  #leave(call: Call, isUnavailable: boolean): void {
    if (call.kind === 'write') this.#writes--;
    this.#unlisted.delete(call);
    for (const name of call.names) {
      const calls = this.#byKey.get(name);
      if (calls === undefined) continue;
      if (calls.write === call) calls.write = undefined;
      calls.reads.delete(call);
      if (calls.write === undefined && calls.reads.size === 0) this.#byKey.delete(name);
    }
    call.done?.resolve(isUnavailable);
  }
}
