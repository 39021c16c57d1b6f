/**
 * Proves that the schedule's storage restores what the cluster has. Each step rebuilds a key range from a full backup and
 * the log, and compares it with the cluster at the log's checkpoint (see `verify/pass.ts`).
 *
 *   full backups   A              B
 *   log            ------|---------------|-->
 *                    last proved    checkpoint     A stays the base until a pass has begun after B, so that the log
 *                                                  between the two is covered
 *
 * After a difference, the log's times since the last complete pass are withdrawn. Nothing in that log can be trusted any
 * longer, so the next run of the schedule starts another one and takes a full backup.
 *
 * Damage that a round encounters fails the status at once, and suspends the restorable times until a run has assessed it.
 */

import {
  compareBytes,
  describeError,
  EMPTY_BYTES,
  earlierEnd,
  isBeforeEnd,
  isError,
  type KeyRange,
  must,
  rangesOverlap,
  utf8,
} from '@tessera/base';
import type { Client } from '@tessera/client';
import { holdHistory, inKeyspace } from '@tessera/client/extension';
import { DEFAULT_KEYSPACE_ID, PD_KEYS, physicalMsOf } from '@tessera/codec';
import { isCorruption } from '@tessera/engine';
import { type ServiceEnv, sleep } from '@tessera/env';
import { StorageError } from '@tessera/external-storage';
import type { Verification } from '@tessera/pd-client/copy-records';
import { SCHEDULE_TASK } from '@tessera/pd-client/log-task-keys';
import { KeyspaceState } from '@tessera/proto/keyspacepb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';
import { describeRange, timestampText } from '../common/describe.ts';
import { type DataSet, dataSetsOf, type Inventory, readInventory } from '../common/inventory.ts';
import type { Chain } from '../format/chain.ts';
import type { FileFlaw } from '../format/files.ts';
import { readLog } from '../log/log-manifest.ts';
import { countParts, extentsIn } from '../log/log-span.ts';
import { backupStatus, flushLog } from '../log/log-tasks.ts';
import { writeWithdrawal } from '../log/withdrawal.ts';
import { type RestorePlan, readPlan } from '../restore/restore-plan.ts';
import { type Checksum, NO_KEYS, type RangeChecksum, readChecksum } from '../verify/checksums.ts';
import { findDifference, InconclusiveError } from '../verify/difference.ts';
import { advancePass, nextRange, PASS_REST_MS, restMsAfter } from '../verify/pass.ts';
import { rebuildChecksum } from '../verify/rebuild-range.ts';
import { type FullBackup, logAfter, readCatalog, type ScheduledLog, type Survey, surveyLogs } from './catalog.ts';
import {
  DAMAGED_MAX,
  lacksPublishedFull,
  lastFlushOf,
  lostMetadata,
  suspectsOf,
  unreadableFolders,
  wasPutBack,
} from './damage.ts';
import type { MeteredStorage } from './metered-storage.ts';
import { ReadBudget } from './read-budget.ts';
import { type JobOptions, openSchedule, type Report } from './run-schedule.ts';
import type { BackupSchedule, ScheduleProgress } from './status.ts';

/** A round holds no GC, so it takes a new checkpoint well within the usual ten minutes of `gc.life-time`. */
const ROUND_MS = 5 * 60_000;
/** A step covers whole SST files with about this much data, because it reads every log part that overlaps them. */
const STEP_BYTES = 64 * 1024 * 1024;
/** A step reads the metadata of the period again, so it grows with the number of log parts, up to a limit. */
const [STEP_BYTES_PER_PART, STEP_BYTES_MAX] = [512, 8 * STEP_BYTES];
/** The memory for the logged changes of a step. It holds about 100,000 keys. */
const CHANGES_BYTES_MAX = 32 * 1024 * 1024;
/** Raw keys that expire within this time are left out on both sides, because a store may remove them during a round. */
const EXPIRY_MARGIN_SECONDS = 3600;
/** The rest after a second difference. A cause that persists must not fill the storage with full backups. */
const REPEATED_REST_MS = 3_600_000;
/** The minimum time between two checks of the newest files, while the comparison waits for its budget. */
const CHECK_MS = 60_000;
/** The number of cached metadata files that each round fetches again. */
const REFETCHED_FILES = 4;
/** A pass that has begun pauses only when it has overdrawn its budget by this many times the size of the backup. */
const OVERDRAFT_SIZES = 1.5;

export interface VerifyOptions extends JobOptions {
  /** The memory for the logged changes of a step. Tests reduce it. */
  readonly bytesMax?: number | undefined;
}

