import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tipb from '@tessera/proto/tipb';
import { MemoryRows } from '../memory-rows.ts';
import { openRequest, RequestType } from '../request.ts';
import { type EdgeCase, edgeCase } from '../testing/edge-plans.ts';
import { Vector } from './vector.ts';

const SEEDS = 6000;

function respond({ rows, range, request }: EdgeCase, boxesAll: boolean): tipb.SelectResponse {
  Vector.boxesAll = boxesAll;
  try {
    const run = openRequest(RequestType.dag, tipb.DAGRequest.encode(request), {
      ranges: [range],
      reader: new MemoryRows(rows).reader(),
      pagingSize: 0,
      ports: { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 },
    });
    let result = run.step();
    while (result === undefined) result = run.step();
    return tipb.SelectResponse.decode(result.data);
  } finally {
    Vector.boxesAll = false;
  }
}

test('typed columns: results, warnings and errors are those of the general path at the edges of every type', () => {
  const seen = { rows: 0, warnings: 0, errors: 0 };
  for (let seed = 0; seed < SEEDS; seed++) {
    const generated = edgeCase(seed);
    const general = respond(generated, true);
    assert.deepEqual(respond(generated, false), general, `seed ${seed}`);
    seen.rows += Number(general.chunks.length > 0);
    seen.warnings += Number(general.warnings.length > 0);
    seen.errors += Number(general.error !== undefined);
  }
  assert.ok(seen.rows > SEEDS / 2 && seen.warnings > SEEDS / 100 && seen.errors > SEEDS / 100, JSON.stringify(seen));
});
