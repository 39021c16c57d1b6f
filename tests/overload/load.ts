/** Draws the shape of one load from a seed. */
import type { Prng } from '@tessera/base';

export const MIB: number = 1024 * 1024;
/** The client's limit for a key and its value in a transaction, less the key. */
const VALUE_BYTES_MAX = 6 * MIB - 64;
/** The process of the clients has a few copies of every value in flight, so their total is limited. */
const IN_FLIGHT_BYTES_MAX = 1024 * MIB;
const DATA_BYTES_MAX = 1536 * MIB;
const KEYS_MAX = 400_000;

export const WRITES = ['put', 'batchPut', 'swap', 'transaction', 'lockAndPut', 'deleteRange', 'upsert'] as const;
export const READS = ['get', 'batchGet', 'scan', 'txnGet', 'txnBatchGet', 'txnScan', 'wholeScan', 'query'] as const;
export const FAULTS = ['pausedReaders', 'slowSyncs', 'kill', 'absence', 'pause', 'backup', 'newStore'] as const;

export type Operation = (typeof WRITES)[number] | (typeof READS)[number];
export type Fault = (typeof FAULTS)[number];

export interface Load {
  readonly containerBytes: number;
  readonly stores: number;
  /** The number of stores in the one process. */
  readonly threads: number;
  readonly regions: number;
  readonly clients: number;
  /** The number of clients with connections of their own. The other clients share them. */
  readonly connections: number;
  readonly keysPerClient: number;
  readonly valueBytesMin: number;
  readonly valueBytesMax: number;
  readonly isCompressible: boolean;
  readonly operations: readonly Operation[];
  readonly faults: readonly Fault[];
  readonly seconds: number;
}

export function logUniform(random: Prng, low: number, high: number): number {
  return Math.min(high, Math.floor(low * ((high + 1) / low) ** random.float()));
}

export function drawLoad(random: Prng): Load {
  const extreme = (low: number, high: number): number => (random.chance(0.3) ? high : logUniform(random, low, high));
  const containerBytes = random.pick([512, 512, 1024, 1024, 4096]) * MIB;
  const stores = random.pick([1, 3]);
  const valueBytesMax = extreme(random.pick([8, 4096, 64 * 1024]), VALUE_BYTES_MAX);
  const clients = Math.min(extreme(8, 1000), Math.floor(IN_FLIGHT_BYTES_MAX / valueBytesMax));
  const some = <T>(all: readonly T[], chance: number): T[] => all.filter(() => random.chance(chance));
  const needsOthers: readonly Fault[] = ['absence', 'pause', 'newStore'];
  return {
    containerBytes,
    stores,
    threads: stores === 1 && containerBytes > 512 * MIB && random.chance(0.2) ? 2 : 1,
    regions: random.chance(0.15) ? 2000 : logUniform(random, 1, 2000),
    clients,
    connections: extreme(1, clients),
    keysPerClient: Math.max(
      1,
      Math.min(
        extreme(2, 5000),
        Math.floor(KEYS_MAX / clients),
        Math.floor(DATA_BYTES_MAX / clients / valueBytesMax / 2),
      ),
    ),
    valueBytesMin: random.chance(0.5) ? valueBytesMax : logUniform(random, 1, valueBytesMax),
    valueBytesMax,
    isCompressible: random.chance(0.25),
    operations: [random.pick(WRITES.slice(0, 5)), ...some(WRITES, 0.3), ...some(READS, random.pick([0, 0.3, 0.8]))],
    faults: some(FAULTS, 0.3).filter((fault) => stores > 1 || !needsOthers.includes(fault)),
    seconds: random.int(10, 30),
  };
}
