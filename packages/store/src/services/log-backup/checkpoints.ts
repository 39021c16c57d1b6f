/**
 * Advances the global checkpoint of a log backup, up to which the log is complete for all regions. The store that leads
 * the first region collects the leaders' checkpoints, saves the result in PD and in the log storage, and holds the GC
 * safe point at it. The progress by key (covered.ts) is only in memory, so a store that takes over starts at the
 * checkpoint.
 *
 * TiDB's checkpoint advancer moves the checkpoint in PD too, but writes nothing to the storage. The records that a restore
 * needs therefore continue from the stores' own checkpoint (`storedTs`). Every checkpoint that this file requests or saves
 * names its task, so that a store which learns late of a replacement cannot mix up the two.
 */

import { hash } from 'node:crypto';
import { assert, compareBytes, describeError, ignoreFault, type KeyRange, type Logger, utf8 } from '@tessera/base';
import { lowestSafePoint } from '@tessera/codec';
import { keyspacesName, pdKeysName } from '@tessera/codec/log-layout';
import type { Clock, Disk, Timer } from '@tessera/env';
import {
  type ExternalStorage,
  openStorage,
  StorageError,
  writeLogCheckpoint,
  writeLogRestart,
} from '@tessera/external-storage';
import type { GrpcClient } from '@tessera/grpc';
import {
  type HistoryRecords,
  isLossyRecovery,
  type RangeDeletion,
  type Restart,
  recordId,
  restartName,
  supersededAt,
  uncertainAfter,
} from '@tessera/history';
import { gcSafePoints, listKeyspaces, logTaskHold, type PdClient } from '@tessera/pd-client';
import { readGroupsAndLabels } from '@tessera/pd-client/application-keys';
import { SCHEDULE_TASK, uncertainTimesRecord } from '@tessera/pd-client/log-task-keys';
import { LogBackup as Rpc } from '@tessera/proto/logbackup';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import type { Region } from '@tessera/proto/metapb';
import type { RaftStoreApi } from '@tessera/raftstore';
import { FailureLog } from '../../core/common/isolation.ts';
import { type CheckpointStep, evenSteps, leastStep, risen, stepsOf } from './covered.ts';
import type { LogBackup } from './log-backup.ts';
import { inOwnStorage } from './log-marker.ts';
import { type LogTask, readTask, reportLogError, saveCheckpoint } from './log-task.ts';

const PAGE = 256;
const CALL_TIMEOUT_MS = 10_000;
/** How long the hold on GC lasts while no store renews it. TiKV uses this value for a paused task. */
const SAFE_POINT_SECONDS = 24 * 3600;
const SAFE_POINT_MS = 600_000;
/** The delay after a local flush, during which other stores can finish theirs. */
const SOON_MS = 500;

export interface CheckpointsOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly disk: Disk;
  readonly pd: PdClient;
  readonly history: HistoryRecords;
  readonly store: RaftStoreApi;
  readonly backup: LogBackup;
  readonly config: { readonly checkpointIntervalMs: number };
  /** Whether the store runs API V2. */
  readonly hasKeyspaces: boolean;
  clientOf(storeId: number): Promise<GrpcClient>;
}

type ReportedFrames = KeyRange & { readonly checkpoint: bigint };

/** The keyspaces and the keys of PD that this store has last written to the log of its task, as JSON. */
interface SavedRecords {
  readonly keyspaces: string;
  readonly pdKeys: string;
}

const NO_RECORDS: SavedRecords = { keyspaces: '', pdKeys: '' };

export class Checkpoints {
  readonly #options: CheckpointsOptions;
  #timer: Timer | undefined;
  #closed = false;
  /** When the timer is due. */
  #dueMs = Number.POSITIVE_INFINITY;
  #running: Promise<void> | undefined;
  /** The last safe point that was requested, and when. */
  #held: { readonly task: string; readonly ts: bigint; readonly atMs: number } | undefined;

  #covered: { readonly taskId: number; readonly steps: readonly CheckpointStep[] } | undefined;

