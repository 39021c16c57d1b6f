/**
 * Starts, stops and reports log backups. A task is a few keys in PD, in the layout of BR (`br/pkg/streamhelper`). The
 * stores watch these keys and do the work (`packages/store/src/services/log-backup`).
 */

import { ALL_KEYS, EMPTY_BYTES, fromUtf8, ignoreFault, latin1, nameHint, prefixEnd, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf, portsOf } from '@tessera/client/extension';
import { composeTimestamp, encodeBytes, highestSafePoint, PD_KEYS, physicalMsOf, TS_MAX } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { secretsOf } from '@tessera/external-storage';
import { HistoryRecords } from '@tessera/history';
import { gcSafePoints, logTaskHold } from '@tessera/pd-client';
import {
  changeIf,
  changeLogTask,
  type LogTaskIdentity,
  logKey,
  putLogKey,
  SCHEDULE_TASK,
} from '@tessera/pd-client/log-task-keys';
import { CompressionType, StreamBackupTaskInfo } from '@tessera/proto/backup';
import { Compare_CompareTarget, type CompareInit, type RequestOpInit } from '@tessera/proto/etcdserverpb';
import { LogBackup } from '@tessera/proto/logbackup';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';
import { type DataSet, readInventory } from '../common/inventory.ts';
import { findOmittedKeys, warnOfOmitted } from '../common/omitted-keys.ts';
import { checkApiVersion } from '../common/raw-api.ts';
import type { Location } from '../format/chain.ts';
import { LOCK_FILE, LOCK_TEXT, META_FILE, writeMeta } from '../format/manifest.ts';
import {
  BACKUP_PREFIXES,
  type BackupKeys,
  type BackupStatus,
  backupStatusOf,
  type LogTaskState,
  logTasksOf,
} from '../schedule/status.ts';
import { checkPermissions } from './check-permissions.ts';

/** How long GC keeps the versions that the log needs while no store reports progress. */
const SAFE_POINT_SECONDS = 24n * 3600n;
/** A key after all others. TiKV does not accept an unbounded end in a task's range. */
const LAST_KEY: Uint8Array = new Uint8Array(32).fill(0xff);
const FLUSH_TIMEOUT_MS = 120_000;
const WAIT_MS = 500;
const WAITS_MAX = 240;
/** Holds the start timestamp of the command that is starting a log, so that only one of them writes anything. */
const STARTING_KEY: Uint8Array = utf8(PD_KEYS.logBackupStart);
/** A start that has not finished after this time (one minute) counts as interrupted. */
const START_DURATION = composeTimestamp(60_000, 0);

type RunningTask = LogTaskState & LogTaskIdentity;

export interface StartLogOptions extends Location {
  readonly name: string;
  /** In API V2, log the whole cluster instead of only the keyspace of the client. */
  readonly allKeyspaces?: boolean | undefined;
}

/** A path that ends with a slash removes all keys with that prefix. */
function remove(path: string): RequestOpInit {
  const key = logKey(path);
  return {
    request: {
      kind: 'requestDeleteRange',
      value: { key, rangeEnd: path.endsWith('/') ? prefixEnd(key) : EMPTY_BYTES },
    },
  };
}

/** Removes everything of a task except its definition. */
function removeState(name: string): RequestOpInit[] {
  const kinds = ['ranges', 'checkpoint', 'storage-checkpoint', 'last-error'];
  return [...kinds.map((kind) => remove(`${kind}/${name}/`)), remove(`pause/${name}`)];
}

/** Returns the ID of the task, or 0 if there is none. */
async function taskId({ pd }: Client, name: string): Promise<number> {
  return (await pd.call(MetaStorage.Get, { key: logKey(`info/${name}`) })).kvs[0]?.createRevision ?? 0;
}

export async function readBackupKeys({ pd }: Client): Promise<BackupKeys> {
  const keys = new Map<string, Uint8Array>();
  for (const prefix of BACKUP_PREFIXES.map(utf8)) {
    const { kvs } = await pd.call(MetaStorage.Get, { key: prefix, rangeEnd: prefixEnd(prefix) });
    for (const { key, value } of kvs) keys.set(latin1(key), value.slice());
  }
  return keys;
}

export async function logTasks(client: Client): Promise<LogTaskState[]> {
  return logTasksOf(await readBackupKeys(client));
}

export async function backupStatus(client: Client): Promise<BackupStatus> {
  return backupStatusOf(await readBackupKeys(client), physicalMsOf(await client.pd.getTimestamp()));
}

/** Returns the definition of a task. PD removes its secrets unless the client is a server, or there are no users. */
export async function readLogTask(client: Client, name: string): Promise<StreamBackupTaskInfo | undefined> {
  const value = (await readBackupKeys(client)).get(`${PD_KEYS.logBackup}info/${name}`);
  return value && StreamBackupTaskInfo.decode(value);
}

