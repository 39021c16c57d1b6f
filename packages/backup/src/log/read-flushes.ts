/**
 * Selects metadata files by their names (`log-layout.ts` in codec), reads them, and finds those that are lost. Each file
 * names the previous one of its store, so a lost file is detected like a corrupt one. TiKV's logs have no such links.
 *
 *   flushes of a store   . . v v [ x x x x x ] m m n . . . d . . . l
 *                                from        to
 *
 * For a period, these are read: its changes (x), the long values that they commit (v), the flushes of the next
 * `LATE_FLUSH` (m) and the one that links to them (n), later range deletions (d), and the last flush (l). A flush that is
 * later still and has changes of the period shows that in its name, and has a head in case it is lost.
 */
import { partitionPoint, runConcurrently } from '@tessera/base';
import { earlierTs, laterTs } from '@tessera/codec';
import {
  dataFilePrefix,
  dataFilePrefixOf,
  type FlushName,
  type Head,
  headName,
  hourFolder,
  LATE_FLUSH,
  LOG_FOLDERS,
  parseDataFileName,
  parseFlushName,
  parseHeadName,
} from '@tessera/codec/log-layout';
import type { ExternalStorage, StoredFile } from '@tessera/external-storage';
import { requestsOfSize } from '../common/storage-requests.ts';
import type { FileFlaw } from '../format/files.ts';
import { extentsOf, type LogFlush, readFlushFile } from './flush-file.ts';
import { spanOf } from './log-span.ts';
import { findLostEnds, hasDataFile, isMisspelled, type LogFlaw, locateFlaws, NEVER } from './lost-flushes.ts';

/** Decoded metadata takes about this many times the size of its file. */
const DECODED_FACTOR = 8;
/** A decoded part takes about 1 KiB. */
const CACHED_PARTS_MAX = 32_768;
/** Beyond these numbers of extents in a flush and in total, keyspaces share their extents. Each takes about 1 KiB. */
const [FLUSH_EXTENTS_MAX, EXTENTS_MAX] = [64, 65_536];
/** A smaller file counts as this size, which limits the requests of a survey. */
const FILE_BYTES_MIN = 16 * 1024;

/** `listing` has the files of the log, if the caller has already listed them. It may lack the newest ones. */
export type FlushScope =
  | { readonly kind: 'all' }
  /** What a restore needs. */
  | { readonly kind: 'period'; readonly from: bigint; readonly to: bigint }
  /** The flushes around `until`, and the earlier ones whose names do not identify their data files. */
  | { readonly kind: 'truncation'; readonly until: bigint; readonly listing?: readonly StoredFile[] | undefined }
  /** The newest metadata, all range deletions, and the damage that the listing shows or that `suspects` names. */
  | {
      readonly kind: 'survey';
      readonly newestBytes: number;
      readonly suspects: readonly string[];
      readonly listing: readonly StoredFile[];
    };

/** A metadata file of which only the name is known. */
export interface ListedFlush extends FlushName {
  readonly name: string;
  readonly sizeBytes: number;
  /** A data file that matches the name. Only a survey and a truncation always look for it. */
  dataFile: StoredFile | undefined;
}

export interface LogFlushes {
  /** The intact flushes that were read, sorted by name. */
  readonly flushes: readonly LogFlush[];
  readonly unread: readonly ListedFlush[];
  /** Metadata files that are missing or corrupt. */
  readonly flaws: readonly LogFlaw[];
}

interface LogFormat {
  readonly truncatedTs: bigint;
  /** False for a log that was started before stores wrote checksums. */
  readonly hasChecksums: boolean;
  readonly hasKeyspaces: boolean;
}

export async function readFlushes(storage: ExternalStorage, format: LogFormat, scope: FlushScope): Promise<LogFlushes> {
  // Other tools add objects such as folder markers and `.DS_Store`.
  const files = (await storage.list(LOG_FOLDERS.metadata)).filter(({ name }) =>
    /^[\w-]+\.meta$/.test(name.slice(LOG_FOLDERS.metadata.length)),
  );
  const heads = (await storage.list(LOG_FOLDERS.heads)).flatMap(({ name }) => parseHeadName(name) ?? []);
  return await new FlushReader(storage, format, files, heads).read(scope);
}

