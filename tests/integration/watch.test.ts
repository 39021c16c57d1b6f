/** One of three real stores is killed. A watch continues, and a second watch resumes where the first one stopped. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from '@tessera/client';
import { Cluster } from '../support/cluster.ts';
import { killAll, run } from './program.ts';

const directory = mkdtempSync(join(tmpdir(), 'tessera-watch-'));
after(() => {
  killAll();
  rmSync(directory, { recursive: true, force: true });
});

test('watch: no change is missed or duplicated across a store crash, or when resuming from a token', async () => {
  const cluster = await Cluster.start({ directory, stores: 3 });
  await cluster.replicated(3, 60_000);
  await using client = await connect({ pdEndpoints: [cluster.pd.address], timeoutMs: 60_000 });
  const delivered: string[] = [];
  let token: string | undefined;
  const follow = async (count: number): Promise<void> => {
    const watch = client.watch({ prefix: 'n/', ...(token === undefined ? {} : { from: token }) });
    await watch.startTs;
    begun.resolve();
    for await (const change of watch) {
      assert.ok(change.kind !== 'gap');
      delivered.push(Buffer.from(change.key).toString());
      token = watch.token;
      if (delivered.length === count) break;
    }
  };
  let begun = Promise.withResolvers<void>();
  const first = follow(30);
  await begun.promise;
  const keys = Array.from({ length: 60 }, (_, i) => `n/${String(i).padStart(2, '0')}`);
  const leader = cluster.stores[0] ?? assert.fail();
  await cluster.lead(leader, 30_000);
  for (const [i, key] of keys.entries()) {
    if (i === 20) await leader.stop('SIGKILL');
    if (i === 45) await leader.start();
    await client.transaction(async (txn) => await txn.put(key, 'v'), { timeoutMs: 60_000 });
  }
  await first;
  begun = Promise.withResolvers<void>();
  await follow(60);
  assert.deepEqual(delivered, keys);
  const line = ['ctl', '--pd', cluster.pd.address, '--json', 'watch', '--prefix', 'n/5', '--from', '1', '--count', '1'];
  const { code, out, err } = await run(line);
  assert.equal(code, 0, err);
  assert.equal(JSON.parse(out).key, 'n/50');
  await cluster.stop();
});
