// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { type Database, open } from '@tessera/kv';
import * as fc from 'fast-check';
import { InProcessCluster } from '../../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

const text = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.constantFrom('$date', '$$x', '__proto__', '\ufeff', '\r\n\u2028'),
);
const date = fc.date({ noInvalidDate: true });
const part = fc.oneof(text, fc.double({ noNaN: true }), fc.bigInt(), fc.boolean(), date, fc.uint8Array());
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    part,
    fc.constantFrom(null, Number.NaN, -0, '\ud800', [undefined], 2 ** 60),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.array(tie('value'), { maxLength: 3 }).map((items) => new Set(items)),
    fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 3 }).map((pairs) => new Map(pairs)),
    fc.dictionary(text, tie('value'), { maxKeys: 3 }),
  ),
}));
const ENTRY = fc.record({
  key: fc.array(part, { minLength: 1, maxLength: 3 }),
  value,
  ttlMs: fc.option(fc.integer({ min: 3_600_000, max: 2 ** 31 - 1 }), { nil: undefined }),
});

test('entries: export and import keep drawn keys, values and expiry times, however the file was saved', async (t) => {
  using root = mkdtempDisposableSync(`${tmpdir()}/tessera-`);
  await using cluster = await InProcessCluster.start();
  await using handles = new AsyncDisposableStack();
  const url = cluster.pdUrl.replace('http:', 'tessera:');
  const openApp = async (app: string): Promise<Database> => handles.use(await open(url, { app }));
  let output = '';
  for (const stream of ['out', 'err'] as const)
    t.mock.method(terminal, stream, (more: string) => void (output += more));
  // Each command listens for signals, as if it had a process of its own.
  process.setMaxListeners(0);
  const run = async (status: number, command: string, file: string, ...args: string[]): Promise<string> => {
    output = '';
    const pd = args.includes('--pd') ? [] : ['--pd', url];
    assert.equal(await runCli([command, `${root.path}/${file}`, ...pd, ...args]), status, output);
    return output;
  };
  const source = await openApp('source');
  await source.transaction(async (tx) => {
    for (const { key, value, ttlMs } of await fc.sample(ENTRY, { numRuns: 600, seed: 1 }))
      await tx.set(['drawn', ...key], value, { ttlMs });
    await tx.set(['drawn2', 1], { at: new Date(0) });
  });
  const expected = await source.list({ prefix: ['drawn'] }).all();
  assert.match(
    await run(0, 'export', 'all.jsonl', '--app', 'source', '--prefix', '["drawn"]'),
    new RegExp(`^${expected.length} entries`),
  );
  const lines = readFileSync(`${root.path}/all.jsonl`, 'utf8');
  const saved = {
    plain: lines,
    windows: `\ufeff${lines.replaceAll('\n', '\r\n')}\r\n`,
    utf16: Buffer.from(`\ufeff${lines}`, 'utf16le'),
    array: `[\n${lines.trimEnd().replaceAll('\n', ',\n')}]`,
  };
  for (const [app, content] of Object.entries(saved)) {
    writeFileSync(`${root.path}/saved`, content);
    await run(0, 'import', 'saved', '--pd', `${url}?app=${app}`);
    // Each client converts expiry times with its latest sample of PD's clocks, and the samples differ slightly.
    const imported = (await (await openApp(app)).list().all()).map((entry, i) => {
      const expiresAt = expected[i]?.expiresAt;
      return Math.abs(Number(entry.expiresAt) - Number(expiresAt)) <= 20 ? { ...entry, expiresAt } : entry;
    });
    assert.deepEqual(imported, expected, app);
  }

  await run(0, 'export', 'one.jsonl', '--namespace', 'source', '--prefix', 'drawn2');
  const readable = '{"key":["drawn2",1],"value":{"at":{"$date":"1970-01-01T00:00:00.000Z"}}}\n';
  assert.equal(readFileSync(`${root.path}/one.jsonl`, 'utf8'), readable);
  assert.match(await run(0, 'export', 'none.jsonl', '--app', 'source', '--prefix', 'draw'), /has no entries/);
  assert.match(await run(0, 'export', 'raw.jsonl', '--prefix', 'drawn'), /no key was found.*--app/);
  assert.match(await run(0, 'import', 'one.jsonl', '--dry-run'), /looks like exported entries/);
  assert.match(await run(2, 'export', 'a.csv', '--app', 'source'), /JSON Lines/);
  assert.match(await run(2, 'import', 'one.jsonl', '--app', 'a', '--raw'), /--raw does not apply/);
  assert.match(await run(2, 'import', 'one.jsonl', '--app', 'a', '--pd', `${url}?app=b`), /the URL has app "b"/);

  writeFileSync(`${root.path}/saved`, '{"key":["old"],"value":1,"expiresAt":"2001-01-01 00:00:00+0100"}');
  assert.match(await run(0, 'import', 'saved', '--app', 'bad'), /0 entries \(1 more had expired\)/);
  for (const [line, problem] of [
    ['{"key":"a","value":1}', /must be an array/],
    ['{"key":[null],"value":1}', /invalid key/],
    ['{"key":["a"]}', /no value/],
    ['{"key":["a"],"value":1,"ttl":5}', /unknown field "ttl"/],
    ['{"key":["a"],"value":1,"expiresAt":1900000000}', /time with a zone/],
    ['{"key":["a"],"value":{"$date":"2030-01-01T00:00"}}', /time with a zone/],
    ['{"key":["a"],"value":{"$date":"2030-02-30T00:00Z"}}', /time with a zone/],
    ['{"key":["a"],"value":[{"$bytes":"*"}]}', /base64/],
    ['{"key":["a"],"value":{"$set":[],"b":1}}', /not a type tag/],
  ] as const) {
    writeFileSync(`${root.path}/saved`, `${readable}${line}`);
    assert.match(await run(2, 'import', 'saved', '--app', 'bad'), new RegExp(`line 2: .*${problem.source}`));
  }
});
