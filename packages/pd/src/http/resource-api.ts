/** HTTP routes for resource groups, with the paths and field names of TiKV PD's resource manager. */

import { NULL_KEYSPACE } from '../cluster/gc.ts';
import { keyspaceIdOf } from '../cluster/keyspaces.ts';
import type { PdContext } from '../context.ts';
import { HttpError, type Routes, withErrorStatus } from '../port/router.ts';
import type { Query } from '../port/url.ts';
import { changeControllerConfig, controllerConfig } from '../resource/controller-config.ts';
import { ResourceGroupError } from '../resource/resource-groups.ts';
import { groupOfJson, jsonOfGroup } from './resource-json.ts';

const CONFIG = '/resource-manager/api/v1/config';
const DONE = 'Success!';

type Json = Readonly<Record<string, unknown>>;

export function registerResourceApi(routes: Routes, { resourceGroups: groups, storage, keyspaces }: PdContext): void {
  const router = withErrorStatus(routes, (error) => {
    if (!(error instanceof ResourceGroupError)) return undefined;
    return error.isMissing ? 404 : 500;
  });
  /** A request without a keyspace name refers to the groups that belong to no keyspace. */
  const keyspaceOf = (name: string | null | undefined): number => {
    if (name === undefined || name === null || name === '') return NULL_KEYSPACE;
    const meta = keyspaces.byName(name);
    if (meta !== undefined) return keyspaceIdOf(meta);
    throw new HttpError(404, `[PD:resourcemanager:ErrKeyspaceNotExistsByName]keyspace not found with name: ${name}`);
  };
  const withStatistics = (query: Query): boolean => query.get('with_stats')?.toLowerCase() === 'true';
  router.on('GET', `${CONFIG}/controller`, () => controllerConfig(storage));
  router.on('POST', `${CONFIG}/controller`, async (request) => {
    try {
      await changeControllerConfig(storage, (request.json() ?? {}) as Json);
    } catch (error) {
      throw error instanceof ResourceGroupError ? new HttpError(400, error.message) : error;
    }
    return DONE;
  });
  router.on('GET', `${CONFIG}/groups`, ({ query }) =>
    groups.list(keyspaceOf(query.get('keyspace_name')), withStatistics(query)).map(jsonOfGroup),
  );
  router.on('GET', `${CONFIG}/group/{name}`, ({ params, query }) =>
    jsonOfGroup(groups.get(keyspaceOf(query.get('keyspace_name')), params['name'] ?? '', withStatistics(query))),
  );
  router.on('POST', `${CONFIG}/group`, async (request) => {
    const { group, keyspaceId } = groupOfJson(request.json());
    await groups.add(keyspaceId ?? NULL_KEYSPACE, group);
    return DONE;
  });
  router.on('PUT', `${CONFIG}/group`, async (request) => {
    const { group, keyspaceId } = groupOfJson(request.json());
    await groups.modify(keyspaceId ?? NULL_KEYSPACE, group);
    return DONE;
  });
  router.on('DELETE', `${CONFIG}/group/{name}`, async ({ params, query }) => {
    await groups.remove(keyspaceOf(query.get('keyspace_name')), params['name'] ?? '');
    return DONE;
  });
  for (const path of [`${CONFIG}/keyspace/service-limit`, `${CONFIG}/keyspace/service-limit/{keyspace}`]) {
    router.on('GET', path, ({ params }) => groups.limits.shown(keyspaceOf(params['keyspace'])));
    router.on('POST', path, async ({ params, json }) => {
      const limit = (json() as { readonly service_limit?: unknown } | undefined)?.service_limit ?? 0;
      if (typeof limit !== 'number') throw new HttpError(400, 'service_limit must be a number');
      if (!(limit >= 0)) throw new HttpError(400, 'service_limit must be non-negative');
      await groups.limits.set(keyspaceOf(params['keyspace']), limit);
      return DONE;
    });
  }
}
