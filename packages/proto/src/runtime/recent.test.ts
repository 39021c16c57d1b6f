import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, Prng, utf8 } from '@tessera/base';
import { Context, RawGetRequest, RawPutRequest } from '../gen/kvrpcpb.ts';
import { DecodeError } from './reader.ts';

const contextOf = (bytes: Uint8Array): Context => RawGetRequest.decode(bytes).context ?? assert.fail('no context');

test('recent: requests with the same context share it, and it does not alias their bytes', () => {
  const context = { regionId: 7, resourceGroupTag: utf8('tag') };
  const bytes = RawGetRequest.encode({ context });
  contextOf(bytes);
  const borrowed = bytes.slice();
  const kept = contextOf(borrowed);
  borrowed.fill(0);
  assert.equal(contextOf(bytes), kept);
  assert.deepEqual(kept, Context.decode(Context.encode(context)));
  assert.equal(RawPutRequest.decode(bytes).context, kept);
});

test('recent: contexts that differ anywhere or share a prefix are distinguished', () => {
  const prng = new Prng(1);
  for (let i = 0; i < 20_000; i++) {
    const context = {
      regionId: prng.pick([0, 1, 2, 129, 257, 2 ** 40]),
      regionEpoch: prng.chance(0.3) ? undefined : { version: prng.pick([1, 2]) },
      requestSource: 'x'.repeat(prng.pick([0, 1, 2, 110, 120, 130, 257])),
      clusterId: prng.pick([0n, 1n, 2n]),
    };
    assert.deepEqual(contextOf(RawGetRequest.encode({ context })), Context.decode(Context.encode(context)));
  }
});

test('recent: a context that comes in two parts is merged, and changes none that is shared', () => {
  const first = RawGetRequest.encode({ context: { regionId: 9, regionEpoch: { version: 1 } } });
  const second = RawGetRequest.encode({ context: { term: 5, regionEpoch: { confVer: 3 } } });
  const before = Context.encode(contextOf(first));
  const merged = contextOf(concatBytes(first, second));
  assert.deepEqual([merged.regionId, merged.term, { ...merged.regionEpoch }], [9, 5, { confVer: 3, version: 1 }]);
  assert.deepEqual(Context.encode(contextOf(first)), before);
});

test('recent: a corrupt context is rejected every time', () => {
  const damaged = Uint8Array.of(10, 4, 8, 1, 18, 9);
  for (let i = 0; i < 3; i++) assert.throws(() => contextOf(damaged), DecodeError);
});
