import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { Request } from '@tessera/proto/coprocessor';
import { GetRequest, PrewriteRequest, RawBatchGetRequest, RawBatchScanRequest } from '@tessera/proto/kvrpcpb';
import { MessageConverter } from './direct-messages.ts';

const converter = new MessageConverter();

test('direct messages: a converted request equals the decoded one', () => {
  const init = {
    context: { regionId: 2, regionEpoch: { version: 1 }, peer: { id: 3, storeId: 1 }, resolvedLocks: [5n] },
    mutations: [{ op: 1, key: Buffer.from('a'), value: undefined, isLocked: true }],
    secondaries: [utf8('b')],
    startVersion: 7n,
    forUpdateTsConstraints: [{ index: 0, expectedForUpdateTs: 9n }],
  };
  const decoded = PrewriteRequest.decode(new Uint8Array(PrewriteRequest.encode(init)));
  assert.deepEqual(converter.convert(PrewriteRequest, init), decoded);
});

test('direct messages: values that the codec would change and requests near a budget are declined', () => {
  const declined = [
    { version: -1n },
    { version: 2n ** 64n },
    { version: 1 },
    { key: 'text' },
    { key: new Uint8Array(33 * 1024 * 1024) },
    { context: { regionId: 1.5 } },
    { context: { traceContext: {} } },
  ];
  for (const init of declined) assert.equal(converter.convert(GetRequest, init), undefined);
  assert.equal(converter.convert(RawBatchGetRequest, { keys: Array(200_000).fill(utf8('k')) }), undefined);
});

test('direct messages: fields of the same name get the class of their own message', () => {
  const plan = { ranges: [{ start: utf8('a') }] };
  assert.deepEqual(converter.convert(Request, plan), Request.decode(new Uint8Array(Request.encode(plan))));
  const scan = { ranges: [{ startKey: utf8('a') }] };
  const decoded = RawBatchScanRequest.decode(new Uint8Array(RawBatchScanRequest.encode(scan)));
  assert.deepEqual(converter.convert(RawBatchScanRequest, scan), decoded);
});
