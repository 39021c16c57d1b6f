/** The servers of a TiDB cluster that moves from TiKV to Tessera, each a process on the loopback interface. */

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { must, silentLogger } from '@tessera/base';
import type { TlsMaterial } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { requestHttp } from '@tessera/pd-client/http';
import { MAIN } from '../../integration/program.ts';
import { TestAuthority } from '../../support/certificates.ts';
import { unusedPort } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { SERVER_ENV, Server } from '../../support/process.ts';

const WAIT_MS = 300_000;
const { network } = createNodeEnv({ log: silentLogger });
const TESSERA = process.env['TESSERA_BIN'] ? [process.env['TESSERA_BIN']] : [process.execPath, MAIN];

const STORE_CONFIG = `
raftstore.capacity = "20GiB"
storage.block-cache.capacity = "64MiB"
storage.reserve-space = "0KiB"
log-backup.max-flush-interval = "10s"
`;
/** TiKV does not start unless the limit of file descriptors exceeds `max-open-files`. */
const TIKV_CONFIG = 'rocksdb.max-open-files = 4096\nraftdb.max-open-files = 1024\n';

function programOf(variable: string): string {
  return must(process.env[variable], `${variable} is the path of a program`);
}

export class Deployment implements AsyncDisposable {
  readonly directory: string;
  /** The client ports of PD, which stay the same throughout. */
  readonly pdPorts: readonly number[];
  readonly #tls: TlsMaterial | undefined;
  readonly #servers: Server[] = [];

  private constructor(directory: string, pdPorts: readonly number[], tls: TlsMaterial | undefined) {
    this.directory = directory;
    this.pdPorts = pdPorts;
    this.#tls = tls;
  }

  /** A secure deployment has mutual TLS, and encryption at rest in PD and in the stores. */
  static async create(directory: string, isSecure: boolean): Promise<Deployment> {
    mkdirSync(directory, { recursive: true });
    const tls = isSecure ? await (await TestAuthority.create()).issue('server') : undefined;
    for (const [name, pem] of Object.entries(tls ?? {})) writeFileSync(join(directory, `${name}.pem`), pem);
    writeFileSync(join(directory, 'master.key'), `${randomBytes(32).toString('hex')}\n`);
    return new Deployment(directory, [await unusedPort(), await unusedPort(), await unusedPort()], tls);
  }

  get pd(): string {
    return this.pdPorts.map((port) => `127.0.0.1:${port}`).join(',');
  }

  get running(): readonly Server[] {
    return this.#servers.filter(({ pid }) => pid !== undefined);
  }

  url(port: number): string {
    return `${this.#tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`;
  }

