/** The procedures for PD's members under power loss. More seeds: `npm run sim -- --members FIRST --seeds N`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PdClient } from '@tessera/pd-client';
import { PD_PORT, STORE_PORT } from '../clusters/product-nodes.ts';
import { hostOf } from '../world/sim-socket.ts';
import { MemberSite, type Slot } from './member-site.ts';
import { CUT_OFF_MS, runProcedures } from './procedures.ts';

// Each new client would warn that the recoveries have moved the timestamps ahead of the clock.
process.removeAllListeners('warning');

for (const seed of [2, 7, 8, 19]) {
  test(`procedures for members: seed ${seed}`, async () => {
    assert.ifError((await runProcedures(seed)).failure);
  });
}

async function startAlone(site: MemberSite, slot: Slot, once = {}): Promise<void> {
  site.wipe(slot, {});
  site.launch(slot, once);
  await site.until('the start', () => slot.pd.up);
}

test('recovery: a store that starts while only a superseded PD runs waits for the recovered one', async () => {
  const site = new MemberSite(1);
  const [old, rebuilt] = site.slots as [Slot, Slot];
  await startAlone(site, old);
  await site.startStores();
  old.pd.crash();
  old.role = 'former';
  await startAlone(site, rebuilt, { 'rebuild-from': `${hostOf(1)}:${STORE_PORT}` });
  for (const machine of [rebuilt.pd, ...site.stores]) machine.crash();
  site.launch(old);
  await site.until('the start', () => old.pd.up);
  let hasStarted = false;
  void site.launchStores().then(() => (hasStarted = true));
  assert.equal(await site.pass(30_000, () => hasStarted), false);
  site.launch(rebuilt);
  await site.until('the exit of the superseded PD', () => old.pd.down && hasStarted);
});

test('recovery: a former member that reaches no store issues no timestamps to a client that reaches both', async () => {
  const site = new MemberSite(1);
  const [old, rebuilt] = site.slots as [Slot, Slot];
  await startAlone(site, old);
  await site.startStores();
  site.startApplication();
  await site.until('the first write', () => site.counter > 0);
  old.role = 'former';
  site.isolate([old], false);
  await site.pass(CUT_OFF_MS);
  await startAlone(site, rebuilt, { 'rebuild-from': `${hostOf(1)}:${STORE_PORT}` });
  const { counter } = site;
  await site.until('writes after the recovery', () => site.counter > counter + 3);
  old.pd.crash();
  site.launch(old);
  await site.pass(10_000);
  assert.ok(old.pd.up, 'nothing has shown it that it is superseded');
  site.heal();
  await site.until('the exit of the superseded PD', () => old.pd.down);
});

test('partition: a PD issues timestamps again when it regains contact with a store', async () => {
  const site = new MemberSite(1);
  const [slot] = site.slots as [Slot];
  await startAlone(site, slot);
  await site.startStores();
  const pd = await site.wait(
    'the client',
    PdClient.connect(site.env, { endpoints: [`${hostOf(slot.pd.id)}:${PD_PORT}`] }),
  );
  const timestamp = () => site.wait('a timestamp', pd.getTimestamp({ timeoutMs: 3000 }));
  site.isolate([slot], false);
  await timestamp();
  await site.pass(CUT_OFF_MS);
  await assert.rejects(timestamp(), { message: /contact with none of its stores/ });
  site.heal();
  await timestamp();
});

test('restart: a PD whose directory is older than the timestamps of the stores exits, until it is forced', async () => {
  const site = new MemberSite(1);
  const [slot] = site.slots as [Slot];
  await startAlone(site, slot);
  await site.startStores();
  const older = slot.pd.disk.copy();
  await site.pass(40_000);
  slot.pd.putBack(older);
  await assert.rejects(
    site.wait('the start', slot.pd.start()),
    /has received the timestamp \d+, which this PD has not issued.*--force-new-cluster/,
  );
  slot.pd.kill();
  await site.wait('the start', slot.pd.start({ 'force-new-cluster': true }));
});
