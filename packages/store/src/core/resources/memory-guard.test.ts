import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { ManualClock } from '@tessera/env/memory';
import { parseStoreConfig } from '../../config/config.ts';
import { divideMemory } from './memory-budget.ts';
import { MemoryGuard } from './memory-guard.ts';

const MIB = 1024 * 1024;
const { budget } = divideMemory(parseStoreConfig('memory-usage-limit = "1GB"'), {
  totalBytes: 1024 * MIB,
  helperThreads: 2,
});
const HIGH = budget.highWaterBytes;

class Fixture {
  readonly clock = new ManualClock();
  used = 100 * MIB;
  /** The part of the used memory that a garbage collection frees. */
  garbage = 0;
  raftCache = 0;
  raftProposed = 0;
  cacheBytes = budget.parts.blockCache;
  arenaTrims = 0;
  held = [false, false];
  readonly guard: MemoryGuard;

  constructor(rejectRatio = 0.2) {
    this.guard = new MemoryGuard({
      clock: this.clock,
      log: silentLogger,
      budget,
      evictRatio: 0.1,
      rejectRatio,
      memory: {
        totalBytes: 1024 * MIB,
        usedBytes: () => this.used,
        collect: () => {
          this.used -= this.garbage;
          this.garbage = 0;
        },
      },
      users: {
        raftCacheBytes: () => this.raftCache,
        raftBytes: () => this.raftCache + this.raftProposed,
        evictRaftCache: () => {
          const bytes = this.raftCache;
          this.used -= bytes;
          this.raftCache = 0;
          return bytes;
        },
        setBlockCacheBytes: (bytes) => {
          this.cacheBytes = bytes;
        },
        trimFreeMemtables: () => this.arenaTrims++,
        hold: (appends, writes) => {
          this.held = [appends, writes];
        },
      },
    });
    this.guard.start();
  }

  later(ms = 200): void {
    this.clock.advance(ms);
  }
}

test('memory guard: below nine tenths of the high-water mark nothing is touched', () => {
  const fixture = new Fixture();
  fixture.used = HIGH * 0.89;
  fixture.raftCache = HIGH / 2;
  fixture.raftProposed = HIGH;
  fixture.later();
  assert.deepEqual([fixture.raftCache, fixture.guard.collections, fixture.held], [HIGH / 2, 0, [false, false]]);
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
  assert.deepEqual(fixture.held, [false, false]);
});

test('memory guard: above the mark the block cache shrinks gradually and GC runs periodically, and both revert afterwards', () => {
  const fixture = new Fixture();
  const full = fixture.cacheBytes;
  fixture.used = HIGH + MIB;
  let last = full;
  for (let i = 0; i < 5; i++) {
    fixture.later();
    assert.ok(fixture.cacheBytes < last);
    last = fixture.cacheBytes;
  }
  assert.equal(fixture.guard.collections, 1, 'once in five seconds');
  for (let i = 0; i < 60; i++) fixture.later();
  assert.equal(fixture.cacheBytes, Math.floor(full / 8));
  assert.equal(fixture.guard.collections, 3);
  assert.equal(fixture.arenaTrims, 1 + 3, 'between collections, writes reuse the pooled arenas');
  assert.deepEqual(fixture.held, [false, false], 'rejecting requests would not relieve this memory pressure');
  fixture.garbage = HIGH / 2;
  fixture.later(5000);
  assert.ok(fixture.used < HIGH);
  fixture.later();
  assert.equal(fixture.cacheBytes, full);
  assert.ok(fixture.guard.peakBytes > HIGH);
});

test('memory guard: backpressure applies while raft entries fill the memory', () => {
  const fixture = new Fixture();
  fixture.raftProposed = HIGH * 0.15;
  fixture.used = HIGH + MIB;
  fixture.later();
  assert.deepEqual(fixture.held, [false, true], 'writes above their part');
  fixture.raftProposed = HIGH * 0.25;
  fixture.later();
  assert.deepEqual(fixture.held, [true, true]);
  fixture.raftProposed = 0;
  fixture.later();
  assert.deepEqual(fixture.held, [false, false]);
  fixture.raftProposed = HIGH * 0.25;
  fixture.later();
  fixture.used = HIGH / 2;
  fixture.later();
  assert.deepEqual(fixture.held, [false, false]);
});

test('memory guard: a ratio of 0 rejects no append, a closed guard stops sampling, and a changed capacity is restored', () => {
  const fixture = new Fixture(0);
  fixture.used = HIGH + MIB;
  fixture.raftProposed = HIGH;
  fixture.later();
  assert.equal(fixture.held[0], false);
  fixture.guard.setCacheBytes(50 * MIB);
  assert.equal(fixture.cacheBytes, 50 * MIB);
  fixture.later();
  assert.ok(fixture.cacheBytes < 50 * MIB);
  fixture.used = 0;
  fixture.later();
  assert.equal(fixture.cacheBytes, 50 * MIB);
  fixture.guard.close();
  fixture.used = HIGH * 2;
  fixture.later(10_000);
  assert.equal(fixture.guard.usedBytes, 0);
});

test('memory guard: unused arenas are trimmed twice a minute, even far below the limit', () => {
  const fixture = new Fixture();
  const before = fixture.arenaTrims;
  for (let i = 0; i < 300; i++) fixture.later();
  assert.equal(fixture.arenaTrims - before, 2);
});
