/** KvDeleteRange: deletes all versions in `[start, end)`. As in TiKV it ignores locks, so our client holds a range fence. */
import { compareBytes } from '@tessera/base';
import { txnDataKey } from '@tessera/codec';
import { CF, WriteBatch } from '@tessera/engine';
import type { StorageApi } from '../common/api-check.ts';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { deadlineExceeded } from '../common/region-errors.ts';
import type { Reply } from '../common/reply.ts';
import { isLate, type RegionErrorResponse } from '../read-pool/driver.ts';
import { beginChange } from './fence-commands.ts';
import { deleteRangeRejection } from './txn-command.ts';
import type { TxnScheduler } from './txn-scheduler.ts';

export function deleteRange(
  scheduler: TxnScheduler,
  api: StorageApi,
  request: kvrpcpb.DeleteRangeRequest,
  reply: Reply<kvrpcpb.DeleteRangeResponseInit | RegionErrorResponse>,
): void {
  const { kv, clock, maxKeySizeBytes } = scheduler.options;
  const { context = EMPTY_CONTEXT, startKey, endKey, notifyOnly } = request;
  const error = deleteRangeRejection(request, api, maxKeySizeBytes);
  if (error !== undefined) {
    reply.done({ error });
  } else if (isLate(context, reply.receivedMs, clock)) {
    reply.done({ regionError: deadlineExceeded() });
  } else if (compareBytes(startKey, endKey) >= 0) {
    const bounds = `start_key: [${startKey.join(', ')}], end_key: [${endKey.join(', ')}]`;
    reply.done({ regionError: { message: `invalid delete range command, ${bounds}` } });
  } else {
    const batch = new WriteBatch(256);
    if (!notifyOnly) {
      const [start, end] = [txnDataKey(startKey), txnDataKey(endKey)];
      for (const cf of [CF.default, CF.lock, CF.write] as const) batch.deleteRange(cf, start, end);
    }
    const write = (regionError?: RegionError): void => {
      if (regionError !== undefined) reply.done({ regionError });
      else kv.write(context, batch, { written: (failure) => reply.done({ regionError: failure }) });
    };
    if (context.rangeFence === undefined) write();
    else void beginChange(scheduler, context).then(write);
  }
}
