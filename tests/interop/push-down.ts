/**
 * Replays recorded coprocessor plans through client-go (`go/pushdown`). Each response must match TiKV's byte for byte.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DIFFERENCES } from '../contract/coprocessor/differences.ts';
import {
  DAG,
  isOfPackage,
  type RecordedAnswer,
  type Recording,
  rangesOf,
  readPairs,
  readRecordings,
} from '../contract/coprocessor/recordings.ts';
import { runProgram } from './clients.ts';
import { mustRun, works } from './command.ts';
import { BUILD_TIMEOUT_MS, CACHE, type Suite } from './suite.ts';

const PROGRAM = join(CACHE, 'go-pushdown');
const RECORDINGS = join(CACHE, 'recorded-plans.json');

/**
 * Selects the responses that can be compared byte for byte. Errors and warnings name lines of TiKV's source, and
 * execution summaries contain times. Requests without ranges cannot be routed to a region.
 */
function isExact({ name, tp, ranges, order, unstable, answer }: Recording): boolean {
  if (tp !== DAG || ranges.length === 0 || order !== undefined || unstable !== undefined || DIFFERENCES.has(name))
    return false;
  if (answer?.data === undefined || answer.summaries !== undefined) return false;
  return answer.error === undefined && answer.warnings === undefined;
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

function requestOf(recording: Recording): object {
  const { file, name, data, table, request, answer, answers = [] } = recording;
  const shown = (ranges: Recording['ranges']): object[] =>
    rangesOf({ table, ranges }).map(({ start, end }) => ({ start: base64(start), end: base64(end) }));
  const answerOf = (one: RecordedAnswer | undefined): object => ({
    answer: one?.data,
    page: one?.range && shown([one.range])[0],
  });
  return {
    file,
    name,
    data,
    ranges: shown(recording.ranges),
    pagingSize: request?.['paging_size'] ?? 0,
    ...answerOf(answer),
    stream: answers.map(answerOf),
  };
}

/** `maxBatchSize` 0 makes client-go use unary calls. */
function pushDown(name: string, maxBatchSize: number): Suite {
  return {
    name,
    modes: ['v1', 'v2'],
    missing: () => (works('go', 'version') ? undefined : 'Go is not installed'),
    async prepare() {
      const requests = readRecordings()
        .filter((one) => one.stream === true || (isOfPackage(one) && isExact(one)))
        .map(requestOf);
      writeFileSync(RECORDINGS, JSON.stringify({ pairs: readPairs(), requests }));
      const cwd = join(import.meta.dirname, 'go');
      await mustRun('go', ['build', '-o', PROGRAM, './pushdown'], { cwd, timeoutMs: BUILD_TIMEOUT_MS });
    },
    run: ({ pd, mode, hurt }) => runProgram(PROGRAM, [pd, mode, RECORDINGS, String(maxBatchSize)], hurt),
  };
}

export const PUSH_DOWN: readonly Suite[] = [
  pushDown('client-go-push-down', 128),
  pushDown('client-go-push-down-unary', 0),
];
