import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { PageEntries } from './page-entries.ts';

async function* pages(events: string[], fails: boolean): AsyncGenerator<number[], void, undefined> {
  try {
    yield* [[1, 2], [], [3]];
    if (fails) throw new Error('a page failed');
    yield [4, 5];
  } finally {
    events.push('closed');
  }
}

async function* reference(source: AsyncGenerator<number[], void, undefined>): AsyncGenerator<number, void, undefined> {
  for await (const page of source) yield* page;
}

test('page entries: overlapping calls of next, return and throw give the results of an async generator', async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const run = async (isReference: boolean): Promise<unknown> => {
      const [prng, events] = [new Prng(seed), [] as string[]];
      const source = pages(events, prng.chance(0.3));
      const entries = isReference
        ? reference(source)
        : new PageEntries(
            () => source,
            (page) => page,
          );
      const results: Promise<unknown>[] = [];
      for (let i = 0; i < 8; i++) {
        const isNext = prng.chance(0.9);
        const call = isNext ? entries.next() : prng.chance(0.7) ? entries.return() : entries.throw(new Error('thrown'));
        // How an array iterator without `throw` fails is not part of the contract.
        results.push(call.catch((error: Error) => (isNext ? error.message : 'rejected')));
        if (prng.chance(0.5)) await results.at(-1);
      }
      return [await Promise.all(results), events];
    };
    assert.deepEqual(await run(false), await run(true), `seed ${seed}`);
  }
});