  /** The range deletions after the checkpoint that this store has already copied to the log of this task. */
  #copied = new Set<string>();
  #saved = NO_RECORDS;
  readonly #failures: FailureLog;
  readonly #deadline: Disposable | undefined;

  constructor(options: CheckpointsOptions) {
    this.#options = options;
    this.#failures = new FailureLog(options.log);
    // The checkpoint of a log must advance even if nothing is written.
    this.#deadline = options.clock.idle?.addDeadline(() => (options.backup.task === undefined ? Infinity : 0));
  }

  close(): void {
    this.#closed = true;
    this.#deadline?.[Symbol.dispose]();
    this.#timer?.cancel();
  }

  /** Called when a task has started or stopped. BR leaves the safe point of a stopped task to the stores. */
  taskChanged(): void {
    this.soon();
    void this.#releaseGarbage();
  }

  /** Schedules a round shortly. Called after each flush. */
  soon(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#dueMs - nowMs > SOON_MS) this.#arm(SOON_MS);
  }

  #arm(delayMs: number): void {
    this.#timer?.cancel();
    this.#dueMs = Number.POSITIVE_INFINITY;
    if (this.#closed || this.#options.backup.task === undefined) return;
    this.#dueMs = this.#options.clock.monotonicMs() + delayMs;
    this.#timer = this.#options.clock.setTimer(delayMs, () => void this.#round());
  }

