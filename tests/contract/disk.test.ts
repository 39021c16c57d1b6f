/** Runs the Disk contract on the real file system and in memory, with and without encryption. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Prng, silentLogger } from '@tessera/base';
import { type Disk, type DiskFile, DiskLayer, type OpenMode, openRemoteDisk, type RemoteDisk } from '@tessera/env';
import { MemoryDisk } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { encrypted } from '../support/encrypted.ts';
import { diskContract } from './disk.ts';

const nodeDisk = createNodeEnv({ log: silentLogger }).disk;

async function inTemporaryDirectory(disk: Disk): Promise<{ disk: Disk; root: string } & AsyncDisposable> {
  const root = await mkdtemp(join(tmpdir(), 'tessera-disk-'));
  return { disk, root, [Symbol.asyncDispose]: () => rm(root, { recursive: true }) };
}

for (const [name, wrap] of [
  ['in the clear', (disk: Disk): Disk => disk],
  ['encrypted', (disk: Disk): Disk => encrypted(disk, 1)],
] as const) {
  diskContract(`Node, ${name}`, () => inTemporaryDirectory(wrap(nodeDisk)));

  diskContract(`Node in a helper thread, ${name}`, async () =>
    inTemporaryDirectory(await openRemoteDisk(wrap(nodeDisk).remote as RemoteDisk)),
  );

  diskContract(`memory, ${name}`, async () => {
    const disk = wrap(new MemoryDisk());
    await disk.makeDirectory('/data');
    return { disk, root: '/data', [Symbol.asyncDispose]: async () => {} };
  });
}

diskContract('memory, volatile', async () => {
  const disk = new MemoryDisk({ isVolatile: true });
  await disk.makeDirectory('/data');
  return { disk, root: '/data', [Symbol.asyncDispose]: async () => {} };
});

test('encrypted disk: a durable write takes one write below, once the header is synced', async () => {
  const calls: string[] = [];
  const spy = new (class extends DiskLayer {
    async open(path: string, mode: OpenMode): Promise<DiskFile> {
      const file = await this.below.open(path, mode);
      const { sync, writeDurably } = file;
      file.sync = () => {
        calls.push('sync');
        return sync.call(file);
      };
      file.writeDurably = async (bytes, position) => {
        calls.push('durable');
        await writeDurably?.call(file, bytes, position);
      };
      return file;
    }
  })(nodeDisk);
  await using fixture = await inTemporaryDirectory(encrypted(spy, 1));
  const path = join(fixture.root, 'a');
  const content = new Prng(1).fill(new Uint8Array(300_000));
  const file = await fixture.disk.open(path, 'create');
  const write = async (from: number, to: number): Promise<void> =>
    file.writeDurably?.(content.subarray(from, to), from);
  await write(0, 512);
  assert.deepEqual(calls.splice(0), ['sync']);
  await Promise.all([write(512, 1024), write(1024, 8192)]);
  await write(8192, content.length);
  assert.deepEqual(calls.splice(0), ['durable', 'durable', 'durable']);
  assert.deepEqual(await fixture.disk.readFile(path), content);
  assert.equal(Buffer.from(await nodeDisk.readFile(path)).indexOf(content.subarray(512, 528)), -1);
  await file.truncate(0);
  await write(0, 512);
  assert.deepEqual(calls, ['sync'], 'the file has a new header');
  await file.close();
});

test('encrypted disk: any mix of writes, truncations and reads behaves as on a plain disk', async () => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = new Prng(seed);
    const plain = new MemoryDisk();
    const raw = new MemoryDisk();
    const disk = encrypted(raw, seed);
    let pair = [await plain.open('/a', 'create'), await disk.open('/a', 'create')] as const;
    for (let step = 0; step < 60; step++) {
      const at = random.int(0, 200);
      const dice = random.float();
      if (dice < 0.5) {
        const bytes = random.chance(0.3)
          ? new Uint8Array(random.int(1, 70))
          : random.fill(new Uint8Array(random.int(1, 70)));
        for (const file of pair) await file.write(bytes, at);
      } else if (dice < 0.6) {
        const size = random.chance(0.2) ? 0 : at;
        for (const file of pair) await file.truncate(size);
      } else if (dice < 0.7) {
        for (const file of pair) await file.close();
        pair = [await plain.open('/a', 'read-write'), await disk.open('/a', 'read-write')];
      } else {
        const a = new Uint8Array(random.int(0, 100)).fill(7);
        const b = a.slice();
        assert.equal(await pair[1].read(b, at), await pair[0].read(a, at), `seed ${seed} step ${step}`);
        assert.deepEqual(b, a, `seed ${seed} step ${step} at ${at}`);
      }
      assert.deepEqual(await disk.readFile('/a'), await plain.readFile('/a'), `seed ${seed} step ${step}`);
      assert.equal(await pair[1].sizeBytes(), await pair[0].sizeBytes());
    }
  }
});
