/** Turns the store's cumulative counters into the load report of each heartbeat, from which PD draws its charts. */
import { VERSION } from '@tessera/base/version';
import type { DiskReport, LoadReport, RequestCounts } from '@tessera/codec/store-report';
import type { Env } from '@tessera/env';

export interface LoadReporterParts extends Pick<Env, 'clock' | 'memory' | 'machine'> {
  readonly descriptorsMax?: number | undefined;
  readonly requests: { totals(): RequestCounts };
  readonly space: { readonly fileSystem: DiskReport | undefined };
  readonly cpuSeconds: (() => number) | undefined;
  readonly isEmbedded: boolean;
  memoryHolders(): readonly (readonly [name: string, bytes: number])[];
}

interface Reading extends RequestCounts {
  readonly atMs: number;
  readonly cpuMs: number;
  readonly processCpuMs: number;
  /** NaN if the machine does not report it. */
  readonly idleMs: number;
}

export class LoadReporter {
  readonly #parts: LoadReporterParts;
  #last: Reading;

  constructor(parts: LoadReporterParts) {
    this.#parts = parts;
    this.#last = this.#read();
  }

  /** Returns the load since the previous call. */
  take(): LoadReport {
    const { memory, space, cpuSeconds, isEmbedded, descriptorsMax } = this.#parts;
    const [last, now] = [this.#last, this.#read()];
    this.#last = now;
    return {
      intervalMs: now.atMs - last.atMs,
      requests: now.requests - last.requests,
      regionErrors: now.regionErrors - last.regionErrors,
      conflicts: now.conflicts - last.conflicts,
      failures: now.failures - last.failures,
      latencies: now.latencies.map((count, bucket) => count - (last.latencies[bucket] ?? 0)),
      cpuMs: cpuSeconds === undefined ? undefined : now.cpuMs - last.cpuMs,
      spareCpuMs: this.#spareCpuMs(last, now),
      memoryBytes: memory?.usedBytes(),
      memoryHolders: memory && Object.fromEntries(this.#parts.memoryHolders().filter(([, bytes]) => bytes > 0)),
      // The limits of an embedded database are those of its application, which may be small by design.
      ...(!isEmbedded && { memoryTotalBytes: memory?.totalBytes, descriptorsMax }),
      disk: space.fileSystem,
      release: VERSION,
      isEmbedded,
    };
  }

  #spareCpuMs(last: Reading, now: Reading): number | undefined {
    const { machine, isEmbedded } = this.#parts;
    const idleMs = now.idleMs - last.idleMs;
    if (machine === undefined || isEmbedded || Number.isNaN(idleMs)) return undefined;
    return Math.min(idleMs, machine.cpuQuota() * (now.atMs - last.atMs) - (now.processCpuMs - last.processCpuMs));
  }

  #read(): Reading {
    const { clock, requests, cpuSeconds, machine } = this.#parts;
    return {
      ...requests.totals(),
      atMs: clock.monotonicMs(),
      cpuMs: 1000 * (cpuSeconds?.() ?? 0),
      processCpuMs: 1000 * (machine?.processCpuSeconds() ?? 0),
      idleMs: 1000 * (machine?.idleCpuSeconds() ?? Number.NaN),
    };
  }
}
