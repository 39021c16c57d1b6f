import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { commandLine } from './hint.ts';

test('hint: a command line starts the CLI as the user did, relative to the current directory', () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'tessera-hint-')));
  try {
    mkdirSync(join(root, 'packages/cli/bin'), { recursive: true });
    mkdirSync(join(root, 'docs'));
    for (const directory of ['', 'packages/cli']) writeFileSync(join(root, directory, 'package.json'), '{}');
    const script = join(root, 'packages/cli/bin/tessera.js');
    const npm = { npm_package_json: join(root, 'package.json'), npm_lifecycle_event: 'start' };
    const line = (cwd: string, env = {}, file = script): string =>
      commandLine(['ctl', 'tso'], { node: 'node', script: file, cwd, env });
    assert.equal(line(root, { ...npm, INIT_CWD: root }), 'npm run -s tessera -- ctl tso');
    assert.equal(line(root, { ...npm, INIT_CWD: join(root, 'docs') }), 'npm run -s tessera -- ctl tso');
    // npm would take the package there, which has no such script.
    const inside = join(root, 'packages/cli');
    assert.equal(line(root, { ...npm, INIT_CWD: inside }), 'node bin/tessera.js ctl tso');
    assert.equal(line(root), 'node packages/cli/bin/tessera.js ctl tso');
    assert.equal(line('/'), `node ${script.slice(1)} ctl tso`);
    assert.equal(line('/a/b/c'), `node ${script} ctl tso`);
    assert.equal(line('/', { PATH: '/bin:/opt/bin' }, '/opt/bin/tessera'), 'tessera ctl tso');
    assert.equal(line('/', { PATH: '/bin' }, '/my tools/tessera'), "node 'my tools/tessera' ctl tso");

    // An application that depends on our package: its scripts and npx find the command, but the shell does not.
    const bin = join(root, 'node_modules/.bin');
    mkdirSync(bin, { recursive: true });
    for (const event of ['npx', 'db']) {
      const inner = { ...npm, npm_lifecycle_event: event, INIT_CWD: root, PATH: `${bin}:/bin` };
      rmSync(join(bin, 'tessera-kv'), { force: true });
      assert.equal(line(root, inner, join(bin, 'tessera')), 'npx tessera ctl tso');
      writeFileSync(join(bin, 'tessera-kv'), '');
      assert.equal(line(root, inner, join(bin, 'tessera')), 'npx tessera-kv ctl tso');
    }
    const elsewhere = { npm_package_json: '/app/package.json', npm_lifecycle_event: 'db', INIT_CWD: root };
    assert.equal(line(root, elsewhere), 'node packages/cli/bin/tessera.js ctl tso');
  } finally {
    rmSync(root, { recursive: true });
  }
});

test('hint: arguments that a shell would split are quoted', () => {
  const invocation = { node: 'node', script: '/t/tessera.js', cwd: '/t', env: {} };
  assert.equal(commandLine(['ctl'], { ...invocation, node: undefined, script: './my tessera' }), "'./my tessera' ctl");
  const words = ['--data-dir', "/my data/it's", '--labels', 'host=h1', ''];
  assert.equal(commandLine(words, invocation), `node tessera.js --data-dir '/my data/it'\\''s' --labels host=h1 ''`);
});
