/** Draws the shape of one load from a seed. */
import type { Prng } from '@tessera/base';

export const MIB: number = 1024 * 1024;
/** The client's limit for a key and its value in a transaction, less the key. */
const VALUE_BYTES_MAX = 6 * MIB - 64;
/** The process of the clients has a few copies of every value in flight, so their total is limited. */
const IN_FLIGHT_BYTES_MAX = 1024 * MIB;
const DATA_BYTES_MAX = 1536 * MIB;
const KEYS_MAX = 400_000;
/** The results that an embedding application holds are its own memory. They get this part of the container. */
const RESULTS_SHARE = 1 / 16;
/** The reads of all clients of a cluster hold about this much at most. */
const RESULTS_BYTES_MAX = 3072 * MIB;
/** The clients may queue a gigabyte for servers that share a few cores with them. */
export const TIMEOUT_MS = 900_000;
/** However long the queue is, some operation must complete in this time. */
export const STALL_MS_MAX = 60_000;

export const WRITES = ['put', 'batchPut', 'swap', 'transaction', 'lockAndPut', 'deleteRange', 'upsert'] as const;
export const READS = [
  'get',
  'batchGet',
  'scan',
  'txnGet',
  'txnBatchGet',
  'txnScan',
  'wholeScan',
  'query',
  'lockAndGet',
] as const;
/** The operations of the key-value API, which only embedded loads have. */
const ENTRIES = ['setEntry', 'getEntry', 'listEntries', 'enqueue'] as const;
/** A client that does one of these holds a value while it waits for the next. */
const HOLDING: readonly Operation[] = [
  'scan',
  'txnScan',
  'listEntries',
  'query',
  'batchGet',
  'txnBatchGet',
  'swap',
  'lockAndPut',
  'lockAndGet',
];
export const FAULTS = [
  'pausedReaders',
  'slowSyncs',
  'kill',
  'absence',
  'pause',
  'backup',
  'newStore',
  'logBackup',
  'watch',
  'import',
  'restore',
] as const;

export type Operation = (typeof WRITES)[number] | (typeof READS)[number] | (typeof ENTRIES)[number];
export type Fault = (typeof FAULTS)[number];

export interface Load {
  readonly containerBytes: number;
  /** The number of store processes, or 0 for an embedded database. */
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
  /** The reads of all clients together return about this much at most. */
  readonly resultBytesMax: number;
  readonly isCompressible: boolean;
  /** Without blob files, as in a store with TTL or API V2, compactions read every value. */
  readonly hasBlobFiles: boolean;
  /** Whether the stores of a cluster use encryption at rest, which copies what they read and write. */
  readonly isEncrypted: boolean;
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
  const stores = random.pick([0, 1, 1, 3, 3]);
  const valueBytesMax = extreme(random.pick([8, 4096, 64 * 1024]), VALUE_BYTES_MAX);
  const some = <T>(all: readonly T[], chance: number): T[] => all.filter(() => random.chance(chance));
  const operations: Operation[] = [
    random.pick(WRITES.slice(0, 5)),
    ...some(WRITES, 0.3),
    ...some(READS, random.pick([0, 0.3, 0.8])).filter((read) => stores > 0 || read !== 'wholeScan'),
    ...some(ENTRIES, stores === 0 ? 0.5 : 0),
  ];
  const resultBytesMax = stores === 0 ? containerBytes * RESULTS_SHARE : RESULTS_BYTES_MAX;
  const holdsResults = stores === 0 && operations.some((operation) => HOLDING.includes(operation));
  const clients = Math.min(
    extreme(8, 1000),
    Math.floor((holdsResults ? resultBytesMax : IN_FLIGHT_BYTES_MAX) / valueBytesMax),
  );
  const needsOthers: readonly Fault[] = ['absence', 'pause', 'newStore'];
  const faults = some(FAULTS, 0.25).filter((fault) =>
    stores === 0 ? fault === 'slowSyncs' : stores > 1 || !needsOthers.includes(fault),
  );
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
    resultBytesMax,
    isCompressible: random.chance(0.25),
    hasBlobFiles: random.chance(0.7),
    operations,
    faults,
    seconds: random.int(10, 30),
    isEncrypted: stores > 0 && random.chance(0.3),
  };
}
