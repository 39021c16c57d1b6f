import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from './index.ts';
import type { LogFields, Logger } from './logger.ts';
import { redactingLogger } from './redacting-log.ts';

function redacted(fields: LogFields): LogFields | undefined {
  let written: LogFields | undefined;
  const log: Logger = { warn: (_, given) => (written = given), child: () => log };
  redactingLogger(log).child({}).warn?.('message', fields);
  return written;
}

test('redacting log: removes bytes, fields that are named after keys, and keys in messages and URLs', () => {
  assert.deepEqual(
    redacted({
      value: utf8('secret'),
      startKey: '7365',
      region: { endKey: '7366', id: 4 },
      keys: ['61', '62'],
      error: new Error('key 736563726574 is locked by "alice"'),
      path: '/pd/api/v1/region/key/secret',
    }),
    {
      value: '?',
      startKey: '?',
      region: { endKey: '?', id: 4 },
      keys: ['?', '?'],
      error: 'key ? is locked by ?',
      path: '/pd/api/v1/region/key/?',
    },
  );
});

test('redacting log: keeps numbers, addresses and file names', () => {
  const fields = { store: 12, ts: 10n, file: '/data/db/000012.sst', error: 'cannot connect to 10.20.30.40:2379' };
  assert.deepEqual(redacted(fields), fields);
});

test('redacting log: a level that is off stays off', () => {
  const log: Logger = { child: () => log };
  assert.equal(redactingLogger(log).debug, undefined);
});
