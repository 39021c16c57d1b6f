/**
 * Finds the narrow key ranges that receive most requests, from the keys that stores sample
 * (`packages/store/src/services/busy-keys`). The search starts with all keys and descends into longer common prefixes as long as
 * those account for most of the traffic. A prefix can split a run of hot keys or include cold ones, so the ends of each
 * range are then moved to where the rate per key drops.
 */
import type { BusyRange } from '@tessera/dashboard/api';

export interface KeySample {
  /** In hex. */
  readonly key: string;
  readonly regionId: number;
  readonly storeId: number;
  readonly reads: boolean;
  /** The number of requests per second that this sample represents. */
  readonly rate: number;
}

/** Minimum fraction of all requests that a range needs to be listed. */
const SHARE_MIN = 0.1;
/** A range is replaced by its large subranges if they cover at least this fraction of its requests. */
const COVERED_MIN = 0.7;
/** Fewer samples than this are not representative. */
const SAMPLES_MIN = 10;
/** A key is cold if it has less than this fraction of the samples of its range's typical key. */
const COLD_SHARE = 0.25;
/** With fewer samples of the typical key, a cold key cannot be distinguished from a hot one. */
const KEY_SAMPLES_MIN = 4;
/** Ranges are merged only if a carry over at most this many bytes separates their prefixes. */
const CARRY_BYTES_MAX = 4;

/** A half-open range of indexes into the sorted samples. */
interface Span {
  start: number;
  end: number;
}

/** Returns the hot ranges, hottest first. */
export function busyRanges(samples: readonly KeySample[]): readonly BusyRange[] {
  if (samples.length < SAMPLES_MIN) return [];
  const sorted = [...samples].sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
  const all = rateOf(sorted);
  const found: Span[] = [];
  const look = (part: KeySample[], start: number): void => {
    const parts = [...Map.groupBy(part, byNext(part)).values()];
    const large = parts.filter((one) => rateOf(one) >= SHARE_MIN * all);
    const covered = large.reduce((sum, one) => sum + rateOf(one), 0);
    const isOneKey = part[0]?.key === part.at(-1)?.key;
    if (isOneKey || covered < COVERED_MIN * rateOf(part)) {
      const before = found.at(-1);
      const end = start + part.length;
      if (before?.end === start && areNeighbours(sorted.slice(before.start, start), part)) before.end = end;
      else found.push({ start, end });
      return;
    }
    for (const [at, one] of startsOf(parts, start)) if (large.includes(one)) look(one, at);
  };
  look(sorted, 0);
  for (const [i, span] of found.entries())
    fit(sorted, span, found[i - 1]?.end ?? 0, found[i + 1]?.start ?? sorted.length);
  return found.map(({ start, end }) => rangeOf(sorted.slice(start, end), all)).sort((a, b) => b.rate - a.rate);
}

/** Returns the number of samples of its key for each sample. */
function keyCounts(part: readonly KeySample[]): number[] {
  return [...Map.groupBy(part, ({ key }) => key).values()].flatMap((same) => same.map(() => same.length));
}

/** Returns the number of samples of the key that the median request of a range accesses. */
function typicalCount(part: readonly KeySample[]): number {
  return keyCounts(part).sort((a, b) => a - b)[part.length >> 1] ?? 0;
}

/** Removes the cold keys from both ends of a range, and adds the adjacent hot keys between `lowest` and `highest`. */
function fit(sorted: readonly KeySample[], span: Span, lowest: number, highest: number): void {
  const typical = typicalCount(sorted.slice(span.start, span.end));
  if (typical < KEY_SAMPLES_MIN) return;
  const isHot = keyCounts(sorted).map((count) => count > COLD_SHARE * typical);
  while (!isHot[span.start]) span.start++;
  while (!isHot[span.end - 1]) span.end--;
  while (span.start > lowest && isHot[span.start - 1]) span.start--;
  while (span.end < highest && isHot[span.end]) span.end++;
}

function startsOf(parts: readonly KeySample[][], start: number): readonly (readonly [number, KeySample[]])[] {
  let at = start;
  return parts.map((part) => {
    at += part.length;
    return [at - part.length, part];
  });
}

/** Returns the length, in hex digits, of the common byte prefix of two keys. */
function sameLength(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a.slice(at, at + 2) === b.slice(at, at + 2)) at += 2;
  return at;
}

/** Returns whether one range continues another with a similar load, as `cart/10xx` does `cart/09xx`. */
function areNeighbours(one: readonly KeySample[], next: readonly KeySample[]): boolean {
  const [a, b] = [one.at(-1)?.key ?? '', next[0]?.key ?? ''];
  const at = sameLength(a, b);
  if (Number.parseInt(b.slice(at, at + 2), 16) - Number.parseInt(a.slice(at, at + 2), 16) !== 1) return false;
  // `tokens/` and `users/` also differ by one in their first byte.
  const prefixLength = Math.max(sameLength(one[0]?.key ?? '', a), sameLength(b, next.at(-1)?.key ?? ''));
  const counts = [typicalCount(one), typicalCount(next)];
  return prefixLength - at <= 2 * CARRY_BYTES_MAX && Math.min(...counts) > COLD_SHARE * Math.max(...counts);
}

function rateOf(part: readonly KeySample[]): number {
  return part.reduce((sum, { rate }) => sum + rate, 0);
}

/** Returns a function that truncates a key after the first byte in which the sorted keys of `part` differ. */
function byNext(part: readonly KeySample[]): (sample: KeySample) => string {
  const same = sameLength(part[0]?.key ?? '', part.at(-1)?.key ?? '');
  return ({ key }) => key.slice(0, same + 2);
}

function rangeOf(part: readonly KeySample[], all: number): BusyRange {
  const rate = rateOf(part);
  const reads = rateOf(part.filter((sample) => sample.reads)) / rate;
  const regionIds = [...new Set(part.map(({ regionId }) => regionId))];
  const storeIds = [...new Set(part.map(({ storeId }) => storeId))].sort((a, b) => a - b);
  return {
    first: part[0]?.key ?? '',
    last: part.at(-1)?.key ?? '',
    rate,
    share: rate / all,
    reads,
    regionIds,
    storeIds,
  };
}
