/**
 * HTTP routes for meta-service groups, which store keyspace metadata. Paths and responses follow TiKV PD
 * (`server/apiv2/handlers/meta_service_group.go`).
 */
import { GROUP_KEY } from '../cluster/meta-service-groups.ts';
import type { PdContext } from '../context.ts';
import { HttpError, type Routes } from '../port/router.ts';
import { isObject } from './body.ts';
import { V2 } from './member-api.ts';

const PATH = `${V2}/meta-service-groups`;

/** Parses a JSON merge patch into the new addresses of each group. Undefined removes the group. */
function changesOf(json: unknown): Map<string, string | undefined> {
  if (!isObject(json)) throw new HttpError(400, 'request body must be a JSON object');
  const changes = new Map<string, string | undefined>();
  for (const [name, value] of Object.entries(json)) {
    const id = name.trim();
    if (id === '') throw new HttpError(400, 'group ID cannot be empty or whitespace-only');
    if (changes.has(id)) throw new HttpError(400, 'duplicate meta-service group ID after trimming');
    if (value !== null && typeof value !== 'string')
      throw new HttpError(400, `the addresses of ${id} must be a string or null`);
    const addresses = value?.trim();
    if (addresses !== undefined && id.includes('/')) throw new HttpError(400, "group ID cannot contain '/'");
    if (addresses === '') throw new HttpError(400, 'group addresses cannot be empty or whitespace-only');
    changes.set(id, addresses);
  }
  return changes;
}

export function registerMetaServiceApi(router: Routes, pd: PdContext): void {
  const { metaServices } = pd.keyspaces;
  const all = (): unknown =>
    [...metaServices.all()].sort().map(([id, addresses]) => {
      const status = metaServices.statusOf(id);
      return { id, addresses, status, assigned_keyspaces: status.assignment_count };
    });
  router.on('GET', PATH, () => all());
  router.on('PATCH', PATH, async (request) => {
    const isUsed = (id: string): boolean => pd.keyspaces.all().some(({ config }) => config.get(GROUP_KEY) === id);
    const refusal = await metaServices.patch(changesOf(request.json()), isUsed);
    if (refusal !== undefined) throw new HttpError(400, refusal);
    return all();
  });
  router.on('PATCH', `${PATH}/{id}/status`, async (request) => {
    const body = (request.json() ?? {}) as { assignment_count?: unknown; enabled?: unknown };
    const { assignment_count: count, enabled } = body;
    if (count !== undefined && !Number.isSafeInteger(count))
      throw new HttpError(400, 'assignment_count must be a whole number');
    if ((count as number) < 0) throw new HttpError(400, 'assignment count must be non-negative');
    if (enabled !== undefined && typeof enabled !== 'boolean')
      throw new HttpError(400, 'enabled must be true or false');
    const changes = {
      ...(count === undefined ? {} : { assignment_count: count as number }),
      ...(enabled === undefined ? {} : { enabled }),
    };
    if (!(await metaServices.setStatus(request.params['id'] ?? '', changes))) {
      throw new HttpError(404, 'unknown meta-service group');
    }
    return all();
  });
}
