/** Compares JSON values, first by type and then by value. */

import { compareSpans } from './byte-source.ts';
import { invalidData } from './eval-error.ts';
import { isExact } from './int.ts';
import { type Json, JsonType } from './json.ts';
import { checkLimit } from './limits.ts';

const RANKS = new Uint8Array(256);
for (const [rank, types] of [
  [JsonType.int, JsonType.uint, JsonType.double],
  [JsonType.string],
  [JsonType.object],
  [JsonType.array],
  [JsonType.literal],
  [JsonType.date],
  [JsonType.time],
  [JsonType.datetime, JsonType.timestamp],
  [JsonType.opaque],
].entries())
  for (const type of types) RANKS[type] = 1 + rank;

const rankOf = (value: Json): number => (value.isNull ? 0 : (RANKS[value.type] as number));
const comparePayloads = (a: Json, b: Json): number => compareSpans(a.bytes, a.start, a.end, b.bytes, b.start, b.end);

const plain = <T extends bigint | number>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0);

function compareNumbers(a: Json, b: Json): number {
  const difference = a.number - b.number;
  if (Math.abs(difference) >= Number.EPSILON) return difference < 0 ? -1 : 1;
  // Different integers may have the same nearest double.
  return a.type === JsonType.double || b.type === JsonType.double || isExact(a.number)
    ? 0
    : plain(a.integer, b.integer);
}

interface OpenArrays {
  readonly a: Json;
  readonly b: Json;
  next: number;
}

/** The size of an array's entry for one element. */
const ENTRY_BYTES = 5;

/** Compares element by element, with an explicit stack so that deep arrays cannot overflow the call stack. */
function compareArrays(a: Json, b: Json): number {
  if (comparePayloads(a, b) === 0) return 0;
  const stack: OpenArrays[] = [{ a, b, next: 0 }];
  // Elements of a corrupt array can share bytes, which would make the comparison exponential.
  let unvisitedBytes = a.length;
  let compared = 0;
  for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
    if (top.next >= Math.min(top.a.count, top.b.count)) {
      if (top.a.count !== top.b.count) return top.a.count - top.b.count;
      stack.pop();
      continue;
    }
    const first = top.a.child(top.next);
    const second = top.b.child(top.next++);
    const areArrays = first.type === JsonType.array && second.type === JsonType.array;
    unvisitedBytes -= ENTRY_BYTES + (areArrays || first.type === JsonType.literal ? 0 : first.length);
    if (unvisitedBytes < 0) throw invalidData('the elements of a JSON array overlap');
    checkLimit('jsonCompareElements', ++compared);
    if (areArrays) stack.push({ a: first, b: second, next: 0 });
    else {
      const order = compareJson(first, second);
      if (order !== 0) return order;
    }
  }
  return 0;
}

export function compareJson(a: Json, b: Json): number {
  const rank = rankOf(a) - rankOf(b);
  if (rank !== 0 || a.isNull) return rank;
  switch (a.type) {
    case JsonType.int:
    case JsonType.uint:
    case JsonType.double:
      return compareNumbers(a, b);
    case JsonType.string:
    case JsonType.opaque:
      return compareSpans(a.bytes, a.textStart, a.end, b.bytes, b.textStart, b.end);
    case JsonType.literal:
      return Number(a.isTrue) - Number(b.isTrue);
    case JsonType.array:
      return compareArrays(a, b);
    case JsonType.time:
      return plain(a.duration.nanos, b.duration.nanos);
    case JsonType.object:
      // Objects have no defined order. Comparing their bytes is consistent with equality.
      return comparePayloads(a, b);
    default:
      return plain(a.time.coreBits >> 4n, b.time.coreBits >> 4n);
  }
}
