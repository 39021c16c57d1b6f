import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { concatBytes, must, silentLogger, toHex, utf8 } from '@tessera/base';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';
import { openStorage, storageOf } from '@tessera/external-storage';
import { job, type RangeInput } from './range-ssts.ts';

const PAIRS = 5000;
const RANGE = { lower: utf8('z'), upper: utf8('{') };

test('backup: a helper thread writes the same files to storage as it would return, and reports failures', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-range-'));
  const env = createNodeEnv({ log: silentLogger });
  const engine = await LsmEngine.open({ ...env, directory: join(directory, 'db') });
  try {
    const batch = new WriteBatch();
    for (let i = 0; i < PAIRS; i++) batch.put(CF.default, utf8(`z${1e6 + i}`), utf8(`${i}`.repeat(50)));
    engine.write(batch);
    using snapshot = engine.snapshot();
    const backUp = async (place: string | undefined) => {
      const input: RangeInput = {
        ...RANGE,
        fileBytes: 2 ** 30,
        versions: undefined,
        nowSeconds: 1,
        compression: 'zstd',
        cipher: undefined,
        raw: { cf: CF.default, from: 'V1', to: 'V1', after: 0n },
        memory: [],
        name: '1/part',
        cipherIvs: [new Uint8Array(16), new Uint8Array(16)],
        storage: place === undefined ? undefined : openStorage(env, storageOf(join(directory, place))).remote,
      };
      const { tables, next } = await engine.readInBackground(job, snapshot, [{ cf: CF.default, ...RANGE }], input);
      assert.equal(next, undefined);
      assert.equal(tables.length, 1);
      return must(tables[0], 'a table');
    };
    const [handed, written] = [await backUp(undefined), await backUp('there')];
    assert.deepEqual([handed.totalKvs, written.totalKvs, written.pieces.length], [PAIRS, PAIRS, 0]);
    const file = readFileSync(join(directory, 'there/1/part_default.sst'));
    assert.ok(file.equals(concatBytes(...handed.pieces)));
    assert.equal(toHex(written.sha256), toHex(createHash('sha256').update(file).digest()));
    assert.deepEqual(readdirSync(join(directory, 'there/1')), ['part_default.sst']);
    // The storage path is a file. The error reaches the caller, and the engine keeps working.
    await assert.rejects(backUp('there/1/part_default.sst'), { code: 'KV:ExternalStorage:Io' });
    assert.equal((await backUp(undefined)).totalKvs, PAIRS);
  } finally {
    await engine.close();
    rmSync(directory, { recursive: true });
  }
});
