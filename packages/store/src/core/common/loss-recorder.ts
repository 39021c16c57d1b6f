/**
 * Begins a new timeline when this store continues without writes that it may have acknowledged, so that no backup, log
 * or standby combines the states before and after the loss.
 *
 * An operator's acceptance of lost blocks waits for PD. A lost raft log or an older copy can be found while PD is down,
 * so it is first saved with the cluster state. The store calls {@link LossRecorder.record} before it serves again.
 */
import type { Logger } from '@tessera/base';
import type { Random } from '@tessera/env';
import { HistoryRecords, type RecoveryCause } from '@tessera/history';
import { ifUnimplemented, type PdClient } from '@tessera/pd-client';
import { PD } from '@tessera/proto/pdpb';
import type { Observer } from '@tessera/raftstore';
import type { ClusterState } from './cluster-state.ts';
import { StoreError } from './store-ident.ts';

/** The caller tries again after a failure. */
const PD_CALL = { timeoutMs: 5000 };

export interface LossRecorderOptions {
  readonly log: Logger;
  readonly random: Random;
  readonly pd: PdClient;
  readonly clusterState: ClusterState;
}

export class LossRecorder implements Observer {
  readonly #options: LossRecorderOptions;

  constructor(options: LossRecorderOptions) {
    this.#options = options;
  }

  async writesLost(cause: 'corrupt-log' | 'older-copy'): Promise<void> {
    if (await this.#options.clusterState.update({ unrecordedLoss: cause })) return;
    const text = 'this store may have lost acknowledged writes, and failed to save that in cluster-state.json';
    throw new StoreError('KV:Store:EngineLost', `${text}: check the disk and its free space`);
  }

  beforeLossAccepted(): Promise<void> {
    return this.#beginTimeline('lost-blocks');
  }

  /** Tessera's PD records an unsafe recovery itself, before it sends a plan. */
  async recordUnsafeRecovery(): Promise<void> {
    const isKept = await new HistoryRecords(this.#options.pd, PD_CALL).isKeptByPd().catch(ifUnimplemented);
    if (isKept === false) await this.#beginTimeline('unsafe-recovery');
  }

  /**
   * TiKV's PD does not notice that `pd-recover` has rebuilt it without the history records. That tool leaves the
   * replica count of the cluster's record at 0, and every store must register again afterward.
   */
  async recordLostHistory(): Promise<void> {
    const { pd } = this.#options;
    const response = await pd.call(PD.GetClusterConfig, {}, PD_CALL).catch(ifUnimplemented);
    if (response?.cluster?.maxPeerCount !== 0) return;
    // Tessera's PD has recorded its start, and with it the loss.
    if ((await new HistoryRecords(pd, PD_CALL).startId()) === 0) await this.#beginTimeline('lost-journal');
  }

  /** Records a saved loss in PD, if there is one. Rejects if PD is unreachable. */
  async record(): Promise<void> {
    const { clusterState } = this.#options;
    const cause = clusterState.facts.unrecordedLoss;
    if (cause === undefined) return;
    await this.#beginTimeline(cause);
    await clusterState.update({ unrecordedLoss: undefined });
  }

  async #beginTimeline(cause: RecoveryCause): Promise<void> {
    const { pd, random, log } = this.#options;
    // A PD without etcd's API holds no history records that anything could rely on.
    await new HistoryRecords(pd, PD_CALL).recordLossyRecovery(cause, random.u32()).catch(ifUnimplemented);
    log.warn?.('the cluster continues on a new timeline: take a full backup, and check its standbys', { cause });
  }
}
