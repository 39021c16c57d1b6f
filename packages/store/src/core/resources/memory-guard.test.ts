import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, silentLogger } from '@tessera/base';
import { MemoryBudget, Reservation } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { parseStoreConfig } from '../../config/config.ts';
import { type Caches, MemoryGuard } from './memory-guard.ts';
import { budgetBytesOf, divideMemory } from './memory-plan.ts';

const MIB = 1024 * 1024;
const { plan } = divideMemory(parseStoreConfig('memory-usage-limit = "1GB"'), {
  totalBytes: 1024 * MIB,
  helperThreads: 2,
});
const HIGH = plan.highWaterBytes;

class Fixture {
  readonly env = createMemoryEnv();
  readonly budget = new MemoryBudget(this.env, budgetBytesOf(plan));
  readonly work = new Reservation(this.budget.share('work'));
  used = 100 * MIB;
  /** The part of the used memory that a full garbage collection frees. */
  garbage = 0;
  raftCache = 0;
  blocks = 0;
  youngCollections = 0;
  sizes = { blocks: 0, raftEntries: 0, freeMemtables: 0 };
  arenaTrims = 0;
  readonly unusedArenas: number[] = [];
  helperCollections = 0;
  requestedCollections = 0;
  readonly guard: MemoryGuard;
  readonly caches: Caches = {
    usedBytes: () => this.raftCache + this.blocks,
    raftCacheBytes: () => this.raftCache,
    evictRaftCache: () => {
      const bytes = this.raftCache;
      this.used -= bytes;
      this.raftCache = 0;
      return bytes;
    },
    resize: (sizes) => {
      this.sizes = sizes;
      this.garbage += Math.max(0, this.blocks - sizes.blocks);
      this.blocks = Math.min(this.blocks, sizes.blocks);
    },
    trimFreeMemtables: () => {
      this.arenaTrims++;
      return this.unusedArenas.pop() ?? 0;
    },
  };

  constructor(guarded = plan) {
    this.guard = new MemoryGuard({
      clock: this.env.clock,
      log: silentLogger,
      plan: guarded,
      budget: this.budget,
      evictRatio: 0.1,
      collectInHelpers: () => this.helperCollections++,
      memory: {
        totalBytes: 1024 * MIB,
        usedBytes: () => this.used,
        requestCollection: () => void this.requestedCollections++,
        collect: (generation) => {
          if (generation === 'young') return void this.youngCollections++;
          this.used -= this.garbage;
          this.garbage = 0;
        },
      },
    });
    this.guard.start();
    this.guard.manage(this.caches, plan.parts.blockCache);
  }

  later(ms = 200): void {
    this.env.clock.advance(ms);
  }
}

test('memory guard: below nine tenths of the high-water mark nothing is touched', () => {
  const fixture = new Fixture();
  fixture.used = HIGH * 0.89;
  fixture.raftCache = HIGH / 2;
  fixture.later();
  assert.deepEqual([fixture.raftCache, fixture.guard.collections], [HIGH / 2, 0]);
  assert.deepEqual([fixture.sizes.blocks, fixture.sizes.raftEntries], [plan.parts.blockCache, plan.parts.raftEntries]);
  assert.equal(fixture.guard.usedBytes, fixture.used);
});

test('memory guard: near the mark a large entry cache is emptied, a small one is not', () => {
  const fixture = new Fixture();
  fixture.used = HIGH * 0.95;
  fixture.raftCache = fixture.used * 0.09;
  fixture.later();
  assert.ok(fixture.raftCache > 0);
  fixture.raftCache = fixture.used * 0.11;
  fixture.later();
  assert.equal(fixture.raftCache, 0);
  assert.ok(fixture.guard.evictedBytes > 0);
});

test('memory guard: caches give way when memory is reserved, without waiting for a sample, and grow back', () => {
  const fixture = new Fixture();
  const { limitBytes } = fixture.budget;
  for (let bytes = 0; bytes <= limitBytes - 12 * MIB; bytes += 4 * MIB) {
    assert.ok(fixture.work.tryResize(bytes));
    const { blocks, raftEntries, freeMemtables } = fixture.sizes;
    assert.equal(bytes + blocks + raftEntries + freeMemtables, limitBytes);
    assert.ok(freeMemtables === 0 || blocks === plan.parts.blockCache, 'unused memtables give way first');
  }
  assert.equal(fixture.sizes.blocks, 8 * MIB);
  fixture.work.release();
  fixture.later();
  assert.equal(fixture.sizes.blocks, plan.parts.blockCache);
});

test('memory guard: garbage is collected before a reservation that would pass the mark is allocated', () => {
  const fixture = new Fixture();
  fixture.used = HIGH - 20 * MIB;
  fixture.garbage = HIGH / 2;
  fixture.work.resize(10 * MIB);
  assert.equal(fixture.guard.collections, 0);
  fixture.work.resize(40 * MIB);
  assert.deepEqual([fixture.garbage, fixture.helperCollections, fixture.guard.withheldBytes], [0, 1, 0]);
});

