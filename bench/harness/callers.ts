/** Concurrent callers of the TypeScript client or of client-go. Each caller runs one transaction at a time. */

import { must } from '@tessera/base';
import type { Client, Transaction } from '@tessera/client';
import { Process } from '../../tests/support/process.ts';
import { buildGoProgram } from './programs.ts';
import { WORKLOADS } from './workloads.ts';

export interface Job {
  /** A name in {@link WORKLOADS}. */
  readonly workload: string;
  readonly records: number;
  readonly callers: number;
}

/** The durations of the committed transactions, and of their commit calls alone. */
export interface Latencies {
  readonly transactionsMs: number[];
  readonly commitsMs: number[];
}

export interface Callers {
  /** The process of the client. */
  readonly pid: number;
  run(job: Job, durationMs: number): Promise<Latencies>;
}

export function typeScriptCallers(client: Client): Callers {
  return {
    pid: process.pid,
    run: async ({ workload, records, callers }, durationMs) => {
      const work = must(WORKLOADS[workload], 'the workload exists');
      const latencies: Latencies = { transactionsMs: [], commitsMs: [] };
      const endMs = performance.now() + durationMs;
      const caller = async (): Promise<void> => {
        let commitStartMs = 0;
        const body = async (txn: Transaction): Promise<void> => {
          await work(txn, records);
          commitStartMs = performance.now();
        };
        for (let startMs = performance.now(); startMs < endMs;) {
          await client.transaction(body);
          const nowMs = performance.now();
          latencies.transactionsMs.push(nowMs - startMs);
          latencies.commitsMs.push(nowMs - commitStartMs);
          startMs = nowMs;
        }
      };
      await Promise.all(Array.from({ length: callers }, caller));
      return latencies;
    },
  };
}

/** Builds tests/interop/go/load in `directory`, and connects it to the cluster. */
export async function goCallers(directory: string, pdEndpoints: readonly string[]): Promise<Callers & Disposable> {
  const program = await Process.interactive(buildGoProgram('load', directory), pdEndpoints);
  return {
    pid: program.pid,
    run: async (job, durationMs) => JSON.parse(await program.request(JSON.stringify({ ...job, durationMs }))),
    [Symbol.dispose]: () => void program.stop(),
  };
}
