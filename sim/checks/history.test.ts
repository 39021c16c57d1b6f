import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import {
  type AppendCall,
  checkList,
  checkRegister,
  checkRetriedRegister,
  type ListRead,
  type RegisterCall,
} from './history.ts';

const OPEN = Number.POSITIVE_INFINITY;
type Value = string | undefined;
const write = (value: Value, start: number, end: number): RegisterCall => {
  return { kind: 'write', value, start, end, client: 1 };
};
const read = (value: Value, start: number, end: number): RegisterCall => {
  return { kind: 'read', value, start, end, client: 2 };
};
const swap = (expected: Value, value: string, seen: Value, start: number, end: number): RegisterCall => {
  return { kind: 'swap', expected, value, seen, start, end, client: 3 };
};

function flawOf(calls: readonly RegisterCall[]): string {
  const verdict = checkRegister(calls);
  return verdict.kind === 'bad' ? verdict.flaw : verdict.kind;
}

test('register: accepts a history that a single copy could have produced', () => {
  assert.equal(flawOf([write('a', 1, 4), read(undefined, 2, 3), read('a', 5, 6)]), 'good');
  assert.equal(flawOf([write('a', 1, 10), write('b', 2, 9), read('a', 3, 4), read('b', 5, 6)]), 'good');
  assert.equal(flawOf([write('a', 1, OPEN), read(undefined, 2, 3), read('a', 5, 6)]), 'good');
  assert.equal(flawOf([write('a', 1, OPEN), write('b', 2, 3), read('b', 4, 5)]), 'good');
  assert.equal(flawOf([write('a', 1, 2), write(undefined, 3, OPEN), read(undefined, 4, 5)]), 'good');
});

test('register: a write may take effect again for each time that it was resent, but only before its response', () => {
  const verdict = (end: number, resends: number, ...more: RegisterCall[]): string => {
    const others = [read('a', 2, 3), write('b', 5, 6), read('a', 8, 9), ...more];
    return checkRetriedRegister([{ ...write('a', 1, end), resends }, ...others]).kind;
  };
  assert.deepEqual([verdict(7, 0), verdict(7, 1), verdict(4, 1)], ['bad', 'good', 'bad']);
  assert.deepEqual([verdict(OPEN, 0), verdict(OPEN, 1)], ['bad', 'good']);
  const third = [write('c', 10, 11), read('a', 12, 13)];
  assert.deepEqual([verdict(OPEN, 1, ...third), verdict(OPEN, 2, ...third)], ['bad', 'good']);
});

test('register: detects stale, lost, undone and invented values', () => {
  assert.match(flawOf([write('a', 1, 2), read(undefined, 3, 4)]), /not linearizable/);
  assert.match(flawOf([write('a', 1, 2), write('b', 3, 4), read('a', 5, 6)]), /not linearizable/);
  assert.match(flawOf([write('a', 1, 10), read('a', 2, 3), read(undefined, 4, 5)]), /not linearizable/);
  assert.match(flawOf([read('x', 1, 2)]), /never written/);
  const flicker = [write('a', 1, 2), write('b', 3, OPEN), read('b', 4, 5), read('a', 6, 7)];
  assert.match(flawOf(flicker), /not linearizable/);
});

test('register: accepts swaps that saw the current value, and rejects two winners for one value', () => {
  assert.equal(
    flawOf([write('a', 1, 2), swap('a', 'b', 'a', 3, 4), swap('a', 'c', 'b', 5, 6), read('b', 7, 8)]),
    'good',
  );
  assert.equal(flawOf([swap(undefined, 'a', undefined, 1, OPEN), read('a', 2, 3)]), 'good');
  const winners = [write('a', 1, 2), swap('a', 'b', 'a', 3, 6), swap('a', 'c', 'a', 4, 5)];
  assert.match(flawOf(winners), /not linearizable/);
  assert.match(flawOf([write('a', 1, 2), swap('x', 'b', 'a', 3, 4), read('b', 5, 6)]), /not linearizable/);
  assert.match(flawOf([write('a', 1, 2), swap('a', 'b', 'z', 3, 4)]), /never written/);
});

test('register: reports a search that needs too many steps', () => {
  const calls = Array.from({ length: 60 }, (_, i) => write(`${i}`, 2 * i, 2 * i + 1));
  assert.equal(checkRegister(calls, undefined, 50).kind, 'unknown');
});

