import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, fromUtf8, utf8 } from '@tessera/base';
import { encodeBytes, keyspacePrefix } from '@tessera/codec';
import { withoutParting } from './key-groups.ts';
import { newEpoch, newRegion } from './region.ts';

const regionOf = (start: Uint8Array) => newRegion(1, start, new Uint8Array(0), newEpoch(1, 1), []);

test('key groups: a split key moves to the start of its group, or to the end if the region starts with the group', () => {
  const cuts = (start: string, ...keys: string[]) =>
    withoutParting(regionOf(utf8(start)), keys.map(utf8)).map(fromUtf8);
  assert.deepEqual(cuts('', '{a}/1', '{a}', 'b/{a}/1', '{}x', '{a', '{"json": 1}'), [
    '{a}',
    '{a}',
    'b/{a}/1',
    '{}x',
    '{a',
    '{"json": 1}',
  ]);
  assert.deepEqual(cuts('{a}', '{a}/7'), ['{a~']);
  assert.deepEqual(cuts('{a}/3', '{a}/7'), ['{a~'], 'a boundary that already existed');
  const long = `{${'x'.repeat(300)}}/1`;
  assert.deepEqual(cuts('', long), [long]);
});

test('key groups: boundaries of API V2 and transactional keys are encoded', () => {
  const raw = (key: string) => encodeBytes(concatBytes(keyspacePrefix('raw', 5), utf8(key)));
  const inner = [
    raw('{customer-000042}/order/1'),
    raw('plain/{a}/1'),
    encodeBytes(utf8('{t}/1')),
    encodeBytes(utf8('r')),
  ];
  const outer = [raw('{customer-000042}'), raw('plain/{a}/1'), encodeBytes(utf8('{t}')), encodeBytes(utf8('r'))];
  assert.deepEqual(withoutParting(regionOf(utf8('')), inner), outer);
});
