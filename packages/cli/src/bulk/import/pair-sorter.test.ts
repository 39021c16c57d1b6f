import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, toHex } from '@tessera/base';
import { PairSorter } from './pair-sorter.ts';
import { ScratchFile } from './scratch-file.ts';

/** Fails in the middle of a write, like a full disk. */
class SmallFile extends ScratchFile {
  limitBytes = 0;

  override append(bytes: Uint8Array): void {
    const fits = this.sizeBytes + bytes.length <= this.limitBytes;
    super.append(bytes.subarray(0, this.limitBytes - this.sizeBytes));
    assert.ok(fits, 'the disk is full');
  }
}

test('pair sorter: drawn pairs come out in order, and the last of a key wins, with any amount of space', () => {
  const partCounts = new Set<number>();
  for (let seed = 0; seed < 150; seed++) {
    const prng = new Prng(seed);
    const limitBytes = prng.pick([0, prng.int(1, 50_000), Infinity]);
    const reasons: string[] = [];
    using sorter = new PairSorter({
      runBytes: prng.pick([1, 300, 5000, 100_000]),
      onNoSpace: (why) => void reasons.push(why),
      openScratch: () => (limitBytes > 0 ? Object.assign(new SmallFile(), { limitBytes }) : assert.fail('read-only')),
    });
    const [model, parts] = [new Map<string, string>(), [] as { key: Uint8Array; value: Uint8Array }[][]];
    const keyBytesMax = prng.pick([2, 5, 400]);
    for (let count = prng.int(0, 400); count > 0; count--) {
      const key = Uint8Array.from({ length: prng.int(0, keyBytesMax) }, () => prng.pick([0, 65, 128, 255]));
      const value = Buffer.alloc(prng.int(0, prng.pick([2, 50, 50, 3000])), `${count},`);
      model.set(toHex(key), toHex(value));
      if (sorter.add({ key, value })) parts.push([...sorter.drain()]);
      value.fill(0);
    }
    parts.push([...sorter.drain()]);
    for (const keys of parts.map((part) => part.map(({ key }) => toHex(key))))
      assert.deepEqual(keys, [...new Set(keys)].sort(), `seed ${seed}`);
    assert.deepEqual(new Map(parts.flat().map(({ key, value }) => [toHex(key), toHex(value)])), model, `seed ${seed}`);
    assert.equal(reasons.length, Math.min(1, parts.length - 1));
    assert.ok(limitBytes < Infinity || parts.length === 1);
    partCounts.add(parts.length);
  }
  assert.ok(partCounts.size > 10);
});
