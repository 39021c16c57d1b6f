/** The regions that the store under test shares with its stand-in neighbors. */
import type { Region } from '@tessera/proto/metapb';
import { newEpoch, newPeer, newRegion } from '@tessera/raftstore';

const REGIONS = Number(process.env['BENCH_REGIONS'] ?? 1875);
/** PD allocates no IDs this high during the benchmark. */
export const FIRST_STAND_IN = 1_000_000;
const FIRST_REGION = 2_000_000;

/** What the stand-ins have seen since they started. */
export interface Counts {
  sent: number;
  received: number;
  /** The open connections between the store and the stand-ins, in both directions. */
  connections: number;
  /** The regions whose leader has been fortified. */
  fortified: number;
  /** The pre-vote requests of the store. An idle store sends none. */
  campaigns: number;
}

/** Each region's first peer is its leader. The store under test leads every third region. */
export function regionsOf(storeId: number, neighbors: number): Region[] {
  const keyOf = (i: number): Uint8Array => Buffer.from(i % REGIONS === 0 ? '' : `t${String(i).padStart(29, '0')}`);
  return Array.from({ length: REGIONS }, (_, i) => {
    const id = FIRST_REGION + 4 * i;
    const stores = [2 * i, 2 * i + 1].map((n) => FIRST_STAND_IN + (n % neighbors));
    stores.splice(i % 3, 0, storeId);
    const peers = stores.map((store, n) => newPeer(id + 1 + n, store));
    return newRegion(id, keyOf(i), keyOf(i + 1), newEpoch(5, 5), peers);
  });
}
