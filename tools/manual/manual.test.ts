import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { factsFile } from '../../tests/support/reference-files.ts';
import { readText } from '../house.ts';
import { linkProblems, unpackedLinks } from './links.ts';
import { REASONS } from './metrics-ledger.ts';
import { baseName, ledgerProblems, monitoringProblems, servedMetrics } from './monitoring.ts';
import {
  errorCodeProblems,
  foreignCode,
  isPlainJavaScript,
  manualProblems,
  missingScripts,
  refusedCommands,
  registryCommands,
} from './problems.ts';

test('manual: all links, commands, snippets and generated pages are valid', async () => {
  assert.deepEqual(await manualProblems(), []);
});

test('manual: the protocol page includes the methods that only the PD leader serves', () => {
  assert.match(readText('docs/reference/protocol.md'), /### pdpb\.PD\s+Served: [^.]*`Tso`/);
});

test('monitoring: a metric that no server exports is reported', () => {
  assert.deepEqual(monitoringProblems(['LICENSE']), ['LICENSE: uses no metric']);
  assert.ok(monitoringProblems(['tools/manual/metrics-ledger.ts']).length > 100);
});

test('metrics: the ledger lists only unsupported metrics and recommends only supported ones', () => {
  assert.deepEqual(ledgerProblems(), []);
  const served = new Set(['tikv_a']);
  assert.deepEqual(ledgerProblems({ 'see `tikv_a`': 'tikv_b', 'see `tikv_c`': 'tikv_a' }, served), [
    'the ledger has tikv_a, which is served',
    'the ledger recommends tikv_c, which is not served',
  ]);
});

test("metrics: every metric in TiKV's and PD's dashboards is exported or has a reason in the ledger", () => {
  const [ofTikv, ofPd] = [factsFile('metrics-tikv.txt'), factsFile('metrics-pd.txt')];
  // `d` is TiKV-Details, `s` TiKV-Summary. The metrics of a process are Node's, and not on our page.
  const drawn = [
    ...readFileSync(ofTikv, 'utf8').matchAll(/^(?!process_)(\w+) .*D=\w*[ds]\w*$/gm),
    ...readFileSync(ofPd, 'utf8').matchAll(/^(\w+) .*D$/gm),
  ].map(([, name = '']) => name);
  assert.ok(drawn.length > 500, `${drawn.length} metrics`);
  // The lists have a name both with and without the ending of a series.
  const known = new Set([...servedMetrics(), ...REASONS.keys()].flatMap((name) => [name, baseName(name)]));
  assert.deepEqual(
    drawn.filter((name) => !known.has(name) && !known.has(baseName(name))),
    [],
  );
});

test('manual: a broken link is reported', () => {
  const page = '# One\n## Two\n[a](#two) [b](nowhere.txt) `[c](no.txt)`\n```\n[d](no.txt)\n```\n[e](#three)';
  assert.deepEqual(linkProblems('README.md', page), [
    'README.md:3: nowhere.txt does not exist',
    'README.md:7: #three has no such heading',
  ]);
});

test('manual: a link that leaves the installed package is reported', () => {
  const page = '[a](README.md#b) [c](../packages/kv/DESIGN.md) [d](../tools/tidy.ts#e) [f](https://tikv.org)';
  assert.deepEqual(unpackedLinks('docs/README.md', page), [
    'docs/README.md: tools/tidy.ts is not in the installed package',
  ]);
  assert.deepEqual(unpackedLinks('tools/tidy.ts', page), []);
});

test('manual: a command that fetches the package by its name is reported', () => {
  const text = 'npx tessera-kv playground\nnpm install tessera-kv-1.tgz\n`npm install --global tessera-kv`';
  assert.deepEqual(registryCommands('a', text), ['a:1: may fetch another package', 'a:3: may fetch another package']);
});

test('manual: an invalid command line is reported', async () => {
  const text = [
    '`ctl store delete ID`, `ctl store delete`, `ctl stroe list` and `tessera ctl ...`',
    '```sh',
    'npx tessera store --threads 2 \\',
    '  --nowhere 1 | cat',
    'sudo tessera ctl raw put a "b c" && tessera ctl raw get',
    '```',
  ].join('\n');
  assert.deepEqual(await refusedCommands([{ path: 'a', text }]), [
    "a:3: tessera store --threads 2 --nowhere 1: error: unknown option '--nowhere'",
    "a:5: tessera ctl raw get: error: missing required argument 'key'",
    "a:1: tessera ctl stroe list: error: unknown command 'stroe'\n(Did you mean store?)",
  ]);
});

test('manual: an unknown npm script is reported', () => {
  assert.deepEqual(missingScripts('a', '`npm run docs`\n`npm run -s nothing -- 1`'), [
    'a:2: npm run -s nothing: no such script',
  ]);
});

test('manual: a TypeScript snippet that is not a complete example is reported', () => {
  const block = (source: string, code: string): string => `<!-- ${source} -->\n\`\`\`ts\n${code}\n\`\`\`\n`;
  const page = [
    block('examples/hello-cluster.ts', "import { connect } from 'tessera-kv';"),
    block('examples/hello-cluster.ts', 'nowhere();'),
    '```typescript\nalone();\n```\n',
  ].join('');
  assert.deepEqual(foreignCode('a', page), [
    'a:3: is not the complete program examples/hello-cluster.ts',
    'a:7: is not the complete program examples/hello-cluster.ts',
    'a:10: code without its example above it',
  ]);
  assert.equal(isPlainJavaScript("import { a } from 'a';\nawait a();\n"), true);
  assert.equal(isPlainJavaScript('const a: number = 1;\n'), false);
  assert.equal(isPlainJavaScript('await using a = open();\n'), true);
});

test('manual: undocumented and obsolete error codes are reported', () => {
  const page = readText('docs/reference/errors.md').replaceAll('Client:Deadlock', 'Client:Headlock');
  assert.deepEqual(errorCodeProblems(page), [
    'docs/reference/errors.md: lacks Client:Deadlock',
    'docs/reference/errors.md: no error has the code Client:Headlock',
  ]);
});
