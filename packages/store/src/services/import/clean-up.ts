/**
 * Removes imported SST files that will not be ingested: those of a region that has changed or left this store, those
 * that a client has abandoned, and those that a repeated download has replaced.
 *
 * A file must outlive every raft entry that refers to it, including an entry that is applied again after a crash. So a
 * file is removed only after its region has applied its whole log, and a file that was ingested only after a flush.
 */

import { describeError, type Logger } from '@tessera/base';
import { type Clock, PeriodicTask, sleep } from '@tessera/env';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { Replica } from '@tessera/raftstore';
import type { ImportFiles, KeptTable } from './import-files.ts';
import type { SstBufferPool } from './sst-buffer-pool.ts';

/** A file is abandoned after this many cleanup intervals, by default one hour. Clients ingest within minutes. */
const ABANDONED_INTERVALS = 6;
/** How long a region is given to apply its log. If it needs longer, the file is left for the next run. */
const APPLY_POLL_MS = 50;
const APPLY_POLLS = 20;

export interface CleanUpOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly files: ImportFiles;
  readonly buffers: SstBufferPool;
  /** Returns undefined if the region has no replica on this store. */
  replicaOf(regionId: number): Replica | undefined;
  isDiskFull(): boolean;
  flush(): Promise<void>;
}

export class CleanUp {
  /** `raftstore.cleanup-import-sst-interval` */
  readonly #intervalMs: number;
  readonly #options: CleanUpOptions;
  readonly #runs: PeriodicTask;

  constructor(options: CleanUpOptions, intervalMs: number) {
    this.#options = options;
    this.#intervalMs = intervalMs;
    this.#runs = new PeriodicTask(options.clock, intervalMs, () =>
      this.#run().catch((error) =>
        options.log.warn?.('failed to clean up imported SST files', { error: describeError(error) }),
      ),
    );
    if (intervalMs > 0) this.#runs.start();
  }

  async #run(): Promise<void> {
    const { clock, files, buffers, flush, log } = this.#options;
    buffers.shrink();
    const nowMs = clock.wallMs();
    const stale = (await files.list()).filter((table) => this.#isStale(table, nowMs - table.modifiedMs));
    // A file counts as ingested once its entry begins to be applied, so this must be known before the wait for the log.
    const ingested = new Set(stale.filter(({ meta }) => files.wasIngested(meta)));
    // Files that were never ingested go first, because the flush may need their space.
    const isDone = await Promise.all(stale.map(({ meta }) => this.#removeIfUnused(meta)));
    const unused = stale.filter((_, i) => isDone[i]);
    if (unused.length === 0 || !this.#runs.isStarted) return;
    const applied = unused.filter((table) => ingested.has(table)).map(({ meta }) => meta);
    if (applied.length > 0) {
      await flush();
      files.release(applied);
    }
    log.info?.('removed stale imported SST files', { files: unused.length });
  }

  /** Removes the files of an earlier download that the client has started again under another UUID. */
  async removeReplaced(metas: readonly SSTMeta[]): Promise<void> {
    for (const meta of metas) await this.#removeIfUnused(meta);
  }

  /** Resolves to false if an entry that is not applied yet may refer to the file. A file that was ingested remains. */
  async #removeIfUnused(meta: SSTMeta): Promise<boolean> {
    const { files } = this.#options;
    {
      // The pin keeps this store from proposing another entry for the file during the wait.
      using pinned = files.pin([meta]);
      if (pinned === undefined || !(await this.#awaitApplied(meta.regionId))) return false;
    }
    await files.removeUnused(meta);
    return true;
  }

  /** Resolves to true once the region has applied every entry that is in its log now, or to false on a timeout. */
  async #awaitApplied(regionId: number): Promise<boolean> {
    const { clock, replicaOf } = this.#options;
    const lastIndex = replicaOf(regionId)?.lastIndex ?? 0;
    for (let poll = 0; poll < APPLY_POLLS && this.#runs.isStarted; poll++) {
      if ((replicaOf(regionId)?.applied ?? lastIndex) >= lastIndex) return true;
      await sleep(clock, APPLY_POLL_MS);
    }
    return false;
  }

  #isStale({ meta }: KeptTable, ageMs: number): boolean {
    // The region may be about to arrive through a split or a snapshot.
    if (ageMs < this.#intervalMs) return false;
    const { replicaOf, isDiskFull } = this.#options;
    const [current, wanted] = [replicaOf(meta.regionId)?.region.regionEpoch, meta.regionEpoch];
    if (current === undefined || wanted === undefined) return true;
    if (current.version > wanted.version || current.confVer > wanted.confVer) return true;
    return isDiskFull() || ageMs > ABANDONED_INTERVALS * this.#intervalMs;
  }

  close(): Promise<void> {
    return this.#runs.close();
  }
}
