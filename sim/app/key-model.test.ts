import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KeyModel } from './key-model.ts';

const read = (model: KeyModel, values: (string | undefined)[], atMs = 0) =>
  model.read(new Map(values.entries()), atMs, atMs);

test('key model: an unknown write may apply late and wholly, but not after a later write', () => {
  const model = new KeyModel('keys');
  model.write([0, 1], { value: 'a', isAtomic: true }, false);
  read(model, [undefined, undefined]);
  assert.throws(() => read(model, ['a', undefined]), /key 1 is undefined/);
  read(model, ['a', 'a']);
  assert.throws(() => read(model, [undefined]), /must be a/);
  model.write([0], { value: 'b' }, false);
  model.write([0], { value: 'c' }, true);
  assert.throws(() => read(model, ['b']), /must be c/);
});

test('key model: an unknown write may apply between two reads that overlap', () => {
  const model = new KeyModel('keys');
  model.write([0], { value: 'a' }, false);
  model.read(new Map([[0, 'a']]), 0, 10);
  read(model, [undefined], 9);
  assert.throws(() => read(model, [undefined], 10), /must be a/);
  assert.ok(model.isCertain);
});

test('key model: a value expires neither early nor late', () => {
  const model = new KeyModel('keys');
  model.write([0], { value: 'a', expiresMs: [10, 20] }, true);
  assert.throws(() => read(model, [undefined], 9));
  read(model, ['a'], 15);
  assert.throws(() => read(model, ['a'], 21));
  read(model, [undefined], 21);
});
