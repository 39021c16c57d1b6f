/** Upgrades a cluster of the previous release one server at a time, and downgrades it, while a client runs transactions. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Client, connect } from '@tessera/client';
import { Cluster, type Member, pause } from '../support/cluster.ts';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../support/release.ts';
import { killAll } from './program.ts';

after(killAll);

const REPLICATED_MS = 60_000;
/** A stopped leader is replaced within 3 s. The rest is a margin for a busy machine. */
const GAP_MS_MAX = 20_000;
/** Leaves CPU time for the server that is starting. */
const PAUSE_MS = 25;

/** Runs transactions sequentially, and reads each one back from some replica. */
class Load {
  count = 0;
  gapMsMax = 0;
  #running = true;
  readonly done: Promise<void>;

  constructor(client: Client) {
    this.done = this.#run(client);
    this.done.catch(() => {});
  }

  async #run(client: Client): Promise<void> {
    let last = performance.now();
    while (this.#running) {
      const value = String(this.count);
      await client.transaction(async (txn) => {
        await txn.put('counter', value);
        // Large enough to be compressed in raft messages and in the raft log.
        if (this.count % 8 === 0) await txn.put('document', value.padEnd(40_000, '{"status":"shipped"}'));
        await txn.put(`row/${value.padStart(6, '0')}`, value);
      });
      // A replica read contacts the leader, whichever releases the two stores run.
      const reader = await client.snapshot(undefined, { replicaRead: 'any' });
      assert.equal(Buffer.from((await reader.get('counter')) ?? []).toString(), value);
      this.count++;
      this.gapMsMax = Math.max(this.gapMsMax, performance.now() - last);
      await pause(PAUSE_MS);
      last = performance.now();
    }
  }

  async stop(): Promise<void> {
    this.#running = false;
    await this.done;
  }
}

const commit = RELEASES[PREVIOUS_RELEASE];
const skip = hasRelease(commit) ? false : `commit ${commit} is not in this checkout: its history is shallow`;

test('rolling upgrade: stores of both releases share regions, snapshots and reads under load', { skip }, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-upgrade-'));
  try {
    const old = unpackRelease(commit, join(directory, 'release'));
    // The third store runs the new release from the start, so it receives snapshots from an old leader.
    const mainOf = (name: string): string | undefined => (name === 'store3' ? undefined : old);
    // PD members of both releases also form one Raft group, and raft messages are compressed.
    const storeConfig = 'server.grpc-compression-type = "gzip"\n';
    const cluster = await Cluster.start({ directory, stores: 3, pds: 3, storeConfig, mainOf });
    const [first, second, third] = cluster.stores as [Member, Member, Member];
    await cluster.replicated(3, REPLICATED_MS);
    const client = await connect({ pdEndpoints: cluster.pdEndpoints });
    const load = new Load(client);

    await cluster.lead(third, REPLICATED_MS);
    // Test the other direction: an old store loses a replica and receives it again from a new leader.
    const [region] = await cluster.regions();
    const store_id = await cluster.idOf(second);
    const replica = async (): Promise<number | undefined> => {
      const now = (await cluster.regions()).find(({ id }) => id === region?.id);
      return now?.peers?.find((peer) => peer.store_id === store_id)?.id;
    };
    const before = await replica();
    const order = { name: 'remove-peer', region_id: region?.id, store_id };
    await cluster.ask('operators', { method: 'POST', body: JSON.stringify(order) });
    const deadlineMs = performance.now() + REPLICATED_MS;
    while ((await replica()) === before) {
      assert.ok(performance.now() < deadlineMs, `store ${store_id} still has its replica`);
      await pause(50);
    }
    await cluster.replicated(3, REPLICATED_MS);

    const upgrades = [first, second, ...cluster.pds].map((member) => ({ member, main: undefined }));
    const downgrades = [...cluster.pds, third, second, first].map((member) => ({ member, main: old }));
    for (const { member, main } of [...upgrades, ...downgrades]) {
      const before = load.count;
      member.main = main;
      await member.stop('SIGTERM');
      await member.start();
      await cluster.replicated(3, REPLICATED_MS);
      if (cluster.stores.includes(member)) await cluster.lead(member, REPLICATED_MS);
      while (load.count < before + 20) await Promise.race([load.done, pause(20)]);
    }
    await load.stop();
    assert.ok(load.gapMsMax < GAP_MS_MAX, `a client waited for ${load.gapMsMax} ms`);
    const rows = await client.snapshot();
    for (let i = 0; i < load.count; i++) {
      assert.equal(Buffer.from((await rows.get(`row/${String(i).padStart(6, '0')}`)) ?? []).toString(), String(i));
    }
    await client.close();
    await cluster.stop();
  } finally {
    killAll();
    rmSync(directory, { recursive: true, force: true });
  }
});