/** Continues the comparison for one round, which uses one checkpoint. Returns the time to rest before the next round. */
export async function verifySchedule(
  env: ServiceEnv,
  client: Client,
  schedule: BackupSchedule,
  save: Report,
  options: VerifyOptions,
): Promise<number> {
  const beganMs = env.clock.monotonicMs();
  const { progress, log: task } = await backupStatus(client);
  const { root, logFolder } = await openSchedule(env, client, options.cache);
  const verification: Verification = progress?.verification?.log === logFolder ? progress.verification : {};
  const provedTs = BigInt(verification.verifiedTs ?? 0);
  if (progress === undefined || task === undefined || task.checkpoint <= provedTs) return PASS_REST_MS;
  const budget = new ReadBudget(env.clock, root.storage, 'comparison', schedule.setMs, progress.reads);
  const budgetMs = (isInPass: boolean): number =>
    schedule.verifyBytesPerSec ? 0 : budget.waitMs(isInPass ? OVERDRAFT_SIZES : 0);
  const waitMs = budgetMs(verification.nextKey !== undefined);
  if (waitMs > 0) {
    const check = new ReadBudget(env.clock, root.storage, 'check', schedule.setMs, progress.reads);
    const flaws = (await root.storage.findVanished()).map((name) => ({ name, flaw: 'the file is missing' }));
    await damageReporter(client, progress, save)(flaws);
    const lastFlush = [progress.lastFlush, options.cache?.known.newestFlush(logFolder)].filter(Boolean).sort().at(-1);
    await save({ lastFlush, checkedMs: env.clock.wallMs(), reads: check.settle() });
    // A run may find that the backup has grown, which shortens the wait.
    return Math.min(Math.max(waitMs, PASS_REST_MS), Math.max(check.waitMs(), CHECK_MS), REPEATED_REST_MS);
  }
  const report: Report = (changes) => save({ ...changes, reads: budget.settle() });
  const noteDamage = damageReporter(client, progress, report);
  try {
    options.cache?.expire(REFETCHED_FILES);
    options.cache?.known.expireIfDue();
    const catalog = await surveyLogs(await readCatalog(root), suspectsOf(progress));
    budget.measure(catalog);
    const log = catalog.logs.find(({ name }) => name === logFolder);
    if (await noteDamage(damageIn(catalog, logFolder, progress))) return PASS_REST_MS;
    if (log === undefined) return PASS_REST_MS;
    // A run rewrites checkpoint files that are behind.
    if (log.manifest.checkpoint < task.checkpoint)
      await markUncertain(client, log.manifest.checkpoint, task.checkpoint);
    await report({ lastFlush: lastFlushOf(log), checkedMs: env.clock.wallMs() });
    const inventory = await readInventory(client);
    const restMs = restMsAfter(env.clock.monotonicMs() - beganMs, 0, schedule.verifyBytesPerSec);
    const isRepeated = env.clock.wallMs() - (progress.difference?.atMs ?? 0) < 2 * REPEATED_REST_MS;
    const context = { env, client, schedule, report, log, inventory, isRepeated, budgetMs, noteDamage };
    using _ = holdHistory(client, log.manifest.checkpoint);
    using round = new Round({ ...options, ...context, storage: root.storage }, verification);
    const usable = catalog.fulls.filter(
      (full) => !full.isExpired && logAfter(catalog, full) === log && full.finishedTs <= log.manifest.checkpoint,
    );
    const first = usable.findLastIndex(({ finishedTs }) => finishedTs <= provedTs);
    return Math.max(restMs + (await round.run(usable.slice(Math.max(0, first)))), PASS_REST_MS);
  } finally {
    await report({});
  }
}

function damageIn(catalog: Survey, runningLog: string, progress: ScheduleProgress): FileFlaw[] {
  const flaws = [...unreadableFolders(catalog, runningLog), ...lostMetadata(catalog)];
  const { lastFlush = '' } = progress;
  if (catalog.logs.some((log) => wasPutBack(log, lastFlush)))
    flaws.push({ name: lastFlush, flaw: 'the file is missing' });
  if (lacksPublishedFull(catalog, progress)) flaws.push({ name: 'a full backup', flaw: 'the folder is missing' });
  return flaws;
}

/** The result reports the flaws for which the restorable times do not account yet, and returns whether there were any. */
function damageReporter(client: Client, progress: ScheduleProgress, report: Report): RoundContext['noteDamage'] {
  const { damaged = [], corruptFiles = [] } = progress;
  return async (flaws) => {
    const news = damaged.length < DAMAGED_MAX ? flaws.find(({ name }) => !damaged.includes(name)) : undefined;
    if (news === undefined) return false;
    // A run reads the corrupt files first, and drops those that it finds intact or that are no data files.
    await report({ corruption: `${news.name}: ${news.flaw}`, corruptFiles: [news.name, ...corruptFiles] });
    await markUncertain(client, 0n, await client.pd.getTimestamp());
    return true;
  };
}

