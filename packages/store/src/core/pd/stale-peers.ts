/**
 * Removes stale peers. A peer that has no contact with a leader may have been removed while this store was down, with
 * no other peer left to notify it. The store therefore queries PD, and destroys the peer if PD has a newer membership
 * that does not include it.
 */
import { describeError, type Logger, reportUnexpected } from '@tessera/base';
import { type PdClient, PdError } from '@tessera/pd-client';
import type { Region } from '@tessera/proto/metapb';
import type { Observer, RaftStoreApi } from '@tessera/raftstore';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';

/** The maximum number of concurrent PD requests. A peer that is skipped is checked again later. */
const REQUESTS_MAX = 16;

export interface StalePeersOptions {
  readonly store: RaftStoreApi;
  readonly pd: Pick<PdClient, 'getRegionById'>;
  readonly log: Logger;
  readonly background: BackgroundMetrics;
}

export class StalePeers implements Observer {
  readonly #options: StalePeersOptions;
  readonly #asked = new Set<number>();

  constructor(options: StalePeersOptions) {
    this.#options = options;
  }

  leaderMissing({ id }: Region, peerId: number): void {
    if (this.#asked.has(id) || this.#asked.size >= REQUESTS_MAX) return;
    this.#asked.add(id);
    this.#options.background.stalePeerChecks++;
    void this.#ask(id, peerId).finally(() => this.#asked.delete(id));
  }

  async #ask(regionId: number, peerId: number): Promise<void> {
    const { store, pd, log } = this.#options;
    try {
      const known = await pd.getRegionById(regionId);
      // If PD does not know the region, it may simply not have received a heartbeat for it yet.
      if (known === undefined || known.region.peers.some(({ id }) => id === peerId)) return;
      const removed = store.commands.removeStalePeer(regionId, peerId, known.region.regionEpoch?.confVer ?? 0);
      if (removed)
        log.info?.('removed a stale peer that is no longer a member according to PD', {
          region: regionId,
          peer: peerId,
        });
    } catch (error) {
      reportUnexpected(log, error, PdError);
      log.debug?.('failed to check a stale peer with PD', { region: regionId, error: describeError(error) });
    }
  }
}
