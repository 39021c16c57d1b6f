import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { type Placement, placementOf } from './step-placement.ts';

const CALLBACK = '(tx) => tx.put(key, "for (;;) {")';
const ORDER: Placement[] = ['always', 'once', 'unknown', 'loop'];
/** Statements around the statement `$`. */
const WRAPPERS: [string, Placement][] = [
  ['{ $ }', 'always'],
  ['try { $ } finally { done(); }', 'always'],
  ['if (a(() => 1)) { $ }', 'once'],
  ['if (a) { b(); } else { $ }', 'once'],
  ['if (a) b(); else $', 'once'],
  ['switch (a) { case 1: { $ } }', 'unknown'],
  ['await all.map(async (key) => { $ });', 'unknown'],
  ['async function helper(key) { $ }', 'unknown'],
  ['const o = { async run(key) { $ } };', 'unknown'],
  ['for (const { key } of await list()) $', 'loop'],
  ['for await (const key of list()) { $ }', 'loop'],
  ['for (let i = 0; i < n; i++) if (a) { b(); } else $', 'loop'],
  ['while (more()) { $ }', 'loop'],
  ['do { $ } while (more());', 'loop'],
];
const NEIGHBORS = [
  'for (const x of xs) { use(x); }',
  'while (a) b();',
  'const f = (x) => x / 2 / 3;',
  "// for (it's) {\n",
  '/* while ( */',
  'log(\'for {\', "while (", `do [`);',
  'const r = /[\'"/(]for\\//.test(s);',
  'for (const x of xs) await m.transaction((tx) => other(tx, x));',
  'const s = Symbol.for("a");',
];

test('placementOf: the enclosing statements decide, whatever precedes and follows them', () => {
  const prng = new Prng(1);
  for (let round = 0; round < 2000; round++) {
    const around = (text: string) => `${prng.pick(NEIGHBORS)} ${text} ${prng.pick(NEIGHBORS)}`;
    let body = `await m.transaction(${prng.pick([CALLBACK, 'work', 'workOn(key)'])});`;
    let rank = 0;
    for (let depth = prng.pick([0, 1, 1, 2, 3]); depth > 0; depth--) {
      const [wrapper, placement] = prng.pick(WRAPPERS);
      const inner = wrapper.includes('{ $ }') ? around(body) : body;
      body = wrapper.replace('$', () => inner);
      rank = Math.max(rank, ORDER.indexOf(placement));
    }
    const up = `${prng.pick(['async up(m)', 'async ({ ...m }) =>', 'async function up(m)'])} { ${around(body)} }`;
    assert.equal(placementOf(up, 'transaction', CALLBACK), ORDER[rank], up);
  }
});

test('placementOf: an arrow function without a block, a step in another function, and code that is misread', () => {
  const of = (up: string) => placementOf(up, 'transaction', CALLBACK);
  assert.equal(of(`(m) => m.transaction(${CALLBACK})`), 'always');
  assert.equal(of(`(m) => Promise.all(keys.map((key) => m.transaction(${CALLBACK})))`), 'unknown');
  assert.equal(of('async up(m) { await moveAll(m); }'), 'unknown');
  assert.equal(of('async up(m) { await moveAll(m); await m.transaction((tx) => other(tx)); }'), 'unknown');
  assert.equal(of('async up(m) { if (a) /[(]/.test(b); await m.transaction(work); }'), 'unknown');
});
