/**
 * Stands in for a Kubernetes node. It runs containers of one image with runc, each with its own address, DNS name, volumes and
 * memory limit. The process must have its own network and mount namespaces.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Process } from '../support/process.ts';

/** The address of this process, which also serves DNS. */
export const NODE_ADDRESS = '10.1.0.1';
/** The user `node` of the image, as which the chart runs too. */
const UID = 1000;

export interface Image {
  readonly root: string;
  readonly env: readonly string[];
}

export interface Pod {
  readonly name: string;
  readonly domain: string;
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The mount path of the volume, which outlives the container. */
  readonly dataPath: string;
  /** The contents of read-only files, by mount path and name. */
  readonly files: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly memoryBytes: number;
}

export function sh(script: string): string {
  return execFileSync('sh', ['-ec', script], { encoding: 'utf8', maxBuffer: 2 ** 26 }).trim();
}

export class Pods implements AsyncDisposable {
  /** The addresses by DNS name. A pod gets a new one at each start. */
  readonly addresses = new Map<string, string>();
  readonly #image: Image;
  readonly #directory: string;
  readonly #running = new Map<string, Process>();
  readonly #dns = createSocket('udp4');
  #starts = 1;

  constructor(image: Image, directory: string) {
    this.#image = image;
    this.#directory = directory;
    writeFileSync(join(directory, 'resolv.conf'), `nameserver ${NODE_ADDRESS}\n`);
    sh(`mount --bind ${directory}/resolv.conf /etc/resolv.conf; mkdir -p /run/netns /run/runc; mount -t tmpfs tmpfs /run/netns; mount -t tmpfs tmpfs /run/runc; ip link set lo up
      ip link add name lan type bridge; ip address add ${NODE_ADDRESS}/24 dev lan; ip link set lan up`);
    this.#dns.on('message', (query, { port, address }) => this.#dns.send(this.#resolve(query), port, address));
    this.#dns.bind(53, NODE_ADDRESS);
  }

  /** Responds to a query for an A record (RFC 1035, section 4.1). */
  #resolve(query: Buffer): Buffer {
    const labels: string[] = [];
    let at = 12;
    for (let length = query.readUInt8(at++); length > 0; at += length, length = query.readUInt8(at++)) {
      labels.push(query.toString('latin1', at, at + length));
    }
    const address = this.addresses.get(labels.join('.'));
    const octets = query.readUInt16BE(at) === 1 ? address?.split('.').map(Number) : undefined;
    const header = [0x85, address === undefined ? 0x83 : 0x80, 0, 1, 0, octets === undefined ? 0 : 1, 0, 0, 0, 0];
    const record = octets === undefined ? [] : [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, ...octets];
    return Buffer.from([...query.subarray(0, 2), ...header, ...query.subarray(12, at + 4), ...record]);
  }

  start({ name, domain, command, env = {}, dataPath, files, memoryBytes }: Pod): void {
    const number = ++this.#starts;
    const address = `10.1.0.${number}`;
    this.addresses.set(domain, address);
    sh(`ip netns add pod${number}; ip link add name port${number} type veth peer name eth0 netns pod${number}
      ip link set port${number} master lan up; ip -n pod${number} link set lo up
      ip -n pod${number} address add ${address}/24 dev eth0; ip -n pod${number} link set eth0 up`);
    const bundle = join(this.#directory, name);
    const bind = (destination: string, source: string, mode: string) => ({
      destination,
      source,
      options: ['bind', mode],
    });
    mkdirSync(join(bundle, 'data'), { recursive: true });
    chownSync(join(bundle, 'data'), 0, UID);
    sh(`chmod 2775 ${bundle}/data; rm -f ${bundle}/config.json; cd ${bundle}; runc spec`);
    const spec = JSON.parse(readFileSync(join(bundle, 'config.json'), 'utf8'));
    spec.mounts.push(
      { destination: '/tmp', type: 'tmpfs', source: 'tmpfs' },
      bind('/etc/resolv.conf', join(this.#directory, 'resolv.conf'), 'ro'),
      bind(dataPath, join(bundle, 'data'), 'rw'),
    );
    for (const [path, contents] of Object.entries(files)) {
      const source = join(bundle, 'files', path);
      mkdirSync(source, { recursive: true });
      for (const [file, text] of Object.entries(contents)) writeFileSync(join(source, file), text);
      // As the volume of a ConfigMap does, the mount hides the image's own files in this directory.
      spec.mounts.push(bind(path, source, 'ro'));
    }
    const variables = Object.entries({ HOSTNAME: name, ...env }).map((pair) => pair.join('='));
    spec.hostname = name;
    spec.root = { path: this.#image.root, readonly: true };
    const user = { uid: UID, gid: UID };
    spec.process = { user, args: command, env: [...this.#image.env, ...variables], cwd: '/', noNewPrivileges: true };
    spec.linux.namespaces.find(({ type }: { type: string }) => type === 'network').path = `/run/netns/pod${number}`;
    // A relative path is below the cgroup of this process.
    spec.linux.cgroupsPath = `tessera-${process.pid}-${name}`;
    spec.linux.resources.memory = { limit: memoryBytes };
    writeFileSync(join(bundle, 'config.json'), JSON.stringify(spec));
    this.#running.set(name, new Process(['runc', 'run', '--bundle', bundle, name], { logFile: join(bundle, 'log') }));
  }

  /** Runs a command in a container, as `kubectl exec` does. Rejects if it fails. */
  async exec(name: string, ...command: string[]): Promise<void> {
    await new Process(['runc', 'exec', name, ...command]).succeeds();
  }

  /** Fails if the container has exited by itself, as it does at its memory limit. */
  async stop(name: string, signal: 'TERM' | 'KILL'): Promise<void> {
    const { child, finished } = this.#running.get(name) ?? assert.fail(`${name} has not started`);
    this.#running.delete(name);
    assert.equal(child.exitCode, null, this.log(name));
    sh(`runc kill ${name} ${signal}`);
    const { code } = await finished;
    if (signal === 'TERM') assert.equal(code, 0, this.log(name));
  }

  log(name: string): string {
    return `--- ${name}\n${readFileSync(join(this.#directory, name, 'log'), 'utf8').slice(-1500)}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const [name, { finished }] of this.#running) {
      console.log(this.log(name));
      sh(`runc kill ${name} KILL || :`);
      await finished;
    }
    this.#dns.close();
  }
}
