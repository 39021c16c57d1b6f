/**
 * The second step of authorization. The rule tables decide whether a user may make a call. A screen then decides
 * whether the effect of that call is within the user's rights, which can depend on stored data and on other servers.
 */
import type { Who } from './decision.ts';

export type Verdict =
  /** The request goes to its handler unchanged. */
  | undefined
  /** The request is denied for this reason. */
  | string
  /** The screen has served the request itself. */
  | { readonly response: object };

export interface Screen {
  /** Whether a user's requests of this method are screened. A restricted user is one who may not write all keys. */
  covers(path: string, isRestricted: boolean): boolean;
  /** A returned promise never rejects. */
  check(who: Who, path: string, request: object): Verdict | Promise<Verdict>;
}
