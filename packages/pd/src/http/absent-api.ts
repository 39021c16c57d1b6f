/**
 * HTTP routes for features that TiKV PD runs as microservices or that are not supported here. The responses are those
 * of a TiKV PD without microservices.
 */
import type { PdContext } from '../context.ts';
import { HttpError, type Router, rawResponse } from '../port/router.ts';
import { needCluster } from './cluster-api.ts';
import { V1, V2 } from './member-api.ts';

const NO_METRICS = rawResponse({
  status: 502,
  headers: { 'content-type': 'application/json; charset=utf-8', 'cache-control': 'no-store' },
  body: '{"status":"error","errorType":"proxy","error":"metric query failed"}',
});

export function registerAbsentApi(router: Router, pd: PdContext): void {
  const refuse = (method: string, path: string, status: number, message: string): void =>
    router.on(method, path, () => {
      needCluster(pd);
      throw new HttpError(status, message);
    });
  // Keyspace groups exist only with TSO microservices.
  const groups = `${V2}/tso/keyspace-groups`;
  for (const [method, path] of [
    ['GET', ''],
    ['POST', ''],
    ['GET', '/{id}'],
    ['PATCH', '/{id}'],
    ['DELETE', '/{id}'],
    ['PATCH', '/{id}/{node}'],
    ['POST', '/{id}/alloc'],
    ['POST', '/{id}/split'],
    ['DELETE', '/{id}/split'],
    ['POST', '/{id}/merge'],
    ['DELETE', '/{id}/merge'],
    ['DELETE', '/{id}/keyspaces'],
  ] as const) {
    refuse(method, groups + path, 500, 'keyspace group manager is not initialized');
  }
  refuse('GET', `${V2}/ms/members/{service}`, 404, 'not support microservice');
  refuse('GET', `${V2}/ms/primary/{service}`, 404, 'not support microservice');
  router.on('POST', `${V1}/tso/allocator/transfer/{name}`, () => 'The transfer command is deprecated.');
  refuse('POST', `${V2}/ms/tso/primary/evict`, 404, 'not support microservice');
  // No Prometheus server is configured.
  for (const method of ['GET', 'POST']) {
    for (const query of ['query', 'query_range']) router.on(method, `${V1}/metric/${query}`, () => NO_METRICS);
  }
  for (const method of ['POST', 'DELETE'])
    refuse(method, `${V1}/plugin`, 500, 'TiKV PD plugins are Go libraries, which Tessera does not support');
}
