/**
 * Serves the commands of a client in the same process, without gRPC. A direct call runs through the same `serve` as a
 * decoded request, so admission, region checks, latches, Raft and metrics are the same. A read whose data is in memory
 * completes before `call` returns.
 *
 * HOT: one reply object and one converted message in each direction per call.
 */

import { concatBytes, isLargeRequest } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import { Reservation } from '@tessera/env';
import {
  type DirectReceiver,
  type DirectScan,
  type DirectStore,
  GrpcError,
  requestBytesMax,
  requestCost,
  Status,
  type WriteMemory,
} from '@tessera/grpc';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { schedulerIsBusy } from '@tessera/storage';
import type { Command, ContextRequest } from './command.ts';
import { CommandReply } from './command-reply.ts';
import { type CommandKind, failure } from './denial.ts';
import { type MessageClass, MessageConverter } from './direct-messages.ts';
import { RAW_BATCH_COMMANDS, RAW_COMMANDS } from './raw-commands.ts';
import { serve } from './serve.ts';
import type { ServiceContext } from './service-context.ts';
import { TXN_BATCH_COMMANDS, TXN_COMMANDS } from './txn-commands.ts';

/** The same limit as on a BatchCommands stream. */
const IN_FLIGHT_MAX = 65_536; // DRAWN: 8
/** Longer than any key that can be stored. A request with such keys may exceed its budget. */
const KEY_BYTES_MAX = 1024 * 1024;
/** Immediate reads are declined when the application has received this much in one event-loop iteration. */
const DELIVERED_BYTES_MAX = 4 * 1024 * 1024; // DRAWN: 500

interface Route {
  readonly command: Command;
  /** The command's name in BatchCommands, if it has one. */
  readonly kind: CommandKind | undefined;
  readonly converter: MessageConverter;
}

/**
 * The calls in flight, and the memory of their results. All reads of one event-loop iteration may complete before the
 * application has processed the first, so their results count as unread responses until the iteration ends.
 */
class Calls {
  inFlight = 0;
  readonly #context: ServiceContext;
  readonly #delivered: Reservation;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#delivered = new Reservation(context.memory.responses);
  }

  get deliveredBytes(): number {
    return this.#delivered.bytes;
  }

  deliver(bytes: number): void {
    if (!isLargeRequest(bytes)) return;
    if (this.#delivered.bytes === 0) this.#context.tasks.defer(this.#endIteration);
    this.#delivered.resize(this.#delivered.bytes + bytes);
  }

  readonly #endIteration = (): void => this.#delivered.release();
}

export class DirectService implements DirectStore {
  readonly entryBytesMax: number;
  readonly writeMemory: WriteMemory;
  readonly #context: ServiceContext;
  readonly #routes = new Map<object, Route>();
  readonly #calls: Calls;
  /** The calls that wait for the memory of their requests. */
  readonly #waiting = new Map<Reservation, DirectReceiver>();
  readonly #converter = new MessageConverter();
  #isStopped = false;

  constructor(context: ServiceContext, entryBytesMax: number, writeMemory: WriteMemory) {
    this.#context = context;
    this.#calls = new Calls(context);
    this.writeMemory = writeMemory;
    this.entryBytesMax = entryBytesMax;
    const batched = Object.entries({ ...RAW_BATCH_COMMANDS, ...TXN_BATCH_COMMANDS });
    for (const command of [...RAW_COMMANDS, ...TXN_COMMANDS]) {
      const kind = batched.find(([, { method }]) => method === command.method)?.[0] as CommandKind | undefined;
      this.#routes.set(command.method, { command, kind, converter: this.#converter });
    }
    context.streams.add(this);
  }

  /** Called when the store is stopping. */
  stop(): void {
    this.#isStopped = true;
    for (const [memory, receiver] of this.#waiting) {
      memory.release();
      receiver.waits(undefined);
      receiver.failed(new GrpcError(Status.UNAVAILABLE, STORE_IS_STOPPING.text, { unprocessed: true }));
    }
    this.#waiting.clear();
  }

  /**
   * Starts a command. The caller must never modify the request's bytes afterwards. Returns false, without running
   * anything, if the call must be made through gRPC, which authorizes requests and rejects those that exceed a limit.
   */
  call(method: object, init: object, receiver: DirectReceiver, sizeBytes: number): boolean {
    const context = this.#context;
    const route = this.#routes.get(method);
    if (route === undefined || this.#isStopped || context.gate !== undefined) return false;
    const { command, converter } = route;
    const type = command.method.request as unknown as MessageClass;
    const request = converter.convert(type, init) as ContextRequest | undefined;
    if (request?.context?.clusterId !== context.clusterId) return false;
    if (!isLargeRequest(sizeBytes)) {
      this.#serve(route, request, receiver, undefined);
      return true;
    }
    if (sizeBytes > requestBytesMax(context.memory)) return false;
    const memory = new Reservation(context.memory.largeRequests);
    if (memory.tryResize(requestCost(sizeBytes))) this.#serve(route, request, receiver, memory);
    else this.#wait(memory, requestCost(sizeBytes), receiver, () => this.#serve(route, request, receiver, memory));
    return true;
  }

  #wait(memory: Reservation, bytes: number, receiver: DirectReceiver, granted: () => void): void {
    this.#waiting.set(memory, receiver);
    receiver.waits(() => {
      this.#waiting.delete(memory);
      memory.release();
    });
    memory.wait(bytes, () => {
      this.#waiting.delete(memory);
      receiver.waits(undefined);
      granted();
    });
  }

