/** Determines who collects old MVCC versions in the cluster, for the collector and the console. */
import { physicalMsOf } from '@tessera/codec';
import type { PdServiceHost } from '@tessera/pd/service-host';
import { keyspaceIdOf } from '@tessera/pd/service-host';
import { KeyspaceState } from '@tessera/proto/keyspacepb';

/** The etcd key prefixes under which TiDB servers register. */
const TIDB_SERVERS = ['/tidb/server/info/', '/topology/tidb/'];
/** An application that calls `client.gc()` is expected to advance the safe point at least this often. */
const SAFE_POINT_AGE_MS_MAX = 86_400_000;

export const GC_OFF = {
  what: 'Garbage collection is off, so old MVCC versions accumulate on disk.',
  todo: 'To enable it, run: tessera ctl config set gc.enable true',
};

export function hasTidb({ storage }: Pick<PdServiceHost, 'storage'>): boolean {
  return TIDB_SERVERS.some((prefix) => storage.list(prefix).length > 0);
}

/** Returns whether neither PD, TiDB nor an application advances the GC safe point. */
export function isGcOff(pd: Pick<PdServiceHost, 'clock' | 'gc' | 'settings' | 'storage'>): boolean {
  if (pd.settings.current['gc.enable'] || hasTidb(pd)) return false;
  const { gcSafePoint } = pd.gc.state(undefined);
  return gcSafePoint === 0n || pd.clock.wallMs() - physicalMsOf(gcSafePoint) > SAFE_POINT_AGE_MS_MAX;
}

/** Returns the names of the keyspaces that have their own safe point, and whose owners do not advance it. */
export function uncollectedKeyspaces({
  clock,
  gc,
  keyspaces,
}: Pick<PdServiceHost, 'clock' | 'gc' | 'keyspaces'>): string[] {
  return keyspaces
    .all()
    .filter((meta) => keyspaces.hasOwnGc(meta) && meta.state === KeyspaceState.ENABLED)
    .filter((meta) => clock.wallMs() - physicalMsOf(gc.state(keyspaceIdOf(meta)).gcSafePoint) > SAFE_POINT_AGE_MS_MAX)
    .map(({ name }) => name);
}
