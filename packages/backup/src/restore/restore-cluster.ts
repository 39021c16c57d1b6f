/**
 * Restores all data sets of a plan. Everything that can be checked is checked before the first write:
 *
 *   the manifests (restore-plan.ts) -> each data set of the target (restore-chain.ts) -> every file
 *   -> create the missing keyspaces -> load each data set -> users and placement rules (restore-metadata.ts)
 */

import { ignoreFault } from '@tessera/base';
import { AbortedError, type Client } from '@tessera/client';
import { inKeyspace, keyLayoutOf, passingFences } from '@tessera/client/extension';
import { DEFAULT_KEYSPACE_ID } from '@tessera/codec';
import type { KeyspaceInfo } from '@tessera/pd-client';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';
import { type DataSet, describeDataSet, hasCommitRecords, type Inventory, readInventory } from '../common/inventory.ts';
import { listContents } from '../common/omitted-keys.ts';
import { checkApiVersion } from '../common/raw-api.ts';
import { refreshFences } from '../copy/fence.ts';
import { type ChainOptions, type CheckOptions, checkChainFiles, type Location } from '../format/chain.ts';
import { summarizeFlaws, type Totals, totalsOf } from '../format/files.ts';
import type { Manifest } from '../format/manifest.ts';
import { countParts, extentsIn } from '../log/log-span.ts';
import { withLease } from '../schedule/restore-lease.ts';
import type { RestoreOptions } from './restore.ts';
import { type ChainOutcome, ChainRestore } from './restore-chain.ts';
import { createKeyspace, restoreMetadata } from './restore-metadata.ts';
import { type PlanPart, type RestorePlan, readPlan, withFallbacks } from './restore-plan.ts';

export interface ClusterRestoreOptions extends ChainOptions, RestoreOptions {
  /** Restore only into the keyspace of the client. This is the default unless that is the default keyspace. */
  readonly intoKeyspace?: boolean | undefined;
}

export interface RestoreResult extends Totals, ChainOutcome {
  /** The manifest of the last backup. */
  readonly meta: Manifest;
  /** The timestamp of the source that was restored. */
  readonly ts: bigint;
  /** The number of parts that the applied flushes of the log have for the restored data. */
  readonly parts: number;
  /** Sentences that name everything that was not restored. */
  readonly warnings: readonly string[];
}

export function restore(client: Client, options: Location & RestoreOptions): Promise<RestoreResult> {
  return restoreChain(client, { ...options, backups: [options] });
}

export async function restoreChain(given: Client, options: ClusterRestoreOptions): Promise<RestoreResult> {
  using client = passingFences(given);
  await checkApiVersion(client);
  let hasWritten = false;
  // A fallback is also tried if the target is not empty, because an interrupted restore may have used it.
  const attempt = (chain: ClusterRestoreOptions): Promise<RestoreResult> =>
    withLease(client, chain.backups[0]?.storage, async (keep) => {
      const restore = await planRestore(client, chain);
      await restore.check();
      hasWritten = true;
      keep();
      const result = await restore.run();
      return { ...result, warnings: [...(chain.warnings ?? []), ...result.warnings] };
    });
  return await withFallbacks(options, attempt, () => !hasWritten).catch((error: unknown) => {
    // A call of the client wraps the reason, which tells the user how to resume.
    if (error instanceof AbortedError) options.signal?.throwIfAborted();
    throw error;
  });
}

async function planRestore(client: Client, options: ClusterRestoreOptions): Promise<ClusterRestore> {
  const target = await readInventory(client);
  const own = target.keyspaces.find(({ id }) => id === keyLayoutOf(client).keyspaceId);
  const into = options.intoKeyspace === true || own?.id !== DEFAULT_KEYSPACE_ID ? own : undefined;
  const plan = await readPlan(options, into?.name);
  const { chain, set } = plan.parts[0];
  if (plan.apiVersion !== target.apiVersion) {
    const text = `${chain.first.storage.url} is a backup of API V${plan.apiVersion}, but the target uses API V${target.apiVersion}`;
    throw new BackupError('Backup:Refused', `${text}: restore it into a cluster of API V${plan.apiVersion}`);
  }
  // A partial backup goes into the keyspace of the client, even if that is the default one.
  return new ClusterRestore(client, plan, options, target, set === undefined ? own : into);
}

async function checkFiles({ parts }: RestorePlan, { checksum, signal, progress }: RestoreOptions): Promise<void> {
  // No bytes have been restored yet, so this phase reports only the number of files.
  const options: CheckOptions = { checksum, signal, progress: ({ total }) => progress?.({ done: 0, total, bytes: 0 }) };
  for (const { chain } of parts.filter(({ isEmpty }) => !isEmpty)) {
    for (const { storage, flaws } of await checkChainFiles(chain, options)) {
      if (flaws.length === 0) continue;
      const text = `cannot restore a corrupt backup: ${summarizeFlaws(storage, flaws)}`;
      throw new BackupError('Backup:Damaged', `${text}. "tessera verify" lists all affected files`);
    }
  }
}

class ClusterRestore {
  readonly #client: Client;
  readonly #plan: RestorePlan;
  readonly #options: RestoreOptions;
  readonly #target: Inventory;
  /** Maps the keyspace IDs of the source to those of the target. Keyspaces are matched by name. */
  readonly #keyspaceIds = new Map<number, number>();
  readonly #restores = new Map<PlanPart, ChainRestore>();
  readonly #skipped: DataSet[] = [];
  /** The checks of the data sets in which the chain changes nothing, although the source may have changed. */
  readonly #unchanged: (() => Promise<unknown>)[] = [];
  readonly #isIncremental: boolean;
  /** Set if the incremental backups continue a partial backup, so that only their first data set has a base. */
  #hasPartialBase = false;

