/** The pairs of `bench -- bulk` on one replica, round by round, and when a round is over. */
import { silentLogger, utf8 } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';

export const PAIRS = 120_000;
/** Tables are for large data, and whoever begins after a pause finds cold caches: a round of loads has so many times `PAIRS`, some 150 MiB. */
export const PARTS = 3;
const VALUE_BYTES = 400;
export const PAIR_BYTES: number = 16 + VALUE_BYTES;
/** A process with little to do uses less than so much CPU in such a while. */
const QUIET_US = 40_000;
const QUIET_MS = 150;

export const env = createNodeEnv({ log: silentLogger });
const random = env.random.fill(new Uint8Array(1 << 20));

/** Of one length: keys of another round must not lie between those of this one. */
export const keysOf = (round: number): string => `key${String(round).padStart(2, '0')}`;
export const rangeOf = (round: number) => ({ startKey: utf8(keysOf(round)), endKey: utf8(keysOf(round + 1)) });

/** Each round has keys of its own, as a load of new data has. */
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

/** What was before has left garbage, which is not the next one's. */
export const collect = (): void => env.memory?.collect();

/** Flushes and compactions belong to what caused them. */
export async function settle(): Promise<void> {
  for (let cpuUs = Number.POSITIVE_INFINITY; cpuUs > QUIET_US; ) {
    const before = process.cpuUsage();
    await new Promise((resolve) => setTimeout(resolve, QUIET_MS));
    const { user, system } = process.cpuUsage(before);
    cpuUs = user + system;
  }
}
