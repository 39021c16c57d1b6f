/**
 * Two of three stores are permanently lost. The operator removes them, and the cluster continues with the third store's
 * data.
 */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@tessera/client';
import { killAll, Program, run } from './program.ts';

after(killAll);

const LOST = ['remove-failed-stores', '2,3'];

test('unsafe remove-failed-stores: the one remaining store of three serves every region again', async () => {
  const program = new Program(['playground', '--pd-port', '0', '--store-port', '0', '--status-port', '0']);
  const [, pd = ''] = await program.waitFor(/^ready: pd (\S+),/m);
  const { out } = await program.waitFor(/store 3 .*pid \d+/).then(({ input }) => ({ out: input }));
  const client = await connect({ pdEndpoints: [pd] });
  const unsafe = (...args: string[]) => run(['ctl', '--pd', pd, 'unsafe', ...args]);
  try {
    for (let i = 0; i < 100; i++) await client.raw.put(`key/${i}`, `${i}`);
    await client.transaction((txn) => txn.put('account', '100'));
    const refused = await unsafe(...LOST);
    assert.match(refused.err, /store 2 is up and connected/);

    for (const id of [2, 3]) process.kill(Number(new RegExp(`store ${id} .*pid (\\d+)`).exec(out)?.[1]), 'SIGKILL');
    // PD considers a store lost after 20 s.
    let begun = refused;
    for (let i = 0; i < 60 && begun.code !== 0; i++) {
      await sleep(1000);
      begun = await unsafe(...LOST);
    }
    assert.match(begun.out, /accepted/);
    let shown = begun;
    for (let i = 0; i < 60 && !/recovery (Finished|Failed)/.test(shown.out); i++) {
      await sleep(500);
      shown = await unsafe('remove-failed-stores', 'show');
    }
    assert.match(shown.out, /Finished/);
    assert.match(shown.out, /no newly created empty regions/);

    await client.raw.put('key/after', 'after');
    for (let i = 0; i < 100; i++) {
      assert.equal(Buffer.from((await client.raw.get(`key/${i}`)) ?? []).toString(), `${i}`);
    }
    const account = await client.transaction(async (txn) => {
      const held = Buffer.from((await txn.get('account')) ?? []).toString();
      await txn.put('account', '200');
      return held;
    });
    assert.equal(account, '100');
  } finally {
    await client.close();
    await program.stop('SIGTERM');
  }
});
