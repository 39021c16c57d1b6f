/**
 * Divides backups and a log into one chain for each data set, from their files alone. A partial backup has one data
 * set. A backup of a whole cluster has those of its keyspaces, and those of keyspaces that appear later in the chain.
 */

import { clip, gapsOf } from '@tessera/base';
import { earlierTs, keyspaceIdAt, laterTs } from '@tessera/codec';
import { isFailureOfFile, isIoFailure, subfolder } from '@tessera/external-storage';
import type { KeyspaceInfo } from '@tessera/pd-client';
import { KeyspaceState } from '@tessera/proto/keyspacepb';
import { BackupError } from '../common/backup-error.ts';
import { timestampText } from '../common/describe.ts';
import {
  type ClusterMetadata,
  type DataSet,
  dataSetsOf,
  describeDataSet,
  type Inventory,
} from '../common/inventory.ts';
import { listContents } from '../common/omitted-keys.ts';
import {
  type Chain,
  type ChainBackup,
  type ChainLog,
  type ChainOptions,
  type CheckOptions,
  chainOf,
  checkChainFiles,
  contentsText,
  narrowed,
  readBackup,
} from '../format/chain.ts';
import type { FileFlaw } from '../format/files.ts';
import { RAW_FOLDER } from '../format/manifest.ts';
import {
  checkMetadata,
  checkNoGap,
  flawsWithin,
  readLog,
  readLogHeader,
  readLogKeyspaces,
} from '../log/log-manifest.ts';
import { metadataAt } from '../log/log-pd-keys.ts';
import { extentsIn, partsWithin, spanOf } from '../log/log-span.ts';

export interface PlanPart {
  readonly chain: Chain;
  /** The data set in the source. It is undefined for a partial backup. */
  readonly set: DataSet | undefined;
  /** Whether the chain neither writes nor deletes anything. */
  readonly isEmpty: boolean;
}

export interface RestorePlan extends Inventory {
  /** The record of the first part in the target stands for the whole plan. */
  readonly parts: readonly [PlanPart, ...PlanPart[]];
  /** Present if the plan restores a whole cluster. */
  readonly metadata: ClusterMetadata | undefined;
  readonly warnings: readonly string[];
}

/**
 * Reads and validates the manifests. If `targetKeyspace` is given, the plan has only one keyspace of a whole cluster:
 * `fromKeyspace`, or else the one with the target's name, or else the default one.
 */
export async function readPlan(options: ChainOptions, targetKeyspace?: string): Promise<RestorePlan> {
  const backups: ChainBackup[] = [];
  for (const location of options.backups) backups.push(await readBackup(location));
  const partial = backups.find((backup) => !isWhole(backup));
  if (partial === undefined) return await planCluster(backups, options, targetKeyspace);
  const {
    rawRanges: [range],
    contents,
    apiVersion,
  } = partial.meta;
  if (options.fromKeyspace !== undefined && options.fromKeyspace !== contents?.keyspaces[0]?.name) {
    const text = `${partial.storage.url} is not a backup of a whole cluster, so no keyspace can be selected from it`;
    throw new BackupError('Backup:Refused', `${text}: remove --from-keyspace`);
  }
  const chain = chainOf(
    backups.map((backup) => (isWhole(backup) && range ? narrowed(backup, range) : backup)),
    await readChainLog(options, backups.slice(-1)),
  );
  const hasMore = backups.some(({ meta }) => meta.contents?.cluster?.raw === 'included');
  return {
    apiVersion: apiVersion === 2 ? 2 : 1,
    keyspaces: contents?.keyspaces ?? [],
    parts: [{ chain, set: undefined, isEmpty: false }],
    metadata: undefined,
    warnings: hasMore ? [`only what ${partial.storage.url} covers is restored: ${contentsText(partial.meta)}`] : [],
  };
}

/** Reads the metadata of the period from the backups that the log continues to the target time. */
async function readChainLog(
  { log, to: target }: ChainOptions,
  bases: readonly ChainBackup[],
): Promise<ChainLog | undefined> {
  if (log === undefined) return undefined;
  const header = log.manifest ?? (await readLogHeader(log.storage));
  if (target === undefined) {
    // The end of the log is not known, or is not the latest state.
    checkMetadata(log.storage, header.checkpointFlaws);
    checkNoGap(log.storage, header);
  }
  const to = target ?? header.checkpoint;
  const period = {
    kind: 'period',
    from: bases.reduce((ts, { meta }) => earlierTs(ts, meta.endVersion), header.checkpoint),
    to: bases.reduce((ts, { meta }) => laterTs(ts, meta.finishedTs), to),
  } as const;
  // If a log does not record its keyspace, any of its flushes may be the evidence (`hasRegionInKeyspace`).
  const needsAll = header.ranges.length === 0 && bases.some(({ meta }) => meta.apiVersion === 2);
  return { ...log, manifest: await readLog(log.storage, needsAll ? { kind: 'all' } : period, header), to };
}

