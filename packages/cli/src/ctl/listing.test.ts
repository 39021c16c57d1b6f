import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { json, terminal } from '../common/terminal.ts';
import { printJsonArray, printTable, table } from './listing.ts';

const original = { ...terminal };
let out: string[] = [];
beforeEach(() => {
  out = [];
  terminal.out = (text) => {
    out.push(text);
  };
});
afterEach(() => Object.assign(terminal, original));

async function* each<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items;
}

test('table: wide characters take two columns, a very long cell does not widen the others, control characters are shown', () => {
  assert.equal(
    table(
      ['A', 'B'],
      [
        ['漢字', 'x'],
        ['e\u0301', 'y'],
        ['a\u001b[2Jb', 'z'],
      ],
    ),
    'A          B\n漢字       x\ne\u0301          y\na\\033[2Jb  z',
  );
  const [, long, short = ''] = table(
    ['A', 'B'],
    [
      ['l'.repeat(500), 'x'],
      ['s', 'y'],
    ],
  ).split('\n');
  assert.equal(long, `${'l'.repeat(500)}  x`);
  assert.equal(short.length, 83);
});

test('table: a long listing is printed while it is read', async () => {
  let printed = 0;
  async function* rows(): AsyncGenerator<string[]> {
    for (let i = 0; i < 5000; i++) {
      printed = out.length;
      yield [String(i)];
    }
  }
  assert.equal(await printTable(['N'], rows()), 5000);
  assert.ok(printed > 2, 'nothing was printed before the end');
  assert.equal(out.join('').split('\n').length, 5002);
  assert.equal(await printTable(['N'], each([])), 0);
  assert.equal(out.at(-1), 'N\n');
});

test('JSON: a streamed array has the same text as the whole array', async () => {
  for (const items of [[], [{ a: 1n, b: ['x\ny'] }], [1, {}, [], 'a', { c: { d: null } }]]) {
    out = [];
    await printJsonArray(each<unknown>(items));
    assert.equal(out.join(''), `${json(items)}\n`);
  }
});
