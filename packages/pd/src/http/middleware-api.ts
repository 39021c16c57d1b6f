/**
 * HTTP routes for rate limits and the audit log, with the paths and messages of TiKV PD (`config set
 * service-middleware` in pd-ctl).
 */
import type { PdContext } from '../context.ts';
import type { CallKind, CallLimit, Switch } from '../limits/call-limits.ts';
import { ROUTE_LABELS } from '../limits/route-labels.ts';
import { HttpError, type RouteRequest, type Router, rawResponse } from '../port/router.ts';
import { isObject } from './body.ts';
import { V1 } from './member-api.ts';

type Body = Readonly<Record<string, unknown>>;

const CONFIG = `${V1}/service-middleware/config`;
/** For each protocol, the JSON names of its section, limits and enable flag, and its title in responses. */
const SECTIONS = {
  http: { name: 'rate-limit', limits: 'limiter-config', enable: 'enable-rate-limit', title: 'Rate limiter' },
  grpc: {
    name: 'grpc-rate-limit',
    limits: 'grpc-limiter-config',
    enable: 'enable-grpc-rate-limit',
    title: 'gRPC limiter',
  },
} as const;
const SWITCHES: ReadonlyMap<string, Switch> = new Map([
  [SECTIONS.http.enable, 'http'],
  [SECTIONS.grpc.enable, 'grpc'],
  ['enable-audit', 'audit'],
]);

/** `grpcLabels` holds the names of all RPCs that can be limited. */
export function registerMiddlewareApi(router: Router, { limits }: PdContext, grpcLabels: ReadonlySet<string>): void {
  /** HTTP limits are stored by route. A route for which TiKV PD has no label is listed under its own name. */
  const labelOf = (route: string): string =>
    [...ROUTE_LABELS].find(([, path]) => router.routeOf(`GET ${V1}${path}`) === route)?.[0] ?? route;
  const section = (kind: CallKind): Body => {
    const { limits: list, enable } = SECTIONS[kind];
    const shown = [...limits.of(kind)].map(([label, { qps, concurrency }]) => [
      kind === 'http' ? labelOf(label) : label,
      { QPS: qps, QPSBurst: qps === 0 ? 0 : Math.max(1, Math.floor(qps)), ConcurrencyLimit: concurrency },
    ]);
    return { [enable]: String(limits.enabled[kind]), [list]: Object.fromEntries(shown) };
  };
  router.on('GET', CONFIG, () => ({
    audit: { 'enable-audit': String(limits.enabled.audit) },
    'rate-limit': section('http'),
    'grpc-rate-limit': section('grpc'),
  }));
  router.on('POST', CONFIG, async (request) => {
    for (const [name, value] of Object.entries(bodyOf(request))) {
      const leaf = name.slice(name.lastIndexOf('.') + 1);
      const kind = SWITCHES.get(leaf);
      if (kind === undefined) throw new HttpError(400, `config item ${name} not found`);
      if (!/^(true|false)$/.test(String(value))) throw new HttpError(400, `${name} must be true or false`);
      await limits.enable(kind, String(value) === 'true');
    }
    return text('The service-middleware config is updated.');
  });
  const change = async (kind: CallKind, label: string, { qps, concurrency }: Body): Promise<unknown> => {
    const { title } = SECTIONS[kind];
    const given: Partial<CallLimit> = { ...numberOf({ qps }), ...numberOf({ concurrency }) };
    if (Object.keys(given).length === 0) return text(`${title} is not changed.`);
    return text(`${title} is ${(await limits.change(kind, label, given)) === undefined ? 'deleted' : 'updated'}.`);
  };
  router.on('POST', `${CONFIG}/rate-limit`, (request) => {
    const body = bodyOf(request);
    const { type, label, path, method } = body;
    const wanted = type === 'path' ? `${String(method ?? 'GET')} ${String(path)}` : undefined;
    const known = typeof label === 'string' ? ROUTE_LABELS.get(label) : undefined;
    if (type !== 'path' && type !== 'label') throw new HttpError(400, 'The type is invalid.');
    const route = wanted ?? (known === undefined ? undefined : `GET ${V1}${known}`);
    const found = route === undefined ? undefined : router.routeOf(route);
    if (found === undefined) throw new HttpError(400, 'There is no label matched.');
    return change('http', found, body);
  });
  router.on('POST', `${CONFIG}/grpc-rate-limit`, (request) => {
    const body = bodyOf(request);
    const { label } = body;
    if (typeof label !== 'string' || label === '') throw new HttpError(400, 'The label is empty.');
    if (!grpcLabels.has(label)) throw new HttpError(400, 'There is no label matched.');
    return change('grpc', label, body);
  });
}

function text(body: string): unknown {
  return rawResponse({ status: 200, headers: { 'content-type': 'text/plain; charset=UTF-8' }, body });
}

function bodyOf(request: RouteRequest): Body {
  const body = request.json();
  if (!isObject(body)) throw new HttpError(400, 'the body must be an object');
  return body;
}

function numberOf(given: Body): Partial<CallLimit> {
  const [name, value] = Object.entries(given)[0] ?? [];
  if (value === undefined) return {};
  if (typeof value !== 'number' || !Number.isFinite(value) || value < 0)
    throw new HttpError(400, `${name} must be a non-negative number`);
  return { [name as string]: value };
}
