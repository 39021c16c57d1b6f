import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { createMemoryEnv, ManualClock, MemoryDisk, withTime } from '@tessera/env/memory';
import { openEmbedded } from './open-embedded.ts';

/** The directory is at the top level, because `dirname` recognizes backslashes only on Windows itself. */
const DIRECTORY = 'C:\\my data';
const KEYS = 24;
const KEY_FILE = 'C:\\master.key';
const storeConfig = {
  'rocksdb.defaultcf.write-buffer-size': '1MiB',
  'rocksdb.defaultcf.level0-file-num-compaction-trigger': 2,
  'raft-engine.target-file-size': '1MiB',
  'raft-engine.purge-threshold': '2MiB',
};
const encryption = {
  'security.encryption.data-encryption-method': 'aes256-ctr',
  'security.encryption.master-key.type': 'file',
  'security.encryption.master-key.path': KEY_FILE,
};
const valueFor = (round: number, i: number): Uint8Array => new Prng(round * KEYS + i + 1).fill(new Uint8Array(100_000));

/** Overwrites the first bytes of the SST files that hold the store's metadata. */
async function corruptMetadata(disk: MemoryDisk): Promise<void> {
  const directory = `${DIRECTORY}\\store\\db`;
  let count = 0;
  for (const name of await disk.list(directory)) {
    if (!name.endsWith('.sst.copy')) continue;
    const file = await disk.open(`${directory}\\${name.replace('.copy', '')}`, 'read-write');
    await file.write(utf8('junk'), 0);
    await file.close();
    count++;
  }
  assert.ok(count > 0);
}

test("embedded: under Windows' file rules, data survives compactions, a repair, encryption and a power loss", async () => {
  const clock = new ManualClock();
  const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work);
  const replaced = new Set<string>();
  const before = (operation: string, path: string): void => {
    if (operation === 'remove' || operation === 'rename') replaced.add(path.replace(/^.*[\\/]|\d+/g, ''));
  };
  let disk = new MemoryDisk({ clock, before, windows: true });
  const keyFile = await disk.open(KEY_FILE, 'create');
  await keyFile.write(utf8(`${'ab'.repeat(32)}\n`), 0);
  await keyFile.sync();
  await keyFile.close();

  for (let round = 0; round < 4; round++) {
    const env = createMemoryEnv({ clock, disk, seed: round + 1 });
    const config = round < 2 ? storeConfig : { ...storeConfig, ...encryption };
    const db = await inTime(openEmbedded(DIRECTORY, { env, storeConfig: config }));
    const snapshot = await inTime(db.snapshot());
    for (let i = 0; i < KEYS; i++) {
      const found = (await inTime(snapshot.get(`key/${i}`))) ?? new Uint8Array(0);
      if (round > 0) assert.equal(Buffer.compare(found, valueFor(round - 1, i)), 0, `round ${round}, key ${i}`);
      await inTime(db.transaction((txn) => txn.put(`key/${i}`, valueFor(round, i))));
    }
    const crashed = round === 2 ? disk.afterCrash() : undefined;
    await inTime(new Promise<void>((resolve) => void clock.setTimer(12_000, resolve)));
    await inTime(db.close());
    assert.deepEqual(disk.windowsViolations, []);
    if (round === 0) await corruptMetadata(disk);
    disk = crashed ?? disk;
  }
  const kinds = ['.sst', 'MANIFEST-', 'CURRENT.tmp', '.raftlog', '.raftlog.recycled', 'regions.tmp', 'key.dict.tmp'];
  for (const kind of kinds) assert.ok(replaced.has(kind), `no ${kind} file was removed or renamed`);
});
