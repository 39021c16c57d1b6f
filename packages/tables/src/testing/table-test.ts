/** Runs tests of tables on a test cluster while virtual time advances. */
// biome-ignore lint/style/noRestrictedImports: the tests observe the warnings of the real process
import process from 'node:process';
import { type TestContext, test } from 'node:test';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';

type Body = (client: Client, cluster: TestCluster, warnings: string[]) => Promise<void>;

export function tableTest(title: string, body: Body): void {
  test(title, async (t: TestContext) => {
    const warnings: string[] = [];
    t.mock.method(process, 'emitWarning', (text: string) => void warnings.push(text));
    const cluster = await TestCluster.start();
    t.after(() => cluster.stop());
    await cluster.until(body(await cluster.client(), cluster, warnings), 600_000);
  });
}

/** Virtual time jumps to the next timer while callbacks run. With frequent timers, no batch reaches its time limit. */
export function advanceInSmallSteps(cluster: TestCluster): void {
  cluster.env.clock.setTimer(20, () => advanceInSmallSteps(cluster));
}
