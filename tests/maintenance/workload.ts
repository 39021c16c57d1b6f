/**
 * Runs the applications of the maintenance test and checks what they report.
 *
 * An application has several streams of sequential operations. A transaction of stream S reads the counters `a/S` and
 * `z/S`, which must be equal, increments both, and inserts `m/S/COUNT`. The three keys are in different regions. The raw
 * stream only inserts. After each operation, the application prints one line:
 *
 *     ack STREAM TIME_MS COUNT
 *     error STREAM TIME_MS MESSAGE
 */

import assert from 'node:assert/strict';
import { createWriteStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { fromUtf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { Process } from '../support/process.ts';

const GAP_MS_MAX = 5000;
const WRITING_STREAMS = ['go-2pc', 'go-async', 'ts-txn', 'ts-raw'] as const;
const STREAMS = [...WRITING_STREAMS, 'go-safe-point'] as const;

interface Stream {
  count: number;
  lastMs: number;
  longestGapMs: number;
  longestGapStep: string;
}

export class Workload {
  /** The step of the scenario, for reports. */
  step = '';
  readonly #streams = new Map<string, Stream>();
  readonly #children: Process[] = [];
  readonly #faults: string[] = [];

  start(name: string, command: string, args: readonly string[]): void {
    const started = new Process([command, ...args]);
    const { child } = started;
    this.#children.push(started);
    child.stderr?.pipe(createWriteStream(`${name}.log`, { flags: 'a' }));
    child.on('exit', (code) => child.killed || this.#faults.push(`${name} exited with ${code} in "${this.step}"`));
    if (child.stdout !== null) createInterface(child.stdout).on('line', (line) => this.#record(line));
  }

  #record(line: string): void {
    const [kind, name = '', time, countText] = line.split(' ');
    if (kind !== 'ack') {
      this.#faults.push(`in "${this.step}": ${line}`);
      return;
    }
    const [timeMs, count] = [Number(time), Number(countText)];
    const stream = this.#streams.get(name) ?? { count: 0, lastMs: timeMs, longestGapMs: 0, longestGapStep: '' };
    this.#streams.set(name, stream);
    if (count > 0 && count <= stream.count) this.#faults.push(`${name} did not see its write ${stream.count}`);
    if (timeMs - stream.lastMs > stream.longestGapMs) {
      stream.longestGapMs = timeMs - stream.lastMs;
      stream.longestGapStep = this.step;
    }
    stream.count = count;
    stream.lastMs = timeMs;
  }

  /** Whether every stream has completed an operation after this time. */
  hasPassed(timeMs: number): boolean {
    return STREAMS.every((name) => (this.#streams.get(name)?.lastMs ?? 0) > timeMs);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.stop('SIGTERM')));
  }

  /** Prints the longest gap of each stream. Throws if one is too long, or if an operation has failed. */
  report(): void {
    const faults = [...this.#faults];
    for (const [name, { count, longestGapMs, longestGapStep }] of this.#streams) {
      console.log(`${name}: ${count} writes, longest gap ${longestGapMs} ms in "${longestGapStep}"`);
      if (longestGapMs > GAP_MS_MAX) faults.push(`${name} paused for more than ${GAP_MS_MAX} ms`);
    }
    assert.ok(faults.length === 0, `${faults.length} faults:\n${faults.slice(0, 20).join('\n')}`);
  }

  /** Throws unless the cluster has every acknowledged write. */
  async verify(client: Client): Promise<void> {
    const snapshot = await client.snapshot();
    for (const name of WRITING_STREAMS) {
      const counts = Array.from({ length: this.#streams.get(name)?.count ?? 0 }, (_, i) => String(i + 1));
      assert.ok(counts.length > 0, `${name} has written nothing`);
      const source = name === 'ts-raw' ? client.raw : snapshot;
      const values = await source.batchGet(counts.map((count) => `m/${name}/${count}`));
      const lost = counts.filter((count, i) => fromUtf8(values[i] ?? new Uint8Array()) !== count);
      assert.deepEqual(lost, [], `acknowledged writes of ${name} are lost`);
    }
  }
}
