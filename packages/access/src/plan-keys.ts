/**
 * The keys that a coprocessor request may read: its ranges, and the rows that an index lookup in its plan can reach.
 */

import { concatBytes, EMPTY_BYTES } from '@tessera/base';
import { KEYSPACE_PREFIX_BYTES, TXN_KEY_BYTE } from '@tessera/codec';
import { BudgetError, checkBudget, DecodeError } from '@tessera/proto';
import type * as coprocessor from '@tessera/proto/coprocessor';
import { DAGRequest } from '@tessera/proto/tipb';
import type { KeyOrRange } from './decision.ts';

/** `Request.tp` of a plan. ANALYZE and checksum requests read only their ranges. */
const DAG_REQUEST = 103;
/** The coprocessor's own limit. If this one were lower, a larger plan would be denied rather than left unchecked. */
const PLAN_ELEMENTS_MAX = 300_000;
/** A real plan looks up rows in one table of one keyspace. Far more than that requires access to all keys. */
const TABLE_RANGES_MAX = 1024;
const ALL_KEYS: KeyOrRange = { start: EMPTY_BYTES, end: EMPTY_BYTES };

/** Returns the tables that a plan scans after its first executor, or undefined if it is too large to inspect. */
function lookedUpTables(data: Uint8Array): number[] | undefined {
  try {
    checkBudget(DAGRequest, data, PLAN_ELEMENTS_MAX);
    const [, ...later] = DAGRequest.decode(data).executors;
    return later.flatMap(({ tblScan }) => (tblScan === undefined ? [] : [tblScan.tableId ?? 0]));
  } catch (error) {
    if (error instanceof BudgetError) return undefined;
    // The coprocessor runs the same checks and the same decoder, so it reads nothing and reports the error.
    if (error instanceof DecodeError) return [];
    throw error;
  }
}

/** Returns the key range of all rows of a table, from `t{id}_r` to `t{id}_s`. */
function rowsOfTable(keyspace: Uint8Array, tableId: number): KeyOrRange {
  const prefix = Buffer.from('t\0\0\0\0\0\0\0\0_r', 'latin1');
  prefix.writeBigUInt64BE(BigInt.asUintN(64, BigInt(tableId) + 2n ** 63n), 1);
  const start = concatBytes(keyspace, prefix);
  return { start, end: start.with(-1, 's'.charCodeAt(0)) };
}

/** Covers the request itself and its batched tasks, each of which runs the same plan. */
export function plans({ tp, data, ranges, tasks }: coprocessor.Request): KeyOrRange[] {
  const tables = tp === DAG_REQUEST ? lookedUpTables(data) : [];
  const parts = [ranges, ...tasks.map((task) => task.ranges)];
  const keys: KeyOrRange[] = parts.flat().map(({ start, end }) => ({ start, end }));
  // A task looks up rows in the keyspace of its first range.
  const keyspaces = new Map<string, Uint8Array>();
  for (const [first] of parts) {
    if (first === undefined) continue;
    const keyspace = first.start[0] === TXN_KEY_BYTE ? first.start.subarray(0, KEYSPACE_PREFIX_BYTES) : EMPTY_BYTES;
    keyspaces.set(keyspace.join(), keyspace);
  }
  const distinct = new Set(tables);
  if (tables === undefined || distinct.size * keyspaces.size > TABLE_RANGES_MAX) return [ALL_KEYS];
  for (const keyspace of keyspaces.values()) for (const tableId of distinct) keys.push(rowsOfTable(keyspace, tableId));
  return keys;
}
