import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from './prng.ts';
import { parseUserJson } from './user-json.ts';

const PARTS = ['', '', 'a', '\\', '\\', '\n', '"', '":', '\u0001', 'é', '#0', '1', '__proto__'];

function draw(prng: Prng, depth: number): unknown {
  const text = (): string => prng.pick(PARTS) + prng.pick(PARTS);
  if (depth === 0) return prng.pick([text(), 1.5, null]);
  const items = Array.from({ length: prng.int(0, 4) }, () => draw(prng, prng.int(0, depth)));
  return prng.chance(0.2) ? items : Object.fromEntries(items.map((item) => [text(), item]));
}

test('user JSON: every key comes back as it was written, whatever was parsed before', () => {
  const prng = new Prng(1);
  for (const key of ['\\', '\n', '"'])
    assert.deepEqual(parseUserJson(JSON.stringify({ a: 1, [key]: 2 })), { a: 1, [key]: 2 });
  for (let i = 0; i < 5000; i++) {
    const text = JSON.stringify(draw(prng, 3), null, prng.pick([0, 1]));
    assert.equal(JSON.stringify(parseUserJson(text), null, text.includes('\n') ? 1 : 0), text);
  }
});

test('user JSON: duplicates, revivers and errors behave as in JSON.parse', () => {
  assert.deepEqual(parseUserJson('{"\\u0061" : 1, "a": 2}'), { a: 2 });
  const revived = parseUserJson('{"\\t": 1.0, "b": [2.0]}', (key, value, { source }) =>
    source ? key + source : value,
  );
  assert.deepEqual(revived, { '\t': '\t1.0', b: ['02.0'] });
  assert.throws(() => parseUserJson('{"long\\tkey": x}'), /long\\tkey|tkey/);
});
