import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigError, defaultStoreConfig, parseStoreConfig } from '../../config/config.ts';
import { divideMemory, type MemoryMachine, type MemoryParts } from './memory-plan.ts';

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;
const MACHINE = { totalBytes: 24 * GIB, helperThreads: 2 };

function divide(toml: string, machine: MemoryMachine = MACHINE) {
  return divideMemory(parseStoreConfig(toml), machine);
}

function sum(parts: MemoryParts): number {
  return Object.values(parts).reduce((total, bytes) => total + bytes, 0);
}

test('memory plan: the default limit gives the same cache as writing it down', () => {
  assert.deepEqual(divide('').plan, divide('memory-usage-limit = "18GiB"').plan);
  assert.ok(divide('').plan.parts.blockCache > 10 * GIB);
});

test('memory plan: the default limit is three quarters of the machine, and without auto-size the sizes are the defaults', () => {
  const { config, plan, warnings } = divide('[storage.block-cache]\nauto-size = false\n');
  const usual = defaultStoreConfig();
  assert.equal(plan.limitBytes, 18 * GIB);
  assert.equal(plan.highWaterBytes, Math.floor(0.9 * 18 * GIB));
  for (const key of [
    'storage.block-cache.capacity',
    'rocksdb.defaultcf.write-buffer-size',
    'raft-engine.memory-limit',
  ] as const) {
    assert.equal(config[key], usual[key], key);
  }
  assert.deepEqual(warnings, []);
});

test('memory plan: the default high-water mark leaves a sixth of a small limit, and a configured one is kept', () => {
  const markOf = (toml: string): number => divide(toml).plan.highWaterBytes / MIB;
  assert.equal(markOf('memory-usage-limit = "768MiB"'), 640);
  assert.equal(markOf('memory-usage-limit = "288MiB"'), 240);
  assert.equal(markOf('memory-usage-limit = "500MiB"\nmemory-usage-high-water = 0.9'), 450);
});

test('memory plan: an embedded database leaves more to the runtime, but not what its configured sizes need', () => {
  const runtimeOf = (toml: string): number => divide(toml, { ...MACHINE, isEmbedded: true }).plan.parts.runtime / MIB;
  assert.deepEqual(
    ['288MB', '512MB', '2GB'].map((limit) => runtimeOf(`memory-usage-limit = "${limit}"`)),
    [88, 221, 344],
  );
  assert.equal(runtimeOf('memory-usage-limit = "512MB"\nstorage.block-cache.capacity = "220MB"'), 88);
});

const TABLE: readonly (readonly [limit: string, memtable: number, raft: number, cache: number])[] = [
  // The limits are in MiB. Of 288 MiB, about 40 remain for data.
  ['288MB', 1, 4, 15],
  ['320MB', 2, 7, 30],
  ['512MB', 8, 26, 100],
  ['1GB', 25, 64, 286],
  ['4GB', 64, 64, 2415],
  ['16GB', 64, 64, 9830],
];

test('memory plan: parts follow from the limit and fit it; the cache is at most three fifths, as TiKV’s', () => {
  for (const [limit, memtable, raft, cache] of TABLE) {
    const { config, plan, warnings } = divide(`memory-usage-limit = "${limit}"`);
    const found = [
      config['rocksdb.defaultcf.write-buffer-size'],
      config['raft-engine.memory-limit'],
      config['storage.block-cache.capacity'],
    ].map((bytes) => Math.floor(bytes / MIB));
    assert.deepEqual(found, [memtable, raft, cache], limit);
    assert.ok(sum(plan.parts) <= plan.limitBytes, `${limit}: ${sum(plan.parts) / MIB}`);
    assert.deepEqual(warnings, []);
  }
});

test('memory plan: the parts fit any accepted limit and grow with it, and a rejection lists the parts', () => {
  let refused = 0;
  let before = 0;
  for (let mib = 128; mib < 6000; mib += 7) {
    try {
      const { config, plan } = divide(`memory-usage-limit = "${mib}MB"`);
      assert.ok(sum(plan.parts) <= mib * MIB, `${mib}`);
      const data = config['storage.block-cache.capacity'] + plan.parts.memtables;
      assert.ok(data >= before - 16 * MIB, `${mib}: ${data} after ${before}`);
      before = data;
    } catch (error) {
      assert.ok(error instanceof ConfigError);
      assert.match(
        error.message,
        /^memory-usage-limit: .* is less than the .* required for binary and modules 88MiB, heap/,
      );
      assert.ok(before === 0 && mib < 288, `${mib} was refused`);
      refused++;
    }
  }
  assert.ok(refused > 5);
});

test('memory plan: configured sizes are kept, and the other sizes shrink to fit', () => {
  const cache = divide('memory-usage-limit = "1GB"\n[storage.block-cache]\ncapacity = "500MB"\n');
  assert.equal(cache.config['storage.block-cache.capacity'], 500 * MIB);
  const memtables = divide('memory-usage-limit = "2GB"\n[rocksdb.defaultcf]\nwrite-buffer-size = "100MB"\n');
  assert.equal(memtables.config['rocksdb.defaultcf.write-buffer-size'], 100 * MIB);
  assert.ok(memtables.config['storage.block-cache.capacity'] < 500 * MIB);
  assert.ok(sum(memtables.plan.parts) <= 2 * GIB);
});

test('memory plan: sizes that do not fit are an error with a configured limit, and a warning without one', () => {
  assert.throws(
    () => divide('memory-usage-limit = "1GB"\n[storage.block-cache]\ncapacity = "900MB"\n'),
    /^ConfigError: memory-usage-limit: 1GiB is less than .* storage.block-cache.capacity 900MiB$/,
  );
  const small = { totalBytes: GIB, helperThreads: 2 };
  const { plan, warnings } = divide('[storage.block-cache]\ncapacity = "900MB"\n', small);
  assert.equal(plan.limitBytes, 768 * MIB);
  assert.match(warnings.join(), /768MiB is less than/);
});

test('memory plan: a small machine gets small parts, an excessive limit causes a warning, and threads are counted', () => {
  const small = divide('', { totalBytes: 512 * MIB, helperThreads: 2 });
  assert.ok(small.config['storage.block-cache.capacity'] < 100 * MIB);
  assert.ok(small.config['rocksdb.defaultcf.write-buffer-size'] <= 4 * MIB);
  assert.ok(sum(small.plan.parts) <= small.plan.limitBytes);
  const large = divide('memory-usage-limit = "4GB"', { totalBytes: 2 * GIB, helperThreads: 2 });
  assert.equal(large.plan.limitBytes, 2 * GIB);
  assert.match(large.warnings.join(), /4GiB is more than the 2GiB/);
  const four = divide('memory-usage-limit = "1GB"', { ...MACHINE, helperThreads: 4 });
  const two = divide('memory-usage-limit = "1GB"');
  assert.equal(four.plan.parts.helpers, 2 * two.plan.parts.helpers);
});
