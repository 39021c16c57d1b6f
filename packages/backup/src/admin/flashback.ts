/**
 * Returns a key range of a running cluster to an earlier timestamp, in place (`KvPrepareFlashbackToVersion`,
 * `KvFlashbackToVersion`):
 *
 *   1. The locks in the range are resolved, because the next step would also roll back those of committed transactions.
 *   2. Every region is prepared, after which it rejects all other requests.
 *   3. A commit timestamp is taken, which is above every earlier read.
 *   4. Each region writes its old values as new versions, and resumes serving.
 *
 * The same call resumes an interrupted flashback. Until then, the prepared regions reject reads and writes.
 */

import { earlierEnd, type KeyRange, laterStart, overlapOf } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { HistoryRecords, isLossyRecovery } from '@tessera/history';
import { Tikv } from '@tessera/proto/tikvpb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster, type LedRegion, Retry, regionContextOf } from '../common/bulk-cluster.ts';
import { finishTransactions } from '../common/finish-transactions.ts';
import { checkPastState, SnapshotLostError, warnOfDowntime } from '../common/history-errors.ts';
import { type DataSet, readInventory } from '../common/inventory.ts';
import { findOmittedKeys, warnOfOmitted } from '../common/omitted-keys.ts';
import { SafePoint } from '../common/safe-point.ts';
import type { Progress } from '../snapshot/backup.ts';

/** The range is unavailable until the last region has finished. */
const REGIONS_PER_STORE = 32; // DRAWN: 1
/** A region of 100 MiB in which every value has changed takes several seconds. */
const CALL_TIMEOUT_MS = 600_000;
/** The locks of a client that has crashed expire within 20 s. */
const COMMIT_WAIT_MS = 30_000;

export interface FlashbackOptions {
  /** The timestamp to return to. */
  readonly version: bigint;
  readonly range?: KeyRange | undefined;
  readonly signal?: AbortSignal | undefined;
  /** How long to wait for a store that does not respond. Default: three minutes. */
  readonly waitLimitMs?: number | undefined;
  /** Reports progress in regions. Each region is counted twice: when it is prepared, and when it is finished. */
  readonly progress?: ((done: Progress) => void) | undefined;
}

export interface FlashbackResult {
  readonly regions: number;
  /** The timestamp from which the old values are visible. */
  readonly commitTs: bigint;
  /** Present if the database has keys that were not reverted, or may have. */
  readonly warnings?: readonly string[];
}

export async function flashback(client: Client, options: FlashbackOptions): Promise<FlashbackResult> {
  using cluster = new BulkCluster(client, options.waitLimitMs);
  const result = await new Flashback(cluster, options).run();
  const warnings = (await new HistoryRecords(client.pd).blindSpots(options.version))
    .filter(({ kind }) => kind === 'ingestion')
    .map(({ text }) => `keys that were imported after the flashback timestamp may remain, because ${text}`);
  warnings.push(...(await warnOfDowntime(client, options.version)));
  if (options.range === undefined) {
    // The regions of an interrupted flashback reject reads, so the other keys can be listed only now.
    const isCovered = (set: DataSet): boolean =>
      !set.isRaw && overlapOf(set, keyLayoutOf(client).range(false)) !== undefined;
    const omitted = await findOmittedKeys(client, await readInventory(client), isCovered);
    warnings.push(...warnOfOmitted('were not reverted', omitted));
  }
  return warnings.length === 0 ? result : { ...result, warnings };
}

type Outcome = { readonly regionError: { readonly message: string } | undefined; readonly error: string };
type RegionRequest = (found: LedRegion, range: KeyRange) => Promise<Outcome>;

/**
 * Several ranges map to one region if regions have merged since the ranges were computed. These ranges share one call,
 * unless that call fails.
 */
function oncePerRegion(step: RegionRequest): RegionRequest {
  const calls = new Map<string, Promise<Outcome>>();
  return (found, range) => {
    const id = `${found.region.id}/${found.region.regionEpoch?.version}`;
    const known = calls.get(id);
    if (known !== undefined) return known;
    const call = step(found, range);
    calls.set(id, call);
    const forget = (): boolean => calls.delete(id);
    call.then(({ regionError }) => regionError !== undefined && forget(), forget);
    return call;
  };
}

class Flashback {
  readonly #cluster: BulkCluster;
  readonly #options: FlashbackOptions;
  readonly #range: KeyRange;
  #done = 0;
  /** The number of regions when the flashback began. */
  #regions = 0;

  constructor(cluster: BulkCluster, options: FlashbackOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#range = options.range ?? keyLayoutOf(cluster.client).range(false);
  }

