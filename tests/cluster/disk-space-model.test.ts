/** Fixed seeds of the disk space model. See `disk-space-model.ts` for longer runs. */
import { test } from 'node:test';
import { DiskSpaceModel } from './disk-space-model.ts';

for (const seed of [2, 3, 4]) {
  test(`disk space model: the disks hold what is live, and idle stores stop writing (seed ${seed})`, () =>
    new DiskSpaceModel(seed).run().catch((cause: unknown) => {
      throw new Error(`replay with: npm run suite -- disk-space ${seed} --trace`, { cause });
    }));
}
