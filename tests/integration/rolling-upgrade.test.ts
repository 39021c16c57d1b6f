/**
 * Upgrades a cluster of an earlier release one server at a time, while a client runs transactions. For the releases that
 * `isUpgradeTested` leaves out, it opens the data of a killed cluster.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Client, connect } from '@tessera/client';
import { Cluster, type Member, pause } from '../support/cluster.ts';
import { hasRelease, isUpgradeTested, RELEASES, unpackRelease } from '../support/release.ts';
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

for (const [version, commit] of Object.entries(RELEASES)) {
  const skip = hasRelease(commit) ? false : `commit ${commit} is not in this checkout: its history is shallow`;
  const title = `rolling upgrade from ${version}: stores of both releases share regions, snapshots and reads under load`;
  if (isUpgradeTested(version)) test(title, { skip }, () => upgradeFrom(commit));
  else
    test(`upgrade from ${version}: its store and its PD open with all their data`, { skip }, () => openDataOf(commit));
}

async function openDataOf(commit: string): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-upgrade-'));
  const old = unpackRelease(commit, join(directory.path, 'release'));
  await using cluster = await Cluster.start({ directory: directory.path, stores: 1, mainOf: () => old });
  const [store, pd] = [cluster.stores[0], cluster.pds[0]] as [Member, Member];
  await using client = await connect({ pdEndpoints: cluster.pdEndpoints });
  const pairs = Array.from({ length: 40 }, (_, i) => [`row/${i}`, `${i}`.padEnd(i % 8 ? 10 : 40_000, '{}')] as const);
  // The clean stop leaves the first half in SST files, and the kill leaves the second half in the raft log.
  await client.transaction((txn) => txn.batchPut(pairs.slice(0, 20)));
  await store.stop('SIGTERM');
  await store.start();
  await client.transaction((txn) => txn.batchPut(pairs.slice(20)));
  for (const member of [pd, store]) {
    await member.stop('SIGKILL');
    member.main = undefined;
    await member.start();
  }
  const values = await (await client.snapshot()).batchGet(pairs.map(([key]) => key));
  assert.deepEqual(
    values.map((value) => Buffer.from(value ?? []).toString()),
    pairs.map(([, value]) => value),
  );
  await client.transaction((txn) => txn.put('row/new', 'new'));
}

/** A crash leaves the raft log compressed. Release 0.7.0 must reject it, and open it after a clean stop of the new one. */
async function decompressAfterCrash(store: Member, old: string): Promise<void> {
  await store.stop('SIGKILL');
  store.main = old;
  await assert.rejects(store.start(), /unsupported format version 2/);
  store.main = undefined;
  await store.start();
}

async function upgradeFrom(commit: string): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-upgrade-'));
  try {
    const old = unpackRelease(commit, join(directory, 'release'));
    // The third store runs the new release from the start, so it receives snapshots from an old leader.
    const mainOf = (name: string): string | undefined => (name === 'store3' ? undefined : old);
    // With the last two releases, PD members of both releases also form one Raft group, and raft messages are compressed.
    const pds = Object.values<string>(RELEASES).slice(-2).includes(commit) ? 3 : 1;
    const storeConfig = pds === 3 ? 'server.grpc-compression-type = "gzip"\n' : '';
    const cluster = await Cluster.start({ directory, stores: 3, pds, storeConfig, mainOf });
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
    // The manual promises a downgrade only to 0.6.0 and later releases.
    const canDowngrade = Object.values<string>(RELEASES).slice(5).includes(commit);
    for (const { member, main } of canDowngrade ? [...upgrades, ...downgrades] : upgrades) {
      const before = load.count;
      if (commit === RELEASES['0.7.0'] && member === third) await decompressAfterCrash(member, old);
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
}
