import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nearestKey } from '../nearest.ts';
import { ConfigTable } from './config-table.ts';
import { duration, flag, float, integer, list, map, size, text } from './item.ts';

const ITEMS = {
  name: text('a', { oneOf: ['a', 'b'], about: 'who' }),
  'x.on': flag(false, { online: true }),
  'x.count': integer(3, { max: 9 }),
  'x.below': integer(-1, { min: -1 }),
  'x.ratio': float(0.5),
  'x.y.wait': duration(1500),
  'x.y.room': size(4096, { min: 1024 }),
  'z.many': list([]),
  'z.labels': map({ 'a b': '1' }),
} as const;

const fault = (path: string, problem: string): Error => new Error(`${path}|${problem}`);
const table = new ConfigTable(ITEMS, { fault });

test('table: every kind parses its own output and command-line strings', () => {
  for (const key of table.keys) {
    const { default: value } = table.item(key);
    assert.deepEqual(table.read(key, table.shown(key, value)), value, key);
  }
  assert.equal(table.read('x.on', 'true'), true);
  assert.equal(table.read('x.count', '7'), 7);
  assert.equal(table.read('x.below', '-1'), -1);
  assert.equal(table.read('x.ratio', '0.25'), 0.25);
  assert.equal(table.read('x.y.wait', '0'), 0);
  assert.equal(table.read('x.y.room', 2048), 2048);
  assert.deepEqual(table.read('z.many', 'p, q,'), ['p', 'q']);
});

test('table: a value of the wrong kind or out of bounds is rejected with its path', () => {
  for (const [key, value, problem] of [
    ['name', 'c', 'one of a, b, got "c"'],
    ['x.on', 1, 'true or false, got 1'],
    ['x.count', 1.5, 'a whole number, got 1.5'],
    ['x.count', -1, 'at least 0, got -1'],
    ['x.count', 10, 'at most 9, got 10'],
    ['x.ratio', 'much', 'a number, got "much"'],
    ['x.y.wait', 5, 'a duration such as "10s", got 5'],
    ['x.y.room', '1B', 'at least 1KiB, got "1B"'],
    ['x.y.room', -1, 'a size such as "64MiB", got -1'],
    ['z.many', [1], 'a list of strings, got [1]'],
    ['z.labels', { a: 1 }, 'a table of strings, got {"a":1}'],
    ['z.labels', [], 'a table of strings, got []'],
  ] as const) {
    assert.throws(() => table.read(key, value), { message: `${key}|must be ${problem}` });
  }
  assert.throws(() => table.checkBounds({ ...table.defaults(), 'x.count': 11 }), { message: /^x\.count\|must be at/ });
});

test('table: a bare number is a duration only if the owner allows it', () => {
  const bare = new ConfigTable(ITEMS, { fault, bareDurations: true });
  assert.equal(bare.read('x.y.wait', 5), 5);
  assert.throws(() => bare.read('x.y.wait', -5), /must be a duration/);
});

test('table: nested tables are flattened, but maps and other objects are not', () => {
  const normal = new ConfigTable(ITEMS, { fault, normalize: (name) => name.replaceAll('_', '-') });
  const date = new Date(0);
  assert.deepEqual(normal.leaves({ x: { y: { wait: '1s' }, o_n: true }, 'z.labels': { a_b: '1' }, when: date }), [
    ['x.y.wait', '1s'],
    ['x.o-n', true],
    ['z.labels', { a_b: '1' }],
    ['when', date],
  ]);
});

test('table: shown as nested JSON, whole, by item and below a prefix', () => {
  const config = table.defaults();
  assert.deepEqual((table.json(config)['x'] as { y: object }).y, { wait: '1s500ms', room: '4KiB' });
  assert.deepEqual(
    table.json(config, (item) => item.online === true),
    { x: { on: false } },
  );
  assert.deepEqual(table.json(config, undefined, 'x.y.'), { wait: '1s500ms', room: '4KiB' });
});

test('table: lists the keys that can be changed online', () => {
  const changed = { ...table.defaults(), 'x.on': true };
  assert.deepEqual(table.changeable(changed), [
    { key: 'x.on', about: '', value: 'true', initial: 'false', kind: 'flag' },
  ]);
});

test('table: the sample has every key under its section', () => {
  const lines = table.sample('All.', ({ about }) => about).split('\n');
  assert.deepEqual(lines.slice(0, 6), ['# All.', '# who', 'name = "a"', '', '[x]', 'on = false']);
  assert.deepEqual(lines.slice(-4), ['[z]', 'many = []', 'labels = { "a b" = "1" }', '']);
});

test('nearest key: a typing mistake, the wrong section, nothing alike', () => {
  const keys = ['server.addr', 'raftstore.capacity'];
  assert.equal(nearestKey('server.adr', keys), 'server.addr');
  assert.equal(nearestKey('storage.capacity', keys), 'raftstore.capacity');
  // Comparing a name of this length with each key would take minutes.
  assert.equal(nearestKey('a'.repeat(100_000_000), keys), undefined);
  assert.equal(nearestKey('quite.another', keys), undefined);
});

test('table: alternative spellings, memory percentages and key aliases', () => {
  const items = {
    level: text('info', { oneOf: ['info', 'warn'], spellings: { warning: 'warn' } }),
    room: size(0, { ofMemory: true }),
    plain: size(0),
  } as const;
  const other = new ConfigTable(items, { fault, aliases: { 'old-level': 'level' } });
  assert.equal(other.read('level', 'WARN'), 'warn');
  assert.equal(other.read('level', 'Warning'), 'warn');
  assert.throws(() => other.read('level', 'Loud'), { message: 'level|must be one of info, warn, got "Loud"' });
  assert.equal(other.read('room', '45%', 1000), 450);
  assert.equal(other.read('room', ' 12.5 % ', 1000), 125);
  assert.equal(other.read('room', '1KB', 1000), 1024);
  for (const wrong of ['101%', '-1%', '%', 'x%']) {
    assert.throws(() => other.read('room', wrong, 1000), /must be a size such as "64MiB" or "45%" of the memory/);
  }
  assert.throws(() => other.read('room', '45%'), /must be a size/);
  assert.throws(() => other.read('plain', '45%', 1000), { message: 'plain|must be a size such as "64MiB", got "45%"' });
  const both = { level: 'info', 'old-level': 'warn' };
  assert.deepEqual(Object.fromEntries(other.leaves(both)), { level: 'info' });
  assert.deepEqual(other.leaves({ 'old-level': 'warn' }), [['level', 'warn']]);
});

test('table: a message gets the file and the line of the key that it names, if the file has it', () => {
  const toml = '# first\nname = "a"\n[x]\n# on\non = true\n\n[x.y]\nwait = [\n  1,\n]\nroom = """\n\n"""\n';
  const placed = (message: string, changes = {}): string => table.placed(message, 'f.toml', toml, changes);
  assert.equal(placed('name: is wrong'), 'f.toml:2: name: is wrong');
  assert.equal(placed('x.on: is wrong'), 'f.toml:5: x.on: is wrong');
  assert.equal(placed('x.y.wait: is wrong'), 'f.toml:8: x.y.wait: is wrong');
  assert.equal(placed('unknown x.y.room'), 'f.toml:11: unknown x.y.room');
  assert.equal(placed('x.count: is missing'), 'f.toml: x.count: is missing');
  assert.equal(placed('x.on: is wrong', { 'x.on': 1 }), 'x.on: is wrong');
});
