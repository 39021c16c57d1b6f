/** pdpb.PD: the per-keyspace safe point RPCs (named V2) of the 8.5 protocol, on the model in cluster/gc.ts. */
import { fromUtf8, prefixEnd, utf8 } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';
import { Failure } from '../cluster/failure.ts';
import { parseGcSafePoint } from '../cluster/gc-records.ts';
import { notFound } from '../cluster/keyspaces.ts';
import type { LeaderContext } from '../context.ts';
import { keyRange } from '../state/txn.ts';
import { idOf, type KeyspaceRef } from './keyspace-service.ts';
import type { Rpc } from './rpc.ts';
import { afterRequest, serveWatch } from './watch-stream.ts';

const { PD } = pdpb;

export function registerKeyspaceGcService(rpc: Rpc, pd: LeaderContext): void {
  const { gc, keyspaces, storage } = pd;
  const known = (keyspace: KeyspaceRef): number | Failure => {
    const id = idOf(keyspace);
    return keyspaces.byId(id) === undefined ? notFound(`id ${id}`) : id;
  };
  rpc.pd(PD.GetGCSafePointV2, ({ keyspace }) => {
    const id = known(keyspace);
    if (id instanceof Failure) return id;
    // A keyspace without its own safe point uses the cluster's.
    return { safePoint: gc.state(id).gcSafePoint || gc.state(undefined).gcSafePoint };
  });
  rpc.pd(PD.UpdateGCSafePointV2, async ({ keyspace, safePoint }) => {
    const id = known(keyspace);
    const updated = id instanceof Failure ? id : await gc.updateGcSafePoint(safePoint, id);
    return updated instanceof Failure ? updated : { newSafePoint: updated };
  });
  rpc.pd(PD.UpdateServiceSafePointV2, async ({ keyspace, serviceId, ttl, safePoint }) => {
    const id = known(keyspace);
    const min = id instanceof Failure ? id : await gc.updateService(fromUtf8(serviceId), ttl, safePoint, id);
    if (min instanceof Failure) return min;
    return { serviceId: utf8(min.serviceId), ttl: min.ttlSeconds, minSafePoint: min.safePoint };
  });
  rpc.pd(PD.GetAllGCSafePointV2, () => ({
    gcSafePoints: gc.keyspacesWithOwnGc().map((id) => ({
      keyspace: { kind: 'keyspaceId', value: id },
      gcSafePoint: gc.state(id).gcSafePoint,
    })),
    revision: storage.log.state.kv.revision,
  }));
  rpc.stream(PD.WatchGCSafePointV2, (call) =>
    afterRequest((bytes) => {
      const { header, revision } = pdpb.WatchGCSafePointV2Request.decode(bytes);
      if (rpc.rejectsCluster(call, header)) return undefined;
      const prefix = utf8(pd.keys.keyspaceGcSafePointPrefix);
      const options = {
        ...keyRange(prefix, prefixEnd(prefix)),
        startRevision: Math.max(0, revision),
        withPrevious: false,
      };
      return serveWatch(pd.watches, call, options, {
        events: (target, events, upTo) => {
          const changes = events.flatMap(({ kv }) => parseGcSafePoint(kv.value) ?? []);
          if (changes.length === 0) return;
          target.send(pdpb.WatchGCSafePointV2Response, {
            header: rpc.header,
            events: changes.map(({ keyspaceId, safePoint }) => ({
              keyspace: { kind: 'keyspaceId' as const, value: keyspaceId },
              safePoint,
              type: pdpb.EventType.PUT,
            })),
            revision: upTo,
          });
        },
        compacted: (target, compactRevision) => {
          const message = `required revision ${revision} is smaller than the compact revision ${compactRevision}`;
          const gone = new Failure(pdpb.ErrorType.DATA_COMPACTED, message);
          target.send(pdpb.WatchGCSafePointV2Response, { header: rpc.failed(gone) });
        },
      });
    }),
  );
}
