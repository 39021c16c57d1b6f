/**
 * Pushed-down aggregation. Transactions transfer money between the rows of a table, and insert and delete rows. Each
 * COUNT and SUM over the table's regions must match the commits at its timestamp.
 */

import { earlierEnd, fromLatin1, type Prng, utf8 } from '@tessera/base';
import type { Snapshot } from '@tessera/client';
import { decodeBytes } from '@tessera/codec';
import { ColumnType, FieldType, readRows } from '@tessera/datum';
import { Tikv } from '@tessera/proto/tikvpb';
import * as tipb from '@tessera/proto/tipb';
import { loadPushDown } from '@tessera/store';
import { CheckFailure } from '../checks/check-failure.ts';
import { type MvccDump, versionsOf } from './mvcc-dump.ts';
import type { RegionCalls } from './region-calls.ts';
import { drawStyle, ended } from './styles.ts';
import { AUDITOR, TxnLoad } from './txn-load.ts';

// Load the module now. A store would load it during the run, at a different virtual time in each run.
await loadPushDown();

/** Table and row ids are eight bytes. These are printable, because all keys and values in the simulator are strings. */
const TABLE = 't\u0001ledger\u0001_r';
const ROWS = Array.from('abcdefgh', (letter) => `${TABLE}account${letter}`);
/** The end must not directly follow the start, because that would denote a point range. */
const RANGE = { start: utf8(TABLE), end: utf8(`${TABLE}b`) };
const CALL_MS = 3000;
/** The number of timestamps that are kept for repeated queries. */
const TIMES_MAX = 20;

/** Encodes a row in format 1 with a single column: the column id 2 and a length-prefixed string. */
function rowOf(balance: number): string {
  const text = String(balance);
  return `\b\u0004\u0002${String.fromCharCode(2 * text.length)}${text}`;
}

const balanceOf = (row: string | undefined): number => Number(row?.slice(4) ?? 0);

const TYPES = [new FieldType({ type: ColumnType.LongLong }), new FieldType({ type: ColumnType.Double })];
const column = { tp: tipb.ExprType.ColumnRef, val: new Uint8Array([128, 0, 0, 0, 0, 0, 0, 0]), fieldType: { tp: 15 } };
const PLAN = tipb.DAGRequest.encode({
  executors: [
    { tp: tipb.ExecType.TypeTableScan, tblScan: { columns: [{ columnId: 2, tp: ColumnType.VarChar }] } },
    {
      tp: tipb.ExecType.TypeAggregation,
      aggregation: {
        aggFunc: [
          { tp: tipb.ExprType.Count, fieldType: { tp: ColumnType.LongLong }, children: [column] },
          { tp: tipb.ExprType.Sum, fieldType: { tp: ColumnType.Double }, children: [column] },
        ],
      },
    },
  ],
  outputOffsets: [0, 1],
});

interface Total {
  readonly ts: bigint;
  readonly count: number;
  readonly sum: number;
}

/** The result of the plan in the region of a key. `end` is the end of that region. */
type RegionResult = Pick<tipb.SelectResponse, 'chunks' | 'error'> & { readonly end: Uint8Array };

const DAG_REQUEST = 103;

async function runPlan(snapshot: Snapshot, start: Uint8Array): Promise<RegionResult> {
  const part = { ranges: [{ start, end: RANGE.end }], reverse: false, pagingSize: 0 };
  const { data, region } = await ended(
    snapshot.runPlan(PLAN, part, { timeoutMs: CALL_MS }, new AbortController().signal),
  );
  const { chunks, error } = tipb.SelectResponse.decode(data);
  return { chunks, error, end: region.end === '' ? RANGE.end : decodeBytes(fromLatin1(region.end)) };
}

