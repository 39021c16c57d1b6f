/**
 * Implements SplitRegions: sends split commands to the leaders of the regions that contain the keys, and waits for a
 * bounded number of rounds until the keys are region boundaries. A round in which a further key becomes one does not count.
 */
import { latin1 } from '@tessera/base';
import { type Clock, sleep } from '@tessera/env';
import type { Cluster } from './cluster.ts';

/** Each round sends the commands once and then polls. A healthy store splits within a few hundred milliseconds. */
const ROUND_MS = 1000;
const POLL_MS = 50;
/** The upper bound for the retry limit that clients specify. */
const MAX_ROUNDS = 10;
const DEFAULT_ROUNDS = 3;

export interface SplitOutcome {
  readonly regionIds: readonly number[];
  readonly percentage: number;
}

export async function splitRegions(
  context: { readonly cluster: Cluster; readonly clock: Clock; readonly closing: AbortSignal },
  splitKeys: readonly Uint8Array[],
  retryLimit: number,
): Promise<SplitOutcome> {
  const { cluster, clock, closing } = context;
  const keys = [...new Set(splitKeys.map((key) => latin1(key)))].filter((key) => key !== '').sort();
  const rounds = Math.min(MAX_ROUNDS, retryLimit > 0 ? retryLimit : DEFAULT_ROUNDS);
  let awaited = keys.filter((key) => !isBoundary(cluster, key));
  for (let round = 0; round < rounds && !allDone(cluster, keys);) {
    let isAsked = false;
    for (let waited = 0; waited < ROUND_MS && !allDone(cluster, keys); waited += POLL_MS) {
      // After a restart of PD or of a store, a leader may not have reported yet.
      if (!isAsked) isAsked = askLeaders(cluster, keys);
      await sleep(clock, POLL_MS, closing);
    }
    const before = awaited.length;
    awaited = awaited.filter((key) => !isBoundary(cluster, key));
    if (awaited.length === before) round++;
  }
  const regionIds: number[] = [];
  for (const key of keys) {
    const region = cluster.regions.tree.byKey(key);
    if (region?.startKey === key) regionIds.push(region.meta.id);
  }
  const percentage = keys.length === 0 ? 100 : Math.floor((100 * regionIds.length) / keys.length);
  return { regionIds, percentage };
}

function isBoundary(cluster: Cluster, key: string): boolean {
  return cluster.regions.tree.byKey(key)?.startKey === key;
}

function allDone(cluster: Cluster, keys: readonly string[]): boolean {
  return keys.every((key) => isBoundary(cluster, key));
}

/** Sends the split commands. Returns false if no leader was reachable. */
function askLeaders(cluster: Cluster, keys: readonly string[]): boolean {
  const byRegion = new Map<number, string[]>();
  for (const key of keys) {
    const region = cluster.regions.tree.byKey(key);
    if (region === undefined || region.startKey === key) continue;
    const wanted = byRegion.get(region.meta.id) ?? [];
    wanted.push(key);
    byRegion.set(region.meta.id, wanted);
  }
  let asked = false;
  for (const [regionId, wanted] of byRegion) asked = cluster.pushSplit(regionId, wanted) || asked;
  return asked;
}
