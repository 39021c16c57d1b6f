/**
 * Describes a command on the wire: its method, its field in BatchCommands, and its handler. The unary and batch
 * services both dispatch through these descriptions.
 */

import type { Logger } from '@tessera/base';
import { REQUEST_FAILED } from '@tessera/codec/error-texts';
import type { Method, Writer } from '@tessera/proto';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { RawChecksumResponse, UnsafeDestroyRangeResponse } from '@tessera/proto/kvrpcpb';
import { QUERY_KINDS, type QueryKind } from '@tessera/raftstore';
import type { FlowControlledKv, RawStorage, Reply, ResourceControl, TxnStorage } from '@tessera/storage';
import type { PushDown } from '../coprocessor/push-down.ts';
import type { IngestionRecorder } from '../history/ingestion-recorder.ts';
import type { RangeDeleter } from '../history/range-deleter.ts';
import { REQUEST_TYPES, type RequestType } from '../metrics/request-metrics.ts';
import { type CommandKind, denial } from './denial.ts';
import { diskFullRule } from './disk-full.ts';
import type { ExecDetails } from './exec-details.ts';

/** Every request carries a context. */
export interface ContextRequest {
  readonly context: kvrpcpb.Context | undefined;
}

/** The fields in which requests have their keys and values. */
interface Payload {
  readonly value?: Uint8Array;
  readonly keys?: readonly Uint8Array[];
  readonly pairs?: readonly kvrpcpb.KvPair[];
  readonly mutations?: readonly unknown[];
  readonly writes?: readonly unknown[];
}

/** Returns the number of keys that a request lists, and at least 1. */
export function keyCountOf(request: object): number {
  const { keys, mutations, pairs, writes } = request as Payload;
  return (keys ?? mutations ?? pairs ?? writes)?.length || 1;
}

/** Returns the size of the keys and values in a raw write. Transactional commands report their own written bytes. */
export function rawBytesOf(request: object): number {
  const payload = request as Payload;
  if (payload.value !== undefined) return payload.value.length;
  let bytes = 0;
  for (const key of payload.keys ?? []) bytes += key.length;
  for (const { key, value } of payload.pairs ?? []) bytes += key.length + value.length;
  return bytes;
}

/** The components that execute commands. */
export interface Storages {
  readonly storage: RawStorage;
  readonly txn: TxnStorage;
  /** The flow control layer that both storages write through. */
  readonly flow: FlowControlledKv;
  readonly resources: ResourceControl;
  /** Coprocessor requests run as reads of `txn`. */
  readonly coprocessor: PushDown;
  /** A rate-limited log for failures that requests cause. */
  readonly requestLog: Logger;
}

export interface CommandTargets extends Storages {
  /** Runs the range deletions of `storage` and `txn`, and records them in PD. */
  readonly ranges: RangeDeleter;
  readonly ingestions: IngestionRecorder;
}

export interface Command {
  /** The method name in the protocol, such as `KvGet`. */
  readonly name: string;
  /** The index in `REQUEST_TYPES`, for metrics. */
  readonly type: number;
  /** The index in `QUERY_KINDS` under which PD counts the command, or -1 if it is not counted. */
  readonly query: number;
  readonly method: Method<ContextRequest, never, object, object>;
  readonly response: { write(message: object, writer: Writer): void };
  /** Whether the command reads each of its `keys`, and counts as one request per key. */
  readonly readsKeys: boolean;
  /** Whether the command belongs to the raw API. */
  readonly isRaw: boolean;
  readonly isRawWrite: boolean;
  /** Whether the command is read-only. */
  readonly reads: boolean;
  /** Whether the command can run again if its response does not fit into memory. */
  readonly isRepeatable: boolean;
  /** Returns the size of the values in a response, if the command does not reserve memory as it builds it. */
  readonly valueBytes: ((response: object) => number) | undefined;
  /** False if the command releases locks that other requests wait for. Resource control never queues such a command. */
  readonly mayWait: boolean;
  /** Builds the response of a write that the write fence rejects. It is undefined if the command always passes. */
  readonly fenced: ((reason: string) => object) | undefined;
  /** The execution details of the response, or undefined if it has none. */
  readonly details: ExecDetails | undefined;
  run(storages: CommandTargets, request: ContextRequest, reply: Reply<object>): void;
}

