/**
 * Creates a keyspace. It stays disabled until regions are split at its boundaries, so that no client sees a region that
 * extends beyond the keyspace. The split checker requests the splits; this module only waits for them.
 */
import { type Clock, sleep } from '@tessera/env';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import type { Cluster } from '../cluster/cluster.ts';
import { Failure } from '../cluster/failure.ts';
import { type Keyspaces, keyspaceIdOf } from '../cluster/keyspaces.ts';
import type { PdConfig } from '../config/items.ts';
import type { Coordinator } from './coordinator.ts';
import { keyspaceBoundaries } from './key-boundaries.ts';

interface Context {
  readonly cluster: Cluster;
  readonly keyspaces: Keyspaces;
  readonly scheduling: Coordinator;
  readonly settings: { readonly current: PdConfig };
  readonly clock: Clock;
  readonly closing: AbortSignal;
}

/** Returns `timeout` if the stores did not split in time. In that case the keyspace is removed again. */
export async function createKeyspace(
  context: Context,
  name: string,
  config: ReadonlyMap<string, string>,
  id?: number,
): Promise<Failure | keyspacepb.KeyspaceMeta | 'timeout'> {
  const { keyspaces, scheduling, settings } = context;
  // While scheduling is inactive, no split can happen, so do not wait. The checker splits the regions later.
  const waits = settings.current['keyspace.wait-region-split'] && scheduling.standstill === undefined;
  if (!waits) return keyspaces.create(name, config, keyspacepb.KeyspaceState.ENABLED, id);
  const meta = await keyspaces.create(name, config, keyspacepb.KeyspaceState.DISABLED, id);
  if (meta instanceof Failure) return meta;
  const own = keyspaceIdOf(meta);
  if (await boundariesAppear(context, keyspaceBoundaries(own))) {
    return keyspaces.setState(own, keyspacepb.KeyspaceState.ENABLED);
  }
  await keyspaces.remove(meta);
  return 'timeout';
}

async function boundariesAppear(
  { cluster, scheduling, settings, clock, closing }: Context,
  keys: string[],
): Promise<boolean> {
  const { tree } = cluster.regions;
  const endMs = clock.monotonicMs() + settings.current['keyspace.wait-region-split-timeout'];
  let missing = keys;
  while (true) {
    missing = missing.filter((key) => tree.byKey(key)?.startKey !== key);
    if (missing.length === 0) return true;
    if (clock.monotonicMs() >= endMs || closing.aborted) return false;
    for (const key of missing) {
      const region = tree.byKey(key);
      if (region !== undefined) scheduling.suspect(region.meta.id);
    }
    await sleep(clock, settings.current['keyspace.check-region-split-interval'], closing);
  }
}
