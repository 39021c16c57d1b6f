import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, Prng } from '@tessera/base';
import { connect } from '@tessera/client';
import { Crc64Xor } from '@tessera/codec';
import { RequestType } from '@tessera/coprocessor';
import { ChecksumRequest, ChecksumResponse } from '@tessera/proto/tipb';
import { InProcessCluster } from '../support/in-process-cluster.ts';

test('checksum: a store computes that of the visible pairs, for keys and values of any length', async () => {
  await using cluster = await InProcessCluster.start();
  await using client = await connect({ pdEndpoints: [cluster.pdUrl] });
  const prng = new Prng(1);
  for (let round = 0; round < 3; round++) {
    await client.transaction(async (txn) => {
      for (let i = 0; i < 600; i++) {
        const key = `k${prng.int(0, 900)}`.padEnd(prng.pick([0, 0, 8, 300]), '.');
        await (prng.chance(0.2) ? txn.delete(key) : txn.put(key, `${i}`.repeat(prng.pick([1, 1, 1, 40, 900]))));
      }
    });
  }
  const snapshot = await client.snapshot();
  const range = { start: Buffer.from('k'), end: Buffer.from('l') };
  for (const rule of [undefined, { oldPrefix: Buffer.from('before'), newPrefix: range.start }]) {
    const expected = new Crc64Xor();
    for await (const { key, value } of snapshot.scan(range))
      expected.add(rule === undefined ? key : concatBytes(rule.oldPrefix, key.subarray(1)), value);
    const part = { type: RequestType.checksum, ranges: [range], reverse: false, pagingSize: 0 };
    const { data } = await snapshot.runPlan(ChecksumRequest.encode({ rule }), part, {}, undefined);
    const { checksum, totalKvs, totalBytes } = ChecksumResponse.decode(data);
    assert.deepEqual([checksum, totalKvs, totalBytes], [expected.checksum, expected.pairs, expected.bytes]);
  }
});