/** A command of BatchCommands. `tag` is the tag of its response in the oneof. */
export interface BatchCommand extends Command {
  readonly tag: number;
}

/** The query kind under which each request type is reported to PD. */
const QUERIES: Partial<Record<RequestType, QueryKind>> = {
  raw_get: 'get',
  raw_batch_get: 'get',
  raw_get_key_ttl: 'get',
  raw_scan: 'scan',
  raw_batch_scan: 'scan',
  raw_checksum: 'scan',
  raw_put: 'put',
  raw_batch_put: 'put',
  raw_compare_and_swap: 'put',
  raw_atomic: 'put',
  raw_delete: 'delete',
  raw_batch_delete: 'delete',
  raw_delete_range: 'deleteRange',
  kv_get: 'get',
  kv_batch_get: 'get',
  kv_buffer_batch_get: 'get',
  kv_scan: 'scan',
  kv_scan_lock: 'scan',
  scan_range_locks: 'scan',
  check_reads: 'scan',
  kv_prewrite: 'prewrite',
  kv_flush: 'prewrite',
  kv_pessimistic_lock: 'acquirePessimisticLock',
  kv_commit: 'commit',
  kv_cleanup: 'rollback',
  kv_batch_rollback: 'rollback',
  kv_pessimistic_rollback: 'rollback',
  kv_delete_range: 'deleteRange',
  coprocessor: 'coprocessor',
  coprocessor_stream: 'coprocessor',
};

const RAW_WRITES: ReadonlySet<RequestType> = new Set([
  'raw_put',
  'raw_batch_put',
  'raw_delete',
  'raw_batch_delete',
  'raw_compare_and_swap',
  'raw_atomic',
]);

const READS: ReadonlySet<QueryKind | undefined> = new Set(['get', 'scan', 'coprocessor']);

const ENDS_LOCKS: ReadonlySet<RequestType> = new Set([
  'kv_commit',
  'kv_cleanup',
  'kv_batch_rollback',
  'kv_pessimistic_rollback',
  'kv_txn_heart_beat',
  'kv_check_txn_status',
  'kv_check_secondary_locks',
  'kv_resolve_lock',
  'fence_range',
]);

/** A fence lets transactions finish or roll back, but not begin to write or stay alive. */
const FENCED_KINDS: Partial<Record<RequestType, CommandKind>> = {
  kv_prewrite: 'prewrite',
  kv_flush: 'flush',
  kv_pessimistic_lock: 'pessimisticLock',
  kv_txn_heart_beat: 'txnHeartBeat',
  kv_delete_range: 'deleteRange',
  unsafe_destroy_range: 'deleteRange',
  raw_delete_range: 'rawDeleteRange',
  kv_prepare_flashback_to_version: 'prepareFlashbackToVersion',
  kv_flashback_to_version: 'flashbackToVersion',
};

const bytesOfValue = ({ value }: { readonly value?: Uint8Array | undefined }): number => value?.length ?? 0;

/** The commands that respond with stored values, other than those that reserve their responses as they build them. */
const VALUE_BYTES: Partial<Record<RequestType, (response: never) => number>> = {
  raw_get: bytesOfValue,
  kv_get: bytesOfValue,
  // The previous value of a successful swap was part of the request.
  raw_compare_and_swap: ({ succeed, previousValue }: kvrpcpb.RawCASResponseInit) =>
    succeed === true ? 0 : (previousValue?.length ?? 0),
};

/** The commands other than reads that have changed nothing when they find no memory for their response. */
const REPEATABLE: ReadonlySet<RequestType> = new Set([
  'raw_compare_and_swap',
  'kv_pessimistic_lock',
  'mvcc_get_by_key',
  'mvcc_get_by_start_ts',
]);

