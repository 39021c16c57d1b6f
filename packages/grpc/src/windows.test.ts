/**
 * Checks that every byte is sent as soon as the peer's windows and the socket allow, and that no single step sends too
 * much. Messages, windows, scheduling and frame order are random, for both a server and a client. The peer tracks the
 * windows independently (testing/window-accounts.ts).
 */
import assert from 'node:assert/strict';
import test from 'node:test';
import { concatBytes } from '@tessera/base';
import type { Network, Socket } from '@tessera/env';
import { countedTasks, createMemoryEnv } from '@tessera/env/memory';
import * as fc from 'fast-check';
import { GrpcClient } from './client.ts';
import { Flag, PREFACE } from './http2.ts';
import { BYTES, TEST } from './testing/bytes-service.ts';
import { dataFrame, message, RawPeer, settingsFrame } from './testing/raw-peer.ts';
import { ServerFixture } from './testing/server-fixture.ts';
import { WindowAccounts } from './testing/window-accounts.ts';
import type { ServerCall } from './types.ts';

/** One stream of messages from our side. */
interface Talk {
  readonly id: number;
  send(body: Uint8Array): void;
  end(): void;
}

/** Our side of the connection under test. */
interface Side {
  readonly peer: RawPeer;
  readonly usedBytes: number;
  /** A unary call whose large message is `body`: sent in the read event of its request if there is one, or after it. */
  unary(body: Uint8Array, inReadEvent: boolean): number;
  open(): Talk;
  runDeferred(): void;
}

class ServerSide implements Side {
  readonly #fixture = new ServerFixture();
  readonly peer: RawPeer;
  #nextId = 1;
  #calls: ServerCall[] = [];
  #answerAtOnce: Uint8Array | undefined;

  constructor() {
    const { server } = this.#fixture;
    server.unary(TEST.unary, (call) => {
      this.#calls.push(call);
      if (this.#answerAtOnce !== undefined) call.reply(BYTES, this.#answerAtOnce);
    });
    server.stream(TEST.both, (call) => {
      this.#calls.push(call);
      return { message: () => {}, halfClosed: () => {} };
    });
    this.peer = this.#fixture.connect();
  }

  get usedBytes(): number {
    return this.#fixture.server.memory.usedBytes;
  }

  #request(path: string): ServerCall {
    const id = this.#nextId;
    this.#nextId += 2;
    this.peer.send(this.peer.request(id, path), dataFrame(id, message(Uint8Array.of(1)), Flag.END_STREAM));
    return this.#calls.at(-1) as ServerCall;
  }

  unary(body: Uint8Array, inReadEvent: boolean): number {
    this.#answerAtOnce = inReadEvent ? body : undefined;
    const call = this.#request(TEST.unary.path);
    if (!inReadEvent) call.reply(BYTES, body);
    return this.#nextId - 2;
  }

  open(): Talk {
    const call = this.#request(TEST.both.path);
    return { id: this.#nextId - 2, send: (body) => call.send(BYTES, body), end: () => call.finish() };
  }

  runDeferred(): void {
    this.#fixture.runDeferred();
  }
}

class ClientSide implements Side {
  readonly peer = new RawPeer();
  readonly #client: GrpcClient;
  #deferred: (() => void)[] = [];
  #nextId = 1;

  private constructor() {
    const network = { connect: async (): Promise<Socket> => this.peer.socket } as unknown as Network;
    const tasks = countedTasks((task) => void this.#deferred.push(task));
    this.#client = new GrpcClient({ ...createMemoryEnv({ tasks }), network, host: 'h', port: 1 });
  }

  static async connect(): Promise<ClientSide> {
    const side = new ClientSide();
    await side.#client.connect();
    const { peer } = side;
    peer.send(settingsFrame());
    // What follows the preface is frames.
    peer.socket.writes[0] = (peer.socket.writes[0] as Uint8Array).slice(PREFACE.length);
    peer.take();
    side.runDeferred();
    return side;
  }

  get usedBytes(): number {
    return this.#client.memory.usedBytes;
  }

  #id(): number {
    this.#nextId += 2;
    return this.#nextId - 2;
  }

  unary(body: Uint8Array): number {
    this.#client.call(TEST.unary, body, {}, () => {});
    return this.#id();
  }

