/**
 * Sums resource usage by key (a tag or a region) and time window. When a window closes, its top keys are kept for the
 * next report, and the others are summed. Clients choose the keys, so every collection has a limit. Usage beyond a
 * limit is added to the sum of the others, so the totals stay correct.
 */
import type { GroupTagRecordItemInit } from '@tessera/proto/resource_usage_agent';

/** Twice the maximum of `resource-metering.max-resource-groups`. */
const WINDOW_KEYS_MAX = 10_000;
/** The default configuration needs at most 18,000 items. */
const REPORT_ITEMS_MAX = 20_000;
const U32_MAX = 2 ** 32 - 1;

export class Usage {
  cpuMs = 0;
  readKeys = 0;
  writeKeys = 0;
  networkInBytes = 0;
  networkOutBytes = 0;
  logicalReadBytes = 0;
  logicalWriteBytes = 0;

  add(other: Usage): this {
    this.cpuMs += other.cpuMs;
    this.readKeys += other.readKeys;
    this.writeKeys += other.writeKeys;
    this.networkInBytes += other.networkInBytes;
    this.networkOutBytes += other.networkOutBytes;
    this.logicalReadBytes += other.logicalReadBytes;
    this.logicalWriteBytes += other.logicalWriteBytes;
    return this;
  }
}

type Measure = (usage: Usage) => number;

const BY_CPU: readonly Measure[] = [({ cpuMs }) => cpuMs];
const BY_CPU_AND_BYTES: readonly Measure[] = [
  ...BY_CPU,
  ({ networkInBytes, networkOutBytes }) => networkInBytes + networkOutBytes,
  ({ logicalReadBytes, logicalWriteBytes }) => logicalReadBytes + logicalWriteBytes,
];

/** The key `undefined` stands for the others. */
export class UsageTable<K> {
  readonly #window = new Map<K | undefined, Usage>();
  /** The closed windows of each key, by Unix time in seconds. */
  readonly #report = new Map<K | undefined, Map<number, Usage>>();
  #items = 0;

  add(key: K | undefined, usage: Usage): void {
    const window = this.#window;
    const kept = window.size < WINDOW_KEYS_MAX || window.has(key) ? key : undefined;
    const sum = window.get(kept);
    if (sum === undefined) window.set(kept, new Usage().add(usage));
    else sum.add(usage);
  }

  /** Whether the report should be sent before its interval has passed. */
  get isFull(): boolean {
    return this.#items >= REPORT_ITEMS_MAX;
  }

  /** Keeps the `count` keys with the most CPU time and, `withBytes`, those with the most network or logical bytes. */
  closeWindow(beganSeconds: number, count: number, withBytes: boolean): void {
    const named = [...this.#window].filter(([key]) => key !== undefined);
    const top = new Set<K | undefined>();
    for (const measure of withBytes ? BY_CPU_AND_BYTES : BY_CPU) {
      if (named.length > count) named.sort(([, a], [, b]) => measure(b) - measure(a));
      for (const [key] of named.slice(0, count)) top.add(key);
    }
    for (const [key, usage] of this.#window) {
      const kept = top.has(key) ? key : undefined;
      const series = this.#report.get(kept) ?? new Map<number, Usage>();
      this.#report.set(kept, series);
      if (!series.has(beganSeconds)) this.#items++;
      series.set(beganSeconds, series.get(beganSeconds)?.add(usage) ?? usage);
    }
    this.#window.clear();
  }

  /** Returns the closed windows and forgets them. */
  takeReport(): { readonly key: K | undefined; readonly items: GroupTagRecordItemInit[] }[] {
    const report = [...this.#report].map(([key, series]) => ({ key, items: [...series].map(itemOf) }));
    this.#report.clear();
    this.#items = 0;
    return report;
  }
}

function itemOf([timestampSec, { cpuMs, readKeys, writeKeys, ...bytes }]: [number, Usage]): GroupTagRecordItemInit {
  return {
    timestampSec,
    cpuTimeMs: Math.min(U32_MAX, Math.round(cpuMs)),
    readKeys: Math.min(U32_MAX, readKeys),
    writeKeys: Math.min(U32_MAX, writeKeys),
    ...bytes,
  };
}