const BATCH_GETS: ReadonlySet<RequestType> = new Set(['raw_batch_get', 'kv_batch_get', 'kv_buffer_batch_get']);

/** The field `exec_details_v2` of the responses in which TiKV fills it. */
const DETAILS: Partial<Record<RequestType, number>> = {
  coprocessor: 11,
  coprocessor_stream: 11,
  kv_get: 6,
  kv_batch_get: 4,
  kv_buffer_batch_get: 4,
  kv_prewrite: 5,
  kv_commit: 4,
  kv_pessimistic_lock: 7,
  kv_pessimistic_rollback: 3,
  kv_batch_rollback: 3,
  kv_txn_heart_beat: 4,
  kv_check_txn_status: 7,
  kv_check_secondary_locks: 5,
  kv_scan_lock: 4,
  kv_resolve_lock: 3,
};

/**
 * UnsafeDestroyRange addresses a store, not a region, so client-go and TiDB read only its `error`. A rejection by any
 * layer must appear there, or they would take the range as deleted.
 */
const DESTROY_RANGE_RESPONSE: Command['response'] = {
  write({ regionError, error }: kvrpcpb.UnsafeDestroyRangeResponseInit, writer: Writer): void {
    const rejection = regionError && (regionError.message || 'the store rejected the request');
    UnsafeDestroyRangeResponse.write({ regionError, error: error || rejection }, writer);
  },
};

/**
 * client-go does not read the `error` of RawChecksum, and would take a failed region as empty. It does not retry this
 * region error, and shows its message.
 */
const CHECKSUM_RESPONSE: Command['response'] = {
  write(response: kvrpcpb.RawChecksumResponseInit, writer: Writer): void {
    const regionError = response.error
      ? { message: `${REQUEST_FAILED.text}${response.error}`, raftEntryTooLarge: {} }
      : undefined;
    RawChecksumResponse.write(regionError === undefined ? response : { ...response, regionError }, writer);
  },
};

const RESPONSES: Partial<Record<RequestType, Command['response']>> = {
  unsafe_destroy_range: DESTROY_RANGE_RESPONSE,
  raw_checksum: CHECKSUM_RESPONSE,
};

export function command<Q extends ContextRequest, QI, R, RI extends object>(
  type: RequestType,
  method: Method<Q, QI, R, RI>,
  run: (storages: CommandTargets, request: Q, reply: Reply<RI>) => void,
): Command {
  const kind = QUERIES[type];
  const query = kind === undefined ? -1 : QUERY_KINDS.indexOf(kind);
  const field = DETAILS[type] ?? 0;
  const details =
    field === 0
      ? undefined
      : { tag: (field << 3) | 2, reads: kind === 'get' || kind === 'coprocessor', isPointGet: type === 'kv_get' };
  const rule = diskFullRule(type);
  const runWithRule = (storages: CommandTargets, request: Q, reply: Reply<RI>): void => {
    rule?.(request);
    run(storages, request, reply);
  };
  const fencedKind = RAW_WRITES.has(type) ? 'rawPut' : FENCED_KINDS[type];
  const parts = {
    fenced: fencedKind && ((reason: string): object => denial(fencedKind, reason)),
    readsKeys: BATCH_GETS.has(type),
    isRaw: type.startsWith('raw_'),
    isRawWrite: RAW_WRITES.has(type),
    reads: READS.has(kind),
    isRepeatable: READS.has(kind) || REPEATABLE.has(type),
    valueBytes: VALUE_BYTES[type],
    mayWait: !ENDS_LOCKS.has(type),
    name: method.path.slice(method.path.lastIndexOf('/') + 1),
    type: REQUEST_TYPES.indexOf(type),
    query,
    method,
    response: RESPONSES[type] ?? method.response,
    details,
    run: rule === undefined ? run : runWithRule,
  };
  // The command list mixes message types. The signature of this function has checked the types of each entry.
  return parts as unknown as Command;
}

/** `field` is the number of the response in BatchCommandsResponse.Response. */
export function inBatch(of: Command, field: number): BatchCommand {
  return { ...of, tag: (field << 3) | 2 };
}
