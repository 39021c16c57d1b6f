import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type DiskFile, DiskLayer, type OpenMode } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { ExtentWriter, readExtent } from './extent.ts';

test('extent: the file stays open between writes, unless each write needs a new key stream', async () => {
  for (const isEncrypted of [false, true]) {
    const env = createMemoryEnv();
    await env.disk.makeDirectory('/log');
    const modes: OpenMode[] = [];
    const disk = new (class extends DiskLayer {
      async open(path: string, mode: OpenMode): Promise<DiskFile> {
        modes.push(mode);
        return Object.assign(await this.below.open(path, mode), { isEncrypted });
      }
    })(env.disk);
    const writer = new ExtentWriter({ ...env, disk }, '/log', { firstSegment: 1, sequence: 0 });
    for (const sequence of [1, 2, 3]) {
      writer.synced(sequence);
      await writer.write();
      assert.deepEqual(await readExtent(env.disk, '/log'), { firstSegment: 1, sequence });
    }
    await writer.close();
    assert.deepEqual(modes, isEncrypted ? ['create', 'reuse', 'reuse'] : ['create']);
  }
});
