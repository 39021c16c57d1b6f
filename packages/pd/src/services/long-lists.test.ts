import assert from 'node:assert/strict';
import { test } from 'node:test';
import { microtasks } from '@tessera/env/memory';
import { Writer } from '@tessera/proto';
import { PD, ScanRegionsResponse } from '@tessera/proto/pdpb';
import { listInParts, withParts } from './long-lists.ts';

test('long lists: a response in parts decodes like one that was encoded at once', async () => {
  const describe = (ids: readonly number[]) => ({
    regionMetas: ids.map((id) => ({ id })),
    leaders: ids.map((id) => ({ storeId: id % 3 })),
  });
  for (const length of [0, 128, 129, 1000]) {
    const ids = Array.from({ length }, (_, i) => i + 1);
    const writer = new Writer();
    withParts(PD.ScanRegions).response.write(await listInParts(microtasks, ScanRegionsResponse, ids, describe), writer);
    const expected = ScanRegionsResponse.encode(describe(ids));
    assert.deepEqual(ScanRegionsResponse.decode(writer.view()), ScanRegionsResponse.decode(expected));
  }
});
