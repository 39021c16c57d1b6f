/**
 * The version that a store registers with PD.
 *
 * PD rejects a store that is older than the cluster version, and raises the cluster version to that of the oldest
 * store.
 * A store that always reported its own version could not join a newer TiKV cluster. After a migration from an older
 * one, the raised cluster version would keep the old TiKV from joining again.
 */
import type { Store } from '@tessera/proto/metapb';
import { kindOfStore } from './store-kinds.ts';
import { STORE_VERSION } from './version.ts';

/**
 * `stores` are all stores of the cluster except tombstones, including this one if it has registered before. While one
 * of them runs TiKV, the result is the version of the oldest TiKV. Otherwise it is {@link STORE_VERSION}, unless a
 * migration has left the cluster at a later version.
 */
export function reportedVersion(stores: readonly Pick<Store, 'version' | 'gitHash'>[]): string {
  const oldestTikv = oldestVersion(stores.filter((store) => kindOfStore(store) === 'tikv'));
  if (oldestTikv !== undefined) return oldestTikv;
  const cluster = oldestVersion(stores);
  return cluster !== undefined && rank(cluster) > rank(STORE_VERSION) ? cluster : STORE_VERSION;
}

function oldestVersion(stores: readonly Pick<Store, 'version'>[]): string | undefined {
  return stores
    .map(({ version }) => version)
    .filter((version) => rank(version) >= 0)
    .sort((a, b) => rank(a) - rank(b))[0];
}

/** Orders versions such as `v8.5.1` and `9.0.0-beta.2`; a pre-release precedes its release. Other strings rank -1. */
function rank(version: string): number {
  const [, major, minor, patch, preRelease] = /^v?(\d{1,3})\.(\d{1,3})\.(\d{1,3})(-)?/.exec(version) ?? [];
  if (major === undefined) return -1;
  return 2 * (Number(major) * 1e6 + Number(minor) * 1e3 + Number(patch)) + (preRelease === undefined ? 1 : 0);
}
