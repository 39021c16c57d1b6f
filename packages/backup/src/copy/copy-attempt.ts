/**
 * One attempt at a copy, for as long as the command holds the lease on the target. It continues from the record in the
 * target's PD, so any failure is handled by starting a new attempt.
 *
 *   checking -> loading: the snapshot, its checksums -> following: batches of changes -> done
 *
 * A range that differs is copied again while loading. Afterwards a difference stops the copy, because the target may have
 * the only copy of writes that the source has lost.
 *
 * A cutover verifies and catches up while the source serves writes, and then pauses them:
 *
 *   fence the source -> wait for its locks -> apply the last batch -> verify -> advance timestamps -> open the target
 *
 * Saving the phase `done` is the commit point. A failure before it reopens the source, and so does the next attempt
 * after a crash.
 */

import { ALL_KEYS, assert, describeError, EMPTY_BYTES, gapsOf, type KeyRange, must, plural } from '@tessera/base';
import { replicationOf } from '@tessera/client/extension';
import { physicalMsOf, TXN_KEY_BYTE } from '@tessera/codec';
import { endsWithin, orAborted } from '@tessera/env';
import { HistoryRecords, historyStart, type TimelineMarker } from '@tessera/history';
import type { IncomingCopy } from '@tessera/pd-client/copy-records';
import { BackupError } from '../common/backup-error.ts';
import { describeKey, describeRange, rangesText } from '../common/describe.ts';
import { describeDataSet } from '../common/inventory.ts';
import { SafePoint } from '../common/safe-point.ts';
import type { Progress } from '../format/files.ts';
import { readChecksum } from '../verify/checksums.ts';
import {
  type Comparison,
  compareChecksums,
  comparedRanges,
  type Difference,
  differenceIn,
  readAt,
  type Snapshots,
} from './compare-checksums.ts';
import type { CopyContext } from './copy-context.ts';
import { outgoingRecord } from './copy-records.ts';
import { differenceAdvice } from './copy-status.ts';
import { refreshFences, requireFences } from './fence.ts';
import { loadSnapshot } from './load-snapshot.ts';
import { RawComparison } from './raw-comparison.ts';
import { RawFollower } from './raw-follower.ts';
import { recordOfMarker, SourceTimeline } from './source-timeline.ts';
import { StandbyVerifier } from './standby-verifier.ts';
import { TxnFollower } from './txn-follower.ts';

/** A copy that lags further stops holding the source's GC, and later compares all keys instead. */
const GC_HOLD_MS_MAX = 24 * 3600_000;
/** How often the GC hold advances, and new keyspaces, users and placement rules are copied. */
const MAINTENANCE_MS = 30_000;
/** Each pass copies the ranges again that differed. More than one or two are needed only during an import. */
const VERIFY_PASSES_MAX = 10;
/** Work that took longer before a cutover is not repeated while writes are paused. */
const REPEATED_MS_MAX = 1500;
/** Nor is it repeated from this round-trip time on, where its requests alone would extend the pause by a second. */
const DISTANT_MS = 100;
/** Writes are paused only once the lag is below this time plus the round trips of two batches. */
const CUTOVER_LAG_MS = 2000;
const BATCH_ROUND_TRIPS = 12;
/** A cutover fails if the lag has not reached a new minimum for this long, and warns of a batch that takes longer. */
const CATCH_UP_MS = 60_000;
/** The source is reopened after this time. It exceeds the 20 s for which the locks of a crashed client can last. */
const PAUSE_MS_MAX = 30_000;
/** The target's timestamps may trail the source's by this much, so that small differences cause no adjustments. */
export const TIMESTAMP_SLACK_MS = 1000;

export type CopyMode = 'snapshot' | 'follow' | 'cutover';

export type CopyEvent =
  | { readonly kind: 'loading'; readonly progress: Progress }
  | { readonly kind: 'verified'; readonly pairs: number; readonly bytes: number }
  /** `isComplete` is false until the initial copy has been verified. */
  | { readonly kind: 'applied'; readonly ts: bigint; readonly lagMs: number; readonly isComplete: boolean }
  | { readonly kind: 'warning'; readonly message: string };

export interface AttemptOptions {
  readonly mode: CopyMode;
  readonly targetName: string;
  readonly report: (event: CopyEvent) => void;
  /** Set if the change feed cannot supply the changes since the applied timestamp. */
  readonly comparesAllKeys: boolean;
  /** Whether a range that differs is overwritten with the source's data. */
  readonly repairs: boolean;
  readonly verifyBytesPerSec: number | undefined;
}

