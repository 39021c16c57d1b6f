import assert from 'node:assert/strict';
import { test } from 'node:test';
import { revealsLogSecrets, startLog } from '@tessera/backup';
import { storageOf } from '@tessera/external-storage';
import { VirtualHost } from '../support/virtual-database.ts';

for (const [keys, isRevealed] of [
  ['?access-key=K&secret-access-key=S', true],
  ['', false],
] as const) {
  test(`log backup: a PD without users ${isRevealed ? 'reveals the keys of a task' : 'has no secret of a task without keys'}`, () =>
    VirtualHost.run(async (host) => {
      const db = await host.open('source');
      // The store cannot reach this bucket, because cloud storage is refused on virtual time.
      await startLog(db, { ...host.storage('log'), place: storageOf(`s3://b/log${keys}`), name: 'all' });
      assert.equal(await revealsLogSecrets(db, 'all'), isRevealed);
    }));
}
