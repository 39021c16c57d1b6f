import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, utf8 } from '@tessera/base';
import {
  DEFINITION_PREFIX,
  definitionsPrefix,
  KV_PREFIX,
  keyspacePrefix,
  tableBlockOf,
  tablePrefix,
} from '@tessera/codec';
import { optionFor } from './grant-advice.ts';

test('denial: each kind of key names the option that grants it', () => {
  const entry = (name: string): Uint8Array => concatBytes(KV_PREFIX, utf8(`\x02${name}\0d`));
  const cases: readonly (readonly ['read' | 'write', Uint8Array, RegExp])[] = [
    ['read', entry('blog'), /^--read-namespace blog$/],
    ['write', entry('default'), /^--write-namespace default; or, .* --app shop$/],
    ['read', entry('a\nb'), /^--read-namespace NAME$/],
    ['write', concatBytes(keyspacePrefix('txn', 3), entry('blog')), /^--write-namespace blog .*--keyspace/],
    ['write', concatBytes(definitionsPrefix('blog'), utf8('posts')), /^--write-namespace blog$/],
    ['write', tablePrefix(tableBlockOf('shop') + 1), /^--write-namespace shop$/],
    ['read', tablePrefix(2 ** 40 + 1), /^--read-namespace NAME or --read-table/],
    ['read', concatBytes(DEFINITION_PREFIX, utf8('users')), /^--read-table users; or, .*option app/],
    ['write', concatBytes(DEFINITION_PREFIX, utf8('users')), /^--write-table without a name/],
    ['write', utf8('orders/1'), /^--write PREFIX$/],
  ];
  for (const [role, key, option] of cases) assert.match(optionFor(role, key, [entry('shop')]), option);
  assert.match(optionFor('read', entry('shop'), [keyspacePrefix('txn', 0)]), /select the keyspace/);
});
