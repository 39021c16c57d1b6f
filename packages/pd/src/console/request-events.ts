/** Records the changes that operators make through the HTTP API and the console, with the name of the user. */
import { parseRequestJson } from '@tessera/base';
import type { ClusterEvent } from '@tessera/dashboard/api';
import type { HttpResponse } from '@tessera/env';
import type { PdContext } from '../context.ts';
import type { UserRequest } from '../port/router.ts';
import type { EventLog, NewEvent } from './event-log.ts';

/**
 * The routes that are events, as `METHOD path` without the API's prefix. The first match applies. `$1` is a part of the
 * path, and `$body` lists the values in the body. Requests for single regions and for data are too frequent to list.
 */
const ROUTES: readonly (readonly [RegExp, ClusterEvent['kind'], string])[] = [
  [
    /^POST \/(?:settings|config(?:\/(?:schedule|replicate|pd-server|replication-mode|cluster-version))?)$/,
    'setting',
    'Set $body',
  ],
  [/^POST \/settings\/stores$/, 'setting', 'Set $body on all stores'],
  [/^POST \/config\/placement-rule\/(.+)$/, 'setting', 'Set the placement rules of group $1'],
  [/^DELETE \/config\/placement-rule\/(.+)$/, 'setting', 'Deleted the placement rules of group $1'],
  [/^\w+ \/config\/(?:placement-)?rule/, 'setting', 'Changed the placement rules'],
  [/^POST \/schedulers$/, 'setting', 'Added a scheduler: $body'],
  [/^DELETE \/schedulers\/(.+)$/, 'setting', 'Removed the scheduler $1'],
  [/^\w+ \/scheduler(?:s|-config)\/([^/]+)/, 'setting', 'Changed the scheduler $1'],
  [/^POST \/stores\/limit$/, 'setting', 'Set the limits of all stores: $body'],
  [/^\w+ \/store\/(\d+)\/(label|limit|weight)$/, 'setting', 'Changed the $2 of store $1: $body'],
  [/^POST \/keyspaces(?:\/id)?$/, 'setting', 'Created the keyspace $name'],
  [/^\w+ \/keyspaces\/([^/]+)\/(config|state)$/, 'setting', 'Changed the $2 of keyspace $1'],
  [/^\w+ \/config\/group\b/, 'setting', 'Changed the resource groups'],
  [/^POST \/service-middleware\//, 'setting', 'Changed the rate limits or the audit log: $body'],
  [/^DELETE \/store\/(\d+)$/, 'membership', 'Requested the removal of store $1'],
  [/^POST \/store\/(\d+)\/state$/, 'membership', 'Changed the state of store $1'],
  [/^DELETE \/members\/(?:name|id)\/(.+)$/, 'membership', 'Requested the removal of PD member $1'],
  [/^POST \/members\/name\/(.+)$/, 'setting', 'Changed PD member $1: $body'],
  [/^POST \/leader\/resign$/, 'failover', 'Requested a new PD leader'],
  [/^POST \/leader\/transfer\/(.+)$/, 'failover', 'Requested that $1 becomes the PD leader'],
  [/^POST \/admin\/unsafe\/remove-failed-stores$/, 'repair', 'Started an unsafe recovery: $body'],
  [/^POST \/admin\/unsafe\/remove-failed-stores\/abort$/, 'repair', 'Aborted the unsafe recovery'],
  [/^POST \/admin\/reset-ts$/, 'setting', 'Reset the timestamp: $body'],
  [/^POST \/users$/, 'user', 'Created the user $name'],
  [/^POST \/users\/([^/]+)\/tokens$/, 'user', 'Created a token for the user $1'],
  [/^DELETE \/users\/([^/]+)\/tokens\//, 'user', 'Revoked a token of the user $1'],
  [/^PUT \/users\/(.+)$/, 'user', 'Changed the rights of the user $1'],
  [/^DELETE \/users\/(.+)$/, 'user', 'Removed the user $1'],
];

const API_PREFIX = /^\/(?:pd\/api\/v[12]|dashboard\/api|resource-manager\/api\/v1)/;
/** These requests can end this member's leadership, after which it cannot record them. */
const HANDS_OVER = /^(?:POST \/leader|DELETE \/members)\//;

/** Serves `request` with `handle`, and records it if it is a change that succeeds. */
export async function recordingChange(
  { gate }: PdContext,
  log: EventLog,
  request: UserRequest,
  handle: () => Promise<HttpResponse>,
): Promise<HttpResponse> {
  const { method, target, user } = request;
  if (method === 'GET' || method === 'HEAD') return await handle();
  const route = `${method} ${target.replace(/\/?(\?.*)?$/s, '').replace(API_PREFIX, '')}`;
  const isAdmin = user === undefined || gate?.refuse(user, 'POST /pd/api/v1/leader/resign') === undefined;
  const isEarly = HANDS_OVER.test(route) && isAdmin;
  if (isEarly) log.add(eventsOf(route, request));
  const response = await handle();
  if (!isEarly && response.status < 300) log.add(eventsOf(route, request));
  return response;
}

function eventsOf(route: string, { body, target, user }: UserRequest): NewEvent[] {
  const found = ROUTES.find(([pattern]) => pattern.test(route));
  if (found === undefined) return [];
  const [pattern, kind, template] = found;
  const parts = pattern.exec(route) ?? [];
  const text = template.replace(/\$(\d|body|name)/g, (_, part: string) => {
    if (part === 'body')
      return valuesIn(body)
        .map(([key, value]) => `${key} = ${JSON.stringify(value)}`)
        .join(', ');
    return String(part === 'name' ? Object.fromEntries(valuesIn(body))['name'] : parts[Number(part)]);
  });
  const seconds = /[?&]ttlSecond=(\d+)/.exec(target)?.[1];
  const what = `${text.replace(/: $/, '')}${seconds === undefined ? '' : ` for ${seconds} s`}.`;
  return [{ kind, what, ...(user !== undefined && 'name' in user && { user: user.name }) }];
}

function valuesIn(body: Uint8Array): [string, unknown][] {
  try {
    return Object.entries(
      JSON.parse(
        JSON.stringify(parseRequestJson(body), (_, value) => (typeof value === 'bigint' ? String(value) : value)),
      ),
    );
  } catch {
    return [];
  }
}
