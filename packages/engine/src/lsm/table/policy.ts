/**
 * The owner's extensions to flushes and compactions: a compaction filter that drops unneeded entries (MVCC garbage,
 * expired values), and collectors of SST file properties. Both run in the job's thread, so a policy is a module that
 * the thread imports by URL. It is configured by plain-data settings, such as a GC safe point, that are fetched at the
 * start of each job.
 */
import type { ColumnFamily } from '../../kv-engine.ts';
import type { TableCollector } from './table-builder.ts';

/**
 * Decides which live entries a compaction removes. It sees the newest remaining version of each key, in key order. It
 * must be deterministic and must not retain the buffers. A removed key disappears for every snapshot that is
 * taken after the compaction.
 */
export interface CompactionFilter {
  /** HOT. Returns true to remove the entry. All buffers are borrowed. */
  remove(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): boolean;
  /** Called after the last entry. */
  finish?(): void;
  /** Returns counters for the engine's statistics. Called after `finish`. */
  counts?(): Readonly<Record<string, number>>;
}

/** A compaction filter's access to the rest of the engine. */
export interface FilterJob {
  readonly cf: ColumnFamily;
  /** Whether an SST file outside this compaction may hold a key in `[start, end)`. Memtables are not checked. */
  heldElsewhere(start: Uint8Array, end: Uint8Array): boolean;
  /**
   * Deletes a key in any column family. This is a separate write, which is not atomic with the compaction. `key` is
   * borrowed.
   */
  delete(cf: ColumnFamily, key: Uint8Array): void;
}

export interface MergePolicy {
  /** Creates the filter for one compaction, or returns undefined to keep all entries. */
  filter?(job: FilterJob): CompactionFilter | undefined;
  /** Creates the collectors for one SST file. `isFiltered` indicates whether its entries passed through the filter. */
  collectors?(cf: ColumnFamily, isFiltered: boolean): readonly TableCollector[];
  /** Estimates from an SST file's properties how many of its entries are obsolete versions, which scans must skip. */
  obsoleteVersions?(cf: ColumnFamily, properties: ReadonlyMap<string, Uint8Array>): number;
  /** Creates the judge of the sampled entries of one SST file. It runs on the main thread. */
  judge?(): GarbageJudge;
}

/**
 * The compaction that frees an entry:
 * - `rewrite`: one of its file alone.
 * - `merge`: one of its file together with all files that overlap it.
 * - `referrer`: one of the same keys in the column family whose filter deletes it (see {@link PolicyModule.mayDelete}).
 */
export type Remedy = 'rewrite' | 'merge' | 'referrer';

export interface StoredVersion {
  readonly key: Uint8Array;
  /** Undefined if the value is in a blob file. */
  readonly value: Uint8Array | undefined;
}

export interface SampledEntry extends StoredVersion {
  readonly cf: ColumnFamily;
  /** Yields the first few entries of SST files, from `key` on, that differ from it only in their version suffix. */
  versionsFrom(cf: ColumnFamily, key: Uint8Array): AsyncIterable<StoredVersion & { readonly isInSameFile: boolean }>;
}

/** Predicts the decisions of the compaction filter. A wrong prediction costs space or a compaction, but never data. */
export interface GarbageJudge {
  /** Returns undefined if the entry is live. */
  remedyFor(entry: SampledEntry): Promise<Remedy | undefined>;
  /** Whether all verdicts so far are still valid under the owner's current settings. */
  holdsUnder(settings: unknown): boolean;
}

/** The module whose `import.meta.url` is `module` must export this under the name `policy`. */
export interface PolicyModule {
  readonly module: string;
  create(settings: unknown): MergePolicy;
  /** Whether the filter of `compacted` may call {@link FilterJob.delete} for `target`. By default, every filter may. */
  mayDelete?(compacted: ColumnFamily, target: ColumnFamily): boolean;
}

/** The form in which a policy is sent to a job. */
export interface PolicyReference {
  readonly module: string;
  readonly settings: unknown;
}

/** The policies of engines opened in this thread. They avoid a dynamic import, which a simulation must not wait for. */
const known = new Map<string, PolicyModule>();

export function rememberPolicy(policy: PolicyModule): void {
  known.set(policy.module, policy);
}

export async function createPolicy(reference: PolicyReference | undefined): Promise<MergePolicy> {
  if (reference === undefined) return {};
  let found = known.get(reference.module);
  if (found === undefined) {
    found = ((await import(reference.module)) as { policy: PolicyModule }).policy;
    rememberPolicy(found);
  }
  return found.create(reference.settings);
}
