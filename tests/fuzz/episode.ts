/**
 * One run of the fuzzer: a new cluster, a sequence of generated requests, and a restart. After each request it checks
 * that the servers are up, that memory is within its budget, and that ordinary requests succeed. The event loop checks
 * the CPU time of each iteration.
 */
import { getHeapStatistics } from 'node:v8';
import { describeError, fromUtf8, Prng } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { Status } from '@tessera/grpc';
import type { MessageType } from '@tessera/proto';
import { PD } from '@tessera/proto/pdpb';
import { Peer } from '@tessera/proto/pdpeer';
import { Tikv } from '@tessera/proto/tikvpb';
import { loadPushDown } from '@tessera/store';
import { FuzzCluster, PD_PEER_PORT, PD_PORT, PD_PORT_STEP, STATUS_PORT, STORE_PORT } from './cluster.ts';
import { EventLoop, Finding } from './event-loop.ts';
import { HttpGenerator } from './http-requests.ts';
import { isolateFromNetwork } from './isolation.ts';
import { MessageGenerator } from './messages.ts';
import { PeerRequests } from './pd-peers.ts';
import { tableRows } from './plans.ts';
import { type GrpcTarget, type HttpTarget, isPeerTarget, TARGETS, type Target } from './targets.ts';
import { STORAGE_PATH, sstFiles, templates, Uploads } from './templates.ts';

export interface EpisodeOptions {
  readonly seed: number;
  /** The targets to call, in this order. Default: a random sequence over a few related targets. */
  readonly sequence?: readonly Target[];
  /** Restricts the random sequence to the targets whose server and name match this regular expression. */
  readonly only?: string;
  readonly iterationMsMax: number;
  /** The maximum number of copies of a field in an amplified request. */
  readonly repeatsMax: number;
  /** Amplifies a third of the requests instead of one in a hundred. */
  readonly isLarge?: boolean;
  /** Called before each request is sent, and with its outcome. */
  readonly trace?: (line: string) => void;
}

export interface EpisodeReport {
  readonly requests: number;
  /** Requests that ended with gRPC status OK or an HTTP status below 400. */
  readonly accepted: number;
  readonly longestIterationMs: number;
  readonly contained: readonly string[];
}

const REQUESTS = 150;
const SPLIT_KEYS_MAX = 100;
/** Growth of the heap and of buffers that an episode may cause. No generated request is larger than a few MiB. */
const MEMORY_BYTES_MAX = 1024 * 1024 * 1024;
/** How long a call may stay open, in virtual time, before the fuzzer cancels it. Streams and lock waits do that. */
const CALL_MS = 500;

const BYTES: MessageType<Uint8Array, Uint8Array> = {
  typeName: 'bytes',
  read: (reader) => reader.buffer,
  decode: (bytes) => bytes,
  write: (message, writer) => writer.raw(message),
  encode: (message) => message,
};

function memoryBytes(): number {
  const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
  return heap + buffers;
}

function randomSequence(random: Prng, only = ''): Target[] {
  const some = (targets: readonly Target[], count: number) => Array.from({ length: count }, () => random.pick(targets));
  if (only !== '') {
    const matching = TARGETS.filter(({ server, name }) => new RegExp(only).test(`${server} ${name}`));
    if (matching.length === 0) throw new Error(`no method or route matches ${only}`);
    return some(some(matching, 30), REQUESTS);
  }
  const groups = [...Map.groupBy(TARGETS, ({ group }) => group).values()];
  const grpc = groups.filter(([first]) => first?.kind === 'grpc');
  const data = TARGETS.filter(({ group }) => group === 'store tikvpb false');
  const main = random.pick([data, data, random.pick(grpc), random.pick(grpc), random.pick(groups)]);
  const chosen = [...some(main, random.pick([3, 8, 20])), ...some(random.pick([data, TARGETS]), random.int(0, 4))];
  return some(chosen, REQUESTS);
}

