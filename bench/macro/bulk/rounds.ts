/** Generates the data for each single-replica round of `bench -- bulk`, and detects the end of a round. */

import { silentLogger, utf8 } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { scaled } from '../../harness/scaled.ts';

export const PAIRS: number = scaled(120_000);
/**
 * A load round writes this many times `PAIRS`, about 150 MiB. SST ingestion is meant for large data, and a short round
 * would mostly measure the cold caches after a pause.
 */
export const PARTS = 3;
const VALUE_BYTES = 400;
export const PAIR_BYTES: number = 16 + VALUE_BYTES;
/** An idle process uses less than this much CPU time per polling interval. */
const QUIET_US = 40_000;
const QUIET_MS = 150;

export const env = createNodeEnv({ log: silentLogger });
const random = env.random.fill(new Uint8Array(1 << 20));

/** Returns the key prefix of a round. Prefixes have equal lengths, so that the keys of two rounds do not interleave. */
export const keysOf = (round: number): string => `key${String(round).padStart(2, '0')}`;
export const rangeOf = (round: number) => ({ startKey: utf8(keysOf(round)), endKey: utf8(keysOf(round + 1)) });

/** Each round has its own keys, like a load of new data. */
export const pairsOf = (round: number): { key: Uint8Array; value: Uint8Array }[] =>
  Array.from({ length: PAIRS }, (_, i) => {
    const at = (i * 7919) % (random.length - VALUE_BYTES);
    return {
      key: Buffer.from(`${keysOf(round)}${String(i).padStart(11, '0')}`),
      value: random.subarray(at, at + VALUE_BYTES),
    };
  });

export const partsOf = (round: number): ReturnType<typeof pairsOf>[] =>
  Array.from({ length: PARTS }, (_, i) => pairsOf(round * PARTS + i));

/** Collects garbage, so that it is not charged to the next measurement. */
export const collect = (): void => env.memory?.collect();

/** Waits for flushes and compactions, so that they are charged to the writes that caused them. */
export async function settle(): Promise<void> {
  for (let cpuUs = Number.POSITIVE_INFINITY; cpuUs > QUIET_US;) {
    const before = process.cpuUsage();
    await new Promise((resolve) => setTimeout(resolve, QUIET_MS));
    const { user, system } = process.cpuUsage(before);
    cpuUs = user + system;
  }
}
