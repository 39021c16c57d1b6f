/** Memory of this process and of the machine. */

import { totalmem } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { measureMemory, runInNewContext } from 'node:vm';
import { resourceLimits } from 'node:worker_threads';
import type { Memory } from '../ports.ts';
import { cgroupMemoryBytes } from './cgroups.ts';
import { realMonotonicMs } from './real-timers.ts';
import { statistic } from './statistic.ts';
import { withoutWarnings } from './warning.ts';

/**
 * Returns an equal share for each of `loops` store threads, because resident pages cannot be attributed to a thread.
 */
export function nodeMemory(loops: number): Memory {
  const confined = process.constrainedMemory();
  // `constrainedMemory` ignores the parent cgroups, such as a systemd slice.
  const machine = Math.min(totalmem(), cgroupMemoryBytes());
  // Without a limit it is 0, or more than any machine has.
  const total = confined > 0 ? Math.min(confined, machine) : machine;
  const usedBytes = statistic(() => process.memoryUsage.rss() / loops, 0);
  return {
    totalBytes: Math.floor(total / loops),
    heapLimitBytes: Math.min(total, getHeapStatistics().heap_size_limit),
    heapFreeBytes: () =>
      Math.min(oldGenerationBytes() * FULL - getHeapStatistics().used_heap_size, (total / loops) * FULL - usedBytes()),
    usedBytes,
    collect(generation): void {
      collectGarbage(generation);
      if (generation === undefined && mayCollect()) releaseFreePages();
    },
    requestCollection,
    received,
    allowCollections,
    get isLimited(): boolean {
      return mayCollect() || total < totalmem() || /--max-(old-space|heap)-size/.test(nodeFlags());
    },
  };
}

/** V8 aborts shortly before its limit, when collections have become ineffective. */
const FULL = 0.92;
/** By default, the young generation is at most this part of the heap's limit. */
const YOUNG_SHARE_MAX = 3 / 35;

/** V8 reports only the sum of the limits of both generations, although the old one alone decides when the heap is full. */
function oldGenerationBytes(): number {
  const flags = nodeFlags();
  const mibOf = (space: string): number => Number(new RegExp(`.*--max-${space}-space-size=(\\d+)`).exec(flags)?.[1]);
  const limitMib = getHeapStatistics().heap_size_limit / 2 ** 20;
  const youngMib = 3 * mibOf('semi') || limitMib * YOUNG_SHARE_MAX;
  return Math.min(limitMib, mibOf('old') || resourceLimits.maxOldGenerationSizeMb || limitMib - youngMib) * 2 ** 20;
}

function nodeFlags(): string {
  return `${process.env['NODE_OPTIONS']} ${process.execArgv.join(' ')}`.replaceAll('_', '-');
}

let permissions = 0;

/**
 * Enables the routine collections of this thread, {@link received} and {@link collectBuffers}. They are off in an application,
 * because a forced minor collection finishes a concurrent marking of its whole heap in one pause.
 */
export function allowCollections(): Disposable {
  permissions++;
  return { [Symbol.dispose]: () => void permissions-- };
}

export function mayCollect(): boolean {
  return permissions > 0;
}

type Collect = (options?: { readonly type: 'minor' }) => void;

let collect: Collect | undefined;

/** Collects the garbage of the calling thread. */
export function collectGarbage(generation?: 'young'): void {
  collect ??= collector();
  if (generation === undefined) collect();
  // Another thread frees the buffers that a collection has found. The next collection waits for it.
  collect({ type: 'minor' });
}

let trim: (() => unknown) | undefined;

/**
 * Without `malloc_trim`, glibc releases only the top of its heap, and the free pages below stay resident. An application
 * keeps them, because their reuse would count as growth, and almost double the collections of its large heap.
 */
function releaseFreePages(): void {
  trim ??= trimmer();
  trim();
}

