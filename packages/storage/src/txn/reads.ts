/**
 * KvGet and KvBatchGet, and the preparation that every read needs.
 *
 * A read has two phases. `prepare...` raises maxTs and checks the in-memory locks. The caller may take its snapshot
 * only after that, or it could miss a concurrent commit. The second phase reads the snapshot and can be retried on it.
 */
import { txnDataKey } from '@tessera/codec';
import type { EngineSnapshot } from '@tessera/engine';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { PairWriter } from '../common/pair-writer.ts';
import {
  keyErrorOf,
  MvccFailure,
  type MvccReader,
  MvccRows,
  pointGet,
  type ReadView,
  readViewOf,
} from '../mvcc/index.ts';
import type { TxnEnv } from './mvcc-txn.ts';

const { RC } = kvrpcpb.IsolationLevel;

/**
 * Raises maxTs and returns whether locks must be checked. A stale read need not raise it, because it is at or below the
 * resolved timestamp.
 */
function announce(view: ReadView, context: kvrpcpb.Context | undefined, env: TxnEnv): boolean {
  if (context?.staleRead !== true) env.concurrency.updateMaxTs(view.ts);
  return view.isolation !== RC;
}

export function prepareGet(
  key: Uint8Array,
  version: bigint,
  context: kvrpcpb.Context | undefined,
  env: TxnEnv,
): kvrpcpb.KeyErrorInit | undefined {
  const { concurrency } = env;
  // HOT: an inlined `announce` that avoids building a view when there are no in-memory locks.
  if (context?.staleRead !== true) concurrency.updateMaxTs(version);
  if (concurrency.lockCount === 0) return undefined;
  const view = readViewOf(context, version);
  const failure = view.isolation === RC ? undefined : concurrency.checkKey(txnDataKey(key), view);
  return failure === undefined ? undefined : keyErrorOf(failure);
}

export function prepareBatchGet(request: kvrpcpb.BatchGetRequest, env: TxnEnv): kvrpcpb.KeyErrorInit | undefined {
  const view = readViewOf(request.context, request.version);
  if (!announce(view, request.context, env) || env.concurrency.lockCount === 0) return undefined;
  for (const key of request.keys) {
    const failure = env.concurrency.checkKey(txnDataKey(key), view);
    if (failure !== undefined) return keyErrorOf(failure);
  }
  return undefined;
}

/** `lower` and `upper` are the data keys that bound the range. */
export function prepareScan(
  lower: Uint8Array | undefined,
  upper: Uint8Array | undefined,
  request: kvrpcpb.ScanRequest,
  env: TxnEnv,
): kvrpcpb.KeyErrorInit | undefined {
  const view = readViewOf(request.context, request.version);
  if (!announce(view, request.context, env)) return undefined;
  const failure = env.concurrency.checkRange(lower, upper, view);
  return failure === undefined ? undefined : keyErrorOf(failure);
}

/** For a read of several ranges at one timestamp. */
export function prepareRanges(
  ranges: Iterable<{ readonly lower: Uint8Array; readonly upper: Uint8Array }>,
  version: bigint,
  context: kvrpcpb.Context | undefined,
  env: TxnEnv,
): kvrpcpb.KeyErrorInit | undefined {
  const view = readViewOf(context, version);
  if (!announce(view, context, env) || env.concurrency.lockCount === 0) return undefined;
  for (const { lower, upper } of ranges) {
    const failure = env.concurrency.checkRange(lower, upper, view);
    if (failure !== undefined) return keyErrorOf(failure);
  }
  return undefined;
}

/** The value is borrowed until the reader is used again. */
export function get(
  request: kvrpcpb.GetRequest,
  reader: MvccReader,
  dataKey: Uint8Array = txnDataKey(request.key),
): kvrpcpb.GetResponseInit {
  const view = readViewOf(request.context, request.version);
  const found = pointGet(reader, dataKey, view, request.needCommitTs);
  if (found === undefined) return { notFound: true };
  if (found instanceof MvccFailure) return { error: keyErrorOf(found) };
  return { value: found.value, commitTs: found.commitTs };
}

/** The limits of one step: about fifty microseconds of work. */
const STEP_KEYS = 32; // DRAWN: 1, 3
const STEP_BYTES = 64 * 1024; // DRAWN: 200

/** Returns pairs in request order. Missing keys are omitted, and a blocked key yields a pair with its error. */
export class KvBatchGet {
  readonly rows: MvccRows;
  /** A request-level error. If absent, the response consists of the pairs. */
  error: kvrpcpb.KeyErrorInit | undefined;
  readonly #keys: readonly Uint8Array[];
  readonly #out: PairWriter;
  #next = 0;

  constructor(
    { context, version, keys, needCommitTs }: kvrpcpb.BatchGetRequest,
    data: EngineSnapshot,
    out: PairWriter,
  ) {
    this.#keys = keys;
    this.#out = out;
    this.rows = new MvccRows(data, readViewOf(context, version), { onBlockedRow: 'report' });
    if (needCommitTs) this.rows.needCommitTs();
  }

  /** True when all keys have been read. */
  step(): boolean {
    const { rows } = this;
    const out = this.#out;
    const bytesAtMost = out.sizeBytes + STEP_BYTES;
    const end = Math.min(this.#next + STEP_KEYS, this.#keys.length);
    while (this.#next < end && out.sizeBytes < bytesAtMost) {
      const key = this.#keys[this.#next] as Uint8Array;
      const isThere = rows.get(key);
      this.#next++;
      if (!isThere) continue;
      if (rows.failure !== undefined) out.addError(keyErrorOf(rows.failure));
      else out.add(key, rows.value, rows.value.length, rows.commitTs);
      if (out.full) this.error = { abort: out.fullText };
      if (out.isClosed) return true;
    }
    return this.#next === this.#keys.length;
  }
}
