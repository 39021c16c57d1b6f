import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as resource from '@tessera/proto/resource_manager';
import { Fixture } from '../testing/fixture.ts';

const { ResourceManager } = resource;
const RATE = { fillRate: 100, burstLimit: 500 };
const BATCH: resource.ResourceGroupInit = {
  name: 'batch',
  mode: resource.GroupMode.RUMode,
  priority: 4,
  rUSettings: { rU: { settings: RATE } },
};

test('resource groups: can be created, changed, listed with the default group and removed, and survive a restart', async () => {
  const f = await Fixture.bootstrapped();
  const names = async () => (await f.raw(ResourceManager.ListResourceGroups, {})).groups.map(({ name }) => name);
  assert.deepEqual(await names(), ['default']);
  assert.equal((await f.raw(ResourceManager.AddResourceGroup, { group: BATCH })).body, 'Success!');
  await f.raw(ResourceManager.ModifyResourceGroup, { group: { ...BATCH, priority: 2 } });
  await f.restart();
  assert.deepEqual(await names(), ['batch', 'default']);
  const { group } = await f.raw(ResourceManager.GetResourceGroup, { resourceGroupName: 'batch' });
  assert.deepEqual([group?.priority, group?.rUSettings?.rU?.settings?.fillRate], [2, 100]);
  await f.raw(ResourceManager.DeleteResourceGroup, { resourceGroupName: 'batch' });
  const missing = f.raw(ResourceManager.GetResourceGroup, { resourceGroupName: 'batch' });
  await assert.rejects(missing, /the batch resource group does not exist/);
  await assert.rejects(f.raw(ResourceManager.DeleteResourceGroup, { resourceGroupName: 'default' }), /reserved/);
  await assert.rejects(f.raw(ResourceManager.AddResourceGroup, { group: { name: 'x' } }), /the group mode/);
  await f.close();
});

test('resource groups: clients acquire request units and their consumption is counted, also over HTTP', async () => {
  const f = await Fixture.bootstrapped();
  const { status } = await f.http('/resource-manager/api/v1/config/group', 'POST', {
    name: 'batch',
    mode: 1,
    priority: 4,
    r_u_settings: { r_u: { settings: { fill_rate: 100, burst_limit: 500 } } },
  });
  assert.equal(status, 200);
  const request = {
    kind: 'ruItems',
    value: { requestRU: [{ type: resource.RequestUnitType.RU, value: 300 }] },
  } as const;
  const used = { rRU: 7, readBytes: 4096 };
  const stream = f.stream(ResourceManager.AcquireTokenBuckets);
  const { responses } = await stream.ask({
    targetRequestPeriodMs: 5000,
    clientUniqueId: 1n,
    requests: [
      { resourceGroupName: 'batch', request, consumptionSinceLastRequest: used },
      { resourceGroupName: 'none', request },
    ],
  });
  const granted = responses.map((one) => [one.resourceGroupName, one.grantedRUTokens[0]?.grantedTokens?.tokens]);
  assert.deepEqual(granted, [['batch', 300]]);
  stream.halfClose();
  const { json } = await f.http('/resource-manager/api/v1/config/group/batch?with_stats=true');
  assert.equal((json as { ru_consumption: { r_r_u: number } }).ru_consumption.r_r_u, 7);
  await f.close();
});
