/**
 * The status port serves metrics, configuration and state over HTTP/1.1 to operators and their tools. This is a cold
 * path: every response is built on request.
 */
import type { HttpGate } from '@tessera/access';
import type { AllowedNames } from '@tessera/access/tls';
import { JsonLimitError, parseRequestJson } from '@tessera/base';
import { ignoredKeyGroup } from '@tessera/base/config';
import type { EncryptionStatus } from '@tessera/codec/store-report';
import {
  type Clock,
  type DiskHealth,
  type HttpRequest,
  type HttpResponse,
  isForeignChange,
  isFromBrowser,
  unknownHost,
} from '@tessera/env';
import type { ProfilePages } from '@tessera/profiling';
import type { ResourceControl } from '@tessera/storage';
import { CONFIG, ConfigError, configJson, normalizeKey } from '../../config/config.ts';
import type { OnlineConfig } from '../../config/online-config.ts';
import type { SlowLog } from '../../core/metrics/slow-log.ts';
import type { BusyKeys } from '../busy-keys/busy-keys.ts';
import type { SelfRepair } from '../repair/self-repair.ts';
import { regionStatus } from './region-status.ts';
import { resourceGroups } from './resource-groups.ts';
import { STATUS_PATHS, type StoreMetrics } from './store-metrics.ts';

export interface StatusParts {
  readonly clock: Clock;
  readonly diskHealth: DiskHealth;
  readonly metrics: StoreMetrics;
  readonly profiles: ProfilePages;
  readonly repair: SelfRepair;
  readonly encryptionStatus: () => Promise<EncryptionStatus>;
  readonly slowLog: SlowLog;
  readonly busyKeys: BusyKeys;
  readonly resources: ResourceControl;
  readonly config: OnlineConfig;
  /** Undefined if authorization is disabled. */
  readonly gate: HttpGate | undefined;
  /** Undefined without TLS. */
  readonly allowedNames: AllowedNames | undefined;
  /** Whether PD has permanently removed this store. */
  isRemoved(): boolean;
  peerOf(regionId: number): Parameters<typeof regionStatus>[0] | undefined;
}

/** As in TiKV, GET requests for these paths are exempt from the allow-list of common names. */
const OPEN_PATHS = new Set(['/metrics', '/status', '/config', '/debug/pprof/profile']);

const text = (status: number, body: string): HttpResponse => ({
  status,
  headers: { 'content-type': 'text/plain; charset=utf-8' },
  body,
});
const json = (body: unknown): HttpResponse => ({
  status: 200,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(body),
});

const changed = (warnings: readonly string[]): HttpResponse =>
  warnings.length === 0 ? { status: 200 } : json({ warnings });
const isIgnored = (key: string): boolean => !CONFIG.has(key) && ignoredKeyGroup('store', key) !== undefined;

interface RoutedRequest {
  readonly request: HttpRequest;
  readonly path: string;
  readonly query: URLSearchParams;
  /** The value of the route's path parameter. */
  readonly name: string;
}
type Route = (routed: RoutedRequest) => HttpResponse | undefined | Promise<HttpResponse | undefined>;

/** The challenge that RFC 6750 requires. */
const CHALLENGE = { 'content-type': 'text/plain; charset=utf-8', 'www-authenticate': 'Bearer' };

/** Splits `GET /region/7` into the pattern `GET /region/{id}` and the parameter `7`. */
function patternOf(route: string): readonly [pattern: string, name: string] {
  for (const [start, name] of Object.entries(NAMED))
    if (route.startsWith(start)) return [start + name, route.slice(start.length)];
  return [route, ''];
}

const NAMED = { 'GET /region/': '{id}', 'GET /profiles/': '{id}', 'GET /debug/pprof/': '{name}' };

export class StatusServer {
  readonly #parts: StatusParts;

  constructor(parts: StatusParts) {
    this.#parts = parts;
  }

