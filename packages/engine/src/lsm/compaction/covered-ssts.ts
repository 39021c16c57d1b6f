/**
 * Finds SST files that are completely covered by a newer range deletion. They are deleted without being read, like in
 * pebble's delete-only compactions. This frees space immediately, even if the disk is too full for a compaction.
 *
 * Older snapshots read older versions, which still reference the files. New snapshots see the range deletion, which
 * also covers any deeper keys that the dropped file's own tombstones had deleted.
 */
import { COLUMN_FAMILIES } from '../../kv-engine.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import type { TableFile, Version } from '../version/version.ts';

type Placed = { readonly level: number; readonly file: TableFile };

export function hasRangeDeletions(version: Version): boolean {
  return COLUMN_FAMILIES.some((cf) => version.filesWithTombstones(cf).length > 0);
}

/** For each level list without a covered file, the newest range deletion that it was compared with. */
const checkedAt = new WeakMap<readonly TableFile[], number>();

/** Loads the range deletions of files that have not been opened yet. The caller must retain `version`. */
export async function coveredTables(version: Version): Promise<readonly Placed[]> {
  const covered: Placed[] = [];
  for (const cf of COLUMN_FAMILIES) {
    const files = version.filesWithTombstones(cf);
    if (files.length === 0) continue;
    for (const { table } of files) if (table.tombstones === undefined) await table.loadMeta();
    const tombstones = version.tombstones(cf) as RangeTombstones;
    (version.levels[cf] as readonly (readonly TableFile[])[]).forEach((ofLevel, level) => {
      if (checkedAt.get(ofLevel) === tombstones.newest) return;
      const found = ofLevel.filter(
        (file) => file.largestSequence < tombstones.newest && tombstones.coversAll(file, file.largestSequence),
      );
      if (found.length === 0) checkedAt.set(ofLevel, tombstones.newest);
      for (const file of found) covered.push({ level, file });
    });
  }
  return covered;
}
