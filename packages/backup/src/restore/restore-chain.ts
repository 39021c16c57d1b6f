/**
 * Restores the chain of one data set. `check` reads the target and writes nothing, so that `restore-cluster.ts` can check
 * all data sets before it loads the first.
 *
 * The target's PD then records the progress (restore-record.ts), so the same call resumes an interrupted restore, and a
 * later call can add an incremental backup.
 */

import { clip, type KeyRange, must, prefixEnd } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf, type RangeFence } from '@tessera/client/extension';
import { laterTs } from '@tessera/codec/timestamp';
import type { TimelineMarker } from '@tessera/history';
import type { File } from '@tessera/proto/backup';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';
import { rangesText, timestampText } from '../common/describe.ts';
import { checkSameTimeline } from '../common/history-errors.ts';
import { checkRawApi } from '../common/raw-api.ts';
import { type Chain, type ChainBackup, checkOrder, contentsText } from '../format/chain.ts';
import { checkNoLogRunning, holdGcForLog, restoreLog } from '../log/restore-log.ts';
import { dryRun } from '../snapshot/range-backup.ts';
import { checkRestoredState } from '../verify/state-checksums.ts';
import { awaitClock } from './await-clock.ts';
import { checkEmpty, clearRanges, isPristine } from './check-empty.ts';
import { PrefixMove, type Slice } from './prefix-move.ts';
import { BackupRestore, type RestoreOptions } from './restore.ts';
import type { PlanPart } from './restore-plan.ts';
import { type RestoreRecord, RestoreRecords } from './restore-record.ts';
import { TableMerge } from './table-merge.ts';

const CHECKSUM_TIMEOUT_MS = 3_600_000;

type State = Omit<RestoreRecord, 'writtenTs'>;

export interface ChainOutcome {
  readonly resumed: boolean;
  /** Whether the contents of the target were compared with the checksums of a backup. */
  readonly checked: boolean;
}

export interface ChainRole {
  /** Whether the chain is restored as a part of a whole cluster. */
  readonly isWhole: boolean;
  /** Set if another data set has proven that the target has the base of these incremental backups. */
  readonly hasBase: boolean;
  /** False if other data sets write into the range too, so that its checksum cannot match. */
  readonly isComparable: boolean;
}

export class ChainRestore {
  readonly #client: Client;
  readonly #chain: Chain;
  readonly #options: RestoreOptions;
  readonly #role: ChainRole;
  readonly #records: RestoreRecords;
  /** The key ranges that this call restores, as the record has them. */
  readonly #ranges: string;
  /** The keys of the source, and where they go. */
  readonly #source: Slice;
  readonly #isPartial: boolean;
  /** An empty chain only leaves a record, which later incremental backups continue. */
  readonly #isEmpty: boolean;
  /** The ranges that {@link check} has required to be empty. */
  readonly #emptyRanges: KeyRange[] = [];
  /** The results of {@link check}. */
  #checked: { state: State; readonly isResumed: boolean; readonly merge: TableMerge | undefined } | undefined;

  /** `client` belongs to the data set in the target. */
  constructor(client: Client, { chain, set, isEmpty }: PlanPart, options: RestoreOptions, role: ChainRole) {
    const { isRawKv, rawRanges } = chain.first.meta;
    const prefix = keyLayoutOf(client).prefix(isRawKv);
    const move = PrefixMove.of(chain.last.meta, prefix);
    const { startKey, endKey } =
      set ?? (move ? { startKey: move.from, endKey: prefixEnd(move.from) } : keyLayoutOf(client).range(isRawKv));
    this.#client = client;
    this.#chain = chain;
    this.#options = options;
    this.#role = role;
    this.#source = { startKey, endKey, move };
    this.#isEmpty = isEmpty;
    this.#isPartial = set === undefined;
    this.#records = new RestoreRecords(client, isRawKv, move?.to ?? startKey);
    this.#ranges = rangesText(options.range === undefined ? rawRanges : [...rawRanges, options.range]);
  }

  /** Returns the record of an earlier restore of the same data set of the same cluster. */
  async earlier(): Promise<RestoreRecord | undefined> {
    const record = await this.#records.read();
    return record !== undefined && this.#isSameSource(record) ? record : undefined;
  }

