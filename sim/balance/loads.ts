/**
 * Region loads as functions of time and a seed, so that all compared schedulers see the same load. The synthetic loads
 * have common shapes: daily peaks at different hours, growth, hourly jobs, bursts, a changed pattern and aperiodic noise.
 * Every load is constant within a minute.
 */
import { Prng } from '@tessera/base';
import { PEDESTRIANS, TAXI, TWEETS } from './recorded.ts';

export const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
export const MINUTE_MS = 60_000;

/** Returns a region's requests per second at a given time. */
export type RegionLoad = (region: number, atMs: number) => number;

interface MadeLoad {
  readonly about: string;
  readonly make: (seed: number) => RegionLoad;
}

/** Returns a number in [0, 1) that depends only on the arguments, so that times can be sampled in any order. */
function drawn(seed: number, region: number, slot: number): number {
  return new Prng(Math.imul(seed, 0x9e3779b1) ^ Math.imul(region, 0x85ebca6b) ^ Math.imul(slot, 0xc2b2ae35)).float();
}

/** A skewed base load: the busiest regions get up to eight times as much as the quietest. */
function weight(seed: number, region: number): number {
  return 300 * 8 ** drawn(seed, region, -1);
}

/** A quiet night and a peak, at one of six hours of the day. */
function day(region: number, atMs: number): number {
  const phase = atMs / DAY_MS + (region % 6) / 6;
  return 0.2 + 1.6 * (0.5 + 0.5 * Math.sin(2 * Math.PI * phase)) ** 3;
}

/** A random factor within `width` of 1 that changes every minute. */
function noise(seed: number, region: number, atMs: number, width: number): number {
  return 1 + width * (2 * drawn(seed, region, Math.floor(atMs / MINUTE_MS)) - 1);
}

/** One in fifty 20-minute intervals has five times the load. */
function burst(seed: number, region: number, atMs: number): number {
  return drawn(seed + 1, region, Math.floor(atMs / (20 * MINUTE_MS))) < 0.02 ? 5 : 1;
}

/** Moves from one random level to the next every half hour. */
function wander(seed: number, region: number, atMs: number): number {
  const at = atMs / (30 * MINUTE_MS);
  const slot = Math.floor(at);
  const [from, to] = [slot, slot + 1].map((one) => 4 ** (2 * drawn(seed + 2, region, one) - 1));
  return (from ?? 1) + ((to ?? 1) - (from ?? 1)) * (at - slot);
}

/** Every third region belongs to one of four jobs, each of which quadruples its load for ten minutes of every hour. */
function job(seed: number, region: number, atMs: number): number {
  const startMinute = 15 * Math.floor(4 * drawn(seed + 4, region, 0));
  const minute = (atMs % HOUR_MS) / MINUTE_MS;
  return region % 3 === 0 && minute >= startMinute && minute < startMinute + 10 ? 4 : 1;
}

/** Interpolates an hourly series, and scales it to a maximum of 2. */
function recorded(series: readonly number[] | undefined, atMs: number): number {
  const at = atMs / HOUR_MS;
  const hour = Math.floor(at);
  const [from = 0, to = 0] = [hour, hour + 1].map((one) => series?.[Math.min(one, series.length - 1)]);
  return (from + (to - from) * (at - hour)) / 500;
}

/** Gives each region a base load and per-minute noise, and multiplies them by `shape`. */
function shaped(about: string, shape: (seed: number, region: number, atMs: number) => number, width = 0.1): MadeLoad {
  return {
    about,
    make: (seed) => (region, ms) => weight(seed, region) * shape(seed, region, ms) * noise(seed, region, ms, width),
  };
}

export const LOADS = {
  days: shaped('daily peaks at six different hours', (_, region, ms) => day(region, ms)),
  trends: shaped(
    'daily peaks, and regions grow or shrink by up to 50 % per day',
    (seed, region, ms) => day(region, ms) * (0.5 + drawn(seed + 3, region, 0)) ** (ms / DAY_MS),
  ),
  jobs: shaped('four hourly jobs of ten minutes', job),
  bursts: shaped(
    'daily peaks, with random bursts of 20 minutes',
    (seed, region, ms) => day(region, ms) * burst(seed, region, ms),
  ),
  change: shaped('daily peaks that move to random hours on the third day', (seed, region, ms) =>
    day(ms < 2 * DAY_MS ? region : Math.floor(6 * drawn(seed + 5, region, 0)), ms),
  ),
  noise: shaped('random drift without a period', wander, 0.3),
  recorded: shaped('pedestrians at three locations in Melbourne', (_, region, ms) =>
    recorded(PEDESTRIANS[region % PEDESTRIANS.length], ms),
  ),
  // The next two loads are held out: do not tune a scheduler on them.
  tweets: shaped('tweets about eight companies', (_, region, ms) => recorded(TWEETS[region % TWEETS.length], ms)),
  taxi: shaped('taxi passengers in New York, replayed in four time zones', (_, region, ms) =>
    recorded(TAXI, (ms + (region % 4) * 3 * HOUR_MS) % (3 * DAY_MS)),
  ),
} as const satisfies Readonly<Record<string, MadeLoad>>;

export type LoadName = keyof typeof LOADS;
export const LOAD_NAMES = Object.keys(LOADS) as LoadName[];