async function taskNamed(client: Client, name: string | undefined): Promise<RunningTask> {
  const tasks = await logTasks(client);
  const task = name === undefined ? tasks[0] : tasks.find((one) => one.name === name);
  const id = task === undefined ? 0 : await taskId(client, task.name);
  if (task !== undefined && id !== 0) return { ...task, id };
  const running = tasks.filter((one) => one !== task).map((one) => one.name);
  throw new BackupError(
    'Backup:Refused',
    name === undefined
      ? 'no log backup is running'
      : `there is no log backup "${name}"; ${nameHint(name, running, 'log backups')}`,
  );
}

/** The log covers every change after the returned timestamp. */
export async function startLog(
  client: Client,
  options: StartLogOptions,
): Promise<{ readonly startTs: bigint; readonly warnings: readonly string[] }> {
  const { name } = options;
  if (!/^[\w.-]{1,100}$/.test(name))
    throw new BackupError(
      'Backup:Refused',
      `"${name}" is not a valid task name: use up to 100 letters, digits, "-", "_" and "."`,
    );
  const startTs = await client.pd.getTimestamp();
  const isClaimed = await claimStart(client, startTs);
  const release = { request: { kind: 'requestDeleteRange', value: { key: STARTING_KEY } } } as const;
  try {
    const { keys, warnings } = await prepareLog(client, options, startTs);
    await changeIf(client.pd, isClaimed, [...keys, release]);
    if ((await readLogTask(client, name))?.startTs === startTs) return { startTs, warnings };
    throw new BackupError('Backup:Refused', 'another command has started a log backup meanwhile');
  } catch (error) {
    await changeIf(client.pd, isClaimed, [release]).catch(ignoreFault);
    throw error;
  }
}

/** Takes the exclusive right to start a log. Returns the condition that this command still has it. */
async function claimStart({ pd }: Client, startTs: bigint): Promise<CompareInit> {
  const key = STARTING_KEY;
  const read = async () => (await pd.call(MetaStorage.Get, { key })).kvs[0];
  const isAt = (value: number): CompareInit => ({
    key,
    target: Compare_CompareTarget.MOD,
    targetUnion: { kind: 'modRevision', value },
  });
  const other = await read();
  if (other === undefined || BigInt(fromUtf8(other.value)) + START_DURATION < startTs) {
    const claim = { request: { kind: 'requestPut', value: { key, value: utf8(`${startTs}`) } } } as const;
    await changeIf(pd, isAt(other?.modRevision ?? 0), [claim]);
    const own = await read();
    if (own !== undefined && fromUtf8(own.value) === `${startTs}`) return isAt(own.modRevision);
  }
  const text = 'another command is starting a log backup, and a cluster has one log backup at a time';
  throw new BackupError('Backup:Refused', `${text}. If that command was interrupted, try again in a minute`);
}

/** Holds GC and writes the manifest. Returns the keys that start the task. */
async function prepareLog(
  client: Client,
  options: StartLogOptions,
  startTs: bigint,
): Promise<{ readonly keys: RequestOpInit[]; readonly warnings: readonly string[] }> {
  const { name, storage } = options;
  const [running] = await logTasks(client);
  if (running !== undefined)
    throw new BackupError(
      'Backup:Refused',
      `the log backup "${running.name}" is already running: a cluster has one log backup at a time`,
    );
  if ((await storage.exists(META_FILE)) || (await storage.exists(LOCK_FILE))) {
    throw new BackupError('Backup:Refused', `${storage.url} already contains a backup: choose another destination`);
  }
  const layout = keyLayoutOf(client);
  const isV2 = (await checkApiVersion(client)) === 2;
  const isWhole = options.allKeyspaces === true || layout.keyspaceId === undefined;
  // Raw keys have versions only in API V2.
  const isCovered = ({ isRaw, keyspace }: DataSet): boolean =>
    isV2 ? isWhole || keyspace?.id === layout.keyspaceId : !isRaw;
  const omitted = await findOmittedKeys(client, await readInventory(client), isCovered);
  await logTaskHold(client.pd, name).setEverywhere(startTs, SAFE_POINT_SECONDS, isV2);
  const apiVersion = isV2 ? 2 : 0;
  const ranges = isWhole ? [ALL_KEYS] : [layout.range(true), layout.range(false)];
  const meta = { clusterId: client.clusterId, clusterVersion: '"8.5.0"', apiVersion, startVersion: startTs };
  await storage.write(LOCK_FILE, LOCK_TEXT);
  // As in BR, the manifest of a log is never encrypted. It describes the log and contains no user data.
  await writeMeta(storage, META_FILE, { ...meta, rawRanges: ranges }, undefined, portsOf(client).random);
  const ofPermissions = await checkPermissions(storage, name === SCHEDULE_TASK);
  const ofRanges = ranges.map(({ startKey, endKey }) => {
    const start = startKey.length === 0 ? startKey : encodeBytes(startKey);
    return putLogKey(`ranges/${name}/${latin1(start)}`, endKey.length === 0 ? LAST_KEY : encodeBytes(endKey));
  });
  const spots = (await new HistoryRecords(client.pd).blindSpots(startTs)).filter(({ kind }) => kind === 'fork');
  const ofForks = spots.map(({ text }) => `stop this log before you restore a cold copy, because ${text}`);
  // BR leaves keys behind if it is interrupted. A transaction must not both delete and put a key.
  await changeLogTask(client.pd, { name, id: 0 }, removeState(name));
  return {
    keys: [...ofRanges, definitionOf(options, startTs)],
    warnings: [...warnOfOmitted('this log does not cover', omitted), ...ofForks, ...ofPermissions],
  };
}

