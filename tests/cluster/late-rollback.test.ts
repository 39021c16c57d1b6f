/** Scans skip runs of deleted keys that earlier scans have found, also after a rollback was recorded in such a run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8 } from '@tessera/base';
import { simulate } from '../backup/backup-model-cluster.ts';
import { rollBack } from '../support/manual-transaction.ts';

test('scan: a late rollback below a deletion does not bring the key back', () =>
  simulate(async (_, open) => {
    const client = (await open('V1', {}, 1)).client();
    const keys = Array.from({ length: 1500 }, (_, i) => `key${1000 + i}`);
    const writer = await client.begin();
    await writer.batchPut([...keys, 'last'].map((key) => [key, 'value']));
    const commitTs = await writer.commit();
    const slowTs = await client.pd.getTimestamp();
    await client.transaction((txn) => Promise.all(keys.map((key) => txn.delete(key))));
    await client.drain();
    const scan = async (reverse: boolean): Promise<string[]> => {
      const found: string[] = [];
      for await (const { key } of (await client.snapshot()).scan({ reverse })) found.push(fromUtf8(key));
      return found;
    };
    assert.deepEqual(await scan(false), ['last']);
    await rollBack(client, slowTs, 'key2100');
    // This rollback rewrites the commit record that has its timestamp.
    await rollBack(client, commitTs, 'key2300');
    assert.deepEqual([await scan(false), await scan(true)], [['last'], ['last']]);
  }));
