import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EngineError } from '@tessera/engine';
import { storeIsClosing, unavailableReplica } from './region-errors.ts';

test('region errors: a command that the engine fails because it closes can be retried, and one that a disk fails cannot', () => {
  const closed = new EngineError('KV:Engine:Closed', 'the engine is closed');
  assert.deepEqual(unavailableReplica(closed, 1), storeIsClosing());
  assert.equal(unavailableReplica(new EngineError('KV:Engine:Io', 'a read failed'), 1), undefined);
});
