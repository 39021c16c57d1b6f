/**
 * The authorization decision, as a pure function of the caller, the rule and the keys. Stores and PD use it for both
 * gRPC and HTTP.
 */

import { EMPTY_BYTES, latin1, prefixEnd, quoteKey, startsWith } from '@tessera/base';
import { PERMISSION_DENIED } from '@tessera/codec/error-texts';
import { optionFor } from './grant-advice.ts';

export const ROLES = ['read', 'write', 'admin'] as const;
/** `write` includes `read`. `admin` allows everything except the calls that servers make to each other. */
export type Role = (typeof ROLES)[number];

export interface Grant {
  readonly role: Role;
  /** The key prefix, in the form that requests use. An empty prefix means all keys, and `admin` always has one. */
  readonly prefix: Uint8Array;
}

/** The keys in `[start, end)`. An empty `end` means no upper bound, and an undefined `end` means only `start`. */
export interface KeyOrRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
  /** Set if a request that writes other keys only reads these. */
  readonly isRead?: boolean;
}

/**
 * What a rule requires of the caller:
 *
 * - `open`: nothing, not even a token. Used for health checks.
 * - `user`: any authenticated user. Used for region locations, timestamps and metrics.
 * - `read`, `write`: that role for the keys of the request, or for all keys if the request names none.
 * - `admin`: the admin role.
 * - `cluster`: a store or a PD member.
 */
export type Need = 'open' | 'user' | Role | 'cluster';

export interface Rule {
  readonly need: Need;
  /** True if the request names its keys, so that a role for those keys is sufficient. */
  readonly isKeyed?: boolean;
  /** Whether every user may use this whole range of PD's keys, or this ID, even though the method needs a role. */
  readonly isOpen?: ((range: KeyOrRange) => boolean) | undefined;
}

export interface Who {
  readonly name: string;
  readonly grants: readonly Grant[];
  /** True for a store or a PD member. */
  readonly isCluster: boolean;
}

export type Decision =
  | { readonly kind: 'yes' }
  /** The caller must call `decide` again with the keys. */
  | { readonly kind: 'depends on keys' }
  | { readonly kind: 'no'; readonly why: string };

const YES: Decision = { kind: 'yes' };
const DEPENDS: Decision = { kind: 'depends on keys' };

/** `path` is the method or route, for the error message. Without a `rule`, only servers are allowed. */
export function decide(who: Who, path: string, rule: Rule | undefined, keys?: Iterable<KeyOrRange>): Decision {
  if (rule?.need === 'open' || who.isCluster) return YES;
  if (rule === undefined || rule.need === 'cluster') return no(path, 'is for members of the cluster only');
  const { need, isOpen } = rule;
  const lacks = (role: string, option = '--admin'): Decision =>
    no(path, `needs the role ${role}, which user ${who.name} does not have; in tessera ctl user, add ${option}`);
  if (need === 'user' || who.grants.some(({ role }) => role === 'admin')) return YES;
  if (need === 'admin') {
    if (isOpen === undefined) return lacks('admin');
    if (keys === undefined) return DEPENDS;
    return [...keys].every(isOpen) ? YES : lacks('admin');
  }
  const usable = grantsFor(who, need);
  if (usable.some(({ prefix }) => prefix.length === 0)) return YES;
  if (rule.isKeyed !== true)
    return lacks(usable.length === 0 ? need : `${need} for all keys`, `--${need} without a prefix`);
  if (usable.length === 0) return lacks(need, `--${need}-namespace NAME, --${need}-table [NAME] or --${need} [PREFIX]`);
  if (keys === undefined) return DEPENDS;
  for (const range of keys) {
    const [role, grants] = range.isRead === true ? (['read', who.grants] as const) : [need, usable];
    if (grants.some(({ prefix }) => covers(prefix, range))) continue;
    const granted = who.grants.map(({ prefix }) => prefix);
    return lacks(`${role} for ${describeKeys(range)}`, optionFor(role, range.start, granted));
  }
  return YES;
}

/** The grants that let `who` read, or write, some keys. The admin role covers all keys. */
export function grantsFor({ grants }: Who, need: 'read' | 'write'): readonly Grant[] {
  return grants.filter(({ role }) => need === 'read' || role !== 'read');
}

function no(path: string, why: string): Decision {
  return { kind: 'no', why: `${PERMISSION_DENIED.text}${path.replace(/^\/.*\//, '')} ${why}` };
}

/** Whether `who` may write this key. */
export function mayWrite(who: Who, key: Uint8Array): boolean {
  return who.isCluster || who.grants.some(({ role, prefix }) => role !== 'read' && startsWith(key, prefix));
}

/** Whether there are keys that `who` may not write. */
export function isRestricted(who: Who): boolean {
  return !mayWrite(who, EMPTY_BYTES);
}

/** Whether every key of the range begins with `prefix`. */
export function covers(prefix: Uint8Array, { start, end }: KeyOrRange): boolean {
  if (!startsWith(start, prefix)) return false;
  if (end === undefined) return true;
  if (end.length === 0) return false;
  return startsWith(end, prefix) || latin1(end) === latin1(prefixEnd(prefix));
}

/** Formats a range for an error message. Keys are escaped and truncated, because they can be long and binary. */
function describeKeys({ start, end }: KeyOrRange): string {
  const text = (key: Uint8Array): string => quoteKey(key.subarray(0, 64));
  if (end === undefined) return `key ${text(start)}`;
  return `keys from ${text(start)} to ${end.length === 0 ? 'the last key' : text(end)}`;
}
