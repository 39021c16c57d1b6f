/** Determines the key range that a request reads, in the encoding of region boundaries. */
import { copyBytes } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import type { ReadRange } from './split-key.ts';

/** The fields in which read requests specify their keys. Each request type uses one of these forms. */
interface ReadRequest {
  readonly key?: Uint8Array;
  readonly keys?: readonly Uint8Array[];
  readonly startKey?: Uint8Array;
  readonly endKey?: Uint8Array;
  readonly reverse?: boolean;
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
  const { key, keys, startKey, endKey, reverse, ranges } = request as ReadRequest;
  const own = (bytes: Uint8Array): Uint8Array => (isRaw && !rawEncoded ? copyBytes(bytes) : encodeBytes(bytes));
  const end = (bytes: Uint8Array): Uint8Array => (bytes.length === 0 ? NONE : own(bytes));
  const point = key ?? (keys === undefined ? undefined : keys[pick(keys.length)]);
  if (point !== undefined) {
    const owned = own(point);
    return { start: owned, end: owned };
  }
  const range = ranges === undefined ? undefined : ranges[pick(ranges.length)];
  const [from, to] = [range?.startKey ?? range?.start ?? startKey, range?.endKey ?? range?.end ?? endKey];
  if (from === undefined || to === undefined) return undefined;
  return reverse === true ? { start: end(to), end: end(from) } : { start: end(from), end: end(to) };
}
