/**
 * What range deletions mean for the restore of a log. A range deletion destroys all versions and writes none, so a log has
 * a copy of its record. The restore deletes the range, and skips the changes that it destroyed.
 */
import { assert, clip, gapsOf, type KeyRange, overlapping, unionOf } from '@tessera/base';
import { laterTs, TS_MAX } from '@tessera/codec/timestamp';
import { type DeletedRange, lastDeletions, supersededAt } from './deletion-order.ts';
import { type RangeDeletion, uncertainAfter } from './range-records.ts';

export interface LogDeletionPlan {
  /** The ranges to delete from the restored backup before the log is applied. */
  readonly toDelete: readonly KeyRange[];
  /** Sorted, disjoint ranges, in which the logged changes up to `ts` were destroyed. */
  readonly destroyed: readonly DeletedRange[];
}

/** The times strictly between `after` and `until` cannot be restored because of the deletion. */
export interface UncertainTimes {
  readonly deletion: RangeDeletion;
  readonly after: bigint;
  readonly until: bigint;
}

/** Returns the times that a restore from the backup timestamp `from` cannot reach with these logged deletions. */
export function uncertainTimes(deletions: readonly RangeDeletion[], from: bigint): UncertainTimes[] {
  const superseded = supersededAt(deletions);
  return deletions.flatMap((deletion) => {
    const after = uncertainAfter(deletion);
    if (after === undefined || deletion.endTs <= from) return [];
    const until = deletion.completed ? deletion.ts : (superseded.get(deletion) ?? TS_MAX);
    return [{ deletion, after: laterTs(after, from), until }];
  });
}

/** Plans a log restore of `range` from the backup timestamp `from` to `to`. All keys are those of the source cluster. */
export function planDeletions(
  logged: readonly RangeDeletion[],
  range: KeyRange,
  from: bigint,
  to: bigint,
): ({ readonly kind: 'plan' } & LogDeletionPlan) | ({ readonly kind: 'uncertain' } & UncertainTimes) {
  assert(from <= to, 'a restore does not end before its backup');
  const deletions = clip(logged, range);
  const uncertain = uncertainTimes(deletions, from).find(({ after, until }) => after < to && to < until);
  if (uncertain !== undefined) return { kind: 'uncertain', ...uncertain };
  const applied = deletions.filter(({ completed, ts }) => completed && ts <= to);
  // Deletions before `from` count too: raw keys are applied from slightly before the backup timestamp.
  const destroyed = lastDeletions(applied);
  return { kind: 'plan', toDelete: unionOf(applied.filter(({ endTs }) => endTs > from)), destroyed };
}

/** Divides `range` into parts, each with the timestamp up to which its changes must be skipped, or 0. */
export function splitByDeletions(range: KeyRange, destroyed: readonly DeletedRange[]): DeletedRange[] {
  const inside = clip(overlapping(destroyed, range), range);
  return [...inside, ...gapsOf(range, inside).map((part) => ({ ...part, ts: 0n }))];
}
