/**
 * Determines which GC safe point applies to which keys. A keyspace with `gc_management_type = keyspace_level` has its
 * own, and the cluster's applies to all other keys. Under a PD without the GC state methods, no keyspace has its own:
 * stores, readers and backups all use the cluster's.
 */
import type { GcSafePoints } from '@tessera/codec';
import * as pdpb from '@tessera/proto/pdpb';
import { ifUnimplemented } from './errors.ts';
import type { PdCallOptions } from './options.ts';
import type { PdClient } from './pd-client.ts';

/** Returns the GC state of each keyspace that has its own, by keyspace ID. */
export async function keyspaceGcStates(pd: PdClient, options?: PdCallOptions): Promise<Map<number, pdpb.GCState>> {
  const request = { excludeGcBarriers: true, excludeGlobalGcBarriers: true };
  const response = await pd.call(pdpb.PD.GetAllKeyspacesGCStates, request, options).catch(ifUnimplemented);
  const states = new Map<number, pdpb.GCState>();
  for (const state of response?.gcStates ?? []) {
    const keyspace = state.keyspaceScope?.keyspace;
    const id = keyspace?.kind === 'keyspaceId' ? keyspace.value : (keyspace?.value.keyspaceId ?? 0);
    if (state.isKeyspaceLevelGc) states.set(id, state);
  }
  return states;
}

/** Returns the safe points below which stores may remove versions. Only stores of API V2 have keyspaces. */
export async function gcSafePoints(
  pd: PdClient,
  hasKeyspaces: boolean,
  options?: PdCallOptions,
): Promise<GcSafePoints> {
  // In this order, a keyspace that is missing from the list has no versions below the cluster's safe point.
  const safePoint = await pd.getGcSafePoint(options);
  if (!hasKeyspaces) return { safePoint };
  const states = await keyspaceGcStates(pd, options);
  return { safePoint, keyspaces: new Map([...states].map(([id, state]) => [id, state.gcSafePoint])) };
}
