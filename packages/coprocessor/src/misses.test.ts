/** Tests ANALYZE and checksums with a reader that throws cache misses. `plans.test.ts` does the same for plans. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import * as fc from 'fast-check';
import type { RowReader } from './executors/range-scanner.ts';
import { openRequest } from './request.ts';
import {
  INDEX_RANGE,
  MISSES,
  missingReader,
  persistently,
  rangesOf,
  SCAN_COLUMNS,
  tables,
} from './testing/random-table.ts';

const ANALYZE = 104;
const CHECKSUM = 105;

const SKETCHES = { sketchSize: 8, cmsketchDepth: 3, cmsketchWidth: 16 };
const COLUMNS = { ...SKETCHES, bucketSize: 4, sampleSize: 5, columnsInfo: SCAN_COLUMNS };
const index = (version: number): Uint8Array =>
  tipb.AnalyzeReq.encode({
    tp: tipb.AnalyzeType.TypeIndex,
    idxReq: { ...SKETCHES, bucketSize: 4, numColumns: 2, topNSize: 3, version },
  });
const GROUPS = [{ columnOffsets: [1, 3] }, { columnOffsets: [2] }];
const REQUESTS: readonly (readonly [name: string, type: number, data: Uint8Array])[] = [
  ['an index', ANALYZE, index(1)],
  ['an index with its most frequent values', ANALYZE, index(2)],
  ['a checksum', CHECKSUM, tipb.ChecksumRequest.encode({ algorithm: tipb.ChecksumAlgorithm.Crc64_Xor })],
  ['columns', ANALYZE, tipb.AnalyzeReq.encode({ tp: tipb.AnalyzeType.TypeColumn, colReq: COLUMNS })],
  ['columns with a key', ANALYZE, tipb.AnalyzeReq.encode({ tp: tipb.AnalyzeType.TypeMixed, colReq: COLUMNS })],
  [
    'a fixed number of sampled rows',
    ANALYZE,
    tipb.AnalyzeReq.encode({ tp: tipb.AnalyzeType.TypeFullSampling, colReq: { ...COLUMNS, columnGroups: GROUPS } }),
  ],
  [
    'rows sampled by rate',
    ANALYZE,
    tipb.AnalyzeReq.encode({
      tp: tipb.AnalyzeType.TypeFullSampling,
      colReq: { ...COLUMNS, sampleSize: 0, sampleRate: 0.3, columnGroups: GROUPS },
    }),
  ],
];

function answerOf(type: number, data: Uint8Array, ranges: readonly KeyRange[], reader: RowReader): Uint8Array {
  let seed = 1;
  const randomU32 = (): number => {
    seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0;
    return seed;
  };
  const ports = { nowMs: () => 0, randomU32, monotonicMs: () => 0 };
  const run = openRequest(type, data, { ranges, reader, pagingSize: 0, ports });
  for (;;) {
    const answer = persistently(() => run.step());
    if (answer !== undefined) return answer.data;
  }
}

for (const [name, type, data] of REQUESTS) {
  test(`misses: ${name}: cache misses do not change the result`, async () => {
    await fc.assert(
      fc.property(tables, MISSES, (table, stream) => {
        const reader = missingReader(table.stored.reader(), () => stream.next().value === true);
        const ranges = name.startsWith('an index') ? [INDEX_RANGE] : rangesOf(table.spans);
        assert.deepEqual(answerOf(type, data, ranges, reader), answerOf(type, data, ranges, table.stored.reader()));
      }),
    );
  });
}
