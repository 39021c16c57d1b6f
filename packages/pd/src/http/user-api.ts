/** HTTP routes for users, their roles and their tokens. A token is shown only in the response that creates it. */
import { TesseraError } from '@tessera/base';
import type { PdContext } from '../context.ts';
import { HttpError, type RouteRequest, type Router, withErrorStatus } from '../port/router.ts';
import { isObject } from './body.ts';
import { V1 } from './member-api.ts';

interface UserChange {
  readonly name?: unknown;
  readonly grants?: unknown;
  readonly common_names?: unknown;
}

export function registerUserApi(router: Router, { users }: PdContext): void {
  const changes = withErrorStatus(router, (error) =>
    error instanceof TesseraError && error.name === 'UserError' ? 400 : undefined,
  );
  const nameOf = ({ params }: RouteRequest): string => params['name'] ?? '';
  router.on('GET', `${V1}/users`, async () => {
    const { grantsJson } = await import('@tessera/access/users');
    return (await users.all()).map(({ name, grants, commonNames, tokens }) => ({
      name,
      grants: grantsJson(grants),
      common_names: commonNames,
      // Never return the hashes, which would allow offline guessing.
      tokens: tokens.map(({ id, createdMs }) => ({ id, created_ms: createdMs })),
    }));
  });
  changes.on('POST', `${V1}/users`, async (request) => {
    const { grantsOf } = await import('@tessera/access/users');
    const { name, grants, common_names: names } = changeOf(request);
    return await users.add(String(name ?? ''), grantsOf(grants), commonNamesOf(names) ?? []);
  });
  changes.on('PUT', `${V1}/users/{name}`, async (request) => {
    const { grantsOf } = await import('@tessera/access/users');
    const { grants, common_names: names } = changeOf(request);
    await users.change(nameOf(request), grants === undefined ? undefined : grantsOf(grants), commonNamesOf(names));
    return 'changed';
  });
  changes.on('DELETE', `${V1}/users/{name}`, async (request) => {
    await users.remove(nameOf(request));
    return 'removed';
  });
  changes.on('POST', `${V1}/users/{name}/tokens`, (request) => users.addToken(nameOf(request)));
  changes.on('DELETE', `${V1}/users/{name}/tokens/{id}`, async (request) => {
    await users.removeToken(nameOf(request), request.params['id'] ?? '');
    return 'removed';
  });
}

function changeOf(request: RouteRequest): UserChange {
  const value = request.json();
  if (isObject(value)) return value;
  throw new HttpError(400, 'the body must be a JSON object');
}

function commonNamesOf(value: unknown): readonly string[] | undefined {
  if (value === undefined) return undefined;
  if (Array.isArray(value) && value.every((name) => typeof name === 'string')) return value;
  throw new HttpError(400, 'common_names must be a list of strings');
}
