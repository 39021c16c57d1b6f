import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Arenas } from './arenas.ts';

test('arenas: a trim drops only the arenas that were not needed since the previous trim', () => {
  const arenas = new Arenas(64, 16);
  const burst = [1, 2, 3].map(() => arenas.take(64));
  for (const arena of burst) arenas.give(arena);
  assert.equal(arenas.trim(), 0);
  const used = arenas.take(64);
  arenas.give(used);
  assert.deepEqual([arenas.trim(), arenas.freeBytes], [128, 64]);
  assert.equal(arenas.take(64), used);
  arenas.give(used);
  assert.deepEqual([arenas.trim(), arenas.trim(), arenas.freeBytes], [0, 64, 0]);
});