/** Replaces the definition of a running task. The stores switch to the new credentials. */
export async function redefineLog(client: Client, options: StartLogOptions): Promise<void> {
  const task = await taskNamed(client, options.name);
  if (!(await changeLogTask(client.pd, task, [definitionOf(options, task.startTs)]))) throw replaced(task);
}

function replaced({ name }: RunningTask): BackupError {
  return new BackupError('Backup:Refused', `another command has stopped the log backup "${name}" meanwhile`);
}

function definitionOf({ name, place, cipher }: StartLogOptions, startTs: bigint): RequestOpInit {
  const info: Parameters<typeof StreamBackupTaskInfo.encode>[0] = {
    name,
    storage: place,
    startTs,
    endTs: TS_MAX,
    tableFilter: ['*.*'],
    compressionType: CompressionType.ZSTD,
    ...(cipher !== undefined && { securityConfig: { encryption: { kind: 'plaintextDataKey', value: cipher } } }),
  };
  return putLogKey(`info/${name}`, StreamBackupTaskInfo.encode(info));
}

/** Whether PD returns storage credentials or an encryption key of a task to this client, as a PD without users does. */
export async function revealsLogSecrets(client: Client, name: string): Promise<boolean> {
  const { storage, securityConfig } = (await readLogTask(client, name)) ?? {};
  return secretsOf(storage?.backend).length > 0 || securityConfig?.encryption !== undefined;
}

/** The log ends at the returned checkpoint. Unless the task is paused or has ended, that is not before the time of the call. */
export async function stopLog(client: Client, name?: string): Promise<LogTaskState> {
  const task = await taskNamed(client, name);
  const last = await flushLog(client, task.name);
  await changeLogTask(client.pd, task, [remove(`info/${task.name}`), ...removeState(task.name)]);
  // A successor with the same name has the same safe point.
  if ((await taskId(client, task.name)) !== 0) return last;
  await logTaskHold(client.pd, task.name).setEverywhere(0n, 0n, true);
  return last;
}

/** Makes all stores flush, and waits until the log is complete up to the time of the call. */
export async function flushLog(client: Client, name?: string): Promise<LogTaskState> {
  const task = await taskNamed(client, name);
  const now = await client.pd.getTimestamp();
  using cluster = new BulkCluster(client);
  for (let waits = 0; ; waits++) {
    const { id, ...state } = await taskNamed(client, task.name);
    if (id !== task.id) throw replaced(task);
    if (state.checkpoint >= now || state.paused || state.hasForked || state.hasGap) return state;
    if (waits >= WAITS_MAX) {
      const why = state.errors.map(({ storeId, message }) => `store ${storeId}: ${message}`).join('; ');
      throw new BackupError(
        'Backup:Failed',
        `the checkpoint of the log backup does not advance${why === '' ? '' : `: ${why}`}`,
      );
    }
    // The flush is repeated, because a region may have had no leader. Locks are resolved because the checkpoint
    // cannot pass a transaction that may still commit, even if its client has exited.
    if (waits % 10 === 0) {
      await Promise.allSettled([flushStores(client, cluster), client.resolveLocks({ allKeyspaces: true })]);
    }
    await sleep(cluster.clock, WAIT_MS);
  }
}

async function flushStores(client: Client, cluster: BulkCluster): Promise<void> {
  const stores = await client.pd.getAllStores({ excludeTombstoneStores: true });
  await Promise.allSettled(
    stores.map(async ({ id }) => {
      const store = await cluster.store(id);
      await store.unary(LogBackup.FlushNow, {}, { timeoutMs: FLUSH_TIMEOUT_MS }).catch(() => cluster.suspect(id));
    }),
  );
}

export async function pauseLog(client: Client, name?: string): Promise<LogTaskState> {
  const task = await taskNamed(client, name);
  if (!(await changeLogTask(client.pd, task, [putLogKey(`pause/${task.name}`, EMPTY_BYTES)]))) throw replaced(task);
  return task;
}

/** The stores catch up with the changes made during the pause, unless GC has removed them. */
export async function resumeLog(client: Client, name?: string): Promise<LogTaskState> {
  const task = await taskNamed(client, name);
  if (task.hasForked || task.hasGap || highestSafePoint(await gcSafePoints(client.pd, true)) > task.checkpoint) {
    const cause = task.hasForked
      ? 'the cluster was put back to an earlier state, or a recovery began a new timeline'
      : 'GC has removed versions that it had not logged yet';
    const text = `cannot resume the log backup "${task.name}": ${cause}`;
    throw new BackupError('Backup:Refused', `${text}. Stop it, start a new log, and take a new full backup`);
  }
  if (!(await changeLogTask(client.pd, task, [remove(`last-error/${task.name}/`), remove(`pause/${task.name}`)])))
    throw replaced(task);
  return task;
}
