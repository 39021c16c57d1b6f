/**
 * Computes the times that the storage of a schedule can restore. A time is restorable if any full backup reaches it, as
 * a restore tries them all (`catalog.ts`). `damageAfter` and `gapsAfter` list every reason for which one does not.
 *
 *   full backups   A          B          C
 *   log            -------x------------------>     x: a corrupt file, or a range deletion with an unknown outcome
 *   restorable     [------)   [-------------->
 */

import { laterTs, physicalMsOf } from '@tessera/codec';
import type { Tasks } from '@tessera/env';
import { forkOf, uncertainTimes } from '@tessera/history';
import { allRawKeys } from '../common/inventory.ts';
import { positionOf } from '../format/manifest.ts';
import { flawsWithin } from '../log/log-manifest.ts';
import { extentsIn, partsWithin, spanOf } from '../log/log-span.ts';
import { NEVER } from '../log/lost-flushes.ts';
import { type FullBackup, logAfter, type Survey, type SurveyedLog } from './catalog.ts';
import type { RestorableInterval } from './status.ts';

/** The timestamps from `from` to `to`, inclusive. */
interface Times {
  readonly from: bigint;
  readonly to: bigint;
}

/** The times that a restore from one full backup cannot reach. */
export interface Gap extends Times {
  /** If the cause is damage, the file or folder that is missing or corrupt, relative to the schedule's storage. */
  readonly file?: string;
}

export interface Restorable {
  /** Sorted and disjoint. The last one has no end if it grows with the running log. */
  readonly intervals: readonly RestorableInterval[];
  /** The gaps that damage has caused. */
  readonly gaps: readonly Gap[];
}

/**
 * `corrupt` has the SST files and log data files that are known to be missing or corrupt. This runs on the event loop that
 * issues timestamps, so it yields after each pass over the log.
 */
export async function restorableTimes(
  tasks: Tasks,
  catalog: Survey,
  corrupt: ReadonlySet<string>,
  runningLog: string,
): Promise<Restorable> {
  const pause = (): Promise<void> => tasks.background.yield();
  let reached: Times[] = [];
  const gaps: Gap[] = [];
  for (const full of catalog.fulls.filter(({ isExpired }) => !isExpired)) {
    const log = logAfter(catalog, full);
    if (log === undefined) continue;
    const own = [...(await damageAfter(full, log, corrupt, pause)), ...gapsAfter(full, log)];
    // Raw keys may have been copied at any time until the backup finished.
    const all = { from: full.finishedTs, to: log.name === runningLog ? NEVER : log.manifest.checkpoint };
    reached = unionOf([...reached, ...without(all, own)]);
    gaps.push(...own.filter(({ file }) => file !== undefined));
    await pause();
  }
  const intervals = reached.map(({ from, to }) => ({
    fromMs: physicalMsOf(from) + 1,
    toMs: to === NEVER ? undefined : physicalMsOf(to),
  }));
  return { intervals: intervals.filter(({ fromMs, toMs = fromMs }) => fromMs <= toMs), gaps };
}

function gapsAfter(full: FullBackup, log: SurveyedLog): Gap[] {
  const { flushes, restarts, checkpoint, withdrawal } = log.manifest;
  const deletions = flushes.flatMap((flush) => flush.deletions);
  const fork = forkOf(restarts, positionOf(full), checkpoint);
  return [
    ...(withdrawal === undefined ? [] : [{ from: withdrawal.afterTs + 1n, to: NEVER }]),
    ...uncertainTimes(deletions, full.endVersion).map(({ after, until }) => ({
      from: after + 1n,
      to: until === NEVER ? NEVER : until - 1n,
    })),
    ...(fork === undefined ? [] : [{ from: fork.gapEndTs, to: NEVER }]),
  ];
}

async function damageAfter(
  full: FullBackup,
  log: SurveyedLog,
  corrupt: ReadonlySet<string>,
  pause: () => Promise<void>,
): Promise<Gap[]> {
  const sst = full.sstFiles.find(({ name }) => corrupt.has(name));
  if (sst !== undefined) return [{ from: 0n, to: NEVER, file: sst.name }];
  const { manifest } = log;
  const from = full.endVersion;
  /** Selects files as the plan of a restore does (`chainOf`). A later target needs all files of an earlier one. */
  const neededUpTo = (to: bigint): string | undefined => {
    for (const isRaw of full.apiVersion === 2 ? [false, true] : [false]) {
      const span = spanOf(manifest, from, to, isRaw);
      const parts = extentsIn(isRaw ? partsWithin(span, allRawKeys(2)) : span);
      const found = flawsWithin(manifest, span, to)[0] ?? parts.find(({ name }) => corrupt.has(`${log.name}/${name}`));
      if (found !== undefined) return `${log.name}/${found.name}`;
    }
    return undefined;
  };
  let file = corrupt.size + manifest.flaws.length === 0 ? undefined : neededUpTo(NEVER);
  if (file === undefined) return [];
  let [good, bad] = [from, NEVER];
  while (bad - good > 1n) {
    await pause();
    const middle = (good + bad) / 2n;
    const found = neededUpTo(middle);
    if (found === undefined) good = middle;
    else [bad, file] = [middle, found];
  }
  return [{ from: bad, to: NEVER, file }];
}

function without({ from, to }: Times, gaps: readonly Times[]): Times[] {
  const rest: Times[] = [];
  let next = from;
  for (const gap of unionOf(gaps.filter((one) => one.from <= one.to))) {
    rest.push({ from: next, to: gap.from <= to ? gap.from - 1n : to });
    next = laterTs(next, gap.to + 1n);
  }
  return [...rest, { from: next, to }].filter((times) => times.from <= times.to);
}

function unionOf(all: readonly Times[]): Times[] {
  const merged: Times[] = [];
  for (const times of all.toSorted((a, b) => Number(a.from - b.from))) {
    const last = merged.at(-1);
    if (last === undefined || times.from > last.to + 1n) merged.push(times);
    else merged[merged.length - 1] = { from: last.from, to: laterTs(last.to, times.to) };
  }
  return merged;
}
