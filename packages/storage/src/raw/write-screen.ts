/**
 * Keeps the blind writes of Tessera's client away from the rows of transactions (`txn-rows.ts`). Only a key of their
 * shape or a range deletion needs a read first.
 *
 * A range deletion is one tombstone, which would also destroy a long value that is proposed but not yet in the snapshot.
 * It is therefore served only if the range has no transactional rows, and the region has had no transactional write in
 * flight since before the snapshot. Otherwise the client deletes the raw keys one by one.
 */
import { dataEndKey, dataKey } from '@tessera/codec';
import { RANGE_HAS_TXN_KEYS } from '@tessera/codec/error-texts';
import { CF, type ColumnFamily } from '@tessera/engine';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import type { Reply } from '../common/reply.ts';
import { keyOutside, type PointRead } from './point-reads.ts';
import { type RawEnv, rawColumnFamily } from './raw-command.ts';
import type { ReadDriver } from './read-driver.ts';
import { checkNoTxnRows, mayBeTxnRow, mayHoldTxnRows } from './txn-rows.ts';
import type { WriteDriver } from './write-driver.ts';
import type { RawWrite, RawWriteRequest, WriteOutcome } from './writes.ts';

/** Returns undefined while a region has transactional writes in flight, and otherwise a value that the next one changes. */
export type TxnWriteMark = (regionId: number) => unknown;

const MIXED: WriteOutcome = { error: RANGE_HAS_TXN_KEYS.text };
const PASSED: WriteOutcome = {};

export class WriteScreen {
  readonly #reads: ReadDriver;
  readonly #writes: WriteDriver;
  readonly #markOf: TxnWriteMark;

  constructor(reads: ReadDriver, writes: WriteDriver, markOf: TxnWriteMark) {
    this.#reads = reads;
    this.#writes = writes;
    this.#markOf = markOf;
  }

  // HOT
  write<Q extends RawWriteRequest>(command: RawWrite<Q>, request: Q, reply: Reply<WriteOutcome>): void {
    const cf = rawColumnFamily(request.cf, this.#writes.env);
    if (typeof cf !== 'string' && needsRead(cf, command.target(request))) this.#readFirst(command, request, cf, reply);
    else this.#writes.write(command, request, reply);
  }

  #readFirst<Q extends RawWriteRequest>(
    command: RawWrite<Q>,
    request: Q,
    cf: ColumnFamily,
    reply: Reply<WriteOutcome>,
  ): void {
    const failure = command.check(request, this.#writes.env);
    if (failure !== undefined) {
      reply.done(failure);
      return;
    }
    const target = command.target(request);
    const regionId = request.context?.regionId ?? 0;
    const mark = this.#markOf(regionId);
    const read: PointRead<Q, WriteOutcome> = {
      kind: command.kind,
      check: () => undefined,
      fail: (error) => ({ error }),
      run: (_, region, env) => inspect(region, env, cf, target),
    };
    const done = (outcome: WriteOutcome): void => {
      if (outcome !== PASSED) reply.done(outcome);
      else if ('startKey' in target && (mark === undefined || mark !== this.#markOf(regionId))) reply.done(MIXED);
      else this.#writes.write(command, request, reply);
    };
    const fail = reply.fail?.bind(reply);
    this.#reads.point(read, request, {
      receivedMs: reply.receivedMs,
      done,
      doneEncoded: () => done(MIXED),
      ...(fail && { fail }),
    });
  }
}

type Target = ReturnType<RawWrite<never>['target']>;

function needsRead(cf: ColumnFamily, target: Target): boolean {
  if ('startKey' in target) return true;
  for (const key of target) if (mayBeTxnRow(cf, key)) return true;
  return false;
}

function inspect(region: RegionSnapshot, env: RawEnv, cf: ColumnFamily, target: Target): WriteOutcome {
  if ('startKey' in target) {
    const range = { lower: dataKey(target.startKey), upper: dataEndKey(target.endKey) };
    return cf !== CF.default || mayHoldTxnRows(region.data, range) ? MIXED : PASSED;
  }
  for (const key of target) {
    const outside = keyOutside(key, region, env);
    if (outside !== undefined) return outside;
  }
  const error = checkNoTxnRows(region.data, cf, target);
  return error === undefined ? PASSED : { error };
}
