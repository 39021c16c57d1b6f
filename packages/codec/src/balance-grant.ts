/**
 * A grant lets the stores of a key range rebalance while PD is unavailable. PD stores each grant as a JSON object under
 * `tessera/balance/NAME`.
 */
import { fromHex, fromUtf8 } from '@tessera/base';

export interface BalanceGrant {
  /** The key range, encoded like region boundaries. An empty key is unbounded. */
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
  /** The limit for each store. */
  readonly movesPerMinute: number;
  /** How long the grant remains valid after the last contact with PD. */
  readonly leaseMs: number;
}

const MOVES_MAX = 600;
const LEASE_SECONDS_MAX = 7 * 86_400;

/** Throws an Error with a user-facing message if the grant is invalid. */
export function parseBalanceGrant(json: Uint8Array): BalanceGrant {
  const given = Object(JSON.parse(fromUtf8(json))) as Record<string, unknown>;
  return {
    startKey: keyOf(given, 'start_key'),
    endKey: keyOf(given, 'end_key'),
    movesPerMinute: numberOf(given, 'moves_per_minute', MOVES_MAX),
    leaseMs: numberOf(given, 'lease_seconds', LEASE_SECONDS_MAX) * 1000,
  };
}

function keyOf(given: Record<string, unknown>, name: string): Uint8Array {
  const value = given[name];
  const key = typeof value === 'string' ? fromHex(value) : undefined;
  if (key === undefined) throw new Error(`${name} must be a hex-encoded key, got ${JSON.stringify(value)}`);
  return key;
}

function numberOf(given: Record<string, unknown>, name: string, max: number): number {
  const value = given[name];
  if (typeof value !== 'number' || !(value > 0 && value <= max))
    throw new Error(`${name} must be a positive number up to ${max}, got ${JSON.stringify(value)}`);
  return value;
}
