/**
 * A cluster as an operator runs it. PD and the stores are separate processes with their own files and ports, and can be
 * killed, paused and restarted individually. Ports stay the same across restarts.
 */

import { createSocket, type Socket } from 'node:dgram';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import type { TlsMaterial } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { type Finished, Program } from '../integration/program.ts';
import { eventually } from './eventually.ts';

/** Where a member runs. */
export interface Place {
  readonly host: string;
  /** The wrapper command: none, or `ip netns exec NAME`. */
  readonly within: readonly string[];
}

const loopback = ({ within = [] }: ClusterOptions): Place => ({ host: '127.0.0.1', within });

export interface ClusterOptions {
  readonly directory: string;
  readonly stores: number;
  /** The number of PD members. Default: one. */
  readonly pds?: number;
  /** The client port of the first PD member. Default: an unused one. */
  readonly pdPort?: number;
  /** TOML with TiKV's and PD's configuration keys. */
  readonly storeConfig?: string;
  readonly pdConfig?: string;
  /** The locations of the first PD member and then of each store. Default: all on the loopback interface. */
  readonly places?: readonly Place[];
  /** The wrapper command of the members that have no entry in `places`. */
  readonly within?: readonly string[];
  /** What requests need if the configuration enables TLS and users. The token must have the admin role. */
  readonly credentials?: { readonly tls: TlsMaterial; readonly token: string };
  /** Whether stores have a status port. */
  readonly status?: boolean;
  /** Returns the entry point of the release that a member starts with, by the member's name. Default: this checkout. */
  readonly mainOf?: (name: string) => string | undefined;
  /** Further command-line arguments, by the member's name. They override the defaults. */
  readonly argsOf?: (name: string) => readonly string[];
  /** Called when the members have their ports, before any of them starts. */
  readonly beforeStart?: (cluster: Cluster) => void;
}

/** One process of the cluster. */
export class Member {
  readonly name: string;
  readonly place: Place;
  readonly port: number;
  readonly dataDir: string;
  /** The path of the member's log. */
  readonly logFile: string;
  /** Empty if the member has no status port. */
  readonly statusAddress: string;
  /** The entry point for the next start. Undefined means this checkout. */
  main: string | undefined;
  readonly #args: readonly string[];
  #program: Program | undefined;
  #paused = false;

  constructor(name: string, place: Place, port: number, directory: string, args: readonly string[], status = '') {
    this.name = name;
    this.place = place;
    this.port = port;
    this.statusAddress = status;
    this.dataDir = join(directory, name);
    this.logFile = join(directory, `${name}.log`);
    this.#args = [...args, '--data-dir', this.dataDir, '-L', 'info', '--log-file', this.logFile];
  }

  get address(): string {
    return `${this.place.host}:${this.port}`;
  }

  /** The process of the last start. */
  get program(): Program | undefined {
    return this.#program;
  }

  get pid(): number {
    return this.#program?.child.pid ?? -1;
  }

  get running(): boolean {
    return this.#program !== undefined;
  }

  get paused(): boolean {
    return this.#paused;
  }

  /** Resolves when the process reports that it is ready. Rejects with its output if it exits first. */
  async start(): Promise<void> {
    const program = this.launch();
    await program.waitFor(/^ready: /m);
  }

