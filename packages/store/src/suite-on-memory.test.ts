/** Runs the store's test suite on the in-memory engine. The remaining tests are in boot-on-memory.test.ts. */
import { MemoryEngine } from '@tessera/engine';
import { runOn } from './testing/test-cluster.ts';

runOn({ name: 'the engine in memory', open: async () => new MemoryEngine() });
await import('./raft/replication.test.ts');
await import('./service/service.test.ts');
await import('./status/status-server.test.ts');
