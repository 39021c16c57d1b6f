/**
 * Members restart with damaged journals, and must recover from each other without repeating an id or losing a setting.
 * For a long run with fresh seeds: `PD_FROM=$RANDOM PD_SEEDS=400 node --test
 * packages/pd/src/members/journal-repair.test.ts`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Logger, Prng } from '@tessera/base';
import type { MemoryDisk } from '@tessera/env/memory';
import * as pdpb from '@tessera/proto/pdpb';
import { createPd } from '../testing/create-pd.ts';
import { Trio } from '../testing/trio.ts';

const DAMAGES = ['flipped bit', 'lost write', 'truncated log', 'corrupt snapshot', 'corrupt header'] as const;
const SITUATIONS = ['the leader runs', 'only a lagging member is up', 'a second member is damaged too'] as const;
const SEEDS = Number(process.env['PD_SEEDS'] ?? 15);
const FROM = Number(process.env['PD_FROM'] ?? 0);
const SETTING = 'leader-schedule-limit';

async function damage(disk: MemoryDisk, kind: (typeof DAMAGES)[number], random: Prng): Promise<void> {
  const suffix = kind === 'corrupt snapshot' ? '.snap' : '.log';
  const path = `pd/journal/${(await disk.list('pd/journal')).findLast((name) => name.endsWith(suffix))}`;
  const bytes = new Uint8Array(await disk.readFile(path));
  const at = kind === 'corrupt header' ? random.int(0, 28) : random.int(28, bytes.length);
  if (kind === 'lost write') bytes.fill(0, at, at + 200);
  else bytes[at] = (bytes[at] as number) ^ (1 << random.int(0, 8));
  const file = await disk.open(path, 'read-write');
  await (kind === 'truncated log' ? file.truncate(at) : file.write(bytes, 0));
  await file.sync();
  await file.close();
}

for (let seed = FROM; seed < FROM + SEEDS; seed++) {
  const kind = DAMAGES[seed % DAMAGES.length] as (typeof DAMAGES)[number];
  const situation = SITUATIONS[seed % SITUATIONS.length];
  test(`journal repair, seed ${seed}: a ${kind} while ${situation}`, async () => {
    const random = new Prng(seed + 1);
    const trio = new Trio();
    const exits: unknown[] = [];
    const launch = (i: number): void => {
      createPd(trio.env(i), trio.config(i)).then(
        (pd) => {
          trio.running.set(i, pd);
          void pd.stopped.then((error) => error === undefined || exits.push(error));
        },
        (error) => exits.push(error),
      );
    };
    const isDamaged = async (i: number): Promise<boolean> =>
      (await trio.disks[i]?.stat('pd/journal-damaged')) !== undefined;
    await trio.start();
    const leader = await trio.leader(0);
    const victim = (leader + random.int(1, 3)) % 3;
    const third = 3 - leader - victim;
    await trio.pass(1500);
    if (situation === 'only a lagging member is up') trio.kill(third);
    for (let value = 1; value <= 8; value++) {
      assert.equal((await trio.http(leader, '/config', 'POST', { [SETTING]: value })).status, 200);
    }
    const { id } = await trio.call(leader, pdpb.PD.AllocID, { count: 5000 });
    await trio.pass(1500);

    trio.kill(victim);
    await damage(trio.disks[victim] as MemoryDisk, kind, random);
    if (situation !== 'the leader runs') trio.kill(leader);
    launch(victim);
    if (situation === 'only a lagging member is up') {
      launch(third);
      await trio.pass(3000);
      // The loss is remembered across a restart.
      trio.kill(victim);
      launch(victim);
      await trio.pass(4000);
      assert.deepEqual([trio.running.size, await isDamaged(victim)], [0, true], 'a leader was elected');
    } else if (situation === 'a second member is damaged too') {
      await damage(trio.disks[leader] as MemoryDisk, random.pick(DAMAGES), random);
    }
    if (situation !== 'the leader runs') launch(leader);

    for (let i = 0; trio.running.size < 3 || (await isDamaged(victim)) || (await isDamaged(leader)); i++) {
      assert.deepEqual(exits, []);
      assert.ok(i < 40, 'the members did not recover');
      await trio.pass(500);
    }
    // The repaired member is needed for the quorum.
    trio.kill(third);
    await trio.pass(4000);
    const next = await trio.leader(victim);
    assert.ok((await trio.call(next, pdpb.PD.AllocID, { count: 1 })).id > id);
    assert.equal(((await trio.http(next, '/config/schedule')).json as Record<string, number>)[SETTING], 8);
    assert.deepEqual(exits, []);
    await trio.close();
  });
}

test('journal repair: the amnesia lasts if only the progress records show that the lost entries were committed', async () => {
  const errors: string[] = [];
  const log: Logger = { error: (message) => errors.push(message), child: () => log };
  const trio = new Trio(log);
  await trio.start();
  const leader = await trio.leader(0);
  const [follower, lagging] = [(leader + 1) % 3, (leader + 2) % 3];
  await trio.pass(1500);
  trio.kill(lagging);
  const logs: { i: number; path: string; sizeBytes: number }[] = [];
  for (const i of [leader, follower]) {
    const disk = trio.disks[i] as MemoryDisk;
    const path = `pd/journal/${(await disk.list('pd/journal')).findLast((name) => name.endsWith('.log'))}`;
    logs.push({ i, path, sizeBytes: (await disk.readFile(path)).length });
  }
  assert.equal((await trio.http(leader, '/config', 'POST', { [SETTING]: 1 })).status, 200);
  await trio.pass(1500);

  // Both copies of the write disappear without a trace in any journal, so no member can report its index.
  for (const { i, path, sizeBytes } of logs) {
    trio.kill(i);
    const file = await (trio.disks[i] as MemoryDisk).open(path, 'read-write');
    await file.truncate(sizeBytes);
    await file.sync();
    await file.close();
  }
  const outcomes: unknown[] = [];
  const record = (outcome: unknown): number => outcomes.push(outcome);
  for (const i of [0, 1, 2]) createPd(trio.env(i), trio.config(i)).then(() => record('serving'), record);
  await trio.pass(5000);
  assert.deepEqual(outcomes, []);
  for (const { i } of logs) {
    assert.ok(await trio.disks[i]?.stat('pd/journal-damaged'), `member ${i} recovered without the committed write`);
  }
  // If the amnesia ended too early, the restart guard would detect the loss again and report it a second time.
  assert.deepEqual(
    errors.map((message) => message.split(';')[0]),
    logs.map(() => 'the journal is damaged'),
  );
  for (const i of [0, 1, 2]) trio.kill(i);
  await trio.close();
});
