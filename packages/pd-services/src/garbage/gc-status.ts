/** Determines who collects old MVCC versions in the cluster, for the collector and the console. */
import { physicalMsOf } from '@tessera/codec';
import type { PdServiceHost } from '@tessera/pd/service-host';
import { keyspaceIdOf } from '@tessera/pd/service-host';
import { KeyspaceState } from '@tessera/proto/keyspacepb';

/** The etcd key prefixes under which TiDB servers register. */
const TIDB_SERVERS = ['/tidb/server/info/', '/topology/tidb/'];
/** TiDB writes this key without a lease, so it remains while all TiDB servers are down. */
const TIDB_SCHEMA_VERSION = '/tidb/ddl/global_schema_version';
/** An application that calls `client.gc()` is expected to advance the safe point at least this often. */
const SAFE_POINT_AGE_MS_MAX = 86_400_000;

const GC_OFF = {
  what: 'Garbage collection is off, so old MVCC versions accumulate on disk.',
  todo: 'To enable it, run: tessera ctl config set gc.enable true',
};

const GC_LEFT_TO_TIDB = {
  what: 'PD leaves garbage collection to TiDB, but no TiDB server advances the safe point of the cluster.',
  todo: `Start a TiDB server without keyspace-name. If TiDB is no longer used, delete the etcd keys that end in ${TIDB_SCHEMA_VERSION}.`,
};

type GcState = Pick<PdServiceHost, 'clock' | 'gc' | 'keyspaces' | 'settings' | 'storage'>;

/** Whether a TiDB server without a keyspace is running. It advances the safe point of the cluster. */
export function hasTidb({ storage }: Pick<PdServiceHost, 'storage'>): boolean {
  return TIDB_SERVERS.some((prefix) => storage.list(prefix).length > 0);
}

/**
 * Whether the safe point of the cluster applies to data of TiDB, in a keyspace or outside of one. PD must then not
 * advance it, not even while TiDB is down, because `tidb_gc_life_time` may be longer than `gc.life-time`.
 */
export function isLeftToTidb({ keyspaces, storage }: Pick<GcState, 'keyspaces' | 'storage'>): boolean {
  const sharing = keyspaces.all().filter((meta) => !keyspaces.hasOwnGc(meta) && meta.state === KeyspaceState.ENABLED);
  return ['', ...sharing.map((meta) => `/keyspaces/tidb/${keyspaceIdOf(meta)}`)].some((root) =>
    [...TIDB_SERVERS, TIDB_SCHEMA_VERSION].some((prefix) => storage.list(root + prefix).length > 0),
  );
}

/** Returns the problem if neither PD, TiDB nor an application advances the GC safe point. */
export function gcProblem(pd: GcState): typeof GC_OFF | undefined {
  if (hasTidb(pd)) return undefined;
  const isLeft = isLeftToTidb(pd);
  if (pd.settings.current['gc.enable'] && !isLeft) return undefined;
  const { gcSafePoint } = pd.gc.state(undefined);
  if (gcSafePoint > 0n && pd.clock.wallMs() - physicalMsOf(gcSafePoint) <= SAFE_POINT_AGE_MS_MAX) return undefined;
  return isLeft ? GC_LEFT_TO_TIDB : GC_OFF;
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
