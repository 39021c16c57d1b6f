import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { AlreadyExistsError } from '../txn/txn-errors.ts';
import { quoteKey, requoteDeniedKeys } from './quote-key.ts';

test('errors: text keys are readable, and other bytes are escaped', () => {
  assert.equal(quoteKey(utf8('city/Malmö')), '"city/Malmö"');
  assert.equal(quoteKey(utf8('a"b\\c\n')), String.raw`"a\"b\\c\x0a"`);
  assert.equal(quoteKey(Uint8Array.of(0x74, 0x80, 0, 0xff)), String.raw`"t\x80\x00\xff"`);
  assert.equal(new AlreadyExistsError(utf8('user/1')).message, 'key "user/1" already exists');
});

test('errors: the keys in a denial are formatted like all others', () => {
  const denial = (keys: string): string => `permission denied: KvScan needs the role read for keys from ${keys}`;
  const sent = denial(`${JSON.stringify('\xf5\x00\x9f"')} to ${JSON.stringify('Malm\xc3\xb6')}`);
  assert.equal(requoteDeniedKeys(sent), denial(String.raw`"\xf5\x00\x9f\"" to "Malmö"`));
  const escaped = denial(String.raw`"\xf5" to the last key`);
  assert.equal(requoteDeniedKeys(escaped), escaped);
  assert.equal(requoteDeniedKeys('invalid key "é"'), 'invalid key "é"');
});
