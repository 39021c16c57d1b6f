/** Fixed seeds of the verification model. See `verification-model.ts` for longer runs. */
import { test } from 'node:test';
import { VerificationModel } from './verification-model.ts';

/** Five consecutive seeds cover all irregularities. In the last one, a compaction meets raw keys during a round. */
for (const seed of [0, 1, 2, 3, 4, 891_470_544]) {
  test(`verification model: no false alarm, and an unrecorded irregularity is reported (seed ${seed})`, () =>
    new VerificationModel(seed).run().catch((cause: unknown) => {
      throw new Error(`replay with: npm run suite -- verification ${seed} --trace`, { cause });
    }));
}
