/**
 * The columns of the heat map, which hold amounts by key range, and the code that merges them.
 *
 * Different columns have different range boundaries, because regions split and merge. An amount belongs to its whole
 * range. When a range is subdivided, its amount is distributed evenly, in integers, so merging never changes a total.
 * Keys are latin1 strings, and {@link KEYS_END} sorts after all of them.
 */

/** The recorded metrics, in the order in which a range stores its amounts. */
export const METRICS = ['writtenBytes', 'readBytes', 'writtenKeys', 'readKeys'] as const;
export type Metric = (typeof METRICS)[number];
const WIDTH = METRICS.length;

export const KEYS_END = '\uffff';

/** Ranges that may overlap and be in any order. */
export interface Ranges {
  readonly starts: readonly string[];
  readonly ends: readonly string[];
  /** The amounts of range `i` start at index `i * METRICS.length`. All are integers. */
  readonly amounts: Float64Array;
}

/** Non-overlapping ranges in key order. The gaps between them had no traffic. */
export interface Column extends Ranges {
  readonly startMs: number;
  readonly endMs: number;
  /** The sums of all ranges. */
  readonly totals: readonly number[];
}

/** The pieces (elementary intervals) into which the boundaries of all sources divide the key space. */
export class Pieces {
  /** Piece `i` extends from boundary `i` to boundary `i + 1`. */
  readonly borders: readonly string[];
  readonly #indexes = new Map<string, number>();

  constructor(sources: readonly Ranges[], more: readonly string[] = []) {
    const all = new Set(more);
    for (const { starts, ends } of sources) {
      for (let i = 0; i < starts.length; i++) all.add(starts[i] as string).add(ends[i] as string);
    }
    this.borders = [...all].sort(compareKeys);
    for (let i = 0; i < this.borders.length; i++) this.#indexes.set(this.borders[i] as string, i);
  }

  get size(): number {
    return Math.max(0, this.borders.length - 1);
  }

  /** Returns the index of a boundary key. */
  indexOf(border: string): number {
    return this.#indexes.get(border) ?? 0;
  }

  /** Returns the first piece and the exclusive end piece of each range. */
  positionsOf({ starts, ends }: Ranges): Int32Array {
    const positions = new Int32Array(starts.length * 2);
    for (let i = 0; i < starts.length; i++) {
      positions[i * 2] = this.indexOf(starts[i] as string);
      positions[i * 2 + 1] = this.indexOf(ends[i] as string);
    }
    return positions;
  }

  /**
   * Returns the amounts per piece. The cost is independent of the width of a range, because only its endpoints are
   * written to a difference array, which is then prefix-summed.
   */
  amountsOf(
    sources: readonly Ranges[],
    metrics: readonly number[],
    positions = sources.map((source) => this.positionsOf(source)),
  ): Float64Array {
    const width = metrics.length;
    const amounts = new Float64Array((this.borders.length + 1) * width);
    for (const [which, source] of sources.entries()) {
      const places = positions[which] as Int32Array;
      for (let i = 0; i < source.starts.length; i++) {
        const [from, to] = [places[i * 2] as number, places[i * 2 + 1] as number];
        for (let at = 0; at < width; at++) {
          const amount = source.amounts[i * WIDTH + (metrics[at] as number)] as number;
          if (amount > 0) deal(amounts, width, at, from, to, amount);
        }
      }
    }
    for (let i = width; i < amounts.length; i++) amounts[i] = (amounts[i] as number) + (amounts[i - width] as number);
    return amounts.subarray(0, this.size * width);
  }
}

