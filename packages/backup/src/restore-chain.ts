/**
 * Restores a backup chain. Everything that can be checked is checked before the first write:
 *
 *   the chain itself (chain.ts) -> the target's API version, clock and contents -> every file
 *
 * The target's PD then records the progress (restore-record.ts), so the same call resumes an interrupted restore, and a
 * later call can add an incremental backup.
 */
import type { Client } from '@tessera/client';
import { awaitClock } from './await-clock.ts';
import { BackupError } from './backup-error.ts';
import {
  type Chain,
  type ChainBackup,
  type ChainOptions,
  type CheckOptions,
  checkChainFiles,
  checkOrder,
  contentsText,
  type Location,
  readChain,
} from './chain.ts';
import { checkEmpty, isPristine } from './check-empty.ts';
import { rangesText, timestampText } from './describe.ts';
import { summarizeFlaws, type Totals, totalsOf } from './files.ts';
import { KeyspaceMove } from './keyspace-move.ts';
import { checkNoLogRunning, restoreLog } from './log/restore-log.ts';
import type { Manifest } from './manifest.ts';
import { laterTs } from './ranges.ts';
import { checkRawApi } from './raw-api.ts';
import { BackupRestore, type RestoreOptions } from './restore.ts';
import { type RestoreRecord, RestoreRecords } from './restore-record.ts';
import { SafePoint } from './safe-point.ts';

export interface RestoreResult extends Totals {
  /** The manifest of the last backup. */
  readonly meta: Manifest;
  /** The timestamp of the source that was restored. */
  readonly ts: bigint;
  /** The number of log parts that were applied. */
  readonly parts: number;
  readonly resumed: boolean;
  /** Whether the contents of the target were compared with the checksums of the full backup. */
  readonly checked: boolean;
}

type State = Omit<RestoreRecord, 'writtenTs'>;

export function restore(client: Client, options: Location & RestoreOptions): Promise<RestoreResult> {
  return restoreChain(client, { ...options, backups: [options] });
}

export async function restoreChain(client: Client, options: ChainOptions & RestoreOptions): Promise<RestoreResult> {
  return await new ChainRestore(client, await readChain(options), options).run();
}

class ChainRestore {
  readonly #client: Client;
  readonly #chain: Chain;
  readonly #options: RestoreOptions;
  readonly #records: RestoreRecords;
  /** The key ranges that this call restores, as the record has them. */
  readonly #ranges: string;

  constructor(client: Client, chain: Chain, options: RestoreOptions) {
    const { isRawKv, rawRanges } = chain.first.meta;
    this.#client = client;
    this.#chain = chain;
    this.#options = options;
    this.#records = new RestoreRecords(client, isRawKv);
    this.#ranges = rangesText(options.range === undefined ? rawRanges : [...rawRanges, options.range]);
  }

