/** A copy of `application/` in which a tool is installed and run. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const TIMEOUT_MS = 300_000;
const QUIET = {
  NO_COLOR: '1',
  DO_NOT_TRACK: '1',
  NEXT_TELEMETRY_DISABLED: '1',
  YARN_ENABLE_TELEMETRY: '0',
  DENO_NO_UPDATE_CHECK: '1',
};

export class Running implements AsyncDisposable {
  output = '';
  readonly child: ChildProcess;
  readonly #closed: Promise<unknown>;
  #hasClosed = false;

  constructor([program = '', ...args]: readonly string[], cwd: string, env: NodeJS.ProcessEnv) {
    this.child = spawn(program, args, { cwd, env, detached: true });
    const append = (chunk: unknown): void => {
      this.output += String(chunk);
    };
    this.child.stdout?.on('data', append);
    this.child.stderr?.on('data', append);
    this.#closed = once(this.child, 'close')
      .catch(append)
      .then(() => {
        this.#hasClosed = true;
      });
  }

  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    for (const endMs = performance.now() + TIMEOUT_MS; !(await condition()); await sleep(100)) {
      assert.ok(!this.#hasClosed && performance.now() < endMs, `expected ${what}, but the output is:\n${this.output}`);
    }
  }

  prints(text: string): Promise<void> {
    return this.until(`"${text}"`, () => this.output.includes(text));
  }

  succeeds(): Promise<void> {
    return this.until('exit code 0', () => this.#hasClosed && this.child.exitCode === 0);
  }

  /** Kills the process and its descendants. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#hasClosed && this.child.pid !== undefined) process.kill(-this.child.pid, 'SIGKILL');
    await this.#closed;
  }
}

export class Project {
  readonly env: NodeJS.ProcessEnv;
  readonly directory: string;
  readonly tarball: string;
  /** The installed tools with their versions. */
  readonly versions: string[] = [];
  readonly #started: Running[] = [];

  constructor(directory: string, tarball: string) {
    this.directory = directory;
    this.tarball = tarball;
    rmSync(directory, { recursive: true, force: true });
    cpSync(join(import.meta.dirname, 'application'), directory, { recursive: true });
    this.write('package.json', '{ "private": true, "type": "module" }');
    // The other variables that npm has set for this script describe the repository.
    const inherited = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(registry|cache)$)/.test(name));
    const bins = [directory, `${directory}-manager`].map((path) => join(path, 'node_modules/.bin'));
    const PATH = [...bins, dirname(process.execPath), process.env['PATH']].join(delimiter);
    this.env = { ...Object.fromEntries(inherited), ...QUIET, PATH, DATA: join(directory, 'data') };
  }

  /** The warnings of Tessera in all processes so far. */
  get warnings(): string[] {
    return this.#started.flatMap(({ output }) => output.match(/(WARNING|TesseraWarning:) .*/g) ?? []);
  }

  /** Installs Tessera and `tools` with npm. */
  install(...tools: readonly string[]): Promise<void> {
    return this.#install(this.directory, tools, [this.tarball]);
  }

  /** Installs another package manager outside of the project. */
  installManager(tool: string): Promise<void> {
    return this.#install(`${this.directory}-manager`, [tool], []);
  }

  async #install(prefix: string, tools: readonly string[], more: readonly string[]): Promise<void> {
    await this.run('npm', 'install', '--no-audit', '--no-fund', '--prefix', prefix, ...tools, ...more);
    for (const name of tools.map((tool) => tool.replace(/@\d+$/, ''))) {
      const manifest = readFileSync(join(prefix, 'node_modules', name, 'package.json'), 'utf8');
      this.versions.push(`${name} ${(JSON.parse(manifest) as { version: string }).version}`);
    }
  }

  start(...command: readonly string[]): Running {
    const running = new Running(command, this.directory, this.env);
    this.#started.push(running);
    return running;
  }

  async run(...command: readonly string[]): Promise<string> {
    await using running = this.start(...command);
    await running.succeeds();
    return running.output.trim();
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.directory, name), text);
  }

  /** Changes the module that opens the database, as a developer would. */
  edit(): void {
    this.write('db.mjs', readFileSync(join(this.directory, 'db.mjs'), 'utf8').replace('original', 'edited'));
  }
}
