/**
 * Keeps a copy on one timeline of its source. If the source is put back from a cold copy, the target has transactions
 * that the source has lost, and it may be their only copy. It must then not follow the source any further. The same
 * holds after a recovery that may have lost writes. If only PD has lost records, the comparison of the data decides.
 */
import { ignoreFault, must, parseDurationMs } from '@tessera/base';
import { requestPd } from '@tessera/client/channels';
import { earlierTs } from '@tessera/codec';
import { endsWithin } from '@tessera/env';
import { HistoryRecords, hasLostRecords, provenForkOf, type Restart, type TimelineMarker } from '@tessera/history';
import { BackupError } from '../common/backup-error.ts';
import { describeFork } from '../common/history-errors.ts';
import type { CopyContext } from './copy-context.ts';

/** A feed that advances needs no poll, because each batch confirms the timeline. */
const TIMELINE_POLL_MS = 5000;

export class SourceTimeline {
  readonly history: HistoryRecords;
  readonly #context: CopyContext;
  /** The newest timeline marker of this attempt. */
  #marker: TimelineMarker | undefined;
  #confirmedMs = 0;

  constructor(context: CopyContext) {
    this.#context = context;
    this.history = new HistoryRecords(context.source.client.pd, { signal: context.lease.signal });
  }

  /** Begins an attempt with a timeline marker. If an incomplete copy is on another timeline, it must start over. */
  async resume(): Promise<{ readonly marker: TimelineMarker; readonly isSameTimeline: boolean }> {
    const marker = await this.history.writeMarker();
    this.#marker = marker;
    await this.#noteWindow();
    const { lease } = this.#context;
    const { appliedTs, markTs = appliedTs } = lease.record;
    const restarts = await this.history.timelineSince(earlierTs(BigInt(appliedTs), BigInt(markTs)));
    // No change may be applied before the comparison has decided.
    if (restarts.some((one) => hasLostRecords(one) && one.gapEndTs > BigInt(appliedTs)))
      lease.note({ mustVerify: true });
    const fork = this.#findFork(restarts);
    if (fork === undefined || lease.record.phase === 'loading') return { marker, isSameTimeline: fork === undefined };
    // A recovery may have moved the source's timestamps ahead, and a promoted target must continue after them.
    await lease.advanceTimestamps(marker.markTs);
    const text = `the source is on another timeline than the target, because ${describeFork(fork)}`;
    const advice = 'Keep the target\'s data with "tessera copy promote", or copy the source into a new target';
    throw new BackupError('Backup:Refused', `${text}. ${advice}`);
  }

  /**
   * Returns the timeline marker to save with a batch, which is a new one if the batch has changes. Rejects if the
   * source has restarted during this attempt, which may then have read from two timelines.
   */
  async confirm(hasChanges: boolean): Promise<TimelineMarker> {
    const last = must(this.#marker, 'a batch is applied only after the attempt has resumed');
    const marker = hasChanges
      ? await this.history.writeMarker(last.startId)
      : { ...last, startId: await this.history.startId() };
    if (marker.startId !== last.startId)
      throw new BackupError('Backup:Failed', 'the PD of the source has restarted or changed its leader');
    this.#marker = marker;
    this.#confirmedMs = this.#context.source.clock.monotonicMs();
    return marker;
  }

  /** Waits for the source, and rejects if its timeline changes. A recovery can leave regions unavailable for long. */
  async whileUnchanged(waiting: Promise<void>): Promise<void> {
    const { clock } = this.#context.source;
    // Some regions may still deliver changes, which ends the wait although no batch can be completed.
    for (let isOver = false; !isOver;) {
      isOver = await endsWithin(clock, TIMELINE_POLL_MS, waiting);
      if (clock.monotonicMs() - this.#confirmedMs >= TIMELINE_POLL_MS) await this.confirm(false);
    }
  }

  /** A promotion needs the source's timestamp window when the source is gone. A new one takes effect at a restart. */
  async #noteWindow(): Promise<void> {
    const { source, lease } = this.#context;
    const config = await requestPd(source.client, 'GET', '/pd/api/v1/config').catch(ignoreFault);
    const [, text = ''] = /"tso-save-interval":\s*"([^"]+)"/.exec(config?.text ?? '') ?? [];
    const windowMs = parseDurationMs(text);
    if (windowMs !== undefined) lease.note({ sourceWindowMs: Math.ceil(windowMs) });
  }

  #findFork(restarts: readonly Restart[]): Restart | undefined {
    const { appliedTs, pendingTs, markTs, startId } = this.#context.lease.record;
    const forkAt = (ts: string): Restart | undefined =>
      provenForkOf(restarts, { ts: BigInt(ts), markTs: BigInt(markTs ?? 0), startId });
    return forkAt(appliedTs) ?? forkAt(pendingTs);
  }
}

/** Returns a timeline marker in the form that the record of a copy has. */
export function recordOfMarker({ markTs, startId }: TimelineMarker): {
  readonly markTs: string;
  readonly startId: number;
} {
  return { markTs: `${markTs}`, startId };
}
