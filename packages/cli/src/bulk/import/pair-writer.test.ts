/** The fallback to ordinary writes when SST ingestion fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, TesseraError, utf8 } from '@tessera/base';
import { openEmbedded } from '@tessera/embedded';
import { createMemoryEnv, ManualClock, withTime } from '@tessera/env/memory';
import { PairWriter } from './pair-writer.ts';

const NOTHING = utf8('nothing');

for (const [code, triesAfterMinutes] of [
  ['Backup:Failed', 2],
  ['Backup:Refused', 1],
] as const) {
  test(`import: ordinary writes are used while SST ingestion fails with ${code}`, async () => {
    const clock = new ManualClock();
    const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work);
    const db = await inTime(openEmbedded('/db', { env: createMemoryEnv({ clock }) }));
    let tries = 0;
    const loader = {
      load: async (): Promise<void> => {
        tries++;
        throw new TesseraError(code, 'a store is away');
      },
      close: () => {},
    };
    const reasons: string[] = [];
    const writer = new PairWriter(db, { slower: (why) => void reasons.push(why) }, loader);
    for (const value of ['one', 'two']) writer.add({ key: utf8('k'), value: utf8(value) });
    await inTime(writer.load());
    assert.equal(fromUtf8((await inTime((await inTime(db.snapshot())).get('k'))) ?? NOTHING), 'two');
    writer.add({ key: utf8('l'), value: utf8('three') });
    await inTime(writer.load());
    assert.deepEqual([tries, reasons], [1, ['a store is away']]);
    clock.advance(3 * 60_000);
    writer.add({ key: utf8('m'), value: utf8('four') });
    await inTime(writer.finish());
    assert.equal(tries, triesAfterMinutes);
    assert.deepEqual(
      [writer.pairs, fromUtf8((await inTime((await inTime(db.snapshot())).get('m'))) ?? NOTHING)],
      [4, 'four'],
    );
    await inTime(db.close());
  });
}

test('import: no further transaction begins after one has failed', async () => {
  const clock = new ManualClock();
  const db = await withTime(clock, openEmbedded('/db', { env: createMemoryEnv({ clock }) }));
  const writer = new PairWriter(db, { slower: () => {} }, { load: async () => {}, close: () => {} });
  for (let i = 0; i < 10_000; i++) writer.add({ key: utf8(`k${i}`), value: NOTHING });
  let begun = 0;
  db.transaction = async (): Promise<never> =>
    begun++ === 0 ? Promise.reject(new Error('failed')) : (undefined as never);
  await assert.rejects(writer.finish(), /failed/);
  await withTime(clock, db.close());
  assert.ok(begun < 20, `all ${begun} transactions began`);
});