  /** Returns the names of the CA, certificate and key options with their files, or nothing without TLS. */
  #files(...names: readonly [string, string, string]): [string, string][] {
    const files = ['ca', 'cert', 'key'].map((file) => join(this.directory, `${file}.pem`));
    return this.#tls === undefined ? [] : names.map((name, i) => [name, files[i] ?? '']);
  }

  /** The TOML parser of TiKV's PD knows no dotted keys, so these are sections, which end a config file. */
  #security(...names: readonly [string, string, string]): string {
    const lines = this.#files(...names).map(([name, file]) => `${name} = "${file}"\n`);
    return `[security]\n${lines.join('')}`;
  }

  get #encryption(): string {
    const key = `[security.encryption.master-key]\ntype = "file"\npath = "${this.directory}/master.key"\n`;
    return this.#tls === undefined ? '' : `[security.encryption]\ndata-encryption-method = "aes128-ctr"\n${key}`;
  }

  #start(name: string, port: number, command: readonly string[], config: string): Server {
    const file = join(this.directory, `${name}.toml`);
    writeFileSync(file, config);
    const server = new Server(this.directory, name, port, [...command, '--config', file]);
    this.#servers.push(server);
    return server.start();
  }

  /** Starts one PD member on each client port, and returns them with their peer ports. */
  async startPds(
    kind: 'tikv' | 'tessera',
    name: string,
    ports = this.pdPorts,
    settings = '',
  ): Promise<{ servers: Server[]; peerPorts: number[] }> {
    const peerPorts: number[] = [];
    for (const _ of ports) peerPorts.push(await unusedPort());
    const cluster = peerPorts.map((port, i) => `${name}-${i}=${this.url(port)}`).join(',');
    const takeOver = ['pd', '--take-over', ports.map((port) => this.url(port)).join(',')];
    const servers = ports.map((port, i) => {
      const command = [
        ...(kind === 'tikv' ? [programOf('PD_BIN')] : [...TESSERA, ...takeOver]),
        ...['--name', `${name}-${i}`, '--data-dir', `${name}-${i}`, '--initial-cluster', cluster],
        ...['--client-urls', this.url(port), '--peer-urls', this.url(peerPorts[i] ?? 0)],
      ];
      const config = settings + this.#security('cacert-path', 'cert-path', 'key-path') + this.#encryption;
      return this.#start(`${name}-${i}`, port, command, config);
    });
    return { servers, peerPorts };
  }

  async startStores(kind: 'tikv' | 'tessera', count = 3): Promise<Server[]> {
    const servers: Server[] = [];
    for (const name of [0, 1, 2].slice(0, count).map((i) => `${kind}-store-${i}`)) {
      const port = await unusedPort();
      const command = [
        ...(kind === 'tikv' ? [programOf('TIKV_BIN')] : [...TESSERA, 'store']),
        ...['--pd-endpoints', this.pd, '--data-dir', name, '--addr', `127.0.0.1:${port}`],
        ...['--status-addr', `127.0.0.1:${await unusedPort()}`],
      ];
      const security = this.#security('ca-path', 'cert-path', 'key-path') + this.#encryption;
      servers.push(this.#start(name, port, command, STORE_CONFIG + (kind === 'tikv' ? TIKV_CONFIG : '') + security));
    }
    await this.until(`the ${kind} stores are up`, async () => {
      const stores = await this.stores();
      return servers.every(({ address }) =>
        stores.some((store) => store.address === address && store.state_name === 'Up'),
      );
    });
    await this.askPd('POST', 'stores/limit', { rate: 600 });
    return servers;
  }

  /** The downstream TiDB has a storage engine of its own. */
  async startTidb(name: 'tidb' | 'downstream'): Promise<Server> {
    const port = await unusedPort();
    const command = [
      ...[programOf('TIDB_BIN'), '-host', '127.0.0.1', '-advertise-address', '127.0.0.1', '-P', `${port}`],
      ...['-status-host', '127.0.0.1', '-status', `${await unusedPort()}`],
      ...(name === 'tidb' ? ['-store', 'tikv', '-path', this.pd] : ['-store', 'unistore', '-path', `${name}-data`]),
    ];
    const security = name === 'tidb' ? this.#security('cluster-ssl-ca', 'cluster-ssl-cert', 'cluster-ssl-key') : '';
    // A region for each system table would only make the test slower.
    const config = `temp-dir = "${this.directory}/${name}-temp"\nsocket = ""\nsplit-table = false\n${security}`;
    return this.#start(name, port, command, config);
  }

  async startCdc(): Promise<Server> {
    const port = await unusedPort();
    const command = [
      ...[
        programOf('CDC_BIN'),
        'server',
        '--addr',
        `127.0.0.1:${port}`,
        '--data-dir',
        join(this.directory, 'cdc-data'),
      ],
      ...['--pd', this.pdPorts.map((one) => this.url(one)).join(','), ...this.#files('--ca', '--cert', '--key').flat()],
    ];
    return this.#start('cdc', port, command, '');
  }

  /** The options with which Tessera's commands authenticate. */
  get credentials(): string[] {
    return this.#files('--ca-path', '--cert-path', '--key-path').flat();
  }

  /** Starts a command of Tessera. The result has its output, and rejects if it fails. */
  tessera(...args: readonly string[]) {
    const [program = '', ...first] = TESSERA;
    return this.run(program, ...first, ...args, ...this.credentials);
  }

  br(...args: readonly string[]) {
    const options = ['--pd', this.pd, '--log-file', 'br.log', ...this.#files('--ca', '--cert', '--key').flat()];
    return this.run(programOf('BR_BIN'), ...args, ...options);
  }

  run(program: string, ...args: readonly string[]) {
    return promisify(execFile)(program, args, {
      env: SERVER_ENV,
      cwd: this.directory,
      maxBuffer: 1 << 26,
      timeout: 3 * WAIT_MS,
    });
  }

  async ask(address: string, method: string, path: string, body?: unknown): Promise<string> {
    const material = this.#tls;
    const tls = material && { material: () => material };
    const { status, text } = await requestHttp(network, address, path, { method, body, tls, timeoutMs: 60_000 });
    if (status >= 300) throw new Error(`${method} ${path}: HTTP ${status}: ${text}`);
    return text;
  }

  async askPd<T>(method: string, path: string, body?: unknown): Promise<T> {
    const target = path.startsWith('/') ? path : `/pd/api/v1/${path}`;
    return JSON.parse(await this.ask(`127.0.0.1:${this.pdPorts[0]}`, method, target, body)) as T;
  }

  async stores(): Promise<{ id: number; address: string; state_name: string }[]> {
    type Listed = { stores: { store: { id: number; address: string; state_name: string } }[] };
    return (await this.askPd<Listed>('GET', 'stores')).stores.map(({ store }) => store);
  }

  /** Polls until `probe` returns true. Fails at once if a server has exited. */
  async until(what: string, probe: () => Promise<boolean>, everyMs = 500): Promise<void> {
    await eventually(probe, { what, pauseMs: everyMs, needs: this.#servers });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.exit('SIGKILL')));
  }
}
