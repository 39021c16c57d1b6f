/** Finds the methods that the cluster's PD lacks. The new stores work with this PD until it is replaced too. */

import type { BulkCluster } from '@tessera/backup/cluster';
import { utf8 } from '@tessera/base';
import { openChannel } from '@tessera/client/channels';
import { PD_KEYS } from '@tessera/codec';
import { GrpcError, Status } from '@tessera/grpc';
import { Keyspace } from '@tessera/proto/keyspacepb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { PD } from '@tessera/proto/pdpb';
import { UserList } from '@tessera/proto/tesserapb';

const CALL = { timeoutMs: 10_000 };
/** No client stores this key, so deleting it changes nothing. */
const UNUSED_KEY = utf8(PD_KEYS.migrationProbe);
const USES_ETCD = "Tessera uses PD's etcd API instead, with the same results";

/** Returns a sentence for each missing method, with its consequence. */
export async function describeMissingPdMethods({ client }: BulkCluster): Promise<string[]> {
  const { pd } = client;
  // `pd.call` would hide the methods for which it has a fallback.
  const leader = openChannel(client, await pd.findLeader());
  const request = { header: { clusterId: pd.clusterId }, key: UNUSED_KEY, limit: 1 };
  const probes: readonly (readonly [name: string, response: Promise<unknown>, consequence: string])[] = [
    [
      'GetGCState',
      leader.unary(PD.GetGCState, request, CALL),
      "all keyspaces share the cluster's GC safe point, and GC of one keyspace is rejected",
    ],
    ['MetaStorage.Get', leader.unary(MetaStorage.Get, request, CALL), USES_ETCD],
    ['MetaStorage.Delete', leader.unary(MetaStorage.Delete, request, CALL), USES_ETCD],
    ['GetAllKeyspaces', leader.unary(Keyspace.GetAllKeyspaces, request, CALL), USES_ETCD],
    [
      "Tessera's own services",
      leader.unary(UserList.Get, request, CALL),
      'users, backup schedules, the console and gc.enable are not available until "migrate pd" has replaced PD',
    ],
  ];
  const results = await Promise.allSettled(probes.map(([, response]) => response));
  leader.close();
  return probes.flatMap(([name, , consequence], i) => {
    const error: unknown = results[i]?.status === 'rejected' && results[i].reason;
    return error instanceof GrpcError && error.status === Status.UNIMPLEMENTED
      ? [`PD lacks ${name}: ${consequence}`]
      : [];
  });
}