function compareKeys(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Adds an amount to the difference array. The remainder of the division goes to the first pieces. */
function deal(differences: Float64Array, width: number, at: number, from: number, to: number, amount: number): void {
  const share = Math.floor(amount / (to - from));
  const rest = from + amount - share * (to - from);
  differences[from * width + at] = (differences[from * width + at] as number) + share + 1;
  differences[rest * width + at] = (differences[rest * width + at] as number) - 1;
  differences[to * width + at] = (differences[to * width + at] as number) - share;
}

/**
 * Divides adjacent entries into at most `most` groups, so that cold entries are merged and hot ones stay separate.
 * Returns the start index of each group.
 */
export function quietGroups(heats: Float64Array, most: number): number[] {
  if (heats.length <= most) return Array.from(heats, (_, i) => i);
  // Binary search for the lowest limit that yields few enough groups. More steps would make no visible difference.
  let low = 0;
  let high = heats.reduce((sum, heat) => sum + heat, 0) * 1.001 + 1e-9;
  for (let step = 0; step < SEARCH_STEPS; step++) {
    const middle = (low + high) / 2;
    if (countGroups(heats, middle) > most) low = middle;
    else high = middle;
  }
  const groups: number[] = [];
  countGroups(heats, high, groups);
  return groups;
}
const SEARCH_STEPS = 20;

/** Counts the groups that result if a new group starts whenever the sum would exceed `limit`. */
function countGroups(heats: Float64Array, limit: number, groups?: number[]): number {
  let count = 0;
  let sum = Number.POSITIVE_INFINITY;
  for (let i = 0; i < heats.length; i++) {
    const heat = heats[i] as number;
    sum += heat;
    if (sum <= limit) continue;
    groups?.push(i);
    count++;
    sum = heat;
  }
  return count;
}

const ALL_METRICS = METRICS.map((_, i) => i);

/** Sums `sources` into at most `most` non-overlapping ranges. */
export function combine(startMs: number, endMs: number, sources: readonly Ranges[], most: number): Column {
  const { starts, ends, amounts } = withoutOverlap(sources);
  const totals = METRICS.map(() => 0);
  for (let i = 0; i < amounts.length; i++) {
    totals[i % WIDTH] = (totals[i % WIDTH] as number) + (amounts[i] as number);
  }
  if (starts.length <= most) return { startMs, endMs, starts, ends, amounts, totals };
  // Normalize each metric by its own total, so that all metrics have the same weight.
  const weights = totals.map((total) => (total === 0 ? 0 : 1 / total));
  const heats = new Float64Array(starts.length);
  for (let i = 0; i < amounts.length; i++) {
    const range = Math.floor(i / WIDTH);
    heats[range] = (heats[range] as number) + (amounts[i] as number) * (weights[i % WIDTH] as number);
  }
  const groups = quietGroups(heats, most);
  const summed = new Float64Array(groups.length * WIDTH);
  for (const [group, first] of groups.entries()) {
    const end = groups[group + 1] ?? starts.length;
    for (let i = first * WIDTH; i < end * WIDTH; i++) {
      const at = group * WIDTH + (i % WIDTH);
      summed[at] = (summed[at] as number) + (amounts[i] as number);
    }
  }
  return {
    startMs,
    endMs,
    starts: groups.map((first) => starts[first] as string),
    ends: groups.map((_, group) => ends[(groups[group + 1] ?? starts.length) - 1] as string),
    amounts: summed,
    totals,
  };
}

/** Redistributes the amounts into sorted, non-overlapping ranges. Ranges without traffic are omitted. */
function withoutOverlap(sources: readonly Ranges[]): Ranges {
  const [only] = sources;
  if (only !== undefined && sources.length === 1) {
    const sorted = inOrder(only);
    if (sorted !== undefined) return sorted;
  }
  const pieces = new Pieces(sources);
  const all = pieces.amountsOf(sources, ALL_METRICS);
  const busy: number[] = [];
  for (let i = 0; i < pieces.size; i++) {
    for (let metric = 0; metric < WIDTH; metric++) {
      if ((all[i * WIDTH + metric] as number) === 0) continue;
      busy.push(i);
      break;
    }
  }
  const amounts = new Float64Array(busy.length * WIDTH);
  for (const [to, from] of busy.entries()) amounts.set(all.subarray(from * WIDTH, (from + 1) * WIDTH), to * WIDTH);
  return {
    starts: busy.map((piece) => pieces.borders[piece] as string),
    ends: busy.map((piece) => pieces.borders[piece + 1] as string),
    amounts,
  };
}

/** Sorts the ranges, which is enough for a minute without splits. Returns undefined if ranges overlap. */
function inOrder({ starts, ends, amounts }: Ranges): Ranges | undefined {
  const order = Array.from(starts, (_, i) => i).sort((a, b) => compareKeys(starts[a] as string, starts[b] as string));
  const sorted = new Float64Array(amounts.length);
  for (const [to, from] of order.entries()) {
    const next = order[to + 1];
    if (next !== undefined && (ends[from] as string) > (starts[next] as string)) return undefined;
    sorted.set(amounts.subarray(from * WIDTH, (from + 1) * WIDTH), to * WIDTH);
  }
  return { starts: order.map((i) => starts[i] as string), ends: order.map((i) => ends[i] as string), amounts: sorted };
}