/** Removes the times after `afterTs` from the status, and makes the schedule run. */
async function markUncertain({ pd }: Client, afterTs: bigint, ts: bigint): Promise<void> {
  await pd.call(MetaStorage.Put, { key: utf8(`${PD_KEYS.uncertainTimes}${afterTs}-${ts}`), value: EMPTY_BYTES });
}

interface RoundContext extends VerifyOptions {
  readonly env: ServiceEnv;
  readonly client: Client;
  readonly schedule: BackupSchedule;
  readonly report: Report;
  readonly log: ScheduledLog;
  readonly inventory: Inventory;
  /** Whether a difference has been found recently. */
  readonly isRepeated: boolean;
  readonly storage: MeteredStorage;
  /** Returns how long the limit on reads delays the next step. */
  budgetMs(isInPass: boolean): number;
  noteDamage(flaws: readonly FileFlaw[]): Promise<boolean>;
}

interface RangeComparison {
  readonly rebuilt: RangeChecksum;
  readonly differs: boolean;
}

class Round implements Disposable {
  readonly #context: RoundContext;
  readonly #ts: bigint;
  readonly #sets: readonly DataSet[];
  readonly #clusters: { readonly txn: BulkCluster; readonly raw: BulkCluster };
  readonly #expirySeconds: number;
  #verification: Verification;