test('memory guard: memory that no share explains is withheld from the caches and the budget, and returned later', () => {
  const fixture = new Fixture();
  const { freeBytes } = fixture.budget;
  fixture.used = HIGH + MIB;
  fixture.later(4000);
  assert.equal(fixture.guard.collections, 1);
  assert.ok(fixture.guard.withheldBytes > 0);
  assert.equal(fixture.budget.freeBytes, freeBytes - fixture.guard.withheldBytes);
  fixture.later(60_000);
  assert.equal(fixture.budget.freeBytes, 0);
  assert.deepEqual(fixture.sizes, { blocks: 8 * MIB, raftEntries: 4 * MIB, freeMemtables: 0 });
  fixture.used = HIGH / 2;
  fixture.later(5000);
  assert.deepEqual([fixture.budget.freeBytes, fixture.sizes.blocks], [freeBytes, plan.parts.blockCache]);
  assert.ok(fixture.guard.peakBytes > HIGH);
});

test('memory guard: a usage that stays just below the mark leaves work half of the distance to the limit', () => {
  const fixture = new Fixture();
  fixture.used = HIGH + MIB;
  fixture.later(60_000);
  assert.equal(fixture.budget.freeBytes, 0);
  fixture.used = HIGH - 10 * MIB;
  fixture.later();
  for (let i = 0; i < 20; i++) {
    fixture.garbage = 40 * MIB;
    fixture.used += fixture.garbage;
    fixture.later(5000);
  }
  assert.ok(Math.abs(fixture.budget.freeBytes - (plan.processBytes - fixture.used) / 2) <= MIB);
});

test('memory guard: a changed capacity takes effect, and a closed guard stops sampling', () => {
  const fixture = new Fixture();
  fixture.guard.manage(fixture.caches, 50 * MIB);
  assert.equal(fixture.sizes.blocks, 50 * MIB);
  fixture.guard.close();
  fixture.used = HIGH * 2;
  fixture.later(10_000);
  fixture.work.resize(10 * MIB);
  assert.equal(fixture.guard.usedBytes, 100 * MIB);
});

test('memory guard: unused arenas are trimmed twice a minute, even far below the limit', () => {
  const fixture = new Fixture();
  const before = fixture.arenaTrims;
  fixture.unusedArenas.push(64 * MIB);
  for (let i = 0; i < 300; i++) fixture.later();
  assert.equal(fixture.arenaTrims - before, 2);
  assert.deepEqual([fixture.helperCollections, fixture.guard.collections], [1, 0]);
});

test('memory guard: a trim requests a collection after the usage has grown, and none at rest', () => {
  const fixture = new Fixture();
  const requestsAfter = (grownBytes: number): number => {
    const before = fixture.requestedCollections;
    fixture.used += grownBytes;
    for (let i = 0; i < 450; i++) fixture.later();
    return fixture.requestedCollections - before;
  };
  const steps = [0, 0, 20 * MIB, 20 * MIB, -40 * MIB, 40 * MIB];
  assert.deepEqual(steps.map(requestsAfter), [1, 0, 0, 1, 0, 1]);
});

test('memory guard: a collection is repeated only after the usage has grown or the store has released memory', () => {
  const fixture = new Fixture();
  fixture.work.resize(100 * MIB);
  fixture.used = HIGH + MIB;
  for (let i = 0; i < 1000; i++) {
    fixture.work.resize((i % 2 === 0 ? 150 : 100) * MIB);
    fixture.later();
  }
  assert.equal(fixture.guard.collections, 2, 'one at 150 MiB, and one at 100 MiB');
  fixture.used += 40 * MIB;
  fixture.later(60_000);
  assert.equal(fixture.guard.collections, 3);
  fixture.work.release();
  fixture.garbage = 100 * MIB;
  fixture.later(60_000);
  assert.deepEqual([fixture.guard.collections, fixture.garbage], [4, 0]);
});

const GUEST = divideMemory(parseStoreConfig(''), { totalBytes: 1024 * MIB, helperThreads: 2, isEmbedded: true }).plan;

test('memory guard: an idle guest never collects, however the application grows and shrinks', () => {
  const [fixture, prng] = [new Fixture(GUEST), new Prng(1)];
  for (let i = 0; i < 1000; i++) {
    fixture.used = prng.int(100, 1024) * MIB;
    fixture.later(prng.pick([200, 6000]));
  }
  assert.deepEqual([fixture.guard.collections, fixture.youngCollections], [0, 0]);
});

test('memory guard: a guest keeps its cache until the machine is nearly full, and then frees its own memory', () => {
  const fixture = new Fixture(GUEST);
  fixture.blocks = 200 * MIB;
  fixture.used = 800 * MIB;
  fixture.later(60_000);
  assert.deepEqual([fixture.blocks, fixture.guard.collections], [200 * MIB, 0]);
  fixture.used = 950 * MIB;
  fixture.later(60_000);
  assert.ok(fixture.used < GUEST.highWaterBytes);
  fixture.used += 150 * MIB;
  fixture.garbage = 150 * MIB;
  fixture.work.resize(30 * MIB);
  assert.equal(fixture.garbage, 0);
});
