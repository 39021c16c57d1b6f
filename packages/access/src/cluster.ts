/**
 * Authentication between servers: the cluster token, and the header that names the user of a forwarded request. This is
 * a separate entry point because servers load it even when users are disabled.
 */
import { fromUtf8, TesseraError } from '@tessera/base';
import type { Disk } from '@tessera/env';

const LENGTH_MIN = 32;

/**
 * Reads the cluster token, or returns undefined if `path` is empty. Rejects if the file is unreadable or the token is
 * invalid. Errors never include the file's content.
 */
export async function readClusterToken(disk: Pick<Disk, 'readFile'>, path: string): Promise<string | undefined> {
  if (path === '') return undefined;
  const token = fromUtf8(await disk.readFile(path)).trim();
  if (token.length >= LENGTH_MIN && /^[\x21-\x7e]+$/.test(token)) return token;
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
