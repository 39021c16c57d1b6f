/**
 * What stores and placement drivers show each other: the token of the cluster, and for which user they ask. Apart from the rest,
 * because servers without users load it, too.
 */
import { fromUtf8, TesseraError } from '@tessera/base';
import type { Disk } from '@tessera/env';

const LENGTH_MIN = 32;

/** Undefined when `path` is empty. Rejects when the file cannot be read or what it holds is no token; never shows it. */
export async function readClusterToken(disk: Pick<Disk, 'readFile'>, path: string): Promise<string | undefined> {
  if (path === '') return undefined;
  const token = fromUtf8(await disk.readFile(path)).trim();
  if (token.length >= LENGTH_MIN && /^[\x21-\x7e]+$/.test(token)) return token;
  throw new TesseraError(
    'Access:ClusterToken',
    `${path} must hold one word of at least ${LENGTH_MIN} characters, such as openssl rand -hex 32 makes`,
  );
}

const userCalls = new WeakSet<object>();

/** Called by the gate for methods whose response depends on whether a user or a server is calling. */
export function markUserCall(call: object): void {
  userCalls.add(call);
}

/** False for calls of stores and PD members, and in a cluster without users. Known only for methods that need `admin`. */
export function isUserCall(call: object): boolean {
  return userCalls.has(call);
}

/** Names the user for whom a member of the cluster asks. */
export const USER_HEADER = 'tessera-user';
/** In its place: somebody who showed nothing. */
export const NOBODY = '-';

/** The headers for passing on what `user` asks; none when that is a member of the cluster itself. */
export function onBehalfOf(
  user: { readonly name: string; readonly isCluster: boolean } | { readonly why: string } | undefined,
): Readonly<Record<string, string>> {
  if (user === undefined) return {};
  if ('why' in user) return { [USER_HEADER]: NOBODY };
  return user.isCluster ? {} : { [USER_HEADER]: user.name };
}
