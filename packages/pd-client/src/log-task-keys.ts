/** The keys of a log backup task, which commands and stores change with etcd transactions that every PD serves. */

import { fromLatin1 } from '@tessera/base';
import { laterTs, PD_KEYS } from '@tessera/codec';
import { Compare_CompareTarget, type CompareInit, KV, type RequestOpInit } from '@tessera/proto/etcdserverpb';
import type { PdClient } from './pd-client.ts';

/** The name of the log backup that belongs to the schedule. */
export const SCHEDULE_TASK = 'schedule';

/** The error code with which a store reports that the log is on another timeline than the cluster. */
export const LOG_FORKED = 'KV:LogBackup:Forked';

/** The error code with which a store reports that GC has removed changes which the log did not have yet. */
export const LOG_GAP = 'KV:LogBackup:Gap';

/** The ID of a task is the revision at which PD created it. Unlike the name, it is never used again. */
export interface LogTaskIdentity {
  readonly name: string;
  /** 0 stands for the absence of a task with this name. */
  readonly id: number;
}

/** Applies the changes if the condition holds. After a lost response, the retry sees the first attempt's effect. */
export async function changeIf(
  pd: PdClient,
  condition: CompareInit,
  success: readonly RequestOpInit[],
): Promise<boolean> {
  return (await pd.callWithoutHeader(KV.Txn, { compare: [condition], success })).succeeded;
}

/** Applies the changes unless the task has been stopped or replaced. Returns whether it did. */
export function changeLogTask(
  pd: PdClient,
  task: LogTaskIdentity,
  changes: readonly RequestOpInit[],
): Promise<boolean> {
  const targetUnion = { kind: 'createRevision', value: task.id } as const;
  return changeIf(pd, { key: logKey(`info/${task.name}`), target: Compare_CompareTarget.CREATE, targetUnion }, changes);
}

export function logKey(path: string): Uint8Array {
  return fromLatin1(PD_KEYS.logBackup + path);
}

export function putLogKey(path: string, value: Uint8Array): RequestOpInit {
  return { request: { kind: 'requestPut', value: { key: logKey(path), value } } };
}

/** Marks the times after `afterTs` as uncertain, until the backup schedule has accounted for a range deletion. */
export function uncertainTimesRecord(afterTs: bigint, endTs: bigint): { readonly key: Uint8Array } {
  return { key: fromLatin1(`${PD_KEYS.uncertainTimes}${afterTs}-${endTs}`) };
}

/**
 * Returns the checkpoints of a task from its keys, whose paths are relative to the prefix of log backups.
 *
 * All regions have flushed up to `flushedTs`, which TiDB advances too. Only a store advances `storedTs`, after it has
 * written the checkpoint and the records that a restore needs to the storage. It is undefined until a store has done so.
 */
export function checkpointsOf(
  values: Iterable<readonly [path: string, value: Uint8Array]>,
  name: string,
  startTs: bigint,
): { readonly flushedTs: bigint; readonly storedTs: bigint | undefined } {
  let flushedTs = startTs;
  let storedTs: bigint | undefined;
  for (const [path, value] of values) {
    if (value.length !== 8) continue;
    const ts = Buffer.from(value).readBigUInt64BE();
    if (path === `checkpoint/${name}/central_global`) flushedTs = laterTs(flushedTs, ts);
    else if (path.startsWith(`storage-checkpoint/${name}/`)) storedTs = laterTs(storedTs ?? startTs, ts);
  }
  return { flushedTs, storedTs };
}
