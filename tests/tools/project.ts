/** A copy of `application/` in which a tool is installed and run. */

import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { eventually } from '../support/eventually.ts';
import { Process } from '../support/process.ts';

const QUIET = {
  NO_COLOR: '1',
  DO_NOT_TRACK: '1',
  NEXT_TELEMETRY_DISABLED: '1',
  YARN_ENABLE_TELEMETRY: '0',
  DENO_NO_UPDATE_CHECK: '1',
};

export class Running extends Process {
  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    await eventually(condition, { what: () => `${what}, with this output:\n${this.output}`, needs: [this] });
  }

  prints(text: string): Promise<void> {
    return this.until(`"${text}"`, () => this.output.includes(text));
  }

  /** A program that does not exit is a fault that these tests look for. */
  override async succeeds(): Promise<string> {
    await this.until('the exit', () => this.hasExited);
    return await super.succeeds();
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
    const running = new Running(command, { cwd: this.directory, env: this.env, isInteractive: true, isGroup: true });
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