  async run(): Promise<FlashbackResult> {
    const { pd } = this.#cluster.client;
    const { version } = this.#options;
    const startTs = await pd.getTimestamp();
    if (version >= startTs) {
      throw new BackupError(
        'Backup:Refused',
        `flashback timestamp ${version} is in the future (the cluster is at ${startTs})`,
      );
    }
    const safePoint = await SafePoint.hold(this.#cluster.client, version, { range: this.#range });
    using _ = safePoint.renewals;
    await checkPastState(this.#cluster.client, this.#range, version, {
      what: 'cannot flash back to',
      advice: 'Choose a later timestamp or a prefix that is not affected, or restore a backup.',
    }).catch(async (error: unknown) => {
      // Only finishing an interrupted flashback opens its regions again. The last check then reports the error.
      if (error instanceof SnapshotLostError && (await this.#isInterruptedByRecovery())) return;
      await safePoint.release();
      throw error;
    });
    await this.#resolveLocks();
    await this.#all((found, range) => this.#prepare(found, range, startTs));
    // Reads are rejected from now on, so this timestamp is above all of them.
    const commitTs = await pd.getTimestamp();
    await this.#all((found, range) => this.#finish(found, range, startTs, commitTs));
    // A deletion or an ingestion may have reached a region between the first check and the region's preparation.
    await checkPastState(this.#cluster.client, this.#range, version, {
      what: 'the flashback has finished, but could not return all keys to',
      advice: 'Restore this range from a backup.',
    }).finally(() => safePoint.release());
    return { regions: this.#regions, commitTs };
  }

  /** A transaction that has prewritten its keys may be committed already, so the flashback gives it time to finish. */
  #resolveLocks(): Promise<void> {
    const { clock } = this.#cluster;
    const untilMs = clock.monotonicMs() + Math.min(COMMIT_WAIT_MS, this.#options.waitLimitMs ?? COMMIT_WAIT_MS);
    return finishTransactions(this.#cluster, this.#range, {
      isRelevant: ({ isPessimistic }) => !isPessimistic,
      shouldWait: () => clock.monotonicMs() < untilMs,
      signal: this.#options.signal,
    });
  }

  async #isInterruptedByRecovery(): Promise<boolean> {
    const cluster = this.#cluster;
    if (!(await new HistoryRecords(cluster.client.pd).restartsSince(this.#options.version)).some(isLossyRecovery))
      return false;
    const { startKey, endKey } = this.#range;
    const regions = await cluster.regions(cluster.border(startKey, false), cluster.border(endKey, false));
    return regions.some(({ isInFlashback }) => isInFlashback);
  }

  /**
   * Runs the step on every region. Each call covers the region's whole share of the flashback, because the region resumes
   * serving as soon as one call has finished.
   */
  async #all(step: RegionRequest): Promise<void> {
    const { signal, progress } = this.#options;
    const once = oncePerRegion(step);
    const keyOf = (border: Uint8Array): Uint8Array => keyLayoutOf(this.#cluster.client).keyOfBoundary(border, false);
    const planned = ({ length }: readonly KeyRange[]): void => {
      this.#regions ||= length;
    };
    const options = {
      what: 'failed to flash back a region',
      form: 'txn',
      perStore: REGIONS_PER_STORE,
      signal,
      planned,
    } as const;
    await this.#cluster.visit([this.#range], options, async ([found]) => {
      const startKey = laterStart(keyOf(found.region.startKey), this.#range.startKey);
      const endKey = earlierEnd(keyOf(found.region.endKey), this.#range.endKey);
      const { regionError, error } = await once(found, { startKey, endKey });
      if (regionError !== undefined) throw new Retry(regionError.message);
      if (error !== '') throw new BackupError('Backup:Failed', `region ${found.region.id}: ${error}`);
      this.#done++;
      progress?.({ done: this.#done, total: Math.max(this.#done, 2 * this.#regions), bytes: 0 });
      return [];
    });
  }

  #prepare(found: LedRegion, range: KeyRange, startTs: bigint): Promise<Outcome> {
    const request = { context: this.#context(found), ...range, startTs, version: this.#options.version };
    return this.#cluster.call(found.leader.storeId, (store) =>
      store.unary(Tikv.KvPrepareFlashbackToVersion, request, { timeoutMs: CALL_TIMEOUT_MS }),
    );
  }

  #finish(found: LedRegion, range: KeyRange, startTs: bigint, commitTs: bigint): Promise<Outcome> {
    const request = { context: this.#context(found), ...range, startTs, commitTs, version: this.#options.version };
    return this.#cluster.call(found.leader.storeId, (store) =>
      store.unary(Tikv.KvFlashbackToVersion, request, { timeoutMs: CALL_TIMEOUT_MS }),
    );
  }

  #context(found: LedRegion) {
    return { ...regionContextOf(found), apiVersion: keyLayoutOf(this.#cluster.client).apiVersion };
  }
}
