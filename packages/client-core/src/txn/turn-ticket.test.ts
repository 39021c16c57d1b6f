import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { PARTS } from '../../../../tests/support/client/internals.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { Ticket } from './turn-ticket.ts';

test('ticket: a crashed holder is removed after its TTL, even by a client whose waits are shorter', async () => {
  const cluster = await TestCluster.start();
  const [crashed, waiting] = [await cluster.client(), await cluster.client()];
  const ticketOf = (client: typeof crashed, holdMs: number): Ticket =>
    new Ticket(client[PARTS].watching.txn, utf8('key'), { holdMs, waitMs: 100 });
  assert.equal(await cluster.until(ticketOf(crashed, 9000).grantedWithin(1000, undefined)), 0);
  const wait = () => cluster.until(ticketOf(waiting, 1000).grantedWithin(5000, undefined));
  assert.deepEqual([await wait(), await wait()], [undefined, 0]);
  await cluster.stop();
});
