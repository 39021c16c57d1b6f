/**
 * `crate-answers.jsonl` has what `Regex::captures_iter` of the Rust crate `regex` 1.12.3 returned for generated patterns. Each
 * row is a pattern, followed by pairs of a text and its matches. A pattern without any pair is one that the crate rejects.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { Budget, complete } from '@tessera/datum/budget';
import { Span } from '@tessera/datum/span';
import { RegexpMachine } from './machine.ts';
import { parsePattern } from './parser.ts';
import { compile, sizeOf } from './program.ts';
import { PatternError } from './scanner.ts';

const machineOf = (pattern: string, reserve: (bytes: number) => void = () => {}, groups = 10): RegexpMachine =>
  new RegexpMachine(compile(parsePattern(pattern, '')), groups, new Budget(), reserve);

/** Lists the byte ranges of the groups that took part in each match. */
function matchesOf(machine: RegexpMachine, text: string): string {
  const matches: string[] = [];
  // The bytes around the text must not affect anchors.
  const span = new Span(utf8(`\ra${text}\n`), 2, 2 + utf8(text).length);
  machine.begin(span, 1);
  for (let isFound = machine.find(); isFound !== false; isFound = machine.find()) {
    if (isFound === undefined) continue;
    const match = [...machine.captures];
    const groups = match.flatMap((start, i) =>
      i % 2 === 0 && start >= 0 ? [`${i / 2}:${start - 2}-${(match[i + 1] as number) - 2}`] : [],
    );
    matches.push(groups.join());
  }
  assert.equal(complete(machine.test(span)), matches.length > 0);
  return matches.join(' ');
}

test('regexp: syntax, classes, groups and the iteration over matches agree with the regex crate', () => {
  const lines = readFileSync(new URL('crate-answers.jsonl', import.meta.url), 'utf8').trim();
  const rows = lines.split('\n').map((line): string[] => JSON.parse(line));
  assert.ok(rows.length > 1000);
  for (const [pattern = '', ...answers] of rows) {
    if (answers.length === 0) {
      assert.throws(() => parsePattern(pattern, ''), PatternError, pattern);
      continue;
    }
    const machine = machineOf(pattern);
    const withoutGroups = machineOf(pattern, undefined, 1);
    for (let i = 0; i < answers.length; i += 2) {
      const [text = '', expected = ''] = answers.slice(i);
      assert.equal(matchesOf(machine, text), expected, JSON.stringify([pattern, text]));
      assert.equal(matchesOf(withoutGroups, text), expected.replace(/,\S*/g, ''), JSON.stringify([pattern, text]));
    }
  }
});

test('regexp: a pattern with more states than the cache holds still matches, in bounded memory', () => {
  const pattern = 'a[ab\u00e4]{14}c';
  let reservedBytes = 0;
  const machine = machineOf(pattern, (bytes) => (reservedBytes += bytes));
  const prng = new Prng(1);
  for (let i = 0; i < 200; i++) {
    const text = `${Array.from({ length: 100 }, () => prng.pick(['a', 'b', '\u00e4'])).join('')}c`;
    assert.equal(complete(machine.test(new Span(utf8(text)))), new RegExp(pattern).test(text), text);
  }
  assert.ok(reservedBytes > 200_000 && reservedBytes < 300_000, `${reservedBytes} bytes`);
});

test('regexp: anchored states find the same matches as threads, in long texts and while the cache overflows', () => {
  const prng = new Prng(1);
  for (const pattern of ['[ab\u00e4]*a[ab\u00e4]{12}c', '[ab]+?\u00e4|a', String.raw`\b[^c]+`, '(?m)^[^c]*$']) {
    const [threads, states] = [machineOf(`(${pattern})`), machineOf(pattern)];
    for (let i = 0; i < 100; i++) {
      const letters = Array.from({ length: 600 }, () =>
        prng.pick(prng.chance(0.01) ? ['c', '\n'] : ['a', 'b', '\u00e4']),
      );
      assert.equal(matchesOf(states, letters.join('')), matchesOf(threads, letters.join('')).replace(/,\S*/g, ''));
    }
  }
});

test('regexp: the estimated size is at least the number of instructions', () => {
  for (const source of ['.{1,2000}', '(a|b*){3,}', '(?:){999999}', '((a{2}){0,3}|$)+?', '(?:a?)*', 'a{0}']) {
    const pattern = parsePattern(source, '');
    assert.ok(sizeOf(pattern) + 1 >= compile(pattern).instructions.length, source);
  }
});

test('regexp: deep nesting is rejected before it can exhaust the stack or the memory', () => {
  for (const source of ['('.repeat(8000), '['.repeat(8000), `a${'{1}'.repeat(4000)}`, `[a${'~~b'.repeat(200)}]`])
    assert.throws(() => parsePattern(source, ''), /nested more than 250|too complex/);
});
