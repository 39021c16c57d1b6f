/** The budget of the request messages of each method of a store. */
import { DEFAULT_BUDGET, type RequestBudget } from '@tessera/grpc';
import { ImportSST } from '@tessera/proto/import_sstpb';
import { Tessera } from '@tessera/proto/tesserapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { MIB } from '../../config/item-kinds.ts';
import { splitBatch } from './batch-splitting.ts';

/** Methods whose requests carry values, SST files or raft entries. */
const DATA_METHODS = [
  Tikv.RawPut,
  Tikv.RawBatchPut,
  Tikv.RawCompareAndSwap,
  Tessera.RawAtomic,
  Tikv.KvPrewrite,
  Tikv.KvFlush,
  ImportSST.Upload,
  ImportSST.Write,
  ImportSST.RawWrite,
];
const RAFT_METHODS = [Tikv.Raft, Tikv.BatchRaft];

/** Requests that carry keys, ranges and plans, but no values. */
const KEYS_BUDGET: RequestBudget = { ...DEFAULT_BUDGET, messageBytes: 64 * MIB };

/** A rejected raft message would be sent again and again, so raft gets all that the transport allows. */
const RAFT_BUDGET: RequestBudget = { ...DEFAULT_BUDGET, decompressedBytes: DEFAULT_BUDGET.messageBytes };

/** A compressed chunk reserves memory for its largest possible size. Tessera and TiKV send chunks of 1 MiB. */
const SNAPSHOT_BUDGET: RequestBudget = { ...DEFAULT_BUDGET, decompressedBytes: 4 * MIB };

/** `entryBytesMax` is `raftstore.raft-entry-max-size`: a write that fits into a raft entry is within the budget. */
export function requestBudgets(entryBytesMax: number): (path: string) => RequestBudget | undefined {
  const dataBudget: RequestBudget = {
    messageBytes: DEFAULT_BUDGET.messageBytes,
    decompressedBytes: Math.max(DEFAULT_BUDGET.decompressedBytes, 2 * entryBytesMax),
    elements: Math.max(DEFAULT_BUDGET.elements, Math.floor(entryBytesMax / 8)),
  };
  const budgets = new Map<string, RequestBudget>([
    ...DATA_METHODS.map(({ path }) => [path, dataBudget] as const),
    ...RAFT_METHODS.map(({ path }) => [path, { ...RAFT_BUDGET, isUrgent: true }] as const),
    [Tikv.BatchCommands.path, { ...dataBudget, split: splitBatch }],
    [Tikv.Snapshot.path, SNAPSHOT_BUDGET],
  ]);
  // The server has its own budget for health checks.
  return (path) => budgets.get(path) ?? (path.startsWith('/grpc.health.') ? undefined : KEYS_BUDGET);
}
