/**
 * Compares the responses to drawn plans with those of the previous release. `PLANS=1000000` runs more plans, from
 * `FIRST_SEED` on.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import * as current from '@tessera/coprocessor';
import { type EdgeCase, edgeCase, supportedSignatures } from '@tessera/coprocessor/testing';
import * as tipb from '@tessera/proto/tipb';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../../support/release.ts';

const PLANS = Number(process.env['PLANS'] ?? 6000);
const FIRST_SEED = Number(process.env['FIRST_SEED'] ?? 0);
const skip = !hasRelease(RELEASES[PREVIOUS_RELEASE]) && 'the checkout has no history';

type Response = { readonly [field: string]: unknown } & { readonly failure?: string };

function respond({ openRequest, MemoryRows }: typeof current, { rows, range, request }: EdgeCase): Response {
  try {
    const run = openRequest(current.RequestType.dag, tipb.DAGRequest.encode(request), {
      ranges: [range],
      reader: new MemoryRows(rows).reader(),
      pagingSize: 0,
      ports: { nowMs: () => 1_700_000_000_123, randomU32: () => 7, monotonicMs: () => 0 },
    });
    let result = run.step();
    while (result === undefined) result = run.step();
    const { chunks, error, warnings, warningCount } = tipb.SelectResponse.decode(result.data);
    return {
      rows: chunks.map(({ rowsData = [] }) => Buffer.from(rowsData).toString('hex')),
      error,
      warnings,
      warningCount,
    };
  } catch (error) {
    return { failure: String(error) };
  }
}

function* cases(): Generator<readonly [label: string, EdgeCase]> {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + PLANS; seed++) {
    yield [`${seed}`, edgeCase(seed)];
    if (seed % 6 === 0) yield [`${seed}, repetitive`, edgeCase(seed, true)];
  }
}

test('coprocessor: results, warnings and errors of every function are those of the previous release', {
  skip,
}, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-release-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  unpackRelease(RELEASES[PREVIOUS_RELEASE], directory);
  const previous: typeof current = await import(
    pathToFileURL(join(directory, 'packages/coprocessor/src/index.ts')).href
  );
  const succeeded = new Set<string>();
  const different: string[] = [];
  for (const [seed, drawn] of cases()) {
    if (different.length === 20) break;
    const [ours, theirs] = [current, previous].map((side) =>
      JSON.stringify(respond(side, drawn), (_, value) => (typeof value === 'bigint' ? String(value) : value)),
    ) as [string, string];
    assert.doesNotMatch(ours, /"failure":"(?!Query|Evaluation|Limit)/, `seed ${seed}: ${drawn.functions}`);
    if (ours !== theirs) {
      const at = Math.max(0, [...ours].findIndex((character, i) => character !== theirs[i]) - 80);
      different.push(`seed ${seed}: ${drawn.functions}\n${ours.slice(at, at + 200)}\n${theirs.slice(at, at + 200)}`);
    }
    if (!/"(failure|error)"/.test(ours)) for (const name of drawn.functions) succeeded.add(name);
  }
  assert.equal(different.join('\n'), '');
  assert.ok(succeeded.size > 0.9 * supportedSignatures().length, `only ${succeeded.size} signatures returned a result`);
});
