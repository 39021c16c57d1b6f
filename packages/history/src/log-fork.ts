/** Decides whether a cluster still continues a log backup, from the evidence in the log's files (see `forks.ts`). */
import {
  forkOf,
  isInGap,
  isLossyRecovery,
  type Restart,
  restartName,
  restartsOfNames,
  type TimelineMarker,
} from './forks.ts';
import type { HistoryRecords } from './history-records.ts';

export interface LogTimeline {
  /** The marker that each store made before its last flush. */
  readonly markers: readonly TimelineMarker[];
  /** The restarts that the checkpoint has passed. */
  readonly restartNames: readonly string[];
  /** The timestamp of each store's last flush. Stores of a release before `SINCE.historyRecords` left no markers. */
  readonly lastFlushes: readonly bigint[];
}

/**
 * Returns the restart after which the cluster no longer continues the log, if there is one. On this timeline, the log is
 * complete up to `checkpoint`.
 */
export async function logForkOf(
  history: HistoryRecords,
  checkpoint: bigint,
  readLog: () => Promise<LogTimeline>,
): Promise<Restart | undefined> {
  const recent = await history.restartsSince(checkpoint);
  if (recent.length === 0 || recent.some(isLossyRecovery)) return recent.find(isLossyRecovery);
  const { markers, restartNames, lastFlushes } = await readLog();
  // The restarts are read after the files, so that they include each start of this timeline that the files name.
  const restarts = await history.restartsSince(checkpoint);
  const [ofMarkers] = markers.flatMap((marker) => forkOf(restarts, { ts: 0n, ...marker }) ?? []);
  // A timeline without writes has left no marker, but its starts would be taken for those of this one.
  const known = new Set(restarts.map(restartName));
  const isForeign = (passed: Restart): boolean => passed.gapEndTs > checkpoint && !known.has(restartName(passed));
  const ofStarts = restartsOfNames(restartNames).some(isForeign) ? restarts[0] : undefined;
  return ofMarkers ?? ofStarts ?? restarts.find((restart) => lastFlushes.some((ts) => isInGap(restart, ts)));
}
