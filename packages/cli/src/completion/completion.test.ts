import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-completion-'));
after(() => rmSync(ROOT, { recursive: true }));

/** Returns the output of a CLI call. */
async function output(...args: readonly string[]): Promise<string> {
  let text = '';
  const { out } = terminal;
  terminal.out = (more) => {
    text += more;
  };
  try {
    assert.equal(await runCli(args), 0);
  } finally {
    terminal.out = out;
  }
  return text;
}

async function scriptFor(shell: string): Promise<string> {
  const file = join(ROOT, `tessera.${shell}`);
  writeFileSync(file, await output('completion', shell));
  return file;
}

function run(shell: string, ...args: readonly string[]): string {
  const { stdout, stderr } = spawnSync(shell, args, { encoding: 'utf8' });
  assert.equal(stderr, '');
  return stdout;
}

/** Returns the sorted completions of the last word. */
function bash(script: string, ...words: readonly string[]): readonly string[] {
  const lines = `source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _tessera; printf '%s\\n' "\${COMPREPLY[@]}"`;
  return run('bash', '-c', lines, 'bash', script, ...words)
    .split('\n')
    .filter((word) => word !== '')
    .sort();
}

const CASES: readonly (readonly [words: readonly string[], offered: readonly string[]])[] = [
  [['pl'], ['playground']],
  [
    ['ctl', 'store', 'li'],
    ['limit', 'list'],
  ],
  [
    ['ctl', '--pd', 'ctl', 'ra'],
    ['raft-log', 'raw'],
  ],
  [
    ['ctl', '--format', ''],
    ['json', 'table'],
  ],
  [
    ['ctl', 'raw', 'get', '--c'],
    ['--ca-path', '--cert-path', '--cf'],
  ],
  [
    ['playground', '--api-version', ''],
    ['1', '2'],
  ],
  [
    ['completion', ''],
    ['bash', 'fish', 'zsh'],
  ],
];

test('completion: bash completes commands, options of all levels and known values', async () => {
  const script = await scriptFor('bash');
  for (const [words, offered] of CASES) assert.deepEqual(bash(script, 'tessera', ...words), offered, words.join(' '));
  assert.deepEqual(bash(script, 'tessera', 'ctl', '--format', '=', 'j'), ['json']);
  for (const path of [[], ['ctl'], ['ctl', 'region'], ['ctl', 'operator', 'add']]) {
    const [, listed = ''] = (await output(...path, '--help')).split('\nCommands:\n');
    const commands = [...listed.matchAll(/^ {2}([a-z][\w-]*)/gm)].map(([, name]) => name);
    assert.ok(commands.length > 3);
    assert.deepEqual(
      bash(script, 'tessera', ...path, ''),
      commands.filter((name) => name !== 'help').sort(),
      path.join(' '),
    );
  }
});

function missing(shell: string): string | false {
  return spawnSync(shell, ['-c', 'true']).status === 0 ? false : `${shell} is not installed`;
}

test('completion: fish offers the same completions as bash', { skip: missing('fish') }, async () => {
  const script = await scriptFor('fish');
  for (const [words, offered] of CASES) {
    const found = run('fish', '--no-config', '-c', `source ${script}; complete -C"tessera ${words.join(' ')}"`);
    const names = found.split('\n').map((line) => line.split('\t')[0] ?? '');
    assert.deepEqual(names.filter((name) => name !== '').sort(), offered, words.join(' '));
  }
});

test('completion: zsh offers the same completions as bash', { skip: missing('zsh') }, async () => {
  const script = await scriptFor('zsh');
  // Stubs for zsh's completion functions, which need a terminal.
  const stubs = `compdef() { :; }; compset() { :; }; _files() { :; }
_describe() { print -l -- \${items%%:*}; }; source ${script}`;
  for (const [words, offered] of CASES) {
    const typed = ['tessera', ...words].map((word) => `'${word}'`).join(' ');
    const call = `words=(${typed}); CURRENT=${words.length + 1}; PREFIX='${words.at(-1)}'; _tessera`;
    const names = run('zsh', '-f', '-c', `${stubs}; ${call}`).split('\n');
    const fitting = names.filter((name) => name !== '' && name.startsWith(words.at(-1) ?? ''));
    assert.deepEqual(fitting.sort(), offered, words.join(' '));
  }
});
