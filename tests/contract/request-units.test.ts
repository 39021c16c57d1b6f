/** The client's quota, against the real PD and store on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '@tessera/client';
import { createMemoryEnv, withTime } from '@tessera/env/memory';
import { ResourceManager } from '@tessera/proto/resource_manager';
import { InProcessCluster } from '../support/in-process-cluster.ts';

test('request units: the clients of a group share its rate, no call fails for it, and an unknown group has no limit', async (t) => {
  const env = createMemoryEnv();
  const run = <T>(work: Promise<T>) => withTime(env.clock, work, 5);
  const cluster = await run(InProcessCluster.start({ env }));
  const pdEndpoints = ['127.0.0.1:2379'];
  const open = (resourceGroup: string) => run(connect({ env, pdEndpoints, resourceGroup }));
  const [first, second, unknown] = [await open('report'), await open('report'), await open('other')];
  t.after(() => run(Promise.all([first, second, unknown].map((client) => client.close())).then(() => cluster.close())));
  const group = { name: 'report', mode: 1, rUSettings: { rU: { settings: { fillRate: 100, burstLimit: 100 } } } };
  await run(first.pd.callWithoutHeader(ResourceManager.AddResourceGroup, { group }));

  /** Returns the seconds in which each client makes this many writes of ten units. */
  const secondsFor = async (clients: (typeof first)[], writes: number, timeoutMs = 60_000): Promise<number> => {
    const startMs = env.clock.monotonicMs();
    const value = new Uint8Array(9 * 1024);
    const puts = clients.flatMap(({ raw }) => Array.from({ length: writes }, () => raw.put('k', value, { timeoutMs })));
    await run(Promise.all(puts));
    return (env.clock.monotonicMs() - startMs) / 1000;
  };
  assert.ok((await secondsFor([unknown], 100)) < 1);
  const shared = await secondsFor([first, second], 50);
  assert.ok(shared > 8 && shared < 11, `1,000 units took ${shared} s`);
  const overdue = await secondsFor([first], 200, 4000);
  assert.ok(overdue >= 2 && overdue < 3, `${overdue} s`);
});