  /** Starts the process without waiting for it. */
  launch(): Program {
    const program = new Program(this.#args, this.place.within, this.main);
    this.#program = program;
    return program;
  }

  /** Stops the process, by default with SIGKILL. */
  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<Finished | undefined> {
    const program = this.#program;
    if (program === undefined) return undefined;
    if (this.#paused && signal !== 'SIGKILL') this.resume();
    const finished = await program.stop(signal);
    this.#program = undefined;
    this.#paused = false;
    return finished;
  }

  pause(): void {
    this.#program?.child.kill('SIGSTOP');
    this.#paused = true;
  }

  resume(): void {
    this.#program?.child.kill('SIGCONT');
    this.#paused = false;
  }
}

/** The fields of PD's region response that tests use. */
export interface RegionView {
  readonly id: number;
  readonly start_key?: string;
  readonly leader?: { readonly id?: number; readonly store_id?: number };
  readonly peers?: readonly { readonly id: number; readonly store_id: number; readonly role_name?: string }[];
  readonly pending_peers?: readonly unknown[];
  readonly down_peers?: readonly unknown[];
}

export class Cluster {
  /** Members of the placement driver. */
  readonly pds: readonly Member[];
  readonly stores: Member[] = [];
  readonly #options: ClusterOptions;

  private constructor(pds: readonly Member[], options: ClusterOptions) {
    this.pds = pds;
    this.#options = options;
  }

  /** The first PD member that is running, or else the first member. */
  get pd(): Member {
    return (this.pds.find((member) => member.running && !member.paused) ?? this.pds[0]) as Member;
  }

  /** The endpoints of all PD members. */
  get pdEndpoints(): string[] {
    return this.pds.map(({ address }) => address);
  }

  /**
   * Starts all members and waits until every store serves. Regions get their replicas later; see {@link replicated}.
   */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const { directory } = options;
    mkdirSync(directory, { recursive: true });
    const cluster = new Cluster(await placementDriver(options), options);
    for (let i = 1; i <= options.stores; i++) await cluster.newStore();
    options.beforeStart?.(cluster);
    try {
      // The first members of a cluster wait for each other.
      await Promise.all(cluster.pds.map((pd) => pd.start()));
      for (const store of cluster.stores) await store.start();
    } catch (error) {
      await cluster.stop('SIGKILL');
      throw error;
    }
    return cluster;
  }

  /** Adds a store with an empty directory. The caller must start it. */
  async newStore(): Promise<Member> {
    const { directory, places, storeConfig, status } = this.#options;
    const i = this.stores.length + 1;
    const place = places?.[i] ?? loopback(this.#options);
    const port = await unusedPort();
    const statusAddress = status === true ? `${place.host}:${await unusedPort()}` : '';
    const args = [
      ...[
        'store',
        '--pd',
        this.pdEndpoints.join(','),
        '--addr',
        `${place.host}:${port}`,
        '--status-addr',
        statusAddress,
      ],
      '--labels',
      `host=h${i}`,
      ...configured(directory, `store${i}`, storeConfig),
      ...(this.#options.argsOf?.(`store${i}`) ?? []),
    ];
    const store = new Member(`store${i}`, place, port, directory, args, statusAddress);
    store.main = this.#options.mainOf?.(store.name);
    this.stores.push(store);
    return store;
  }

  get members(): readonly Member[] {
    return [...this.pds, ...this.stores];
  }

  /** Sends an HTTP request to a server, with the cluster's credentials if it has any. Those support only a string body. */
  async fetch(address: string, path: string, init: RequestInit = {}): Promise<Response> {
    const { credentials } = this.#options;
    if (credentials === undefined) return await fetch(`http://${address}${path}`, init);
    const { status, body } = await createNodeEnv({ log: silentLogger }).network.request(`https://${address}${path}`, {
      method: init.method ?? 'GET',
      headers: { authorization: `Bearer ${credentials.token}` },
      tls: { material: () => credentials.tls },
      ...(typeof init.body === 'string' && { body: init.body }),
    });
    return new Response(Buffer.from(body), { status });
  }

  /** Sends a request to PD's HTTP API. */
  async ask(path: string, init: RequestInit = {}): Promise<unknown> {
    const signal = init.signal ?? AbortSignal.timeout(3000);
    const response = await this.fetch(this.pd.address, `/pd/api/v1/${path}`, { ...init, signal });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return response.json();
  }

  async regions(): Promise<readonly RegionView[]> {
    const answer = (await this.ask('regions')) as { readonly regions?: readonly RegionView[] };
    return answer.regions ?? [];
  }

  /** Returns the store's ID in PD. */
  async idOf(member: Member): Promise<number> {
    const answer = (await this.ask('stores')) as {
      readonly stores: readonly { readonly store: { readonly id: number; readonly address: string } }[];
    };
    const found = answer.stores.find(({ store }) => store.address === member.address);
    if (found === undefined) throw new Error(`PD does not know ${member.name}`);
    return found.store.id;
  }

  /** Makes the store lead every region, and disables the balancing of leaders and of hot regions. */
  async lead(member: Member, timeoutMs: number): Promise<void> {
    const id = await this.idOf(member);
    await this.ask('config', { method: 'POST', body: '{"leader-schedule-limit":0,"hot-region-schedule-limit":0}' });
    await until(`${member.name} leads every region`, timeoutMs, async () => {
      const { program } = member;
      if (program?.child.exitCode != null) throw new Error(`${member.name} ended: ${(await program.finished).err}`);
      const others = (await this.regions()).filter((region) => region.leader?.store_id !== id);
      for (const { id: regionId } of others) {
        const operator = { name: 'transfer-leader', region_id: regionId, to_store_id: id };
        await this.ask('operators', { method: 'POST', body: JSON.stringify(operator) });
      }
      return others.length === 0;
    });
  }

  /** Waits until every region has a leader and `replicas` voters that PD considers healthy. */
  async replicated(replicas: number, timeoutMs: number): Promise<void> {
    let last = '';
    const what = (): string => `every region has ${replicas} replicas, which this one lacks: ${last}`;
    await until(what, timeoutMs, async () => {
      const regions = await this.regions();
      last = JSON.stringify(regions.find((region) => !isWell(region, replicas)));
      return regions.length > 0 && last === undefined;
    });
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await Promise.all(this.stores.map((store) => store.stop(signal)));
    await Promise.all(this.pds.map((pd) => pd.stop(signal)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop('SIGKILL');
  }
}

async function placementDriver(options: ClusterOptions): Promise<Member[]> {
  const { directory, places, pdConfig, mainOf } = options;
  const scheme = options.credentials === undefined ? 'http' : 'https';
  const place = places?.[0] ?? loopback(options);
  const count = options.pds ?? 1;
  const ports = [];
  for (let i = 0; i < count; i++)
    ports.push({ client: (i === 0 && options.pdPort) || (await unusedPort()), peer: await unusedPort() });
  const nameOf = (i: number): string => (count === 1 ? 'pd' : `pd${i + 1}`);
  const initial = ports.map(({ peer }, i) => `${nameOf(i)}=${scheme}://${place.host}:${peer}`).join(',');
  return ports.map(({ client, peer }, i) => {
    const urls = [
      '--client-urls',
      `${scheme}://${place.host}:${client}`,
      '--peer-urls',
      `${scheme}://${place.host}:${peer}`,
    ];
    const others = count === 1 ? [] : ['--name', nameOf(i), '--initial-cluster', initial];
    const args = ['pd', ...urls, ...others, ...configured(directory, nameOf(i), pdConfig)];
    args.push(...(options.argsOf?.(nameOf(i)) ?? []));
    const member = new Member(nameOf(i), place, client, directory, args);
    member.main = mainOf?.(member.name);
    return member;
  });
}

function configured(directory: string, name: string, text: string | undefined): string[] {
  if (text === undefined) return [];
  const file = join(directory, `${name}.toml`);
  writeFileSync(file, text);
  return ['--config', file];
}

function isWell(region: RegionView, replicas: number): boolean {
  const voters = region.peers?.filter((peer) => (peer.role_name ?? 'Voter') === 'Voter').length ?? 0;
  const ill = (region.pending_peers?.length ?? 0) + (region.down_peers?.length ?? 0);
  return voters === replicas && ill === 0 && (region.leader?.store_id ?? 0) > 0;
}

/** {@link eventually}, with a description first. */
export async function until(
  what: string | (() => string),
  timeoutMs: number,
  isTrue: () => Promise<boolean>,
  pauseMs = 100,
): Promise<void> {
  await eventually(isTrue, { what, timeoutMs, pauseMs });
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** These ports are below the kernel's ephemeral range, so no outgoing connection takes one while its owner is down. */
const [PORT_MIN = 0, PORT_MAX = 0] = (process.env['TEST_PORTS'] ?? '21000-32000').split('-').map(Number);
/** The latest reservations of this process. */
const reservations: Socket[] = [];
const RESERVATIONS_MAX = Math.min(500, (PORT_MAX - PORT_MIN) / 10);

/** Returns a TCP port that no other test chooses, even while its server has not started yet or is restarting. */
export async function unusedPort(): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const port = PORT_MIN + Math.floor(Math.random() * (PORT_MAX - PORT_MIN));
    if ((await reserve(port)) && (await isFree(port))) return port;
  }
  throw new Error(`no free port between ${PORT_MIN} and ${PORT_MAX}`);
}

/** The UDP port with the same number is a lock among processes, which the kernel releases when its owner exits. */
function reserve(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4').unref();
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind(port, '127.0.0.1', () => {
      if (reservations.push(socket) > RESERVATIONS_MAX) reservations.shift()?.close();
      resolve(true);
    });
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });
}
