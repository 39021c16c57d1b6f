/**
 * Keeps a copy on one timeline of its source. If the source is put back from a cold copy, the target has transactions
 * that the source has lost, and it may be their only copy. It must then not follow the source any further.
 */
import { earlierTs } from '@tessera/codec';
import { HistoryJournal, type Restart, restartName } from '@tessera/pd-client/history';
import { BackupError } from '../common/backup-error.ts';
import { describeFork, forkOf } from '../history/history-checks.ts';
import type { CopyContext } from './copy-context.ts';

export class SourceTimeline {
  readonly journal: HistoryJournal;
  readonly #context: CopyContext;
  /** The restarts that had happened when this attempt began. */
  #known = new Set<string>();

  constructor(context: CopyContext) {
    this.#context = context;
    this.journal = new HistoryJournal(context.source.client.pd, { signal: context.lease.signal });
  }

  /** Begins an attempt. Returns false if an incomplete copy is on another timeline, and must start over. */
  async resume(): Promise<boolean> {
    const restarts = await this.#restarts();
    this.#known = new Set(restarts.map(restartName));
    const fork = this.#forkAmong(restarts);
    if (fork === undefined || this.#context.lease.record.phase === 'loading') return fork === undefined;
    const text = `the source is on another timeline than the target, because ${describeFork(fork)}`;
    const advice = 'Keep the target\'s data with "tessera copy promote", or copy the source into a new target';
    throw new BackupError('Backup:Refused', `${text}. ${advice}`);
  }

  /** Rejects if the source has restarted during this attempt, which may then have read from two timelines. */
  async confirm(): Promise<void> {
    if ((await this.#restarts()).every((restart) => this.#known.has(restartName(restart)))) return;
    throw new BackupError('Backup:Failed', 'the PD of the source has restarted or changed its leader');
  }

  #restarts(): Promise<Restart[]> {
    const { appliedTs, markTs = appliedTs } = this.#context.lease.record;
    return this.journal.restartsSince(earlierTs(BigInt(appliedTs), BigInt(markTs)));
  }

  #forkAmong(restarts: readonly Restart[]): Restart | undefined {
    const { appliedTs, pendingTs, markTs = '0' } = this.#context.lease.record;
    const forkAt = (ts: string): Restart | undefined => forkOf(restarts, { ts: BigInt(ts), markTs: BigInt(markTs) });
    return forkAt(appliedTs) ?? forkAt(pendingTs);
  }
}
