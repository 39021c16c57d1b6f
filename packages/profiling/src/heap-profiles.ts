/**
 * Heap profiles that name the holders of buffers. Most of a server's memory is in array buffers, for which V8 records no
 * stacks. The memory budget and the caches know who holds them, so their figures become frames of the event loop's profile.
 */
import { BUFFERS_FRAME, type CallNode, LOOP_THREAD, type Profiler, type ThreadProfile } from '@tessera/env';

/** Returns the memory that each cache holds and that each kind of work has reserved. */
export type MemoryHolders = () => readonly (readonly [name: string, bytes: number])[];

function frame(name: string, self: number, children: readonly CallNode[] = []): CallNode {
  return { name, file: '', line: 0, self, children };
}

export class HeapProfiles {
  readonly #profiler: Profiler;
  readonly #holders: MemoryHolders;

  constructor(profiler: Profiler, holders: MemoryHolders = () => []) {
    this.#profiler = profiler;
    this.#holders = holders;
  }

  /** Returns the profiles of all threads. See `Profiler.heap` for the cost. */
  async withStacks(): Promise<readonly ThreadProfile[]> {
    const sampled = this.#profiler.heap();
    const buffers = this.#buffers();
    return (await sampled).map((profile) => {
      if (profile.thread !== LOOP_THREAD) return profile;
      const objects = profile.root.children.filter(({ name }) => name !== BUFFERS_FRAME);
      return { ...profile, root: { ...profile.root, children: [...objects, buffers] } };
    });
  }

  /** Returns a profile of the event loop that needs no pause. All objects, including garbage, are in one frame. */
  withoutStacks(): readonly ThreadProfile[] {
    const root = frame('(root)', 0, [frame('(objects)', this.#profiler.heapBytes), this.#buffers()]);
    return [{ thread: LOOP_THREAD, root, sampleMs: 0 }];
  }

  #buffers(): CallNode {
    const held = this.#holders().map(([name, bytes]) => frame(name, Math.round(bytes)));
    const rest = frame(
      '(pools and garbage)',
      held.reduce((left, { self }) => left - self, this.#profiler.bufferBytes),
    );
    return frame(
      BUFFERS_FRAME,
      0,
      [...held, rest].filter(({ self }) => self > 0),
    );
  }
}
