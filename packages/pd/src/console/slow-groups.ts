/** Groups slow requests by their type and by the stage in which they spent the most time. */
import type { SlowGroup, SlowRequest } from '@tessera/dashboard/api';

/** The number of requests that a group lists. */
const EXAMPLES = 10;
/** The longest stage is the cause only if it accounts for at least this fraction of the duration. */
const CAUSE_SHARE_MIN = 0.1;
const NO_STAGE = 'outside the measured stages';

/** Descriptions of the non-overlapping stages of a request. */
const STAGES: Readonly<Record<string, string>> = {
  latchWaitMs: 'latch wait (other requests on the same keys)',
  lockWaitMs: 'lock wait (another transaction)',
  throttleMs: 'flow control (compaction backlog)',
  proposeMs: 'propose wait (busy store)',
  commitMs: 'Raft replication',
  applyMs: 'applying to the storage engine',
  snapshotMs: 'snapshot wait (confirming the leader)',
  scheduleWaitMs: 'queued after other long reads',
  blockReadMs: 'disk reads',
  processMs: 'processing',
};

function causeOf({ details, durationMs }: SlowRequest): string {
  const ms = (stage: string): number => Number(details?.[stage]) || 0;
  const longest = Object.keys(STAGES).reduce((a, b) => (ms(b) > ms(a) ? b : a));
  if (ms(longest) === 0 || ms(longest) < CAUSE_SHARE_MIN * durationMs) return NO_STAGE;
  // Replication and the local sync run concurrently, so the disk is the cause only if the sync took about as long.
  const isDisk = longest === 'commitMs' && ms('persistMs') > 0.9 * ms('commitMs');
  return isDisk ? 'disk sync' : (STAGES[longest] ?? NO_STAGE);
}

/** `requests` must be sorted slowest first. The group with the largest total duration comes first. */
export function slowGroups(requests: readonly SlowRequest[]): SlowGroup[] {
  const byKind = Map.groupBy(requests, (request) => `${request.type} ${causeOf(request)}`);
  const groups = [...byKind.values()].map((members): SlowGroup => {
    const slowest = members[0] as SlowRequest;
    return {
      type: slowest.type,
      cause: causeOf(slowest),
      count: members.length,
      totalMs: members.reduce((sum, { durationMs }) => sum + durationMs, 0),
      medianMs: (members[members.length >> 1] as SlowRequest).durationMs,
      maxMs: slowest.durationMs,
      lastMs: members.reduce((last, { time }) => Math.max(last, time), 0),
      storeIds: [...new Set(members.map(({ storeId }) => storeId))].sort((a, b) => a - b),
      slowest: members.slice(0, EXAMPLES),
    };
  });
  return groups.sort((a, b) => b.totalMs - a.totalMs);
}
