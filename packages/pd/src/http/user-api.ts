/** HTTP routes for users, their roles and their tokens. A token is shown only in the response that creates it. */
import { TesseraError } from '@tessera/base';
import type { PdContext } from '../context.ts';
import { HttpError, type RouteRequest, type Router } from '../port/router.ts';
import { V1 } from './member-api.ts';

interface UserChange {
  readonly name?: unknown;
  readonly grants?: unknown;
  readonly common_names?: unknown;
}

export function registerUserApi(router: Router, { users }: PdContext): void {
  const attempt = async <T>(work: () => Promise<T>): Promise<T> => {
    try {
      return await work();
    } catch (error) {
      const isTheirs = error instanceof TesseraError && error.name === 'UserError';
      throw isTheirs ? new HttpError(400, error.message) : error;
    }
  };
  const nameOf = ({ params }: RouteRequest): string => params['name'] ?? '';
  router.on('GET', `${V1}/users`, async () => {
    const { grantsJson } = await import('@tessera/access');
    return (await users.all()).map(({ name, grants, commonNames, tokens }) => ({
      name,
      grants: grantsJson(grants),
      common_names: commonNames,
      // Never return the hashes, which would allow offline guessing.
      tokens: tokens.map(({ id, createdMs }) => ({ id, created_ms: createdMs })),
    }));
  });
  router.on('POST', `${V1}/users`, (request) =>
    attempt(async () => {
      const { grantsOf } = await import('@tessera/access');
      const { name, grants, common_names: names } = changeOf(request);
      return await users.add(String(name ?? ''), grantsOf(grants), commonNamesOf(names) ?? []);
    }),
  );
  router.on('PUT', `${V1}/users/{name}`, (request) =>
    attempt(async () => {
      const { grantsOf } = await import('@tessera/access');
      const { grants, common_names: names } = changeOf(request);
      await users.change(nameOf(request), grants === undefined ? undefined : grantsOf(grants), commonNamesOf(names));
      return 'changed';
    }),
  );
  router.on('DELETE', `${V1}/users/{name}`, (request) =>
    attempt(async () => {
      await users.remove(nameOf(request));
      return 'removed';
    }),
  );
  router.on('POST', `${V1}/users/{name}/tokens`, (request) => attempt(() => users.addToken(nameOf(request))));
  router.on('DELETE', `${V1}/users/{name}/tokens/{id}`, (request) =>
    attempt(async () => {
      await users.removeToken(nameOf(request), request.params['id'] ?? '');
      return 'removed';
    }),
  );
}

function changeOf(request: RouteRequest): UserChange {
  const value = request.json();
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value;
  throw new HttpError(400, 'the body must be a JSON object');
}

function commonNamesOf(value: unknown): readonly string[] | undefined {
  if (value === undefined) return undefined;
  if (Array.isArray(value) && value.every((name) => typeof name === 'string')) return value;
  throw new HttpError(400, 'common_names must be a list of strings');
}
