/**
 * Authentication between servers: the cluster token, and the header that names the user of a forwarded request. This is
 * a separate entry point because servers load it even when users are disabled.
 */
import { describeError, fromUtf8, must, TesseraError } from '@tessera/base';
import type { Disk, Env } from '@tessera/env';

const LENGTH_MIN = 32;

/**
 * The cluster token file. A server sends the token on the first line, and accepts the token on any line, so that an
 * operator can rotate it one server at a time. The owner calls {@link ClusterTokens.refresh} periodically.
 */
export class ClusterTokens {
  /** Called after the accepted tokens have changed. */
  onChange: () => void = () => undefined;
  readonly #env: Pick<Env, 'disk' | 'log'>;
  readonly #path: string;
  #accepted: readonly string[];
  #hasFailed = false;
  #isRefreshing = false;

  private constructor(env: Pick<Env, 'disk' | 'log'>, path: string, accepted: readonly string[]) {
    this.#env = env;
    this.#path = path;
    this.#accepted = accepted;
  }

  /** Returns undefined if `path` is empty. Rejects if the file is unreadable or a token is invalid. */
  static async open(env: Pick<Env, 'disk' | 'log'>, path: string): Promise<ClusterTokens | undefined> {
    return path === '' ? undefined : new ClusterTokens(env, path, await readTokens(env.disk, path));
  }

  /** Returns the token that this server sends. */
  readonly current = (): string => must(this.#accepted[0], 'the file has a token');

  get accepted(): readonly string[] {
    return this.#accepted;
  }

  /** Adopts the file if it has changed and is valid. Never rejects. */
  async refresh(): Promise<void> {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    const { disk, log } = this.#env;
    const tokens = await readTokens(disk, this.#path).catch((thrown: unknown) => {
      const error = describeError(thrown);
      if (!this.#hasFailed)
        log.error?.('failed to reload the cluster token; the previous one remains in use', { error });
      return undefined;
    });
    this.#isRefreshing = false;
    this.#hasFailed = tokens === undefined;
    if (tokens === undefined || tokens.join('\n') === this.#accepted.join('\n')) return;
    this.#accepted = tokens;
    log.info?.('cluster token reloaded', { accepted: tokens.length });
    this.onChange();
  }
}

/** Errors never include the file's content. */
async function readTokens(disk: Pick<Disk, 'readFile'>, path: string): Promise<string[]> {
  const tokens = fromUtf8(await disk.readFile(path))
    .trim()
    .split(/\s*\n\s*/);
  if (tokens.every((token) => token.length >= LENGTH_MIN && /^[\x21-\x7e]+$/.test(token))) return tokens;
  throw new TesseraError(
    'Access:ClusterToken',
    `${path} must contain a token of at least ${LENGTH_MIN} printable ASCII characters without spaces: generate one with openssl rand -hex 32`,
  );
}

const userCalls = new WeakSet<object>();

/** Called by the gate for methods whose response depends on whether a user or a server is calling. */
export function markUserCall(call: object): void {
  userCalls.add(call);
}

/**
 * False for calls of stores and PD members, and in a cluster without users. Known only for methods that need `admin`.
 */
export function isUserCall(call: object): boolean {
  return userCalls.has(call);
}

/** The header that names the user on whose behalf a server forwards a request. */
export const USER_HEADER = 'tessera-user';
/** The value of {@link USER_HEADER} for an unauthenticated request. */
export const NOBODY = '-';

/** Returns the headers for forwarding a request of `user`. A server's own requests need none. */
export function onBehalfOf(
  user: { readonly name: string; readonly isCluster: boolean } | { readonly why: string } | undefined,
): Readonly<Record<string, string>> {
  if (user === undefined) return {};
  if ('why' in user) return { [USER_HEADER]: NOBODY };
  return user.isCluster ? {} : { [USER_HEADER]: user.name };
}
