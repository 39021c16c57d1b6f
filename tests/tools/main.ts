/**
 * `npm run suite -- tools [TOOL...]` installs the packed build and real development tools from npm, and runs one small
 * application under each. `--tarball FILE` uses an existing tarball, and `--directory DIR` keeps the projects.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../../tools/house.ts';
import { Project, type Running } from './project.ts';

async function runsMain(project: Project, ...command: readonly string[]): Promise<void> {
  assert.match(await project.run(...command, 'main.mjs'), /original visit 3\./);
}

async function survivesEdit(project: Project, visits: number, ...command: readonly string[]): Promise<void> {
  await using server = project.start(...command);
  await server.prints(`original visit ${visits}.`);
  project.edit();
  await server.prints(`edited visit ${2 * visits}.`);
}

/** The runtime and Node.js each attach to the other, and take over when it is killed. */
async function sharesWithNode(project: Project, ...runtime: readonly string[]): Promise<void> {
  await runsMain(project, ...runtime);
  let visits = 3;
  for (const [first, second] of [
    [runtime, ['node']],
    [['node'], runtime],
  ] as const) {
    await using owner = project.start(...first, 'hold.mjs');
    await owner.prints(`visit ${++visits}.`);
    await using attached = project.start(...second, 'hold.mjs');
    await attached.prints(`visit ${++visits}.`);
    await owner[Symbol.asyncDispose]();
    attached.child.stdin?.end('visit');
    await attached.prints(`visit ${++visits}.`);
    await attached.succeeds();
  }
}

async function runsWorkers(project: Project, kind: string): Promise<void> {
  await project.install();
  assert.match(await project.run('node', 'workers.mjs', kind), /visit 6\.$/);
}

function writeTests(project: Project, library: string, timers: string): void {
  const imports = `import { test, expect, ${timers} } from '${library}'; import { defineTests } from './suite.mjs';`;
  for (const name of 'abc') project.write(`${name}.test.js`, `${imports} defineTests({ test, expect }, ${timers});`);
}

const NEXT_ADDRESS = ['--hostname', '127.0.0.1', '--port', '0'];

async function installNext(project: Project): Promise<void> {
  await project.install('next', 'react', 'react-dom');
  project.write('next.config.mjs', `export default { serverExternalPackages: ['tessera-kv'] };`);
}

async function page(server: Running, path: string): Promise<string> {
  await server.prints('Ready');
  const response = await fetch(`${/http:\/\/127\.0\.0\.1:\d+/.exec(server.output)?.[0]}${path}`);
  assert.equal(response.status, 200, server.output);
  return await response.text();
}

