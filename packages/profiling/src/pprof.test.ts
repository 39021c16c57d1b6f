/** Checks that samples round-trip through pprof files, and that `go tool pprof` reads them if Go is installed. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { CallNode, ThreadProfile } from '@tessera/env';
import { microtasks } from '@tessera/env/memory';
import { encodePprof, treeOfPprof } from './pprof.ts';

const call = (name: string, self: number, ...children: CallNode[]): CallNode => ({
  name,
  file: `/srv/packages/store/src/${name}.ts`,
  line: 7,
  self,
  children,
});
const THREADS: readonly ThreadProfile[] = [
  { thread: 'event-loop', sampleMs: 10, root: call('(root)', 0, call('serve', 2, call('read', 30), call('write', 8))) },
  { thread: 'helper-1', sampleMs: 10, root: call('(root)', 0, call('merge', 5, call('read', 5))) },
];
const SPAN = { kind: 'cpu', timeMs: 1_766_000_000_000, durationMs: 1000 } as const;

test('pprof files: stacks and samples round-trip', async () => {
  const tree = treeOfPprof(await encodePprof(THREADS, SPAN, microtasks));
  assert.equal(tree.value, 50);
  const serve = tree.children.find(({ name }) => name === 'serve store/src/serve.ts');
  assert.equal(serve?.value, 40);
  assert.deepEqual(
    serve.children.map(({ name, value }) => [name, value]),
    [
      ['read store/src/read.ts', 30],
      ['write store/src/write.ts', 8],
    ],
  );
});

test('pprof files: a corrupt file is rejected', async () => {
  const file = await encodePprof(THREADS, SPAN, microtasks);
  assert.throws(() => treeOfPprof(file.subarray(0, file.length >> 1)));
});

const HAS_GO = spawnSync('go', ['version']).status === 0;

test('pprof files: go tool pprof reads them', { skip: !HAS_GO && 'Go is not installed' }, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-pprof-'));
  try {
    for (const [kind, flags, first] of [
      ['cpu', ['-sample_index=cpu'], /350ms 70\.00% .* read$/m],
      ['heap', [], /35B 70\.00% .* read$/m],
    ] as const) {
      const path = join(directory, `${kind}.pb.gz`);
      writeFileSync(path, await encodePprof(THREADS, { ...SPAN, kind }, microtasks));
      const { stdout, stderr } = spawnSync('go', ['tool', 'pprof', '-top', ...flags, path], { encoding: 'utf8' });
      assert.match(stdout, first, stderr);
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});
