/** The traffic of a store, region or peer, and the thresholds for hot traffic. */

export type HotKind = 'read' | 'write';

export interface Flow {
  readonly bytes: number;
  readonly keys: number;
  readonly queries: number;
}

/** The minimum rates per second that count as hot. The values are TiKV PD's. */
export const READ_MIN: Flow = { bytes: 8192, keys: 128, queries: 128 };
export const WRITE_MIN: Flow = { bytes: 1024, keys: 32, queries: 32 };

export function exceeds(flow: Flow, seconds: number, least: Flow): boolean {
  if (seconds <= 0) return false;
  return (
    flow.bytes >= least.bytes * seconds || flow.keys >= least.keys * seconds || flow.queries >= least.queries * seconds
  );
}