const TOOLS: Readonly<Record<string, (project: Project) => Promise<void>>> = {
  async 'node-watch'(project) {
    await project.install();
    await survivesEdit(project, 3, 'node', '--watch', '--require', './preload.cjs', 'main.mjs');
  },
  cluster: (project) => runsWorkers(project, 'cluster'),
  threads: (project) => runsWorkers(project, 'threads'),
  async tsx(project) {
    await project.install('tsx');
    project.write('typed.ts', `import './main.mjs'; export enum NeedsTransform { Yes }`);
    await survivesEdit(project, 3, 'tsx', 'watch', 'typed.ts');
  },
  async vite(project) {
    await project.install('vite');
    await survivesEdit(project, 1, 'node', 'vite-server.mjs');
  },
  async 'next-dev'(project) {
    await installNext(project);
    await using server = project.start('next', 'dev', ...NEXT_ADDRESS);
    assert.equal(await page(server, '/api'), 'original visit 1.');
    project.edit();
    await server.until('the edit', async () => (await page(server, '/api')).startsWith('edited'));
  },
  async 'next-build'(project) {
    await installNext(project);
    await using application = project.start('node', 'hold.mjs');
    await application.prints('visit 1.');
    await project.run('next', 'build');
    await using server = project.start('next', 'start', ...NEXT_ADDRESS);
    assert.equal(await page(server, '/'), 'original visit 2.');
    assert.equal(await page(server, '/api'), 'original visit 3.');
  },
  async vitest(project) {
    await project.install('vitest');
    writeTests(project, 'vitest', 'vi');
    for (const pool of ['forks', 'threads']) {
      assert.match(
        await project.run('vitest', 'run', `--pool=${pool}`, '--maxWorkers=2', '--testTimeout=60000'),
        /6 passed/,
      );
    }
  },
  async keyv(project) {
    // The suite depends on sqlite3, whose install script compiles an addon that these tests never load.
    project.env['npm_config_ignore_scripts'] = 'true';
    await project.install('@keyv/test-suite@2', 'keyv@5', 'vitest@4');
    project.write('keyv.test.js', `import './keyv.conformance.mjs';`);
    assert.match(await project.run('vitest', 'run', '--testTimeout=60000'), /Tests +\d{2,} passed \(\d+\)/);
  },
  async jest(project) {
    await project.install('jest');
    writeTests(project, '@jest/globals', 'jest');
    project.env['NODE_OPTIONS'] = '--experimental-vm-modules';
    for (const [maxWorkers, enableGlobally] of [
      [1, false],
      [2, true],
    ]) {
      const config = { transform: {}, testTimeout: 60_000, maxWorkers, fakeTimers: { enableGlobally } };
      project.write('jest.config.json', JSON.stringify(config));
      assert.match(await project.run('jest', '--updateSnapshot'), /6 passed.*\nSnapshots: +0 total/);
    }
  },
  async 'yarn-pnp'(project) {
    await project.installManager('@yarnpkg/cli-dist@4');
    // Yarn does not read npm's configuration.
    const registry = new URL(await project.run('npm', 'config', 'get', 'registry'));
    project.env['YARN_NPM_REGISTRY_SERVER'] ??= registry.href;
    if (registry.protocol === 'http:') project.env['YARN_UNSAFE_HTTP_WHITELIST'] ??= registry.hostname;
    project.env['YARN_GLOBAL_FOLDER'] = join(project.directory, '.yarn-global');
    await project.run('yarn', 'add', `tessera-kv@file:${project.tarball}`);
    assert.ok(existsSync(join(project.directory, '.pnp.cjs')));
    await runsMain(project, 'yarn', 'node');
    await project.run('yarn', 'tessera', 'backup', './backup', '--embedded', './data');
  },
  async pnpm(project) {
    await project.installManager('pnpm');
    await project.run('pnpm', 'add', '--store-dir', '.pnpm-store', project.tarball);
    await runsMain(project, 'node');
  },
  async bun(project) {
    await project.install('bun');
    await sharesWithNode(project, 'bun');
  },
  async deno(project) {
    await project.install('deno');
    await sharesWithNode(project, 'deno', 'run', '--allow-all');
  },
};

const { values: options, positionals } = parseArgs({
  options: { tarball: { type: 'string' }, directory: { type: 'string' } },
  allowPositionals: true,
});
const unknown = positionals.find((name) => !Object.hasOwn(TOOLS, name));
if (unknown !== undefined) throw new Error(`unknown tool ${unknown}; use ${Object.keys(TOOLS).join(', ')}`);
const top = resolve(options.directory ?? mkdtempSync(join(tmpdir(), 'tessera-tools-')));

function pack(): string {
  const output = execFileSync('npm', ['pack', '--silent', '--pack-destination', top], { cwd: ROOT, encoding: 'utf8' });
  return join(top, output.trim().split('\n').at(-1) ?? '');
}

try {
  mkdirSync(top, { recursive: true });
  const tarball = resolve(options.tarball ?? pack());
  for (const name of positionals.length > 0 ? positionals : Object.keys(TOOLS)) {
    const project = new Project(join(top, name), tarball);
    try {
      await TOOLS[name]?.(project);
      assert.deepEqual(project.warnings, []);
      console.log(`ok      ${name} (${project.versions[0] ?? `node ${process.versions.node}`})`);
    } catch (error) {
      console.log(`FAILED  ${name}: ${(error as Error).message}`);
      process.exitCode = 1;
    }
  }
} finally {
  if (options.directory === undefined) rmSync(top, { recursive: true, force: true });
}
