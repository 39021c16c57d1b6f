/**
 * Up to when a log backup is complete, over all regions. One store joins what the leaders say, that which leads the first region, and notes it in PD and
 * beside the files. What it has heard by key (covered.ts) is in memory only: a store that takes over begins at the checkpoint. Until there garbage
 * collection is held back.
 *
 * TiDB does the same where there is one (its checkpoint advancer); both only ever move the checkpoint forward.
 */
import { compareBytes, describeError, EMPTY_BYTES, equalBytes, type Logger, utf8 } from '@tessera/base';
import type { Clock, Disk, Timer } from '@tessera/env';
import { openStorage } from '@tessera/external-storage';
import type { GrpcClient } from '@tessera/grpc';
import { isSuperseded, type PdClient, type RangeDeletion, RangeDeletionJournal } from '@tessera/pd-client';
import { StreamBackupTaskInfo } from '@tessera/proto/backup';
import { LogBackup as Rpc } from '@tessera/proto/logbackup';
import * as meta from '@tessera/proto/meta_storagepb';
import type { Region } from '@tessera/proto/metapb';
import type { RaftStore } from '@tessera/raftstore';
import { FailureLog } from '../raft/isolation.ts';
import { evenSteps, type KeyRange, leastStep, risen, type Step, stepsOf } from './covered.ts';
import type { LogBackup } from './log-backup.ts';
import { checkpointKey, type LogTask, u64 } from './log-task.ts';

const PAGE = 256;
const CALL_TIMEOUT_MS = 10_000;
/** As long as a task may stand still before versions that it needs can go (TiKV's for a task that is paused). */
const SAFE_POINT_SECONDS = 24 * 3600;
const SAFE_POINT_MS = 600_000;
/** After a flush here others may still be at theirs. */
const SOON_MS = 500;

export interface CheckpointsOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly disk: Disk;
  readonly pd: PdClient;
  readonly store: RaftStore;
  readonly backup: LogBackup;
  readonly config: { readonly checkpointIntervalMs: number };
  clientOf(storeId: number): Promise<GrpcClient>;
}

type Told = KeyRange & { readonly checkpoint: bigint };

export class Checkpoints {
  readonly #options: CheckpointsOptions;
  #timer: Timer | undefined;
  #closed = false;
  /** Of the timer. */
  #dueMs = Number.POSITIVE_INFINITY;
  #running = false;
  /** The last safe point that was asked for, and when. */
  #held: { readonly task: string; readonly ts: bigint; readonly atMs: number } | undefined;

  /** What is known of the task with this encoded info. BR can begin one again with the same name and moment, at another place. */
  #covered: { readonly info: Uint8Array; readonly steps: readonly Step[] } | undefined;

  /** The range deletions after the checkpoint that this store has already copied to the log of this task. */
  #copied = new Set<string>();
  readonly #failures: FailureLog;

