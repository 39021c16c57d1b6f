/**
 * Authentication: maps a token or a certificate to its user.
 *
 * A server computes a slow hash when it first sees a token, and uses a cache after that. The cache is indexed by a
 * keyed digest of the token, so that neither timing nor memory contents reveal a token.
 */
import { createHmac } from 'node:crypto';
import { type Logger, SerialQueue } from '@tessera/base';
import type { Clock, Random } from '@tessera/env';
import { Attempts } from './attempts.ts';
import { Caller } from './caller.ts';
import type { ClusterTokens } from './cluster.ts';
import { NOBODY } from './cluster.ts';
import { isSecretOf, parseToken, type TokenParts } from './token.ts';
import { decodeUsers, type User } from './user.ts';

/** A failed authentication and its reason. */
export class Refusal {
  readonly why: string;
  /** True if the failure is transient, so the same credentials may succeed later. */
  readonly mayPass: boolean;
  constructor(why: string, mayPass = false) {
    this.why = why;
    this.mayPass = mayPass;
  }
}

export interface AccessOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** The tokens with which stores and PD members authenticate to each other. If undefined, they use certificates. */
  readonly clusterTokens: Pick<ClusterTokens, 'accepted' | 'onChange'> | undefined;
  /** The common names of the certificates of stores and PD members. */
  readonly clusterNames: readonly string[];
  /** Fetches the latest user list for an unknown token, which may have just been created. Returns false if that fails. */
  readonly refreshUsers?: () => Promise<boolean>;
  /** Whether a user list is certain to arrive. Until it does, the credentials of users get a transient error. */
  readonly expectsUsers?: boolean;
}

/** The credentials of a request. */
export interface Credentials {
  /** The value of the `authorization` header. */
  readonly authorization: string;
  readonly commonName: string | undefined;
  readonly peerAddress: string;
}

/** The maximum number of cached invalid tokens. The oldest one is evicted first. */
const WRONG_MAX = 10_000;
/** The maximum number of attempts that queue for hashing. Hashes run one at a time and take 40 ms each. */
const WAITING_MAX = 100;
/** After a failed fetch of the user list, unknown tokens do not wait for another one during this time. */
const REFRESH_PAUSE_MS = 1000;

const WRONG = new Refusal('the token is wrong or was removed');
const STARTING = new Refusal('the cluster is starting and has not created its users yet: try again', true);
const UNVERIFIED = new Refusal(
  'this server does not know the token, and cannot reach PD to verify it: try again',
  true,
);

interface Known {
  readonly caller: Caller;
  readonly tokenId: string;
}

export class Access {
  readonly #options: AccessOptions;
  readonly #attempts = new Attempts();
  readonly #digestKey: Uint8Array;
  /** The servers that authenticate with a cluster token, by its digest. */
  readonly #clusterByDigest = new Map<string, Caller>();
  /** The servers that authenticate with a certificate. */
  readonly #cluster = new Caller('cluster', [], true);
  #users: ReadonlyMap<string, User> = new Map();
  /** Verified tokens by digest. It has at most one entry per existing token. */
  readonly #known = new Map<string, Known>();
  /** Digests of tokens that are known to be invalid. */
  readonly #wrong = new Set<string>();
  /** Callers by user name, for users that authenticate by certificate or whose requests a server forwards. */
  readonly #byName = new Map<string, Caller>();
  readonly #listeners: (() => void)[] = [];
  #isListPending: boolean;
  #refreshFailedMs = Number.NEGATIVE_INFINITY;
  readonly #checks = new SerialQueue();

  constructor(options: AccessOptions) {
    this.#options = options;
    this.#isListPending = options.expectsUsers === true;
    this.#digestKey = options.random.fill(new Uint8Array(32));
    if (options.clusterTokens !== undefined) options.clusterTokens.onChange = () => this.#updateClusterTokens();
    this.#updateClusterTokens();
  }

