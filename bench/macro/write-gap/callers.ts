/** Writers and readers on the TypeScript and the Go client. Each runs one transaction at a time. */
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { must } from '@tessera/base';
import type { Client } from '@tessera/client';
import { pause } from '../../../tests/support/cluster.ts';

/** The number of keys that readers choose from. */
export const KEYS = 20_000;
const CALLERS = 4;
const PAUSE_MS = 20;
const WRITTEN_BYTES = 4000;

export interface Call {
  readonly kind: string;
  /** Unix milliseconds. */
  readonly startMs: number;
  readonly endMs: number;
  readonly hasFailed: boolean;
}

/** Stops the callers, waits for their last transactions, and returns all of them. */
export type StopCallers = () => Promise<Call[]>;

export function startTypeScriptCallers(client: Client): StopCallers {
  const calls: Call[] = [];
  let isStopped = false;
  const running = Array.from({ length: 2 * CALLERS }, async (_, caller) => {
    const kind = caller % 2 === 0 ? 'write' : 'read';
    for (let i = 0; !isStopped; i++) {
      const startMs = Date.now();
      let hasFailed = false;
      try {
        await client.transaction(async (txn) => {
          if (kind === 'write') await txn.put(`node/${caller}/${i}`, new Uint8Array(WRITTEN_BYTES));
          else must(await txn.get(`data/${Math.floor(Math.random() * KEYS)}`), 'the key was loaded');
        });
      } catch (error) {
        console.error(`TypeScript client: ${error}`);
        hasFailed = true;
      }
      calls.push({ kind, startMs, endMs: Date.now(), hasFailed });
      await pause(PAUSE_MS);
    }
  });
  return async () => {
    isStopped = true;
    await Promise.all(running);
    return calls;
  };
}

/** `program` is the build of tests/interop/go/latency. */
export function startGoCallers(program: string, pdEndpoints: readonly string[]): StopCallers {
  const child = spawn(program, pdEndpoints, { stdio: ['pipe', 'pipe', 'inherit'] });
  const output = text(child.stdout);
  return async () => {
    child.stdin.end();
    const lines = [...(await output).matchAll(/^(write|read) (\d+) (\d+) (\w+)$/gm)];
    if (lines.length === 0) throw new Error('the Go client completed no transaction');
    return lines.map(([, kind = '', start, end, outcome]) => ({
      kind,
      startMs: Number(start),
      endMs: Number(end),
      hasFailed: outcome !== 'ok',
    }));
  };
}
