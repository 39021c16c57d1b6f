/**
 * Records read and write traffic by key range over the last six hours, from region heartbeats. This is a pure state
 * machine: every call receives the current time.
 *
 * A heartbeat reports the traffic since the previous one, so its amounts are distributed over the minutes that it
 * covers. The most recent minutes stay open for this purpose. A closed minute becomes a {@link Column} of at most
 * {@link RANGES_MAX} ranges, in which adjacent cold ranges are merged and hot ranges stay separate. After an hour,
 * five minutes are merged into one column. The map therefore takes a few megabytes, regardless of the number of
 * regions.
 */
import type { KeyRange } from '@tessera/base';
import { type Column, combine, KEYS_END, METRICS, type Metric, Pieces, quietGroups } from './key-columns.ts';
import { OpenRanges } from './open-ranges.ts';

const MINUTE_MS = 60_000;
/** Number of minutes that still accept traffic. Stores report a region once a minute, sometimes slightly later. */
const OPEN_MINUTES = 3;
const FINE_MINUTES = 60;
/** The minutes per coarse column, and the number of coarse columns. Together they cover five hours. */
const COARSE_MINUTES = 5;
const COARSE_COLUMNS = 60;
/** Maximum number of ranges per column, somewhat more than a rendered map has rows. */
const RANGES_MAX = 512;
/**
 * An open minute is reduced to this many ranges before it becomes a column. The conversion blocks timestamp allocation
 * for a few milliseconds, so the limit must stay small.
 */
const OPEN_RANGES_MAX = 1024;
/** Keys are truncated to this length. Longer keys would defeat the memory bound. */
const KEY_BYTES = 128;

export interface RegionTraffic extends KeyRange<string> {
  /** The length of the interval that the amounts cover. */
  readonly seconds: number;
  /** Integers, in the order of {@link METRICS}. */
  readonly amounts: readonly number[];
}

export interface HeatQuery extends KeyRange<string> {
  readonly metric: Metric;
  readonly rows: number;
}

export interface HeatPicture {
  /** Column `i` is from `startsMs[i]` to `endsMs[i]`, oldest first. */
  readonly startsMs: readonly number[];
  readonly endsMs: readonly number[];
  /** Row `i` is from key `i` to key `i + 1`; the last may be {@link KEYS_END}. */
  readonly keys: readonly string[];
  /** Amounts by column, then row. */
  readonly amounts: readonly (readonly number[])[];
}

interface Minute {
  readonly startMs: number;
  readonly open: OpenRanges;
}

export class HeatMap {
  /** All three lists are ordered oldest first. */
  #open: Minute[] = [];
  #fine: Column[] = [];
  #coarse: Column[] = [];
  /** Scratch space for the current heartbeat: the amounts not yet distributed, and the share for the next minute. */
  readonly #left: number[] = METRICS.map(() => 0);
  readonly #dealt: number[] = METRICS.map(() => 0);

