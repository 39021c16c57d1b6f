import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, latin1, Prng, silentLogger, utf8 } from '@tessera/base';
import { type Disk, DiskError, makeDurableDirectory, replaceFile } from '@tessera/env';
import { createMemoryEnv, MemoryDisk } from '@tessera/env/memory';
import { EncryptedDisk } from './encrypted-disk.ts';
import { KeyRing } from './key-ring.ts';
import { RewritableDisk } from './rewritable-disk.ts';

const PATH = '/data/log';
const keys = [{ id: 1, method: 'aes128-ctr', key: new Uint8Array(16), createdMs: 0, exposed: false }] as const;
const { random } = createMemoryEnv();
const encrypted = (disk: Disk): Disk =>
  new EncryptedDisk(disk, KeyRing.from({ currentId: 1, keys }), random, silentLogger);

async function withPlainFile(raw: Disk): Promise<RewritableDisk> {
  await makeDurableDirectory(raw, '/data');
  await replaceFile(raw, PATH, utf8('SECRET'));
  return new RewritableDisk(encrypted(raw));
}

async function pause(microtasks: number): Promise<void> {
  for (let i = 0; i < microtasks; i++) await undefined;
}

test('rewritable disk: synced appends survive a concurrent rewrite, a fault, and a power loss at any point', async () => {
  for (let seed = 1; seed <= 120; seed++) {
    const prng = new Prng(seed);
    const faultAt = seed % 2 === 0 ? seed / 2 : -1;
    const crashes: [Disk, Uint8Array][] = [];
    let synced: Uint8Array | undefined;
    const raw: MemoryDisk = new MemoryDisk({
      windows: true,
      before: (operation, path) => {
        if (synced === undefined || operation === 'close') return;
        if (crashes.push([raw.afterCrash(), synced]) === faultAt) throw new DiskError(operation, path, 'EIO');
      },
    });
    const disk = await withPlainFile(raw);
    const file = await disk.open(PATH, 'read-write');
    synced = utf8('SECRET');
    const append = async (): Promise<void> => {
      for (let i = 0; i < 8 && synced !== undefined; i++) {
        await pause(prng.int(0, 80));
        const record = utf8(`SECRET ${i}`);
        await file.write(record, synced.length);
        await file.sync();
        synced = concatBytes(synced, record);
      }
    };
    const outcomes = await Promise.allSettled([append(), pause(prng.int(0, 200)).then(() => disk.rewrite(PATH))]);
    crashes.push([raw.afterCrash(), synced]);
    synced = undefined;
    for (const [crashed, expected] of crashes) {
      assert.ok(latin1(await encrypted(crashed).readFile(PATH)).startsWith(latin1(expected)), `seed ${seed}`);
    }
    if (faultAt > 0) continue;
    assert.deepEqual(
      outcomes.map(({ status }) => status),
      ['fulfilled', 'fulfilled'],
    );
    assert.doesNotMatch(latin1(await raw.readFile(PATH)), /SECRET/);
    assert.deepEqual([await raw.list('/data'), raw.windowsViolations], [['log'], []]);
  }
});

test('rewritable disk: a file that is removed or replaced during its rewrite does not come back', async () => {
  for (let delay = 0; delay < 300; delay++) {
    const raw = new MemoryDisk();
    const disk = await withPlainFile(raw);
    const isRemoved = delay % 2 === 0;
    const change = (): Promise<void> => (isRemoved ? disk.remove(PATH) : replaceFile(disk, PATH, utf8('new')));
    await Promise.all([disk.rewrite(PATH), pause(delay).then(change)]);
    if (isRemoved) assert.deepEqual(await raw.list('/data'), []);
    else assert.equal(latin1(await disk.readFile(PATH)), 'new');
  }
});
