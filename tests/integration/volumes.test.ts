/**
 * Copies the volumes of three stores one after another while transactions run. The cluster that starts from the copies
 * is consistent at one timestamp.
 */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Prng } from '@tessera/base';
import { connect } from '@tessera/client';
import { Cluster } from '../support/cluster.ts';
import { pairsAt, writeHistory } from '../support/history.ts';
import { killAll, Program, run } from './program.ts';

after(killAll);

test('volumes: a cluster that starts from snapshots taken at different times is consistent at an earlier timestamp', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-volumes-'));
  const cluster = await Cluster.start({ directory, stores: 3 });
  const pd = cluster.pdEndpoints.join(',');
  const open = () => connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 });
  let client = await open();
  try {
    await cluster.replicated(3, 60_000);
    const random = new Prng(11);
    await writeHistory(client, random, 5);
    const hold = new Program(['ctl', '--pd', pd, '--json', 'hold-regions']);
    const [, ts = ''] = await hold.waitFor(/"ts": ?"?(\d+)/);
    const to = BigInt(ts);
    const wanted = await pairsAt(client, to);
    // Copy PD last, because its timestamps must exceed all others.
    for (const member of [...cluster.stores, cluster.pd]) {
      await writeHistory(client, random, 2);
      member.pause();
      cpSync(member.dataDir, `${member.dataDir}.snapshot`, { recursive: true });
      member.resume();
    }
    assert.equal((await hold.stop('SIGINT')).code, 0);
    await client.close();
    for (const member of cluster.members) {
      await member.stop('SIGKILL');
      rmSync(member.dataDir, { recursive: true });
      renameSync(`${member.dataDir}.snapshot`, member.dataDir);
    }
    await cluster.pd.start();
    await cluster.ask('admin/cluster/markers/snapshot-recovering', { method: 'POST' });
    await Promise.all(cluster.stores.map((store) => store.start()));
    const recovered = await run(['ctl', '--pd', pd, '--json', 'recover-volumes', '--to', String(to)]);
    assert.equal(recovered.code, 0, recovered.err);
    assert.ok((JSON.parse(recovered.out) as { removed: number }).removed > 0, recovered.out);
    for (const store of cluster.stores) await store.stop('SIGTERM');
    await Promise.all(cluster.stores.map((store) => store.start()));
    client = await open();
    assert.deepEqual(await pairsAt(client), wanted);
    await writeHistory(client, random, 2);
  } finally {
    await client.close();
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
});
