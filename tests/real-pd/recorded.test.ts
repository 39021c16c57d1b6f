/** Compares our PD with the recorded responses of TiKV's PD 8.5.6. README.md says how to record them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { differenceFrom, RECORDED } from './compare.ts';

for (const name of readdirSync(RECORDED)) {
  test(`etcd and meta storage: respond as TiKV's PD did in ${name}`, async () => {
    const real = readFileSync(join(RECORDED, name), 'utf8').trimEnd().split('\n');
    assert.equal(await differenceFrom(real, Number.parseInt(name, 10)), undefined);
  });
}
