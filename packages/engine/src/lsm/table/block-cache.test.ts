import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Prng } from '@tessera/base';
import { BlockCache, CacheEntry } from './block-cache.ts';

class Entry extends CacheEntry {
  drops = 0;

  drop(): void {
    this.drops++;
  }
}

function insert(cache: BlockCache, graceRounds = 0): Entry {
  const entry = new Entry(1, graceRounds);
  cache.insert(entry);
  return entry;
}

it('block cache: a rarely used entry with priority survives a stream of blocks, until it is no longer used', () => {
  const cache = new BlockCache(100);
  const [index, block] = [insert(cache, 8), insert(cache)];
  for (let i = 1; i <= 10_000; i++) {
    insert(cache);
    if (i % 500 === 0) index.touched = block.touched = true;
  }
  assert.deepEqual([index.drops, block.drops], [0, 1]);
  for (let i = 0; i < 2000; i++) insert(cache);
  assert.equal(index.drops, 1);
});

it('block cache: exceeds its capacity only for pinned entries, which it never evicts', () => {
  const random = new Prng(2);
  const cache = new BlockCache(20);
  let entries: Entry[] = [];
  for (let step = 0; step < 20_000; step++) {
    const entry = new Entry(random.int(1, 6), random.pick([0, 8]));
    entry.pins = Number(random.chance(0.2));
    entries.push(entry);
    random.pick(entries).touched = true;
    if (random.chance(0.3)) random.pick(entries).pins = 0;
    cache.insert(entry);
    assert.ok(entries.every(({ pins, drops }) => drops <= (pins > 0 ? 0 : 1)));
    entries = entries.filter(({ drops }) => drops === 0);
    assert.equal(
      cache.usedBytes,
      entries.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    );
    assert.ok(cache.usedBytes <= 20 || entries.every(({ pins }) => pins > 0));
  }
});

it('block cache: a value that is large for the cache evicts nothing, and leaves when it is unpinned', () => {
  class Value extends Entry {
    override get isValue(): boolean {
      return true;
    }
  }
  const cache = new BlockCache(100);
  const blocks = Array.from({ length: 90 }, () => insert(cache));
  const values = [new Value(60), new Value(60)];
  for (const value of values) {
    value.pins = 1;
    cache.insert(value);
  }
  assert.equal(cache.usedBytes, 210);
  for (const value of values) value.pins = 0;
  cache.shrink();
  assert.deepEqual([cache.usedBytes, ...values.map(({ drops }) => drops)], [90, 1, 1]);
  assert.ok(blocks.every(({ drops }) => drops === 0));
});

it('block cache: large values stay only if they are loaded a second time', () => {
  const cache = new BlockCache(128 << 20);
  const loadAll = (): number => {
    for (let id = 0; id < 100; id++)
      cache.insert(
        Object.defineProperties(new Entry(1 << 20), { isValue: { value: true }, valueId: { value: `${id}` } }),
      );
    return cache.usedBytes >> 20;
  };
  assert.equal(loadAll(), 17);
  assert.ok(loadAll() >= 100);
});
