/** Bearer tokens, which may be replaced while a client runs. */

/** A token, or a function that returns the current one. The function is called for every new call, so it must be fast. */
export type Token = string | (() => string);

export function currentToken(token: Token | undefined): string | undefined {
  return typeof token === 'function' ? token() : token;
}

/** Returns the headers that authenticate an HTTP request. */
export function tokenHeaders(token: Token | undefined): Readonly<Record<string, string>> {
  return token === undefined ? {} : { authorization: `Bearer ${currentToken(token)}` };
}
