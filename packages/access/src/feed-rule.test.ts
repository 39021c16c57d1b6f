import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { ChangeData, ChangeDataRequest, type ChangeDataRequestInit } from '@tessera/proto/cdcpb';
import { decide } from './decision.ts';
import { storeRules } from './grpc-rules.ts';

const reader = { name: 'reader', isCluster: false, grants: [{ role: 'read', prefix: utf8('orders/') }] } as const;

test('change feed: a prefix user may deregister, but may register only within the prefix', () => {
  for (const { path } of [ChangeData.EventFeed, ChangeData.EventFeedV2]) {
    const rule = storeRules(true).get(path);
    const decisionOf = (init: ChangeDataRequestInit): string =>
      decide(reader, path, rule, rule?.keyed?.keysOf(ChangeDataRequest.decode(ChangeDataRequest.encode(init)))).kind;
    const orders = { startKey: encodeBytes(utf8('orders/')), endKey: encodeBytes(utf8('orders0')) };
    assert.equal(decisionOf({ request: { kind: 'deregister', value: {} } }), 'yes');
    assert.equal(decisionOf({ request: { kind: 'register', value: {} }, ...orders }), 'yes');
    assert.equal(decisionOf({ request: { kind: 'register', value: {} } }), 'no');
    // The store treats a message without a request kind as a registration.
    assert.equal(decisionOf({}), 'no');
  }
});