  /** Runs a round that begins after the call. Never rejects. */
  async advanceNow(): Promise<void> {
    await this.#running;
    if (!this.#closed) await this.#round();
  }

  #round(): Promise<void> {
    this.#running ??= this.#tryAdvance().finally(() => {
      this.#running = undefined;
      void this.#releaseGarbage();
      this.#arm(this.#options.config.checkpointIntervalMs);
    });
    return this.#running;
  }

  async #tryAdvance(): Promise<void> {
    const { backup, pd, store, clock } = this.#options;
    const { task } = backup;
    try {
      if (task !== undefined && this.#isFirst()) await this.#advance(task);
      this.#failures.clear(0);
    } catch (error) {
      if (!this.#closed) this.#failures.report(0, 'failed to advance the log backup checkpoint', error);
      // Without changes to flush, this is the only write that notices a broken storage.
      if (error instanceof StorageError && !backup.hasEnded) {
        await reportLogError(pd, task, {
          storeId: store.storeId,
          errorMessage: describeError(error),
          happenAt: clock.wallMs(),
        });
      }
    }
  }

  #isFirst(): boolean {
    for (const { region, isLeader } of this.#options.store.replicas.all()) {
      if (isLeader && region.startKey.length === 0 && region.peers.length > 0) return true;
    }
    return false;
  }

  async #advance(task: LogTask): Promise<void> {
    const { pd, history, store, disk, clock, backup } = this.#options;
    const { storedTs = task.checkpoint } = task;
    // The hold of a log that has ended expires.
    if (backup.hasEnded) return;
    // The hold is renewed before anything that can fail. If PD rejects it, the check for a gap decides.
    await this.#holdGarbage(task.name, storedTs).catch(ignoreFault);
    if (task.storedTs === undefined) await saveCheckpoint(pd, task, store.storeId, storedTs);
    const flushedTs = (task.paused ? undefined : await this.#least(task)) ?? 0n;
    // A lossy recovery is recorded before its loss can reach the log, so the restarts are read after the regions have
    // reported.
    const restarts = await (storedTs <= task.info.startTs
      ? history.timelineSince(storedTs)
      : history.restartsSince(storedTs));
    const fork = restarts.find((one) => isLossyRecovery(one) && one.gapEndTs > storedTs);
    if (fork !== undefined) return await backup.stopAtFork(task, fork);
    const least = flushedTs > storedTs ? await this.#copyDeletions(task, storedTs, flushedTs) : 0n;
    assert(least <= flushedTs, 'the checkpoint never passes what all regions have flushed');
    if (await this.#hasLostRecords(task, storedTs)) return await backup.stopAtGap(task);
    if (least <= storedTs) return;
    const storage = openStorage({ disk, clock }, task.info.storage);
    this.#saved = await inOwnStorage(storage, task.info, () => this.#writeRecords(storage, restarts, storedTs, least));
    await inOwnStorage(storage, task.info, () => writeLogCheckpoint(storage, store.storeId, least));
    // A scan starts at the checkpoint in PD, so the hold must never be ahead of it.
    if (await saveCheckpoint(pd, task, store.storeId, least)) await this.#holdGarbage(task.name, least);
  }

  /**
   * Whether GC has passed the checkpoint in the storage. The records of range deletions and ingestions are pruned up to PD's
   * safe point, even before a store collects anything. This also finds the gap of a paused task, which scans nothing.
   */
  async #hasLostRecords(task: LogTask, storedTs: bigint): Promise<boolean> {
    const { pd, hasKeyspaces } = this.#options;
    const prunedTs = lowestSafePoint(await gcSafePoints(pd, hasKeyspaces));
    const current = prunedTs > storedTs ? await readTask(pd) : undefined;
    return current?.id === task.id && prunedTs > (current.storedTs ?? current.checkpoint);
  }

  /** Writes what a restore of the times after `storedTs` and up to `least` needs in addition to the changes. */
  async #writeRecords(
    storage: ExternalStorage,
    restarts: readonly Restart[],
    storedTs: bigint,
    least: bigint,
  ): Promise<SavedRecords> {
    const { pd, hasKeyspaces } = this.#options;
    // A restore must not combine this log with a backup from another timeline.
    for (const restart of restarts) await writeLogRestart(storage, restartName(restart));
    // A restore needs the names of the keyspaces that were created after its backup.
    const keyspaces = hasKeyspaces ? JSON.stringify(await listKeyspaces(pd)) : '';
    if (keyspaces !== this.#saved.keyspaces) await storage.write(keyspacesName(least), utf8(keyspaces));
    // TiDB cannot use or drop a resource group that its schema has and PD lacks.
    const pdKeys = JSON.stringify(await readGroupsAndLabels(pd, pd.clusterId));
    if (pdKeys !== this.#saved.pdKeys) {
      await storage.write(pdKeysName({ ts: least, previous: storedTs, sha256: hash('sha256', pdKeys) }), utf8(pdKeys));
    }
    return { keyspaces, pdKeys };
  }

  /**
   * Copies new range deletions from PD's history records to the log, and returns how far the checkpoint may advance.
   * The records are read after `flushedTs` was determined, so they list every deletion that can have affected the log
   * up to there.
   */
  async #copyDeletions(task: LogTask, storedTs: bigint, flushedTs: bigint): Promise<bigint> {
    const { pd, history, backup } = this.#options;
    const deletions = await history.deletions.since(storedTs);
    const superseded = supersededAt(deletions);
    const copied = new Set<string>();
    const fresh: RangeDeletion[] = [];
    let checkpoint = flushedTs;
    for (const deletion of deletions) {
      const id = recordId(deletion);
      const isCopied = this.#copied.has(id);
      if (isCopied || deletion.completed || deletion.endTs <= flushedTs || superseded.has(deletion)) {
        copied.add(id);
        if (!isCopied) fresh.push(deletion);
      } else if (!deletion.isGarbage && deletion.loggedTs < checkpoint) {
        // The deletion is in progress. The checkpoint waits for its outcome, or for the end of its window.
        checkpoint = deletion.loggedTs;
      }
    }
    if (fresh.length > 0) await backup.writeDeletions(task, fresh);
    // The status of a schedule must not promise these times, so they are announced before the checkpoint passes them.
    for (const deletion of task.name === SCHEDULE_TASK ? fresh : []) {
      const afterTs = uncertainAfter(deletion);
      if (afterTs !== undefined) await pd.call(MetaStorage.Put, uncertainTimesRecord(afterTs, deletion.endTs));
    }
    this.#copied = copied;
    return checkpoint;
  }

  /** Returns the minimum checkpoint over all keys of the task. */
  async #least(task: LogTask): Promise<bigint | undefined> {
    const { ranges, checkpoint } = task;
    const known = this.#covered;
    const before = known?.taskId === task.id ? known.steps : [];
    if (before.length === 0) {
      this.#copied = new Set();
      this.#saved = NO_RECORDS;
    }
    const reported: ReportedFrames[] = [];
    for (const range of ranges) reported.push(...(await this.#askAll(task, range)));
    reported.sort((a, b) => compareBytes(a.startKey, b.startKey));
    const steps = risen(risen(before, evenSteps(checkpoint)), stepsOf(reported));
    this.#covered = { taskId: task.id, steps };
    return leastStep(steps, ranges);
  }

  /** Queries the leaders of all regions in a range for their checkpoints. */
  async #askAll(task: LogTask, range: KeyRange): Promise<readonly ReportedFrames[]> {
    const reported: ReportedFrames[] = [];
    for await (const page of this.#options.pd.regionPages(range, PAGE)) {
      const byStore = new Map<number, Region[]>();
      for (const { region, leader } of page) {
        if (leader !== undefined) byStore.set(leader.storeId, [...(byStore.get(leader.storeId) ?? []), region]);
      }
      reported.push(...(await Promise.all([...byStore].map((asked) => this.#ask(task, ...asked)))).flat());
    }
    return reported;
  }

  /**
   * Omits regions without a checkpoint, which have changed or have a new leader, and all regions of an unreachable
   * store.
   */
  async #ask(task: LogTask, storeId: number, regions: readonly Region[]): Promise<readonly ReportedFrames[]> {
    const { store, backup, clientOf, log } = this.#options;
    const versionOf = ({ regionEpoch }: Region): number => regionEpoch?.version ?? 0;
    let checkpoints: readonly (bigint | undefined)[] = [];
    if (storeId === store.storeId) {
      if (backup.task?.id === task.id) checkpoints = regions.map((one) => backup.checkpointOf(one.id, versionOf(one)));
    } else {
      try {
        const client = await clientOf(storeId);
        const wanted = regions.map((one) => ({ id: one.id, epochVersion: versionOf(one) }));
        const limit = { timeoutMs: CALL_TIMEOUT_MS };
        const answer = await client.unary(Rpc.GetLastFlushTSOfRegion, { regions: wanted, taskId: task.id }, limit);
        checkpoints = answer.checkpoints.map(({ err, checkpoint }) => (err === undefined ? checkpoint : undefined));
      } catch (error) {
        log.warn?.('failed to get the log backup checkpoints of a store', {
          store: storeId,
          error: describeError(error),
        });
      }
    }
    return regions.flatMap(({ startKey, endKey }, i) => {
      const checkpoint = checkpoints[i] ?? 0n;
      return checkpoint === 0n ? [] : [{ startKey, endKey, checkpoint }];
    });
  }

  async #holdGarbage(task: string, ts: bigint): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    const held = this.#held;
    if (held?.task === task && held.ts === ts && nowMs - held.atMs < SAFE_POINT_MS) return;
    this.#held = { task, ts, atMs: Number.NEGATIVE_INFINITY };
    await this.#setSafePoint(task, BigInt(SAFE_POINT_SECONDS), ts);
    this.#held = { task, ts, atMs: nowMs };
  }

  /** Releases the safe point of a task that has stopped. If that fails, it expires. */
  async #releaseGarbage(): Promise<void> {
    const held = this.#held;
    if (
      held === undefined ||
      this.#running !== undefined ||
      this.#closed ||
      held.task === this.#options.backup.task?.name
    )
      return;
    this.#held = undefined;
    await this.#setSafePoint(held.task, 0n, 1n).catch(ignoreFault);
  }

  async #setSafePoint(task: string, ttlSeconds: bigint, ts: bigint): Promise<void> {
    const { pd, hasKeyspaces } = this.#options;
    await logTaskHold(pd, task).setEverywhere(ts, ttlSeconds, hasKeyspaces);
  }
}
