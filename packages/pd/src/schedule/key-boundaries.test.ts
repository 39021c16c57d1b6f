import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { keyspaceBoundaries, keyspaceBoundariesIn } from './key-boundaries.ts';

const hex = (key: string): string => Buffer.from(key, 'latin1').toString('hex');

test('keyspaces: boundaries match the label rules of TiKV PD', () => {
  assert.deepEqual(keyspaceBoundaries(0).map(hex), [
    '7200000000000000fb',
    '7200000100000000fb',
    '7800000000000000fb',
    '7800000100000000fb',
  ]);
  assert.deepEqual(keyspaceBoundaries(0xff_ffff).map(hex), ['72ffffff00000000fb', '78ffffff00000000fb']);
});

test('keyspaces: the boundaries inside a region match an exhaustive search', () => {
  const random = new Prng(7);
  const ids = [0, 1, 2, 5, 255, 256, 65_535, 65_536, 70_000, 0xff_ffff];
  const all = [...new Set(ids.flatMap(keyspaceBoundaries))].sort();
  const next = (from: number): number | undefined => ids.find((id) => id >= from);
  const ends = [
    '',
    'a',
    'r',
    'r\0',
    's',
    'x',
    'x\0\0\x05t\x80',
    'y',
    '\xff',
    ...all,
    ...all.map((key) => `${key}\0`),
  ].sort();
  let found = 0;
  for (let i = 0; i < 2000; i++) {
    const [a = '', b = ''] = [ends[random.int(0, ends.length)], ends[random.int(0, ends.length)]].sort();
    const endKey = a === b || random.chance(0.25) ? '' : b;
    const wanted = all.filter((key) => key > a && (endKey === '' || key < endKey));
    assert.deepEqual(keyspaceBoundariesIn({ startKey: a, endKey }, next).map(hex), wanted.map(hex));
    found += wanted.length;
  }
  assert.ok(found > 1000);
});