  open(): Talk {
    const stream = this.#client.stream(TEST.both, { message: () => {}, end: () => {} });
    return { id: this.#id(), send: (body) => stream.send(body), end: () => stream.halfClose() };
  }

  runDeferred(): void {
    while (this.#deferred.length > 0) for (const task of this.#deferred.splice(0)) task();
  }
}

type Step =
  | { readonly kind: 'unary'; readonly size: number; readonly inReadEvent: boolean }
  | { readonly kind: 'send'; readonly at: number; readonly size: number }
  | { readonly kind: 'grant'; readonly at: number; readonly count: number }
  | { readonly kind: 'initial'; readonly bytes: number }
  | { readonly kind: 'open' | 'end' | 'turn' | 'stick' | 'release'; readonly at: number };

const size = fc.oneof(
  fc.integer({ min: 0, max: 100 }),
  fc.integer({ min: 16_000, max: 70_000 }),
  fc.integer({ min: 200_000, max: 1_500_000 }),
);
const at = fc.nat({ max: 20 });
const steps = fc.array(
  fc.oneof<fc.Arbitrary<Step>[]>(
    fc.record({ kind: fc.constant('unary' as const), size, inReadEvent: fc.boolean() }),
    fc.record({ kind: fc.constant('send' as const), at, size }),
    fc.record({ kind: fc.constant('grant' as const), at, count: fc.integer({ min: 1, max: 2_000_000 }) }),
    fc.record({ kind: fc.constant('initial' as const), bytes: fc.integer({ min: 0, max: 300_000 }) }),
    fc.record({ kind: fc.constantFrom('open', 'end', 'turn', 'turn', 'stick', 'release'), at }),
  ),
  { minLength: 3, maxLength: 40 },
);

class Run {
  readonly #side: Side;
  readonly #accounts: WindowAccounts;
  readonly #talks: Talk[] = [];

  constructor(side: Side) {
    this.#side = side;
    this.#accounts = new WindowAccounts(side.peer);
  }

  step(step: Step, seed: number): void {
    const { peer } = this.#side;
    switch (step.kind) {
      case 'unary':
        this.#unary(bytesOf(step.size, seed), step.inReadEvent);
        return;
      case 'open':
        this.#open();
        return;
      case 'send':
        this.#send(this.#talks[step.at % this.#talks.length], bytesOf(step.size, seed));
        return;
      case 'end':
        this.#end(this.#talks.splice(step.at % Math.max(1, this.#talks.length), 1)[0]);
        return;
      case 'grant': {
        const { ids } = this.#accounts;
        peer.send(this.#accounts.grant(step.at % 2 === 0 ? 0 : (ids[step.at % ids.length] ?? 0), step.count));
        break;
      }
      case 'initial':
        peer.send(this.#accounts.initialWindow(step.bytes));
        break;
      case 'turn':
        this.#side.runDeferred();
        break;
      case 'stick':
        peer.socket.stuck = true;
        return;
      case 'release':
        peer.socket.release();
        break;
    }
    // This is the end of a read event or of an event-loop iteration.
    if (peer.socket.stuck) this.#accounts.read();
    else this.#checkNothingWaits();
  }

  /** Data beyond one step's quota must be sent in the following iterations without further input. */
  #checkNothingWaits(): void {
    const accounts = this.#accounts;
    accounts.read();
    for (let before = Number.POSITIVE_INFINITY; accounts.unsentBytes < before;) {
      before = accounts.unsentBytes;
      this.#side.runDeferred();
      accounts.read();
    }
    accounts.checkNothingWaits();
  }

  #unary(body: Uint8Array, inReadEvent: boolean): void {
    const id = this.#side.unary(body, inReadEvent);
    this.#accounts.open(id);
    this.#accounts.give(id, body);
    this.#accounts.end(id);
  }

  #open(): void {
    const talk = this.#side.open();
    this.#talks.push(talk);
    this.#accounts.open(talk.id);
  }

  #send(talk: Talk | undefined, body: Uint8Array): void {
    if (talk === undefined) return;
    talk.send(body);
    this.#accounts.give(talk.id, body);
  }

  #end(talk: Talk | undefined): void {
    if (talk === undefined) return;
    talk.end();
    this.#accounts.end(talk.id);
  }

  /** Grants all missing window, and checks that all data arrives and all memory is released. */
  finish(): void {
    const { peer } = this.#side;
    for (const talk of this.#talks) this.#end(talk);
    peer.socket.release();
    this.#side.runDeferred();
    this.#accounts.read();
    peer.send(...this.#accounts.grantAll());
    this.#checkNothingWaits();
    this.#accounts.checkAllCame();
    assert.equal(this.#side.usedBytes, 0);
  }
}

function bytesOf(length: number, seed: number): Uint8Array {
  return Buffer.alloc(length, concatBytes(Uint8Array.of(seed), Buffer.from('neither zero nor aligned')));
}

function run(side: Side, plan: readonly Step[]): void {
  const one = new Run(side);
  for (const [seed, step] of plan.entries()) one.step(step, seed);
  one.finish();
}

test('windows: a server sends all that the windows allow in every iteration', async () => {
  await fc.assert(
    fc.property(steps, (plan) => run(new ServerSide(), plan)),
    { seed: 1, numRuns: 100 },
  );
});

test('windows: a client sends all that the windows allow in every iteration', async () => {
  await fc.assert(
    fc.property(steps, async (plan) => run(await ClientSide.connect(), plan)),
    { seed: 1, numRuns: 100 },
  );
});
