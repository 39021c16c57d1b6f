/** Runs the conformance suites that Keyv and abstract-level publish for their adapters. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { after, test } from 'node:test';
import keyvSuite, { keyvIteratorTests } from '@keyv/test-suite';
import Keyv from 'keyv';
import Keyv6 from 'keyv6';
import tape from 'tape';
import { open } from './index.ts';
import { KeyvTessera } from './keyv.ts';
import { TesseraLevel } from './level.ts';

const db = await open(':memory:');
after(() => db.close());

/** The part of Vitest's interface that Keyv's suite uses. */
function vitest(): object {
  const hooks = { before: [] as (() => Promise<void>)[], after: [] as (() => Promise<void>)[] };
  const it = (title: string, body: (context: object) => unknown): void =>
    void test(`keyv: ${title}`, async () => {
      let count = 0;
      let planned: number | undefined;
      const expect = (actual: unknown): object => {
        count++;
        return {
          toBe: (expected: unknown) => assert.equal(actual, expected),
          toEqual: (expected: unknown) => assert.deepEqual(actual, expected),
          toBeTruthy: () => assert.ok(actual),
          toBeFalsy: () => assert.ok(!actual),
          toBeNull: () => assert.equal(actual, null),
          toBeDefined: () => assert.notEqual(actual, undefined),
          toBeUndefined: () => assert.equal(actual, undefined),
          not: { toBe: (expected: unknown) => assert.notEqual(actual, expected) },
        };
      };
      for (const hook of hooks.before) await hook();
      await body({ expect: Object.assign(expect, { assertions: (n: number) => (planned = n) }) });
      assert.equal(count, planned ?? count);
      for (const hook of hooks.after) await hook();
    });
  return { it, beforeEach: hooks.before.push.bind(hooks.before), afterEach: hooks.after.push.bind(hooks.after) };
}

for (const suite of [keyvSuite, keyvIteratorTests]) suite(vitest() as never, Keyv as never, () => new KeyvTessera(db));

test('keyv: version 6 accepts the adapter and passes its TTL on', async () => {
  const keyv = new Keyv6({ store: new KeyvTessera(db), namespace: 'six' });
  await keyv.set('a', { n: 1 }, 60_000);
  assert.deepEqual(await keyv.get('a'), { n: 1 });
  const stored = await db.list({ prefix: ['keyv'] }).toArray();
  const expiresAt = stored.find(({ key }) => key.join().includes('six'))?.expiresAt;
  assert.ok(expiresAt !== undefined && expiresAt.getTime() < Date.now() + 3_600_000);
  await keyv.clear();
  assert.equal(await keyv.get('a'), undefined);
});

test('abstract-level: the adapter passes the abstract test suite', async (t) => {
  const harness = tape.createHarness();
  const results = harness.createStream({ objectMode: true });
  let names = 0;
  createRequire(import.meta.url)('abstract-level/test')({
    test: harness,
    factory: (options: object) => new TesseraLevel(db, { ...options, name: String(names++) }),
  });
  const failures: string[] = [];
  let passed = 0;
  let title = '';
  await new Promise((resolve) => {
    results.on('end', resolve).on('data', (row: { type: string; ok: boolean; name: string }) => {
      if (row.type === 'test') title = row.name;
      else if (row.type === 'assert' && row.ok) passed++;
      else if (row.type === 'assert') failures.push(`${title}: ${row.name}`);
    });
  });
  assert.deepEqual(failures, []);
  assert.ok(passed > 1000, `only ${passed} assertions ran`);
  t.diagnostic(`${passed} assertions`);
});
