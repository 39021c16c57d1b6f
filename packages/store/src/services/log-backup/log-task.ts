/**
 * Log backup tasks as they are stored in PD, where BR, TiKV and TiDB expect them (`metadata/keys.rs` of TiKV's
 * backup-stream component):
 *
 *   /tidb/br-stream/info/TASK                        backup.StreamBackupTaskInfo
 *   /tidb/br-stream/ranges/TASK/START                the end of a range; both are encoded keys
 *   /tidb/br-stream/pause/TASK                       nothing is logged while this key exists
 *   /tidb/br-stream/checkpoint/TASK/central_global   u64, big-endian: the log is complete up to this timestamp
 *   /tidb/br-stream/storage-checkpoint/TASK/STORE    u64: the checkpoint in the storage, which `br log status` shows
 *   /tidb/br-stream/last-error/TASK/STORE            backup.StreamBackupError
 */

import { equalBytes, fromLatin1, ignoreFault, latin1, prefixEnd, rangesOverlap } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { PdClient } from '@tessera/pd-client';
import {
  changeLogTask,
  checkpointsOf,
  LOG_FORKED,
  LOG_GAP,
  type LogTaskIdentity,
  logKey,
  putLogKey,
} from '@tessera/pd-client/log-task-keys';
import { StreamBackupError, StreamBackupTaskInfo } from '@tessera/proto/backup';
import { KV } from '@tessera/proto/etcdserverpb';
import type { Region } from '@tessera/proto/metapb';

export interface LogTask extends LogTaskIdentity {
  readonly info: StreamBackupTaskInfo;
  readonly ranges: readonly { readonly startKey: Uint8Array; readonly endKey: Uint8Array }[];
  readonly paused: boolean;
  /** Whether a store has reported that the log is on another timeline. */
  readonly hasForked: boolean;
  /** Whether a store has reported that GC has removed changes after the checkpoint. */
  readonly hasGap: boolean;
  /** Every commit up to this timestamp is in the task's storage. */
  readonly checkpoint: bigint;
  /** The checkpoint that a store has last saved in the storage. It lags behind if TiDB advances `checkpoint`. */
  readonly storedTs: bigint | undefined;
}

interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: number;
}

/** Parses all entries under the prefix, and returns the tasks sorted by name. */
export function tasksOf(pairs: readonly Pair[]): LogTask[] {
  const byKey = new Map(pairs.map(({ key, value }) => [latin1(key).slice(PD_KEYS.logBackup.length), value.slice()]));
  const tasks: LogTask[] = [];
  for (const { key: infoKey, value, createRevision: id } of pairs) {
    const path = latin1(infoKey).slice(PD_KEYS.logBackup.length);
    if (!path.startsWith('info/')) continue;
    const name = path.slice('info/'.length);
    const info = StreamBackupTaskInfo.decode(value.slice());
    const ranges: LogTask['ranges'][number][] = [];
    const prefix = `ranges/${name}/`;
    for (const [key, endKey] of byKey) {
      if (key.startsWith(prefix)) ranges.push({ startKey: fromLatin1(key.slice(prefix.length)), endKey });
    }
    const { flushedTs, storedTs } = checkpointsOf(byKey, name, info.startTs);
    const errorCodes = [...byKey].flatMap(([key, bytes]) =>
      key.startsWith(`last-error/${name}/`) ? StreamBackupError.decode(bytes).errorCode : [],
    );
    tasks.push({
      id,
      name,
      info,
      ranges,
      paused: byKey.has(`pause/${name}`),
      hasForked: errorCodes.includes(LOG_FORKED),
      hasGap: errorCodes.includes(LOG_GAP),
      checkpoint: flushedTs,
      storedTs,
    });
  }
  return tasks.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Reads the current state of the running task from PD. A store's own copy may be late. */
export async function readTask(pd: PdClient): Promise<LogTask | undefined> {
  const key = logKey('');
  return tasksOf((await pd.callWithoutHeader(KV.Range, { key, rangeEnd: prefixEnd(key) })).kvs)[0];
}

export function saveCheckpoint(pd: PdClient, task: LogTask, storeId: number, ts: bigint): Promise<boolean> {
  const keys = [`storage-checkpoint/${task.name}/${storeId}`];
  if (ts > task.checkpoint) keys.push(`checkpoint/${task.name}/central_global`);
  return changeLogTask(
    pd,
    task,
    keys.map((key) => putLogKey(key, u64(ts))),
  );
}

/** Asks PD whether the task still runs. A store may learn late that it was replaced. */
export function isCurrent(pd: PdClient, task: LogTask): Promise<boolean> {
  return changeLogTask(pd, task, []);
}

function u64(value: bigint): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, value);
  return bytes;
}

/** Whether a range of the task overlaps the region. */
export function isWanted({ ranges }: LogTask, region: Region): boolean {
  return ranges.some((range) => rangesOverlap(range, region));
}

/** Stores an error in PD, where BR and `backup log status` read it. Resolves with whether it did. */
export async function reportLogError(
  pd: PdClient,
  task: LogTask | undefined,
  error: Pick<StreamBackupError, 'storeId' | 'errorMessage' | 'happenAt'> & { readonly errorCode?: string },
): Promise<boolean> {
  if (task === undefined) return false;
  const value = StreamBackupError.encode({
    errorCode: 'KV:LogBackup:Io',
    ...error,
    happenAt: Math.floor(error.happenAt),
  });
  const put = putLogKey(`last-error/${task.name}/${error.storeId}`, value);
  return (await changeLogTask(pd, task, [put]).catch(ignoreFault)) === true;
}

/** The definition of a task changes when it gets new credentials. */
export function isSameTask(a: LogTask | undefined, b: LogTask | undefined): boolean {
  const definitionOf = (task: LogTask | undefined): Uint8Array => StreamBackupTaskInfo.encode(task?.info ?? {});
  return a?.id === b?.id && equalBytes(definitionOf(a), definitionOf(b));
}