/** Returns a function that does nothing with another C library, or if the runtime has no FFI or forbids it. */
function trimmer(): () => unknown {
  try {
    const definitions = { malloc_trim: { arguments: ['u64'], return: 'i32' } } as const;
    const { functions } = withoutWarnings(() => process.getBuiltinModule('node:ffi').dlopen(null, definitions));
    return () => functions.malloc_trim(0n);
  } catch {
    return () => {};
  }
}

/** The heap of an embedded database with its garbage stays below this size. */
const SMALL_HEAP_BYTES = 128 * 1024 * 1024;

/**
 * V8 measures memory by collecting it. It waits for its next collection, or schedules a concurrent one within about twenty seconds.
 * The cost grows with the heap and the gain with the buffers, so an application with a large heap of its own is left alone.
 */
function requestCollection(): void {
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  if (heapBytes > Math.max(SMALL_HEAP_BYTES, bufferBytes)) return;
  try {
    withoutWarnings(() => measureMemory()).catch(() => {});
  } catch {
    // Bun and Deno do not implement the measurement.
  }
}

/** Leaves V8's flags as it found them. Returns a function that does nothing on a runtime without them, such as Bun. */
function collector(): Collect {
  try {
    const exposed = runInNewContext('this.gc') as Collect | undefined;
    if (exposed !== undefined) return exposed;
    setFlagsFromString('--expose-gc');
    const created = runInNewContext('gc') as Collect;
    setFlagsFromString('--no-expose-gc');
    return created;
  } catch {
    return () => {};
  }
}

/**
 * A ninth of the allocation that triggers a full GC. The margin is needed because much of the data is copied twice, into
 * messages and log entries, and because objects that are promoted to the old generation count against the same limit.
 */
const RECEIVED_BYTES = 3 * 1024 * 1024;
let receivedBytes = 0;

/**
 * HOT: records bytes received from a socket. Each chunk is a separate off-heap allocation, and V8 marks the whole heap
 * after about 28 MiB of those, which costs a busy store 50 ms of CPU time or more. Most chunks are garbage by then, and
 * a minor GC frees them in a millisecond.
 */
export function received(bytes: number): void {
  if (!mayCollect()) return;
  receivedBytes += bytes;
  if (receivedBytes < RECEIVED_BYTES) return;
  receivedBytes = 0;
  collectGarbage('young');
}

/** A flush of small values allocates less than this, so only large values cause collections. */
const BUFFER_GARBAGE_BYTES = 8 * 1024 * 1024;
/** A check takes a few microseconds, and a job cannot allocate that much in this time. */
const BUFFER_CHECK_MS = 2;
let checkedMs = 0;
let lowBufferBytes = Number.POSITIVE_INFINITY;
let hasLastingBuffers = false;

/** Limits {@link collectBuffers} to the young generation, because the calling thread fills a cache. */
export function expectLastingBuffers(): void {
  hasLastingBuffers = true;
}

/**
 * Collects the garbage of the calling thread if its buffers have grown. V8 would wait for 64 MiB of them, and glibc would
 * keep that much for the thread afterwards. The heap must be small, as that of a helper thread is.
 */
export function collectBuffers(): void {
  if (!mayCollect()) return;
  const nowMs = realMonotonicMs();
  if (nowMs - checkedMs < BUFFER_CHECK_MS) return;
  checkedMs = nowMs;
  const hasGrown = (): boolean => {
    const bytes = getHeapStatistics().external_memory;
    lowBufferBytes = Math.min(lowBufferBytes, bytes);
    return bytes > lowBufferBytes + BUFFER_GARBAGE_BYTES;
  };
  if (!hasGrown()) return;
  // The second collection waits until the buffers that the first has found are freed.
  collectGarbage('young');
  collectGarbage('young');
  if (!hasGrown()) return;
  if (!hasLastingBuffers) collectGarbage();
  lowBufferBytes = getHeapStatistics().external_memory;
}
