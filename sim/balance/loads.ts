/**
 * Region loads as functions of time and a seed, so that all compared schedulers see the same load. The synthetic loads
 * have common shapes: daily peaks at different hours, growth, bursts and aperiodic noise.
 */
import { Prng } from '@tessera/base';
import { RECORDED } from './recorded.ts';

export const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const MINUTE_MS = 60_000;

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

/** The recorded hourly load, scaled to a maximum of 2. */
function recorded(region: number, atMs: number): number {
  const series = RECORDED[region % RECORDED.length] ?? [];
  const at = atMs / HOUR_MS;
  const hour = Math.floor(at);
  const [from, to] = [hour, hour + 1].map((one) => series[one % series.length] ?? 0);
  return ((from ?? 0) + ((to ?? 0) - (from ?? 0)) * (at - hour)) / 500;
}

export const LOADS = {
  days: {
    about: 'a peak each day, at six different hours',
    make:
      (seed: number): RegionLoad =>
      (region, ms) =>
        weight(seed, region) * day(region, ms) * noise(seed, region, ms, 0.1),
  },
  trends: {
    about: 'the same, and regions grow or shrink by up to half a day',
    make:
      (seed: number): RegionLoad =>
      (region, ms) =>
        weight(seed, region) *
        day(region, ms) *
        (1 + drawn(seed + 3, region, 0) - 0.5) ** (ms / DAY_MS) *
        noise(seed, region, ms, 0.1),
  },
  bursts: {
    about: 'the same as days, with bursts of 20 minutes',
    make:
      (seed: number): RegionLoad =>
      (region, ms) =>
        weight(seed, region) * day(region, ms) * burst(seed, region, ms) * noise(seed, region, ms, 0.1),
  },
  noise: {
    about: 'levels that wander, and nothing that repeats',
    make:
      (seed: number): RegionLoad =>
      (region, ms) =>
        weight(seed, region) * wander(seed, region, ms) * noise(seed, region, ms, 0.3),
  },
  recorded: {
    about: 'hourly pedestrian counts at four locations in Melbourne',
    make:
      (seed: number): RegionLoad =>
      (region, ms) =>
        weight(seed, region) * recorded(region, ms) * noise(seed, region, ms, 0.1),
  },
} as const satisfies Readonly<Record<string, MadeLoad>>;

export type LoadName = keyof typeof LOADS;
export const LOAD_NAMES = Object.keys(LOADS) as LoadName[];
