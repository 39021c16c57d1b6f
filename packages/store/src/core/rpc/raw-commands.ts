/** The raw commands. */
import type { RawBatchPutRequest, RawBatchPutResponseInit } from '@tessera/proto/kvrpcpb';
import { Tessera } from '@tessera/proto/tesserapb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { Reply } from '@tessera/storage';
import { type BatchCommand, type Command, type CommandTargets, command, inBatch } from './command.ts';

function putRecords(
  { storage, ingestions }: CommandTargets,
  request: RawBatchPutRequest,
  reply: Reply<RawBatchPutResponseInit>,
): void {
  ingestions.putRecords(request, reply, (inner) => storage.batchPut(request, inner));
}

const get = command('raw_get', Tikv.RawGet, ({ storage }, request, reply) => storage.get(request, reply));
const batchGet = command('raw_batch_get', Tikv.RawBatchGet, ({ storage }, request, reply) =>
  storage.batchGet(request, reply),
);
const put = command('raw_put', Tikv.RawPut, ({ storage }, request, reply) => storage.put(request, reply));
const batchPut = command('raw_batch_put', Tikv.RawBatchPut, (targets, request, reply) =>
  request.cf === 'write' ? putRecords(targets, request, reply) : targets.storage.batchPut(request, reply),
);
const del = command('raw_delete', Tikv.RawDelete, ({ storage }, request, reply) => storage.delete(request, reply));
const batchDelete = command('raw_batch_delete', Tikv.RawBatchDelete, ({ storage }, request, reply) =>
  storage.batchDelete(request, reply),
);
const scan = command('raw_scan', Tikv.RawScan, ({ storage }, request, reply) => storage.scan(request, reply));
const batchScan = command('raw_batch_scan', Tikv.RawBatchScan, ({ storage }, request, reply) =>
  storage.batchScan(request, reply),
);
const deleteRange = command('raw_delete_range', Tikv.RawDeleteRange, ({ ranges }, request, reply) =>
  ranges.rawDeleteRange(request, reply),
);
const getKeyTtl = command('raw_get_key_ttl', Tikv.RawGetKeyTTL, ({ storage }, request, reply) =>
  storage.getKeyTtl(request, reply),
);
const compareAndSwap = command('raw_compare_and_swap', Tikv.RawCompareAndSwap, ({ storage }, request, reply) =>
  storage.compareAndSwap(request, reply),
);
const atomic = command('raw_atomic', Tessera.RawAtomic, ({ storage }, request, reply) =>
  storage.atomic(request, reply),
);
const checksum = command('raw_checksum', Tikv.RawChecksum, ({ storage }, request, reply) =>
  storage.checksum(request, reply),
);
/** This command is served by coprocessor plugins, which Tessera does not have. */
const coprocessor = command('raw_coprocessor', Tikv.RawCoprocessor, (_storages, _request, reply) =>
  reply.done({ error: 'Coprocessor plugin is disabled!' }),
);

export const RAW_COMMANDS: readonly Command[] = [
  get,
  batchGet,
  put,
  batchPut,
  del,
  batchDelete,
  scan,
  batchScan,
  deleteRange,
  getKeyTtl,
  compareAndSwap,
  atomic,
  checksum,
  coprocessor,
];

/** Keyed by the field name in the oneof. BatchCommands has no field for TTL, compare-and-swap and checksum commands. */
export const RAW_BATCH_COMMANDS: Readonly<Record<string, BatchCommand>> = {
  rawGet: inBatch(get, 13),
  rawBatchGet: inBatch(batchGet, 14),
  rawPut: inBatch(put, 15),
  rawBatchPut: inBatch(batchPut, 16),
  rawDelete: inBatch(del, 17),
  rawBatchDelete: inBatch(batchDelete, 18),
  rawScan: inBatch(scan, 19),
  rawDeleteRange: inBatch(deleteRange, 20),
  rawBatchScan: inBatch(batchScan, 21),
  rawCoprocessor: inBatch(coprocessor, 34),
};
