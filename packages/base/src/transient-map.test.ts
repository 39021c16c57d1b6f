import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from './prng.ts';
import { TransientMap } from './transient-map.ts';

interface Item {
  readonly n: number;
}

test('transient map: behaves like a Map under random insertions and deletions', () => {
  for (const [seed, keys] of [
    [1, 40],
    [2, 700],
    [3, 5000],
  ] as const) {
    const random = new Prng(seed);
    const model = new Map<string, Item>();
    const map = new TransientMap<string, Item>();
    for (let n = 0; n < 20_000; n++) {
      const key = String(random.u32() % keys);
      switch (random.u32() % 5) {
        case 0:
        case 1:
          map.set(key, { n });
          model.set(key, { n });
          break;
        case 2:
        case 3:
          assert.equal(map.delete(key), model.delete(key));
          break;
        default:
          if (n % 7001 === 0) {
            map.clear();
            model.clear();
          }
      }
      assert.deepEqual(map.get(key), model.get(key));
      assert.equal(map.size, model.size);
      if (n % 1000 === 0) assert.deepEqual(new Map([...map]), model);
    }
  }
});

test('transient map: entries may be deleted while it is iterated', () => {
  const map = new TransientMap<number, Item>();
  for (let n = 0; n < 600; n++) map.set(n, { n });
  const seen: number[] = [];
  for (const [key] of map) {
    seen.push(key);
    map.delete(key);
  }
  assert.equal(map.size, 0);
  assert.deepEqual(
    seen.sort((a, b) => a - b),
    Array.from({ length: 600 }, (_, n) => n),
  );
});

test('transient map: no insertion copies the keys of a large transaction', () => {
  const map = new TransientMap<number, Item>();
  const { set } = Map.prototype;
  let [calls, most] = [0, 0];
  Map.prototype.set = function (key, value) {
    most = Math.max(most, ++calls);
    return set.call(this, key, value);
  };
  try {
    for (let n = 0; n < 100_000; n++, calls = 0) map.set(n, { n });
  } finally {
    Map.prototype.set = set;
  }
  assert.ok(most < 10_000, `${most} entries were copied at once`);
  for (let n = 0; n < 100_000; n++) assert.equal(map.get(n)?.n, n);
  assert.equal(map.size, 100_000);
});
