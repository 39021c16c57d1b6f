/**
 * Finds the narrow key ranges that receive most requests, from the keys that stores sample
 * (`packages/store/src/services/busy-keys`). The search starts with all keys and descends into longer common prefixes as long as
 * those account for most of the traffic.
 */
import type { BusyRange } from '@tessera/dashboard/api';

export interface KeySample {
  /** In hex. */
  readonly key: string;
  readonly regionId: number;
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

/** Returns the hot ranges, hottest first. */
export function busyRanges(samples: readonly KeySample[]): readonly BusyRange[] {
  if (samples.length < SAMPLES_MIN) return [];
  const sorted = [...samples].sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
  const all = rateOf(sorted);
  const found: KeySample[][] = [];
  /** The end index in `sorted` of the last range found. */
  let end = -1;
  const look = (part: KeySample[], start: number): void => {
    const parts = [...Map.groupBy(part, byNext(part)).values()];
    const large = parts.filter((one) => rateOf(one) >= SHARE_MIN * all);
    const covered = large.reduce((sum, one) => sum + rateOf(one), 0);
    const isOneKey = part[0]?.key === part.at(-1)?.key;
    if (isOneKey || covered < COVERED_MIN * rateOf(part)) {
      const before = found.at(-1);
      if (before !== undefined && end === start && areNeighbours(before.at(-1), part[0])) before.push(...part);
      else found.push([...part]);
      end = start + part.length;
      return;
    }
    for (const [at, one] of startsOf(parts, start)) if (large.includes(one)) look(one, at);
  };
  look(sorted, 0);
  return found.map((part) => rangeOf(part, all)).sort((a, b) => b.rate - a.rate);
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

/** Returns whether two keys may be adjacent, such as `cart/0999` and `cart/1000`. */
function areNeighbours(one: KeySample | undefined, next: KeySample | undefined): boolean {
  const [a, b] = [one?.key ?? '', next?.key ?? ''];
  const at = sameLength(a, b);
  return Number.parseInt(b.slice(at, at + 2), 16) - Number.parseInt(a.slice(at, at + 2), 16) === 1;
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
  return { first: part[0]?.key ?? '', last: part.at(-1)?.key ?? '', rate, share: rate / all, reads, regionIds };
}