  #updateClusterTokens(): void {
    const digests = (this.#options.clusterTokens?.accepted ?? []).map((token) => this.#digest(token));
    for (const [digest, caller] of this.#clusterByDigest) {
      if (digests.includes(digest)) continue;
      this.#clusterByDigest.delete(digest);
      renew(caller, undefined);
    }
    for (const digest of digests) {
      if (!this.#clusterByDigest.has(digest)) this.#clusterByDigest.set(digest, new Caller('cluster', [], true));
    }
    for (const listener of this.#listeners) listener();
  }

  get users(): readonly User[] {
    return [...this.#users.values()];
  }

  get wallMs(): number {
    return this.#options.clock.wallMs();
  }

  /** Registers a listener that is called after each update of the user list or of the cluster tokens. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Installs a user list in the format of `encodeUsers`. Existing callers get their new permissions or are revoked. */
  update(document: Uint8Array | undefined): void {
    this.#users = new Map(decodeUsers(document).map((user) => [user.name, user]));
    this.#isListPending = false;
    this.#wrong.clear();
    for (const [digest, { caller, tokenId }] of this.#known) {
      const user = this.#users.get(caller.name);
      const stays = user?.tokens.some(({ id }) => id === tokenId) === true;
      if (!stays) this.#known.delete(digest);
      renew(caller, stays ? user : undefined);
    }
    for (const [name, caller] of this.#byName) {
      const user = this.#users.get(name);
      if (user === undefined) this.#byName.delete(name);
      renew(caller, user);
    }
    for (const listener of this.#listeners) listener();
  }

  /** Authenticates a request. Returns a promise only if this server has not seen the token before. */
  identify(credentials: Credentials): Caller | Refusal | Promise<Caller | Refusal> {
    const { authorization, commonName = '' } = credentials;
    if (authorization !== '') return this.#byToken(credentials);
    if (commonName === '') return new Refusal('no token: this cluster requires authentication');
    if (this.#options.clusterNames.includes(commonName)) return this.#cluster;
    if (this.#isListPending) return STARTING;
    const user = [...this.#users.values()].find(({ commonNames }) => commonNames.includes(commonName));
    if (user !== undefined) return this.byName(user.name);
    return new Refusal(`no token, and no user has the common name ${JSON.stringify(commonName)} of your certificate`);
  }

  /** Returns the caller for the user on whose behalf a server forwards a request. `name` may be {@link NOBODY}. */
  byName(name: string): Caller | Refusal {
    const user = this.#users.get(name);
    if (user === undefined) return new Refusal(name === NOBODY ? 'no token' : `user ${name} does not exist`);
    let caller = this.#byName.get(name);
    if (caller === undefined) this.#byName.set(name, (caller = new Caller(name, user.grants)));
    return caller;
  }

  #byToken({ authorization, peerAddress }: Credentials): Caller | Refusal | Promise<Caller | Refusal> {
    // Prometheus omits "Bearer" in service discovery requests.
    const token = /^(?:Bearer +)?(\S+)$/i.exec(authorization)?.[1];
    if (token === undefined) return new Refusal('the authorization header must have the form "Bearer TOKEN"');
    const digest = this.#digest(token);
    const server = this.#clusterByDigest.get(digest);
    if (server !== undefined) return server;
    if (this.#isListPending) return STARTING;
    const known = this.#known.get(digest);
    if (known !== undefined) return known.caller;
    if (this.#wrong.has(digest)) return WRONG;
    const parts = parseToken(token);
    const source = `${peerAddress.replace(/:\d+$/, '')} ${parts?.user ?? ''}`;
    const waitMs = this.#waitMs(source);
    if (waitMs > 0) return tooMany(waitMs);
    if (this.#checks.length >= WAITING_MAX)
      return new Refusal('too many new tokens are waiting to be verified: try again later', true);
    return this.#checks.run(() => this.#check(parts, digest, source));
  }

  #waitMs(source: string): number {
    return this.#attempts.waitMs(source, this.#options.clock.monotonicMs());
  }

  async #check(parts: TokenParts | undefined, digest: string, source: string): Promise<Caller | Refusal> {
    const waitMs = this.#waitMs(source);
    if (waitMs > 0) return tooMany(waitMs);
    const hashOf = (): string | undefined =>
      parts && this.#users.get(parts.user)?.tokens.find(({ id }) => id === parts.id)?.hash;
    if (parts !== undefined && hashOf() === undefined && !(await this.#refresh())) return UNVERIFIED;
    const hash = hashOf();
    const isRight = parts !== undefined && hash !== undefined && (await isSecretOf(hash, parts.secret));
    // The token may have been revoked while it was being hashed.
    const user = isRight && hashOf() === hash ? this.#users.get(parts.user) : undefined;
    if (user === undefined || parts === undefined) return this.#refuse(digest, source, parts?.user);
    const caller = new Caller(user.name, user.grants);
    this.#known.set(digest, { caller, tokenId: parts.id });
    return caller;
  }

  /** Returns whether the user list is up to date. */
  async #refresh(): Promise<boolean> {
    const { clock, refreshUsers } = this.#options;
    if (clock.monotonicMs() - this.#refreshFailedMs < REFRESH_PAUSE_MS) return false;
    if ((await refreshUsers?.()) !== false) return true;
    this.#refreshFailedMs = clock.monotonicMs();
    return false;
  }

  #refuse(digest: string, source: string, user: string | undefined): Refusal {
    this.#attempts.failed(source, this.#options.clock.monotonicMs());
    // The name part of an invalid token is arbitrary input, so only existing user names are logged.
    const claimed = user !== undefined && this.#users.has(user) ? user : 'unknown';
    this.#options.log.warn?.('wrong token', { user: claimed, address: source.split(' ')[0] });
    this.#wrong.add(digest);
    const [oldest] = this.#wrong;
    if (this.#wrong.size > WRONG_MAX && oldest !== undefined) this.#wrong.delete(oldest);
    return WRONG;
  }

  #digest(token: string): string {
    return createHmac('sha256', this.#digestKey).update(token).digest('base64');
  }
}

function renew(caller: Caller, user: User | undefined): void {
  caller.isCurrent = user !== undefined;
  caller.grants = user?.grants ?? [];
}

function tooMany(waitMs: number): Refusal {
  return new Refusal(`too many wrong tokens from your address: try again in ${Math.ceil(waitMs / 1000)} s`);
}
