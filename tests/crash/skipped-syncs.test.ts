/**
 * A start skips the syncs of what it knows to be durable. Each test kills a process before each of its syncs, which leaves
 * its writes in the page cache, starts another one, and checks that a power loss undoes nothing that the second has seen.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { DiskError, type Env, makeOwnDirectory, replaceFile } from '@tessera/env';
import { createMemoryEnv, MemoryDisk } from '@tessera/env/memory';
import { Journal } from '@tessera/pd/testing';
import { HardState } from '@tessera/proto/eraftpb';
import { RaftLog } from '@tessera/raft-log';

interface Subject {
  write(env: Env, run: number): Promise<void>;
  /** Starts, and returns the state that is now treated as durable. */
  read(env: Env): Promise<unknown>;
}

function killedAtEachSync(title: string, { write, read }: Subject): void {
  test(`skipped syncs: ${title}`, async () => {
    for (let fatalSync = 1, wasKilled = true; wasKilled; fatalSync++) {
      let syncsLeft = fatalSync;
      const disk = new MemoryDisk({
        before: (operation, path) => {
          if (operation.includes('sync')) syncsLeft--;
          if (syncsLeft <= 0 && operation !== 'close') throw new DiskError(operation, path, 'EIO');
        },
      });
      const env = createMemoryEnv({ disk });
      try {
        for (const run of [1, 2]) await write(env, run);
      } catch (error) {
        if (syncsLeft > 0) throw error;
      }
      wasKilled = syncsLeft <= 0;
      syncsLeft = Infinity;
      const seen = await read(env);
      assert.deepEqual(await read({ ...env, disk: disk.afterCrash() }), seen, `after a kill before sync ${fatalSync}`);
    }
  });
}

const openEngine = ({ disk, tasks }: Env): Promise<LsmEngine> =>
  LsmEngine.open({ directory: '/db', disk, tasks, memtableBytes: 65_536, defersManifest: true });

killedAtEachSync("the engine's manifest", {
  async write(env, run) {
    const engine = await openEngine(env);
    await using _ = { [Symbol.asyncDispose]: () => engine.close() };
    for (const cf of [CF.default, CF.lock]) {
      const batch = new WriteBatch();
      batch.put(cf, Uint8Array.of(run), Uint8Array.of(run));
      engine.write(batch);
      await engine.flush();
    }
  },
  read: async (env) => (await openEngine(env)).persistedSequence,
});

const openLog = (env: Env): Promise<RaftLog> => RaftLog.open(env, { directory: '/log', segmentBytes: 65_536 });

killedAtEachSync("the raft log's segments", {
  async write(env, run) {
    const log = await openLog(env);
    await using _ = { [Symbol.asyncDispose]: () => log.close() };
    for (let batch = 0; batch < 3; batch++) {
      log.putState(1, new Uint8Array(20_000).fill(3 * run + batch));
      await log.flushed();
    }
  },
  read: async (env) => (await openLog(env)).state(1)?.[0],
});

killedAtEachSync("the journal of an embedded database's PD", {
  async write({ disk, log }, run) {
    const { journal, recovered } = await Journal.open(disk, '/journal', log, true);
    if (!recovered.isOpen) await journal.begin(1n, new HardState());
    await journal.append(Object.assign(new HardState(), { term: run }), []);
  },
  read: async ({ disk, log }) => (await Journal.open(disk, '/journal', log, true)).recovered.hardState?.term,
});

killedAtEachSync('the name of a directory', {
  async write({ disk }) {
    await makeOwnDirectory(disk, '/a/b');
    await replaceFile(disk, '/a/b/file', Uint8Array.of(1));
  },
  async read({ disk }) {
    await makeOwnDirectory(disk, '/a/b');
    await disk.syncDirectory('/a/b');
    return await disk.list('/a/b');
  },
});
