/**
 * The stored form of the user list: one JSON document that PD replicates and stores fetch. It contains token hashes,
 * never tokens.
 */
import { fromHex, fromUtf8, TesseraError, toHex, utf8 } from '@tessera/base';
import { type Grant, ROLES, type Role } from './decision.ts';

export interface TokenRecord {
  /** The ID is part of the token, so that verifying a token takes at most one hash. */
  readonly id: string;
  /** The hash in the format of `hashSecret` (token.ts). */
  readonly hash: string;
  /** Unix time in milliseconds. */
  readonly createdMs: number;
}

export interface User {
  readonly name: string;
  readonly grants: readonly Grant[];
  /** The common names of client certificates that authenticate as this user without a token. */
  readonly commonNames: readonly string[];
  readonly tokens: readonly TokenRecord[];
}

/** A user definition or the user list is invalid. */
export class UserError extends TesseraError {
  override name = 'UserError';
  constructor(message: string) {
    super('Access:User', message);
  }
}

/** All users are in one document, which every server processes on each change. */
const USERS_MAX = 1000;
/** Enough tokens per user for rotation and for a few separate applications. */
const TOKENS_MAX = 16;
const GRANTS_MAX = 100;
const PREFIX_BYTES_MAX = 1024;
const NAME = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;

interface GrantJson {
  readonly role: Role;
  /** The key prefix in hex. */
  readonly prefix: string;
}

interface UserJson extends Omit<User, 'grants'> {
  readonly grants: readonly GrantJson[];
}

export function encodeUsers(users: readonly User[]): Uint8Array {
  const shown = users.map((user) => ({ ...user, grants: grantsJson(user.grants) }));
  return utf8(JSON.stringify({ version: 1, users: shown }));
}

export function grantsJson(grants: readonly Grant[]): GrantJson[] {
  return grants.map(({ role, prefix }) => ({ role, prefix: toHex(prefix) }));
}

/**
 * Throws on an unknown document version, so that access is never granted by rules that this server cannot interpret.
 */
export function decodeUsers(bytes: Uint8Array | undefined): readonly User[] {
  if (bytes === undefined || bytes.length === 0) return [];
  const { version, users } = JSON.parse(fromUtf8(bytes)) as { version: number; users: readonly UserJson[] };
  if (version !== 1)
    throw new UserError(`the user list has unsupported format version ${version}: upgrade this server`);
  return users.map((user) => ({ ...user, grants: grantsOf(user.grants) }));
}

/** Parses and validates grants from JSON. Throws {@link UserError}. */
export function grantsOf(value: unknown): readonly Grant[] {
  if (!Array.isArray(value) || value.length === 0 || value.length > GRANTS_MAX) {
    throw new UserError(`a user must have 1 to ${GRANTS_MAX} grants`);
  }
  return value.map((part: Partial<GrantJson> | null) => {
    const role = ROLES.find((known) => known === part?.role);
    const prefix = fromHex(String(part?.prefix ?? ''));
    if (role === undefined)
      throw new UserError(`invalid role ${JSON.stringify(part?.role)}: use one of ${ROLES.join(', ')}`);
    if (prefix === undefined || prefix.length > PREFIX_BYTES_MAX) {
      throw new UserError(`a key prefix must be in hex and at most ${PREFIX_BYTES_MAX} bytes long`);
    }
    if (role === 'admin' && prefix.length > 0)
      throw new UserError('the admin role applies to the whole cluster and takes no prefix');
    return { role, prefix };
  });
}

/** Returns the list with `user` added, replacing any user of the same name. Throws {@link UserError}. */
export function withUser(users: readonly User[], user: User): readonly User[] {
  if (!NAME.test(user.name))
    throw new UserError(
      `invalid user name ${JSON.stringify(user.name)}: use up to 64 letters, digits, - and _, starting with a letter or digit`,
    );
  if (user.tokens.length > TOKENS_MAX)
    throw new UserError(`user ${user.name} already has the maximum of ${TOKENS_MAX} tokens: remove one first`);
  const others = users.filter(({ name }) => name !== user.name);
  if (others.length >= USERS_MAX)
    throw new UserError(`the cluster already has the maximum of ${USERS_MAX} users: remove one first`);
  for (const commonName of user.commonNames) {
    if (commonName === '' || commonName.length > 256)
      throw new UserError('a common name must have 1 to 256 characters');
    const other = others.find(({ commonNames }) => commonNames.includes(commonName));
    if (other !== undefined) throw new UserError(`the common name ${commonName} belongs to user ${other.name}`);
  }
  return [...others, user].sort((a, b) => (a.name < b.name ? -1 : 1));
}
