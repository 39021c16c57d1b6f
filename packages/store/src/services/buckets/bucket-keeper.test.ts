import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, Prng, utf8 } from '@tessera/base';
import { Tikv } from '@tessera/proto/tikvpb';
import * as tipb from '@tessera/proto/tipb';
import { lsmOnly, TestCluster } from '../../testing/test-cluster.ts';

const CHECKSUM = 105;

test(
  'buckets: PD receives the traffic of each bucket, and clients learn when buckets have changed',
  lsmOnly(),
  async () => {
    const cluster = new TestCluster();
    try {
      await cluster.startPd();
      await cluster.startStore({
        'coprocessor.enable-region-bucket': true,
        'coprocessor.region-bucket-size': 2 ** 20,
        'storage.flush-interval': 5000,
      });
      await cluster.advance(11_000);
      const client = cluster.client();
      const { buckets } = cluster.pd;
      const keyOf = (i: number): Uint8Array => utf8(`k${String(i).padStart(3, '0')}`);
      const random = new Prng(1);
      const value = Uint8Array.from({ length: 2 ** 13 }, () => random.int(0, 255));
      for (let i = 0; i < 800; i += 100) {
        const pairs = Array.from({ length: 100 }, (_, j) => ({ key: keyOf(i + j), value }));
        const put = client.unary(Tikv.RawBatchPut, { context: cluster.context(), pairs });
        assert.equal((await cluster.withTime(put, 10)).error, '');
      }
      await cluster.advance(25_000);
      const cut = must(buckets.at(-1), 'a report');
      assert.ok(cut.keys.length > 4, `${cut.keys.map(fromUtf8)}`);
      assert.deepEqual([cut.regionId, fromUtf8(cut.keys[0] as Uint8Array)], [cluster.pd.region?.id, '']);
      const written = buckets.reduce((sum, { stats }) => sum + (stats?.writeKeys.reduce((a, b) => a + b, 0) ?? 0), 0);
      assert.equal(written, 800);

      buckets.length = 0;
      const hot = cut.keys.length - 3;
      for (let i = 0; i < 30; i++) {
        const get = client.unary(Tikv.RawGet, { context: cluster.context(), key: cut.keys[hot] as Uint8Array });
        await cluster.withTime(get, 10);
      }
      await cluster.advance(12_000);
      const reads = buckets.map(({ stats }) => stats?.readKeys ?? []);
      assert.equal(
        reads.reduce((sum, each) => sum + (each[hot] ?? 0), 0),
        30,
      );
      assert.equal(
        reads.flat().reduce((a, b) => a + b, 0),
        30,
      );

      const data = tipb.ChecksumRequest.encode({ scanOn: 0, algorithm: 0 });
      const ask = (bucketsVersion: number) => {
        const context = cluster.context({ bucketsVersion });
        const ranges = [{ start: utf8('k'), end: utf8('l') }];
        return cluster.withTime(client.unary(Tikv.Coprocessor, { context, tp: CHECKSUM, startTs: 5n, data, ranges }));
      };
      assert.equal((await ask(0)).latestBucketsVersion, cut.version);
      assert.equal((await ask(cut.version)).regionError, undefined);
      const refused = (await ask(1)).regionError?.bucketVersionNotMatch;
      assert.deepEqual([refused?.version, refused?.keys.length], [cut.version, cut.keys.length]);
    } finally {
      await cluster.close();
    }
  },
);
