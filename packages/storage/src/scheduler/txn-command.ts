/** What all transactional commands share: their names and the checks that run before the region is involved. */
import type { KeyRange } from '@tessera/base';
import { encodeBytes, encodedBytesLength } from '@tessera/codec';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import { ApiCheck, keyTooLarge, type RejectionForm, type StorageApi } from '../common/api-check.ts';
import type { kvrpcpb } from '../common/messages.ts';

/** Names as in TiKV's metrics and error texts. */
export const TXN_COMMANDS = [
  'get',
  'batch_get',
  'scan',
  'scan_lock',
  'buffer_batch_get',
  'key_mvcc',
  'start_ts_mvcc',
  'prewrite',
  'commit',
  'cleanup',
  'rollback',
  'acquire_pessimistic_lock',
  'pessimistic_rollback',
  'check_txn_status',
  'check_secondary_locks',
  'txn_heart_beat',
  'resolve_lock',
  'resolve_lock_lite',
  'flush',
  'delete_range',
  'prepare_flashback_to_version',
  'flashback_to_version',
  'prepare_ingestion',
  'gc',
  'coprocessor',
] as const;
export type TxnCommandKind = (typeof TXN_COMMANDS)[number];

/** The part of a request that every command has. */
export interface TxnRequest {
  readonly context: kvrpcpb.Context | undefined;
  /** Only a prewrite has it. */
  readonly fenceOwnerTs?: bigint;
}

export function abort(text: string): KeyErrorInit {
  return { abort: text };
}

const shown = (key: Uint8Array): Uint8Array => encodeBytes(key);
const check = new ApiCheck(false, shown, 'abort');
const textCheck = new ApiCheck(false, shown, 'text');

/**
 * The write commands that create locks. Only their keys are checked against the API version and the size limit, as in
 * TiKV, and against the GC threshold. The other commands finish transactions, which must always be possible.
 */
export const CREATES_LOCKS: ReadonlySet<TxnCommandKind> = new Set(['prewrite', 'flush', 'acquire_pessimistic_lock']);

function asAbort(text: string | undefined): KeyErrorInit | undefined {
  return text === undefined ? undefined : abort(text);
}

/** For commands whose keys are not checked. */
export function checkTxnApi(
  kind: TxnCommandKind,
  context: kvrpcpb.Context | undefined,
  api: StorageApi,
): KeyErrorInit | undefined {
  return asAbort(check.version(kind, context, api));
}

/** For a command that writes `keys`. */
export function checkWriteApi(
  kind: TxnCommandKind,
  context: kvrpcpb.Context | undefined,
  api: StorageApi,
  keys: readonly Uint8Array[],
): KeyErrorInit | undefined {
  return asAbort(CREATES_LOCKS.has(kind) ? check.keys(kind, context, api, keys) : check.version(kind, context, api));
}

export function checkReadApi(
  kind: TxnCommandKind,
  context: kvrpcpb.Context | undefined,
  api: StorageApi,
  keys: readonly Uint8Array[],
): KeyErrorInit | undefined {
  return asAbort(check.keys(kind, context, api, keys));
}

// HOT
export function checkGetApi(
  context: kvrpcpb.Context | undefined,
  api: StorageApi,
  key: Uint8Array,
): KeyErrorInit | undefined {
  return asAbort(check.key('get', context, api, key));
}

/** Like {@link checkTxnApi}, for a command that reports errors as a string. */
export function apiRejection(
  kind: TxnCommandKind,
  context: kvrpcpb.Context | undefined,
  api: StorageApi,
): string | undefined {
  return textCheck.version(kind, context, api);
}

/** Returns the error message if the range cannot be deleted. */
export function deleteRangeRejection(
  { context, startKey, endKey }: kvrpcpb.DeleteRangeRequest,
  api: StorageApi,
  limit: number,
): string | undefined {
  return (
    textCheck.range('delete_range', context, api, startKey, endKey) ?? boundsRejection({ startKey, endKey }, limit)
  );
}

export function boundsRejection({ startKey, endKey }: KeyRange, limit: number): string | undefined {
  return tooLarge('text', startKey, limit) ?? tooLarge('text', endKey, limit);
}

/** An undefined `end` is unbounded. */
export function checkRangeApi(
  kind: TxnCommandKind,
  context: kvrpcpb.Context | undefined,
  api: StorageApi,
  start: Uint8Array,
  end: Uint8Array | undefined,
): KeyErrorInit | undefined {
  return asAbort(check.range(kind, context, api, start, end));
}

/** As in TiKV, the limit applies to the encoded key. A limit of 8,192 allows user keys of about 7,280 bytes. */
function tooLarge(form: RejectionForm, key: Uint8Array, limit: number): string | undefined {
  const size = encodedBytesLength(key.length);
  return size > limit ? keyTooLarge(form, size, limit) : undefined;
}

export function checkKeySizes(keys: readonly Uint8Array[], limit: number): KeyErrorInit | undefined {
  for (let i = 0; i < keys.length; i++) {
    const text = tooLarge('abort', keys[i] as Uint8Array, limit);
    if (text !== undefined) return abort(text);
  }
  return undefined;
}