class FlushReader {
  readonly #storage: ExternalStorage;
  readonly #format: LogFormat;
  readonly #heads: readonly Head[];
  readonly #storesWithHead: ReadonlySet<bigint>;
  /** The metadata files that exist, in order. */
  readonly #names = new Set<string>();
  readonly #listed: ListedFlush[] = [];
  /** The files whose names have no timestamps, which every scope must read. */
  readonly #undated: StoredFile[] = [];
  readonly #byStore: ReadonlyMap<bigint, readonly ListedFlush[]>;
  readonly #read = new Map<string, LogFlush | 'missing' | 'corrupt'>();
  #cacheableParts = 0;
  #extentCount = 0;

  constructor(storage: ExternalStorage, format: LogFormat, files: readonly StoredFile[], heads: readonly Head[]) {
    this.#storage = storage;
    this.#format = format;
    this.#heads = heads;
    this.#storesWithHead = new Set(heads.flatMap((head) => (head.kind === 'store' ? head.storeId : [])));
    for (const { name, sizeBytes } of files) {
      const flush = parseFlushName(name);
      this.#names.add(name);
      if (flush === undefined) this.#undated.push({ name, sizeBytes });
      else this.#listed.push({ name, sizeBytes, dataFile: undefined, ...flush });
    }
    this.#byStore = Map.groupBy(this.#listed, ({ storeId }) => storeId);
  }

  async read(scope: FlushScope): Promise<LogFlushes> {
    if (scope.kind === 'all' || scope.kind === 'period') this.#cacheableParts = CACHED_PARTS_MAX;
    await this.#fetch([...this.#undated, ...[...this.#byStore.values()].flatMap((own) => own.slice(-1))]);
    let damagedTs: bigint[] = [];
    if (scope.kind === 'all') await this.#fetch(this.#listed);
    else if (scope.kind === 'period') await this.#fetchForRestore(scope.from, scope.to);
    else if (scope.kind === 'truncation') await this.#fetchForTruncation(scope.until, scope.listing);
    else damagedTs = await this.#fetchSurvey(scope);
    await this.#rejectCutFile();
    let flaws = await this.#findFlaws();
    if (scope.kind === 'survey') {
      // A damaged file may have the long values of later commits, and then it also affects later backups.
      const times = [...damagedTs, ...flaws.map(({ maxTs }) => maxTs)].sort((a, b) => Number(a - b));
      const dependent = this.#unread().filter(
        ({ minStartTs, maxTs }) =>
          (times[partitionPoint(times.length, (i) => (times[i] as bigint) < minStartTs)] ?? NEVER) < maxTs,
      );
      await this.#fetch(dependent);
      if (dependent.length > 0) flaws = await this.#findFlaws();
    }
    return { flushes: this.#intact(), unread: this.#unread(), flaws };
  }

  #intact(): LogFlush[] {
    const flushes = [...this.#read.values()].filter((flush) => typeof flush !== 'string');
    return flushes.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  #unread(): ListedFlush[] {
    return this.#listed.filter(({ name }) => !this.#read.has(name));
  }

