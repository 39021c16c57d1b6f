/** Runs the store's test suite on LMDB. The remaining tests are in boot-on-lmdb.test.ts. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { LmdbEngine } from '@tessera/engine';
import { runOn } from './testing/test-cluster.ts';

const directories: string[] = [];
after(() => Promise.all(directories.map((directory) => rm(directory, { recursive: true }))));

runOn({
  name: 'LMDB',
  open: async () => {
    const directory = await mkdtemp(join(tmpdir(), 'tessera-store-lmdb-'));
    directories.push(directory);
    return await LmdbEngine.open({ directory, noSync: true });
  },
  yield: () => new Promise((resolve) => setImmediate(resolve)),
});
await import('./core/raft/replication.test.ts');
await import('./core/rpc/service.test.ts');
await import('./services/status/status-server.test.ts');
