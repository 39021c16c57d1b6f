import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

/**
 * Optimizes a loop of `call` on short arrays, for an object that then dies. Large buffers provoke collections, of which
 * the first discards that code.
 */
const programOf = (call: string): string => `
  import * as base from ${JSON.stringify(import.meta.resolve('./index.ts'))};
  const make = (length) => Array.from({ length }, () => new Uint8Array(26));
  for (let round = 0; round < 3; round++) {
    const loop = new Function('base', 'long', \`return (arrays, object, held) => {
      let sum = object === undefined ? 0 : object.field\${round};
      for (let i = 0; i < arrays.length; i++) {
        const short = arrays[i];
        if (held && i % 50 === 7) held[0] = new ArrayBuffer(40e6);
        sum += ${call} | 0;
      }
      return sum;
    }\`)(base, new Uint8Array(100));
    let object = Object.assign(Object.create({}), { ['field' + round]: 1 });
    %PrepareFunctionForOptimization(loop);
    for (let i = 0; i < 20; i++) loop(make(10), i % 2 ? object : undefined, i % 3 ? undefined : []);
    %OptimizeFunctionOnNextCall(loop);
    loop(make(5), object);
    object = undefined;
    loop(make(1000), undefined, []);
  }`;

for (const call of [
  'base.copyPart(long, 0, short, 0, 25)',
  'base.copyPart(short, 0, long, 0, 25)',
  'base.compareBytes(short, long)',
  "base.writeLatin1(short, 'abc', 0)",
  'base.crc32(short)',
  'Buffer.compare(base.offHeap(short), long)',
]) {
  test(`a collection during ${call} does not abort the process`, () => {
    const args = ['--allow-natives-syntax', '--input-type=module', '--eval', programOf(call)];
    const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    assert.equal(status, 0, stderr.slice(0, 200));
  });
}
