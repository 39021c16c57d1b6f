/** The console's key listing across multiple regions. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { openEmbedded } from '@tessera/embedded';

const URL_OF_KEYS = 'http://127.0.0.1:2379/dashboard/api/keys';

test('console: lists raw and transactional keys across all regions of a keyspace', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-console-'));
  try {
    await using db = await openEmbedded(directory, {
      apiVersion: 2,
      storeConfig: {
        'coprocessor.region-max-size': '24KB',
        'coprocessor.region-split-size': '12KB',
        'raftstore.split-region-check-tick-interval': '100ms',
        'raftstore.region-split-check-diff': '4KB',
      },
    });
    const prefixOf = (mode: string): Uint8Array => Uint8Array.of(mode === 'raw' ? 0x72 : 0x78, 0, 0, 0);
    for (const mode of ['raw', 'txn']) {
      const keys: string[] = [];
      const regions = async (): Promise<number> =>
        (await db.pd.scanRegions(prefixOf(mode), Buffer.concat([prefixOf(mode), utf8('~')]), 100)).length;
      while (keys.length < 200 || (await regions()) < 3) {
        const key = `key-${String(keys.length).padStart(6, '0')}`;
        if (mode === 'raw') await db.raw.put(key, 'v'.repeat(500));
        else await db.transaction(async (txn) => await txn.put(key, 'v'.repeat(500)));
        keys.push(key);
      }
      const listed: string[] = [];
      for (let from: string | undefined = ''; from !== undefined; ) {
        const url = `${URL_OF_KEYS}?mode=${mode}&keyspace=0&from=${from}`;
        const answer = await db.context.env.network.request(url, { timeoutMs: 60_000 });
        // A region is being split.
        if (answer.status === 503) continue;
        assert.equal(answer.status, 200, fromUtf8(answer.body));
        const page = JSON.parse(fromUtf8(answer.body)) as { pairs: readonly { key: string }[]; next?: string };
        listed.push(...page.pairs.map(({ key }) => Buffer.from(key, 'hex').toString()));
        from = page.next;
      }
      assert.deepEqual(listed, keys);
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});
