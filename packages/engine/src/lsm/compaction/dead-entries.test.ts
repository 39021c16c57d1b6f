import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemoryEnv } from '@tessera/env/memory';
import { resolveOptions } from '../options.ts';
import { LEVELS, type TableFile, Version } from '../version/version.ts';
import { DeadEntries } from './dead-entries.ts';

// The compactor picks once to see whether work is due, and again under its lock. It would repeat both forever.
test('dead entries: a pick among many suspects is found, and stays the same until it is compacted', () => {
  for (const due of [0, 700]) {
    const added = Array.from({ length: 1024 }, (_, number) => {
      const key = `${number}`.padStart(4, '0');
      const counts = { entries: 2000, deletions: 2000, sizeBytes: 1, largestSequence: number === due ? 1 : 9 };
      const file = {
        ...counts,
        number,
        cf: 0,
        smallest: key,
        largest: key,
        blobs: [],
        rangeDeletions: 0,
        references: 0,
      };
      return { level: LEVELS - 1, file: file as unknown as TableFile };
    });
    const version = Version.empty(() => {}).apply({ added, removed: [] });
    const deadEntries = new DeadEntries(resolveOptions({ ...createMemoryEnv(), directory: '/' }));
    const pick = () => deadEntries.pick(version, 5, true)?.inputs[0]?.number;
    assert.deepEqual([pick() ?? pick(), pick(), pick()], [due, due, due]);
  }
});