export interface AttemptResult {
  /** The number and size of the transactional keys that were verified last. */
  readonly pairs: number;
  readonly bytes: number;
  /** How long the source and the target both rejected writes in a cutover. */
  readonly pausedMs?: number;
}

/** A cutover has failed. It is not retried, so that it does not pause writes again or at an unexpected time. */
export class CutoverError extends BackupError {
  constructor(message: string, cause?: unknown) {
    super('Backup:Failed', message, cause);
  }
}

export class CopyAttempt implements AsyncDisposable {
  readonly #context: CopyContext;
  readonly #options: AttemptOptions;
  readonly #raw: RawFollower;
  readonly #rawComparison: RawComparison;
  readonly #timeline: SourceTimeline;
  #follower: TxnFollower | undefined;
  #hold: SafePoint | undefined;
  #maintainedMs = 0;
  #isFinished = false;

  constructor(context: CopyContext, options: AttemptOptions) {
    this.#context = context;
    this.#options = options;
    this.#raw = new RawFollower(context);
    this.#rawComparison = new RawComparison(context, this.#raw);
    this.#timeline = new SourceTimeline(context);
  }

  get #appliedTs(): bigint {
    return BigInt(this.#context.lease.record.appliedTs);
  }

  get #resumedFollower(): TxnFollower {
    return must(this.#follower, 'changes are applied only after the attempt has resumed');
  }

  /** In the mode `follow`, it only ever rejects. */
  async run(): Promise<AttemptResult> {
    const { lease } = this.#context;
    const { mode, report, repairs, verifyBytesPerSec } = this.#options;
    const { difference } = lease.record;
    if (difference !== undefined && !repairs) throw new BackupError('Backup:Refused', differenceAdvice(difference));
    if (difference !== undefined) lease.note({ mustVerify: true });
    if (lease.record.phase === 'checking') await this.#begin();
    await this.#resume();
    if (lease.record.nextKey !== undefined) {
      assert(lease.phase === 'loading', 'a snapshot is loaded only before the target has had a state of the source');
      await loadSnapshot(this.#context, this.#appliedTs, (progress) => report({ kind: 'loading', progress }));
      await this.#warnOfStrayKeys();
      await lease.update({ nextKey: undefined });
    }
    if (mode === 'snapshot') return await this.#finishSnapshot();
    if (mode === 'cutover') return await this.#cutOver();
    if (lease.record.mustVerify) await this.#verify();
    const verifier = new StandbyVerifier(this.#context, {
      raw: this.#rawComparison,
      bytesPerSec: verifyBytesPerSec,
      onDifference: (found) => this.#handleDifference(found),
      warn: (message) => this.#warn(message),
    });
    for (;;) {
      await this.#applyBatch();
      await verifier.afterBatch();
    }
  }

