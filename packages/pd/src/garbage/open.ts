/** Runs the garbage collector against the cluster while this member is the leader. */
import type { Env } from '@tessera/env';
import type { Scope } from '../common/scope.ts';
import type { LeaderContext } from '../context.ts';
import type { Trust } from '../trust.ts';
import { GarbageCollector } from './garbage-collector.ts';
import { hasTidb, isGcOff } from './gc-status.ts';
import { connectToOwnCluster } from './own-client.ts';

/** The interval at which the collector checks whether a run is due. */
const TICK_MS = 10_000;

export function openGarbageCollector(
  env: Env,
  trust: Trust,
  {
    group,
    gc,
    settings,
    storage,
    minResolvedTs,
  }: Pick<LeaderContext, 'group' | 'gc' | 'settings' | 'storage' | 'minResolvedTs'>,
  scope: Scope,
): void {
  const collector = new GarbageCollector({
    clock: env.clock,
    log: env.log.child({ component: 'gc' }),
    config: () => settings.current,
    minResolvedTs: () => minResolvedTs.cluster,
    hasTidb: () => hasTidb({ storage }),
    isOff: () => isGcOff({ clock: env.clock, gc, settings, storage }),
    connect: () => connectToOwnCluster(env, trust, group, 'gc'),
  });
  scope.every(TICK_MS, () => void collector.tick());
  scope.atEnd(() => collector.stop());
}