  async run(): Promise<RestoreResult> {
    const client = this.#client;
    const { backups, last, log, ts } = this.#chain;
    await this.#checkCluster();
    const record = await this.#records.read();
    const isResumed = record !== undefined && this.#isInterruptedBy(record);
    let state: State = isResumed ? record : await this.#checkTarget(record);
    const remaining = this.#remainingAfter(state, isResumed);
    await this.#checkFiles(remaining);
    // The log is applied in no particular order, so GC must not remove a deletion before an older put has arrived.
    await using safePoint = log && (await this.#holdSafePoint());

    const step = async <T>(from: bigint, to: bigint, work: () => Promise<T>): Promise<T> => {
      state = { ...state, newestTs: laterTs(to, state.newestTs) };
      // An incremental backup first clears the ranges that were deleted since its start. If it overlaps what has been
      // restored, the target is incomplete from that start on until the backup has been loaded.
      if (from < state.completeTs && from > 0n) state = { ...state, completeTs: from };
      await this.#records.write(state);
      const result = await work();
      // With allowNonEmpty the chain may have a gap, and the target is then complete only up to the gap.
      if (from <= state.completeTs && to > state.completeTs) state = { ...state, completeTs: to };
      return result;
    };
    let [resumed, checked, parts] = [isResumed, false, 0];
    for (const backup of remaining) {
      const { startVersion, endVersion } = backup.meta;
      const result = await step(startVersion, endVersion, () => this.#restoreOf(backup).run());
      resumed ||= result.resumed;
      checked ||= result.checked;
    }
    if (log !== undefined) {
      const { endVersion: from, isRawKv: raw } = last.meta;
      const move = KeyspaceMove.of(last.meta, client.world.prefix(raw));
      const { signal, progress } = this.#options;
      const options = { ...log, raw, from, to: ts, move, signal, progress };
      ({ parts } = await step(from, ts, () => restoreLog(client, options)));
    }
    await this.#records.write({ ...state, isFinished: true });
    await safePoint?.end(false);
    const totals = totalsOf(backups.flatMap((backup) => this.#restoreOf(backup).files));
    return { meta: last.meta, ts, parts, resumed, checked, ...totals };
  }

  #restoreOf(backup: ChainBackup): BackupRestore {
    return new BackupRestore(this.#client, backup, this.#options);
  }

  async #checkCluster(): Promise<void> {
    const client = this.#client;
    const { first, log, ts } = this.#chain;
    const { apiVersion, isRawKv } = first.meta;
    const [source, target] = [apiVersion, client.world.apiVersion].map((version) => (version === 2 ? 2 : 1));
    if (source !== target) {
      const text = `${first.storage.url} is a backup of API V${source}, but the target was opened with API V${target}`;
      throw new BackupError('Backup:Refused', `${text}: restore it into a cluster of API V${source}`);
    }
    if (isRawKv) await checkRawApi(client, apiVersion);
    if (log !== undefined) await checkNoLogRunning(client);
    // Restored versions keep their timestamps, and would hide later writes with lower ones. Only raw keys of API V1
    // have no versions.
    if (!isRawKv) await awaitClock(client, ts);
    else if (source === 2) await awaitClock(client, laterTs(first.meta.finishedTs, ts));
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
    const empty = { clusterId, ranges: this.#ranges, baseTs: 0n, completeTs: 0n, newestTs: 0n, isFinished: false };
    if (startVersion === 0n) {
      const full = this.#restoreOf(first);
      if (isChecked && !(await full.hasCheckpoint())) await checkEmpty(this.#client, first.meta.isRawKv, full.ranges);
      return { ...empty, baseTs: endVersion };
    }
    if (isChecked) await this.#checkBase(record);
    if (record !== undefined && this.#isSameSource(record)) return { ...record, isFinished: false };
    return { ...empty, completeTs: startVersion };
  }

  /** Checks that the target contains the backup that the first, incremental backup is based on. */
  async #checkBase(record: RestoreRecord | undefined): Promise<void> {
    const { first } = this.#chain;
    const { meta } = first;
    const { url } = first.storage;
    let text: string;
    if (record === undefined || record.completeTs === 0n) {
      // Releases before 0.3.0 kept no record. For their backups, a target that has ever had data must be trusted.
      const mayBeUnrecorded = record === undefined && (meta.finishedTs === 0n || !this.#records.isSupported);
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
      return;
    }
    throw new BackupError('Backup:Refused', text);
  }

  async #checkFiles(backups: readonly ChainBackup[]): Promise<void> {
    const { checksum, signal, progress } = this.#options;
    // No bytes have been restored yet, so this phase reports only the number of files.
    const options: CheckOptions = {
      checksum,
      signal,
      progress: ({ total }) => progress?.({ done: 0, total, bytes: 0 }),
    };
    for (const { storage, flaws } of await checkChainFiles({ ...this.#chain, backups }, options)) {
      if (flaws.length === 0) continue;
      const text = `cannot restore a corrupt backup: ${summarizeFlaws(storage, flaws)}`;
      throw new BackupError('Backup:Damaged', `${text}. "tessera verify" lists all affected files`);
    }
  }

  #holdSafePoint(): Promise<SafePoint> {
    return SafePoint.hold(this.#client, this.#chain.last.meta.endVersion, {
      id: `restore-${this.#chain.last.meta.endVersion}`,
      subject: 'for the target cluster, the timestamp of the backup',
      advice: 'Restore into a new cluster in which garbage collection has not run yet',
    });
  }
}