function isWhole({ meta }: ChainBackup): boolean {
  return meta.contents?.cluster !== undefined;
}

async function planCluster(
  backups: readonly ChainBackup[],
  options: ChainOptions,
  targetKeyspace: string | undefined,
): Promise<RestorePlan> {
  const { last } = chainOf(backups, undefined);
  const apiVersion = last.meta.apiVersion === 2 ? 2 : 1;
  const { fromKeyspace } = options;
  const withRaw = backups.findLast(({ meta }) => meta.contents?.cluster?.raw !== 'omitted');
  const raw = withRaw && (await readRawBackup(withRaw));
  const log = await readChainLog(options, raw && apiVersion === 2 ? [last, raw] : [last]);
  const all = apiVersion === 2 ? await keyspacesOf(last, log) : [];
  const named = (name: string | undefined): KeyspaceInfo | undefined => all.find((keyspace) => keyspace.name === name);
  if (fromKeyspace !== undefined && named(fromKeyspace) === undefined) {
    const text = `${last.storage.url} has no keyspace "${fromKeyspace}"`;
    throw new BackupError(
      'Backup:Refused',
      `${text}. Its keyspaces are: ${all.map(({ name }) => name).join(', ') || 'none'}`,
    );
  }
  const selected = named(fromKeyspace ?? targetKeyspace) ?? (targetKeyspace === undefined ? undefined : all[0]);
  const parts: PlanPart[] = [];
  const unselected: DataSet[] = [];
  const unlogged: DataSet[] = [];
  const warnings = all
    .filter(({ id, name }) => name === `keyspace-${id}` && !last.meta.contents?.keyspaces.some((one) => one.id === id))
    .map(({ id, name }) => `the log has no record of the name of keyspace ${id}, which is restored as "${name}"`);
  for (const set of dataSetsOf({ apiVersion, keyspaces: all })) {
    const own = (set.isRaw ? [raw ?? []].flat() : backups).map((backup) => narrowed(backup, set));
    if (own.length === 0) continue;
    const ownLog = set.isRaw && apiVersion === 1 ? undefined : log;
    const isEmpty = !hasChanges(set, own, ownLog);
    if (selected !== undefined && set.keyspace !== selected) {
      if (!isEmpty) unselected.push(set);
      continue;
    }
    const chain = chainOf(own, isEmpty && parts.length > 0 ? undefined : ownLog);
    parts.push({ chain, set, isEmpty });
    if (ownLog && ownLog.manifest.ranges.length > 0 && gapsOf(set, ownLog.manifest.ranges).length > 0)
      unlogged.push(set);
    if (set.isRaw && !isEmpty && ownLog === undefined && (log !== undefined || withRaw !== last)) {
      if (log !== undefined && options.allowStaleRaw !== true) {
        throw new BackupError(
          'Backup:Refused',
          `${last.storage.url} has raw keys, which a log backup does not cover in API V1: add --allow-stale-raw (allowStaleRaw) to ` +
            `restore them as of ${timestampText(chain.ts)}, and only the transactional keys to the target time`,
        );
      }
      warnings.push(
        `${describeDataSet(set)} are restored as of ${timestampText(chain.ts)}, because nothing later covers them`,
      );
    }
  }
  let metadata: ClusterMetadata | undefined = last.meta.contents?.cluster;
  if (metadata !== undefined && log !== undefined)
    metadata = await metadataAt(log.storage, metadata, last.meta.endVersion, log.to, warnings);
  const rest = selected === undefined ? '' : listContents(unselected, metadata);
  if (rest !== '') warnings.push(`only keyspace "${selected?.name}" is restored, but the backup also has ${rest}`);
  if (unlogged.length > 0)
    warnings.push(`the log does not cover ${listContents(unlogged)}, of which the backup has none`);
  return {
    apiVersion,
    keyspaces: selected === undefined ? all : [selected],
    parts: parts as [PlanPart, ...PlanPart[]],
    metadata: selected === undefined ? metadata : undefined,
    warnings,
  };
}

async function readRawBackup(backup: ChainBackup): Promise<ChainBackup> {
  if (backup.meta.contents?.cluster?.raw === 'included') return await readBackup(subfolder(backup, RAW_FOLDER));
  return { ...backup, meta: { ...backup.meta, isRawKv: true, startVersion: 0n, files: [], deletedRanges: [] } };
}

