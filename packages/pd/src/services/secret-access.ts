/** Who may see and replace the secrets among PD's keys. `state/secrets.ts` defines them. */

import { isUserCall } from '@tessera/access/cluster';
import { latin1 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { PERMISSION_DENIED } from '@tessera/codec/error-texts';
import { GrpcError, type ServerCall, Status } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import { REDIRECTOR } from '../members/forwarding.ts';
import { mayContainSecrets } from '../state/secrets.ts';
import { keyRange } from '../state/txn.ts';

/**
 * Whether the caller is a store or a PD member, or may be one because the cluster has no users. A member forwards calls
 * with its own credentials, so a forwarded call counts as a user's.
 */
export function isFromServer(call: ServerCall): boolean {
  return !isUserCall(call) && !call.metadata.has(REDIRECTOR);
}

/** The user list reads as empty, so a tool that writes back what it has read would erase all users. */
export function checkWrittenKey(call: ServerCall, key: string): void {
  if (key !== PD_KEYS.users || isFromServer(call)) return;
  throw denied(`${PD_KEYS.users} cannot be written directly; use "tessera ctl user"`);
}

/** Comparing or sorting by value would reveal a secret bit by bit. */
export function checkRangeAccess(request: etcd.RangeRequest): void {
  if (request.sortTarget === etcd.RangeRequest_SortTarget.VALUE) checkValueUse(request, 'sorted');
}

export function checkTxnAccess(call: ServerCall, request: etcd.TxnRequest): void {
  for (const compare of request.compare) {
    if (compare.target === etcd.Compare_CompareTarget.VALUE) checkValueUse(compare, 'compared');
  }
  for (const { request: op } of [...request.success, ...request.failure]) {
    if (op?.kind === 'requestTxn') checkTxnAccess(call, op.value);
    else if (op?.kind === 'requestRange') checkRangeAccess(op.value);
    else if (op?.kind === 'requestPut') checkWrittenKey(call, latin1(op.value.key));
  }
}

function checkValueUse(
  { key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array },
  use: string,
): void {
  if (!mayContainSecrets(keyRange(key, rangeEnd))) return;
  throw denied(
    `the range includes the user list or log backup tasks, which cannot be ${use} by value; narrow the range`,
  );
}

function denied(reason: string): GrpcError {
  return new GrpcError(Status.PERMISSION_DENIED, `${PERMISSION_DENIED.text}${reason}`);
}
