/**
 * Tokens have the form `NAME.ID.SECRET`. The secret is 24 random bytes and cannot be guessed, but only its scrypt hash
 * is stored. scrypt is a slow, memory-hard password hash that ships with Node and runs off the event loop. A library
 * would add a native module for no benefit.
 */
import { scrypt, timingSafeEqual } from 'node:crypto';
import type { Random } from '@tessera/env';

export interface TokenParts {
  readonly user: string;
  readonly id: string;
  readonly secret: string;
}

const SECRET_BYTES = 24;
const ID_BYTES = 6;
const SALT_BYTES = 16;
const HASH_BYTES = 32;
/** Each hash takes 16 MiB and about 40 ms. A server computes it once per token, not per request. */
const COST = 16_384;
const BLOCK_SIZE = 8;
const COST_MAX = 1 << 20;

export function newToken(random: Random, user: string): TokenParts {
  const text = (length: number): string => Buffer.from(random.fill(new Uint8Array(length))).toString('base64url');
  return { user, id: text(ID_BYTES), secret: text(SECRET_BYTES) };
}

export function tokenText({ user, id, secret }: TokenParts): string {
  return `${user}.${id}.${secret}`;
}

/** Returns undefined if `text` is not a well-formed token. */
export function parseToken(text: string): TokenParts | undefined {
  const match = /^([A-Za-z0-9_-]{1,64})\.([A-Za-z0-9_-]{1,16})\.([A-Za-z0-9_-]{16,128})$/.exec(text);
  return match === null ? undefined : { user: match[1] ?? '', id: match[2] ?? '', secret: match[3] ?? '' };
}

/** Returns `scrypt$COST$SALT$HASH`, with the salt and the hash in base64url. */
export async function hashSecret(random: Random, secret: string): Promise<string> {
  const salt = Buffer.from(random.fill(new Uint8Array(SALT_BYTES)));
  const hash = await derive(secret, salt, COST);
  return ['scrypt', COST, salt.toString('base64url'), hash.toString('base64url')].join('$');
}

/** Verifies `secret` against `hash` with a constant-time comparison. */
export async function isSecretOf(hash: string, secret: string): Promise<boolean> {
  const [kind, cost, salt = '', wanted = ''] = hash.split('$');
  const expected = Buffer.from(wanted, 'base64url');
  const rounds = Number(cost);
  if (kind !== 'scrypt' || !(rounds > 1 && rounds <= COST_MAX) || expected.length !== HASH_BYTES) return false;
  return timingSafeEqual(await derive(secret, Buffer.from(salt, 'base64url'), rounds), expected);
}

function derive(secret: string, salt: Uint8Array, cost: number): Promise<Buffer> {
  const options = { N: cost, r: BLOCK_SIZE, p: 1, maxmem: 256 * BLOCK_SIZE * cost };
  return new Promise((resolve, reject) => {
    scrypt(secret, salt, HASH_BYTES, options, (error, hash) => (error === null ? resolve(hash) : reject(error)));
  });
}
