/** keyspacepb.Keyspace: the keyspaces of API V2. They are created through the HTTP API. */
import { fromLatin1, prefixEnd } from '@tessera/base';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import { Failure } from '../cluster/failure.ts';
import { notFound } from '../cluster/keyspaces.ts';
import type { LeaderContext } from '../context.ts';
import { keyRange } from '../state/txn.ts';
import type { Rpc } from './rpc.ts';
import { afterRequest, serveWatch } from './watch-stream.ts';

const { Keyspace } = keyspacepb;

export type KeyspaceRef =
  { readonly kind: string; readonly value: number | { readonly keyspaceId: number } } | undefined;

export function idOf(ref: KeyspaceRef): number {
  if (ref === undefined) return 0;
  return typeof ref.value === 'number' ? ref.value : ref.value.keyspaceId;
}

export function registerKeyspaceService(rpc: Rpc, pd: LeaderContext): void {
  const { keyspaces } = pd;
  const respond = (meta: keyspacepb.KeyspaceMeta | undefined, what: string) =>
    meta === undefined ? notFound(what) : { keyspace: meta };

  rpc.pd(Keyspace.LoadKeyspace, ({ name }) => respond(keyspaces.byName(name), name));
  rpc.pd(Keyspace.LoadKeyspaceByID, ({ keyspace }) => respond(keyspaces.byId(idOf(keyspace)), `id ${idOf(keyspace)}`));
  rpc.pd(Keyspace.GetAllKeyspaces, ({ startKeyspace, limit }) => ({
    keyspaces: keyspaces.all(idOf(startKeyspace), limit),
  }));
  rpc.pd(Keyspace.UpdateKeyspaceState, async ({ keyspace, state }) => {
    const meta = keyspaces.refusalAsCopy(true) ?? (await keyspaces.setState(idOf(keyspace), state));
    return meta instanceof Failure ? meta : { keyspace: meta };
  });

  rpc.stream(Keyspace.WatchKeyspaces, (call) =>
    afterRequest((bytes) => {
      if (rpc.rejectsCluster(call, keyspacepb.WatchKeyspacesRequest.decode(bytes).header)) return undefined;
      const prefix = fromLatin1(pd.keys.keyspaceMetaPrefix);
      call.send(keyspacepb.WatchKeyspacesResponse, { header: rpc.header, keyspaces: keyspaces.all() });
      const options = {
        ...keyRange(prefix, prefixEnd(prefix)),
        startRevision: 0,
        withPrevious: false,
        skipDeletes: true,
      };
      return serveWatch(pd.watches, call, options, {
        events: (target, events) => {
          const changed = events.map(({ kv }) => keyspacepb.KeyspaceMeta.decode(kv.value));
          target.send(keyspacepb.WatchKeyspacesResponse, { header: rpc.header, keyspaces: changed });
        },
        // A client that falls this far behind must watch again. The first message of a watch has the complete state.
        compacted: () => undefined,
      });
    }),
  );
}
