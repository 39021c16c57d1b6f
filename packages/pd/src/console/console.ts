/**
 * The console under `/dashboard`: its static files, and its API under `/dashboard/api`.
 *
 * The console is as accessible as the port itself. In addition to the checks of `http/browser-check.ts`, changes need a
 * header that a page of another origin cannot send, and the content security policy allows only our own files.
 */

import { OnDemand } from '@tessera/base';
import type { ConsoleFile } from '@tessera/dashboard';
import { CHANGE_HEADER } from '@tessera/dashboard/api';
import type { HttpRequest, HttpResponse } from '@tessera/env';
import type { PdContext } from '../context.ts';
import { Router, type UserRequest } from '../port/router.ts';
import { registerBusyRanges } from './busy-page.ts';
import type { EventLog } from './event-log.ts';
import type { ConsoleExtension } from './extension.ts';
import { registerFlamePage } from './flame-page.ts';
import { registerOverview } from './overview.ts';
import { registerRegionPages } from './region-pages.ts';
import { API, CONSOLE } from './request.ts';
import { registerSettingsPage } from './settings-page.ts';
import { registerSlowPage } from './slow-page.ts';
import type { StoreReach } from './store-reach.ts';

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

const HEADERS = {
  'content-security-policy': POLICY,
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
} as const;

/** Returns whether the request is for the console. */
export function isForConsole({ target }: HttpRequest): boolean {
  return target === CONSOLE || target.startsWith(`${CONSOLE}/`) || target.startsWith(`${CONSOLE}?`);
}

export function createConsole(
  pd: PdContext,
  reach: StoreReach,
  events: EventLog,
  extensions: readonly ConsoleExtension[],
): (request: UserRequest) => Promise<HttpResponse> {
  const router = new Router(pd.gate);
  registerOverview(router, pd, extensions);
  router.on('GET', `${API}/events`, () => events.all());
  registerRegionPages(router, pd);
  registerSlowPage(router, pd, reach);
  registerBusyRanges(router, reach);
  registerFlamePage(router, pd, reach);
  registerSettingsPage(router, pd, reach);
  const servicePages = new OnDemand(() =>
    Promise.all(extensions.map((extension) => extension.loadPages?.(router, reach))),
  );
  return async (request) => {
    const path = request.target.replace(/\?.*$/s, '');
    if (!path.startsWith(`${API}/`)) return await serveFile(request, path);
    if (!router.serves(request, false)) await servicePages.get();
    const refusal = refuse(request);
    const answer =
      refusal === undefined
        ? await router.handle(request)
        : { status: 403, headers: { 'content-type': 'application/json' }, body: JSON.stringify(refusal) };
    return { ...answer, headers: { ...HEADERS, 'cache-control': 'no-store', ...answer.headers } };
  };
}

/** Returns why the request is rejected: a page of another origin may have sent it. */
function refuse({ method, headers }: HttpRequest): string | undefined {
  const isAllowed = method === 'GET' || method === 'HEAD' || headers[CHANGE_HEADER] !== undefined;
  return isAllowed ? undefined : `changes need the header ${CHANGE_HEADER}`;
}

async function serveFile(request: HttpRequest, path: string): Promise<HttpResponse> {
  if (request.method !== 'GET' && request.method !== 'HEAD')
    return { status: 405, body: 'method not allowed: use GET or HEAD\n' };
  // Relative URLs in the page need the trailing slash.
  if (path === CONSOLE) return { status: 308, headers: { location: `${CONSOLE}/` } };
  // Loaded on first use, because most PDs never serve the console.
  const { consoleFiles } = await import('@tessera/dashboard');
  const files = await consoleFiles();
  const file = files.get(path.slice(CONSOLE.length + 1) || 'index.html');
  return file === undefined ? { status: 404, body: 'not found\n' } : fileResponse(file, request);
}

function fileResponse({ type, bytes, gzipped, hash }: ConsoleFile, { headers }: HttpRequest): HttpResponse {
  const etag = `"${hash}"`;
  const shared = { ...HEADERS, etag, 'cache-control': 'no-cache', vary: 'accept-encoding' };
  if (headers['if-none-match'] === etag) return { status: 304, headers: shared };
  const small = /\bgzip\b/.test(headers['accept-encoding'] ?? '');
  return {
    status: 200,
    headers: { ...shared, 'content-type': type, ...(small ? { 'content-encoding': 'gzip' } : {}) },
    body: small ? gzipped : bytes,
  };
}
