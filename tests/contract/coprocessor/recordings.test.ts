import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DIFFERENCES } from './differences.ts';
import { answerOf, differenceOf, isOfPackage, messagesOf, rangesOf, readRecordings, readTables } from './recordings.ts';

const rows = readTables();
const recordings = Map.groupBy(readRecordings().filter(isOfPackage), ({ file }) => file);
const found = new Map<string, string | undefined>();

for (const [file, some] of recordings) {
  test(`coprocessor: the responses in ${file} match TiKV`, () => {
    for (const recording of some) found.set(recording.name, differenceOf(recording, answerOf(recording, rows)));
    const wrong = some.filter(({ name }) => found.get(name) !== undefined && !DIFFERENCES.has(name));
    assert.deepEqual(
      wrong.map(({ name, text }) => `${name}\n${text}\n${found.get(name)}`),
      [],
    );
  });
}

test('coprocessor: streamed messages match TiKV', () => {
  const streams = readRecordings().filter(({ stream }) => stream === true);
  assert.ok(streams.length > 0);
  for (const recording of streams) {
    const { table, answers = [] } = recording;
    const wanted = answers.map(({ data, range }) => ({
      data,
      range: range === undefined ? undefined : rangesOf({ table, ranges: [range] })[0],
    }));
    assert.deepEqual(messagesOf(recording, rows), wanted, recording.name);
  }
});

test('coprocessor: every listed difference still exists', () => {
  assert.deepEqual(
    [...DIFFERENCES.keys()].filter((name) => found.get(name) === undefined),
    [],
  );
});
