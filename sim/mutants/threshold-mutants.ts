/** Deliberate bugs in code paths that a run reaches only with drawn thresholds. See `mutants.ts`. */
import { LevelLock, SstIngestion } from '@tessera/engine/testing/internals';
import { RegionKv } from '@tessera/raftstore';
import { KeySteps, kvPrewrite } from '@tessera/storage/testing/internals';
import type { Mutant } from './mutant.ts';
import { replace } from './mutant-tools.ts';

/** Makes the steps pass over a key whose first attempt has thrown. */
function skipInterrupted(steps: KeySteps<object>): void {
  const key = steps.key.bind(steps);
  let startedIndex = -1;
  steps.key = (index, reader) => {
    if (index === startedIndex) return undefined;
    startedIndex = index;
    return key(index, reader);
  };
}

export const THRESHOLD_MUTANTS: readonly Mutant[] = [
  {
    name: 'raw-reads-overtake',
    what: 'a raw lease read does not wait for committed entries, although no lock covers their keys',
    scenario: 'mix',
    apply: () =>
      replace(
        RegionKv.prototype,
        'read',
        (read) =>
          function (this: RegionKv, context, lockCheck, readTs) {
            return read.call(this, context, lockCheck, readTs ?? 1n);
          },
      ),
  },
  {
    name: 'step-skips-key',
    what: 'a prewrite that runs in steps resumes after the key for which it had to load a block',
    scenario: 'compactions',
    apply: () =>
      replace(kvPrewrite, 'open', (open) => (...given) => {
        const opened = open?.(...given) ?? {};
        if (opened instanceof KeySteps) skipInterrupted(opened);
        return opened;
      }),
  },
  {
    name: 'compactions-overlap',
    what: 'a running compaction does not claim its output level, so that another one takes its files from there',
    scenario: 'compactions',
    apply: () =>
      replace(
        LevelLock.prototype,
        'share',
        (share) =>
          function <T>(this: LevelLock, ...[compaction, merge]: Parameters<typeof share<T>>) {
            return (share<T>).call(this, { ...compaction, outputLevel: compaction.level }, merge);
          },
      ),
  },
  {
    name: 'ingested-too-old',
    what: 'an ingested file gets a sequence number from before the latest writes',
    scenario: 'begins',
    apply: () =>
      replace(
        SstIngestion.prototype,
        'edit',
        (edit) =>
          function (this: SstIngestion, current, firstSequence, merging) {
            const { added } = edit.call(this, current, Math.max(1, firstSequence - 3), merging);
            return { ...edit.call(this, current, firstSequence, merging), added };
          },
      ),
  },
];