  /** Records the traffic of an accepted region heartbeat. HOT. */
  add(nowMs: number, region: RegionTraffic): void {
    this.#roll(nowMs);
    let sum = 0;
    for (let metric = 0; metric < METRICS.length; metric++) {
      const amount = region.amounts[metric] as number;
      this.#left[metric] = amount;
      sum += amount;
    }
    if (sum === 0) return;
    const start = region.startKey.slice(0, KEY_BYTES);
    const cut = region.endKey.slice(0, KEY_BYTES) || KEYS_END;
    // Truncated keys may be equal. In that case, use the successor of `start`: `start` plus a zero byte.
    const end = cut > start ? cut : `${start}\0`;
    const last = this.#open.length - 1;
    const endMs = Math.max(nowMs, this.#open[last]?.startMs ?? 0);
    const startMs = Math.max(endMs - region.seconds * 1000, this.#open[0]?.startMs ?? 0);
    for (let i = 0; i <= last; i++) {
      const minute = this.#open[i] as Minute;
      const fromMs = Math.max(startMs, minute.startMs);
      const overlapMs = Math.min(endMs, minute.startMs + MINUTE_MS) - fromMs;
      if (overlapMs <= 0 && i < last) continue;
      this.#deal(i === last ? 1 : overlapMs / (endMs - fromMs));
      minute.open.add(start, end, this.#dealt);
    }
  }

  /** Moves a fraction of the remaining amounts to `#dealt`. */
  #deal(share: number): void {
    for (let metric = 0; metric < METRICS.length; metric++) {
      const amount = Math.floor((this.#left[metric] as number) * share);
      this.#dealt[metric] = amount;
      this.#left[metric] = (this.#left[metric] as number) - amount;
    }
  }

  #roll(nowMs: number): void {
    const minuteMs = Math.floor(nowMs / MINUTE_MS) * MINUTE_MS;
    let last = this.#open.at(-1)?.startMs ?? minuteMs - OPEN_MINUTES * MINUTE_MS;
    // After a gap of more than six hours, all recorded data has expired.
    const oldestMs = minuteMs - (FINE_MINUTES + COARSE_MINUTES * COARSE_COLUMNS) * MINUTE_MS;
    if (last < oldestMs) {
      this.#fine = [];
      this.#coarse = [];
      this.#open = [];
      last = minuteMs - OPEN_MINUTES * MINUTE_MS;
    }
    // If the clock went backwards, traffic is added to the last minute until the clock catches up.
    while (last < minuteMs) {
      last += MINUTE_MS;
      this.#open.push({ startMs: last, open: new OpenRanges() });
      if (this.#open.length > OPEN_MINUTES) this.#close(this.#open.shift());
    }
  }

  #close(minute: Minute | undefined): void {
    if (minute === undefined) return;
    minute.open.group(OPEN_RANGES_MAX);
    this.#fine.push(columnOf(minute));
    if (this.#fine.length < FINE_MINUTES + COARSE_MINUTES) return;
    const old = this.#fine.splice(0, COARSE_MINUTES);
    const [first, last] = [old[0], old.at(-1)];
    if (first !== undefined && last !== undefined) {
      this.#coarse.push(combine(first.startMs, last.endMs, old, RANGES_MAX));
    }
    if (this.#coarse.length > COARSE_COLUMNS) this.#coarse.shift();
  }

  /** Returns the columns, oldest first. The last {@link OPEN_MINUTES} are incomplete. */
  columns(nowMs: number): readonly Column[] {
    this.#roll(nowMs);
    return [...this.#coarse, ...this.#fine, ...this.#open.map((minute) => columnOf(minute))];
  }

  /** Returns the totals of each column of {@link columns}, without the cost of processing ranges. */
  totals(nowMs: number): readonly Pick<Column, 'startMs' | 'endMs' | 'totals'>[] {
    this.#roll(nowMs);
    const open = this.#open.map(({ startMs, open: { totals } }) => ({ startMs, endMs: startMs + MINUTE_MS, totals }));
    return [...this.#coarse, ...this.#fine, ...open];
  }

  picture(nowMs: number, query: HeatQuery): HeatPicture {
    const columns = this.columns(nowMs);
    const metric = METRICS.indexOf(query.metric);
    const [from, to] = [query.startKey, query.endKey || KEYS_END];
    const pieces = new Pieces(columns, ['', from, to, KEYS_END]);
    const [first, end] = [pieces.indexOf(from), pieces.indexOf(to)];
    const positions = columns.map((column) => pieces.positionsOf(column));
    const heats = pieces.amountsOf(columns, [metric], positions).subarray(first, Math.max(first, end));
    const rows = quietGroups(heats, query.rows).map((start) => first + start);
    return {
      startsMs: columns.map(({ startMs }) => startMs),
      endsMs: columns.map(({ endMs }) => endMs),
      keys: [...rows.map((start) => pieces.borders[start] ?? ''), to],
      amounts: columns.map((column, i) => rowsOf(column, metric, positions[i] as Int32Array, [...rows, end])),
    };
  }
}

/**
 * Returns a column's amount in each row. Row `i` spans the pieces from `rows[i]` to `rows[i + 1]`. Amounts are
 * distributed over pieces as in {@link Pieces.amountsOf}.
 */
function rowsOf(column: Column, metric: number, positions: Int32Array, rows: readonly number[]): number[] {
  const sums = rows.slice(1).map(() => 0);
  let row = 0;
  for (let i = 0; i < column.starts.length; i++) {
    const amount = column.amounts[i * METRICS.length + metric] ?? 0;
    if (amount === 0) continue;
    const [from, to] = [positions[i * 2] ?? 0, positions[i * 2 + 1] ?? 0];
    const share = Math.floor(amount / (to - from));
    const rest = from + amount - share * (to - from);
    while (row < sums.length && (rows[row + 1] ?? 0) <= from) row++;
    for (let at = row; at < sums.length && (rows[at] ?? 0) < to; at++) {
      const [low, high] = [Math.max(from, rows[at] ?? 0), Math.min(to, rows[at + 1] ?? 0)];
      sums[at] = (sums[at] ?? 0) + share * (high - low) + Math.max(0, Math.min(high, rest) - low);
    }
  }
  return sums;
}

function columnOf({ startMs, open }: Minute): Column {
  return combine(startMs, startMs + MINUTE_MS, [open.ranges], RANGES_MAX);
}
