/** The data and the transactions of the `deployment` benchmark. */
import { randomFillSync } from 'node:crypto';
import type { Client, Transaction } from '@tessera/client';

export const RECORDS = Number(process.env['BENCH_RECORDS'] ?? 3_000_000);
const VALUE_BYTES = 200;
const SCAN_ROWS = 50;
const LOAD_BATCH = 500;
const LOAD_CALLERS = 8;
const NOISE = randomFillSync(Buffer.alloc(1 << 20));

export type Workload = (txn: Transaction) => Promise<void>;

export function keyOf(record: number): string {
  return `user${String(record).padStart(12, '0')}`;
}

/** A value begins with its key, so that every read can be checked. Its second half compresses away. */
function newValue(key: string): Uint8Array {
  const value = Buffer.allocUnsafe(VALUE_BYTES).fill(0);
  const from = below(NOISE.length - VALUE_BYTES);
  NOISE.copy(value, 0, from, from + VALUE_BYTES / 2);
  value.write(key);
  return value;
}

function below(bound: number): number {
  return Math.floor(Math.random() * bound);
}

/** The probability of a rank is inversely proportional to it. The multiplier scatters the hot keys over all regions. */
function zipfian(): number {
  return (Math.floor(RECORDS ** Math.random()) * 2_654_435) % RECORDS;
}

async function read(txn: Transaction, record: number): Promise<void> {
  const key = keyOf(record);
  const value = await txn.get(key);
  if (Buffer.from(value?.subarray(0, key.length) ?? []).toString() !== key) throw new Error(`wrong value for ${key}`);
}

async function write(txn: Transaction, record: number): Promise<void> {
  const key = keyOf(record);
  await txn.put(key, newValue(key));
}

export const WORKLOADS: Readonly<Record<string, Workload>> = {
  get: (txn) => read(txn, below(RECORDS)),
  'get-zipf': (txn) => read(txn, zipfian()),
  scan: async (txn) => {
    const from = below(RECORDS - SCAN_ROWS);
    let rows = 0;
    for await (const _ of txn.scan({ start: keyOf(from), end: keyOf(from + SCAN_ROWS) })) rows++;
    if (rows !== SCAN_ROWS) throw new Error(`${rows} rows instead of ${SCAN_ROWS} from ${keyOf(from)}`);
  },
  mixed: (txn) => (below(20) === 0 ? write : read)(txn, below(RECORDS)),
  update: (txn) => write(txn, below(RECORDS)),
  transfer: async (txn) => {
    for (const record of [below(RECORDS), below(RECORDS)]) {
      await read(txn, record);
      await write(txn, record);
    }
  },
};

/** Writes all records in key order. Resolves with the latencies of the transactions. */
export async function load(client: Client): Promise<number[]> {
  const latenciesMs: number[] = [];
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < RECORDS) {
      const from = next;
      const to = Math.min(RECORDS, from + LOAD_BATCH);
      next = to;
      const startMs = performance.now();
      await client.transaction(async (txn) => {
        for (let record = from; record < to; record++) await write(txn, record);
      });
      latenciesMs.push(performance.now() - startMs);
    }
  };
  await Promise.all(Array.from({ length: LOAD_CALLERS }, caller));
  return latenciesMs;
}
