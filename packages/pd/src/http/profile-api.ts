/** HTTP routes for CPU and memory profiles of this process, which are also available under TiKV PD's paths. */
import type { MemberContext } from '../context.ts';
import { HttpError, type RouteRequest, type Router, rawResponse } from '../port/router.ts';
import { V1 } from './member-api.ts';

export function registerProfileApi(router: Router, member: MemberContext): void {
  const show = async (path: string, { query }: RouteRequest): Promise<unknown> => {
    const response = await member.profiles.get(path, query);
    if (response === undefined)
      throw new HttpError(404, `${path} is not available: Tessera does not provide Go profiles`);
    return rawResponse(response);
  };
  router.on('GET', '/profiles', (request) => show('/profiles', request));
  router.on('GET', '/profiles/{id}', (request) => show(`/profiles/${request.params['id']}`, request));
  for (const prefix of ['', V1]) {
    router.on('GET', `${prefix}/debug/pprof/{name}`, (request) =>
      show(`/debug/pprof/${request.params['name']}`, request),
    );
  }
}