  /** The stores have confirmed the fence, so a target that is empty now stays empty. */
  async #begin(): Promise<void> {
    const { lease, scope } = this.#context;
    await scope.checkTargetEmpty(lease.signal);
    await this.#recordMissingHistory();
    await lease.update({ phase: 'loading', ...startAt(await this.#timeline.history.writeMarker()), nextKey: '' });
    lease.setAge(0);
  }

  /** Holds the source's GC at the applied timestamp, or starts over from the present if that is no longer possible. */
  async #resume(): Promise<void> {
    const { source, lease, scope } = this.#context;
    const { marker, isSameTimeline } = await this.#timeline.resume();
    await this.#reopenSource();
    const now = marker.markTs;
    for (const spot of await this.#timeline.history.blindSpots(this.#appliedTs))
      this.#warn(`the copy stops if the comparison finds that it has missed a change: ${spot.text}`);
    lease.setAge(physicalMsOf(now) - physicalMsOf(this.#appliedTs));
    const isLoading = lease.record.phase === 'loading';
    const isReadable =
      !isLoading || (isSameTimeline && (await historyStart(this.#timeline.history, ALL_KEYS)) <= this.#appliedTs);
    const isUsable = isReadable && !this.#options.comparesAllKeys && (isLoading || lease.lagMs < GC_HOLD_MS_MAX);
    const isHeld = isUsable && (await this.#tryHoldGc(this.#oldestNeededTs(lease.record)));
    if (!isHeld) {
      this.#warn('the changes since the last run are no longer available, so all keys are compared with the source');
      await this.#holdGc(this.#oldestNeededTs(startAt(marker)));
    }
    // The keyspaces are listed after the timestamp was chosen, so none with data at that timestamp is missing.
    await scope.copyKeyspaces();
    await lease.advanceTimestamps(now);
    this.#maintainedMs = source.clock.monotonicMs();
    // While loading, no state has to be preserved, and the verification finds the ranges that were read earlier.
    if (!isHeld && isLoading) await lease.update(startAt(marker));
    this.#follower = new TxnFollower(this.#context, this.#timeline, isHeld ? this.#appliedTs : now);
    if (isHeld || isLoading) return;
    await this.#raw.synchronize();
    lease.note({ rawTs: startAt(marker).rawTs });
    this.#follower.markDirty([ALL_KEYS]);
    await this.#applyBatch();
  }

  #oldestNeededTs(position: Position): bigint {
    const [appliedTs, rawTs] = [BigInt(position.appliedTs), BigInt(position.rawTs)];
    return this.#context.scope.api === 'V2' && rawTs < appliedTs ? rawTs : appliedTs;
  }

  /** A failure ends the attempt. The next one starts over from the present if it has to. */
  async #holdGc(ts: bigint): Promise<void> {
    if (await this.#tryHoldGc(ts)) return;
    throw new BackupError('Backup:Failed', "the source's garbage collection has passed the position of the copy");
  }

  /** Returns false if GC has passed `ts`. */
  async #tryHoldGc(ts: bigint): Promise<boolean> {
    const { source, lease } = this.#context;
    const hold = await SafePoint.hold(source.client, ts, { id: `copy-${lease.cluster.client.clusterId}` }).catch(
      ifTooOld,
    );
    if (hold === undefined) return false;
    const obsolete = lease.signal.aborted ? hold : this.#hold;
    obsolete?.stopRenewing();
    this.#hold = hold;
    return true;
  }

  /** Keys that belong to no keyspace cannot be read through a client. */
  async #warnOfStrayKeys(): Promise<void> {
    const { source, scope } = this.#context;
    if (scope.api !== 'V2') return;
    for (const range of gapsOf(ALL_KEYS, [...scope.transactional, ...scope.raw])) {
      if (range.startKey[0] !== TXN_KEY_BYTE && range.endKey[0] !== TXN_KEY_BYTE) continue;
      const { pairs } = await readChecksum(source, [range], readAt(this.#context, this.#appliedTs));
      if (pairs > 0)
        this.#warn(`the copy skips ${plural(pairs, 'key')} in ${rangesText([range])}, outside of all keyspaces`);
    }
  }

  async #applyBatch(): Promise<void> {
    const { source, lease } = this.#context;
    assert(this.#hold !== undefined, "changes are read only while the source's GC is held");
    assert(lease.record.nextKey === undefined, 'changes are applied only to a complete snapshot');
    const ts = await this.#resumedFollower.applyBatch(0n);
    assert(this.#appliedTs === ts, 'the record has the timestamp of the batch');
    const now = await source.client.pd.getTimestamp();
    lease.setAge(physicalMsOf(now) - physicalMsOf(ts));
    lease.note({ error: undefined });
    this.#options.report({ kind: 'applied', ts, lagMs: lease.lagMs, isComplete: lease.phase === 'following' });
    // TTLs and leases are measured in timestamps, and a promoted target must continue after those of the source.
    if (physicalMsOf(await lease.cluster.client.pd.getTimestamp()) + TIMESTAMP_SLACK_MS < physicalMsOf(now))
      await lease.advanceTimestamps(now);
    await this.#raw.apply();
    const nowMs = source.clock.monotonicMs();
    if (nowMs - this.#maintainedMs < MAINTENANCE_MS) return;
    this.#maintainedMs = nowMs;
    const neededTs = this.#oldestNeededTs(lease.record);
    await lease.update({});
    await this.#holdGc(neededTs);
    await this.#copyMetadata();
  }

  async #copyMetadata(): Promise<void> {
    for (const warning of await this.#context.scope.copyMetadata()) this.#warn(warning);
  }

  /** Stops the copy without changing the range, unless the operator has permitted repairs. */
  async #handleDifference({ set, range, firstKey }: Difference): Promise<void> {
    const { lease } = this.#context;
    // A new timeline of the source explains the difference, and rules out a repair.
    await this.#timeline.confirm(false);
    const key = describeKey(firstKey);
    const difference = `its ${describeDataSet(set)} in the range ${describeRange(range)} differ from the source, first at the key ${key}`;
    if (!this.#options.repairs) {
      await lease.update({ difference });
      throw new BackupError('Backup:Refused', differenceAdvice(difference));
    }
    this.#warn(`repairing the target, because ${difference}`);
    if (set.isRaw) return void (await this.#raw.synchronize(range));
    this.#resumedFollower.markDirty([range]);
    await this.#applyBatch();
  }

  /**
   * Compares all keys at full speed. Afterwards the target is a state of the source. `tookMs` excludes the raw keys.
   */
  async #verify(): Promise<AttemptResult & { readonly tookMs: number }> {
    const { lease, scope } = this.#context;
    if (BigInt(lease.record.pendingTs) > this.#appliedTs) await this.#applyBatch();
    await scope.copyKeyspaces();
    const overwrites = lease.phase === 'loading' || !lease.record.follows || this.#options.repairs;
    const verifiedTs = `${this.#appliedTs}`;
    const ofRawKeys = await (overwrites || scope.api !== 'V2'
      ? this.#raw.synchronize()
      : this.#rawComparison.compareAll());
    if (typeof ofRawKeys === 'object') await this.#handleDifference(ofRawKeys);
    const beganMs = lease.cluster.clock.monotonicMs();
    const totals = { pairs: 0, bytes: 0 };
    let ranges: readonly KeyRange[] = await comparedRanges(this.#context);
    for (let pass = 1; ; pass++) {
      const { mismatches, pairs, bytes } = await this.#compare(ranges);
      [ranges, totals.pairs, totals.bytes] = [mismatches, totals.pairs + pairs, totals.bytes + bytes];
      if (ranges.length === 0) break;
      if (pass === VERIFY_PASSES_MAX) {
        const text = `the checksums of ${rangesText(ranges.slice(0, 3))} still differ after ${pass} passes`;
        throw new BackupError('Backup:Failed', `${text}. An import or range deletions may be changing the source`);
      }
      if (overwrites) {
        this.#warn(
          'some checksums differ, as they do after an import or a range deletion, so those ranges are copied again',
        );
        await lease.update({ mustVerify: true });
        this.#resumedFollower.markDirty(ranges);
      } else await this.#stopIfDifferent(ranges);
      await this.#applyBatch();
    }
    // A range deletion also removes keys from earlier snapshots, so equal checksums do not prove a state of the source.
    if (await this.#resumedFollower.isBeforeDeletion()) await this.#applyBatch();
    await this.#copyMetadata();
    if (lease.phase === 'loading') await this.#recordMissingHistory();
    const verification = { verifiedTs };
    await lease.update({
      phase: 'following',
      mustVerify: false,
      verification,
      difference: undefined,
      error: undefined,
    });
    this.#options.report({ kind: 'verified', ...totals });
    return { ...totals, tookMs: lease.cluster.clock.monotonicMs() - beganMs };
  }

  /** Returns if the mismatches are due to recent imports or range deletions, which the next batches apply. */
  async #stopIfDifferent(mismatches: readonly KeyRange[]): Promise<void> {
    const snapshots = await this.#snapshots();
    for (const range of mismatches) {
      const difference = await differenceIn(this.#context, range, snapshots);
      if (difference !== undefined) await this.#handleDifference(difference);
    }
  }

  async #snapshots(targetTs?: bigint): Promise<Snapshots> {
    const { pd } = this.#context.lease.cluster.client;
    return { sourceTs: this.#appliedTs, targetTs: targetTs ?? (await pd.getTimestamp()) };
  }

  /** Until now, the target has not had a state of the source. Its stores reject earlier reads from here on. */
  async #recordMissingHistory(): Promise<void> {
    const { cluster } = this.#context.lease;
    const { pd } = cluster.client;
    await new HistoryRecords(pd).recordMissingHistory(EMPTY_BYTES, await pd.getTimestamp());
    await refreshFences(cluster, 'target');
  }

  async #compare(ranges: readonly KeyRange[], targetTs?: bigint): Promise<Comparison> {
    return await compareChecksums(this.#context, ranges, await this.#snapshots(targetTs));
  }

  async #finishSnapshot(): Promise<AttemptResult> {
    const { source, lease } = this.#context;
    const { pairs, bytes } = await this.#verify();
    const changed = await this.#raw.synchronize();
    if (changed > 0)
      this.#warn(
        `${plural(changed, 'raw key')} changed during the copy, so the raw keys are not a consistent snapshot`,
      );
    await lease.advanceTimestamps(await source.client.pd.getTimestamp());
    await lease.release({ outcome: 'snapshot' });
    this.#isFinished = true;
    return { pairs, bytes };
  }

  async #cutOver(): Promise<AttemptResult> {
    const { source, lease, scope } = this.#context;
    const { clock } = source;
    // A store that cannot confirm is found before any write is rejected.
    await requireFences(source, 'source');
    const rttMs = (await source.roundTripMs()) + (await lease.cluster.roundTripMs());
    await this.#applyBatchOrWarn();
    const beganMs = clock.monotonicMs();
    await scope.checkFollowable(lease.signal);
    const checkMs = clock.monotonicMs() - beganMs;
    let { tookMs, ...totals } = await this.#verify();
    const isQuick = checkMs + tookMs < REPEATED_MS_MAX && rttMs < DISTANT_MS;
    await this.#raw.passPrefetchedTimestamps();
    await this.#catchUp(rttMs);
    const pauseMsMax = PAUSE_MS_MAX + 2 * BATCH_ROUND_TRIPS * rttMs;
    let targetTs = 0n;

    const outgoing = outgoingRecord(source);
    await outgoing.load();
    // No other command may have taken over and fenced the source since the record was read.
    await lease.confirmOwnership();
    const pausedAtMs = clock.monotonicMs();
    const drain = async (): Promise<void> => {
      await requireFences(source, 'source');
      totals = (await this.#drain(isQuick)) ?? totals;
      // At this timestamp, the target has the final state of the source.
      targetTs = await lease.advanceTimestamps(await source.client.pd.getTimestamp());
      // The command `reopen` lifts the fence without taking the lease.
      await outgoing.checkUnchanged();
    };
    try {
      await outgoing.save({ targetId: `${lease.cluster.client.clusterId}`, target: this.#options.targetName });
      if (!(await endsWithin(clock, pauseMsMax, orAborted(drain(), lease.signal))))
        throw new BackupError(
          'Backup:Failed',
          `the last changes did not arrive within ${Math.floor(pauseMsMax / 1000)} s`,
        );
    } catch (error) {
      // If another command has changed the record, that command decides about the source.
      const isOpen = await outgoing.save(undefined).then(
        () => true,
        () => false,
      );
      await Promise.allSettled([refreshFences(source, 'source')]);
      const state = isOpen
        ? 'The source accepts writes again'
        : 'The source may still reject writes: run the command again';
      throw new CutoverError(`the cutover was cancelled: ${describeError(error)}. ${state}`, error);
    }
    await this.#openTarget();
    const pausedMs = Math.round(clock.monotonicMs() - pausedAtMs);
    if (!isQuick) totals = await this.#verifyAfterCutover(targetTs);
    this.#isFinished = true;
    return { ...totals, pausedMs };
  }

  /** A batch has no time limit, because it can be of any size. */
  async #applyBatchOrWarn(): Promise<void> {
    const applying = this.#applyBatch();
    if (await endsWithin(this.#context.source.clock, CATCH_UP_MS, applying)) return;
    this.#warn(
      `the cutover has waited ${CATCH_UP_MS / 1000} s for one batch of changes, and the source still accepts writes. ` +
        'The backlog is large, or a long transaction or an unavailable region holds the change feed back',
    );
    await applying;
  }

  /** Applies batches until the lag is as short as the distance allows. */
  async #catchUp(rttMs: number): Promise<void> {
    const { source, lease } = this.#context;
    const lagMsMax = CUTOVER_LAG_MS + 2 * BATCH_ROUND_TRIPS * rttMs;
    for (let leastMs = Number.POSITIVE_INFINITY, improvedMs = 0; ;) {
      await this.#applyBatchOrWarn();
      const [{ lagMs }, nowMs] = [lease, source.clock.monotonicMs()];
      if (lagMs <= lagMsMax) return;
      if (lagMs < 0.9 * leastMs) [leastMs, improvedMs] = [lagMs, nowMs];
      if (nowMs - improvedMs < CATCH_UP_MS) continue;
      throw new CutoverError(
        `the cutover did not start: the target is ${lagMs} ms behind and is not catching up, but must be within ${lagMsMax} ms ` +
          `at a round-trip time of ${rttMs} ms. The source still accepts writes. Reduce its write load or end its long transactions, and run the command again`,
      );
    }
  }

  /** Applies the last changes of the fenced source. With `verifies`, it repeats the checks and returns their totals. */
  async #drain(verifies: boolean): Promise<AttemptResult | undefined> {
    const { source, lease, scope } = this.#context;
    await (await replicationOf(source.client)).awaitLocks(lease.signal);
    // An async commit may have used the next timestamp, so this is the one after it.
    const finalTs = (await source.client.pd.getTimestamps(2)) + 1n;
    const copyRest = async (): Promise<void> => {
      await Promise.all([this.#raw.apply(finalTs), this.#copyMetadata()]);
      if (scope.api === 'V2') await this.#raw.synchronize();
    };
    const [ts] = await Promise.all([
      this.#resumedFollower.applyBatch(finalTs),
      copyRest(),
      verifies && scope.checkFollowable(lease.signal),
    ]);
    assert(ts >= finalTs, 'the last batch reaches the final timestamp');
    lease.setAge(0);
    this.#options.report({ kind: 'applied', ts, lagMs: 0, isComplete: true });
    const comparison = verifies ? await this.#compare(await comparedRanges(this.#context)) : undefined;
    if (comparison !== undefined && comparison.mismatches.length > 0)
      throw new BackupError(
        'Backup:Failed',
        `the checksums of ${rangesText(comparison.mismatches.slice(0, 3))} differ`,
      );
    return comparison && { pairs: comparison.pairs, bytes: comparison.bytes };
  }

  async #openTarget(): Promise<void> {
    const { lease } = this.#context;
    assert(lease.phase === 'following', 'only a verified target is opened');
    try {
      await lease.release({ outcome: 'cutover' });
    } catch (error) {
      const state =
        'The source rejects writes, and the target may be open. Run the command again to complete the cutover';
      throw new CutoverError(`failed to open the target: ${describeError(error)}. ${state}`, error);
    }
  }

  async #verifyAfterCutover(targetTs: bigint): Promise<AttemptResult> {
    const subject = 'the cutover is complete and the target is open, but';
    const { mismatches, pairs, bytes } = await comparedRanges(this.#context)
      .then((ranges) => this.#compare(ranges, targetTs))
      .catch((error: unknown) => {
        throw new CutoverError(`${subject} its last changes could not be verified: ${describeError(error)}`, error);
      });
    if (mismatches.length === 0) return { pairs, bytes };
    throw new CutoverError(`${subject} the checksums of ${rangesText(mismatches.slice(0, 3))} differ. Keep the source`);
  }

  /** Lifts the fence of an interrupted cutover. Its command has lost the lease, so it cannot open the target. */
  async #reopenSource(): Promise<void> {
    const { source, lease } = this.#context;
    const outgoing = outgoingRecord(source, lease.signal);
    if ((await outgoing.load())?.targetId !== `${lease.cluster.client.clusterId}`) return;
    await lease.confirmOwnership();
    await outgoing.save(undefined);
    await refreshFences(source, 'source');
    this.#warn(
      'an earlier cutover was interrupted, so the source has been reopened until the next one pauses its writes',
    );
  }

  #warn(message: string): void {
    this.#options.report({ kind: 'warning', message });
  }

  /** An unfinished copy keeps its GC hold until that expires, so that it can be resumed. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#follower?.[Symbol.dispose]();
    this.#raw[Symbol.dispose]();
    if (this.#isFinished) await this.#hold?.release();
    else this.#hold?.stopRenewing();
  }
}

type Position = Pick<IncomingCopy, 'appliedTs' | 'pendingTs' | 'markTs' | 'startId' | 'rawTs'>;

/** Returns the position of a copy whose snapshot is at the timeline marker. */
function startAt(marker: TimelineMarker): Position {
  const ts = marker.markTs;
  return {
    appliedTs: `${ts}`,
    pendingTs: `${ts}`,
    ...recordOfMarker(marker),
    rawTs: `${ts}`,
  };
}

function ifTooOld(error: unknown): undefined {
  if (error instanceof BackupError && error.code === 'Backup:Refused') return undefined;
  throw error;
}
