/** Corrupt SST files on real stores: no client request fails, no store stops, and the cluster repairs itself. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Prng } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { Cluster, type Member, pause } from '../support/cluster.ts';
import { flip } from './files.ts';
import { killAll, run } from './program.ts';

after(killAll);

const WAIT_MS = 60_000;
const KEYS = Array.from({ length: 200 }, (_, i) => i);

const nameOf = (i: number): string => `key/${String(i).padStart(4, '0')}`;
const valueFor = (i: number): Buffer => Buffer.from(new Prng(i).fill(new Uint8Array(1000)));

/** Flips a bit in the stored values of `keys` while the store is down. */
async function corrupt(store: Member, ...keys: number[]): Promise<void> {
  // A clean shutdown leaves all data in SST files.
  assert.equal((await store.stop('SIGTERM'))?.code, 0);
  const directory = join(store.dataDir, 'db');
  const files = readdirSync(directory).flatMap((name) => (name.endsWith('.sst') ? join(directory, name) : []));
  const fileOf = (key: number) => files.find((one) => readFileSync(one).includes(valueFor(key)));
  if (keys.some((key) => fileOf(key) === undefined)) {
    // This follower had not applied the write yet.
    await store.start();
    await pause(1000);
    return await corrupt(store, ...keys);
  }
  for (const key of keys) {
    const file = fileOf(key) as string;
    flip(file, () => readFileSync(file).indexOf(valueFor(key)));
  }
  await store.start();
}

async function read(client: Client, i: number): Promise<void> {
  assert.deepEqual(Buffer.from((await client.raw.get(nameOf(i))) ?? []), valueFor(i), nameOf(i));
}

test('corrupt SST files: three stores repair each other, and only keys without any copy fail', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-damaged-'));
  try {
    const cluster = await Cluster.start({ directory, stores: 3, status: true });
    const ctl = (...args: string[]) => run(['ctl', '--pd', cluster.pd.address, 'store', ...args]);
    await cluster.replicated(3, WAIT_MS);
    const client = await connect({ pdEndpoints: [cluster.pd.address] });
    await client.raw.batchPut(KEYS.map((i) => [nameOf(i), valueFor(i)] as const));
    const [first, second, third] = cluster.stores as [Member, Member, Member];
    await corrupt(first, 10, 190);
    await corrupt(second, 60, 190);
    await corrupt(third, 110, 190);
    for (const i of KEYS.slice(0, 150)) await read(client, i);

    const lost = /are unreadable: .*\.sst was corrupt.*tessera ctl store accept-loss \d+/;
    await assert.rejects(read(client, 190), lost);
    const scrubbed = await ctl('scrub', 'all');
    assert.equal(scrubbed.code, 1, scrubbed.err);
    assert.equal(scrubbed.out.match(/no replica has the keys from/g)?.length, 3, scrubbed.out);
    const metrics = await (await fetch(`http://${first.statusAddress}/metrics`)).text();
    assert.match(metrics, /^tessera_corrupt_files_total 1$/m);
    assert.match(metrics, /^tessera_unrecoverable_replicas 1$/m);

    const failure = await read(client, 190).then(String, String);
    const leader = /accept-loss (\d+)/.exec(failure)?.[1] ?? assert.fail(failure);
    assert.match((await ctl('accept-loss', leader)).out, /discards up to \d+ entries.*keeps \S+lost\+found.\d+\.sst/s);
    assert.match((await ctl('accept-loss', leader, '--yes')).out, /^accepted the loss of the keys from/);
    assert.equal(await client.raw.get(nameOf(190)), undefined);
    const clean = await ctl('scrub', 'all');
    assert.equal(clean.code, 0, clean.out + clean.err);
    await client.close();
    await cluster.stop();
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

test('corrupt SST files: a backup or a watch that is the first to read one continues on another replica', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-damaged-'));
  try {
    const cluster = await Cluster.start({ directory, stores: 3, status: true });
    await cluster.replicated(3, WAIT_MS);
    const client = await connect({ pdEndpoints: [cluster.pd.address] });
    const from = (await client.snapshot()).ts;
    await client.transaction((txn) => txn.batchPut(KEYS.map((i) => [nameOf(i), valueFor(i)] as const)));
    const backUp = async (): Promise<void> => {
      const { code, err } = await run(['backup', '--pd', cluster.pd.address, join(directory, 'backup')]);
      assert.equal(code, 0, err);
    };
    const watch = async (): Promise<void> => {
      let changes = 0;
      for await (const _ of client.watch({ prefix: 'key/', from })) if (++changes === KEYS.length) break;
    };
    for (const [i, reader] of [backUp, watch].entries()) {
      const store = cluster.stores[i] as Member;
      await corrupt(store, 50 + 100 * i);
      await cluster.lead(store, WAIT_MS);
      await reader();
      assert.match(
        await (await fetch(`http://${store.statusAddress}/metrics`)).text(),
        /^tessera_corrupt_files_total 1$/m,
      );
    }
    await client.close();
    await cluster.stop();
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});
