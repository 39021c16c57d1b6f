import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { compareBytes, toHex } from '@tessera/base';
import {
  decodeKey,
  decodeValue,
  encodeKey,
  encodeValue,
  expiryOf,
  type KeyPart,
  Layout,
  withExpiry,
} from '@tessera/kv-format';
import * as fc from 'fast-check';
import { parseLocation } from './location.ts';

const NONE = new Uint8Array();
const KINDS = ['Uint8Array', 'String', 'Number', 'BigInt', 'Boolean', 'Date'];

function compareParts(a: KeyPart, b: KeyPart): number {
  const kinds = KINDS.indexOf(a.constructor.name) - KINDS.indexOf(b.constructor.name);
  if (kinds !== 0) return kinds;
  if (typeof a === 'string' || a instanceof Uint8Array) return Buffer.compare(Buffer.from(a), Buffer.from(b as string));
  return a < b ? -1 : a > b ? 1 : 0;
}

test('keys: encoded tuples decode to the same parts and sort like the tuples', async () => {
  const part = fc.oneof(
    fc.array(fc.constantFrom(0, 1, 255), { maxLength: 3 }).map((bytes) => Uint8Array.from(bytes)),
    fc.string({ unit: fc.constantFrom('\0', 'a', 'é', '\ufeff', '😀'), maxLength: 3 }),
    fc.double({ noNaN: true }).map((number) => number + 0),
    fc.bigInt(),
    fc.bigInt(-300n, 300n),
    fc.boolean(),
    fc.date({ noInvalidDate: true }),
  );
  const tuple = fc.array(part, { maxLength: 2 });
  const property = fc.property(tuple, tuple, tuple, (shared, restA, restB) => {
    const [a, b] = [
      [...shared, ...restA],
      [...shared, ...restB],
    ];
    assert.deepEqual(decodeKey(encodeKey(NONE, a), 0), a);
    const orders = a.slice(0, b.length).map((each, i) => compareParts(each, b[i] as KeyPart));
    const expected = orders.find((order) => order !== 0) ?? a.length - b.length;
    assert.equal(Math.sign(compareBytes(encodeKey(NONE, a), encodeKey(NONE, b))), Math.sign(expected));
  });
  await fc.assert(property, { numRuns: 1000, seed: 1 });
  assert.deepEqual(encodeKey(NONE, [-0]), encodeKey(NONE, [0]));
});

test('keys: parts without an order or an exact encoding are rejected', () => {
  for (const part of [Number.NaN, undefined, null, {}, ['a'], new Date(Number.NaN), '\ud800', 1n << 2048n]) {
    assert.throws(() => encodeKey(NONE, ['users', part as never]), /invalid key \[ 'users'/);
  }
});

test('values: every supported value comes back as it was written', async () => {
  const options = { withBigInt: true, withDate: true, withMap: true, withSet: true } as const;
  const key = fc.oneof(fc.constantFrom('$date', '$$', '__proto__', 'constructor', 'toJSON'), fc.string());
  const values = [
    fc.double(),
    fc.string({ unit: 'binary' }),
    fc.uint8Array(),
    fc.constantFrom(null, undefined, '\ud800'),
  ];
  const property = fc.property(fc.anything({ ...options, key, values }), (value) => {
    assert.ok(fc.stringify(decodeValue(NONE, encodeValue([value]))) === fc.stringify([value]));
  });
  await fc.assert(property, { numRuns: 300, seed: 1 });
  assert.deepEqual(decodeValue(NONE, encodeValue(runInNewContext('({ at: new Date(5) })'))), { at: new Date(5) });
});

test('values: a value that would not come back is rejected with its path', () => {
  assert.throws(() => encodeValue({ a: [1, new URL('http://a')] }), /value\.a\.1: it is an instance of URL/);
  assert.throws(() => encodeValue({ run() {} }), /value\.run: it is a function/);
  assert.throws(() => encodeValue(undefined), /store null, or delete the key/);
  const loop: Record<string, unknown> = {};
  loop['self'] = loop;
  assert.throws(() => encodeValue(loop), /circular/);
  for (const record of ['', '\x07{}', '\x01{', '\x02{"$new":1}']) {
    assert.throws(() => decodeValue(NONE, Buffer.from(record)), { code: 'Client:UnreadableEntry' });
  }
});

test('format: keys and records have the documented bytes', () => {
  const layout = new Layout('n');
  const key = layout.data.key(['a\0', 1, -2n, true]);
  assert.equal(toHex(key), 'F56B76026E0064026100FF0003BFF000000000000004FEFD07');
  assert.equal(toHex(layout.expiryKey(2, layout.locks.key(['a']))), 'F56B76026E006503C0000000000000006C026100');
  const record = withExpiry(encodeValue({ $a: 1n }), 2);
  assert.equal(Buffer.from(record).toString('latin1'), '\x12\x40\0\0\0\0\0\0\0{"$$a":{"$bigint":"1"}}');
  assert.equal(expiryOf(record), 2);
});

test('locations: URLs are parsed, and near misses do not become directories', () => {
  assert.deepEqual(parseLocation('tessera://a,[::1]:7/?app=n'), {
    kind: 'cluster',
    endpoints: ['a:2379', '[::1]:7'],
    app: 'n',
  });
  assert.deepEqual(parseLocation('C:\\data'), { kind: 'directory', path: 'C:\\data' });
  for (const text of ['', '127.0.0.1:2379', ':memory', 'redis://a', 'tessera://', 'tessera://a/b', 'tessera://a?x=1']) {
    assert.throws(() => parseLocation(text), { code: 'Client:InvalidArgument' }, text);
  }
  assert.throws(
    () => parseLocation('tessera://u:secret@a'),
    ({ message }: Error) => !message.includes('secret'),
  );
});
