/**
 * A store's access to the history records in PD (`HistoryRecords`). It replaces the intents of range deletions and
 * ingestions with their outcomes, keeps the records bounded, and follows which history is missing.
 */
import { describeError, EMPTY_BYTES, fromHex, type Logger, latin1, must, prefixRange, toHex } from '@tessera/base';
import { composeTimestamp, laterTs, lowestSafePoint } from '@tessera/codec';
import {
  HistoryRecords,
  type RangeRecord,
  type RangeRecords,
  type Restore,
  restoreKey,
  restoresOf,
} from '@tessera/history';
import { gcSafePoints, ifUnimplemented, type PdClient } from '@tessera/pd-client';
import type { MissingHistory, RegionError } from '@tessera/storage';
import type { ClusterState } from '../common/cluster-state.ts';

/** The calls between an intent and its effect must fit well into `OUTCOME_WINDOW`. */
export const PD_CALL = { timeoutMs: 5000 };
/** The first request after this interval (one minute) prunes the records. */
const PRUNE_INTERVAL = composeTimestamp(60_000, 0);

/** These errors are returned only before a proposal, or by an entry that was applied without effect. */
export function hadNoEffect(error: RegionError | undefined): boolean {
  return (
    (error?.epochNotMatch ?? error?.keyNotInRegion ?? error?.serverIsBusy ?? error?.raftEntryTooLarge) !== undefined
  );
}

export interface StoreHistoryOptions {
  readonly log: Logger;
  readonly pd: PdClient;
  readonly clusterState: ClusterState;
  readonly missingHistory: MissingHistory;
  readonly hasKeyspaces: boolean;
}

export class StoreHistory extends HistoryRecords {
  readonly #options: StoreHistoryOptions;
  #prunedTs = 0n;

  constructor(options: StoreHistoryOptions) {
    super(options.pd, PD_CALL);
    this.#options = options;
    this.#applyMissingHistory();
  }

  /**
   * Follows the restores until `signal` aborts, and resolves after PD's first response. They are saved with the cluster
   * state, so that they also apply after a start without PD.
   */
  followRestores(signal: AbortSignal): Promise<void> {
    const known = Promise.withResolvers<void>();
    const take: Parameters<PdClient['follow']>[1] = (pairs) => {
      known.resolve();
      this.#learn(restoresOf(pairs.map(({ key, value }) => ({ key: latin1(key), value }))));
    };
    void this.#options.pd.follow(restoreKey(false, EMPTY_BYTES), take, signal).then(known.resolve);
    return known.promise;
  }

  /** Reads the restores now. A restore requests this when it ends, because a notification may be late. */
  async refreshRestores(): Promise<void> {
    this.#learn((await this.restoresSince(0n, false).catch(ifUnimplemented)) ?? []);
  }

  /** The start of a range's history never goes back, so responses may arrive in any order. */
  #learn(restores: readonly Restore[]): void {
    const { clusterState } = this.#options;
    if (restores.length === 0) return;
    const starts = { ...clusterState.facts.historyStarts };
    for (const { startKey, historyTs } of restores) {
      const prefix = toHex(startKey);
      starts[prefix] = `${laterTs(historyTs, BigInt(starts[prefix] ?? 0))}`;
    }
    void clusterState.update({ historyStarts: starts });
    this.#applyMissingHistory();
  }

  #applyMissingHistory(): void {
    const { clusterState, missingHistory } = this.#options;
    missingHistory.set(
      Object.entries(clusterState.facts.historyStarts ?? {}).map(([prefix, ts]) => ({
        ...prefixRange(must(fromHex(prefix), 'the cluster state has a checksum')),
        historyTs: BigInt(ts),
      })),
    );
  }

  /**
   * Replaces an intent with the record of the completed request, or removes it if the request was rejected. Resolves
   * with false if that record could not be written. The intent then remains, and readers treat its outcome as unknown.
   */
  async settle<T extends RangeRecord>(records: RangeRecords<T>, intent: T, completed: T | undefined): Promise<boolean> {
    const { pd, log, hasKeyspaces } = this.#options;
    let isRecorded = false;
    try {
      if (completed !== undefined) await records.put(completed);
      isRecorded = true;
      await records.remove(intent);
      if (intent.ts - this.#prunedTs < PRUNE_INTERVAL) return true;
      this.#prunedTs = intent.ts;
      const safePoint = lowestSafePoint(await gcSafePoints(pd, hasKeyspaces, PD_CALL));
      await Promise.all([this.deletions.prune(safePoint, intent.ts), this.ingestions.prune(safePoint, intent.ts)]);
    } catch (error) {
      log.warn?.('failed to update the history records in PD', { error: describeError(error) });
    }
    return isRecorded;
  }
}
