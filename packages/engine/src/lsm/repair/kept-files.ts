/**
 * Decides which files the engine keeps in `lost+found`:
 *
 * - Leftovers, which the manifest does not list. A crash leaves redundant ones, which are deleted. If anything is
 *   missing or corrupt, the manifest may be outdated and a leftover may be the only copy of its data.
 * - The sources of lost ranges, from which `restoration.ts` can undo the loss. They are deleted when every range has
 *   been repaired or restored, but stay if an operator accepts a loss.
 */
import { describeError, SerialQueue, utf8 } from '@tessera/base';
import { LostAndFound, linkOrCopy } from '@tessera/env';
import { numberOfName, originalName, syncDirectory } from '../common/files.ts';
import type { ResolvedOptions } from '../options.ts';
import { wrongSizes } from '../version/file-sizes.ts';
import { lossDetails, sourcesOf } from '../version/lost-ranges.ts';
import { manifestPaths } from '../version/manifest-files.ts';
import type { LostSource, RecordedLoss, Version } from '../version/version.ts';
import type { VersionSet } from '../version/version-set.ts';

export class KeptFiles {
  readonly lostAndFound: LostAndFound;
  readonly #options: ResolvedOptions;
  /** The paths that the kept sources had in the engine. */
  readonly #sources = new Set<string>();
  #leftovers: string[] = [];
  /** Whether the previous process has stopped in the middle of a flush or a compaction. */
  hadLeftovers = false;
  readonly #queue = new SerialQueue();

  constructor(options: ResolvedOptions) {
    this.#options = options;
    this.lostAndFound = new LostAndFound(options.disk, options.directory, options.log);
  }

  get hasLeftovers(): boolean {
    return this.#leftovers.length > 0;
  }

  /** Links the files that `version` lacks back from `lost+found`, as is needed after a manifest was put back. */
  async bringBack(version: Version): Promise<void> {
    const { disk, directory, log } = this.#options;
    if ((await this.lostAndFound.paths()).length === 0) return;
    for (const { path, sizeBytes } of filesOf(version)) {
      if ((await disk.stat(path)) !== undefined) continue;
      for (const copy of await this.copiesOf(path)) {
        if ((await disk.stat(copy))?.sizeBytes !== sizeBytes) continue;
        await linkOrCopy(disk, copy, path);
        await syncDirectory(disk, directory);
        log?.warn?.('took a missing file from lost+found', { file: path });
        break;
      }
    }
  }

  /** Replaces the recovered manifest with a new one if necessary, and handles the files that it does not list. */
  async restart(versions: VersionSet): Promise<void> {
    const { disk, directory, log, defersCleanup } = this.#options;
    const { current: version, manifestNumber } = versions;
    const damage = versions.damage ?? (await wrongSizes(disk, version))[0];
    if (damage !== undefined) {
      log?.error?.('a file is missing or corrupt, so recovery deletes nothing', { error: describeError(damage) });
      const metadata = [`${directory}/CURRENT`, ...manifestPaths(directory, manifestNumber)];
      for (const path of await this.#paths()) {
        if (metadata.includes(path) || path.endsWith('.log'))
          await this.lostAndFound.keep(path, 'recovery replaces it');
      }
    }
    const isIntact = damage === undefined && version.lost.length === 0 && versions.wasDurable;
    if (!isIntact || !this.#options.defersManifest) await versions.restart();
    for (const path of sourcesOf(version.lost).flatMap(pathsOf)) this.#sources.add(path);
    const listed = [...filesOf(version).map(({ path }) => path), ...manifestPaths(directory, versions.manifestNumber)];
    const live = new Set(listed.map(originalName));
    this.#leftovers = (await this.#paths()).filter((path) => {
      const name = path.slice(directory.length + 1).replace(/\.(copy|corrupt)$/, '');
      return !live.has(name) && (numberOfName(name)?.kind ?? 'log') !== 'log';
    });
    this.hadLeftovers = this.hasLeftovers;
    const isDamaged = damage !== undefined || version.lost.length > 0;
    if (isDamaged || !defersCleanup) await this.clearLeftovers(isDamaged);
  }

  async #paths(): Promise<string[]> {
    const { disk, directory } = this.#options;
    return (await disk.list(directory)).map((name) => `${directory}/${name}`);
  }

  clearLeftovers(isDamaged: boolean): Promise<void> {
    return this.#queue.run(async () => {
      if (!this.hasLeftovers) return;
      // A file with such a name was involved in an earlier loss, and an operator may have put it back too late.
      const involved = new Set((await this.lostAndFound.paths()).map(originalName));
      for (const path of this.#leftovers.splice(0)) {
        if (isDamaged || involved.has(originalName(path)))
          await this.lostAndFound.move(path, 'the manifest does not list it');
        else await this.#options.disk.remove(path);
      }
    });
  }

  /** Returns the existing files that may have the contents of `path`. */
  async copiesOf(path: string): Promise<string[]> {
    const kept = await this.lostAndFound.find(originalName(path));
    return (await this.#options.disk.stat(path)) === undefined ? kept : [path, ...kept];
  }

  /** Must precede the edit that records a loss of `source`. */
  keepSource(source: LostSource): Promise<void> {
    return this.#queue.run(async () => {
      for (const path of pathsOf(source)) {
        const isNew = !this.#sources.has(path) && (await this.#options.disk.stat(path)) !== undefined;
        if (isNew) await this.lostAndFound.keep(path, 'it holds data of an unreadable key range');
        this.#sources.add(path);
      }
    });
  }

  /** Called when nothing is lost any more. */
  discardSources(): Promise<void> {
    return this.#queue.run(async () => {
      for (const path of this.#sources) {
        const name = originalName(path);
        const isAccepted = (await this.lostAndFound.find(`${name}.accepted`)).length > 0;
        this.#sources.delete(path);
        for (const copy of isAccepted ? [] : await this.lostAndFound.find(name)) await this.#options.disk.remove(copy);
      }
    });
  }

  /** Writes `NAME.accepted` for each file of the ranges, which lists them and protects the file from deletion. */
  recordAcceptance(ranges: readonly RecordedLoss[]): Promise<void> {
    return this.#queue.run(async () => {
      this.#sources.clear();
      const note = utf8(ranges.map((range) => `${JSON.stringify(lossDetails(range))}\n`).join(''));
      for (const path of new Set([...ranges.map(({ file }) => file), ...sourcesOf(ranges).flatMap(pathsOf)])) {
        await this.lostAndFound.write(`${originalName(path)}.accepted`, note, 'an operator accepted a loss');
      }
    });
  }

  async idle(): Promise<void> {
    await this.#queue.idle();
  }
}

function pathsOf({ file, blobs }: LostSource): string[] {
  return [file.table, ...blobs].map(({ path }) => path);
}

function filesOf(version: Version): { readonly path: string; readonly sizeBytes: number }[] {
  return [...[...version.files()].map(({ table }) => table), ...[...version.blobs.values()].map(({ file }) => file)];
}
