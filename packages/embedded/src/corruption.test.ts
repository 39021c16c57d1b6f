import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Prng } from '@tessera/base';
import { openEmbedded } from './open-embedded.ts';

const ROOT = await mkdtemp(join(tmpdir(), 'tessera-corrupt-'));
after(() => rm(ROOT, { recursive: true, force: true }));

const keyOf = (i: number): string => `key/${String(i).padStart(3, '0')}`;
const valueFor = (i: number): Buffer => Buffer.from(new Prng(i).fill(new Uint8Array(200)));

/** Flips a bit in each SST file that contains `bytes`, and returns the names of those files. */
async function corrupt(bytes: Buffer): Promise<string[]> {
  const directory = join(ROOT, 'store/db');
  const names: string[] = [];
  for (const name of (await readdir(directory)).filter((one) => one.endsWith('.sst'))) {
    const contents = await readFile(join(directory, name));
    const at = contents.indexOf(bytes);
    if (at < 0) continue;
    await writeFile(join(directory, name), contents.fill((contents[at] as number) ^ 1, at, at + 1));
    names.push(name);
  }
  return names;
}

async function count(rows: AsyncIterable<unknown>): Promise<number> {
  let found = 0;
  for await (const _ of rows) found++;
  return found;
}

test('embedded: a corrupt file fails only its key range, until the loss is accepted', async () => {
  {
    await using db = await openEmbedded(ROOT);
    await db.transaction(async (txn) => {
      for (let i = 0; i < 400; i++) await txn.put(keyOf(i), valueFor(i));
    });
  }
  const files = await corrupt(valueFor(200));
  // The properties of an SST file name its column family. These files hold the store's metadata.
  assert.ok((await corrupt(Buffer.from('raft'))).length > 0);
  {
    await using db = await openEmbedded(ROOT);
    const snapshot = await db.snapshot();
    const message = new RegExp(`keys from \\w+ to \\w+ .* add ${files[0]} to storage.accept-loss-of-files`);
    await assert.rejects(snapshot.get(keyOf(200)), { message });
    await assert.rejects(snapshot.batchGet([keyOf(0), keyOf(200)]), { message });
    await assert.rejects(count(snapshot.scan({})), { message });
    const overwrite = db.transaction((txn) => txn.put(keyOf(200), 'new'));
    await assert.rejects(overwrite, { message });
    for (const i of [0, 100, 300, 399])
      assert.deepEqual(Buffer.from((await snapshot.get(keyOf(i))) ?? []), valueFor(i));
    await db.transaction((txn) => txn.put(keyOf(0), 'new'));
  }
  await using db = await openEmbedded(ROOT, { storeConfig: { 'storage.accept-loss-of-files': files } });
  const snapshot = await db.snapshot();
  assert.equal(await snapshot.get(keyOf(200)), undefined);
  assert.ok((await count(snapshot.scan({}))) > 300);
});
