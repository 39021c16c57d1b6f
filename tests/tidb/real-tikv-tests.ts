/**
 * Runs the binaries that `go test -c` makes of TiDB's `tests/realtikvtest`. Each test gets its own process, and the tests of
 * a binary share a cluster until one of them fails.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Cluster } from '../support/cluster.ts';
import { Process } from '../support/process.ts';
import { PROGRAM_ENV } from './tidb.ts';

export interface GoTest {
  /** The name of the binary and of the test, which is the key in `known-failures.json`. */
  readonly name: string;
  readonly binary: string;
  readonly test: string;
}

const KNOWN: Readonly<Record<string, string>> = JSON.parse(
  readFileSync(join(import.meta.dirname, 'known-failures.json'), 'utf8'),
);
/** The tests have this port in their code. */
const PD_PORT = 2379;
const REPLICATION_MS = 120_000;
/** Some tests assert durations or have races within TiDB, so a failure is repeated on a new cluster. */
const ATTEMPTS = 2;

/** A failed subtest ends its whole suite, so those that are known to fail are not run. */
function knownSubtests({ name }: GoTest): string[] {
  return Object.keys(KNOWN).flatMap((key) => (key.startsWith(`${name}/`) ? [key.slice(name.length + 1)] : []));
}

/** TiDB leaves its local Pebble engine open if a DDL job is cancelled while the engine opens, and then fails its own leak check. */
function leaksOnlyPebble(output: string): boolean {
  const creators = output.split('\ngoleak: Errors on successful test run')[1]?.match(/^created by .*/gm);
  return creators?.every((line) => line.includes('/cockroachdb/pebble')) ?? false;
}

/** Lists the tests of one binary, or of all `*.test` files in a directory. */
export function goTestsIn(path: string): GoTest[] {
  const files = statSync(path).isDirectory() ? readdirSync(path).filter((name) => name.endsWith('.test')) : undefined;
  return (files?.sort().map((name) => join(path, name)) ?? [path]).flatMap((binary) => {
    // Some binaries fail their check for leaked goroutines if no test has run, so the exit code means nothing here.
    const { error, stdout, stderr } = spawnSync(binary, ['-test.list', '^Test'], {
      encoding: 'utf8',
      env: PROGRAM_ENV,
    });
    const tests = stdout?.match(/^Test\w*$/gm) ?? [];
    if (tests.length === 0) throw new Error(`${binary} lists no tests: ${error?.message ?? stderr}`);
    return tests.map((test) => ({ name: `${basename(binary, '.test')}/${test}`, binary, test }));
  });
}

export class GoTestRunner implements AsyncDisposable {
  readonly #directory: string;
  readonly #stores: number;
  #starts = 0;
  #running: { readonly cluster: Cluster; readonly binary: string } | undefined;

  constructor(directory: string, stores: number) {
    this.#directory = directory;
    this.#stores = stores;
  }

  /** Resolves with a remark, or with undefined if the test has skipped itself. Rejects if a failure is not known. */
  async run(test: GoTest): Promise<string | undefined> {
    for (let attempt = 1; ; attempt++) {
      const directory = join(this.#directory, `${test.name.replace('/', '-')}-${attempt}`);
      const omitted = knownSubtests(test);
      const output = await this.#attempt(test, omitted, directory);
      if (output?.includes(`\n--- SKIP: ${test.test} `)) return undefined;
      if (output?.includes(`\n--- PASS: ${test.test} `))
        return `${attempt === 1 ? '' : `, attempt ${attempt}`}${omitted.length === 0 ? '' : `, without ${omitted}`}`;
      await this[Symbol.asyncDispose]();
      if (KNOWN[test.name] !== undefined) return `, known to fail: ${KNOWN[test.name]}`;
      if (attempt === ATTEMPTS) throw new Error(`it failed ${ATTEMPTS} times; see ${directory}`);
    }
  }

  /** Returns the output, or undefined if the process has failed. */
  async #attempt({ binary, test }: GoTest, omitted: readonly string[], directory: string): Promise<string | undefined> {
    if (this.#running?.binary !== binary) await this[Symbol.asyncDispose]();
    this.#running ??= { cluster: await this.#start(), binary };
    mkdirSync(directory, { recursive: true });
    const args = ['-test.v', '-test.timeout', '30m', '-test.run', `^${test}$`, '-with-real-tikv'];
    if (omitted.length > 0) args.push('-test.skip', `^${test}$/^(${omitted.join('|')})$`);
    const env = { ...PROGRAM_ENV, TMPDIR: directory };
    await using program = new Process([binary, ...args], { cwd: directory, env, logFile: join(directory, 'test.log') });
    const { code } = await program.finished;
    for (const member of this.#running.cluster.members) member.program?.checkAlive();
    return code === 0 || leaksOnlyPebble(program.output) ? program.output : undefined;
  }

  async #start(): Promise<Cluster> {
    const directory = join(this.#directory, `cluster${++this.#starts}`);
    const cluster = await Cluster.start({ directory, stores: this.#stores, pdPort: PD_PORT, status: true });
    await cluster.replicated(Math.min(this.#stores, 3), REPLICATION_MS);
    return cluster;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.cluster[Symbol.asyncDispose]();
  }
}