  #serve(route: Route, request: ContextRequest, receiver: DirectReceiver, memory: Reservation | undefined): void {
    const reply = new DirectReply(route, request, this.#context, receiver, this.#calls, memory);
    if (this.#calls.inFlight > IN_FLIGHT_MAX) reply.done({ regionError: schedulerIsBusy() });
    else serve(this.#context, route.command, request, reply);
  }

  /** Reads a key at the leader immediately, or declines; see `ImmediateReads`. The value is borrowed. */
  get(init: object, key: Uint8Array, ts: bigint): Uint8Array | undefined | 'declined' {
    const context = this.#admit(init, key.length, ts);
    const value = context === undefined ? 'declined' : this.#context.txn.immediate.get(context, key, ts);
    if (value !== 'declined') this.#completed(1);
    return value;
  }

  getAll(
    init: object,
    keys: readonly Uint8Array[],
    ts: bigint,
    take: (value: Uint8Array | undefined) => boolean,
  ): boolean {
    let keyBytes = 0;
    for (const key of keys) keyBytes += key.length;
    const context = this.#admit(init, keyBytes, ts);
    if (context === undefined || !this.#context.txn.immediate.getAll(context, keys, ts, take)) return false;
    this.#completed(keys.length);
    return true;
  }

  /** Scans a range at the leader immediately, or declines; see `ImmediateReads`. */
  scan(init: object, scan: DirectScan, ts: bigint): 'complete' | 'more' | 'declined' {
    const context = this.#admit(init, scan.start.length + scan.end.length, ts);
    const outcome = context === undefined ? 'declined' : this.#context.txn.immediate.scan(context, scan, ts);
    if (outcome !== 'declined') this.#completed(1);
    return outcome;
  }

  #completed(immediateReads: number): void {
    this.#context.metrics.immediateReads += immediateReads;
    this.#calls.deliver(this.#context.txn.immediate.returnedBytes);
  }

  /** Returns the context of an immediate read, unless the read needs the checks or the accounting of `call`. */
  #admit(init: object, keyBytes: number, ts: bigint): kvrpcpb.Context | undefined {
    const { gate, clusterId, resources } = this.#context;
    if (this.#isStopped || gate !== undefined || keyBytes > KEY_BYTES_MAX || ts < 0n || ts > TS_MAX) return undefined;
    if (this.#calls.deliveredBytes > DELIVERED_BYTES_MAX) return undefined;
    const context = this.#converter.context(init);
    return context?.clusterId === clusterId && resources.laneOf(context) === undefined ? context : undefined;
  }
}

class DirectReply extends CommandReply {
  readonly receivedMs: number;
  readonly #route: Route;
  readonly #receiver: DirectReceiver;
  readonly #calls: Calls;
  readonly #requestMemory: Reservation | undefined;

  constructor(
    route: Route,
    request: ContextRequest,
    context: ServiceContext,
    receiver: DirectReceiver,
    calls: Calls,
    memory: Reservation | undefined,
  ) {
    super(route.command, request, context);
    this.receivedMs = context.clock.monotonicMs();
    this.#route = route;
    this.#receiver = receiver;
    this.#calls = calls;
    this.#requestMemory = memory;
    calls.inFlight++;
  }

  protected override get isBacklogged(): boolean {
    return false;
  }

  override get isAbandoned(): boolean {
    return false;
  }

  protected override setBlocked(isBlocked: boolean): void {
    this.#requestMemory?.setBlocked(isBlocked);
  }

  protected override respond(response: object): void {
    const { command, converter } = this.#route;
    const type = command.method.response;
    if (response instanceof Uint8Array) this.#deliver(type.decode(response));
    else {
      const converted = converter.convert(type as unknown as MessageClass, response);
      this.#deliver(converted ?? type.decode(type.encode(response)));
    }
  }

  protected override doneLarge(pieces: readonly Uint8Array[]): void {
    this.#deliver(this.command.method.response.decode(concatBytes(...pieces)));
  }

  protected override respondFailed(message: string): void {
    const { kind, command } = this.#route;
    if (kind !== undefined) {
      this.respond(failure(kind, command.reads, message));
      return;
    }
    this.#calls.inFlight--;
    this.#requestMemory?.release();
    this.metrics.failed(command.type);
    this.#receiver.failed(new GrpcError(Status.INTERNAL, message));
  }

  #deliver(response: object): void {
    this.#calls.inFlight--;
    this.#requestMemory?.release();
    this.answered(this.metrics.done(this.command.type, this.receivedMs));
    this.#calls.deliver(this.responseBytes);
    this.#receiver.responded(response);
  }
}
