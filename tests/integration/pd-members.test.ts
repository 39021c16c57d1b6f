/**
 * Transactions continue while the PD leader is killed with SIGKILL and restarted, and then the next leader is killed.
 * Timestamp allocation resumes automatically, and timestamps never decrease.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from '@tessera/client';
import { Cluster, type Member, pause } from '../support/cluster.ts';
import { killAll } from './program.ts';

after(killAll);

/**
 * A generous limit for a busy machine. The real failover time is checked in virtual time (`members.test.ts`) and by
 * `bench -- failover pd`.
 */
const GAP_MS_MAX = 20_000;

/** Requests timestamps continuously. */
class Requester {
  longestGapMs = 0;
  #running = true;
  #last = 0n;
  readonly #done: Promise<void>;

  constructor(next: () => Promise<bigint>) {
    this.#done = this.#ask(next);
  }

  async #ask(next: () => Promise<bigint>): Promise<void> {
    let beforeMs = performance.now();
    while (this.#running) {
      const timestamp = await next();
      assert.ok(timestamp > this.#last, `${timestamp} after ${this.#last}`);
      this.#last = timestamp;
      const nowMs = performance.now();
      this.longestGapMs = Math.max(this.longestGapMs, nowMs - beforeMs);
      beforeMs = nowMs;
      await pause(5);
    }
  }

  async stop(): Promise<void> {
    this.#running = false;
    await this.#done;
  }
}

async function leaderOf(cluster: Cluster): Promise<Member> {
  const { name } = (await cluster.ask('leader')) as { readonly name: string };
  return cluster.pds.find((pd) => pd.name === name) as Member;
}

test('placement driver: transactions continue when the leader of three members is killed', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-pds-'));
  try {
    const cluster = await Cluster.start({ directory, stores: 1, pds: 3 });
    const client = await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 20_000 });
    const asker = new Requester(() => client.pd.getTimestamp());
    let count = 0;
    const add = async (): Promise<void> => {
      await client.transaction(async (txn) => {
        const value = Buffer.from((await txn.get('count')) ?? '0').toString();
        await txn.put('count', String(Number(value) + 1));
      });
      count++;
    };
    for (let round = 0; round < 2; round++) {
      for (let i = 0; i < 5; i++) await add();
      const leader = await leaderOf(cluster);
      await leader.stop('SIGKILL');
      for (let i = 0; i < 5; i++) await add();
      await leader.start();
    }
    const total = await client.transaction(async (txn) => txn.get('count'));
    assert.equal(Buffer.from(total ?? []).toString(), String(count));
    await asker.stop();
    console.log(`longest time without a timestamp: ${asker.longestGapMs.toFixed(0)} ms`);
    assert.ok(asker.longestGapMs < GAP_MS_MAX, `${asker.longestGapMs} ms without a timestamp`);
    await client.close();
    await cluster.stop();
  } finally {
    killAll();
    await rm(directory, { recursive: true, force: true });
  }
});
