import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mapAhead, runConcurrently } from './concurrency.ts';
import { Prng } from './prng.ts';

const RUNNERS = {
  runConcurrently,
  async mapAhead(items: number[], limit: number, work: (item: number) => Promise<void>): Promise<void> {
    let next = 0;
    for await (const item of mapAhead(items, limit, (one) => work(one).then(() => one))) assert.equal(item, next++);
  },
};

for (const [name, run] of Object.entries(RUNNERS)) {
  test(`${name}: keeps to its limit, and rejects only when no work is running or will start`, async () => {
    for (let seed = 0; seed < 100; seed++) {
      const prng = new Prng(seed);
      const [limit, failing] = [prng.int(1, 6), prng.int(0, 40)];
      const items = [...Array(20).keys()];
      let [running, started, startedAtFailure] = [0, 0, items.length];
      const work = async (item: number): Promise<void> => {
        started++;
        assert.ok(++running <= limit);
        for (let left = prng.int(1, 30); left > 0; left--) await undefined;
        running--;
        if (item !== failing) return;
        startedAtFailure = started;
        throw new Error('failed');
      };
      const done = run(items, limit, work);
      await (failing < items.length ? assert.rejects(done, /^Error: failed$/) : done);
      assert.equal(running, 0);
      assert.ok(started >= startedAtFailure && started < startedAtFailure + limit + 1, `seed ${seed}`);
    }
  });
}
