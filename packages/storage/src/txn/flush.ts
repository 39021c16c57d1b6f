/**
 * KvFlush and KvBufferBatchGet, for TiDB's pipelined DML. A large transaction writes its buffer in generations before
 * it commits, and reads it back.
 */
import { EMPTY_BYTES } from '@tessera/base';
import { TS_MAX, TXN_SIZE_UNKNOWN, txnDataKey } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ResponseSize } from '../common/response-limit.ts';
import { lockInfoBytes } from '../mvcc/lock-info.ts';
import { fail, MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { KeySteps, runSteps } from './key-steps.ts';
import type { MvccTxn } from './mvcc-txn.ts';
import { committedAt, failed, LOCKED_BYTES_MAX, mayBeLateRetry } from './prewrite.ts';
import { prewriteKey } from './prewrite-key.ts';
import type { PrewriteProps } from './prewrite-props.ts';

export function flush(request: kvrpcpb.FlushRequest, reader: MvccReader, txn: MvccTxn): kvrpcpb.FlushResponseInit {
  return runSteps(openFlush(request, reader, txn), reader);
}

export function openFlush(
  request: kvrpcpb.FlushRequest,
  _reader: MvccReader,
  txn: MvccTxn,
): Flush | kvrpcpb.FlushResponseInit {
  const { startTs, generation } = request;
  if (generation === 0) {
    const text = 'generation should be greater than 0 for Flush requests';
    return failed(txn, [fail({ kind: 'Other', text })]);
  }
  if (startTs === TS_MAX) return failed(txn, [fail({ kind: 'InvalidTxnTso', startTs, commitTs: 0n })]);
  const props: PrewriteProps = {
    startTs,
    primary: request.primaryKey,
    pessimistic: false,
    forUpdateTs: 0n,
    skipConstraintCheck: false,
    lockTtlMs: request.lockTtl,
    txnSize: TXN_SIZE_UNKNOWN,
    // Nonzero, so that readers can push it.
    minCommitTs: startTs + 1n,
    maxCommitTs: 0n,
    assertionLevel: request.assertionLevel,
    txnSource: request.context?.txnSource ?? 0,
    isRetry: request.context?.isRetryRequest ?? false,
    generation,
  };
  return new Flush(request.mutations, props, txn);
}

class Flush extends KeySteps<kvrpcpb.FlushResponseInit> {
  readonly #mutations: readonly kvrpcpb.Mutation[];
  readonly #props: PrewriteProps;
  readonly #txn: MvccTxn;
  readonly #locked: MvccFailure[] = [];
  #lockedBytes = 0;
  #assertionFailure: MvccFailure | undefined;

  constructor(mutations: readonly kvrpcpb.Mutation[], props: PrewriteProps, txn: MvccTxn) {
    super(mutations.length);
    this.#mutations = mutations;
    this.#props = props;
    this.#txn = txn;
  }

  override key(index: number, reader: MvccReader): kvrpcpb.FlushResponseInit | undefined {
    const txn = this.#txn;
    const mutation = this.#mutations[index] as kvrpcpb.Mutation;
    const key = txnDataKey(mutation.key);
    const result = prewriteKey(txn, reader, this.#props, {
      mutation,
      key,
      pessimisticAction: kvrpcpb.PrewriteRequest_PessimisticAction.SKIP_PESSIMISTIC_CHECK,
      expectedForUpdateTs: undefined,
      secondaries: undefined,
      commitKind: 'twoPhase',
    });
    if (!(result instanceof MvccFailure)) return undefined;
    if (mayBeLateRetry(result) && committedAt(reader, key, txn.startTs) !== undefined) {
      txn.clear();
      return {};
    }
    if (result.error.kind === 'KeyIsLocked') {
      this.#locked.push(result);
      this.#lockedBytes += lockInfoBytes(result.error.lock);
      if (this.#lockedBytes > LOCKED_BYTES_MAX) return this.end();
    } else if (result.is('AssertionFailed')) this.#assertionFailure ??= result;
    // A late flush of an older generation is ignored.
    else if (!result.is('GenerationOutOfOrder')) return failed(txn, [result]);
    return undefined;
  }

  override end(): kvrpcpb.FlushResponseInit {
    if (this.#assertionFailure !== undefined) return failed(this.#txn, [this.#assertionFailure]);
    return this.#locked.length > 0 ? failed(this.#txn, this.#locked) : {};
  }
}

/** The limits of one step: about fifty microseconds of work. */
const STEP_KEYS = 64; // DRAWN: 1, 3
const STEP_BYTES = 64 * 1024; // DRAWN: 200

/**
 * Reads the values in the transaction's own locks. A deleted key has an empty value, and unwritten keys are omitted.
 */
export class KvBufferBatchGet {
  readonly #request: kvrpcpb.BufferBatchGetRequest;
  readonly #size: ResponseSize;
  readonly #pairs: kvrpcpb.KvPairInit[] = [];
  #next = 0;

  constructor(request: kvrpcpb.BufferBatchGetRequest, size: ResponseSize) {
    this.#request = request;
    this.#size = size;
  }

  /** True when all keys have been read. */
  step(reader: MvccReader): boolean {
    const { keys, version } = this.#request;
    const end = Math.min(this.#next + STEP_KEYS, keys.length);
    const bytesAtMost = this.#size.bytes + STEP_BYTES;
    for (; this.#next < end && this.#size.bytes < bytesAtMost; this.#next++) {
      const userKey = keys[this.#next] as Uint8Array;
      const key = txnDataKey(userKey);
      const lock = reader.loadLock(key);
      if (lock === undefined || lock.kind === 'shared' || lock.startTs !== version) continue;
      if (lock.kind === 'put') {
        const value = lock.shortValue ?? reader.loadLongValue(key, lock.startTs);
        this.#pairs.push({ key: userKey, value });
        if (this.#size.add(value.length) !== undefined) return true;
      } else if (lock.kind === 'delete') {
        this.#pairs.push({ key: userKey, value: EMPTY_BYTES });
      }
    }
    return this.#next === keys.length;
  }

  response(): kvrpcpb.BufferBatchGetResponseInit {
    const abort = this.#size.error;
    return abort === undefined ? { pairs: this.#pairs } : { error: { abort } };
  }
}
