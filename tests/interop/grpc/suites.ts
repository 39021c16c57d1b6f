/** Builds and runs each third-party gRPC checker. Builds go to the interop cache outside the repository. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mustRun, runCommand, works } from '../command.ts';
import { BUILD_TIMEOUT_MS, CACHE, type CaseResult, parseCases, RUN_TIMEOUT_MS } from '../suite.ts';
import { testGrpcJs } from './grpc-js.ts';
import { testOurClient } from './our-client.ts';
import type { Ports } from './service.ts';

/** Returns the command-line arguments for the programs in other languages. */
function addresses({ plain, tls, caFile }: Ports): string[] {
  return [`127.0.0.1:${plain}`, `127.0.0.1:${tls}`, caFile];
}

export interface Suite {
  readonly name: string;
  /** Returns a one-line reason why the checker cannot run on this machine, or undefined if it can. */
  missing(): string | undefined;
  /** Builds the checker if necessary and runs it. Throws if the build fails. */
  run(ports: Ports): Promise<CaseResult[]>;
}

const HERE = import.meta.dirname;
const BUILD = { timeoutMs: BUILD_TIMEOUT_MS };
/** The newest release that the Go module proxy has. */
const H2SPEC = 'github.com/summerwind/h2spec/cmd/h2spec@v2.2.1+incompatible';

/** Runs a test program that prints case results. */
async function runProgram(program: string, args: readonly string[]): Promise<CaseResult[]> {
  const { code, output, timedOut } = await runCommand(program, args, { timeoutMs: RUN_TIMEOUT_MS });
  const results = parseCases(output);
  if (code === 0 || results.some(({ failure }) => failure !== undefined)) return results;
  const why = timedOut ? `did not end within ${RUN_TIMEOUT_MS / 1000} s` : `ended with ${code}`;
  return [...results, { name: 'program', failure: `${why}: ${output.slice(-1000)}` }];
}

/** An expected h2spec failure, with the reason why it is accepted. */
interface LedgerEntry {
  readonly test: string;
  readonly reason: string;
}

const h2spec: Suite = {
  name: 'h2spec',
  missing: () => (works('go', 'version') ? undefined : 'Go is not installed'),
  async run(ports) {
    const bin = join(CACHE, 'bin');
    await mustRun('go', ['install', H2SPEC], { ...BUILD, env: { GOBIN: bin } });
    const ledger: LedgerEntry[] = JSON.parse(readFileSync(join(HERE, 'h2spec-ledger.json'), 'utf8'));
    const results: CaseResult[] = [];
    for (const [where, args] of [
      ['plain', ['-p', String(ports.plain)]],
      ['tls', ['-p', String(ports.tls), '-t', '-k']],
    ] as const) {
      const seen = await runH2spec(join(bin, 'h2spec'), args);
      results.push(...seen.map((result) => applyLedger(where, result, ledger)));
    }
    return results;
  },
};

async function runH2spec(program: string, args: readonly string[]): Promise<CaseResult[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-h2spec-'));
  const report = join(directory, 'report.xml');
  try {
    const all = ['--strict', '--host', '127.0.0.1', '--junit-report', report, ...args];
    const { output } = await runCommand(program, all, { timeoutMs: RUN_TIMEOUT_MS });
    const cases = existsSync(report) ? parseReport(readFileSync(report, 'utf8')) : [];
    if (cases.length === 0) throw new Error(`h2spec reported nothing: ${output.slice(-1000)}`);
    return cases;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Parses h2spec's JUnit XML, which has one `testcase` per line. The element is empty if the case passed. */
function parseReport(xml: string): CaseResult[] {
  const results: CaseResult[] = [];
  const pattern = /<testcase package="([^"]*)" classname="([^"]*)"[^>]*>([\s\S]*?)<\/testcase>/g;
  for (const [, section = '', title = '', body = ''] of xml.matchAll(pattern)) {
    const name = `${section} ${title}`.replaceAll('&#34;', '"').replaceAll('&#39;', "'");
    const failure = /<(failure|error|skipped)[^>]*>([\s\S]*)/.exec(body);
    results.push(
      failure === null ? { name } : { name, failure: (failure[2] ?? '').replace(/\s+/g, ' ').slice(0, 300) },
    );
  }
  return results;
}

/** A known failure counts as a pass. One that no longer fails must be removed from the ledger. */
function applyLedger(where: string, { name, failure }: CaseResult, ledger: readonly LedgerEntry[]): CaseResult {
  const known = ledger.some(({ test }) => test === name);
  const label = `${where} ${name}`;
  if (!known) return failure === undefined ? { name: label } : { name: label, failure };
  return failure === undefined ? { name: label, failure: 'passes: remove it from the ledger' } : { name: label };
}

const go: Suite = {
  name: 'go',
  missing: () => (works('go', 'version') ? undefined : 'Go is not installed'),
  async run(ports) {
    const binary = join(CACHE, 'grpc-go');
    await mustRun('go', ['build', '-o', binary, '.'], { ...BUILD, cwd: join(HERE, 'go') });
    return [...(await runProgram(binary, addresses(ports))), ...(await testOurClient(binary))];
  },
};

const tonic: Suite = {
  name: 'tonic',
  missing: () => (works('cargo', '--version') ? undefined : 'Rust is not installed'),
  async run(ports) {
    const target = join(CACHE, 'grpc-tonic');
    const options = { ...BUILD, env: { CARGO_TARGET_DIR: target }, cwd: join(HERE, 'tonic') };
    await mustRun('cargo', ['build', '--locked', '--quiet'], options);
    return await runProgram(join(target, 'debug', 'interop-tonic'), addresses(ports));
  },
};

const java: Suite = {
  name: 'java',
  missing() {
    if (!works('javac', '--release', '25', '--version')) return 'no JDK of version 25 or newer is installed';
    return works('mvn', '--version') ? undefined : 'Maven is not installed';
  },
  async run(ports) {
    const libraries = join(CACHE, 'grpc-java-lib');
    const classes = join(CACHE, 'grpc-java-classes');
    const classPath = `${join(libraries, '*')}:${classes}`;
    const cwd = join(HERE, 'java');
    await mustRun('mvn', ['-q', '-B', 'dependency:copy-dependencies', `-DoutputDirectory=${libraries}`], {
      ...BUILD,
      cwd,
    });
    const sources = readdirSync(join(cwd, 'src')).map((file) => join(cwd, 'src', file));
    await mustRun('javac', ['-d', classes, '-cp', classPath, ...sources], BUILD);
    return await runProgram('java', ['-cp', classPath, 'Interop', ...addresses(ports)]);
  },
};

const python: Suite = {
  name: 'python',
  missing: () => (works('python3', '-c', 'import ensurepip, venv') ? undefined : 'Python 3 with venv is not installed'),
  async run(ports) {
    const environment = join(CACHE, 'grpc-python');
    const program = join(environment, 'bin', 'python');
    const cwd = join(HERE, 'python');
    if (!works(program, '-c', 'import grpc')) {
      await mustRun('python3', ['-m', 'venv', environment], BUILD);
      await mustRun(program, ['-m', 'pip', 'install', '--quiet', '-r', 'requirements.txt'], { ...BUILD, cwd });
    }
    return await runProgram(program, [join(cwd, 'interop.py'), ...addresses(ports)]);
  },
};

const grpcJs: Suite = { name: 'grpc-js', missing: () => undefined, run: testGrpcJs };

export const SUITES: readonly Suite[] = [h2spec, go, tonic, java, python, grpcJs];