  /** Rejects unless the chain fits the target. */
  async check(): Promise<void> {
    const client = this.#client;
    const { isRawKv, clusterId, startVersion } = this.#chain.first.meta;
    await this.#checkCluster();
    const record = await this.#records.read();
    const isResumed = record !== undefined && this.#isInterruptedBy(record);
    // No restore brings back the history that an earlier one has left out.
    const historyTs = record?.historyTs ?? record?.newestTs ?? 0n;
    const state: State = { ...(isResumed ? record : await this.#checkTarget(record)), historyTs };
    this.#remainingAfter(state, isResumed);
    const earlier = record !== undefined && this.#isSameSource(record) ? record : undefined;
    const isOwn = clusterId === client.clusterId && this.#source.move === undefined;
    const isRelated =
      isOwn || (earlier === undefined ? startVersion > 0n && !this.#role.hasBase : earlier.isUnchecked !== true);
    const mayHaveTables =
      !isRawKv && !this.#isEmpty && (this.#options.allowNonEmpty === true || startVersion > 0n || isResumed);
    const merge = mayHaveTables
      ? await TableMerge.plan(client, this.#chain, this.#source, earlier?.tableIds, isRelated)
      : undefined;
    this.#checked = { state, isResumed, merge };
  }

  /** Writes the data. The restore still counts as interrupted until {@link finish}. */
  async load(): Promise<ChainOutcome> {
    const { state, merge } = must(this.#checked, 'the target was checked');
    const { backups, last, log } = this.#chain;
    if (last.meta.isRawKv || (this.#isEmpty && state.mustClear !== true)) return await this.#load(undefined);
    const ranges = backups.flatMap((backup) => this.#restoreOf(backup).ranges);
    if (log !== undefined || merge !== undefined) ranges.push(this.#source.move?.range(this.#source) ?? this.#source);
    using cluster = new BulkCluster(this.#client);
    return await cluster.fenced('restore', ranges, this.#options.signal, async (fence) => {
      await fence.seal();
      // A transaction may have written to the target since it was checked.
      await checkEmpty(this.#client, false, this.#emptyRanges.splice(0));
      return await this.#load(fence);
    });
  }

  async #load(fence: RangeFence | undefined): Promise<ChainOutcome> {
    const { signal } = this.#options;
    const progress = must(this.#checked, 'the target was checked');
    const { isResumed, merge } = progress;
    const { last, log, ts } = this.#chain;
    const save = (changes: Partial<State>): Promise<void> => {
      progress.state = { ...progress.state, ...changes };
      return this.#records.write(progress.state);
    };
    const remaining = this.#remainingAfter(progress.state, isResumed);
    if (merge !== undefined) await save({ tableIds: await merge.allocate() });
    if (progress.state.mustClear === true) {
      await save({});
      await clearRanges(this.#client, last.meta.isRawKv, this.#restoreOf(last).ranges, { signal, fence });
      await save({ mustClear: false });
    }
    const step = async (
      from: bigint,
      to: bigint,
      history: { readonly historyTs: bigint } & Partial<TimelineMarker>,
      work: (slice: Slice | undefined) => Promise<unknown>,
      check?: () => Promise<void>,
    ): Promise<void> => {
      const { newestTs, historyTs = 0n, completeTs: before } = progress.state;
      // An incremental backup first clears the ranges that were deleted since its start. If it overlaps what has been
      // restored, the target is incomplete from that start on until the backup has been loaded.
      const completeTs = from < before && from > 0n ? from : before;
      await save({
        ...history,
        historyTs: laterTs(historyTs, history.historyTs),
        newestTs: laterTs(to, newestTs),
        completeTs,
      });
      for (const slice of this.#isEmpty ? [] : (merge?.slices ?? [undefined])) await work(slice);
      await check?.();
      // With allowNonEmpty the chain may have a gap, and the target is then complete only up to the gap.
      if (from <= completeTs && to > completeTs) await save({ completeTs: to });
    };
    let [resumed, checked] = [
      isResumed,
      this.#isEmpty && this.#options.checksum !== false && last.meta.startVersion === 0n,
    ];
    for (const backup of remaining) {
      const { startVersion, endVersion, markTs, startId } = backup.meta;
      const load = async (slice: Slice | undefined): Promise<void> => {
        const result = await this.#restoreOf(backup, slice).run(fence);
        resumed ||= result.resumed;
        checked ||= result.checked;
      };
      const check = async (): Promise<void> => {
        if (backup === last && merge === undefined && (await this.checkState(progress.state))) checked = true;
      };
      await step(startVersion, endVersion, { historyTs: endVersion, markTs, startId }, load, check);
    }
    if (log !== undefined) {
      const { endVersion: from, isRawKv: raw } = last.meta;
      const options = { ...log, raw, from, to: ts, signal, fence, progress: this.#options.progress };
      // The log has every version, except those that range deletions have destroyed.
      const deletions = clip(log.span.deletions, this.#source).filter((one) => !one.isGarbage && one.ts <= ts);
      const historyTs = deletions.reduce((latest, one) => laterTs(latest, one.ts), from);
      await step(from, ts, { historyTs }, (slice = this.#source) => restoreLog(this.#client, { ...options, slice }));
    }
    await merge?.publish();
    return { resumed, checked };
  }

  /**
   * Rejects unless the target has the state that the last, incremental backup has recorded. Returns whether it compared
   * anything. `record` is that of the data set, if it has one.
   */
  async checkState(record: State | undefined): Promise<boolean> {
    const { checksum, allowNonEmpty, range, signal } = this.#options;
    if (checksum === false || allowNonEmpty === true || range !== undefined || record?.isMerged === true) return false;
    const { last } = this.#chain;
    if (last.meta.isRawKv) return false;
    const ranges = clip(last.meta.rawRanges, this.#source);
    const allowsOwnKeys = record === undefined || record.isUnchecked === true;
    return await checkRestoredState(this.#client, last, { ranges, move: this.#source.move, allowsOwnKeys, signal });
  }

  async finish(): Promise<void> {
    const { state } = must(this.#checked, 'the target was checked');
    const rawChecksum = this.#role.isWhole && this.#chain.first.meta.isRawKv ? await this.#rawChecksum() : undefined;
    await this.#records.write({ ...state, rawChecksum, isFinished: true });
  }

  get files(): File[] {
    return this.#chain.backups.flatMap((backup) => this.#restoreOf(backup).files);
  }

  #restoreOf(backup: ChainBackup, slice?: Slice): BackupRestore {
    const options =
      this.#role.isComparable && slice === undefined ? this.#options : { ...this.#options, checksum: false };
    return new BackupRestore(this.#client, backup, options, slice ?? (this.#isPartial ? undefined : this.#source));
  }

  async #checkCluster(): Promise<void> {
    const client = this.#client;
    const { first, last, log, ts } = this.#chain;
    const { apiVersion, isRawKv } = first.meta;
    if (isRawKv && !this.#isEmpty) await checkRawApi(client, apiVersion);
    if (log !== undefined) {
      await checkNoLogRunning(client);
      await (await holdGcForLog(client, last.meta.endVersion))?.release();
    }
    // Restored versions keep their timestamps, and would hide later writes with lower ones. Only raw keys of API V1
    // have no versions.
    if (!isRawKv) await awaitClock(client, ts);
    else if (apiVersion === 2) await awaitClock(client, laterTs(first.meta.finishedTs, ts));
  }

  async #rawChecksum(): Promise<string> {
    return Object.values(await this.#client.raw.checksum({ timeoutMs: CHECKSUM_TIMEOUT_MS })).join();
  }

  /**
   * Whether this full backup replaces what the restore of a whole cluster has put here. The raw keys of an incremental
   * backup do. So does a partial backup, unless a client has written to the data set since.
   */
  async #replaces(record: RestoreRecord | undefined): Promise<boolean> {
    if (
      record?.isWhole !== true ||
      !this.#isSameSource(record) ||
      record.isMerged === true ||
      record.isUnchecked === true
    )
      return false;
    if (this.#role.hasBase) return true;
    if (!this.#isPartial || !record.isFinished || this.#options.allowNonEmpty === true) return false;
    if (this.#chain.first.meta.isRawKv) return record.rawChecksum === (await this.#rawChecksum());
    if (keyLayoutOf(this.#client).apiVersion !== 2) return false;
    const changes = { raw: false, since: record.newestTs, ts: await this.#client.pd.getTimestamp() };
    return (await dryRun(this.#client, keyLayoutOf(this.#client).range(false), changes)).length === 0;
  }

  #isSameSource(record: RestoreRecord): boolean {
    return record.clusterId === this.#chain.first.meta.clusterId && record.ranges === this.#ranges;
  }

  /** Whether the record is that of an interrupted restore of this chain. */
  #isInterruptedBy(record: RestoreRecord): boolean {
    const { first, backups } = this.#chain;
    const isSameStart =
      first.meta.startVersion === 0n
        ? record.baseTs === first.meta.endVersion
        : backups.some(({ meta }) => meta.startVersion <= record.completeTs);
    return !record.isFinished && this.#isSameSource(record) && isSameStart;
  }

  /** Returns the backups that still have to be loaded. */
  #remainingAfter({ completeTs, newestTs }: State, isResumed: boolean): readonly ChainBackup[] {
    const { backups, last, ts } = this.#chain;
    if (!isResumed) return backups;
    const next = backups.findIndex(
      ({ meta }) =>
        meta.startVersion <= completeTs &&
        meta.endVersion >= newestTs &&
        (meta.endVersion > completeTs || completeTs === 0n),
    );
    if (next >= 0) return backups.slice(next);
    if (completeTs >= last.meta.endVersion && ts >= newestTs) return [];
    if (this.#options.allowNonEmpty === true) return backups;
    const text = `a restore to the later timestamp ${timestampText(newestTs)} was interrupted in this cluster`;
    throw new BackupError('Backup:Refused', `${text}: resume it with its original command, or use an empty cluster`);
  }

  /** Checks that the chain fits the contents of the target, and returns the state that a new restore starts from. */
  async #checkTarget(record: RestoreRecord | undefined): Promise<State> {
    const { first } = this.#chain;
    const { clusterId, startVersion, endVersion } = first.meta;
    const isChecked = this.#options.allowNonEmpty !== true;
    const { isWhole, hasBase } = this.#role;
    const source = { clusterId, ranges: this.#ranges, isWhole, isMerged: !isChecked };
    const empty = { ...source, baseTs: 0n, completeTs: 0n, newestTs: 0n, isFinished: false };
    const restore = this.#restoreOf(first);
    if (startVersion === 0n) {
      if (await this.#replaces(record)) return { ...empty, baseTs: endVersion, isMerged: false, mustClear: true };
      if (this.#isEmpty) return { ...empty, baseTs: endVersion, isUnchecked: true };
      if (isChecked && !(await restore.hasCheckpoint())) await this.#checkEmpty(restore.ranges);
      return { ...empty, baseTs: endVersion };
    }
    if (record?.isUnchecked === true && !this.#isEmpty && !hasBase && this.#isSameSource(record)) {
      if (isChecked) await this.#checkBase(record);
      if (isChecked) await this.#checkEmpty(restore.ranges);
      return { ...record, isFinished: false, isUnchecked: false, isMerged: !isChecked };
    }
    if (hasBase) {
      // A data set has no record of the backups in which it did not change.
      if (record !== undefined && this.#isSameSource(record))
        return { ...record, completeTs: startVersion, isFinished: false };
      if (isChecked) await this.#checkEmpty(restore.ranges);
    } else if (isChecked) await this.#checkBase(record);
    if (record !== undefined && this.#isSameSource(record)) return { ...record, isFinished: false };
    return { ...empty, completeTs: startVersion };
  }

  async #checkEmpty(ranges: readonly KeyRange[]): Promise<void> {
    await checkEmpty(this.#client, this.#chain.first.meta.isRawKv, ranges);
    this.#emptyRanges.push(...ranges);
  }

  /** Checks that the target contains the backup that the first, incremental backup is based on. */
  async #checkBase(record: RestoreRecord | undefined): Promise<void> {
    const { first } = this.#chain;
    const { meta } = first;
    const { url } = first.storage;
    let text: string;
    if (record === undefined || record.completeTs === 0n) {
      // Releases before `SINCE.restoreRecords` kept no record. For their backups, a target that has ever had data must
      // be trusted.
      const mayBeUnrecorded = record === undefined && meta.finishedTs === 0n;
      if (mayBeUnrecorded && !(await isPristine(this.#client, meta.isRawKv, this.#restoreOf(first).ranges))) return;
      text = `${url} is an incremental backup of the changes since ${timestampText(meta.startVersion)}, and no restore`;
      text += ' of its base backup has completed in this cluster. Restore the base backup first. If it was restored by';
      text += ' another tool or an earlier release, pass --allow-non-empty';
    } else if (record.clusterId !== meta.clusterId) {
      text = `${url} is from a different cluster (id ${meta.clusterId}) than the backup that was restored here`;
      text += ` (id ${record.clusterId}): use the incremental backups of that cluster`;
    } else if (record.ranges !== this.#ranges) {
      text = `${url} covers a different key range (${contentsText(meta)}) than the backup that was restored here`;
      text += ` (${record.ranges}): use the incremental backups of the same keyspace`;
    } else {
      checkOrder(url, meta, 'the data restored so far', record.completeTs, record.newestTs);
      checkSameTimeline(meta, { ...record, ts: record.newestTs }, 'the data restored so far', url);
      return;
    }
    throw new BackupError('Backup:Refused', text);
  }
}