  readonly handle = async (request: HttpRequest): Promise<HttpResponse> => {
    const startMs = this.#parts.clock.monotonicMs();
    const { pathname, searchParams } = new URL(request.target, 'http://store');
    const response = await this.#route(request, pathname, searchParams).catch((error: unknown) => {
      if (error instanceof JsonLimitError) return text(413, error.message);
      throw error;
    });
    const series = STATUS_PATHS.findIndex((path) => pathname === path || pathname.startsWith(`${path}/`));
    const elapsedMs = this.#parts.clock.monotonicMs() - startMs;
    this.#parts.metrics.status.observe(series === -1 ? STATUS_PATHS.length - 1 : series, elapsedMs / 1000);
    return response;
  };

  async #route(request: HttpRequest, path: string, query: URLSearchParams): Promise<HttpResponse> {
    const { method } = request;
    const { gate, allowedNames } = this.#parts;
    const open = method === 'GET' && OPEN_PATHS.has(path);
    if (!open && allowedNames?.reject(request) !== undefined) {
      return text(403, 'certificate role error');
    }
    if (isForeignChange(request))
      return text(403, 'a web page of another origin cannot change anything on this server');
    const host = this.#unknownHost(request);
    if (host !== undefined) {
      return text(
        403,
        `the store does not serve browsers under the name ${host}: use its IP address or server.advertise-status-addr`,
      );
    }
    const [pattern, name] = patternOf(`${method === 'HEAD' ? 'GET' : method} ${path}`);
    const refusal = gate?.refuse(await gate.userOf(request), pattern);
    if (refusal !== undefined) return { ...text(refusal.status, refusal.why), headers: CHALLENGE };
    const route = this.routes[pattern];
    return (await route?.({ request, path, query, name })) ?? text(404, 'path not found');
  }

  /** Protects against DNS rebinding. With TLS, the browser rejects a name that is not in the certificate. */
  #unknownHost({ headers }: HttpRequest): string | undefined {
    if (!isFromBrowser(headers)) return undefined;
    const config = this.#parts.config.current;
    if (config['security.cert-path'] !== '') return undefined;
    const keys = [
      'server.addr',
      'server.advertise-addr',
      'server.status-addr',
      'server.advertise-status-addr',
    ] as const;
    return unknownHost(
      [headers['host']],
      keys.map((key) => config[key]),
    );
  }

  /** Keyed by method and pattern, like the authorization rules. */
  readonly routes: Readonly<Record<string, Route>> = {
    'GET /metrics': () => this.#metrics(),
    'GET /status': () => {
      if (this.#parts.isRemoved()) return text(503, 'this store was removed from the cluster\n');
      const { condition, problem } = this.#parts.diskHealth;
      return problem === undefined ? { status: 200 } : text(condition === 'stalled' ? 503 : 200, `${problem}\n`);
    },
    'GET /config': ({ query }) => this.#showConfig(query.get('full') ?? 'false'),
    'GET /config/online': () => json(CONFIG.changeable(this.#parts.config.current)),
    'POST /config': ({ request, query }) => this.#changeConfig(request.body, query.get('persist') ?? 'true'),
    'PUT /log-level': ({ request }) => this.#changeLogLevel(request.body),
    'GET /slow-log': ({ query }) => this.#slowLog(query),
    'GET /busy-keys': () => json(this.#parts.busyKeys.recent()),
    'GET /resource_groups': () => json(resourceGroups(this.#parts.resources)),
    'GET /repair': async () => json(await this.#parts.repair.status()),
    'POST /repair/scrub': () => this.#scrub(),
    'POST /repair/accept-loss': async () => json(await this.#parts.repair.acceptLoss()),
    'GET /encryption': async () => json(await this.#parts.encryptionStatus()),
    'GET /engine_type': () => text(200, this.#parts.config.current['storage.engine']),
    'GET /region/{id}': ({ name }) => this.#region(name),
    'GET /profiles': (routed) => this.#profile(routed),
    'GET /profiles/{id}': (routed) => this.#profile(routed),
    'GET /debug/pprof/{name}': (routed) => this.#profile(routed),
  };

  async #scrub(): Promise<HttpResponse> {
    const { repair } = this.#parts;
    if (repair.scrubber === undefined) return text(400, 'only the LSM engine has checksums; see storage.kv-engine');
    repair.scrubber.start();
    return json(await repair.status());
  }

  #profile({ request, path, query }: RoutedRequest): Promise<HttpResponse | undefined> {
    return this.#parts.profiles.get(path, query, request.headers['content-type']);
  }

  /** The `since` parameter is a Unix time in milliseconds. */
  #slowLog(query: URLSearchParams): HttpResponse {
    const [since, limit] = [query.get('since') ?? '0', query.get('limit') ?? '100'];
    if (!/^\d{1,15}$/.test(since) || !/^\d{1,6}$/.test(limit)) {
      return text(400, 'since (unix time in milliseconds) and limit must be whole numbers');
    }
    return json(this.#parts.slowLog.list(Number(since), Number(limit)));
  }

  async #metrics(): Promise<HttpResponse> {
    const body = await this.#parts.metrics.text();
    return { status: 200, headers: { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }, body };
  }

  /** TiKV hides a few keys unless `full` is set. Tessera always shows all keys. */
  #showConfig(full: string): HttpResponse {
    if (full !== 'true' && full !== 'false') return text(400, `full must be true or false, got ${full}`);
    return json(configJson(this.#parts.config.effective));
  }

  async #changeConfig(body: Uint8Array, persist: string): Promise<HttpResponse> {
    if (persist !== 'true' && persist !== 'false') return text(400, `persist must be true or false, got ${persist}`);
    const change = objectOf(body);
    if (change === undefined) return text(500, 'failed to decode, error: expected a JSON object of keys and values');
    try {
      return changed(await this.#parts.config.change(change, persist === 'true'));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      // TiKV responds with 500 to an invalid change. A valid setting that Tessera cannot enforce is not a server error.
      const isUnenforced = Object.keys(change).some((key) => isIgnored(normalizeKey(key)));
      return text(isUnenforced ? 400 : 500, `failed to update, error: ${error.message}`);
    }
  }

  #changeLogLevel(body: Uint8Array): HttpResponse {
    const level = objectOf(body)?.['log_level'];
    try {
      this.#parts.config.update({ 'log.level': level });
      return changed(['the change is in effect only until the store stops; POST /config saves log.level']);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      return text(400, error.message);
    }
  }

  #region(id: string): HttpResponse {
    if (!/^\d{1,15}$/.test(id)) return text(400, `invalid region id: ${id}`);
    const peer = this.#parts.peerOf(Number(id));
    if (peer === undefined) return text(404, `region(${id}) not found`);
    return json(regionStatus(peer));
  }
}

function objectOf(body: Uint8Array): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = parseRequestJson(body);
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as never) : undefined;
  } catch (error) {
    if (error instanceof JsonLimitError) throw error;
    return undefined;
  }
}
