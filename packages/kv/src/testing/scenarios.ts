/** Registers tests that share one virtual cluster. */
import assert from 'node:assert/strict';
// biome-ignore lint/style/noRestrictedImports: the tests observe the warnings of the real process
import process from 'node:process';
import { after, type TestContext, test } from 'node:test';
import { sleep } from '@tessera/env';
import type { Database } from '../database.ts';
import { VirtualCluster } from './virtual-cluster.ts';

type Body = (db: Database, another: () => Promise<Database>, warnings: string[]) => Promise<void>;

export interface Scenarios {
  readonly cluster: VirtualCluster;
  pause(ms: number): Promise<void>;
  /** Runs a test in a namespace of its own. `warnings` receives the process warnings. */
  scenario(title: string, body: Body): void;
}

export async function startScenarios(): Promise<Scenarios> {
  const cluster = await VirtualCluster.start();
  after(() => cluster[Symbol.asyncDispose]());
  const run = async (t: TestContext, body: Body): Promise<void> => {
    const warnings: string[] = [];
    t.mock.method(process, 'emitWarning', (text: string) => warnings.push(text));
    const another = (): Promise<Database> => cluster.open({ app: t.name.replaceAll('/', ' ') });
    await using db = await another();
    await body(db, another, warnings);
    assert.deepEqual(cluster.errors.splice(0), []);
  };
  return {
    cluster,
    pause: (ms) => sleep(cluster.env.clock, ms),
    scenario: (title, body) => void test(title, (t) => cluster.run(run(t, body))),
  };
}
