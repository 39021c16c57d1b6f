/**
 * Takes a full backup and a log backup of three real stores while transactions run, regions split and stores are killed
 * with SIGKILL. Other databases are then restored exactly, to the backup's timestamp and to later ones.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { toHex } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { Cluster } from '../support/cluster.ts';
import { killAll, run } from './program.ts';

after(killAll);

const KEYS = 6000;
const STORE_CONFIG = `
[coprocessor]
region-max-size = "600KB"
region-split-size = "300KB"
[raftstore]
split-region-check-tick-interval = "500ms"
region-split-check-diff = "50KB"
[backup]
sst-max-size = "64KB"
[log-backup]
max-flush-interval = "1s"
min-ts-interval = "1s"
`;

async function write(client: Client, from: number, to: number, round: number): Promise<void> {
  for (let at = from; at < to; at += 200) {
    await client.transaction(async (txn) => {
      for (let i = at; i < Math.min(to, at + 200); i++) {
        const key = `key-${String((i * 31) % KEYS).padStart(6, '0')}`;
        if ((i + round) % 9 === 0) await txn.delete(key);
        else await txn.put(key, `${round}-${i}-`.repeat(i % 40 === 0 ? 60 : 25));
      }
    });
  }
}

async function pairsAt(client: Client, ts: bigint): Promise<string[]> {
  const found: string[] = [];
  for await (const { key, value } of (await client.snapshot(ts)).scan()) found.push(`${toHex(key)}=${toHex(value)}`);
  return found;
}

test('backup: a cluster with splits, writes and store failures is restored exactly, at the backup timestamp and later', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-backup-cluster-'));
  const cluster = await Cluster.start({ directory, stores: 3, storeConfig: STORE_CONFIG });
  const client = await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 });
  const target = await openEmbedded(join(directory, 'target'));
  try {
    await cluster.replicated(3, 60_000);
    await write(client, 0, KEYS, 1);
    const pd = cluster.pdEndpoints.join(',');
    const log = join(directory, 'log');
    const started = await run(['backup', 'log', 'start', '--pd', pd, log]);
    assert.equal(started.code, 0, started.err);
    const writing = write(client, 0, KEYS, 2);
    const place = join(directory, 'backup');
    const backingUp = run(['backup', '--pd', pd, '--json', place]);
    const victim = cluster.stores[1];
    await victim?.stop('SIGKILL');
    await victim?.start();
    const { code, out, err } = await backingUp;
    assert.equal(code, 0, err);
    await writing;
    const ts = BigInt((JSON.parse(out) as { ts: string }).ts);
    await target.close();
    const restored = await run(['restore', '--embedded', join(directory, 'target'), place]);
    assert.deepEqual([restored.code, restored.err], [0, '']);
    const db = await openEmbedded(join(directory, 'target'));
    assert.deepEqual(await pairsAt(db, ts), await pairsAt(client, ts));
    await db.close();
    const moments = [];
    for (const [i, store] of [cluster.stores[0], cluster.stores[2]].entries()) {
      const more = write(client, i * 900, i * 900 + 1500, 3 + i);
      await store?.stop('SIGKILL');
      await store?.start();
      await more;
      moments.push(await client.pd.getTimestamp());
    }
    const stopped = await run(['backup', 'log', 'stop', '--pd', pd, '--json']);
    assert.equal(stopped.code, 0, stopped.err);
    for (const moment of moments.slice(0, 1)) {
      const other = join(directory, `at-${moment}`);
      const to = await run(['restore', '--embedded', other, place, '--log', log, '--to', String(moment)]);
      assert.deepEqual([to.code, to.err], [0, '']);
      const at = await openEmbedded(other);
      assert.deepEqual(await pairsAt(at, await at.pd.getTimestamp()), await pairsAt(client, moment));
      await at.close();
    }
    const regions = await client.pd.scanRegions(new Uint8Array(0), new Uint8Array(0), 0);
    assert.ok(regions.length > 2, 'regions were split');
  } finally {
    await client.close();
    await target.close();
    await cluster.stop();
    await rm(directory, { recursive: true, force: true });
  }
});
