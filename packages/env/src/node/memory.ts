/** Memory of this process and of the machine. */
import { totalmem } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Memory } from '../ports.ts';

/** The share of one of `loops` threads that each run a store: nobody can say which of them has a page. */
export function nodeMemory(loops: number): Memory {
  const confined = process.constrainedMemory();
  const machine = totalmem();
  // Without a limit it is 0, or more than any machine has.
  const total = confined > 0 ? Math.min(confined, machine) : machine;
  return {
    totalBytes: Math.floor(total / loops),
    usedBytes: () => process.memoryUsage.rss() / loops,
    collect: () => {
      collect ??= collector();
      collect();
    },
    received,
  };
}

type Collect = (options?: { readonly type: 'minor' }) => void;

let collect: Collect | undefined;

function collector(): Collect {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as Collect;
}

/** An eighth of what makes the runtime mark its whole heap: much of it is copied twice, into messages and entries, and it is counted as free a collection later. */
const RECEIVED_BYTES = 8 * 1024 * 1024;
let receivedBytes = 0;

/**
 * HOT: so many bytes came from a socket. They lie outside of the heap, in memory of their own for each chunk, and the runtime marks all of the heap
 * whenever some 64 MiB of such memory were asked for: 50 ms of CPU and more for a store that is sent much. Most of them are garbage by then, which a
 * look through the young objects alone finds in a millisecond.
 */
export function received(bytes: number): void {
  receivedBytes += bytes;
  if (receivedBytes < RECEIVED_BYTES) return;
  receivedBytes = 0;
  collect ??= collector();
  collect({ type: 'minor' });
}
