/** Compares JSON values, first by type and then by value. */

import { invalidData } from './eval-error.ts';
import { type Json, JsonType, LITERAL_TRUE } from './json.ts';
import { checkLimit } from './limits.ts';

const RANKS = new Map<number, number>([
  [JsonType.int, 1],
  [JsonType.uint, 1],
  [JsonType.double, 1],
  [JsonType.string, 2],
  [JsonType.object, 3],
  [JsonType.array, 4],
  [JsonType.literal, 5],
  [JsonType.date, 6],
  [JsonType.time, 7],
  [JsonType.datetime, 8],
  [JsonType.timestamp, 8],
  [JsonType.opaque, 9],
]);

function rankOf(value: Json): number {
  return value.isNull ? 0 : (RANKS.get(value.type) ?? 0);
}

const plain = <T extends bigint | number>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0);

function compareNumbers(a: Json, b: Json): number {
  if (a.type !== JsonType.double && b.type !== JsonType.double) return plain(a.integer, b.integer);
  const [x, y] = [a.number, b.number];
  return Math.abs(x - y) < Number.EPSILON ? 0 : plain(x, y);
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
  if (Buffer.compare(a.value, b.value) === 0) return 0;
  const stack: OpenArrays[] = [{ a, b, next: 0 }];
  // Elements of a corrupt array can share bytes, which would make the comparison exponential.
  let unvisitedBytes = a.value.length;
  let compared = 0;
  for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
    if (top.next >= Math.min(top.a.count, top.b.count)) {
      if (top.a.count !== top.b.count) return top.a.count - top.b.count;
      stack.pop();
      continue;
    }
    const first = top.a.item(top.next);
    const second = top.b.item(top.next++);
    const areArrays = first.type === JsonType.array && second.type === JsonType.array;
    unvisitedBytes -= ENTRY_BYTES + (areArrays || first.type === JsonType.literal ? 0 : first.value.length);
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
      return Buffer.compare(a.textBytes, b.textBytes);
    case JsonType.literal:
      return Number(a.value[0] === LITERAL_TRUE) - Number(b.value[0] === LITERAL_TRUE);
    case JsonType.array:
      return compareArrays(a, b);
    case JsonType.opaque:
      return Buffer.compare(a.opaqueBytes, b.opaqueBytes);
    case JsonType.time:
      return plain(a.duration.nanos, b.duration.nanos);
    case JsonType.object:
      // Objects have no defined order. Comparing their bytes is consistent with equality.
      return Buffer.compare(a.value, b.value);
    default:
      return plain(a.time.coreBits >> 4n, b.time.coreBits >> 4n);
  }
}