/** Returns the keyspaces of the backup that have not been deleted, and those that the log adds. */
async function keyspacesOf(last: ChainBackup, log: ChainLog | undefined): Promise<KeyspaceInfo[]> {
  const byId = new Map(last.meta.contents?.keyspaces.map((keyspace) => [keyspace.id, keyspace]));
  const state = KeyspaceState.ENABLED;
  if (log !== undefined) {
    const span = spanOf(log.manifest, last.meta.endVersion, log.to, true);
    for (const { ts, ...keyspace } of await readLogKeyspaces(log.storage)) {
      const sets = dataSetsOf({ apiVersion: 2, keyspaces: [keyspace] }).filter((set) => set.keyspace !== undefined);
      const existed = ts <= log.to || sets.some((set) => extentsIn(partsWithin(span, set)).length > 0);
      if (existed && !byId.has(keyspace.id)) byId.set(keyspace.id, { ...keyspace, state });
    }
    // Stores before `SINCE.backupInventory` did not record the names.
    for (const id of extentsIn(span).flatMap(({ info }) => [
      keyspaceIdAt(info.startKey, 0),
      keyspaceIdAt(info.endKey, 0),
    ])) {
      if (id >= 0 && !byId.has(id)) byId.set(id, { id, name: `keyspace-${id}`, state, config: {} });
    }
  }
  return [...byId.values()].filter((keyspace) => keyspace.state !== KeyspaceState.TOMBSTONE);
}

function hasChanges(set: DataSet, backups: readonly ChainBackup[], log: ChainLog | undefined): boolean {
  if (backups.some(({ meta }) => meta.files.length > 0 || meta.deletedRanges.length > 0)) return true;
  if (log === undefined) return false;
  const { endVersion, finishedTs } = (backups.at(-1) as ChainBackup).meta;
  // A raw key that was deleted while the backup ran may still have existed at the target timestamp.
  const span = spanOf(log.manifest, endVersion, set.isRaw ? laterTs(log.to, finishedTs) : log.to, set.isRaw);
  if (flawsWithin(log.manifest, span, log.to).length > 0) return true;
  return (
    extentsIn(partsWithin(span, set)).length > 0 || clip(span.deletions, set).some(({ endTs }) => endTs > endVersion)
  );
}

/**
 * Calls `attempt` with the chain and then with its fallbacks, until one succeeds. If none does, or if `mayRetry` returns
 * false, it rejects with the first error.
 */
export async function withFallbacks<O extends ChainOptions, T>(
  options: O,
  attempt: (options: O) => Promise<T>,
  mayRetry: () => boolean = () => true,
): Promise<T> {
  const errors: Error[] = [];
  const warnings = [...(options.warnings ?? [])];
  for (const chain of [options, ...(options.fallbacks ?? [])]) {
    try {
      return await attempt({ ...options, ...chain, warnings });
    } catch (error) {
      const isUnread = chain.backups.some(({ storage }) => isFailureOfFile(storage, error));
      if (!(error instanceof BackupError || (isUnread && isIoFailure(error))) || !mayRetry()) throw error;
      errors.push(error);
      if (isUnread || error.code === 'Backup:Damaged') warnings.push(`an older full backup was used: ${error.message}`);
    }
  }
  throw errors[0];
}

interface Verification {
  readonly files: number;
  readonly flaws: readonly FileFlaw[];
  readonly warnings: readonly string[];
}

/**
 * Validates a chain and reads all its files. The flaws are those of the chain itself, unless a fallback is intact.
 * Their names are full URLs if there are several locations.
 */
export async function verifyChain(options: ChainOptions & CheckOptions): Promise<Verification> {
  let first: Verification | undefined;
  const attempt = async (chain: ChainOptions & CheckOptions): Promise<Verification> => {
    const result = await verifyOne(chain);
    first ??= { ...result, warnings: options.warnings ?? [] };
    const [found] = result.flaws;
    if (found === undefined) return result;
    throw new BackupError('Backup:Damaged', `${found.name}: ${found.flaw}`);
  };
  return await withFallbacks(options, attempt).catch((error: unknown) => {
    if (first === undefined || !(error instanceof BackupError)) throw error;
    return first;
  });
}

async function verifyOne(options: ChainOptions & CheckOptions): Promise<Verification> {
  const root = options.backups.length === 1 && options.log === undefined ? `${options.backups[0]?.storage.url}/` : '';
  const files = new Set<string>();
  const flaws = new Map<string, string>();
  for (const { chain, isEmpty } of (await readPlan({ ...options, allowStaleRaw: true })).parts) {
    for (const result of isEmpty ? [] : await checkChainFiles(chain, options)) {
      const shown = (name: string): string => `${result.storage.url}/${name}`.replace(root, '');
      for (const { name } of result.files) files.add(shown(name));
      for (const { name, flaw } of result.flaws) flaws.set(shown(name), flaw);
    }
  }
  return {
    files: files.size,
    flaws: [...flaws].map(([name, flaw]) => ({ name, flaw })),
    warnings: options.warnings ?? [],
  };
}