  constructor(
    client: Client,
    plan: RestorePlan,
    options: RestoreOptions,
    target: Inventory,
    into: KeyspaceInfo | undefined,
  ) {
    this.#client = client;
    this.#plan = plan;
    this.#options = options;
    this.#target = target;
    this.#isIncremental = plan.parts[0].chain.first.meta.startVersion > 0n;
    for (const { id, name } of plan.keyspaces) {
      const found = into ?? target.keyspaces.find((keyspace) => keyspace.name === name);
      if (found !== undefined) this.#keyspaceIds.set(id, found.id);
    }
  }

  /** Checks the target and the files, and writes nothing. */
  async check(): Promise<void> {
    for (const part of this.#plan.parts) if (this.#clientOf(part) !== undefined) await this.#check(part);
    await checkFiles(this.#plan, this.#options);
  }

  async run(): Promise<RestoreResult> {
    const { parts, keyspaces, metadata } = this.#plan;
    const waiting = parts.filter((part) => this.#clientOf(part) === undefined);
    if (!this.#hasPartialBase) await this.#createKeyspaces();
    for (const part of waiting) await this.#check(part);

    const restores = parts.flatMap((part) => this.#restores.get(part) ?? []);
    const outcomes: ChainOutcome[] = [];
    for (const restore of restores) outcomes.push(await restore.load());
    for (const check of this.#unchanged) await check();
    const warnings = [...this.#plan.warnings];
    if (this.#skipped.length > 0) {
      warnings.push(
        `${listContents(this.#skipped)} were skipped, because the target was restored from partial backups`,
      );
    }
    if (metadata !== undefined && !this.#hasPartialBase) {
      const keepsKeys =
        this.#options.allowNonEmpty !== true && keyspaces.every(({ id }) => this.#keyspaceIds.get(id) === id);
      warnings.push(...(await restoreMetadata(this.#client, metadata, keepsKeys)));
    }
    for (const restore of restores.toReversed()) await restore.finish();
    // From now on every store must reject earlier reads. One that does not respond is notified by PD.
    using cluster = new BulkCluster(this.#client);
    await refreshFences(cluster, 'target').catch(ignoreFault);
    const { last, ts } = parts[0].chain;
    return {
      meta: last.meta,
      ts,
      parts: countParts(new Set(parts.flatMap(({ chain: { log } }) => (log ? extentsIn(log.span) : [])))),
      resumed: outcomes.some(({ resumed }) => resumed),
      checked: outcomes.every(({ checked }) => checked),
      warnings,
      ...totalsOf(restores.flatMap(({ files }) => files)),
    };
  }

  /** Keyspaces that can keep their IDs come first, so that PD does not allocate those IDs to the others. */
  async #createKeyspaces(): Promise<void> {
    const isFree = ({ id }: KeyspaceInfo): boolean => !this.#target.keyspaces.some((other) => other.id === id);
    const missing = this.#plan.keyspaces.filter(({ id }) => !this.#keyspaceIds.has(id));
    for (const keyspace of missing.toSorted((a, b) => Number(isFree(b)) - Number(isFree(a)))) {
      this.#keyspaceIds.set(keyspace.id, await createKeyspace(this.#client, keyspace, isFree(keyspace)));
    }
  }

  /** Returns undefined while the keyspace does not exist in the target. */
  #clientOf({ set }: PlanPart): Client | undefined {
    const client = this.#client;
    const keyspace = set === undefined ? this.#plan.keyspaces[0] : set.keyspace;
    if (keyspace !== undefined) {
      const id = this.#keyspaceIds.get(keyspace.id);
      return id === undefined ? undefined : inKeyspace(client, id);
    }
    // A backup from before `SINCE.backupInventory` does not name its keyspace.
    const isUnnamed = set === undefined && this.#plan.apiVersion === 2;
    return inKeyspace(client, isUnnamed ? (keyLayoutOf(client).keyspaceId ?? DEFAULT_KEYSPACE_ID) : undefined);
  }

  async #check(part: PlanPart): Promise<void> {
    const { set, isEmpty, chain } = part;
    const isFirst = part === this.#plan.parts[0];
    const client = this.#clientOf(part);
    if (client === undefined || this.#hasPartialBase) {
      if (set !== undefined && !isEmpty) this.#skipped.push(set);
      return;
    }
    const isComparable = !(await this.#sharesColumnFamily(part));
    const role = { isWhole: set !== undefined, hasBase: this.#isIncremental && !isFirst, isComparable };
    const restore = new ChainRestore(client, part, this.#options, role);
    const earlier = await restore.earlier();
    const isPartial = earlier !== undefined && earlier.isWhole !== true && this.#options.allowNonEmpty !== true;
    if (isFirst) this.#hasPartialBase = this.#isIncremental && isPartial;
    else if (isEmpty && !(chain.first.meta.isRawKv && role.hasBase && earlier?.isWhole === true))
      return void this.#unchanged.push(() => restore.checkState(earlier));
    else if (isPartial && set !== undefined) return void this.#skipped.push(set);
    await restore.check().catch((error: unknown) => {
      if (!(error instanceof BackupError) || set === undefined || (isFirst && set.keyspace === undefined)) throw error;
      throw new BackupError('Backup:Refused', `cannot restore ${describeDataSet(set)}: ${error.message}`, error);
    });
    this.#restores.set(part, restore);
  }

  /** In API V1, the checksum of raw keys includes the long values of transactions, of any version. */
  async #sharesColumnFamily({ chain }: PlanPart): Promise<boolean> {
    if (this.#plan.apiVersion === 2 || !chain.first.meta.isRawKv) return false;
    const { backups, log } = this.#plan.parts[0].chain;
    return backups.length > 1 || log !== undefined || (await hasCommitRecords(this.#client));
  }
}
