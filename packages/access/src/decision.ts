/**
 * The one decision of this package, as a pure function: who asks, by which rule, for which keys. Stores and placement drivers ask it
 * for gRPC and HTTP alike.
 */
import { EMPTY_BYTES, latin1, prefixEnd, startsWith } from '@tessera/base';

export const ROLES = ['read', 'write', 'admin'] as const;
/** `write` may read, too; `admin` may do everything but what members of the cluster do among themselves. */
export type Role = (typeof ROLES)[number];

export interface Grant {
  readonly role: Role;
  /** Of the keys as requests name them; empty: all keys. Of `admin` always empty. */
  readonly prefix: Uint8Array;
}

/** Keys from `start`: up to `end`, exclusively, to the last one when `end` is empty, only itself without. */
export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

/**
 * - `open`: anybody, without a token: whether a server is alive;
 * - `user`: every user: where regions are, timestamps, metrics;
 * - `read`, `write`: who has the role for the keys of the request, or for all keys where it names none;
 * - `admin`: who has that role;
 * - `cluster`: only stores and placement drivers.
 */
export type Need = 'open' | 'user' | Role | 'cluster';

export interface Rule {
  readonly need: Need;
  /** The request names keys: a role for these is enough. */
  readonly isKeyed?: boolean;
  /** Whether every user may read this whole range of PD's keys, even though the method needs a role. */
  readonly isOpen?: ((range: KeyRange) => boolean) | undefined;
}

export interface Who {
  readonly name: string;
  readonly grants: readonly Grant[];
  /** A store or a placement driver. */
  readonly isCluster: boolean;
}

export type Decision =
  | { readonly kind: 'yes' }
  /** Decide again with the keys. */
  | { readonly kind: 'depends on keys' }
  | { readonly kind: 'no'; readonly why: string };

const YES: Decision = { kind: 'yes' };
const DEPENDS: Decision = { kind: 'depends on keys' };

/** `path`: the method's path or the route, for the message. `rule`: undefined when the tables have none, which nobody may use. */
export function decide(who: Who, path: string, rule: Rule | undefined, keys?: Iterable<KeyRange>): Decision {
  if (rule?.need === 'open' || who.isCluster) return YES;
  if (rule === undefined || rule.need === 'cluster') return no(path, 'is for members of the cluster only');
  const { need, isOpen } = rule;
  const lacks = (role: string): Decision => no(path, `needs the role ${role}, which user ${who.name} does not have`);
  if (need === 'user' || who.grants.some(({ role }) => role === 'admin')) return YES;
  if (need === 'admin') {
    if (isOpen === undefined) return lacks('admin');
    if (keys === undefined) return DEPENDS;
    return [...keys].every(isOpen) ? YES : lacks('admin');
  }
  const usable = grantsFor(who, need);
  if (usable.some(({ prefix }) => prefix.length === 0)) return YES;
  if (usable.length === 0) return lacks(need);
  if (rule.isKeyed !== true) return lacks(`${need} for all keys`);
  if (keys === undefined) return DEPENDS;
  for (const range of keys) {
    if (!usable.some(({ prefix }) => covers(prefix, range))) return lacks(`${need} for ${textOf(range)}`);
  }
  return YES;
}

/** The grants that let `who` read, or write, some keys. */
export function grantsFor({ grants }: Who, need: 'read' | 'write'): readonly Grant[] {
  return grants.filter(({ role }) => role === need || role === 'write');
}

function no(path: string, why: string): Decision {
  return { kind: 'no', why: `permission denied: ${path.replace(/^\/.*\//, '')} ${why}` };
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
export function covers(prefix: Uint8Array, { start, end }: KeyRange): boolean {
  if (!startsWith(start, prefix)) return false;
  if (end === undefined) return true;
  if (end.length === 0) return false;
  return startsWith(end, prefix) || latin1(end) === latin1(prefixEnd(prefix));
}

/** Keys may hold anything, and be long. */
function textOf({ start, end }: KeyRange): string {
  const text = (key: Uint8Array): string => JSON.stringify(latin1(key, 0, Math.min(key.length, 64)));
  if (end === undefined) return `key ${text(start)}`;
  return `keys from ${text(start)} to ${end.length === 0 ? 'the last one' : text(end)}`;
}
