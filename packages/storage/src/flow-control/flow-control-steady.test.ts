/**
 * Simulates minutes of flow control on a disk that is too slow. In the model, flushes and compactions share the disk's
 * write bandwidth, and writers always demand more. Writes must progress at a steady rate, and the backlog must stay
 * bounded.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineSignals } from '@tessera/engine';
import { type FlowControlConfig, FlowController, REFUSED } from './flow-controller.ts';

const MIB = 1024 * 1024;
const LEVEL1_BYTES = 256 * MIB;
const STEP_MS = 10;
const OBSERVE_MS = 50;
const WRITERS = 64;
const CONFIG: FlowControlConfig = {
  enable: true,
  memtablesThreshold: 5,
  l0FilesThreshold: 20,
  softPendingCompactionBytesLimit: 192 * 1024 * MIB,
  hardPendingCompactionBytesLimit: 1024 * 1024 * MIB,
};

const sum = (sizes: readonly number[]): number => sizes.reduce((total, size) => total + size, 0);

/**
 * Flushes go first and take all full memtables at once, as in the engine. A compaction rewrites all of level 0 and what
 * is below it.
 */
class SlowEngine {
  readonly #memtableBytes: number;
  #newest = 0;
  /** The number of memtables in the running flush. */
  #flushing = 0;
  #full: number[] = [];
  #level0: number[] = [];
  #level1 = 0;
  #flushed = 0;
  #compaction: { files: number; bytes: number; left: number } | undefined;

  constructor(memtableBytes: number) {
    this.#memtableBytes = memtableBytes;
  }

  write(bytes: number): void {
    this.#newest += bytes;
    if (this.#newest < this.#memtableBytes) return;
    this.#full.push(this.#newest);
    this.#newest = 0;
  }

  /** Lets the disk write `bytes` more. */
  advance(bytes: number): void {
    this.#flushing ||= this.#full.length;
    if (this.#flushing > 0) {
      this.#flushed += bytes;
      if (this.#flushed < sum(this.#full.slice(0, this.#flushing))) return;
      this.#level0.push(sum(this.#full.splice(0, this.#flushing)));
      this.#flushing = 0;
      this.#flushed = 0;
    } else if (this.#compaction !== undefined) {
      this.#compaction.left -= bytes;
      if (this.#compaction.left > 0) return;
      this.#level0 = this.#level0.slice(this.#compaction.files);
      this.#level1 = Math.min(LEVEL1_BYTES, this.#compaction.bytes);
      this.#compaction = undefined;
    } else if (this.#level0.length >= 4) {
      const all = sum(this.#level0) + this.#level1;
      this.#compaction = { files: this.#level0.length, bytes: all, left: all };
    }
  }

  signals(): EngineSignals {
    return {
      immutableMemtables: this.#full.length,
      memtableBytes: this.#newest + sum(this.#full),
      level0Files: [this.#level0.length, 0, 0, 0],
      pendingCompactionBytes: [0, 0, 0, 0],
    };
  }
}

for (const [diskMib, wantedMib, valueBytes, memtableMib = 64] of [
  [8, 12, 4096],
  [8, 100, 4096],
  [8, 40, 65_536],
  [2, 12, 4096],
  [1, 40, 4096],
  [2, 40, 8192, 1],
  [0.5, 40, 8192, 1],
  [4, 100, 8192, 4],
] as const) {
  test(`flow control: writes progress every second: disk ${diskMib} MiB/s, demand ${wantedMib} MiB/s, values of ${valueBytes} bytes, memtables of ${memtableMib} MiB`, () => {
    const controller = new FlowController(CONFIG);
    const engine = new SlowEngine(memtableMib * MIB);
    /** When each writer may continue, and when its delayed write is due. */
    const readyMs = new Float64Array(WRITERS);
    const dueMs = new Float64Array(WRITERS).fill(-1);
    const puts: number[] = [];
    let wanted = 0;
    let memtables = 0;
    let files = 0;
    for (let ms = 0; ms < 900_000; ms += STEP_MS) {
      if (ms % 1000 === 0) puts.push(0);
      if (ms % OBSERVE_MS === 0) {
        const signals = engine.signals();
        controller.observe(signals, ms);
        memtables = Math.max(memtables, signals.immutableMemtables);
        files = Math.max(files, ...signals.level0Files);
      }
      wanted = Math.min(wantedMib * MIB, wanted + (wantedMib * MIB * STEP_MS) / 1000);
      for (let i = 0; i < WRITERS; i++) {
        const due = dueMs[i] as number;
        if (due >= 0 && due <= ms) {
          engine.write(valueBytes);
          puts[puts.length - 1] = (puts.at(-1) ?? 0) + 1;
          dueMs[i] = -1;
        }
        if ((dueMs[i] as number) >= 0 || (readyMs[i] as number) > ms || wanted < valueBytes) continue;
        wanted -= valueBytes;
        const waitMs = controller.admit(valueBytes, ms);
        // Back off, as clients do after ServerIsBusy.
        if (waitMs === REFUSED) readyMs[i] = ms + 2000;
        else dueMs[i] = ms + waitMs;
      }
      engine.advance((diskMib * MIB * STEP_MS) / 1000);
    }
    const silent = puts.filter((count) => count === 0).length;
    assert.equal(silent, 0, `${silent} seconds without a write`);
    // The slowest disk needs eight minutes for the memtables of the first burst.
    for (let second = 480; second < puts.length; second += 60) {
      const minute = puts.slice(second, second + 60);
      const swing = Math.max(...minute) / Math.min(...minute);
      assert.ok(swing <= (memtableMib === 64 ? 2 : 4), `the rate varies by a factor of ${swing} after ${second} s`);
    }
    // Small memtables produce more files during one compaction.
    const isBounded = memtableMib === 64 ? memtables < 10 && files < 40 : memtables <= 10 && files < 80;
    assert.ok(isBounded, `${memtables} memtables and ${files} L0 files waited`);
    assert.ok(controller.delayed > 0);
    controller.observe(new SlowEngine(MIB).signals(), 920_000);
    assert.ok(controller.idle, 'the limit ends with the overload');
  });
}
