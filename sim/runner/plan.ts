/**
 * The plan of a run, which is generated in advance. It consists of faults, operators and client calls, each with its
 * own seed. Removing an item does not change the others, so a failing plan can be shrunk.
 */
import type { Prng } from '@tessera/base';

/** The kinds of faults. */
export type Fault =
  | 'crash'
  | 'crash-at'
  | 'kill'
  | 'storm'
  /** A store stops gracefully, as on SIGTERM, and starts again. */
  | 'restart'
  | 'pause'
  /** The event loop of one store, or of all stores, stalls for 0.1 to 10 seconds. */
  | 'stall'
  /** Stores get so little CPU time that each event takes milliseconds. */
  | 'starve'
  | 'isolate'
  | 'one-way'
  | 'partial'
  | 'slow-link'
  /** The stores or the PD members restart, and for a while their names resolve to each other. */
  | 'stale-names'
  | 'slow-lookups'
  | 'clock-rate'
  | 'clock-stall'
  | 'wall-jump'
  /** Hours or months pass between two events. */
  | 'time-jump'
  | 'slow-disk'
  /** Disk operations of stores or PD members hang or take up to seconds (`stall-faults.ts`). */
  | 'disk-hang'
  | 'disk-lag'
  /** Syncs of SST files are slow, so that apply stalls and compactions overlap while the Raft log keeps its speed. */
  | 'slow-flush'
  | 'unsynced-crash'
  | 'disk-outage'
  | 'disk-full'
  /** Another process temporarily uses most of a disk's free space. */
  | 'disk-fills'
  | 'sync-error'
  | 'bit-rot'
  /** An SST or blob file becomes permanently corrupt (`file-faults.ts`). */
  | 'corrupt-store'
  | 'corrupt-file'
  | 'corrupt-files'
  /** The Raft log of one store is corrupted or truncated, or loses a write or a file. */
  | 'log-damage'
  /** All stores stop, and the Raft logs of several or all of them are damaged. Every entry keeps a readable copy. */
  | 'logs-damage'
  /** A store restarts on a copy of its disk that is some seconds old. */
  | 'rollback'
  /** Failing system calls (`io-faults.ts`). */
  | 'no-descriptors'
  | 'manifest-damage'
  | 'journal-damage'
  | 'lose'
  | 'pd-down'
  | 'pd-stall'
  /** A PD member is partitioned fully, partly or in one direction, or its links are slow. */
  | 'pd-cut'
  /** A PD member's clock drifts or stalls, or its wall clock jumps. */
  | 'pd-clock'
  /** A store loses power soon after it has created a region from a snapshot or a split. */
  | 'cut-begin';

/** The kinds of administrative operations. */
export type Order =
  'split' | 'merge' | 'transfer' | 'members' | 'drain' | 'join' | 'scatter' | 'swing' | 'resign' | 'truncate';

export type Act = Fault | Order | 'call';

export type Weights<T extends string> = Readonly<Partial<Record<T, number>>>;

export interface PlanItem {
  /** The 1-based position in the full plan, which identifies the item in `--keep`. */
  readonly id: number;
  readonly atMs: number;
  readonly act: Act;
  readonly salt: number;
}

export interface Rates {
  readonly faultEveryMs: number;
  readonly faults: Weights<Fault>;
  readonly orderEveryMs: number;
  readonly orders: Weights<Order>;
  readonly callEveryMs: number;
}

export const USUAL_SECONDS = 20;

/** Nothing happens in the first `quietMs`. */
export function drawPlan(rates: Rates, prng: Prng, seconds: number, quietMs: number): PlanItem[] {
  const acts: Omit<PlanItem, 'id'>[] = [];
  const draw = (everyMs: number, pool: readonly Act[]): void => {
    if (pool.length === 0) return;
    for (let atMs = quietMs + prng.float() * everyMs; atMs < seconds * 1000; atMs += 2 * everyMs * prng.float()) {
      acts.push({ atMs: Math.round(atMs), act: prng.pick(pool), salt: prng.u32() });
    }
  };
  draw(rates.faultEveryMs, poolOf(rates.faults));
  draw(rates.orderEveryMs, poolOf(rates.orders));
  draw(rates.callEveryMs, ['call']);
  acts.sort((a, b) => a.atMs - b.atMs);
  return acts.map((item, at) => ({ ...item, id: at + 1 }));
}

function poolOf<T extends Act>(weights: Weights<T>): Act[] {
  return (Object.keys(weights) as T[]).flatMap((act) => Array<T>(weights[act] ?? 0).fill(act));
}

/** Formats ids as ranges, such as `1-3,7`. */
export function formatIds(ids: readonly number[]): string {
  const ranges: string[] = [];
  for (let at = 0; at < ids.length;) {
    let end = at;
    while (ids[end + 1] === (ids[end] as number) + 1) end++;
    ranges.push(at === end ? `${ids[at]}` : `${ids[at]}-${ids[end]}`);
    at = end + 1;
  }
  return ranges.join(',');
}

/** Parses the format of {@link formatIds}. Returns undefined for invalid input. */
export function parseIds(text: string): ReadonlySet<number> | undefined {
  const ids = new Set<number>();
  for (const range of text.split(',').filter((part) => part !== '')) {
    const match = /^(\d+)(?:-(\d+))?$/.exec(range);
    if (match === null) return undefined;
    for (let id = Number(match[1]); id <= Number(match[2] ?? match[1]); id++) ids.add(id);
  }
  return ids;
}
