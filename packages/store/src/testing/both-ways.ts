/** Sends the same request to a store as a unary call and in a batch. */
import assert from 'node:assert/strict';
import { latin1 } from '@tessera/base';
import type { GrpcClient } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import type * as errorpb from '@tessera/proto/errorpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { TestBatch } from './test-cluster.ts';

/** The transactional commands, keyed by their field name in a batch. */
const METHODS = {
  get: Tikv.KvGet,
  batchGet: Tikv.KvBatchGet,
  scan: Tikv.KvScan,
  scanLock: Tikv.KvScanLock,
  bufferBatchGet: Tikv.KvBufferBatchGet,
  prewrite: Tikv.KvPrewrite,
  flush: Tikv.KvFlush,
  commit: Tikv.KvCommit,
  cleanup: Tikv.KvCleanup,
  batchRollback: Tikv.KvBatchRollback,
  pessimisticLock: Tikv.KvPessimisticLock,
  pessimisticRollback: Tikv.KVPessimisticRollback,
  txnHeartBeat: Tikv.KvTxnHeartBeat,
  checkTxnStatus: Tikv.KvCheckTxnStatus,
  checkSecondaryLocks: Tikv.KvCheckSecondaryLocks,
  resolveLock: Tikv.KvResolveLock,
  deleteRange: Tikv.KvDeleteRange,
} as const;
export type TxnKind = keyof typeof METHODS;

/** Any response. A test reads only the fields that its command's response has. */
export type AnyResponse = Readonly<Record<string, unknown>> & {
  readonly regionError: errorpb.Error | undefined;
  readonly error: kvrpcpb.KeyError | undefined;
  readonly errors: readonly kvrpcpb.KeyError[];
  readonly pairs: readonly kvrpcpb.KvPair[];
  readonly locks: readonly kvrpcpb.LockInfo[];
};
export type AnyRequest = Readonly<Record<string, unknown>>;

/** Asserts that both responses are equal apart from their execution details, and returns the unary one. */
export async function askBothWays(client: GrpcClient, kind: TxnKind, request: AnyRequest): Promise<AnyResponse> {
  const method = METHODS[kind] as unknown as Method<unknown, AnyRequest, AnyResponse, AnyResponse>;
  const answers = await callUnaryAndBatched(client, kind, request);
  // Compare the encoded bytes, because comparing ten thousand error objects takes seconds. The max_ts limit advances
  // between the two calls.
  const [one, other] = answers.map((answer) =>
    latin1(method.response.encode({ ...answer, execDetailsV2: undefined })).replace(/(exceeds the limit )\d+/, '$1'),
  );
  assert.equal(other, one, `${kind}: a batch answers as a call does`);
  return answers[0];
}

/** Returns the response of the unary call and that of the batch. */
export async function callUnaryAndBatched(
  client: GrpcClient,
  kind: TxnKind,
  request: AnyRequest,
): Promise<[AnyResponse, AnyResponse]> {
  const method = METHODS[kind] as unknown as Method<unknown, AnyRequest, AnyResponse, AnyResponse>;
  const unary = await client.unary(method, request);
  const batch = new TestBatch(client);
  await batch.send([{ kind, value: request } as never]);
  const inBatch = batch.answers.get(1);
  batch.stream.cancel();
  assert.equal(inBatch?.kind, kind);
  return [unary, inBatch?.value as unknown as AnyResponse];
}