  async #fetch(files: readonly StoredFile[]): Promise<void> {
    const sizes = new Map(files.filter(({ name }) => !this.#read.has(name)).map((one) => [one.name, one.sizeBytes]));
    const concurrency = ([, sizeBytes]: [string, number]): number => requestsOfSize(DECODED_FACTOR * sizeBytes);
    await runConcurrently([...sizes], concurrency, async ([name]) => {
      const file = await readFlushFile(this.#storage, name);
      // A concurrent truncation may have removed the file. Otherwise the link to it shows that it is missing.
      if (file === 'missing') this.#names.delete(name);
      if (typeof file === 'string') return void this.#read.set(name, file);
      const { parts, ...record } = file;
      const extents = extentsOf(
        parts,
        this.#format.hasKeyspaces,
        this.#extentCount < EXTENTS_MAX ? FLUSH_EXTENTS_MAX : 0,
      );
      this.#extentCount += extents.length;
      this.#cacheableParts -= parts.length;
      this.#read.set(name, { extents, cachedParts: this.#cacheableParts >= 0 ? parts : undefined, ...record });
    });
  }

  /** Returns the first flush of a store after a timestamp, if there is one. */
  #nextAfter(storeId: bigint, ts: bigint): ListedFlush[] {
    const own = this.#byStore.get(storeId) ?? [];
    const at = partitionPoint(own.length, (i) => (own[i] as ListedFlush).flushTs <= ts);
    return own.slice(at, at + 1);
  }

  /** Returns the timestamp of the oldest value that the commits after `from` and up to `commitsTo` need. */
  async #fetchPeriod(from: bigint, to: bigint, commitsTo: bigint): Promise<bigint> {
    const lateTs = to + LATE_FLUSH;
    const fetchSince = async (ts: bigint): Promise<void> => {
      const own = this.#listed.filter(
        ({ flushTs, minStartTs, minTs, maxTs }) =>
          laterTs(maxTs, flushTs) >= ts && (earlierTs(minStartTs, minTs) <= to || flushTs <= lateTs),
      );
      await this.#fetch([...own, ...own.flatMap(({ storeId, flushTs }) => this.#nextAfter(storeId, flushTs))]);
    };
    await this.#fetch([...this.#byStore.keys()].flatMap((storeId) => this.#nextAfter(storeId, lateTs)));
    await fetchSince(from);
    const log = { flushes: this.#intact() };
    const oldestTs = earlierTs(spanOf(log, from, commitsTo).valuesFrom, spanOf(log, from, commitsTo, true).valuesFrom);
    await fetchSince(oldestTs);
    return oldestTs;
  }

