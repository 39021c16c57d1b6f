/** Runs a coprocessor plan in the client's process. */

import type { KvPair } from '@tessera/client-core';
import { DAG_REQUEST } from '@tessera/client-core';
import { MemoryRows, openRequest } from '@tessera/coprocessor';

const TABLE = 0x74;
/** A range over all table keys. Its bounds have the length that plans require. */
const EVERYTHING = { start: new Uint8Array(9).with(0, TABLE), end: new Uint8Array(9).fill(0xff).with(0, TABLE) };

/** Returns an encoded `tipb.SelectResponse`. */
export function runPlan(data: Uint8Array, rows: readonly KvPair[]): Uint8Array {
  const run = openRequest(DAG_REQUEST, data, {
    ranges: [EVERYTHING],
    reader: new MemoryRows(rows).reader(),
    pagingSize: 0,
    // Table plans use neither the clock nor randomness.
    ports: { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 },
  });
  for (;;) {
    const answer = run.step();
    if (answer !== undefined) return answer.data;
  }
}
