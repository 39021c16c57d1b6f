/**
 * Log backup tasks as they are stored in PD, where BR, TiKV and TiDB expect them (`metadata/keys.rs` of TiKV's
 * backup-stream component):
 *
 *   /tidb/br-stream/info/TASK                        backup.StreamBackupTaskInfo
 *   /tidb/br-stream/ranges/TASK/START                the end of a range; both are encoded keys
 *   /tidb/br-stream/pause/TASK                       nothing is logged while this key exists
 *   /tidb/br-stream/checkpoint/TASK/central_global   u64, big-endian: the log is complete up to this timestamp
 *   /tidb/br-stream/last-error/TASK/STORE            backup.StreamBackupError
 */
import { equalBytes, fromLatin1, ignoreFault, latin1, rangesOverlap, utf8 } from '@tessera/base';
import type { PdClient } from '@tessera/pd-client';
import { LOG_PREFIX } from '@tessera/pd-client/backup-status';
import { StreamBackupError, StreamBackupTaskInfo } from '@tessera/proto/backup';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import type { Region } from '@tessera/proto/metapb';

export interface LogTask {
  readonly name: string;
  readonly info: StreamBackupTaskInfo;
  readonly ranges: readonly { readonly startKey: Uint8Array; readonly endKey: Uint8Array }[];
  readonly paused: boolean;
  /** Every commit up to this timestamp is in the task's storage. */
  readonly checkpoint: bigint;
}

interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Parses all entries under the prefix, and returns the tasks sorted by name. */
export function tasksOf(pairs: readonly Pair[]): LogTask[] {
  const byKey = new Map(pairs.map(({ key, value }) => [latin1(key).slice(LOG_PREFIX.length), value.slice()]));
  const tasks: LogTask[] = [];
  for (const [path, value] of byKey) {
    if (!path.startsWith('info/')) continue;
    const name = path.slice('info/'.length);
    const info = StreamBackupTaskInfo.decode(value);
    const ranges: LogTask['ranges'][number][] = [];
    const prefix = `ranges/${name}/`;
    for (const [key, endKey] of byKey) {
      if (key.startsWith(prefix)) ranges.push({ startKey: fromLatin1(key.slice(prefix.length)), endKey });
    }
    const known = byKey.get(`checkpoint/${name}/central_global`);
    const checkpoint = known?.length === 8 ? new DataView(known.slice().buffer).getBigUint64(0) : 0n;
    tasks.push({
      name,
      info,
      ranges,
      paused: byKey.has(`pause/${name}`),
      checkpoint: checkpoint > info.startTs ? checkpoint : info.startTs,
    });
  }
  return tasks.sort((a, b) => (a.name < b.name ? -1 : 1));
}

export function checkpointKey(task: string): string {
  return `${LOG_PREFIX}checkpoint/${task}/central_global`;
}

function errorKey(task: string, storeId: number): string {
  return `${LOG_PREFIX}last-error/${task}/${storeId}`;
}

export function u64(value: bigint, littleEndian = false): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, value, littleEndian);
  return bytes;
}

/** Whether a range of the task overlaps the region. */
export function isWanted({ ranges }: LogTask, region: Region): boolean {
  return ranges.some((range) => rangesOverlap(range, region));
}

/** Stores an error in PD, where BR and `backup log status` read it. Never rejects. */
export async function reportLogError(
  pd: PdClient,
  task: string,
  storeId: number,
  errorMessage: string,
  wallMs: number,
): Promise<void> {
  const happenAt = Math.floor(wallMs);
  const value = StreamBackupError.encode({ happenAt, errorCode: 'KV:LogBackup:Io', errorMessage, storeId });
  await pd.call(MetaStorage.Put, { key: utf8(errorKey(task, storeId)), value }).catch(ignoreFault);
}

/** The name does not identify a task, because a task can be restarted under the same name in another storage. */
export function isSameTask(a: LogTask | undefined, b: LogTask | undefined): boolean {
  const definitionOf = (task: LogTask | undefined): Uint8Array => StreamBackupTaskInfo.encode(task?.info ?? {});
  return a?.name === b?.name && equalBytes(definitionOf(a), definitionOf(b));
}
