// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/**
 * The position of a watch, as a string that an application can store:
 *
 *   '450829217890435072'                all changes up to this timestamp have been read
 *   '450829217890435072/757365722F31'   all earlier changes, and those at this timestamp up to this store key
 *
 * Applications receive it with the stamp of the database (`database-stamp.ts`).
 */
import { epochMsOf, fromHex, latin1, type TemporalInstant, toHex } from '@tessera/base';
import { composeTimestamp } from '@tessera/codec';
import { InvalidArgumentError } from '../common/errors.ts';
import { show } from '../common/option-check.ts';

export interface Place {
  readonly ts: bigint;
  /** A store key as a latin1 string. If it is undefined, the position is after all changes at `ts`. */
  readonly key?: string;
}

export function tokenOf({ ts, key }: Place): string {
  return key === undefined ? `${ts}` : `${ts}/${toHex(key)}`;
}

/** Converts a timestamp, a date or a token to a position. */
export function placeOf(from: bigint | Date | TemporalInstant | string): Place {
  if (typeof from === 'bigint') return { ts: from };
  if (typeof from !== 'string') {
    const ms = epochMsOf(from);
    if (Number.isNaN(ms))
      throw new InvalidArgumentError(`${show(from)} is not a timestamp (bigint), a Date or a watch token`);
    // The oracle never issues this timestamp, so stores do not take it for a position on another timeline.
    return { ts: ms > 0 ? composeTimestamp(ms, 0) - 1n : 0n };
  }
  const [, ts, hex] = /^(\d{1,20})(?:\/([0-9A-F]*))?$/.exec(from) ?? [];
  const key = hex === undefined ? undefined : fromHex(hex);
  if (ts === undefined || (hex !== undefined && key === undefined)) {
    throw new InvalidArgumentError(`"${from}" is not a valid watch token`);
  }
  return key === undefined ? { ts: BigInt(ts) } : { ts: BigInt(ts), key: latin1(key) };
}