  constructor(context: RoundContext, verification: Verification) {
    const { client, inventory, log, env } = context;
    const isV2 = inventory.apiVersion === 2;
    this.#context = context;
    this.#verification = verification;
    this.#ts = log.manifest.checkpoint;
    // Raw keys of API V1 have no log, and a restore skips deleted keyspaces.
    this.#sets = dataSetsOf(inventory).filter(
      ({ isRaw, keyspace }) => (isV2 || !isRaw) && keyspace?.state !== KeyspaceState.TOMBSTONE,
    );
    const raw = new BulkCluster(inKeyspace(client, isV2 ? DEFAULT_KEYSPACE_ID : undefined));
    this.#clusters = { txn: new BulkCluster(client), raw };
    this.#expirySeconds = Math.floor(env.clock.wallMs() / 1000) + EXPIRY_MARGIN_SECONDS;
  }

  /** Uses the first backup that can restore the checkpoint. Known damage fails the round only if there is none. */
  async run(fulls: readonly FullBackup[]): Promise<number> {
    const { storage, log, noteDamage } = this.#context;
    let damage: unknown;
    for (const full of fulls) {
      try {
        return await this.#compareFrom(full);
      } catch (error) {
        // The schedule knows of other gaps, and closes them with a full backup.
        if (!isDamage(error) && error instanceof BackupError && error.code !== 'Backup:Failed') continue;
        if (!isDamage(error)) throw error;
        if (isOfMetadata(error)) {
          // The survey has read only the newest metadata.
          const { flaws } = await readLog(
            log.storage,
            { kind: 'period', from: full.endVersion, to: this.#ts },
            log.manifest,
          );
          if (await noteDamage(flaws.map(({ name, flaw }) => ({ name: `${log.name}/${name}`, flaw })))) return 0;
        }
        const isData = /\.(sst|log)$/.test(storage.lastRead) && !isOfMetadata(error);
        if (isData && (await noteDamage([{ name: storage.lastRead, flaw: describeError(error) }]))) return 0;
        damage = error;
      }
    }
    if (damage !== undefined) throw damage;
    return 0;
  }

  async #compareFrom(full: FullBackup): Promise<number> {
    const { env, schedule, report, log, signal, isRepeated, budgetMs, storage, cache } = this.#context;
    const { clock } = env;
    const endMs = clock.monotonicMs() + ROUND_MS;
    let beganMs = clock.monotonicMs();
    const plan = await readPlan({ backups: [full.location], log, to: this.#ts, allowStaleRaw: true });
    for (;;) {
      const set = nextRange(this.#sets, this.#verification) ?? must(nextRange(this.#sets, {}), 'there is a data set');
      const { rebuilt, differs } = await this.#compare(plan, set);
      if (differs && !storage.hasListedAll) {
        // Metadata that a store has uploaded very late would explain the difference.
        cache?.known.expire();
        return 0;
      }
      if (differs) {
        await this.#withdraw(full, rebuilt);
        return isRepeated ? REPEATED_REST_MS : 0;
      }
      const previous = this.#verification;
      this.#verification = advancePass(this.#sets, previous, this.#ts, rebuilt.endKey);
      const restMs = restMsAfter(clock.monotonicMs() - beganMs, rebuilt.bytes, schedule.verifyBytesPerSec);
      await report({ verification: { ...this.#verification, log: log.name }, verificationError: undefined });
      if (this.#verification.nextKey === undefined || clock.monotonicMs() + restMs > endMs || budgetMs(true) > 0)
        return restMs;
      await sleep(clock, restMs, signal);
      beganMs = clock.monotonicMs();
    }
  }

  /** Compares the start of the range. */
  async #compare(plan: RestorePlan, set: DataSet): Promise<RangeComparison> {
    const { client, inventory, signal, bytesMax = CHANGES_BYTES_MAX } = this.#context;
    const { isRaw } = set;
    const chain = plan.parts.find((part) => part.set?.isRaw === isRaw && rangesOverlap(part.set, set))?.chain;
    const rebuilt = await this.#rebuild(chain, [chain === undefined ? set : firstFiles(chain, set)], bytesMax);
    const rawSnapshot = isRaw ? { ts: this.#ts, expirySeconds: this.#expirySeconds } : undefined;
    const read = { raw: isRaw, ts: this.#ts, rawSnapshot, apiVersion: inventory.apiVersion === 2 ? 2 : 0, signal };
    const readSource = async (ranges: readonly KeyRange[]): Promise<Checksum> => {
      const checksum = await readChecksum(isRaw ? this.#clusters.raw : this.#clusters.txn, ranges, read);
      // Such a store has ignored `rawSnapshot`.
      if (isRaw && checksum.fingerprint === undefined)
        throw new InconclusiveError('a store cannot read raw keys at a timestamp: upgrade all stores');
      return checksum;
    };
    const sides = {
      source: client,
      ts: this.#ts,
      isRaw,
      // A store that has missed the destruction of a dropped table may still have its keys, or a restore may.
      ignored: chain?.log?.span.deletions.filter(({ isGarbage }) => isGarbage) ?? [],
      read: (ranges: readonly KeyRange[]) =>
        Promise.all([readSource(ranges), this.#rebuild(chain, ranges, Number.POSITIVE_INFINITY)]),
    };
    const { startKey, endKey } = rebuilt;
    const found = await findDifference(sides, { startKey, endKey }, [await readSource([rebuilt]), rebuilt]);
    return { rebuilt, differs: found !== undefined };
  }

  /** Without a chain, a restore would not create the data set. */
  async #rebuild(chain: Chain | undefined, ranges: readonly KeyRange[], bytesMax: number): Promise<RangeChecksum> {
    if (chain === undefined) return { ...must(ranges[0], 'there is a range to rebuild'), ...NO_KEYS };
    const { env, signal } = this.#context;
    const pause = async (): Promise<void> => {
      await env.tasks.background.yield();
      signal.throwIfAborted();
    };
    return await rebuildChecksum(chain, ranges, { bytesMax, expirySeconds: this.#expirySeconds, pause });
  }

  async #withdraw(full: FullBackup, range: KeyRange): Promise<void> {
    const { client, report, log } = this.#context;
    // A new timeline explains the difference, and the schedule starts another log for it anyway.
    if ((await flushLog(client, SCHEDULE_TASK)).hasForked) return;
    const afterTs = BigInt(this.#verification.verifiedTs ?? 0);
    const rebuilt = `the range ${describeRange(range)}, rebuilt from ${full.name} and the log,`;
    const message = `${rebuilt} differs from the cluster at ${timestampText(this.#ts)}`;
    // Until the file has been written, the next round would find the difference again.
    await report({ difference: { message, atMs: physicalMsOf(await client.pd.getTimestamp()) } });
    await writeWithdrawal(log.storage, { afterTs, reason: message });
    await markUncertain(client, afterTs, this.#ts);
  }

  [Symbol.dispose](): void {
    this.#clusters.txn.close();
    this.#clusters.raw.close();
  }
}

/** Shortens the range to the first SST files of the backup that have enough data for a step. */
function firstFiles({ first, log }: Chain, range: KeyRange): KeyRange {
  const stepBytes = Math.min(
    STEP_BYTES + STEP_BYTES_PER_PART * countParts(log ? extentsIn(log.span) : []),
    STEP_BYTES_MAX,
  );
  const files = first.meta.files.filter((file) => rangesOverlap(file, range));
  let bytes = 0;
  for (const { totalBytes, endKey } of files.sort((a, b) => compareBytes(a.startKey, b.startKey))) {
    bytes += totalBytes;
    if (bytes >= stepBytes && isBeforeEnd(range.startKey, endKey))
      return { startKey: range.startKey, endKey: earlierEnd(endKey, range.endKey) };
  }
  return { startKey: range.startKey, endKey: range.endKey };
}

function isOfMetadata(error: unknown): boolean {
  return error instanceof BackupError && error.code === 'Backup:Damaged';
}

function isDamage(error: unknown): boolean {
  if (isOfMetadata(error)) return true;
  const cause = isError(error) && error.cause instanceof StorageError ? error.cause : error;
  return isCorruption(cause) || (cause instanceof StorageError && /:(NotFound|Damaged)$/.test(cause.code));
}
