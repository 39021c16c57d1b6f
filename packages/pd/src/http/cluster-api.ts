/** HTTP routes for the cluster, safe points, minimum resolved timestamps and keyspaces. */

import { isoTime, nameHint } from '@tessera/base';
import { KEYSPACE_ID_MAX } from '@tessera/codec';
import { NOT_BOOTSTRAPPED } from '@tessera/codec/error-texts';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import * as pdpb from '@tessera/proto/pdpb';
import { Failure, StoreNotFound } from '../cluster/failure.ts';
import { NULL_KEYSPACE } from '../cluster/gc.ts';
import { FOREVER, GC_WORKER } from '../cluster/gc-records.ts';
import { keyspaceIdOf, stateName } from '../cluster/keyspaces.ts';
import type { PdContext } from '../context.ts';
import { HttpError, idParam, parseId, type RouteRequest, type Router } from '../port/router.ts';
import { createKeyspace } from '../schedule/keyspace-creation.ts';
import { labelsOf } from './body.ts';
import { V1, V2 } from './member-api.ts';

/** Rejects the request if the cluster is not bootstrapped. */
export function needCluster(pd: PdContext): void {
  if (pd.cluster.bootstrapped) return;
  throw new HttpError(500, `${NOT_BOOTSTRAPPED.text}TiKV cluster not bootstrapped, please start TiKV first`);
}

/** Converts a {@link Failure} to an {@link HttpError} with a matching status code. */
export function orThrow<T>(value: T | Failure): T {
  if (!(value instanceof Failure)) return value;
  const isMissing = value.type === pdpb.ErrorType.ENTRY_NOT_FOUND || value instanceof StoreNotFound;
  const status = isMissing ? 404 : value.type === pdpb.ErrorType.STORE_TOMBSTONE ? 410 : 400;
  throw new HttpError(status, value.message);
}

export function registerClusterApi(router: Router, pd: PdContext): void {
  const { cluster } = pd;
  // TiDB Operator creates no store until this route responds, so it must not wait for the bootstrap.
  router.on('GET', `${V1}/cluster`, () => ({
    id: pd.clusterId,
    max_peer_count: pd.settings.current['replication.max-replicas'],
  }));
  router.on('GET', `${V1}/cluster/status`, () => {
    const ns = cluster.bootstrapTimeNs;
    return {
      ...(ns === undefined ? {} : { raft_bootstrap_time: isoTime(Number(ns / 1_000_000n)) }),
      is_initialized: cluster.bootstrapped && cluster.regions.tree.size > 0,
      replication_status: pd.replication.text,
    };
  });
  registerSafePoints(router, pd);
  registerKeyspaces(router, pd);
}

function registerSafePoints(router: Router, pd: PdContext): void {
  const { gc, cluster, minResolvedTs } = pd;
  router.on('GET', `${V1}/gc/safepoint`, () => {
    const state = gc.state(undefined);
    return {
      service_gc_safe_points: gc.services().map(({ id, ts, expiresAt }) => ({
        service_id: id,
        expired_at: expiresAt ?? FOREVER,
        safe_point: ts,
      })),
      min_service_gc_safe_point: gc.minService().safePoint,
      gc_safe_point: state.gcSafePoint,
    };
  });
  router.on('GET', `${V2}/gc/safepoint/{keyspace}`, ({ params }) => {
    needCluster(pd);
    const id = Number(params['keyspace']);
    if (!/^\d+$/.test(params['keyspace'] ?? '') || id > NULL_KEYSPACE) {
      throw new HttpError(400, `invalid keyspace ID: ${params['keyspace']}`);
    }
    const meta = pd.keyspaces.byId(id);
    const scope = meta !== undefined && pd.keyspaces.hasOwnGc(meta) ? id : undefined;
    return { keyspace_id: id, safe_point: gc.state(scope).gcSafePoint };
  });
  router.on('DELETE', `${V1}/gc/safepoint/{service}`, async ({ params }) => {
    const service = params['service'] ?? '';
    if (service === GC_WORKER) throw new HttpError(500, `cannot remove service safe point of ${GC_WORKER}`);
    await gc.deleteBarrier(undefined, service);
    return 'Delete service GC safepoint successfully.';
  });
  const intervals = () => {
    const interval = pd.settings.current['pd-server.min-resolved-ts-persistence-interval'];
    return { is_real_time: interval > 0, persist_interval: `${interval / 1000}s` };
  };
  router.on('GET', `${V1}/min-resolved-ts`, ({ query }) => {
    needCluster(pd);
    const scope = query.get('scope') ?? '';
    if (scope === '') return { min_resolved_ts: minResolvedTs.cluster, ...intervals(), stores_min_resolved_ts: null };
    const ids =
      scope === 'cluster'
        ? cluster.stores.all().map(({ meta }) => meta.id)
        : scope.split(',').map((id) => parseId(id, 'scope'));
    const byStore = new Map(ids.map((id) => [id, minResolvedTs.of(cluster.stores.get(id))]));
    const [lowest] = [...byStore.values()].sort((a, b) => Number(a - b));
    return {
      min_resolved_ts: scope === 'cluster' ? minResolvedTs.cluster : lowest,
      ...intervals(),
      stores_min_resolved_ts: Object.fromEntries(byStore),
    };
  });
  router.on('GET', `${V1}/min-resolved-ts/{id}`, (request) => {
    needCluster(pd);
    return { min_resolved_ts: minResolvedTs.of(cluster.stores.get(idParam(request))), ...intervals() };
  });
}