  async #fetchForRestore(from: bigint, to: bigint): Promise<void> {
    const oldestTs = await this.#fetchPeriod(from, to, to);
    const later = this.#unread().filter(({ flushTs }) => flushTs > to);
    if (later.length === 0) return;
    const { orphans } = await this.#matchDataFiles(undefined);
    // A flush of range deletions has no data file, and begins no transaction.
    await this.#fetch(
      later.filter(({ dataFile, minStartTs, minTs }) => dataFile === undefined && minStartTs === minTs),
    );
    await this.#fetchLinksTo(
      orphans.filter((name) => name >= hourFolder(oldestTs)),
      to,
    );
  }

  async #fetchForTruncation(until: bigint, listing: readonly StoredFile[] | undefined): Promise<void> {
    await this.#fetchPeriod(until, until, NEVER);
    if (this.#unread().length === 0) return;
    const { orphans, ambiguous } = await this.#matchDataFiles(listing);
    // A flush of TiKV, which writes no heads, can have several data files.
    const unclear = this.#listed.filter(({ dataFile, storeId }) => !dataFile || !this.#storesWithHead.has(storeId));
    await this.#fetch([...ambiguous, ...unclear].filter(({ flushTs }) => flushTs <= until));
    await this.#fetchLinksTo(orphans, NEVER);
  }

  /** Returns the last timestamps of the flushes whose data files may be damaged. */
  async #fetchSurvey({ newestBytes, suspects, listing }: FlushScope & { kind: 'survey' }): Promise<bigint[]> {
    let [first, bytes] = [this.#listed.length, 0];
    while (first > 0 && bytes < newestBytes)
      bytes += Math.max((this.#listed[--first] as ListedFlush).sizeBytes, FILE_BYTES_MIN);
    await this.#fetch(this.#listed.slice(first));
    if (first === 0) return [];
    const { orphans } = await this.#matchDataFiles(listing);
    const named = new Set(suspects.map((name) => dataFilePrefixOf(name) ?? name));
    const doubtful = this.#listed.filter(
      ({ name, dataFile }) =>
        dataFile === undefined || named.has(name) || named.has(dataFilePrefixOf(dataFile.name) ?? name),
    );
    const lost = suspects.flatMap((name) => parseFlushName(name) ?? []);
    await this.#fetch([...doubtful, ...lost.flatMap(({ storeId, flushTs }) => this.#nextAfter(storeId, flushTs))]);
    await this.#fetchLinksTo(orphans, NEVER);
    const withData = new Set(this.#intact().flatMap(({ name, files }) => (files.length > 0 ? name : [])));
    return doubtful.flatMap(({ name, maxTs }) => (withData.has(name) ? maxTs : []));
  }

  /** Sets `dataFile`. Returns the data files that may lack metadata, and the flushes whose match may be another's file. */
  async #matchDataFiles(
    listing: readonly StoredFile[] | undefined,
  ): Promise<{ readonly orphans: string[]; readonly ambiguous: ListedFlush[] }> {
    const files = Map.groupBy(listing ?? (await this.#storage.list(LOG_FOLDERS.all)), ({ name }) =>
      dataFilePrefixOf(name),
    );
    files.delete(undefined);
    const ambiguous: ListedFlush[] = [];
    for (const [prefix, flushes] of Map.groupBy(this.#listed, dataFilePrefix)) {
      const own = files.get(prefix) ?? [];
      for (const flush of flushes) {
        flush.dataFile = own[0];
        if (own.length > 1 || flushes.length > 1) ambiguous.push(flush);
      }
      if (own.length <= flushes.length) files.delete(prefix);
    }
    return { orphans: [...files.values()].flat().map(({ name }) => name), ambiguous };
  }

  /**
   * A data file without metadata is left by a crash or by a loss. After a loss, a flush of the same hour or one of the
   * next two has the link. Only files with changes up to `to` are considered.
   */
  async #fetchLinksTo(orphans: readonly string[], to: bigint): Promise<void> {
    for (const name of orphans) {
      const file = parseDataFileName(name);
      if (file === undefined || file.minTs > to || !this.#storesWithHead.has(file.storeId)) continue;
      const own = this.#byStore.get(file.storeId) ?? [];
      const folderAt = (i: number): string => hourFolder((own[i] as ListedFlush).flushTs);
      const start = partitionPoint(own.length, (i) => folderAt(i) < name && !name.startsWith(folderAt(i)));
      await this.#fetch(own.slice(start, partitionPoint(own.length, (i) => folderAt(i) < name) + 2));
    }
  }

  /** A file that was cut off between two fields looks like one of TiKV or of an old store, but those come in numbers. */
  async #rejectCutFile(): Promise<void> {
    const onlyBare = (): string | undefined => {
      const bare = this.#intact().filter(({ hasChecksum }) => !hasChecksum);
      return bare.length === 1 ? bare[0]?.name : undefined;
    };
    const name = onlyBare() ?? '';
    const storeId = parseFlushName(name)?.storeId;
    if (!this.#format.hasChecksums || storeId === undefined || !this.#storesWithHead.has(storeId)) return;
    const own = this.#byStore.get(storeId) ?? [];
    const at = own.findIndex((flush) => flush.name === name);
    await this.#fetch(own.slice(Math.max(0, at - 1), at + 2));
    if (onlyBare() === name) this.#read.set(name, 'corrupt');
  }

  async #findFlaws(): Promise<LogFlaw[]> {
    const storage = this.#storage;
    const known = { flushes: this.#intact(), unread: this.#unread() };
    const lost: FileFlaw[] = [...this.#names]
      .filter((name) => this.#read.get(name) === 'corrupt')
      .map((name) => ({ name, flaw: 'the file is corrupt' }));
    const links = new Set(known.flushes.map(({ previous }) => previous));
    for (const head of this.#heads)
      links.add(head.kind === 'flush' ? head.flush : new TextDecoder().decode(await storage.read(headName(head))));
    for (const name of links) {
      const flush = this.#names.has(name) ? undefined : parseFlushName(name);
      if (flush === undefined || isMisspelled(name, this.#names)) continue;
      if (flush.maxTs <= this.#format.truncatedTs && !(await hasDataFile(storage, flush, known))) continue;
      // A running log may have advanced since the listing. Such files are above the checkpoint that was read before.
      if (!(await storage.exists(name))) lost.push({ name, flaw: 'the file is missing' });
    }
    const writers = known.flushes.flatMap(({ name, hasChecksum }) =>
      hasChecksum ? (parseFlushName(name)?.storeId ?? []) : [],
    );
    const headless = new Set(writers.filter((id) => !this.#storesWithHead.has(id)));
    const flaws = await locateFlaws(storage, lost, known);
    return [...flaws, ...(await findLostEnds(storage, headless, { ...known, flushes: [...known.flushes, ...flaws] }))];
  }
}
