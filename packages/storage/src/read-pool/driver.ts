/** Code shared by the raw and transactional command drivers: their ports, deadline checks and early rejections. */
import type { Logger } from '@tessera/base';
import type { Clock, Tasks } from '@tessera/env';
import type { kvrpcpb } from '../common/messages.ts';
import type { RaftKv, ReadGrant, RegionError, RegionSnapshot } from '../common/raft-kv.ts';
import { continueRequest, noteSnapshot, type Reply } from '../common/reply.ts';
import type { ReadPool } from './read-pool.ts';

export interface DriverOptions {
  readonly kv: RaftKv;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
  /** The pool for long reads. If absent, the driver creates its own. */
  readonly readPool?: ReadPool | undefined;
}

export interface RegionErrorResponse {
  readonly regionError?: RegionError | undefined;
}

/** Returns whether the request has exceeded its `max_execution_duration_ms`. 0 means no deadline. */
export function isLate(context: kvrpcpb.Context | undefined, receivedMs: number, clock: Clock): boolean {
  const limitMs = context?.maxExecutionDurationMs ?? 0;
  return limitMs > 0 && clock.monotonicMs() - receivedMs >= limitMs;
}

/** Responds with the region error, or calls `run` once leadership has been confirmed. */
export function rejectOrWait(
  grant: Exclude<ReadGrant, RegionSnapshot>,
  reply: Reply<RegionErrorResponse>,
  clock: Clock,
  run: (region: RegionSnapshot) => void,
): void {
  if (grant.kind === 'refused') {
    reply.done({ regionError: grant.error });
    return;
  }
  const beganMs = clock.monotonicMs();
  grant.onReady((ready) => {
    noteSnapshot(reply.work, grant, beganMs, clock.monotonicMs());
    if (ready.kind === 'refused') reply.done({ regionError: ready.error });
    else continueRequest(reply, () => run(ready));
  });
}
