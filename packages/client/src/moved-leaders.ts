/**
 * Finds the calls that wait for a silent store although their regions have elected leaders elsewhere
 * (`stall-watch.ts`).
 * A store that is only slow keeps its leaders, so its calls are not repeated.
 */
import type { PdClient } from '@tessera/pd-client';
import type * as metapb from '@tessera/proto/metapb';
import type { AnyCall } from './call.ts';

/** The maximum number of concurrent lookups in PD. Further regions are checked when these have moved. */
const LOOKUPS_MAX = 128;

export class MovedLeaders {
  readonly #pd: PdClient;
  readonly #moved: (call: AnyCall, leader: metapb.Peer) => void;
  /** The ids of the regions that are being looked up. */
  readonly #lookups = new Set<number>();

  /** `moved` is called for an attempt that is still pending at a store that no longer leads its region. */
  constructor(pd: PdClient, moved: (call: AnyCall, leader: metapb.Peer) => void) {
    this.#pd = pd;
    this.#moved = moved;
  }

  check(calls: readonly AnyCall[]): void {
    // A replica read is not addressed to the leader.
    const toLeaders = calls.filter(({ settled, reading }) => !settled && reading === undefined);
    for (const [regionId, group] of Map.groupBy(toLeaders, ({ region }) => region?.id)) {
      if (this.#lookups.size >= LOOKUPS_MAX) return;
      if (regionId !== undefined && !this.#lookups.has(regionId)) void this.#lookUp(regionId, group);
    }
  }

  async #lookUp(regionId: number, calls: readonly AnyCall[]): Promise<void> {
    const attempts = calls.map((call) => ({ call, connection: call.connection, requestId: call.requestId }));
    this.#lookups.add(regionId);
    // Without PD, the calls wait for the store or for their deadlines.
    const found = await this.#pd.getRegionById(regionId).catch(() => undefined);
    this.#lookups.delete(regionId);
    const leader = found?.leader;
    if (leader === undefined || leader.id === 0) return;
    for (const { call, connection, requestId } of attempts) {
      const isPending = !call.settled && call.connection === connection && call.requestId === requestId;
      if (isPending && call.peer?.storeId !== leader.storeId) this.#moved(call, leader);
    }
  }
}
