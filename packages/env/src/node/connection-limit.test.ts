import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { it } from 'node:test';
import { silentLogger } from '@tessera/base';
import { ManualClock } from '../memory/index.ts';
import { ConnectionLimit } from './connection-limit.ts';

for (const makesRequest of [false, true]) {
  it(`connection limit: leaks ${makesRequest ? 'after' : 'without'} a request spare busy clients and idle stores`, () => {
    const limit = new ConnectionLimit(16, new ManualClock(), silentLogger);
    const [store, client] = [new Socket(), new Socket()];
    limit.admit(store).usedBy('cluster');
    const busy = limit.admit(client);
    busy.usedBy('client');
    const leaked = Array.from({ length: 200 }, () => new Socket());
    for (const [i, socket] of leaked.entries()) {
      const slot = limit.admit(socket);
      if (makesRequest) slot.usedBy('client');
      if (makesRequest && i % 5 === 0) busy.touch();
    }
    assert.deepEqual([store.destroyed, client.destroyed], [false, false]);
    assert.deepEqual(
      leaked.map(({ destroyed }) => destroyed),
      leaked.map((_, i) => i < 200 - 14),
    );
  });
}
