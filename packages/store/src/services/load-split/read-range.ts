/** Determines the key range that a request accesses, in the encoding of region boundaries. */
import { copyBytes } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import type { ReadRange } from './split-key.ts';

/** The fields in which requests specify their keys. Each request type uses one of these forms. */
interface ReadRequest {
  readonly key?: Uint8Array;
  readonly keys?: readonly Uint8Array[];
  readonly startKey?: Uint8Array;
  readonly endKey?: Uint8Array;
  readonly reverse?: boolean;
  readonly limit?: number;
  readonly mutations?: readonly { readonly key: Uint8Array }[];
  readonly pairs?: readonly { readonly key: Uint8Array }[];
  readonly ranges?: readonly {
    readonly startKey?: Uint8Array;
    readonly endKey?: Uint8Array;
    readonly start?: Uint8Array;
    readonly end?: Uint8Array;
  }[];
}

const NONE = new Uint8Array(0);

/**
 * Returns a range that the caller owns. For a request with several keys or ranges, `pick` selects one. `rawEncoded`
 * means that raw keys are memcomparable like transactional keys, as in API V2.
 */
export function readRangeOf(
  { isRaw }: { readonly isRaw: boolean },
  request: object,
  rawEncoded: boolean,
  pick: (count: number) => number,
): ReadRange | undefined {
  const {
    key,
    keys,
    startKey,
    endKey,
    reverse,
    ranges,
    limit = 0,
    mutations,
    pairs = mutations,
  } = request as ReadRequest;
  const own = (bytes: Uint8Array): Uint8Array => (isRaw && !rawEncoded ? copyBytes(bytes) : encodeBytes(bytes));
  const end = (bytes: Uint8Array): Uint8Array => (bytes.length === 0 ? NONE : own(bytes));
  const point = key ?? keys?.[pick(keys.length)] ?? pairs?.[pick(pairs.length)]?.key;
  if (point !== undefined) {
    const owned = own(point);
    return { start: owned, end: owned };
  }
  const range = ranges === undefined ? undefined : ranges[pick(ranges.length)];
  const [from, to] = [range?.startKey ?? range?.start ?? startKey, range?.endKey ?? range?.end ?? endKey];
  if (from === undefined || to === undefined) return undefined;
  // A scan with a limit usually ends close to where it starts.
  if (limit > 0 && from.length > 0) return { start: own(from), end: own(from) };
  return reverse === true ? { start: end(to), end: end(from) } : { start: end(from), end: end(to) };
}