function keyspaceJson(meta: keyspacepb.KeyspaceMeta): Record<string, unknown> {
  return {
    id: keyspaceIdOf(meta),
    name: meta.name,
    state: stateName(meta.state),
    created_at: meta.createdAt,
    state_changed_at: meta.stateChangedAt,
    config: Object.fromEntries(meta.config),
  };
}

/** A change of `gc_management_type` must not lower the safe point of the keyspace, below which versions are gone. */
async function changeConfig(
  { gc, keyspaces }: PdContext,
  before: keyspacepb.KeyspaceMeta,
  changes: ReadonlyMap<string, string | undefined>,
): Promise<keyspacepb.KeyspaceMeta> {
  const id = keyspaceIdOf(before);
  const hadOwnGc = keyspaces.hasOwnGc(before);
  const hasOwnGc = changes.has('gc_management_type')
    ? changes.get('gc_management_type') === 'keyspace_level'
    : hadOwnGc;
  if (hadOwnGc && !hasOwnGc && gc.state(id).txnSafePoint > gc.state(undefined).txnSafePoint) {
    throw new HttpError(
      400,
      `the GC safe point of keyspace ${before.name} is ahead of the cluster's: run the cluster's GC first`,
    );
  }
  const inherit = async (): Promise<void> => {
    if (hasOwnGc && !hadOwnGc) orThrow(await gc.updateGcSafePoint(gc.state(undefined).gcSafePoint, id));
  };
  await inherit();
  const after = orThrow(await keyspaces.setConfig(id, changes));
  // The cluster's safe point may have advanced in the meantime.
  await inherit();
  return after;
}

function registerKeyspaces(router: Router, pd: PdContext): void {
  const { keyspaces } = pd;
  const named = ({ params }: RouteRequest): keyspacepb.KeyspaceMeta => {
    const meta = keyspaces.byName(params['name'] ?? '');
    if (meta === undefined) {
      const hint = nameHint(
        params['name'] ?? '',
        keyspaces.all().map(({ name }) => name),
        'keyspaces',
      );
      throw new HttpError(404, `keyspace ${params['name']} not found; ${hint}`);
    }
    return meta;
  };
  router.on('GET', `${V2}/keyspaces`, ({ query }) => {
    const limit = Number(query.get('limit') ?? 100);
    const start = Number(query.get('page_token') ?? 0);
    if (!Number.isSafeInteger(limit) || limit < 1 || !Number.isSafeInteger(start) || start < 0) {
      throw new HttpError(400, 'limit and page_token must be whole numbers');
    }
    const page = keyspaces.all(start, limit + 1);
    const next = page[limit];
    const token = next === undefined ? '' : String(keyspaceIdOf(next));
    return { keyspaces: page.slice(0, limit).map(keyspaceJson), next_page_token: token };
  });
  const create = async (request: RouteRequest, hasId: boolean): Promise<unknown> => {
    const body = request.json() as { name?: unknown; config?: unknown; id?: unknown } | null;
    if (typeof body?.name !== 'string') throw new HttpError(400, 'name must be a string');
    const id = hasId ? body.id : undefined;
    if (hasId && !(typeof id === 'number' && Number.isSafeInteger(id) && id >= 0 && id <= KEYSPACE_ID_MAX))
      throw new HttpError(400, `id must be a whole number up to ${KEYSPACE_ID_MAX}`);
    const config = new Map(labelsOf(body.config ?? {}).map(({ key, value }) => [key ?? '', value ?? '']));
    orThrow(keyspaces.refusalAsCopy(hasId, request.query.get('writer') ?? undefined));
    const made = await createKeyspace(pd, body.name, config, id as number | undefined);
    if (made === 'timeout') throw new HttpError(500, 'region split timeout');
    return keyspaceJson(orThrow(made));
  };
  router.on('POST', `${V2}/keyspaces`, (request) => create(request, false));
  router.on('POST', `${V2}/keyspaces/id`, (request) => create(request, true));
  router.on('GET', `${V2}/keyspaces/{name}`, (request) => keyspaceJson(named(request)));
  router.on('GET', `${V2}/keyspaces/id/{id}`, (request) => {
    const meta = keyspaces.byId(idParam(request));
    if (meta === undefined) throw new HttpError(404, `keyspace ${request.params['id']} not found`);
    return keyspaceJson(meta);
  });
  router.on('PUT', `${V2}/keyspaces/{name}/state`, async (request) => {
    const wanted = String((request.json() as { state?: unknown } | null)?.state ?? '').toUpperCase();
    const state = Object.entries(keyspacepb.KeyspaceState).find(([name]) => name === wanted)?.[1];
    if (state === undefined) {
      const hint = nameHint(wanted, Object.keys(keyspacepb.KeyspaceState), 'states');
      throw new HttpError(400, `unknown keyspace state ${wanted}; ${hint}`);
    }
    orThrow(keyspaces.refusalAsCopy(false, request.query.get('writer') ?? undefined));
    return keyspaceJson(orThrow(await keyspaces.setState(keyspaceIdOf(named(request)), state)));
  });
  router.on('PATCH', `${V2}/keyspaces/{name}/config`, async (request) => {
    const config = (request.json() as { config?: Record<string, unknown> } | null)?.config ?? {};
    const changes = new Map<string, string | undefined>();
    for (const [key, value] of Object.entries(config)) {
      if (value !== null && typeof value !== 'string')
        throw new HttpError(400, `config ${key} must be a string or null`);
      changes.set(key, value ?? undefined);
    }
    return keyspaceJson(await changeConfig(pd, named(request), changes));
  });
}
