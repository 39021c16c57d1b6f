/**
 * Deadlocks across stores. The transactions of a cycle wait at leaders on different stores, and the wait-for graph is
 * on a third store, which changes. One transaction must get a deadlock error long before its wait times out.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Client, connect, DeadlockError, type Transaction } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import * as pdpb from '@tessera/proto/pdpb';
import { Cluster, pause } from '../support/cluster.ts';
import { killAll } from './program.ts';

after(killAll);

const NAMES = ['a', 'k', 'x'];

async function begin(client: Client): Promise<Transaction> {
  return await client.begin({ pessimistic: true });
}

/**
 * Each transaction locks one key and then the next transaction's key. Returns the time until the deadlock is reported.
 */
async function cycle(client: Client, round: string): Promise<{ readonly ms: number; readonly chain: number }> {
  const keys = NAMES.map((name) => `${name}/${round}`);
  const txns = await Promise.all(keys.map(() => begin(client)));
  for (const [i, txn] of txns.entries()) await txn.lockKeys([keys[i] as string]);
  const startMs = performance.now();
  let heard: { ms: number; chain: number } | undefined;
  const waits = txns.map(async (txn, i) => {
    // Stagger the requests, so that the last one closes the cycle.
    await pause(100 * i);
    try {
      await txn.lockKeys([keys[(i + 1) % keys.length] as string]);
    } catch (error) {
      if (!(error instanceof DeadlockError)) throw error;
      heard ??= { ms: performance.now() - startMs, chain: error.waitChain.length };
    }
    // The rollback unblocks the next transaction.
    await txn.rollback().catch(() => {});
  });
  await Promise.all(waits);
  return heard ?? assert.fail(`the deadlock of round ${round} was not reported`);
}

test('deadlocks: are detected across three leaders, also when the wait-for graph moves to another store', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-deadlock-'));
  const cluster = await Cluster.start({ directory, stores: 3 });
  try {
    await cluster.replicated(3, 30_000);
    await using client = await connect({ pdEndpoints: [cluster.pd.address], timeoutMs: 20_000 });
    const splitKeys = ['b', 'l'].map((key) => encodeBytes(Buffer.from(key)));
    await client.pd.call(pdpb.PD.SplitRegions, { splitKeys, retryLimit: 10 });
    const ids = await Promise.all(cluster.stores.map((store) => cluster.idOf(store)));
    /** Moves the leader of each name's region to the given store. */
    const lead = async (wanted: readonly number[]): Promise<void> => {
      for (let tries = 0; tries < 100; tries++) {
        let right = 0;
        for (const [i, name] of NAMES.entries()) {
          const found = await client.pd.getRegion(encodeBytes(Buffer.from(name)));
          const to = ids[wanted[i] as number] as number;
          if (found?.leader?.storeId === to) right++;
          else {
            const order = { name: 'transfer-leader', region_id: found?.region.id, to_store_id: to };
            await cluster.ask('operators', { method: 'POST', body: JSON.stringify(order) }).catch(() => {});
          }
        }
        if (right === NAMES.length) return;
        await pause(200);
      }
      assert.fail('the leaders are not on the expected stores');
    };
    // The leader of the first region holds the wait-for graph.
    for (const [round, wanted] of [
      [0, 1, 2],
      [1, 2, 0],
      [2, 0, 1],
    ].entries()) {
      await lead(wanted);
      // The first wait after a move may be reported to the previous detector. It is retried when it times out.
      const { ms, chain } = await cycle(client, `round${round}`);
      assert.ok(ms < 5000, `round ${round}: ${ms} ms`);
      assert.ok(chain >= 2, `round ${round}: a chain of ${chain}`);
    }
  } finally {
    await cluster.stop();
    await rm(directory, { recursive: true, force: true });
  }
});
