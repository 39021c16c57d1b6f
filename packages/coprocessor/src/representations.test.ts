/** See "Number representations" in DESIGN.md. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const PROGRAM = `
  import * as tipb from '@tessera/proto/tipb';
  import { MemoryRows, openRequest, QueryError, RequestType } from './index.ts';
  import { edgeCase } from './testing/index.ts';
  const ports = { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 };
  for (let seed = 0; seed < 1500; seed++) {
    const { rows, range, request } = edgeCase(seed);
    const options = { ranges: [range], reader: new MemoryRows(rows).reader(), pagingSize: 0, ports };
    try {
      const run = openRequest(RequestType.dag, tipb.DAGRequest.encode(request), options);
      while (run.step() === undefined);
    } catch (error) {
      if (!(error instanceof QueryError)) throw error;
    }
  }`;

/** The files of the objects that most compiled loops read. */
const SHARED = /\/(span|byte-sink|slab|json|decimal|collation|time|vector|stored-column|key-table|row-loop)\.ts:/;

test('representations: no plan turns an integer field of a shared class into a double', () => {
  // Without the optimizing compilers, V8's choices do not depend on timing.
  const flags = ['--trace-generalization', '--no-opt', '--no-maglev', '--input-type=module'];
  const options = { cwd: import.meta.dirname, encoding: 'utf8', maxBuffer: 2 ** 28 } as const;
  const lines = execFileSync(process.execPath, [...flags, '--eval', PROGRAM], options).split('\n');
  const changes = lines.filter((line) => /:s\{[^}]*\}->d\{/.test(line));
  assert.ok(
    changes.some((line) => line.includes('/budget.ts:')),
    'V8 reports the changes that the class Budget makes on purpose',
  );
  assert.deepEqual(
    changes.filter((line) => SHARED.test(line)),
    [],
  );
});
