/** Turns the findings in the history records (`@tessera/history`) into errors and warnings that say what to do. */
import { type KeyRange, unreachable } from '@tessera/base';
import type { Client } from '@tessera/client';
import {
  forkOf,
  forkText,
  HistoryRecords,
  isInGap,
  type LogDeletionPlan,
  type Obstacle,
  obstacleToPastState,
  obstacleToSnapshot,
  type Position,
  planDeletions,
  type RangeDeletion,
  type Restart,
} from '@tessera/history';
import { BackupError } from './backup-error.ts';
import { describeRange, timestampText } from './describe.ts';

/** The cluster cannot supply the state at a timestamp. A later timestamp may work. */
export class SnapshotLostError extends BackupError {
  constructor(message: string) {
    super('Backup:Refused', message);
  }
}

interface Texts {
  /** What cannot be done, up to the word "timestamp". */
  readonly what: string;
  readonly advice: string;
}

/** Rejects if a read of `range` at `ts` would omit keys. */
export async function checkSnapshot({ pd }: Client, range: KeyRange, ts: bigint, texts: Texts): Promise<void> {
  throwIfFound(await obstacleToSnapshot(new HistoryRecords(pd), range, ts), ts, texts);
}

/** Like {@link checkSnapshot}, but also rejects if the snapshot differs from what the database had at the time. */
export async function checkPastState({ pd }: Client, range: KeyRange, ts: bigint, texts: Texts): Promise<void> {
  throwIfFound(await obstacleToPastState(new HistoryRecords(pd), range, ts), ts, texts);
}

function throwIfFound(obstacle: Obstacle | undefined, ts: bigint, { what, advice }: Texts): void {
  if (obstacle !== undefined)
    throw new SnapshotLostError(`${what} timestamp ${ts}: ${describeObstacle(obstacle)}. ${advice}`);
}

function describeObstacle(obstacle: Obstacle): string {
  switch (obstacle.kind) {
    case 'missing-history':
      return `the database was restored or copied without its history before ${timestampText(obstacle.startTs)}`;
    case 'deletion': {
      const { last, count } = obstacle;
      const verb = last.completed ? 'destroyed' : 'may have destroyed';
      const more = count > 1 ? ` (${count} range deletions in total)` : '';
      return `the ${describeDeletion(last)} ${verb} all earlier versions of these keys${more}`;
    }
    case 'fork':
      return `it is on another timeline, because ${describeFork(obstacle.restart)}`;
    case 'ingestion': {
      const where = `in ${describeRange(obstacle.last)} at ${timestampText(obstacle.last.ts)}`;
      return `an import or a restore has since added keys with earlier timestamps, most recently ${where}`;
    }
    default:
      return unreachable(obstacle);
  }
}

function describeDeletion(deletion: RangeDeletion): string {
  return `range deletion of ${describeRange(deletion)} at ${timestampText(deletion.ts)}`;
}

export function describeFork(restart: Restart): string {
  return `${forkText(restart)} at ${timestampText(restart.gapEndTs)}`;
}

/** Like {@link planDeletions}, but throws if a range deletion makes the result uncertain. */
export function planLogDeletions(
  logged: readonly RangeDeletion[],
  range: KeyRange,
  from: bigint,
  to: bigint,
): LogDeletionPlan {
  const result = planDeletions(logged, range, from, to);
  if (result.kind === 'plan') return result;
  const { deletion, after } = result;
  const problem = deletion.completed
    ? `destroyed changes that the log had not stored yet. Restore to ${after} or earlier, or to ${deletion.ts} or later`
    : `has an unknown outcome. Restore to ${after} or earlier, or from a full backup taken after ${deletion.endTs}`;
  throw new BackupError(
    'Backup:Refused',
    `cannot restore to timestamp ${to}: the ${describeDeletion(deletion)} ${problem}.`,
  );
}

/** A time at which the cluster was stopped cannot be distinguished from one that a fork has undone. */
export async function warnOfDowntime({ pd }: Client, ts: bigint): Promise<string[]> {
  const restart = (await new HistoryRecords(pd).restartsSince(ts)).find((one) => isInGap(one, ts));
  if (restart === undefined) return [];
  const text = 'the database was stopped at that time, or has since been put back to an earlier copy';
  return [`${text}, so this is its state as of ${timestampText(restart.gapStartTs)}`];
}

/** Rejects if `later`, which has the restarts up to its timeline marker, does not continue the timeline of `earlier`. */
export function checkSameTimeline(
  { restarts, markTs }: { readonly restarts: readonly Restart[]; readonly markTs: bigint },
  position: Position,
  earlier: string,
  later: string,
): void {
  const fork = forkOf(restarts, position, markTs);
  if (fork === undefined) return;
  const text = `${earlier} is on another timeline than ${later}, because ${describeFork(fork)}`;
  throw new BackupError('Backup:Refused', `${text}. Use a full backup that was taken since then`);
}
