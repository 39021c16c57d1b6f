/** The machines of the maintenance test. Each has a network namespace on one bridge, a directory and one server. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { MAIN, Program } from '../integration/program.ts';
import { manualCommand } from './manual.ts';

export async function shell(script: string, cwd = '.'): Promise<void> {
  await promisify(execFile)('bash', ['-ec', script], { cwd });
}

/** Creates the bridge. The test, its commands and its applications have the address 10.0.0.254. */
export function createNetwork(): void {
  const script = `mkdir -p /run/netns; mount -t tmpfs none /run/netns
    ip link set lo up; ip link add br0 address 02:00:00:00:00:fe type bridge
    ip address add 10.0.0.254/24 dev br0; ip link set br0 up`;
  execFileSync('bash', ['-ec', script]);
}

export class Server {
  readonly kind: 'pd' | 'store';
  readonly name: string;
  readonly host: string;
  /** The store's ID, once it has started. */
  id = '';
  #program: Program | undefined;

  /** PD member N has the address 10.0.0.N, and store N has 10.0.0.(10 + N). */
  constructor(kind: 'pd' | 'store', number: number) {
    this.kind = kind;
    this.name = `${kind}${number}`;
    this.host = `10.0.0.${kind === 'pd' ? number : 10 + number}`;
    const { name, host } = this;
    mkdirSync(name);
    const script = `ip netns add ${name}; ip link add ${name} type veth peer name eth0 netns ${name}
      ip link set ${name} master br0 up
      ip -n ${name} address add ${host}/24 dev eth0; ip -n ${name} link set eth0 up; ip -n ${name} link set lo up`;
    execFileSync('bash', ['-ec', script]);
  }

  /** The URL of PD's client port, or of the store's status port. */
  get url(): string {
    return `https://${this.host}:${this.kind === 'pd' ? 2379 : 20180}`;
  }

  get program(): Program {
    assert.ok(this.#program !== undefined, `${this.name} has not been started`);
    return this.#program;
  }

  path(file: string): string {
    return resolve(this.name, file);
  }

  configure(toml: string): void {
    writeFileSync(this.path('config.toml'), toml);
  }

  /** `main` is the entry point of a release. Resolves when the server is ready. */
  async start(main = MAIN): Promise<void> {
    const file = `${this.kind}.toml`;
    const args = manualCommand('security', `tessera ${this.kind} --config ${file}`, {
      [file]: this.path('config.toml'),
    });
    this.#program = new Program(args, ['ip', 'netns', 'exec', this.name], main);
    this.#program.child.stderr?.on('data', (chunk) => appendFileSync(this.path('log'), chunk));
    const [, id = ''] = await this.#program.waitFor(/^ready: \w+ (\S+)/m);
    this.id = id;
  }

  async stop(): Promise<void> {
    const { code, err } = await this.program.stop('SIGTERM');
    assert.equal(code, 0, `${this.name} did not stop cleanly: ${err.slice(-2000)}`);
  }
}
