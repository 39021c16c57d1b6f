/**
 * The traffic of a minute that is still open, as key ranges sorted by start key. When there are too many ranges,
 * adjacent cold ones are merged, and later heartbeats of regions within a merged range add to it.
 * HOT: {@link add} runs for each heartbeat with traffic. Grouping takes less than a millisecond.
 */
import { upperBound } from '@tessera/base';
import { METRICS, quietGroups, type Ranges } from './key-columns.ts';

/**
 * The limit is higher than that of a finished column, so that ranges that later turn out to be hot are still separate.
 */
const MOST = 2048;

export class OpenRanges {
  readonly totals: number[] = METRICS.map(() => 0);
  #starts: string[] = [];
  #ends: string[] = [];
  #amounts: number[][] = [];
  /** Whether each range is a merged group, which absorbs the ranges that it contains. */
  #isGroup: boolean[] = [];

  add(start: string, end: string, amounts: readonly number[]): void {
    addTo(this.totals, amounts);
    const at = upperBound(this.#starts, start) - 1;
    if (at >= 0) {
      const known = this.#ends[at] as string;
      if ((this.#isGroup[at] && end <= known) || (end === known && start === this.#starts[at])) {
        addTo(this.#amounts[at] as number[], amounts);
        return;
      }
    }
    this.#starts.splice(at + 1, 0, start);
    this.#ends.splice(at + 1, 0, end);
    this.#amounts.splice(at + 1, 0, amounts.slice());
    this.#isGroup.splice(at + 1, 0, false);
    if (this.#starts.length > MOST) this.group(MOST / 2);
  }

  /** Merges adjacent ranges until at most `most` remain. */
  group(most: number): void {
    const heats = new Float64Array(this.#starts.length);
    for (const [i, amounts] of this.#amounts.entries()) {
      for (const [metric, amount] of amounts.entries()) {
        if (amount > 0) heats[i] = (heats[i] as number) + amount / (this.totals[metric] as number);
      }
    }
    const firsts = quietGroups(heats, most);
    const ends: string[] = [];
    const sums: number[][] = [];
    for (const [group, first] of firsts.entries()) {
      const behind = firsts[group + 1] ?? this.#ends.length;
      let end = this.#ends[first] as string;
      const sum = this.#amounts[first] as number[];
      for (let i = first + 1; i < behind; i++) {
        if ((this.#ends[i] as string) > end) end = this.#ends[i] as string;
        addTo(sum, this.#amounts[i] as number[]);
      }
      ends.push(end);
      sums.push(sum);
    }
    this.#isGroup = firsts.map(
      (first, group) => (firsts[group + 1] ?? this.#ends.length) > first + 1 || this.#isGroup[first] === true,
    );
    this.#starts = firsts.map((first) => this.#starts[first] as string);
    this.#ends = ends;
    this.#amounts = sums;
  }

  /** The result is valid until the next change. */
  get ranges(): Ranges {
    const amounts = new Float64Array(this.#starts.length * METRICS.length);
    for (const [i, sums] of this.#amounts.entries()) amounts.set(sums, i * METRICS.length);
    return { starts: this.#starts, ends: this.#ends, amounts };
  }
}

function addTo(sums: number[], amounts: readonly number[]): void {
  for (let i = 0; i < sums.length; i++) sums[i] = (sums[i] as number) + (amounts[i] as number);
}