test('register: checks dozens of concurrently pending writes and deletions', () => {
  const calls = Array.from({ length: 60 }, (_, i) => write(i % 3 === 0 ? undefined : `${i}`, i, 1000 + i));
  for (let i = 0; i < 20; i++) calls.push(read(i % 2 === 0 ? undefined : `${59 - 3 * i}`, 100 + 2 * i, 101 + 2 * i));
  assert.equal(flawOf(calls), 'good');
  assert.match(flawOf([...calls, read('56', 500, 501)]), /not linearizable/);
});

test('register: accepts single-copy histories, and agrees with a brute-force search when one response is changed', () => {
  const seen = { good: 0, bad: 0 };
  for (let seed = 1; seed <= 4000; seed++) {
    const prng = new Prng(seed);
    const calls = drawHistory(prng);
    assert.equal(flawOf(calls), 'good', `seed ${seed}`);
    const reads = calls.filter((call) => call.kind === 'read');
    if (reads.length === 0) continue;
    const changed = prng.pick(reads);
    const values = calls.map(({ value }) => value);
    const broken = calls.map((call) =>
      call === changed ? { ...call, value: values[prng.int(0, values.length)] } : call,
    );
    const expected = someOrderFits(broken, undefined) ? 'good' : 'bad';
    seen[expected]++;
    assert.equal(checkRegister(broken).kind, expected, `seed ${seed}`);
  }
  assert.ok(seen.good > 20 && seen.bad > 50, JSON.stringify(seen));
});

/** Three clients on one copy. */
function drawHistory(prng: Prng): RegisterCall[] {
  const calls: RegisterCall[] = [];
  let value: Value;
  for (let point = 10; point < 80; point += 10) {
    const [start, end] = [point - prng.int(0, 25), point + prng.int(0, 25)];
    const kind = prng.float();
    const changeEnd = prng.chance(0.2) ? OPEN : end;
    if (kind < 0.4) calls.push(read(value, start, end));
    else if (kind < 0.8) calls.push(write((value = kind < 0.55 ? undefined : `${point}`), start, changeEnd));
    else {
      const seenValue = value;
      const expected = prng.chance(0.6) ? value : 'no';
      if (expected === value) value = `${point}`;
      calls.push(swap(expected, `${point}`, seenValue, start, changeEnd));
    }
  }
  return calls;
}

/** Every order, without cleverness. */
function someOrderFits(left: readonly RegisterCall[], value: Value): boolean {
  if (left.every(({ end }) => end === OPEN)) return true;
  const minEnd = Math.min(...left.map(({ end }) => end));
  return left.some((call) => {
    if (call.start > minEnd) return false;
    const rest = left.filter((other) => other !== call);
    if (call.kind === 'read') return call.value === value && someOrderFits(rest, value);
    if (call.kind === 'write') return someOrderFits(rest, call.value);
    return (
      (call.end === OPEN || call.seen === value) && someOrderFits(rest, value === call.expected ? call.value : value)
    );
  });
}

test('list: detects missing, invented and contradictory elements', () => {
  const append = (value: string, start: number, end: number, refused = false): AppendCall => {
    return { value, start, end, refused, client: 1 };
  };
  const seen = (values: string[], start: number, end: number, pageEnds: string[] = []): ListRead => {
    return { values: new Set(values), pageEnds, start, end, client: 2 };
  };
  const appends = [append('a', 1, 2), append('b', 3, 8), append('c', 4, OPEN)];
  assert.equal(checkList(appends, [seen(['a'], 5, 6), seen(['a', 'b'], 9, 10)]), undefined);
  assert.match(checkList(appends, [seen(['b'], 5, 6)]) ?? '', /misses a/);
  assert.match(checkList(appends, [seen(['a', 'b'], 5, 6), seen(['a', 'c'], 5, 7)]) ?? '', /contradict/);
  // A read that has passed `b` may still find `c` on its next page, but not on the same one.
  const longer = [...appends, append('bb', 1, 2), append('bc', 4, OPEN)];
  const withBb = seen(['a', 'b', 'bb'], 5, 6);
  assert.equal(checkList(longer, [withBb, seen(['a', 'bb', 'c'], 5, 7, ['bb'])]), undefined);
  assert.match(checkList(longer, [withBb, seen(['a', 'bb', 'bc', 'c'], 5, 7, ['bc'])]) ?? '', /contradict/);
  assert.match(checkList([...appends, append('d', 5, 6, true)], [seen(['a', 'd'], 5, 6)]) ?? '', /too much/);
  assert.match(checkList(appends, [seen(['a', 'c'], 5, 6), seen(['a'], 7, 7)]) ?? '', /less/);
});