  constructor(options: CheckpointsOptions) {
    this.#options = options;
    this.#failures = new FailureLog(options.log);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  /** There is a task, or something was flushed. */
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

  async #round(): Promise<void> {
    if (this.#running) return;
    this.#running = true;
    const { backup, config } = this.#options;
    try {
      const { task } = backup;
      if (task !== undefined && this.#isFirst()) await this.#advance(task);
      this.#failures.clear(0);
    } catch (error) {
      if (!this.#closed) this.#failures.report(0, 'failed to advance the log backup checkpoint', error);
    } finally {
      this.#running = false;
      this.#arm(config.checkpointIntervalMs);
    }
  }

  #isFirst(): boolean {
    for (const { region, isLeader } of this.#options.store.peers.values()) {
      if (isLeader && region.startKey.length === 0 && region.peers.length > 0) return true;
    }
    return false;
  }

  async #advance(task: LogTask): Promise<void> {
    const { pd, store, disk, clock } = this.#options;
    const flushedTs = (task.paused ? undefined : await this.#least(task)) ?? 0n;
    const least = flushedTs > task.checkpoint ? await this.#copyDeletions(task, flushedTs) : 0n;
    const isNews = least > task.checkpoint;
    await this.#holdGarbage(task.name, isNews ? least : task.checkpoint);
    if (!isNews) return;
    const storage = openStorage({ disk, clock }, task.info.storage);
    await storage.write(`v1/global_checkpoint/${store.storeId}.ts`, u64(least, true));
    await pd.call(meta.MetaStorage.Put, { key: utf8(checkpointKey(task.name)), value: u64(least) });
  }

  /**
   * Copies new range deletions from PD's journal to the log, and returns how far the checkpoint may advance. The journal
   * is read after `flushedTs` was determined, so it lists every deletion that can have affected the log up to there.
   */
  async #copyDeletions(task: LogTask, flushedTs: bigint): Promise<bigint> {
    const { pd, backup } = this.#options;
    const idOf = ({ ts, endTs }: RangeDeletion): string => `${ts}/${endTs}`;
    const deletions = await new RangeDeletionJournal(pd).since(task.checkpoint);
    const copied = new Set<string>();
    const fresh: RangeDeletion[] = [];
    let checkpoint = flushedTs;
    for (const deletion of deletions) {
      const isCopied = this.#copied.has(idOf(deletion));
      if (isCopied || deletion.completed || deletion.endTs <= flushedTs || isSuperseded(deletion, deletions)) {
        copied.add(idOf(deletion));
        if (!isCopied) fresh.push(deletion);
      } else if (deletion.loggedTs < checkpoint) {
        // The deletion is in progress. The checkpoint waits for its outcome, or for the end of its window.
        checkpoint = deletion.loggedTs;
      }
    }
    if (fresh.length > 0) await backup.writeDeletions(fresh, task.checkpoint);
    this.#copied = copied;
    return checkpoint;
  }

  /** Of all keys of the task. */
  async #least(task: LogTask): Promise<bigint | undefined> {
    const { ranges, checkpoint } = task;
    const info = StreamBackupTaskInfo.encode(task.info);
    const known = this.#covered;
    const before = known !== undefined && equalBytes(known.info, info) ? known.steps : [];
    if (before.length === 0) this.#copied = new Set();
    const told: Told[] = [];
    for (const range of ranges) told.push(...(await this.#askAll(range)));
    told.sort((a, b) => compareBytes(a.startKey, b.startKey));
    const steps = risen(risen(before, evenSteps(checkpoint)), stepsOf(told));
    this.#covered = { info, steps };
    return leastStep(steps, ranges);
  }

  /** What the leaders of a range say, in the order of keys. */
  async #askAll({ startKey, endKey }: KeyRange): Promise<readonly Told[]> {
    const told: Told[] = [];
    for (let from: Uint8Array | undefined = startKey; from !== undefined; ) {
      const page = await this.#options.pd.scanRegions(from, endKey, PAGE);
      const byStore = new Map<number, Region[]>();
      for (const { region, leader } of page) {
        if (leader !== undefined) byStore.set(leader.storeId, [...(byStore.get(leader.storeId) ?? []), region]);
      }
      told.push(...(await Promise.all([...byStore].map((asked) => this.#ask(...asked)))).flat());
      const last = page.at(-1)?.region.endKey ?? EMPTY_BYTES;
      const isEnd = last.length === 0 || (endKey.length > 0 && compareBytes(last, endKey) >= 0);
      from = isEnd || page.length < PAGE ? undefined : last;
    }
    return told;
  }

  /** Without regions that have none: they have changed, or their leader is new. A store that does not answer says nothing of its regions. */
  async #ask(storeId: number, regions: readonly Region[]): Promise<readonly Told[]> {
    const { store, backup, clientOf, log } = this.#options;
    const versionOf = ({ regionEpoch }: Region): number => regionEpoch?.version ?? 0;
    let checkpoints: readonly (bigint | undefined)[] = [];
    if (storeId === store.storeId) checkpoints = regions.map((one) => backup.checkpointOf(one.id, versionOf(one)));
    else {
      try {
        const client = await clientOf(storeId);
        const wanted = regions.map((one) => ({ id: one.id, epochVersion: versionOf(one) }));
        const limit = { timeoutMs: CALL_TIMEOUT_MS };
        const answer = await client.unary(Rpc.GetLastFlushTSOfRegion, { regions: wanted }, limit);
        checkpoints = answer.checkpoints.map(({ err, checkpoint }) => (err === undefined ? checkpoint : undefined));
      } catch (error) {
        log.warn?.('a store does not say how far its log backup is', { store: storeId, error: describeError(error) });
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
    const serviceId = utf8(safePointId(task));
    await this.#options.pd.updateServiceGcSafePoint(serviceId, BigInt(SAFE_POINT_SECONDS), ts - 1n);
    this.#held = { task, ts, atMs: nowMs };
  }
}

function safePointId(task: string): string {
  return `backup-stream-${task}`;
}
