/**
 * Samples hot keys. The first key of each sampled request is kept for one minute. Region statistics only show the load
 * of a whole region, so the console combines the samples of all stores to find the hot keys within it
 * (`packages/pd/src/console/busy-ranges.ts`).
 */

import { Prng, toHex } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { namesOf } from '../../core/metrics/slow-log.ts';
import type { Command } from '../../core/rpc/command.ts';
import type { ServiceHost } from '../../core/service-host.ts';

/** The average sampling period. */
const REQUESTS_PER_SAMPLE = 64;
const SAMPLES_MAX = 1024;
const AGE_MAX_MS = 60_000;
/** Longer keys are truncated. */
const KEY_BYTES_MAX = 128;

interface Sample {
  readonly key: string;
  readonly regionId: number;
  readonly reads: boolean;
  readonly timeMs: number;
}

export interface BusyKeysResponse {
  /** The request rate that one sample represents. */
  readonly requestsPerSecond: number;
  readonly samples: readonly Omit<Sample, 'timeMs'>[];
}

export class BusyKeys {
  readonly #clock: Clock;
  readonly #random: Prng;
  readonly #samples: Sample[] = [];
  /** The slot of the next sample. */
  #next = 0;
  /** The number of requests until the next sample. */
  #left = 1;
  readonly #startMs: number;

  constructor(clock: Clock, random: Prng) {
    this.#clock = clock;
    this.#random = random;
    this.#startMs = clock.monotonicMs();
  }

  // HOT: called for every request.
  seen(command: Command, request: object, regionId: number): void {
    if (--this.#left > 0) return;
    this.#left = this.#random.int(1, 2 * REQUESTS_PER_SAMPLE);
    const { key } = namesOf(request);
    if (key === undefined) return;
    const timeMs = this.#clock.monotonicMs();
    this.#samples[this.#next] = { key: toHex(key.subarray(0, KEY_BYTES_MAX)), regionId, reads: command.reads, timeMs };
    this.#next = (this.#next + 1) % SAMPLES_MAX;
  }

  recent(): BusyKeysResponse {
    const nowMs = this.#clock.monotonicMs();
    const recent = this.#samples.filter(({ timeMs }) => timeMs > nowMs - AGE_MAX_MS);
    const isFull = recent.length === SAMPLES_MAX;
    const sinceMs = isFull
      ? Math.min(...recent.map(({ timeMs }) => timeMs))
      : Math.max(this.#startMs, nowMs - AGE_MAX_MS);
    const seconds = Math.max(1, (nowMs - sinceMs) / 1000);
    const samples = recent.map(({ key, regionId, reads }) => ({ key, regionId, reads }));
    return { requestsPerSecond: REQUESTS_PER_SAMPLE / seconds, samples };
  }
}

export function openBusyKeys({ env, requests }: ServiceHost): BusyKeys {
  const busyKeys = new BusyKeys(env.clock, new Prng(env.random.u32()));
  requests.listeners.push((command, request, regionId) => busyKeys.seen(command, request, regionId));
  return busyKeys;
}
