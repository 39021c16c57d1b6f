/** Has the stores count the keys of a range. It uses TiKV's checksum request, which works on any keys and returns their number. */

import { EMPTY_BYTES, type KeySpan } from '@tessera/base';
import { ChecksumResponse } from '@tessera/proto/tipb';
import { rangeOf } from '../routing/key-arguments.ts';
import { gatherPlan } from './plan-walk.ts';
import type { Snapshot } from './snapshot.ts';
import { Transaction } from './transaction.ts';
import type { TxnContext } from './txn-context.ts';

const CHECKSUM_REQUEST = 105;

export interface RangeSize {
  readonly keys: number;
  /** The total length of the application's keys and their values. */
  readonly bytes: number;
}

export async function measureRange(
  context: TxnContext,
  source: Snapshot | Transaction,
  span: KeySpan,
): Promise<RangeSize> {
  const view =
    source instanceof Transaction ? source.readView(span) : { snapshot: source, writes: undefined, options: {} };
  let [keys, bytes] = [0, 0];
  // The stores do not have the transaction's own writes.
  if (view.writes !== undefined) {
    for await (const { key, value } of source.scan(span)) [keys, bytes] = [keys + 1, bytes + key.length + value.length];
    return { keys, bytes };
  }
  const range = rangeOf(context.keys, span);
  const request = { type: CHECKSUM_REQUEST, data: EMPTY_BYTES, ranges: [range], reverse: false, countsUpTo: Infinity };
  for await (const data of gatherPlan(context, view.snapshot, request, view.options)) {
    const { totalKvs = 0, totalBytes = 0 } = ChecksumResponse.decode(data);
    [keys, bytes] = [keys + Number(totalKvs), bytes + Number(totalBytes)];
  }
  return { keys, bytes: bytes - keys * (range.start.length - span.start.length) };
}
