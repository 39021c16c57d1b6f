/**
 * Undoes a loss when its files are readable again, because an operator has put them back or the disk has recovered.
 *
 * The entries return with their original sequence numbers, and only in ranges that are still lost. Later writes
 * therefore win, and a range that was repaired from other replicas is not touched. Later deletions win too, because
 * compactions keep all tombstones in a lost range.
 */
import { spansWithout } from '../../key-spans.ts';
import { BlobFile } from '../blob/blob-file.ts';
import { removeOutputs } from '../compaction/table-writer.ts';
import type { ResolvedOptions } from '../options.ts';
import type { View } from '../read/view.ts';
import { rangesOf, sourcesOf, withoutSource } from '../version/lost-ranges.ts';
import type { LostSource, TableFile, Version, VersionEdit } from '../version/version.ts';
import type { ScanContext } from './file-scan.ts';
import type { KeptFiles } from './kept-files.ts';
import { type SalvageInput, salvage, salvageToFile } from './salvage.ts';

export interface RestorationOwner {
  readonly options: ResolvedOptions;
  readonly kept: KeptFiles;
  view(): View;
  newFileNumber(): number;
  commit(makeEdit: (current: Version) => VersionEdit | undefined): Promise<void>;
  /** See `Compactor.mergeIn`. */
  mergeIn(file: TableFile): Promise<VersionEdit>;
}

/** No compaction may run concurrently. */
export async function restoreLostRanges(owner: RestorationOwner, context: ScanContext): Promise<void> {
  const { kept } = owner;
  for (const source of sourcesOf(owner.view().version.lost)) {
    const blobs = new Map<number, BlobFile[]>();
    for (const blob of source.blobs) {
      const copies = (await kept.copiesOf(blob.path)).map((path) => new BlobFile(context.disk, path, blob));
      blobs.set(blob.number, copies);
    }
    try {
      const { file } = source;
      for (const path of await kept.copiesOf(file.table.path))
        await restore(owner, context, source, { file, path, blobs });
    } finally {
      for (const blob of [...blobs.values()].flat()) await blob.close();
    }
  }
}

async function restore(
  owner: RestorationOwner,
  context: ScanContext,
  source: LostSource,
  from: SalvageInput,
): Promise<void> {
  const { options } = owner;
  const within = rangesOf(owner.view().version.lost, source);
  const input = { ...from, within };
  if (within.length === 0 || spansWithout(within, (await salvage(context, input)).lost).length === 0) return;
  const { copy, lost } = await salvageToFile(context, input, { options, number: owner.newFileNumber(), depth: 0 });
  const edit = copy && (await owner.mergeIn(copy).finally(() => removeOutputs(options.disk, [copy.table])));
  const spans = spansWithout(within, lost);
  await owner.commit((current) => ({
    added: [],
    removed: [],
    ...edit,
    lost: withoutSource(current.lost, source, spans),
  }));
  options.log?.warn?.('restored lost keys from a file that is readable again', {
    file: from.path,
    ranges: spans.length,
  });
}
