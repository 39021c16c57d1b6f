/** A timer that outlives its client keeps the process alive. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleep } from '@tessera/env';
import { type Client, TestCluster } from '../../../../tests/support/client/test-cluster.ts';

/** Returns a client, and a function that closes it and returns the delays of its remaining timers. */
async function watchedClient(cluster: TestCluster): Promise<[Client, () => Promise<number[]>]> {
  const { clock } = cluster.env;
  const pending = new Set<{ delayMs: number }>();
  const setTimer = (delayMs: number, callback: () => void) => {
    const entry = { delayMs };
    pending.add(entry);
    const timer = clock.setTimer(delayMs, () => {
      pending.delete(entry);
      callback();
    });
    return {
      cancel: () => {
        pending.delete(entry);
        timer.cancel();
      },
    };
  };
  const watched = { wallMs: () => clock.wallMs(), monotonicMs: () => clock.monotonicMs(), setTimer };
  const client = await cluster.client({ env: { ...cluster.env, clock: watched } });
  const close = async (): Promise<number[]> => {
    void client.close();
    await cluster.settle();
    return Array.from(pending, ({ delayMs }) => delayMs);
  };
  return [client, close];
}

for (const isBeating of [false, true]) {
  test(`close: an open transaction leaves no timer ${isBeating ? 'during a heartbeat' : 'between heartbeats'}`, async () => {
    const cluster = await TestCluster.start();
    const [client, close] = await watchedClient(cluster);
    const txn = await client.begin({ pessimistic: true });
    await txn.put('key', 'value');
    cluster.inject = () => 'silent';
    while (isBeating && !cluster.store(1).commands.includes('txnHeartBeat'))
      await cluster.until(sleep(cluster.env.clock, 100));
    assert.deepEqual(await close(), []);
    await cluster.stop();
  });
}

test('close: the lock that is held for the next transaction on a hot key leaves no timer', async () => {
  const cluster = await TestCluster.start();
  const [client, close] = await watchedClient(cluster);
  const write = async (writer: Client, times: number): Promise<void> => {
    for (let i = 0; i < times; i++) {
      await writer.transaction(async (txn) => {
        await txn.get('key');
        await txn.put('key', 'value');
        await sleep(cluster.env.clock, 50);
      });
    }
  };
  const rival = write(await cluster.client(), 30);
  await cluster.until(write(client, 5));
  assert.deepEqual(await close(), []);
  await cluster.until(rival);
  await cluster.stop();
});
