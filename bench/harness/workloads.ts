/** The data and the transactions of a deployment. tests/interop/go/load runs the same ones on client-go. */
import { randomFillSync } from 'node:crypto';
import type { Client, Transaction } from '@tessera/client';

const VALUE_BYTES = 200;
const SCAN_ROWS = 50;
const LOAD_BATCH = 500;
const LOAD_CALLERS = 8;
const NOISE = randomFillSync(Buffer.alloc(1 << 20));

/** Chooses its keys among the first `records`. */
export type Workload = (txn: Transaction, records: number) => Promise<void>;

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
function zipfian(records: number): number {
  return (Math.floor(records ** Math.random()) * 2_654_435) % records;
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
  get: (txn, records) => read(txn, below(records)),
  'get-zipf': (txn, records) => read(txn, zipfian(records)),
  scan: async (txn, records) => {
    const from = below(records - SCAN_ROWS);
    let rows = 0;
    for await (const _ of txn.scan({ start: keyOf(from), end: keyOf(from + SCAN_ROWS) })) rows++;
    if (rows !== SCAN_ROWS) throw new Error(`${rows} rows instead of ${SCAN_ROWS} from ${keyOf(from)}`);
  },
  mixed: (txn, records) => (below(20) === 0 ? write : read)(txn, below(records)),
  update: (txn, records) => write(txn, below(records)),
  transfer: async (txn, records) => {
    for (const record of [below(records), below(records)]) {
      await read(txn, record);
      await write(txn, record);
    }
  },
};

/** Writes all records in key order. Resolves with the latencies of the transactions. */
export async function load(client: Client, records: number): Promise<number[]> {
  const latenciesMs: number[] = [];
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < records) {
      const from = next;
      const to = Math.min(records, from + LOAD_BATCH);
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
