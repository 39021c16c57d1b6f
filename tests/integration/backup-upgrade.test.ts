/** Backups, logs, schedules and copies that the previous release began continue after its servers have been upgraded. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { toHex } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { physicalMsOf } from '@tessera/codec';
import { openEmbedded } from '@tessera/embedded';
import { Cluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../support/release.ts';
import { killAll, MAIN, Program } from './program.ts';

const directory = mkdtempSync(join(tmpdir(), 'tessera-backup-upgrade-'));
const storeConfig = '[log-backup]\nmax-flush-interval = "1s"\nmin-ts-interval = "1s"\n';

after(() => {
  killAll();
  rmSync(directory, { recursive: true, force: true });
});

function startOld(old: string, path: string): Promise<Cluster> {
  return Cluster.start({ directory: path, stores: 1, storeConfig, mainOf: () => old });
}

async function upgrade(cluster: Cluster): Promise<void> {
  for (const member of [...cluster.stores, ...cluster.pds]) {
    member.main = undefined;
    await member.stop('SIGTERM');
    await member.start();
  }
}

async function succeed(main: string, ...args: string[]): Promise<string> {
  const { code, out, err } = await new Program(args, [], main).finished;
  assert.equal(code, 0, `${args.join(' ')}: ${out}${err}`);
  return out;
}

async function pairsOf(client: Client): Promise<string[]> {
  const pairs: string[] = [];
  for await (const { key, value } of (await client.snapshot()).scan()) pairs.push(`${toHex(key)}=${toHex(value)}`);
  return pairs;
}

/** Adds, overwrites and deletes keys, and returns the resulting state with a timestamp at which it held. */
async function change(client: Client, round: number): Promise<{ ts: string; pairs: string[] }> {
  await client.transaction(async (txn) => {
    for (let i = 0; i < 20; i++) await txn.put(`key/${round * 10 + i}`, `round ${round}`);
    await txn.delete(`key/${round * 10 - 5}`);
  });
  return { ts: String(await client.pd.getTimestamp()), pairs: await pairsOf(client) };
}

let restores = 0;

async function restored(...args: string[]): Promise<string[]> {
  const target = join(directory, `restored-${restores++}`);
  await succeed(MAIN, 'restore', '--embedded', target, ...args);
  const db = await openEmbedded(target);
  try {
    return await pairsOf(db);
  } finally {
    await db.close();
  }
}

for (const version of [PREVIOUS_RELEASE]) {
  const skip = hasRelease(RELEASES[version])
    ? false
    : `release ${version} is not in this checkout: its history is shallow`;
  const old = skip === false ? unpackRelease(RELEASES[version], join(directory, version)) : MAIN;
  const path = (name: string): string => join(directory, `${name}-${version}`);

  test(`upgrade from ${version}: a log and a chain of incremental backups continue`, { skip }, async () => {
    const cluster = await startOld(old, path('logged'));
    const client = await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 });
    const pd = ['--pd', cluster.pd.address];
    const [log, full, next] = [path('log'), path('full'), path('next')];
    try {
      await succeed(old, 'backup', 'log', 'start', ...pd, log);
      await change(client, 1);
      const { ts: since } = JSON.parse(await succeed(old, 'backup', ...pd, full, '--json'));
      const before = await change(client, 2);
      await succeed(MAIN, 'backup', ...pd, path('early'), '--since', since);
      assert.deepEqual(await restored(full, path('early')), before.pairs);
      await upgrade(cluster);
      const later = await change(client, 3);

      await succeed(MAIN, 'backup', ...pd, next, '--since', since);
      await succeed(MAIN, 'backup', 'log', 'status', ...pd);
      await succeed(MAIN, 'backup', 'log', 'stop', ...pd);

      assert.deepEqual(await restored(full, next), later.pairs);
      for (const { ts, pairs } of [before, later])
        assert.deepEqual(await restored(full, '--log', log, '--to', ts), pairs);
    } finally {
      await client.close();
      await cluster.stop('SIGKILL');
    }
  });

  test(`upgrade from ${version}: a schedule and a standby continue, and are proved equal`, { skip }, async () => {
    const [primary, standby] = [await startOld(old, path('primary')), await startOld(old, path('standby'))];
    const client = await connect({ pdEndpoints: primary.pdEndpoints, timeoutMs: 60_000 });
    const reader = await connect({ pdEndpoints: standby.pdEndpoints, timeoutMs: 60_000 });
    const pd = ['--pd', primary.pd.address];
    const ends = [primary, standby].map((cluster) => `tessera://${cluster.pd.address}`);
    const place = path('schedule');
    const times = ['--every', '1d', '--keep', '7d'];
    // The default rate depends on the speed of the machine.
    const rate = ['--verify-rate', '100MiB'];
    const copied = ({ pairs }: { pairs: string[] }) =>
      eventually(async () => assert.deepEqual(await pairsOf(reader), pairs));
    try {
      const beforeCopy = await change(client, 1);
      await change(client, 2);
      const oldFollower = new Program(['copy', ...ends, '--follow'], [], old);
      await succeed(old, 'backup', 'schedule', 'set', place, ...pd, ...times);
      await eventually(async () =>
        assert.ok(JSON.parse(await succeed(old, 'backup', 'status', ...pd, '--json')).restorable),
      );
      const before = await change(client, 3);
      await copied(before);

      await upgrade(standby);
      await upgrade(primary);
      await copied(await change(client, 4));
      await oldFollower.stop('SIGTERM');
      const later = await change(client, 5);
      const follower = new Program(['copy', ...ends, '--follow', ...rate]);
      await copied(later);

      await eventually(() => succeed(MAIN, 'verify', place, '--to', later.ts));
      const status = JSON.parse(await succeed(MAIN, 'backup', 'status', ...pd, '--json'));
      assert.equal(status.intervals.length, 1, JSON.stringify(status));
      for (const { ts, pairs } of [before, later]) assert.deepEqual(await restored(place, '--to', ts), pairs);

      await succeed(MAIN, 'backup', 'schedule', 'set', place, ...pd, ...times, ...rate);
      for (const command of [
        ['backup', 'status', ...pd],
        ['copy', 'status', ends[1] as string],
      ]) {
        await eventually(async () => {
          const text = await succeed(MAIN, ...command, '--json');
          assert.ok(JSON.parse(text).verifiedMs >= physicalMsOf(BigInt(later.ts)), text);
        });
      }
      await succeed(MAIN, 'copy', 'cutover', ...ends);
      assert.equal((await follower.finished).code, 0);
      const flashback = ['ctl', 'flashback', '--pd', standby.pd.address, '--to', beforeCopy.ts, '--yes'];
      const refused = await new Program(flashback).finished;
      assert.notEqual(refused.code, 0);
      assert.match(refused.err, /cop(y|ied)/);
      assert.deepEqual(await pairsOf(reader), later.pairs);
    } finally {
      await Promise.all([client.close(), reader.close()]);
      await Promise.all([primary.stop('SIGKILL'), standby.stop('SIGKILL')]);
    }
  });
}
