/** Enforces authentication and authorization for HTTP routes. */
import type { HttpRequest } from '@tessera/env';
import { type Access, Refusal } from './access.ts';
import type { Caller } from './caller.ts';
import { USER_HEADER } from './cluster.ts';
import { grantsFor, type Rule } from './decision.ts';

/** Rules indexed by `METHOD /path/{name}`. */
export type HttpRules = ReadonlyMap<string, Rule>;

/** The authenticated caller of a request, or the reason why authentication failed. */
export type HttpUser = Caller | Refusal;

/** Returns the key prefixes that `user` may read, or undefined if the user may read all keys. */
export function readablePrefixes(user: HttpUser): readonly Uint8Array[] | undefined {
  if (user instanceof Refusal) return [];
  if (user.isCluster || user.grants.some(({ role }) => role === 'admin')) return undefined;
  const prefixes = grantsFor(user, 'read').map(({ prefix }) => prefix);
  return prefixes.some(({ length }) => length === 0) ? undefined : prefixes;
}

export class HttpGate {
  readonly #access: Access;
  readonly #rules: HttpRules;

  constructor(access: Access, rules: HttpRules) {
    this.#access = access;
    this.#rules = rules;
  }

  async userOf({ headers, peerCommonName, peerAddress }: HttpRequest): Promise<HttpUser> {
    const authorization = headers['authorization'] ?? '';
    const user = await this.#access.identify({ authorization, commonName: peerCommonName, peerAddress });
    const name = headers[USER_HEADER];
    return user instanceof Refusal || !user.isCluster || name === undefined ? user : this.#access.byName(name);
  }

  /** Returns the HTTP status and the reason for a denial, or undefined if `user` may use the route. */
  refuse(user: HttpUser, route: string): { readonly status: 401 | 403 | 503; readonly why: string } | undefined {
    if (this.#rules.get(route)?.need === 'open') return undefined;
    if (user instanceof Refusal) return { status: user.mayPass ? 503 : 401, why: user.why };
    const decision = user.decide(route, this.#rules);
    return decision.kind === 'no' ? { status: 403, why: decision.why } : undefined;
  }
}