/** Returns undefined after a lock or a region error, which the client handles. */
async function streamPlan(calls: RegionCalls, startTs: bigint, start: Uint8Array): Promise<RegionResult | undefined> {
  const { responses, end } = await calls.stream(Tikv.CoprocessorStream, start, (regionEnd) => {
    return { tp: DAG_REQUEST, data: PLAN, startTs, ranges: [{ start, end: earlierEnd(regionEnd, RANGE.end) }] };
  });
  if (responses.some(({ regionError, locked, otherError }) => regionError || locked || otherError)) return undefined;
  const parts = responses.map(({ data }) => tipb.StreamResponse.decode(data));
  const chunks = parts.map(({ data = new Uint8Array() }) => tipb.Chunk.decode(data));
  return { chunks, error: parts.find(({ error }) => error)?.error, end };
}

export class Ledger extends TxnLoad {
  override readonly keys = ROWS;
  readonly #totals: Total[] = [];

  protected override work(prng: Prng, client: number): Promise<void> {
    return prng.chance(0.6) ? this.#transfer(prng, client) : this.#add(prng, client);
  }

  async #transfer(prng: Prng, client: number): Promise<void> {
    const [from, to] = [prng.pick(ROWS), prng.pick(ROWS)];
    const amount = prng.int(1, 3);
    await this.transact(prng, client, drawStyle(prng, 0.3), async (txn) => {
      if (from === to) return;
      for (const [key, change] of [[from, -amount] as const, [to, amount] as const]) {
        const balance = balanceOf(await txn.getForUpdate(key)) + change;
        await txn.put(key, balance === 0 ? undefined : rowOf(balance));
      }
    });
  }

  /** Queries all regions, at the current timestamp or at one that was queried before. */
  async #add(prng: Prng, client: number): Promise<void> {
    const again =
      this.#totals.length > 0 && prng.chance(0.3) ? prng.pick(this.#totals.slice(-TIMES_MAX)).ts : undefined;
    const floor = again === undefined ? this.history.acknowledgedTs : 0n;
    const replicaRead = prng.pick(['leader', 'any', 'follower'] as const);
    const total = await this.fleet.as(client, async ({ client: own, protocol }) => {
      const snapshot = await ended(own.snapshot(again, { replicaRead, timeoutMs: CALL_MS }));
      this.history.begin(client, { startTs: snapshot.ts }, false, floor);
      let [count, sum] = [0, 0];
      for (let { start } = RANGE; start.length > 0 && Buffer.compare(start, RANGE.end) < 0;) {
        const streamed = prng.chance(0.3) ? await streamPlan(protocol.calls, snapshot.ts, start) : undefined;
        const { chunks, error, end } = streamed ?? (await runPlan(snapshot, start));
        if (error !== undefined) this.flaw(`a plan fails: ${error.msg}`);
        for (const { rowsData = new Uint8Array() } of chunks) {
          for (const [rows, money] of readRows(rowsData, TYPES)) {
            count += Number(rows);
            sum += Number(money);
          }
        }
        start = end;
      }
      return { ts: snapshot.ts, count, sum };
    });
    if (total.sum !== 0) this.flaw(`rows at ${total.ts} sum up to ${total.sum}`);
    this.#totals.push(total);
  }

  override lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    const [add] = this.lastWork(() => this.#add(prng, AUDITOR));
    return [...super.lastCalls(prng), ...(add === undefined ? [] : [add])];
  }

  override inspect(dump: MvccDump): void {
    super.inspect(dump);
    const versions = versionsOf(dump);
    for (const { ts, count, sum } of this.#totals) {
      const rows = ROWS.flatMap((key) => {
        const seen = versions.get(key)?.findLast(({ kind, commitTs }) => kind !== 'lock' && commitTs <= ts);
        return seen?.value === undefined ? [] : [balanceOf(seen.value)];
      });
      const committed = rows.reduce((a, b) => a + b, 0);
      if (rows.length === count && committed === sum) continue;
      const flaw = `${count} rows at ${ts} sum up to ${sum}, where ${rows.length} with ${committed} had committed`;
      throw new CheckFailure('push-down', flaw);
    }
  }
}