class Episode {
  readonly #options: EpisodeOptions;
  readonly #random: Prng;
  readonly #loop: EventLoop;
  readonly #cluster: FuzzCluster;
  readonly #sequence: readonly Target[];
  /** Whether all requests go to PD's peer port. No such request may keep PD from serving. */
  readonly #isPeersOnly: boolean;
  #isDisrupted = false;
  #accepted = 0;
  /** The request that is in flight or was sent last. */
  current = 'the start of the cluster';

  constructor(options: EpisodeOptions, loop: EventLoop) {
    const random = new Prng(options.seed);
    this.#options = options;
    this.#random = random;
    this.#loop = loop;
    const api = random.pick(['V1', 'V1', 'V1', 'V1', 'V2', 'V1ttl'] as const);
    const shape = { api, stores: random.pick([1, 1, 1, 3]), hasUsers: random.chance(0.15) };
    this.#sequence = options.sequence ?? randomSequence(random, options.only);
    this.#isPeersOnly = this.#sequence.every(isPeerTarget);
    this.#cluster = new FuzzCluster(loop, { ...shape, pdMembers: this.#isPeersOnly ? 3 : 1 }, random);
  }

  async run(): Promise<EpisodeReport> {
    const loop = this.#loop;
    const cluster = this.#cluster;
    const sequence = this.#sequence;
    const baseBytes = memoryBytes();
    this.#options.trace?.(`cluster ${JSON.stringify(cluster.shape)}`);
    const uploads = await this.#prepare();
    const generator = new MessageGenerator(this.#random, cluster, templates(uploads));
    for (const [i, target] of sequence.entries()) {
      this.current = `request ${i}, ${target.server} ${target.name}`;
      await this.#request(target, generator, uploads);
      await this.#check();
      if (memoryBytes() - baseBytes > MEMORY_BYTES_MAX) globalThis.gc?.();
      const grownBytes = memoryBytes() - baseBytes;
      if (grownBytes > MEMORY_BYTES_MAX) throw new Finding(`memory grew by ${Math.round(grownBytes / 2 ** 20)} MiB`);
    }
    // Heartbeats, schedulers and GC now work on the state that the requests have left.
    this.current = 'the background work after the last request';
    await loop.until(() => false, 15_000);
    await this.#check();
    this.current = 'the restart after the last request';
    await loop.run('stopping the cluster', cluster.stop(), 600_000);
    await this.#restart();
    await loop.run('stopping the cluster', cluster.stop(), 600_000);
    const { longestIterationMs } = loop;
    return { requests: sequence.length, accepted: this.#accepted, longestIterationMs, contained: cluster.contained };
  }

  async #restart(): Promise<void> {
    // An administrator can keep a store from starting, for example by removing it from the cluster.
    const started = this.#cluster.start();
    const mayFail = this.#isDisrupted && !this.#isPeersOnly;
    let isUp = false;
    const outcome = started.then(
      () => {
        isUp = true;
      },
      (error) => {
        if (!mayFail || !/^(StoreError|PdError)$/.test(error.name)) throw error;
      },
    );
    await this.#loop.run('the restart', outcome, 300_000);
    if (isUp) await this.#check();
  }

  async #prepare(): Promise<Uploads> {
    const loop = this.#loop;
    const cluster = this.#cluster;
    const { shape } = cluster;
    await loadPushDown();
    await loop.run('starting the cluster', cluster.start());
    if (shape.hasUsers) {
      await loop.runFrozen(cluster.addUser());
      await loop.until(() => false, 3000);
      // The first use of a token is verified on a real thread.
      const first = async (port: number): Promise<void> => {
        const client = cluster.client(port, { token: cluster.userToken });
        await (port === PD_PORT ? client.unary(PD.GetMembers, {}) : client.unary(Tikv.GetHealthFeedback, {}));
      };
      const ports = [PD_PORT, ...Array.from({ length: shape.stores }, (_, i) => STORE_PORT + i)];
      for (const port of ports) await loop.runFrozen(first(port));
    }
    const files = await loop.run('building SST files', sstFiles(cluster, this.#random));
    const fill = async (): Promise<void> => {
      for (const env of cluster.envs) {
        await env.disk.makeDirectory(STORAGE_PATH);
        for (const [i, { bytes }] of files.entries()) await cluster.writeFile(env, `${STORAGE_PATH}/${i}.sst`, bytes);
      }
      if (shape.api !== 'V1ttl') for (const [key, value] of tableRows(cluster)) await cluster.commit(key, value);
      if (this.#random.chance(0.3)) {
        const key = cluster.key('txn', 'm');
        await cluster.send(encodeBytes(key), (to, context) =>
          to.unary(Tikv.SplitRegion, { context, splitKeys: [key] }),
        );
      }
    };
    await loop.run('filling the cluster', fill(), 120_000);
    // PD needs heartbeats to learn of the regions and to add their replicas.
    await loop.until(() => false, shape.stores > 1 ? 20_000 : 2000);
    await this.#check();
    return new Uploads(files);
  }

  async #check(): Promise<void> {
    const cluster = this.#cluster;
    const probe = async (): Promise<void> => {
      if (this.#isPeersOnly) await cluster.probePd();
      await (this.#isDisrupted ? cluster.probeLiveness() : cluster.probe());
      const refreshed = Promise.all([cluster.refresh(), cluster.timestamp()]);
      await (this.#isDisrupted ? refreshed.catch(() => undefined) : refreshed);
    };
    try {
      await this.#loop.run('an ordinary request', probe(), 600_000);
    } finally {
      cluster.checkRunning();
    }
  }

  async #request(target: Target, generator: MessageGenerator, uploads: Uploads): Promise<void> {
    const random = this.#random;
    const { repeatsMax, isLarge = false, trace } = this.#options;
    this.#isDisrupted ||= target.isPrivileged;
    generator.wildness = random.pick([0, 0, 0.02, 0.1, 0.3]);
    generator.repeatsMax = random.chance(isLarge ? 0.3 : 0.01) ? Math.ceil(repeatsMax / random.pick([1, 1, 10])) : 0;
    // Each split key creates a region, and thousands of regions would make the rest of the episode slow.
    if (/split/i.test(target.name)) generator.repeatsMax = Math.min(generator.repeatsMax, SPLIT_KEYS_MAX);
    generator.aim(target.name.includes('/Raw') ? 'raw' : 'txn', target.name.includes('/Coprocessor') ? 't' : 'k');
    const [isAccepted, outcome] = await (target.kind === 'grpc'
      ? this.#call(target, generator, uploads)
      : this.#http(target, generator));
    if (isAccepted) this.#accepted++;
    trace?.(`  -> ${outcome.slice(0, 200)}`);
  }

  get #token(): string | undefined {
    const { userToken, adminToken } = this.#cluster;
    return this.#isDisrupted ? adminToken : userToken;
  }

  /** Returns the messages of a call, and the port to send them to. */
  async #generate(target: GrpcTarget, generator: MessageGenerator, uploads: Uploads): Promise<[Uint8Array[], number]> {
    const random = this.#random;
    const cluster = this.#cluster;
    if (isPeerTarget(target)) {
      const port = PD_PEER_PORT + random.int(0, cluster.shape.pdMembers) * PD_PORT_STEP;
      const receiver = await this.#loop.run('a Members request', cluster.client(port).unary(Peer.Members, {}));
      return [new PeerRequests(generator, receiver).messages(target.name), port];
    }
    if (/Tikv.(Raft|BatchRaft|Snapshot)$/.test(target.name)) {
      generator.raftLog = await this.#loop.run('a debug request', cluster.raftLog(generator.regionIndex));
    }
    const count = target.isClientStream ? random.int(1, 4) : 1;
    const generated = target.name.endsWith('/Upload')
      ? uploads.messages(generator)
      : Array.from({ length: count }, (_, i) => {
          generator.messageIndex = i;
          return generator.message(target.request);
        });
    const messages = generated.map((bytes) => (random.chance(0.03) ? generator.corrupt(bytes) : bytes));
    const port =
      target.server === 'pd' ? PD_PORT : cluster.portOf(cluster.regions[generator.regionIndex]?.leader?.storeId);
    return [messages, port];
  }

  async #call(target: GrpcTarget, generator: MessageGenerator, uploads: Uploads): Promise<[boolean, string]> {
    const random = this.#random;
    const cluster = this.#cluster;
    const [messages, port] = await this.#generate(target, generator, uploads);
    this.#options.trace?.(`${this.current}: ${messages.map((bytes) => shown(target, bytes)).join(' ')}`);
    const client = cluster.client(port, { token: this.#token, gzip: random.chance(0.05) });
    const method = { path: target.name, clientStreaming: true, serverStreaming: true, request: BYTES, response: BYTES };
    let response = '';
    let outcome: [boolean, string] | undefined;
    const stream = client.stream(method, {
      message: (bytes) => {
        response = fromUtf8(bytes.subarray(0, 200)).replace(/[^ -~]+/g, ' ');
      },
      end: (error) => {
        const isOk = error === undefined || error.status === Status.CANCELLED;
        outcome = [isOk, `${error === undefined ? 'OK' : describeError(error)} ${response}`];
      },
    });
    for (const bytes of messages) stream.send(bytes);
    if (random.chance(0.95)) stream.halfClose();
    await this.#loop.until(() => outcome !== undefined, random.chance(0.05) ? 0 : CALL_MS);
    stream.cancel();
    // A range deletion can outlive its call. It must finish before the probe writes a key in its range.
    if (/DeleteRange|BatchCommands/.test(target.name)) await this.#loop.until(() => false, 1000);
    return outcome ?? [true, 'cancelled'];
  }

  async #http({ server, method, path }: HttpTarget, generator: MessageGenerator): Promise<[boolean, string]> {
    const requests = new HttpGenerator(generator, path, server === 'pd');
    const url = `http://127.0.0.1:${server === 'pd' ? PD_PORT : STATUS_PORT}${requests.target()}`;
    const headers = { 'content-type': 'application/json', authorization: `Bearer ${this.#token}` };
    const send = async (verb: string, body: string): Promise<{ status: number; text: string }> => {
      let result = { status: 0, text: 'no response' };
      let failure: unknown;
      this.#loop.defer(() => {
        this.#cluster.network.request(url, { method: verb, headers, body }).then(
          (response) => {
            result = { status: response.status, text: fromUtf8(response.body) };
          },
          (error) => {
            failure = error;
          },
        );
      });
      await this.#loop.until(() => result.status !== 0 || failure !== undefined, CALL_MS);
      if (failure !== undefined) throw failure;
      return result;
    };
    let body = '';
    if (method !== 'GET') {
      const example = await send('GET', '');
      body = requests.body(example.status === 200 && /^[[{]/.test(example.text) ? JSON.parse(example.text) : undefined);
    }
    this.#options.trace?.(`${this.current}: ${url.slice(0, 300)} ${body.length} bytes ${body.slice(0, 1000)}`);
    const { status, text } = await send(method, body);
    return [status < 400, `${status} ${text.replace(/\s+/g, ' ')}`];
  }
}

function shown({ request }: GrpcTarget, bytes: Uint8Array): string {
  let text = Buffer.from(bytes.subarray(0, 500)).toString('hex');
  try {
    if (bytes.length < 100_000) text = JSON.stringify(request.decode(bytes));
  } catch {
    // A corrupt message is shown in hex.
  }
  return `${bytes.length} bytes ${text.slice(0, 1500)}`;
}

/** Rejects with a {@link Finding} that names the request at which an invariant was violated. */
export async function runEpisode(options: EpisodeOptions): Promise<EpisodeReport> {
  isolateFromNetwork();
  using loop = new EventLoop(options.iterationMsMax);
  const episode = new Episode(options, loop);
  try {
    return await episode.run();
  } catch (error) {
    const cause = error instanceof Finding ? error.cause : error;
    const stack = cause instanceof Error ? `\n${cause.stack}` : '';
    throw new Finding(`seed ${options.seed}, at ${episode.current}: ${describeError(error)}${stack}`);
  }
}
