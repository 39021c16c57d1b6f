/**
 * Builds the spans of a request from its recorded stage times, in execution order:
 *
 *   read    snapshot -> schedule -> disk -> read
 *   write   latch -> snapshot -> disk -> process -> lock -> throttle -> propose -> commit -> apply -> answer
 *
 * `persist` runs concurrently with `commit`. Stages that took no time are omitted. The spans are laid out
 * consecutively, so a stage that ran in several slices appears as one span.
 */
import type { WorkTimes } from '@tessera/storage';

export interface TracePart {
  readonly name: string;
  /** The offset from the request's arrival. */
  readonly beginMs: number;
  readonly durationMs: number;
}

export function partsOf(times: WorkTimes | undefined, elapsedMs: number): TracePart[] {
  const parts: TracePart[] = [];
  let atMs = 0;
  const add = (name: string, durationMs: number): void => {
    if (durationMs <= 0) return;
    parts.push({ name, beginMs: atMs, durationMs });
    atMs += durationMs;
  };
  if (times !== undefined) {
    add('latch', times.latchWaitMs);
    add('snapshot', times.snapshotMs);
    add('schedule', times.scheduleWaitMs);
    add('disk', times.blockReadMs);
  }
  // A read is still being processed when its response is built.
  if (times === undefined || times.startedMs >= 0) {
    add('read', elapsedMs - atMs);
    return parts;
  }
  const { processMs, lockWaitMs, throttleMs, proposeMs, persistMs, commitMs, applyMs } = times;
  add('process', processMs);
  add('lock', lockWaitMs);
  add('throttle', throttleMs);
  add('propose', proposeMs);
  if (persistMs > 0) parts.push({ name: 'persist', beginMs: atMs, durationMs: persistMs });
  add('commit', commitMs);
  add('apply', applyMs);
  add('answer', elapsedMs - atMs);
  return parts;
}
