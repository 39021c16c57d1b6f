import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quoteKey, utf8 } from '@tessera/base';
import { AlreadyExistsError } from '../txn/txn-errors.ts';

test('errors: text keys are readable, and other bytes are escaped', () => {
  assert.equal(quoteKey(utf8('city/Malmö')), '"city/Malmö"');
  assert.equal(quoteKey(utf8('a"b\\c\n')), String.raw`"a\"b\\c\x0a"`);
  assert.equal(quoteKey(Uint8Array.of(0x74, 0x80, 0, 0xff)), String.raw`"t\x80\x00\xff"`);
  assert.equal(new AlreadyExistsError(utf8('user/1')).message, 'key "user/1" already exists');
});
